ALTER TABLE "customers" DROP COLUMN "fax";
INSERT INTO "schema_migrations" ("version") VALUES ('20260201000003');
