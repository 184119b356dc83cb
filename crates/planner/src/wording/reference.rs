//! Writes `docs/reference/codes.md`.

use super::{
    ALREADY_MIGRATED, APPROVAL, DATA_COUNTS_AS_DONE, ENDS_RETENTION, GapCause, Hazard, Notice, REVERT_BY_HAND,
    Refused, statements,
};
use std::path::Path;

fn table<const N: usize>(
    heading: &str,
    key: &str,
    columns: [&str; N],
    rows: impl Iterator<Item = (String, [String; N])>,
) -> String {
    let row = |(code, cells): (String, [String; N])| {
        format!("| `{code}` | {} |\n", cells.map(|cell| cell.replace('|', "\\|")).join(" | "))
    };
    let mut rows = Vec::from_iter(rows.map(row));
    rows.sort();
    format!("\n## {heading}\n\n| {key} | {} |\n|---|{}\n{}", columns.join(" | "), "---|".repeat(N), rows.concat())
}

fn refused_on(engine: &str, entries: &[statements::Entry]) -> String {
    let rows = entries
        .iter()
        .map(|(heads, reason, remedy)| (heads.join("`, `"), [reason, remedy].map(ToString::to_string)));
    table(&format!("Statements that are refused on {engine}"), "statement", ["reason", "remedy"], rows)
}

fn page() -> String {
    let kind = |hazard: &Hazard| heck::AsSnakeCase(format!("{:?}", hazard.kind())).to_string();
    let hazards = Hazard::examples().into_iter().map(|one| (one.code(), [kind(&one), one.to_string()]));
    let refusals = Refused::examples().into_iter().map(|one| (one.code(), one.sentences()));
    let gaps = GapCause::examples().into_iter().map(|one| (one.code(), one.sentences()));
    let notes = Notice::examples().into_iter().map(|one| (one.code(), one.sentences()));
    [
        format!(
            "# Codes of plans\n\n`cargo xtask fix` writes this page. Codes stay the same in later releases; sentences may change. \
             A plan fills in the parts in braces.\n\n\
             `--allow` takes the codes of hazards, `{APPROVAL}` for any other step that needs approval, `{REVERT_BY_HAND}` for a \
             `-- lockstep: revert` directive, `{ENDS_RETENTION}` to end the retention of a finished release that is in the way, and \
             `{ALREADY_MIGRATED}` and `{DATA_COUNTS_AS_DONE}` after [an accidental `migrate`](../operate/migrated.md).\n"
        ),
        table("Hazards", "code", ["kind", "message"], hazards),
        table("Refusals", "code", ["reason", "remedy"], refusals),
        refused_on("PostgreSQL", statements::POSTGRES),
refused_on("MariaDB and MySQL", statements::MYSQL),
refused_on("SQLite", statements::SQLITE),
        table("Gaps", "code", ["reason", "remedy"], gaps),
        table("Notes", "code", ["message"], notes),
    ]
    .concat()
}

#[test]
fn the_reference_page_is_up_to_date() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/codes.md");
    if std::env::var_os("LOCKSTEP_WRITE_REFERENCE").is_some() {
        std::fs::write(&path, page()).unwrap();
    }
    assert!(std::fs::read_to_string(&path).is_ok_and(|found| found == page()), "run `cargo xtask fix`");
}
