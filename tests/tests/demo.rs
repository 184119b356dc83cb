//! `lockstep demo`. One test, because each run has three servers and needs the machine.

use lockstep_core::Engine;

#[test]
fn the_demo_ships_a_rename_and_rolls_the_next_release_back() {
    for engine in [Engine::Sqlite, Engine::Postgres, lockstep_rehearsal::local_mysql::chosen()] {
        let mut demo = std::process::Command::new(lockstep_tests::agent::program().unwrap());
        // It must not follow the variables to another cluster.
        demo.env("LOCKSTEP_ENDPOINTS", "no address");
        let output = demo.args(["demo", "--rows", "5000", "--engine", engine.name()]).output().unwrap();
        let said = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{said}");
        for text in ["release shop 1.0", "is killed", "shop 1.2 are rolled back", "requests failed           0"] {
            assert!(said.contains(text), "no `{text}`: {said}");
        }
        let everyday =
            ["release prepare", "release deployed", "release finish", "release rollback", "cluster why"];
        for typed in said.lines().filter_map(|line| line.strip_prefix("$ lockstep ")) {
            assert!(
                everyday.iter().any(|command| typed.starts_with(command)) && !typed.contains("--allow"),
                "{typed}"
            );
        }
    }
}
