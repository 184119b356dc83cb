//! Operations of ALTER TABLE that are read word by word: all but those that define a column or a constraint.

use crate::catalog::table::{Identity, REPLICA_IDENTITY, ROW_SECURITY};
use crate::catalog::trigger::State;
use crate::rules::postgres::column::column_option;
use crate::rules::postgres::constraint::foreign_key;
use crate::rules::postgres::object::{NOTED, expand, trigger};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::table::{partition, rename_table};
use crate::rules::postgres::undo_log;

/// Plans what follows the first words of an operation.
type Plan = fn(&mut Rule<'_>, &Found, Reader<'_>) -> Planned;

/// First words, and the rule for what follows them. The first that match count.
const RULES: &[(&str, Plan)] = &[
    ("ADD", named_not_null),
    ("ALTER CONSTRAINT", deferring),
    ("ALTER", column_option::plan),
    ("ATTACH PARTITION", partition::attach),
    ("DETACH PARTITION", partition::detach),
    ("DISABLE TRIGGER", |rule, found, name| trigger::switched(rule, found, name, State::Disabled)),
    ("ENABLE ALWAYS TRIGGER", |rule, found, name| trigger::switched(rule, found, name, State::Always)),
    ("ENABLE REPLICA TRIGGER", |rule, found, name| trigger::switched(rule, found, name, State::Replica)),
    ("ENABLE TRIGGER", |rule, found, name| trigger::switched(rule, found, name, State::Enabled)),
    ("OWNER TO", owner),
    ("RENAME CONSTRAINT", rename_constraint),
    ("RENAME TO", |rule, found, to| rename_table::plan(rule, found, &found.name.beside(&to.last_name()?))),
    ("REPLICA IDENTITY", replica_identity),
    ("SET SCHEMA", |rule, found, to| {
        rename_table::plan(rule, found, &Name::new(&to.last_name()?, &found.name.name))
    }),
];

/// What stands before ROW LEVEL SECURITY, and its opposite.
const SECURITY: [[&str; 2]; 4] =
    [["DISABLE", "ENABLE"], ["ENABLE", "DISABLE"], ["FORCE", "NO FORCE"], ["NO FORCE", "FORCE"]];

/// Plans one operation.
pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, mut words: Reader<'_>) -> Planned {
    if let Some((plan, rest)) = RULES.iter().find_map(|(head, plan)| Some((plan, words.after(head)?))) {
        return plan(rule, found, rest);
    }
    let is_meant = |verb: &str| words.after(&format!("{verb} ROW LEVEL SECURITY")).is_some_and(Reader::is_empty);
    if let Some(verbs) = SECURITY.into_iter().find(|[verb, _]| is_meant(verb)) {
        return row_security(rule, found, verbs);
    }
    let (change, name) = (words.text(), format!("settings of {found}"));
    let step =
        if let Some(form) = words.one_of(&["SET TABLESPACE", "SET LOGGED", "SET UNLOGGED", "SET ACCESS METHOD"]) {
            return Err(refusal!(RewritesTable(form)));
        } else if words.one_of(&["CLUSTER ON", "SET WITHOUT CLUSTER"]).is_some() {
            expand(name, found.name.alter(change), rule.revert_of("the clustering of", found)?, NOTED)
        } else {
            words.one_of(&["SET", "RESET"]).and(words.group()).ok_or(Unreadable)?;
            let (forward, revert) = undo_log::settings(rule, "TABLE", &found.name, &change);
            expand(name, forward, revert, "It counts for rows that are written from here on.")
        };
    Ok(on(found, vec![step.holds(found, SHARE_UPDATE_EXCLUSIVE)]))
}

/// ADD CONSTRAINT ... NOT NULL, which PostgreSQL 18 knows.
fn named_not_null(_: &mut Rule<'_>, found: &Found, mut words: Reader<'_>) -> Planned {
    words.take(if words.is_word("CONSTRAINT") { 2 } else { 0 });
    Err(refusal!(NamedNotNull(found, q(&words.after("NOT NULL").ok_or(Unreadable)?.bare_name()?))))
}

fn rename_constraint(rule: &mut Rule<'_>, found: &Found, words: Reader<'_>) -> Planned {
    let (from, to) = words.old_and_new_name()?;
    rule.rename_index_or_constraint(found, &from, &to);
    let (forward, revert) = (found.name.rename_constraint(&from, &to), found.name.rename_constraint(&to, &from));
    let step = found.ddl(format!("name {to} of {found}"), Phase::Expand, forward, revert).can_follow_release();
    Ok(on(found, vec![step.why("Only ON CONFLICT ON CONSTRAINT says a constraint's name.")]))
}

/// ALTER CONSTRAINT: when a foreign key is checked.
fn deferring(rule: &mut Rule<'_>, found: &Found, mut words: Reader<'_>) -> Planned {
    let constraint = words.bare_name()?;
    let known = found.constraint(&constraint)?;
    let says = |phrase| words.find(&[phrase]).is_some();
    let plain = known.definition.replace(" INITIALLY DEFERRED", "").replace(" DEFERRABLE", "");
    let after = match (says("DEFERRABLE") && !says("NOT DEFERRABLE"), says("INITIALLY DEFERRED")) {
        (_, true) => format!("{plain} DEFERRABLE INITIALLY DEFERRED"),
        (true, false) => format!("{plain} DEFERRABLE"),
        (false, false) => plain,
    };
    let say = |definition: &str| {
        let how = Checking::of(definition).deferral.unwrap_or(" NOT DEFERRABLE");
        found.name.alter(format!("ALTER CONSTRAINT {}{how}", q(&constraint)))
    };
    let step = found
        .ddl(format!("when {constraint} is checked"), Phase::Expand, say(&after), say(&known.definition))
        .why("The server notes it in its catalog: no row is looked at.")
        .holds_all(foreign_key::target_of(known), ACCESS_EXCLUSIVE);
    rule.redefine_constraint(found, &constraint, after);
    Ok(on(found, vec![step]).with_hazard(hazard!(CheckedAtOtherTime(constraint))))
}

fn owner(rule: &mut Rule<'_>, found: &Found, role: Reader<'_>) -> Planned {
    let revert = match rule.revert_of("the owner of", found) {
        Err(_) if found.is_new => Some(vec![found.name.alter("OWNER TO CURRENT_USER")]),
        revert => revert?,
    };
    let forward = found.name.alter(format!("OWNER TO {}", role.text()));
    Ok(on(found, vec![found.ddl(format!("owner of {found}"), Phase::Expand, forward, revert).why(NOTED)]))
}

/// Sets or removes an option of the table in the catalog.
fn set_option(rule: &mut Rule<'_>, found: &Found, name: &str, value: Option<impl Display>) {
    let options = &mut rule.table_mut(found).options;
    options.remove(name);
    options.extend(value.map(|value| (name.to_owned(), value.to_string())));
}

fn replica_identity(rule: &mut Rule<'_>, found: &Found, mut words: Reader<'_>) -> Planned {
    let say = |identity: &str| found.name.alter(format!("REPLICA IDENTITY {identity}"));
    let (forward, kind) = (say(&words.text()), if words.word("USING INDEX") { "index " } else { "" });
    let known = format!("{kind}{}", words.bare_name()?);
    set_option(rule, found, REPLICA_IDENTITY, (known != "default").then_some(known));
    let before = match Options::of(&found.table).replica_identity {
        Identity::Default => say("DEFAULT"),
        Identity::Full => say("FULL"),
        Identity::Nothing => say("NOTHING"),
        Identity::Index(index) => say(&format!("USING INDEX {}", q(index))),
    };
    let revert = rule.statement.directed_revert().unwrap_or(vec![before]);
    let why = "It counts for what is written to the log from here on; subscribers must be able to read it.";
    Ok(on(found, vec![found.ddl(format!("replica identity of {found}"), Phase::Expand, forward, revert).why(why)]))
}

/// `verbs` are that of the statement and that of its revert.
fn row_security(rule: &mut Rule<'_>, found: &Found, mut verbs: [&str; 2]) -> Planned {
    let before = found.table.options.get(ROW_SECURITY).map(String::as_str);
    let after = match (verbs[0], before) {
        ("ENABLE", None) | ("NO FORCE", Some("forced")) => Some("enabled"),
        ("ENABLE", Some("forced once enabled")) | ("FORCE", Some("enabled")) => Some("forced"),
        ("FORCE", None) | ("DISABLE", Some("forced")) => Some("forced once enabled"),
        ("DISABLE", Some("enabled")) | ("NO FORCE", Some("forced once enabled")) => None,
        _ => before,
    };
    let is_so_already = after == before && (before.is_some() || rule.catalog.is_complete);
    match is_so_already {
        // A rollback must not lift a protection that the change did not bring.
        true => verbs[1] = verbs[0],
        false => set_option(rule, found, ROW_SECURITY, after),
    }
    let [forward, revert] = verbs.map(|verb| found.name.alter(format!("{verb} ROW LEVEL SECURITY")));
    let phase = if found.is_new { Phase::Expand } else { Phase::Contract };
    let why = "From here on the policies decide which rows a client sees.";
    let mut change = found.ddl(format!("row security of {found}"), phase, forward, revert).why(why);
    change.effect = found.is_new.then(|| Effect::Protects(found.name.key()));
    let notify = (!found.is_new).then(|| switch(Phase::SwitchReads, format!("see only allowed rows of {found}")));
    Ok(on(found, notify.into_iter().chain([change]).collect()))
}
