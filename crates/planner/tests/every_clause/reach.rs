//! PostgreSQL's `ONLY` and `CASCADE` say how far a statement reaches. They count where a table has heirs, or an object has dependents.

use super::mutation::Mutation;
use lockstep_core::Engine;
use lockstep_core::footprint::Object;
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_planner::Catalog;
use lockstep_planner::script::{Kind, ScriptStatement};
use lockstep_sql::postgres::{ConstraintRule, ObjectKind, ObjectName, QualifiedName, Statement, TableAction};

/// Heirs and dependents, which few goldens have.
pub(super) const SCHEMA: &str = "CREATE TABLE users (id int PRIMARY KEY);
    CREATE TABLE pets (id int NOT NULL, age int DEFAULT 1, name text, CONSTRAINT young CHECK (age < 99));
    CREATE TABLE cats (lives int) INHERITS (pets);
    ALTER TABLE pets ADD CONSTRAINT named CHECK (name <> '') NOT VALID;
    CREATE TYPE mood AS ENUM ('calm');
    CREATE DOMAIN amount AS int;
    CREATE SEQUENCE numbers;
    CREATE FUNCTION one() RETURNS int LANGUAGE sql IMMUTABLE AS $$ SELECT 1 $$;
    CREATE TABLE days (id int DEFAULT nextval('numbers'), feeling mood, spent amount, rank int DEFAULT one(), mail text);
    CREATE VIEW mails AS SELECT mail FROM days;
    CREATE VIEW senders AS SELECT mail FROM mails;
-- change
";

/// Changes of [`SCHEMA`].
pub(super) const CHANGES: &[&str] = &[
    "ALTER TABLE pets ADD COLUMN owner int",
    "ALTER TABLE pets ALTER COLUMN age SET DEFAULT 2",
    "ALTER TABLE pets ALTER COLUMN name SET NOT NULL",
    "ALTER TABLE pets DROP COLUMN name",
    "ALTER TABLE pets RENAME COLUMN name TO title",
    "ALTER TABLE pets ADD CHECK (age > 0)",
    "ALTER TABLE pets ADD PRIMARY KEY (name)",
    "ALTER TABLE pets VALIDATE CONSTRAINT named",
    "ALTER TABLE pets RENAME CONSTRAINT young TO alive",
    "ALTER TABLE pets DROP CONSTRAINT young",
    "DROP TABLE pets CASCADE",
    "DROP TYPE mood CASCADE",
    "DROP DOMAIN amount CASCADE",
    "DROP SEQUENCE numbers CASCADE",
    "DROP FUNCTION one() CASCADE",
    "DROP VIEW mails CASCADE",
    "ALTER TABLE days DROP COLUMN mail CASCADE",
];

/// The golden whose objects have the words of a dependent without being one. [`users`] goes by words, so it cannot judge that one.
const NAMESAKES: &str = "unused_beside_namesakes";

/// The word that a variant adds or removes.
#[derive(Clone, Copy)]
pub(super) enum Word {
    Only,
    Cascade,
}

impl Word {
    pub(super) fn of(engine: Engine, Mutation { before, removed, added, .. }: &Mutation) -> Option<Self> {
        let is_key_action = before.ends_with("ON DELETE") || before.ends_with("ON UPDATE");
        match format!("{removed}{added}").as_str() {
            _ if engine != Engine::Postgres => None,
            "ONLY" => Some(Self::Only),
            "CASCADE" if !is_key_action => Some(Self::Cascade),
            _ => None,
        }
    }

    /// False when the server does the same with and without the word.
    pub(super) fn counts(
        self,
        golden: &str,
        statement: &ScriptStatement,
        mutation: &Mutation,
        catalog: &Catalog,
    ) -> bool {
        let Kind::Postgres(statement) = &statement.kind else { return true };
        match self {
            Self::Only => reaches_heirs(statement, catalog),
            Self::Cascade => golden != NAMESAKES && has_dependents(statement, mutation, catalog),
        }
    }
}

fn reaches_heirs(statement: &Statement, catalog: &Catalog) -> bool {
    let Some(name) = statement.table().map(QualifiedName::printed) else { return true };
    let Some(table) = catalog.schema.tables.get(&name) else { return false };
    let has_heirs = catalog.schema.tables.values().any(|other| other.parents().any(|parent| parent == name));
    has_heirs
        && match statement {
            Statement::AlterTable(alter) => alter.actions.iter().any(|action| is_inherited(table, action)),
            Statement::CreateIndex(_) => table.is_partitioned(),
            _ => true,
        }
}

/// Partitions share keys and triggers with their parent. Other heirs share only columns and checks.
fn is_inherited(table: &Table, action: &TableAction) -> bool {
    let is_nullable = |name: &String| table.columns.iter().any(|column| column.name == *name && column.nullable);
    match action {
        TableAction::AddColumn { .. }
        | TableAction::AlterColumn { .. }
        | TableAction::DropColumn { .. }
        | TableAction::RenameColumn { .. } => true,
        TableAction::AddConstraint(constraint) => match &constraint.rule {
            ConstraintRule::Check { no_inherit, .. } => !no_inherit,
            ConstraintRule::NotNull { .. } => true,
            ConstraintRule::Key(key) if key.is_primary && key.columns.iter().any(is_nullable) => true,
            _ => table.is_partitioned(),
        },
        TableAction::DropConstraint { name, .. }
        | TableAction::RenameConstraint { from: name, .. }
        | TableAction::ValidateConstraint(name) => {
            table.is_partitioned()
                || table.constraints.get(name).is_some_and(|one| one.kind == ConstraintKind::Check)
        }
        TableAction::AlterConstraint { .. } | TableAction::SetTrigger { .. } => table.is_partitioned(),
        _ => false,
    }
}

/// The DROP CONSTRAINT that the word follows, or else all actions.
fn meant_actions<'a>(actions: &'a [TableAction], mutation: &Mutation) -> &'a [TableAction] {
    let precedes = |action: &&TableAction| {
        matches!(action, TableAction::DropConstraint { name, .. }
            if mutation.before.ends_with(&format!("DROP CONSTRAINT {}", name.to_uppercase())))
    };
    actions.iter().find(precedes).map_or(actions, std::slice::from_ref)
}

fn has_dependents(statement: &Statement, mutation: &Mutation, catalog: &Catalog) -> bool {
    match statement {
        Statement::DropObjects(drop) => {
            let dropped = Vec::from_iter(drop.objects.iter().map(|object| object.name.printed()));
            let has_any = |object: &ObjectName| {
                // A function with arguments is no trigger's.
                let has_arguments = object.signature.as_ref().is_some_and(|one| !one.input_types.is_empty());
                users(catalog, &object.name, None)
                    .any(|user| !(is_part_of(&user, &dropped) || (has_arguments && user.kind == "trigger")))
            };
            !matches!(drop.kind, ObjectKind::Index | ObjectKind::Statistics) && drop.objects.iter().any(has_any)
        }
        Statement::AlterTable(alter) => {
            meant_actions(&alter.actions, mutation).iter().any(|action| match action {
                TableAction::DropColumn { column, .. } => users(catalog, &alter.table, Some(column))
                    .any(|user| !is_part_of(&user, &[alter.table.printed()])),
                // A foreign key may rely on a key.
                TableAction::DropConstraint { name, .. } => {
                    let known = catalog
                        .schema
                        .tables
                        .get(&alter.table.printed())
                        .and_then(|table| table.constraints.get(name));
                    known.is_some_and(|known| {
                        matches!(known.kind, ConstraintKind::PrimaryKey | ConstraintKind::Unique)
                    })
                }
                _ => true,
            })
        }
        Statement::DropPolicy { .. }
        | Statement::DropPublication { .. }
        | Statement::DropRule { .. }
        | Statement::DropTrigger { .. } => false,
        _ => true,
    }
}

/// The objects whose definitions have a name, and the column if one is given. The server does not look into the bodies of functions.
fn users(catalog: &Catalog, name: &QualifiedName, column: Option<&str>) -> impl Iterator<Item = Object> {
    let is_user = move |(object, definition): &(Object, String)| {
        let words = || definition.split(|c: char| !c.is_alphanumeric() && !"_.".contains(c));
        object.kind != "function"
            && words().any(|word| word == name.name || word == name.printed())
            && column.is_none_or(|column| words().any(|word| word.rsplit('.').next() == Some(column)))
    };
    catalog.schema.definitions().into_iter().filter(is_user).map(|(object, _)| object)
}

fn is_part_of(object: &Object, owners: &[String]) -> bool {
    owners.iter().any(|owner| object.owner().split('(').next() == Some(owner))
}
