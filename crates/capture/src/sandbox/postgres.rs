//! Sandboxes on PostgreSQL. The server logs each statement when it has succeeded, with its parameters in the next entry.

use super::{Address, Entry, Event, Ids, NameQueries, Sandbox, USER, utf8};
use crate::Error;
use crate::syntax::{Tokens, with_parameters};
use lockstep_core::Engine::Postgres;
use lockstep_database::plain;
use lockstep_rehearsal::local_postgres::LocalPostgres;
use std::collections::BTreeSet;

/// Each entry begins with its database and its session.
pub(super) const SETTINGS: [&str; 4] =
    ["log_line_prefix=%d %c ", "lc_messages=C", "autovacuum=off", "timezone=UTC"];

pub(super) const NAMES: NameQueries = NameQueries {
    catalog_tables: "SELECT relname::text FROM pg_class WHERE relnamespace = 'pg_catalog'::regnamespace",
    functions: "SELECT lower(proname) FROM pg_proc
        WHERE pronamespace NOT IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace)",
};

/// Added to each sequence for [`Ids::Shifted`]. It fits a `smallint`.
const SHIFT: u32 = 1000;

/// Moves each sequence past the rows of its column, and then on by `{shift}`.
const MOVE_SEQUENCES: &str = "DO $$ DECLARE s record; highest bigint; BEGIN
    FOR s IN SELECT seqrelid, seqmax, refobjid::regclass AS owner, attname FROM pg_sequence
        LEFT JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = seqrelid AND refobjsubid > 0
        LEFT JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid
            AND atttypid IN ('int2'::regtype, 'int4'::regtype, 'int8'::regtype)
        WHERE seqincrement > 0 AND has_sequence_privilege(seqrelid, 'UPDATE')
    LOOP
        highest := NULL;
        IF s.attname IS NOT NULL THEN EXECUTE format('SELECT max(%I) FROM %s', s.attname, s.owner) INTO highest; END IF;
        PERFORM setval(s.seqrelid, least(greatest(nextval(s.seqrelid), highest + 1) + {shift}, s.seqmax), false);
    END LOOP;
END $$";

/// Shifts the sequences that migrations create. It runs with the rights of their owner.
const SHIFT_NEW_SEQUENCES: &str = "CREATE SCHEMA lockstep_shift;
    CREATE FUNCTION lockstep_shift.shift() RETURNS event_trigger LANGUAGE plpgsql SET search_path = pg_catalog AS $$ BEGIN
        PERFORM setval(objid, least(seqstart + {shift}, seqmax), false) FROM pg_event_trigger_ddl_commands()
        JOIN pg_sequence ON seqrelid = objid WHERE command_tag = 'CREATE SEQUENCE' AND seqincrement > 0;
    END $$;
    CREATE EVENT TRIGGER lockstep_shift ON ddl_command_end EXECUTE FUNCTION lockstep_shift.shift()";

pub(super) async fn create(
    server: &LocalPostgres,
    address: &Address,
    template_schema: Option<&str>,
) -> Result<(), Error> {
    let administrator = plain::connect(Postgres, &server.dsn("postgres")).await?;
    create_role(&administrator, USER, &format!("LOGIN PASSWORD '{}'", address.password)).await?;
    if let Some(schema) = template_schema {
        administrator
            .batch(&format!(
                "ALTER ROLE {USER} SET search_path = {}, public",
                lockstep_sql::quote(Postgres, schema)
            ))
            .await?;
    }
    Ok(administrator.batch(&format!("CREATE DATABASE {} OWNER {USER}", address.database)).await?)
}

pub(super) async fn grant_as_to_agent(sandbox: &Sandbox, roles: &BTreeSet<String>) -> Result<(), Error> {
    const SILENCE_TRIGGERS: &str = "DO $$ BEGIN IF current_setting('server_version_num')::int >= 150000 THEN
        EXECUTE 'GRANT SET ON PARAMETER session_replication_role TO {user}'; END IF; END $$";
    for role in roles {
        create_role(&sandbox.administrator, role, "").await?;
    }
    sandbox.administrator.batch(&SILENCE_TRIGGERS.replace("{user}", USER)).await?;
    Ok(sandbox.administrator.batch(&format!("GRANT pg_read_all_stats TO {USER}")).await?)
}

/// An existing role stays as it is.
async fn create_role(
    administrator: &plain::Connection,
    name: &str,
    options: &str,
) -> Result<(), lockstep_database::Error> {
    let query = "SELECT 1 FROM pg_catalog.pg_roles WHERE rolname::text OPERATOR(pg_catalog.=) $1::text";
    if administrator.query(query, &[name.into()]).await?.is_empty() {
        administrator.batch(&format!("CREATE ROLE {} {options}", lockstep_sql::quote(Postgres, name))).await?;
    }
    Ok(())
}

/// Runs `CREATE EXTENSION` or `CREATE ROLE` as the administrator; a role gets no attributes. `None` for any other statement.
pub(super) async fn run_privileged(sandbox: &Sandbox, sql: &str) -> Option<Result<(), lockstep_database::Error>> {
    let tokens = Tokens::of(Postgres, sql);
    if sandbox.address.engine != Postgres || !tokens.is(0, &["create"]) {
        return None;
    }
    if tokens.is(1, &["extension"]) {
        return Some(sandbox.administrator.execute(sql, &[]).await.map(drop));
    }
    let role = tokens.0.get(2).filter(|_| tokens.is(1, &["role"]))?;
    Some(create_role(&sandbox.administrator, &lockstep_sql::postgres::fold(role.text), "").await)
}

pub(super) async fn move_sequences(sandbox: &Sandbox, ids: Ids) -> Result<(), Error> {
    let shift = if ids == Ids::Shifted { SHIFT } else { 0 }.to_string();
    sandbox.owner.batch(&MOVE_SEQUENCES.replace("{shift}", &shift)).await?;
    if ids == Ids::Shifted {
        sandbox.administrator.batch(&SHIFT_NEW_SEQUENCES.replace("{shift}", &shift)).await?;
    }
    Ok(())
}

pub(super) async fn start_log(sandbox: &Sandbox) -> Result<(), Error> {
    let sql = format!("ALTER DATABASE {} SET log_min_duration_statement = 0", sandbox.address.database);
    Ok(sandbox.administrator.batch(&sql).await?)
}

pub(super) fn read_log(sandbox: &Sandbox) -> Result<Vec<Entry>, Error> {
    let mut log = entries(&utf8(std::fs::read(&sandbox.log)?)?, &sandbox.address.database);
    // Errors before the first logged statement are those of loading the schema.
    let first = log.iter().position(|entry| entry.event != Event::Failed);
    Ok(log.split_off(first.unwrap_or(log.len())))
}

fn entries(log: &str, database: &str) -> Vec<Entry> {
    // The server puts a tab behind each line feed within an entry. No statement has a NUL.
    let log = log.replace("\n\t", "\0");
    let (mut entries, mut awaits_parameters) = (Vec::<Entry>::new(), Vec::new());
    for line in log.split('\n').map(|line| line.replace('\0', "\n")) {
        let Some((session, message)) =
            line.strip_prefix(database).and_then(|rest| rest.strip_prefix(' ')?.split_once(' '))
        else {
            continue;
        };
        let Some((level, text)) = message.split_once(":  ") else { continue };
        let awaiting = awaits_parameters.iter().position(|at: &usize| entries[*at].session == session);
        let awaiting = awaiting.map(|position| awaits_parameters.swap_remove(position));
        let event = match (level, awaiting.map(|at| &mut entries[at].event)) {
            ("DETAIL", Some(Event::Executed(sql))) => {
                *sql = with_logged_parameters(sql, text);
                continue;
            }
            ("ERROR", _) => Event::Failed,
            ("LOG", _) => {
                let Some(sql) = executed(text) else { continue };
                awaits_parameters.push(entries.len());
                Event::Executed(sql.to_owned())
            }
            _ => continue,
        };
        entries.push(Entry { session: session.to_owned(), event });
    }
    entries
}

/// The statement of `duration: 1 ms  statement: SQL` or `duration: 1 ms  execute NAME: SQL`.
fn executed(text: &str) -> Option<&str> {
    let (kind, sql) = text.strip_prefix("duration: ")?.split_once(" ms  ")?.1.split_once(": ")?;
    let is_first_execution = kind.starts_with("execute ") && !kind.starts_with("execute fetch from ");
    (kind == "statement" || is_first_execution).then_some(sql)
}

/// Fills in the values of `parameters: $1 = 'a', $2 = NULL`.
fn with_logged_parameters(sql: &str, detail: &str) -> String {
    let tokens = Tokens::of(Postgres, detail);
    if !tokens.is(0, &["parameters"]) {
        return sql.to_owned();
    }
    let values = tokens.0.windows(2).filter(|pair| pair[0].text == "=").map(|pair| pair[1].text);
    with_parameters(sql, &Vec::from_iter(values.map(str::to_owned)))
}

#[cfg(test)]
mod tests {
    use super::entries;

    #[test]
    fn the_log_gives_statements_with_their_parameters() {
        let log = "\
copy a.1 LOG:  duration: 0.1 ms  bind s1: SELECT $1
copy a.1 DETAIL:  parameters: $1 = 'bound'
copy a.1 LOG:  duration: 0.1 ms  execute <unnamed>: SELECT $2, '$1', $1::int
copy b.2 LOG:  duration: 0.1 ms  statement: SELECT 'a
\t\tcopy a.1 ERROR:  b'
copy a.1 DETAIL:  Parameters: $1 = NULL, $2 = 'it''s, $1 = x'
copy a.1 LOG:  duration: 0.1 ms  execute fetch from s1/p: SELECT 1
copy_2 c.3 LOG:  duration: 0.1 ms  statement: SELECT 2
copy a.1 ERROR:  division by zero
";
        let found = Vec::from_iter(
            entries(log, "copy").iter().map(|entry| format!("{} {:?}", entry.session, entry.event)),
        );
        assert_eq!(
            found,
            [
                r#"a.1 Executed("SELECT 'it''s, $1 = x', '$1', NULL::int")"#,
                r#"b.2 Executed("SELECT 'a\n\tcopy a.1 ERROR:  b'")"#,
                "a.1 Failed",
            ]
        );
    }
}
