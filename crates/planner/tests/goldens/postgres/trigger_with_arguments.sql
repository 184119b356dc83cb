CREATE TABLE notes (id bigint PRIMARY KEY, body text, words tsvector);
-- change
CREATE TRIGGER searchable BEFORE INSERT OR UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', body);
