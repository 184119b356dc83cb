CREATE TABLE flyway_schema_history (installed_rank integer PRIMARY KEY, version varchar(50), description varchar(200), type varchar(20), script varchar(200), checksum integer, installed_by varchar(100), execution_time integer, success boolean);
INSERT INTO flyway_schema_history VALUES (7, '1', 'first', 'SQL', 'V1__first.sql', 1, 'shop', 5, TRUE);
-- file V1_1__add_mail.sql
ALTER TABLE person ADD COLUMN mail varchar(80);
-- file R__nothing.sql

-- one row
SELECT 1 FROM flyway_schema_history WHERE installed_rank = 8 AND version = '1.1' AND description = 'add mail' AND checksum = -1455159279
AND EXISTS (SELECT 1 FROM flyway_schema_history WHERE installed_rank = 9 AND version IS NULL AND description = 'nothing')
-- by the tool
INSERT INTO flyway_schema_history VALUES (8, '1.1', 'add mail', 'SQL', 'users/V1_1__add_mail.sql', -1455159279, 'shop', 5, TRUE);
