import type { Kysely } from "kysely";

export async function up(db: Kysely<unknown>) {
  await db.schema.alterTable("customers").renameColumn("mail", "email").execute();
}
