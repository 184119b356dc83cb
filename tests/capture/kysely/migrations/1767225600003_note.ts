import type { Kysely } from "kysely";

export async function up(db: Kysely<{ customers: { note: string } }>) {
  await db.schema.alterTable("customers").addColumn("note", "text").execute();
  await db.updateTable("customers").set({ note: "old" }).execute();
}
