CREATE TABLE comments (id bigserial PRIMARY KEY, body text);
-- change
ALTER TABLE "comments" RENAME TO "notes";
ALTER TABLE "comments_pkey" RENAME TO "notes_pkey";
ALTER TABLE "public"."comments_id_seq" RENAME TO "notes_id_seq";
