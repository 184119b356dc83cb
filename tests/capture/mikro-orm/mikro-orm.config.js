import { Migrator } from "@mikro-orm/migrations";

const clientUrl = process.env.DATABASE_URL;
const { defineConfig } = await import(clientUrl.startsWith("mysql") ? "@mikro-orm/mysql" : "@mikro-orm/postgresql");
export default defineConfig({ clientUrl, extensions: [Migrator], discovery: { warnWhenNoEntities: false } });
