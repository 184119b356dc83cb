import type { Kysely } from "kysely";

export async function up(db: Kysely<unknown>) {
  const table = db.schema.createTable("customers").addColumn("id", "integer", (column) => column.primaryKey());
  await table.addColumn("mail", "varchar(80)").execute();
}
