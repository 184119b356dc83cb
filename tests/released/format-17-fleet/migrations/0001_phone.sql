ALTER TABLE users ADD phone text;
CREATE INDEX users_by_phone ON users (phone);
