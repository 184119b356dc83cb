//! Where each release has its own database user, triggers note which of them has written a row. Then nobody needs to be asked.
//!
//! A write that gives a row all that the statement assigns decides alone. Any other adds to the earlier ones, so a row that both releases
//! have a share in stays that of an unknown writer. So does a row without a note.

use super::super::scripted;
use super::super::statement::DataStatement;
use super::super::table::{Field, Journal, ROW, STATE, all};
use super::{SURE, UNKNOWN, Upgrade};
use crate::draft::{Draft, Finish, Role, step};
use crate::fold::postgres::name::Name;
use crate::name::{self, joined};
use crate::rules::{mysql, postgres};
use lockstep_core::Engine;
use lockstep_core::late_rows::Writers;
use lockstep_core::step::{Phase, RowWrite};
use lockstep_sql::conditional::{do_block, dollar_quoted};
use lockstep_sql::kept::is_same;
use lockstep_sql::{is_mysql, literal, quote};

/// Each costs three steps, and a trigger that fires for every write.
const TRIGGERS_MAX: usize = 10;

/// The notes. They are bits: that of any other writer has both releases'.
const OLD: u8 = 1;
const NEW: u8 = 2;
const OTHER: u8 = OLD | NEW;

/// The notes for one statement, whose result for a row depends on that row alone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct WriterNotes {
    /// It has the key of the list of late rows.
    pub(super) journal: Journal,
    users: Writers,
    /// As the catalog names it, and as SQL.
    table: String,
    table_sql: String,
    /// These and the following are columns of the table, as SQL.
    key: Vec<String>,
    /// A write to all of these leaves nothing of earlier writes that matters.
    decisive: Vec<String>,
    /// A write to any of these matters.
    watched: Vec<String>,
}

impl WriterNotes {
    /// For a statement that reads this `table`, and has this `list`. `decisive` are the columns that it overwrites.
    pub(super) fn of(
        upgrade: &Upgrade<'_, '_>,
        table: &String,
        list: &Journal,
        decisive: &[Field],
    ) -> Option<Self> {
        let (data, before) = (upgrade.data(), upgrade.catalogs[0]);
        let (known, users) = (&data.tables[table], before.writers.clone()?);
        // What an earlier statement writes for a late row is a part of the client's write.
        let earlier = upgrade.all[..upgrade.position].iter();
        let readers = match earlier.clone().any(|other| other.affects(data)) {
            true => Vec::from_iter(
                earlier.filter(|other| other.named.iter().any(|one| data.named.contains(one))).chain([data]),
            ),
            false => vec![data],
        };
        let reads_own_row = |reader: &&DataStatement<'_>| {
            reader.mentions_of(table) == 1
                && reader.named.iter().all(|other| other == table || reader.may_insert(other))
        };
        let count = upgrade
            .journaled
            .iter()
            .filter(|one| one.follower.as_ref().is_some_and(|own| own.writers().is_some()))
            .count();
        if data.engine == Engine::Sqlite
            || count >= TRIGGERS_MAX
            || before.has_subscribers
            || before.schema.template().is_some()
            || known.is_partitioned()
            || known.is_partition()
            || !readers.iter().all(reads_own_row)
            || is_replaced(upgrade, table)
        {
            return None;
        }

        let is_named =
            |name: &String| readers.iter().any(|reader| reader.names(name) || reader.reads_whole_rows());
        let reads_generated =
            known.columns.iter().any(|column| column.generated.is_some() && is_named(&column.name));
        let watched = known.columns.iter().filter(|column| {
            column.generated.is_none()
                && (reads_generated || is_named(&column.name))
                && upgrade.stays(table, column)
        });
        let parts = [table, &upgrade.origin(), "writers"];
        Some(Self {
            journal: Journal::new(data.engine, &parts, list.key.clone(), Vec::new(), list.images),
            users,
            table: table.clone(),
            table_sql: data.table_sql(table),
            key: data.key(table, known).ok()?.iter().map(Field::sql).collect(),
            decisive: decisive.iter().map(Field::sql).collect(),
            watched: watched.map(|column| quote(data.engine, &column.name)).collect(),
        })
    }

    fn engine(&self) -> Engine {
        self.journal.engine
    }

    /// The function of PostgreSQL's trigger.
    pub(super) fn function(&self) -> Option<Name> {
        let table = Name::from_key(&self.table).filter(|_| self.engine() == Engine::Postgres)?;
        Some(table.beside(&table.own("writers", &self.journal.name)))
    }

    /// The step that creates the triggers, and the one that drops them.
    pub(super) fn trigger_steps(&self) -> [Draft; 2] {
        let ([create, drop], [brief, exclusive]) = match self.function() {
            Some(function) => (
                self.on_postgres(&function),
                [postgres::dialect::SHARE_ROW_EXCLUSIVE, postgres::dialect::ACCESS_EXCLUSIVE],
            ),
            None => (self.on_mysql(), [mysql::lock::EXCLUSIVE; 2]),
        };
        let table = &self.table;
        [
            step(format!("note which release writes {table}"), Phase::Backfill, create.clone(), drop.clone())
                .holds(table, brief)
                .why("Each release has its own database user, so a trigger can tell their late rows apart."),
            step(format!("stop noting which release writes {table}"), Phase::Validate, drop, create)
                .holds(table, exclusive)
                .why("The late rows are listed."),
        ]
    }

    /// A condition that only the old release has written `row`.
    pub(super) fn is_by_old_release(&self, row: &str) -> String {
        self.journal.has(row, &format!("{}.{STATE} = {OLD}", self.journal.row()))
    }

    /// The step that marks the old release's rows in the `list` as sure, and takes the new release's off it.
    pub(super) fn judgement(&self, name: String, list: &Journal) -> Draft {
        let Self { journal, users, table_sql, .. } = self;
        // The triggers have not noted the agent's own user.
        let is_apart = format!("NOT {}", self.is_one_of(users.old.iter().chain(&users.new)));
        let is_by = |writer: u8| {
            let is_noted = journal.has(&list.row(), &format!("{}.{STATE} = {writer}", journal.row()));
            format!("{is_apart} AND {is_noted}")
        };
        let is_own = list
            .key
            .iter()
            .zip(&self.key)
            .map(|(field, own)| format!("{} = {ROW}.{own}", field.of_row(&list.row())));
        // No trigger notes a DELETE.
        let exists = format!("EXISTS (SELECT 1 FROM {table_sql} AS {ROW} WHERE {})", all(is_own));
        let statements = [
            list.mark(SURE, &format!("{STATE} = {UNKNOWN} AND {}", is_by(OLD))),
            list.delete(&format!("{STATE} <> {SURE} AND {} AND {exists}", is_by(NEW))),
            journal.delete("1 = 1"),
        ];
        let forward = scripted(journal.batches(RowWrite::Delete), &statements, true);
        let mut draft = Draft::traceless(name, Phase::Backfill, forward)
            .goes_through(Some(0))
            .why("The old release's rows are migrated without a question, and the new release's stay.");
        draft.step.writers = Some(users.clone().into());
        draft
    }

    /// A condition that the session has logged in as one of these users.
    fn is_one_of<'u>(&self, users: impl IntoIterator<Item = &'u String>) -> String {
        let user = if is_mysql(self.engine()) { mysql_user("USER()") } else { "session_user".to_owned() };
        format!("({user} IN ({}))", joined(users, ", ", |user| literal(self.engine(), user)))
    }

    /// A column of the row `OLD` or `NEW`. On PostgreSQL, the drop of the column would take `NEW.name` for a use that outlasts it.
    fn of_row(&self, row: &str, column: &str) -> String {
        if is_mysql(self.engine()) { format!("{row}.{column}") } else { format!("({row}).{column}") }
    }

    /// What a trigger does for an INSERT, and for an UPDATE.
    fn bodies(&self) -> [String; 2] {
        let Self { journal, users, .. } = self;
        let [is_old, is_new] = [&users.old, &users.new].map(|users| self.is_one_of(users));
        let writer = format!("CASE WHEN {is_old} THEN {OLD} WHEN {is_new} THEN {NEW} ELSE {OTHER} END");
        let key = joined(&self.key, ", ", |column| self.of_row("NEW", column));
        let note = |writer: &str, state: String| {
            journal.upsert(&format!("VALUES ({key}, {writer})"), &[(STATE.to_owned(), state)])
        };
        let decide = note(&writer, journal.offered(STATE));
        let add = note(&writer, format!("{}.{STATE} | {}", journal.row(), journal.offered(STATE)));

        let is_changed = |column: &String| {
            let [old, new] = ["OLD", "NEW"].map(|row| self.of_row(row, column));
            match self.engine() {
                Engine::Postgres => postgres::sync::differs(&old, &new),
                engine => format!("NOT {}", is_same(engine, &old, &new)),
            }
        };
        let branches = [
            (&self.key, " OR ", note(&OTHER.to_string(), journal.offered(STATE))),
            (&self.decisive, " AND ", decide.clone()),
            (&self.watched, " OR ", add),
        ];
        let branches = branches.iter().filter(|(columns, ..)| !columns.is_empty());
        let branches = joined(branches, " ELSEIF ", |(columns, operator, statement)| {
            format!("{} THEN {statement};", joined(*columns, operator, is_changed))
        });
        [decide, format!("IF {branches} END IF")]
    }

    /// The statements that create and drop the trigger. A copy of the schema may lack the journal. On a table of somebody
    /// else, the function could run that table's casts with the agent's rights.
    fn on_postgres(&self, function: &Name) -> [Vec<String>; 2] {
        let (table, [on_insert, on_update]) = (&self.table_sql, self.bodies());
        let (trigger, function) = (name::quote(&name::own_last(&function.name)), function.sql());
        let [journal, own_table] = [&self.journal.sql(), table].map(|name| literal(Engine::Postgres, name));
        let body = dollar_quoted(&format!(
            "\n#variable_conflict use_column\nBEGIN\n  IF session_user = current_user OR to_regclass({journal}) IS NULL \
             OR TG_RELID IS DISTINCT FROM to_regclass({own_table}) THEN RETURN NULL; END IF;\n  \
             IF TG_OP = 'INSERT' THEN {on_insert}; ELSE {on_update}; END IF;\n  RETURN NULL;\nEND "
        ));
        let create = vec![
            format!(
                "CREATE FUNCTION {function}() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS {body}"
            ),
            do_block(&format!("BEGIN REVOKE ALL ON FUNCTION {function}() FROM PUBLIC; END")),
            format!(
                "CREATE TRIGGER {trigger} AFTER INSERT OR UPDATE ON {table} FOR EACH ROW EXECUTE FUNCTION {function}()"
            ),
            format!("ALTER TABLE {table} ENABLE ALWAYS TRIGGER {trigger}"),
        ];
        [create, vec![format!("DROP TRIGGER {trigger} ON {table}"), format!("DROP FUNCTION {function}()")]]
    }

    /// The same for two triggers. 1146 is "no such table".
    fn on_mysql(&self) -> [Vec<String>; 2] {
        let is_client = format!("{} <> {}", mysql_user("USER()"), mysql_user("CURRENT_USER()"));
        let statements = |(event, body): (&str, String)| {
            let purpose = format!("writers_{}", event.to_lowercase());
            let trigger = quote(self.engine(), &name::own(&purpose, &[&self.table, &self.journal.name]));
            let body =
                format!("BEGIN DECLARE EXIT HANDLER FOR 1146 BEGIN END; IF {is_client} THEN {body}; END IF; END");
            let create =
                format!("CREATE TRIGGER {trigger} AFTER {event} ON {} FOR EACH ROW {body}", self.table_sql);
            (create, format!("DROP TRIGGER {trigger}"))
        };
        let (create, mut drop): (_, Vec<_>) =
            ["INSERT", "UPDATE"].into_iter().zip(self.bodies()).map(statements).unzip();
        drop.reverse();
        [create, drop]
    }
}

/// The user of an account of MariaDB or MySQL, without its host.
fn mysql_user(account: &str) -> String {
    let host = format!("SUBSTRING_INDEX({account}, '@', -1)");
    format!("CAST(LEFT({account}, CHAR_LENGTH({account}) - CHAR_LENGTH({host}) - 1) AS BINARY)")
}

/// True when the upgrade renames the table or its columns, or swaps them for copies. A trigger would not follow.
fn is_replaced(upgrade: &Upgrade<'_, '_>, table: &String) -> bool {
    let replaces = |draft: &Draft| {
        draft.swap.is_some()
            || matches!(draft.role, Some(Role::TableCopy | Role::ColumnsOfType | Role::AnyColumn))
            || matches!(
                draft.finish,
                Some(Finish::OldColumnName | Finish::OldTableName { .. } | Finish::RetiredTable)
            )
    };
    let mut of_table = upgrade.drafted.iter().filter(|(_, drafts)| drafts.touches.contains(table));
    of_table.any(|(_, drafts)| drafts.steps.iter().any(replaces))
}
