//! Plans a change that was found among files, however it is written.

use crate::as_written::{self, WrittenFile};
use crate::bookkeeping::Bookkeeping;
use crate::catalog::Catalog;
use crate::code;
use crate::plan::{self, Error, Plan, Target};
use crate::plan_file;
use crate::script::{self, AsWritten, Directive, Line, Script};
use crate::source::{self, File, Language, SourceChange, annotations};
use crate::tenant_schemas::Resolver;
use lockstep_core::change::COMMAND_BYTES_MAX;
use lockstep_core::tenant_schema::Part;
use std::sync::Arc;

/// Why a file runs as written that has neither asked for it nor failed.
const FOLLOWS_UNTRIED: &str = "without a rehearsal, the schema after an earlier file is not known";

/// Plans a change. The catalog is moved on to what it will be after it; after a plan file whose steps were written by hand,
/// nothing is known any more, because only their author knows what they make.
///
/// What somebody wrote to undo the change is not run: every step has a revert of its own. It serves one purpose: where the change
/// is a single statement that is accepted as opaque and names no revert, what undoes it is taken from there.
///
/// # Errors
///
/// See [`Error`]; never retryable.
pub fn plan_change(target: Target, change: &SourceChange, catalog: &mut Catalog) -> Result<Plan, Error> {
    let mut plan = match change.language {
        Language::Sql if change.runs_as_written() => {
            plan_upgrade(target, &change.name, std::slice::from_ref(change), catalog)
        }
        Language::Sql => of_script(target, change, catalog),
        Language::Toml => of_plan_file(change, catalog),
    }?;
    plan.change.source = Some(change.source.clone());
    Ok(plan)
}

fn of_plan_file(change: &SourceChange, catalog: &mut Catalog) -> Result<Plan, Error> {
    let mut spec = plan_file::parse(&change.file.shown, &change.name, &change.file.text)?;
    let before = std::mem::replace(catalog, Catalog::unknown());
    if let Some(template) = before.schema.template() {
        catalog.schema.set_template(template);
        for step in &mut spec.steps {
            step.part.get_or_insert_with(|| Part::Tenants { template: template.to_owned() });
        }
    }
    let remarks = vec!["its steps were written by hand: their cost is not known".to_owned()];
    Ok(Plan { remarks, ..Plan::of(spec) })
}

/// Plans SQL files as one change, called `name`. No release runs between two of them, so what they create is built in its final shape,
/// and all steps that the new release needs come first. The catalog is moved on to what it will be after them.
///
/// # Errors
///
/// See [`Error`]; never retryable. A plan file is refused.
pub fn plan_upgrade(
    target: Target,
    name: &str,
    changes: &[SourceChange],
    catalog: &mut Catalog,
) -> Result<Plan, Error> {
    refuse_unsupported(target, changes)?;
    let (mut all, mut remarks, mut bookkeeping) = (Script::default(), Vec::new(), Bookkeeping::default());
    let (mut resolver, mut written) = (Resolver::new(catalog), Vec::<WrittenFile<'_>>::new());
    for change in changes {
        let shown = &change.file.shown;
        if change.language == Language::Toml {
            let problem =
                "a plan file cannot be part of an upgrade: apply it by itself, with `lockstep change apply`";
            return Err(Error::invalid(shown, problem));
        }
        let follows_untried = written.iter().any(|file| file.change.trial.is_none());
        let (mut script, own) = read(target, change, follows_untried || change.runs_as_written())?;
        remarks.extend(own);
        resolver.resolve(&mut script.statements);
        if let Some(AsWritten { mut touches }) = script.as_written {
            resolver.resolve_touches(&mut touches);
            let reason = change.unplannable.as_deref().or((!change.runs_as_written()).then_some(FOLLOWS_UNTRIED));
            written.push(WrittenFile { change, reason, touches });
        }

        let file: Arc<str> = shown.as_str().into();
        let lines = script.statements.iter_mut().map(|statement| &mut statement.line);
        for line in lines.chain(script.left_out.iter_mut().map(|left_out| &mut left_out.line)) {
            line.file = Some(Arc::clone(&file));
        }
        bookkeeping.add_file(
            target.engine,
            change,
            &Line { number: 1, file: Some(file) },
            &script.statements,
            catalog,
        );
        all.statements.extend(script.statements);
        all.left_out.extend(script.left_out);
        all.skips.extend(script.skips);
    }
    bookkeeping.take_from(target.engine, &mut all.statements, catalog)?;
    let mut plan = match written.is_empty() {
        true => plan::plan_script(target, name, name, &all, catalog)?,
        false => as_written::plan(target, name, &all, &written, catalog)?,
    };
    bookkeeping.complete(&mut plan, catalog);
    Ok(Plan { remarks, ..plan })
}

/// False when the file's text shows that it would be refused as written, too.
#[must_use]
pub fn can_run_as_written(target: Target, change: &SourceChange, catalog: &Catalog) -> bool {
    let has_no_refusal = |Script { statements, .. }| {
        statements.iter().map(|statement| statement.sql.len()).sum::<usize>() < COMMAND_BYTES_MAX
            && as_written::first_refusal(target.engine, &change.file, &statements, catalog).is_none()
    };
    change.language == Language::Sql
        && annotations::unsupported(target.engine, &change.file).is_none()
        && script::parse_as_written(target.engine, &change.file.text).is_ok_and(has_no_refusal)
}

fn of_script(target: Target, change: &SourceChange, catalog: &mut Catalog) -> Result<Plan, Error> {
    refuse_unsupported(target, std::slice::from_ref(change))?;
    let (mut script, remarks) = read(target, change, false)?;
    Resolver::new(catalog).resolve(&mut script.statements);
    // Written statements stay in place: separate changes keep their order only where their footprints meet.
    let mut bookkeeping = Bookkeeping::default();
    bookkeeping.add_file(target.engine, change, &Line::from(1), &script.statements, catalog);
    let mut plan = plan::plan_script(target, &change.file.shown, &change.name, &script, catalog)?;
    bookkeeping.complete(&mut plan, catalog);
    Ok(Plan { remarks, ..plan })
}

/// Names each SQL file whose own tool would run something else than its statements.
fn refuse_unsupported(target: Target, changes: &[SourceChange]) -> Result<(), Error> {
    let mut refusals = changes.iter().filter(|change| change.language == Language::Sql).filter_map(
        |SourceChange { file, .. }| {
            let (line, refused) = annotations::unsupported(target.engine, file)?;
            Some(Error::refused(target, &file.shown, (line.into(), refused)))
        },
    );
    let Some(mut first) = refusals.next() else { return Ok(()) };
    if let Error::Refused { others, .. } = &mut first {
        others.extend(refusals);
    }
    Err(first)
}

/// The statements of a change, and the remarks on its files.
fn read(target: Target, change: &SourceChange, is_as_written: bool) -> Result<(Script, Vec<String>), Error> {
    let File { shown, text, .. } = &change.file;
    let script = match is_as_written {
        true => script::parse_as_written(target.engine, text),
        false => script::parse(target.engine, text).map(|script| Script {
            statements: code::substituted(target.engine, change, script.statements),
            ..script
        }),
    };
    let mut script = script.map_err(|error| Error::invalid(shown, error))?;
    script.statements.retain(|statement| change.selection.has(&statement.sql));
    script.as_written.take_if(|_| !is_as_written);
    let blank = if change.in_folder.is_checkpoint { "a checkpoint of the files before it" } else { "empty" };
    let mut remarks =
        Vec::from_iter(script.is_blank.then(|| format!("{shown} is {blank}, and counts as applied")));
    let skips = annotations::skips(&change.file);
    script.skips = skips
        .map(|(line, reason)| format!("{shown}, line {line}: code of the migration is skipped: {reason}"))
        .collect();
    remarks.extend_from_slice(&script.skips);
    match &change.down {
        None => {}
        Some(down) if !is_as_written && lacks_revert(&script) => {
            for revert in plan::read(target, &down.shown, &down.text)?.statements {
                script.statements[0].directives.push(Directive::Revert { statement: revert.sql });
            }
            remarks.push(format!("the statement's revert was taken from {}", down.shown));
        }
        Some(down) => {
            let what = if down.shown == *shown { "the down section" } else { &down.shown };
            let why = if is_as_written {
                "a file that runs as written has no rollback"
            } else {
                "every step has a revert of its own"
            };
            remarks.push(format!("{what} is not run: {why}"));
        }
    }
    let name = &change.name;
    if !change.file.path.contains(name) && source::repeatable(name).is_none() {
        remarks.push(format!(
            "the change is called {name}: a name may contain only letters, digits, `_`, `-` and `.`"
        ));
    }
    Ok((script, remarks))
}

/// True for a single opaque statement that has no revert and is not marked irreversible.
fn lacks_revert(script: &Script) -> bool {
    let [only] = &script.statements[..] else { return false };
    only.says(&Directive::Opaque) && only.reverts().is_empty() && !only.says(&Directive::Irreversible)
}

#[cfg(test)]
mod tests {
    use super::plan_change;
    use crate::catalog::{Catalog, Known};
    use crate::draft::statements_of;
    use crate::plan::{Error, Plan, Target};
    use crate::source::{self, File, SourceChange};
    use lockstep_core::Engine;
    use lockstep_core::step::Action;

    const TARGET: Target = Target { engine: Engine::Sqlite, version: 3 };

    fn files(files: &[(&str, &str)]) -> Vec<SourceChange> {
        let read = |&(path, text): &(&str, &str)| File {
            path: path.into(),
            shown: format!("m/{path}"),
            text: text.into(),
        };
        source::folder("m", files.iter().map(read).collect()).unwrap()
    }

    fn planned(texts: &[(&str, &str)]) -> Result<Plan, Error> {
        plan_change(TARGET, &files(texts)[0], &mut Catalog::of(Default::default(), Default::default()))
    }

    const OPAQUE: &str = "-- lockstep: opaque\nPRAGMA user_version = 1";

    #[test]
    fn what_undoes_a_single_opaque_statement_is_taken_from_beside_it() {
        let down = ("1_a.down.sql", "-- back\nPRAGMA user_version = 0; PRAGMA application_id = 0;");
        let plan = planned(&[("1_a.up.sql", OPAQUE), down]).unwrap();
        let statements = statements_of(plan.change.steps[0].revert.as_ref().unwrap());
        assert_eq!(statements, &["PRAGMA user_version = 0", "PRAGMA application_id = 0"]);
        assert_eq!(plan.remarks, ["the statement's revert was taken from m/1_a.down.sql"]);
    }

    #[test]
    fn what_undoes_a_change_is_not_run_otherwise() {
        let down = ("1_a.down.sql", "DROP TABLE a; DROP TABLE b");
        for up in [
            "CREATE TABLE a (b INTEGER)".to_owned(),
            format!("{OPAQUE};\n-- lockstep: opaque\n-- lockstep: irreversible\nSELECT 1"),
            format!("-- lockstep: revert PRAGMA user_version = 7\n{OPAQUE}"),
        ] {
            let Ok(plan) = planned(&[("1_a.up.sql", &up), down]) else { continue };
            assert!(!format!("{:?}", plan.change.steps[0].revert).contains("TABLE b"), "{up}");
            assert_eq!(plan.remarks, ["m/1_a.down.sql is not run: every step has a revert of its own"], "{up}");
        }
        let sections = "-- +goose Up\nCREATE TABLE a (b INTEGER);\n-- +goose Down\nDROP TABLE b;";
        let plan = planned(&[("1_a.sql", sections)]).unwrap();
        assert_eq!(plan.statements.len(), 1);
        assert!(plan.remarks[0].starts_with("the down section is not run"));
    }

    #[test]
    fn a_plan_keeps_the_hash_of_its_file() {
        let plan = planned(&[("1_a.sql", "CREATE TABLE a (b INTEGER)")]).unwrap();
        let source = plan.change.source.unwrap();
        assert_eq!(source, lockstep_core::Source::of("1_a.sql", b"CREATE TABLE a (b INTEGER)"));
    }

    #[test]
    fn changes_build_on_those_before_them_and_nothing_is_known_after_steps_by_hand() {
        let by_hand = "engine = 'sqlite'\nname = 'second'\n[[step]]\nname = 'a'\nphase = 'switch_reads'\n";
        let changes = files(&[("1_a.sql", "CREATE TABLE a (b INTEGER)"), ("2_b.toml", by_hand)]);
        let mut catalog = Catalog::of(Default::default(), Default::default());
        plan_change(TARGET, &changes[0], &mut catalog).unwrap();
        assert!(matches!(catalog.table("a"), Known::Table(_)) && !catalog.is_created_here("a"));
        let plan = plan_change(TARGET, &changes[1], &mut catalog).unwrap();
        assert_eq!((plan.change.name.as_str(), plan.notes.len()), ("second", 0));
        assert_eq!(catalog.table("a"), Known::Unknown);
    }

    #[test]
    fn a_file_that_does_nothing_counts_as_applied() {
        for text in ["-- nothing", "/* nothing */ ;", "BEGIN; COMMIT;", "", " \r\n\t"] {
            let plan = planned(&[("1_a.sql", text)]).unwrap();
            assert_eq!(plan.change.steps[0].forward, Action::Nothing, "{text}");
        }
    }

    #[test]
    fn a_bare_carriage_return_ends_a_comment() {
        let plan =
            planned(&[("1_a.sql", "-- +goose Up\rCREATE TABLE a (b);\r-- +goose Down\rDROP TABLE a;\r")]).unwrap();
        assert_eq!(plan.plain_statements(), ["CREATE TABLE a (b)"]);
    }

    #[test]
    fn a_file_that_its_own_tool_would_run_differently_is_refused() {
        let liquibase = |lines| format!("--liquibase formatted sql\n--changeset labels:1 {lines}");
        for (name, head, expected) in [
            ("V1__a.sql", "CREATE TABLE t (a DEFAULT '${mail}');".to_owned(), Some("placeholder")),
            ("V1__a.sql", "-- ${mail}".to_owned(), None),
            ("1_a.sql", "CREATE TABLE t (a DEFAULT '${mail}');".to_owned(), None),
            (
                "1_a.sql",
                "-- +goose ENVSUB ON\nCREATE TABLE t (a DEFAULT '$NAME');".to_owned(),
                Some("placeholder"),
            ),
            ("1_a.sql", "-- THIS OPERATION CANNOT BE WRITTEN AS SQL".to_owned(), Some("operation_without_sql")),
            ("1_a.sql", liquibase("context: test"), Some("tool_instruction")),
            ("1_a.sql", liquibase("dbms:oracle"), Some("tool_instruction")),
            (
                "1_a.sql",
                liquibase("\n--precondition-sql-check expectedResult:0 SELECT 1"),
                Some("tool_instruction"),
            ),
            ("1_a.sql", liquibase("dbms:oracle, sqlite runAlways:false\n--rollback DROP TABLE a;"), None),
        ] {
            let code =
                planned(&[(name, &format!("{head}\nCREATE TABLE a (b);"))]).err().map(|error| match error {
                    Error::Refused { refusal, .. } => refusal.code,
                    Error::Invalid { problem, .. } => problem,
                });
            assert_eq!(code.as_deref(), expected, "{name}: {head}");
        }
    }
}
