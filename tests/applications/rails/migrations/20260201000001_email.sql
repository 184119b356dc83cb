ALTER TABLE "customers" RENAME COLUMN "mail" TO "email";
INSERT INTO "schema_migrations" ("version") VALUES ('20260201000001');
