-- +goose Up
CREATE VIEW names AS SELECT a.id, b.name FROM users a JOIN users b ON b.id = a.id;

-- +goose Down
DROP VIEW names;
