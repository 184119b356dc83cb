ALTER TABLE users ADD COLUMN zip varchar(9);
