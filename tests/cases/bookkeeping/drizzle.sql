CREATE TABLE __drizzle_migrations (hash text, created_at bigint);
-- file 0001_mail.sql
ALTER TABLE person ADD COLUMN mail varchar(80);
-- file meta/_journal.json
{"entries": [{"tag": "0001_mail", "when": 1700000000000}]}
-- one row
SELECT 1 FROM __drizzle_migrations WHERE created_at = 1700000000000 AND hash = 'be84c3b59d589e11c0ca1df1ca5e6a15ac7e090cc232a494b638fcd5b35bd086'
