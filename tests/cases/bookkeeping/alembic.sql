CREATE TABLE alembic_version (version_num varchar(32) PRIMARY KEY);
INSERT INTO alembic_version VALUES ('a'), ('branch');
-- file 1_fax.sql
ALTER TABLE person DROP COLUMN fax;
UPDATE alembic_version SET version_num='b' WHERE alembic_version.version_num = 'a';
-- file 2_mail.sql
ALTER TABLE person ADD COLUMN mail varchar(80);
DELETE FROM alembic_version WHERE alembic_version.version_num = 'branch';
UPDATE alembic_version SET version_num='c' WHERE alembic_version.version_num = 'b';
-- one row
SELECT 1 FROM alembic_version WHERE version_num = 'c' AND (SELECT count(*) FROM alembic_version) = 1
