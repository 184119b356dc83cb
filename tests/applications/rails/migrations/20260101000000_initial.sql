CREATE TABLE "schema_migrations" ("version" character varying NOT NULL PRIMARY KEY);
CREATE TABLE "ar_internal_metadata" ("key" character varying NOT NULL PRIMARY KEY, "value" character varying, "created_at" timestamp(6) NOT NULL, "updated_at" timestamp(6) NOT NULL);
CREATE TYPE channel AS ENUM ('web', 'shop');
CREATE TABLE "customers" ("id" bigserial primary key, "name" character varying NOT NULL, "mail" character varying NOT NULL, "fax" character varying, "channels" channel[] NOT NULL);
CREATE TABLE "orders" ("id" bigserial primary key, "customer_id" bigint NOT NULL REFERENCES "customers" ("id"), "state" character varying DEFAULT 'open' NOT NULL);
CREATE TABLE "visits" ("id" serial NOT NULL PRIMARY KEY, "page" character varying NOT NULL);
INSERT INTO "schema_migrations" ("version") VALUES ('20260101000000');
