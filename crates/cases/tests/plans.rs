//! Every golden and upgrade case has the plan of its snapshot. No server is needed.

use lockstep_cases::snapshot::{self, Snapshot};
use lockstep_cases::{Case, ENGINES, Kind, rule_book, sample};
use lockstep_core::Engine;

fn check(engine: Engine) {
    let (mut checked, mut problems) = (0, Vec::new());
    for kind in snapshot::KINDS {
        for case in Case::in_folder(kind, engine).unwrap() {
            checked += 1;
            if let Err(error) = Snapshot::of(&case).and_then(|snapshot| snapshot.check(&case)) {
                problems.push(format!("{}: {error:#}", case.path().unwrap().display()));
            }
        }
        let orphans = snapshot::orphans(kind, engine).unwrap();
        problems.extend(orphans.iter().map(|path| format!("{}: its case is gone", path.display())));
    }
    assert!(checked > 0, "{engine} has no cases");
    let remedy = "`cargo xtask plans` runs these on their servers, and writes their snapshots";
    assert!(problems.is_empty(), "{}\n\n{} of {checked} differ; {remedy}", problems.join("\n\n"), problems.len());
}

#[test]
fn snapshots_of_postgres() {
    check(Engine::Postgres);
}

#[test]
fn snapshots_of_mariadb() {
    check(Engine::Mariadb);
}

#[test]
fn snapshots_of_mysql() {
    check(Engine::Mysql);
}

#[test]
fn snapshots_of_sqlite() {
    check(Engine::Sqlite);
}

#[test]
fn each_engine_has_a_sample_of_each_kind() {
    for engine in ENGINES {
        let sample = sample::of(engine).unwrap();
        for kind in Kind::ALL {
            assert!(sample.iter().any(|case| case.kind == kind), "{engine}: {kind:?}");
        }
    }
}

#[test]
fn the_rule_book_shows_steps_hazards_and_refusals() {
    let text = rule_book::sections(Engine::Sqlite).unwrap();
    for part in ["\n## rename column\n\n```sql\nALTER TABLE", "\n1. **expand** ", "\nHazard `", "\n**Refused.** "]
    {
        assert!(text.contains(part), "{part}");
    }
}
