CREATE TABLE goose_db_version (version_id bigint, is_applied boolean);
INSERT INTO goose_db_version VALUES (1, TRUE);
-- file 00002_mail.sql
-- +goose Up
ALTER TABLE person ADD COLUMN mail varchar(80);
-- one row
SELECT 1 FROM goose_db_version WHERE version_id = 2 AND is_applied
