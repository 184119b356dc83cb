//! NOT NULL without a lock across a scan. From PostgreSQL 18 on, it is added as NOT VALID and then validated. Older servers need a
//! check for that: SET NOT NULL does not scan when a valid check proves it.

use crate::draft::{Draft, Finish, one_by_one, together};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::not_null::SINCE;
use crate::name::{joined, quote};
use crate::rules::postgres::constraint::not_null_constraint;
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, TableInfo};
use crate::rules::postgres::sync;
use crate::target::Target;
use lockstep_core::Engine;
use lockstep_core::step::{Action, Phase};

/// The statements, each a transaction of its own, that make a column NOT NULL.
fn statements(target: Target, found: &TableInfo, column: &str) -> Action {
    let table = &found.name;
    if target.version >= SINCE {
        let add = table.alter(format!("ADD NOT NULL {} NOT VALID", quote(column)));
        return one_by_one(vec![add, not_null_constraint::validate_on_column(found, column)]);
    }
    let check = table.own("not_null", column);
    one_by_one(vec![
        table.add_constraint(&check, format!("CHECK ({} IS NOT NULL) NOT VALID", quote(column))),
        table.alter_part("VALIDATE CONSTRAINT", &check),
        table.alter_column(column, "SET NOT NULL"),
        table.drop_constraint(&check),
    ])
}

/// Undoes [`statements`], also where they stopped half-way and left the check.
fn allow_null(target: Target, table: &Name, column: &str) -> Vec<String> {
    let drop_check = table.alter_part("DROP CONSTRAINT IF EXISTS", &table.own("not_null", column));
    let drop_check = (target.version < SINCE).then_some(drop_check);
    [table.alter_column(column, "DROP NOT NULL")].into_iter().chain(drop_check).collect()
}

/// The step that makes a column NOT NULL. No row may have NULL when it begins, and nobody may write one.
pub(crate) fn step(target: Target, found: &TableInfo, column: &str) -> Draft {
    step_over(target, found, &[], column)
}

/// As [`step`], over the partitions of a table. From PostgreSQL 18 on a partition keeps NOT NULL for itself once a primary key of its
/// own asked for it, so a rollback takes it from those that did not have it.
pub(crate) fn step_over(target: Target, whole: &TableInfo, partitions: &[TableInfo], column: &str) -> Draft {
    let mut revert = allow_null(target, &whole.name, column);
    let nullable = partitions.iter().filter(|part| part.column(column).is_ok_and(|column| column.nullable));
    revert.extend(nullable.map(|part| part.name.alter_column(column, "DROP NOT NULL")));
    let name = format!("set NOT NULL on {}", whole.display_name(column));
    let why = match target.version >= SINCE {
        true => "NOT NULL is added as NOT VALID, and then validated online.",
        false => "A NOT VALID check is added and validated online, so that SET NOT NULL does not scan the table.",
    };
    let step = Draft::new(&name, Phase::Validate, statements(target, whole, column), Some(together(revert)))
        .can_follow_release()
        .finishes(Finish::NotNull { table: whole.to_string(), column: column.to_owned() });
    step.holds(whole, ACCESS_EXCLUSIVE).with_precondition(whole.no_null(column)).goes_through(whole.rows).why(why)
}

/// The statement by which the NOT NULL constraints of two columns exchange their names. A partition may have other names, and keeps them.
pub(crate) fn exchange_names(found: &TableInfo, columns: [&str; 2]) -> String {
    let literal = |text: &str| lockstep_sql::literal(Engine::Postgres, text);
    let table = literal(&found.sql());
    let [one, other] = columns.map(|column| {
        format!(
            "(SELECT conname FROM pg_catalog.pg_constraint JOIN pg_catalog.pg_attribute ON attrelid = conrelid AND attnum = conkey[1] \
             WHERE conrelid = {table}::pg_catalog.regclass AND contype = 'n' AND attname = {})",
            literal(column)
        )
    });
    let spare = literal(&found.name.own("spare_not_null", columns[0]));
    let renames = joined([["one", &spare], ["other", "one"], [&spare, "other"]], "", |[from, to]| {
        format!(
            "    EXECUTE pg_catalog.format('ALTER TABLE %s RENAME CONSTRAINT %I TO %I', {table}, {from}, {to});\n"
        )
    });
    sync::do_block(&format!(
        "\nDECLARE\n  one name := {one};\n  other name := {other};\nBEGIN\n  IF one <> other THEN\n{renames}  END IF;\n\
         EXCEPTION WHEN undefined_object THEN NULL;\nEND "
    ))
}

/// DROP NOT NULL, which asks nothing of anybody.
pub(crate) fn drop(target: Target, found: &TableInfo, column: &str) -> Draft {
    let name = format!("drop NOT NULL on {}", found.display_name(column));
    let step = found.ddl(name, Phase::Expand, allow_null(target, &found.name, column), None);
    step.reverted_by(statements(target, found, column))
        .why("DROP NOT NULL does not scan the table. A rollback requires that no row has NULL by then.")
}
