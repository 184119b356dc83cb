ALTER TABLE users ADD fax text;
CREATE INDEX users_by_fax ON users (fax);
