CREATE TABLE _prisma_migrations (id varchar(36) PRIMARY KEY, checksum varchar(64), finished_at timestamp NULL, migration_name varchar(255), rolled_back_at timestamp NULL, applied_steps_count integer);
INSERT INTO _prisma_migrations VALUES ('failed once', 'x', NULL, '3_fax', '2026-11-22 19:30:00', 0);
-- file 2_it's/migration.sql
ALTER TABLE person ADD COLUMN mail varchar(80);
-- file 3_fax/migration.sql
ALTER TABLE person DROP COLUMN fax;
-- one row
SELECT 1 FROM _prisma_migrations WHERE migration_name = '2_it''s' AND finished_at IS NOT NULL AND checksum = 'be84c3b59d589e11c0ca1df1ca5e6a15ac7e090cc232a494b638fcd5b35bd086'
-- by the tool
INSERT INTO _prisma_migrations VALUES ('resolved as applied', 'x', CURRENT_TIMESTAMP, '3_fax', NULL, 0);
