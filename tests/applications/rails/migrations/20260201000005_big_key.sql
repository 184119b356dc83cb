ALTER TABLE "visits" ALTER COLUMN "id" TYPE bigint;
INSERT INTO "schema_migrations" ("version") VALUES ('20260201000005');
