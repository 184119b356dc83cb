ALTER TABLE "orders" RENAME TO "purchases";
ALTER INDEX "orders_pkey" RENAME TO "purchases_pkey";
ALTER TABLE "public"."orders_id_seq" RENAME TO "purchases_id_seq";
INSERT INTO "schema_migrations" ("version") VALUES ('20260201000004');
