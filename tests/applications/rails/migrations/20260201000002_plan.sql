ALTER TABLE "customers" ADD "plan" character varying DEFAULT 'free' NOT NULL;
INSERT INTO "schema_migrations" ("version") VALUES ('20260201000002');
