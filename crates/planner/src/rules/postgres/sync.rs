//! Triggers that keep two forms of a row in step while clients of two releases write it.

use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::literal;
use crate::name::{self, quote as q};
pub(crate) use lockstep_sql::conditional::{do_block, dollar_quoted, unless};

/// A row trigger before INSERT and UPDATE, and its function.
pub(crate) struct Trigger {
    table: Name,
    function: Name,
    body: String,
    /// True: it fires before the table's own triggers, not after them.
    fires_first: bool,
    /// Another one that comes and goes with it.
    first: Option<Box<Self>>,
}

impl Trigger {
    /// `body` is what stands between BEGIN and RETURN NEW.
    pub(crate) fn new(table: &Name, purpose: &str, of: &str, declarations: &str, body: &str) -> Self {
        let function = table.beside(&table.own(purpose, of));
        let declare = if declarations.is_empty() { String::new() } else { format!("DECLARE\n{declarations}") };
        // Names in a query mean columns, even where a variable of the language is called the same.
        let body = format!("\n#variable_conflict use_column\n{declare}BEGIN\n{body}  RETURN NEW;\nEND ");
        Self { table: table.clone(), function, body, fires_first: false, first: None }
    }

    /// With the work of `first` in a trigger that fires before the table's own.
    pub(crate) fn after(self, first: Self) -> Self {
        let function = self.table.beside(&self.table.own("first", &self.function.name));
        Self { first: Some(Box::new(Self { function, fires_first: true, ..first })), ..self }
    }

    fn of_first(&self, statements: fn(&Self) -> Vec<String>) -> Vec<String> {
        self.first.as_deref().map(statements).unwrap_or_default()
    }

    pub(crate) fn create(&self) -> Vec<String> {
        let (name, table, function) = (self.name(), self.table.sql(), self.function.sql());
        let trigger = format!(
            "CREATE TRIGGER {name} BEFORE INSERT OR UPDATE ON {table} FOR EACH ROW EXECUTE FUNCTION {function}()"
        );
        // Subscriptions and bulk loaders write with `session_replication_role = replica`.
        let enable = self.table.alter(format!("ENABLE ALWAYS TRIGGER {name}"));
        [self.function_sql("CREATE"), vec![trigger, enable], self.of_first(Self::create)].concat()
    }

    /// Replaces the function of a trigger that syncs other columns.
    pub(crate) fn replace(&self) -> Vec<String> {
        [self.function_sql("CREATE OR REPLACE"), self.of_first(Self::replace)].concat()
    }

    /// A condition that it exists.
    pub(crate) fn exists(&self) -> String {
        format!("pg_catalog.to_regprocedure({}) IS NOT NULL", literal(&format!("{}()", self.function.sql())))
    }

    pub(crate) fn drop(&self) -> Vec<String> {
        let trigger = format!("DROP TRIGGER {} ON {}", self.name(), self.table.sql());
        [vec![trigger, format!("DROP FUNCTION {}()", self.function.sql())], self.of_first(Self::drop)].concat()
    }

    /// The statements that add and drop a check that rejects each write while the trigger is disabled.
    pub(crate) fn enabled_check(&self) -> [Vec<String>; 2] {
        let check = self.table.own("enabled", &self.function.name);
        let function = self.table.beside(&check).sql();
        let body = dollar_quoted(&format!(
            "BEGIN RETURN NOT EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgrelid OPERATOR(pg_catalog.=) $1 \
             AND tgname OPERATOR(pg_catalog.=) {} AND tgenabled OPERATOR(pg_catalog.=) 'D'); END",
            literal(&name::own_last(&self.function.name))
        ));
        let add = vec![
            format!("CREATE FUNCTION {function}(oid) RETURNS boolean LANGUAGE plpgsql STABLE AS {body}"),
            // Each writer calls it, whatever the default privileges say.
            do_block(&format!("BEGIN GRANT EXECUTE ON FUNCTION {function}(oid) TO PUBLIC; END")),
            self.table.add_constraint(&check, format!("CHECK ({function}(tableoid)) NOT VALID")),
        ];
        [add, vec![self.table.drop_constraint(&check), format!("DROP FUNCTION {function}(oid)")]]
    }

    /// Names mean what they mean to the agent. With its own search path, or temporary types, a client could have its code run in the trigger.
    fn function_sql(&self, verb: &str) -> Vec<String> {
        let (function, body) = (self.function.sql(), dollar_quoted(&self.body));
        let alter = literal(&format!("ALTER FUNCTION {function}() SET search_path = "));
        let path = "SELECT pg_catalog.string_agg(pg_catalog.quote_ident(one), ', ') \
                    FROM pg_catalog.unnest(pg_catalog.array_append(pg_catalog.current_schemas(false), 'pg_temp')) AS one";
        let create = format!("{verb} FUNCTION {function}() RETURNS trigger LANGUAGE plpgsql AS {body}");
        vec![create, do_block(&format!("BEGIN EXECUTE pg_catalog.concat({alter}, ({path})); END"))]
    }

    /// Triggers fire in the order of their names: the last one sees what the others made of the row.
    fn name(&self) -> String {
        let own = if self.fires_first { name::own_first } else { name::own_last };
        q(&own(&self.function.name))
    }
}

/// An expression over the columns of the row `NEW` or `OLD`. The table's own name may stand before a column.
pub(crate) fn over_row(row: &str, table: &Name, expression: &str) -> String {
    format!("(SELECT ({expression}) FROM (SELECT {row}.*) AS {})", q(&table.name))
}

/// True when two values are not the same, to the byte: needs no operator of their type, and no search path.
pub(crate) fn differs(one: &str, other: &str) -> String {
    // As records: between rows the operator would be asked of each column's type.
    format!("ROW({one})::record OPERATOR(pg_catalog.*<>) ROW({other})::record")
}

/// A condition that the table has a column of this name.
pub(crate) fn has_column(table: &Name, column: &str) -> String {
    let [table, column] = [&table.sql(), column].map(literal);
    format!(
        "EXISTS (SELECT FROM pg_catalog.pg_attribute WHERE attrelid = {table}::pg_catalog.regclass AND attname = {column})"
    )
}
