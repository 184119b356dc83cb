use crate::catalog::Catalog;
use crate::plan::{Error, Plan, Target};
use crate::source::{self, File};
use lockstep_core::Engine;
use lockstep_core::as_written::{Locked, Trial};
use lockstep_core::schema::Size;
use lockstep_core::step::ClientRequirement;

const TARGET: Target = Target { engine: Engine::Postgres, version: 15 };
const SCHEMA: &str = "CREATE TABLE users (id int PRIMARY KEY, mail text); CREATE TABLE fax (id int);
    CREATE TABLE alembic_version (version_num varchar(32) PRIMARY KEY)";
const WRITTEN: &str = "-- lockstep: as-written\n";

fn catalog(sql: &str) -> Catalog {
    let mut catalog = Catalog::of(Default::default(), Default::default());
    crate::replay(TARGET, "schema.sql", sql, &mut catalog).unwrap();
    catalog.sizes.insert("public.users".to_owned(), Size { rows: 1_000_000, ..Size::default() });
    catalog
}

/// A trial that has found nothing, and has left a table `made`.
fn harmless() -> Trial {
    Trial {
        schema: catalog(&format!("{SCHEMA}; CREATE TABLE made (a int)")).schema,
        lock_ms_max: 75,
        ..Trial::default()
    }
}

fn plan(texts: &[&str], trial: Option<Trial>) -> Result<Plan, Error> {
    let file = |(number, text): (usize, &&str)| File {
        path: format!("{number}_f.sql"),
        shown: format!("{number}_f.sql"),
        text: (*text).to_owned(),
    };
    let mut changes = source::folder("m", texts.iter().enumerate().map(file).collect()).unwrap();
    changes
        .iter_mut()
        .filter(|change| change.runs_as_written())
        .for_each(|change| change.trial.clone_from(&trial));
    crate::plan_upgrade(TARGET, "upgrade", &changes, &mut catalog(SCHEMA))
}

/// The number of each step's file, with `w` if it runs as written, and `!` if it breaks the old release. Then the codes of the gaps.
fn shape(texts: &[&str], trial: Option<Trial>) -> String {
    let plan = plan(texts, trial).unwrap();
    let mut steps = Vec::from_iter(plan.change.steps.iter().zip(&plan.notes).map(|(step, note)| {
        let breaks = if step.requires == ClientRequirement::Understands { "!" } else { "" };
        format!("{}{}{breaks}", &note.files[0][..1], if step.is_as_written { "w" } else { "" })
    }));
    steps.dedup();
    steps.extend(plan.gaps.into_iter().map(|gap| gap.code));
    steps.join(" ")
}

#[test]
fn later_files_are_planned_against_the_trial_or_run_as_written_too() {
    let files = ["CREATE TABLE a (id int)", &format!("{WRITTEN}CALL make()"), "CREATE INDEX b ON made (a)"];
    assert_eq!(shape(&files, Some(harmless())), "0 1w 2");
    assert_eq!(shape(&files, None), "0 1w! 2w! file_needs_pause file_needs_pause");
}

#[test]
fn earlier_files_end_first_unless_the_file_touches_other_objects() {
    let with =
        |touches: &str| shape(&["DROP TABLE fax", &format!("{WRITTEN}{touches}\nCALL make()")], Some(harmless()));
    assert_eq!(with(""), "0 0! 1w follows_earlier_files");
    assert_eq!(with("-- lockstep: touches fax"), "0 0! 1w follows_earlier_files");
    assert_eq!(with("-- lockstep: touches users"), "1w 0 0!");
}

#[test]
fn a_long_lock_or_an_incomplete_trial_needs_a_pause() {
    let with = |edit: fn(&mut Trial)| {
        let mut trial = harmless();
        edit(&mut trial);
        let plan = plan(&[&format!("{WRITTEN}CALL make()")], Some(trial)).unwrap();
        plan.gaps.first().map(|gap| gap.reason.clone()).unwrap_or_default()
    };
    assert_eq!(with(|trial| trial.locked = [("public.users".to_owned(), Locked::Briefly)].into()), "");
    assert!(
        with(|trial| trial.locked = [("public.users".to_owned(), Locked::Scanned)].into())
            .contains("for about 5 s")
    );
    assert!(with(|trial| trial.locked_ms = 2_000).contains("for about 2 s"));
    assert!(
        with(|trial| trial.comparison.not_tried.push("table a".to_owned()))
            .contains("could not be fully rehearsed")
    );
}

#[test]
fn a_job_stops_in_its_place_and_the_history_is_written_last() {
    let file = format!(
        "{WRITTEN}SET timezone = 'UTC'; CALL a();\n-- lockstep: job fill\nCALL b();
        UPDATE alembic_version SET version_num = 'b' WHERE alembic_version.version_num = 'a'"
    );
    let steps = plan(&[&file], Some(harmless())).unwrap().change.steps;
    let sql = |at: usize| crate::draft::statements_of(&steps[at].forward).join("; ");
    assert_eq!([sql(0), sql(2)], ["SET timezone = 'UTC'; CALL a()", "SET timezone = 'UTC'; CALL b()"]);
    assert_eq!(
        (steps[1].job.as_deref(), &*steps[3].name),
        (Some("fill"), "record the migrations in public.alembic_version")
    );
}

#[test]
fn a_local_setting_outlasts_a_job_but_no_commit() {
    let file = format!(
        "{WRITTEN}SET LOCAL role a; CALL a(); COMMIT; SET LOCAL timezone = 'UTC'; CALL b();\n-- lockstep: job fill\nCALL c()"
    );
    let steps = plan(&[&file], Some(harmless())).unwrap().change.steps;
    assert_eq!(crate::draft::statements_of(&steps[2].forward).join("; "), "SET LOCAL timezone = 'UTC'; CALL c()");
}

#[test]
fn what_cannot_run_as_written_is_refused() {
    for (sql, code) in [
        ("-- lockstep: backfill a = 1\nALTER TABLE users ADD a int", "directive_in_file_as_written"),
        (
            "-- lockstep: as a using mail back a\nALTER TABLE users ALTER mail TYPE int",
            "directive_in_file_as_written",
        ),
        ("BEGIN; DELETE FROM users; ROLLBACK", "session_of_file_as_written"),
        ("SET LOCAL timezone = 'UTC'; CREATE INDEX CONCURRENTLY a ON users (mail)", "needs_transaction_of_file"),
        ("-- +goose NO TRANSACTION\nLOCK users; DELETE FROM users", "needs_transaction_of_file"),
        ("-- lockstep: undecided: it ran Python", "undecided_migration"),
        ("-- +goose ENVSUB ON\nSELECT '$NAME'", "placeholder"),
    ] {
        let Err(Error::Refused { refusal, .. }) = plan(&[&format!("{WRITTEN}{sql}")], None) else {
            panic!("{sql}")
        };
        assert_eq!(refusal.code, code);
    }
}

#[test]
fn a_down_section_never_runs() {
    let file = format!("-- +goose Up\n{WRITTEN}-- lockstep: opaque\nCALL a();\n-- +goose Down\nCALL b();");
    let steps = plan(&[&file], None).unwrap().change.steps;
    assert!(steps[0].revert.is_none() && !format!("{steps:?}").contains("b()"), "{steps:?}");
}
