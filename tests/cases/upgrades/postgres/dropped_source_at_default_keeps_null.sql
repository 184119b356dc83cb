-- An old row with the source at its default looks like a new one with NULL, so the finish asks, and fills neither.
-- hazard: follows_update
-- late rows: keep
-- no hazard: null_until_refilled
CREATE TABLE post (id int PRIMARY KEY, is_public boolean NOT NULL DEFAULT true);
INSERT INTO post VALUES (1, true), (2, false);
-- file
ALTER TABLE post ADD audience text;
UPDATE post SET audience = CASE WHEN is_public THEN 'all' ELSE 'owner' END;
ALTER TABLE post DROP is_public;
-- both releases
INSERT INTO post (id, audience) VALUES (3, NULL);
UPDATE post SET is_public = false WHERE id = 1;
-- nowhere
SELECT 1 WHERE (SELECT string_agg(coalesce(audience, '-'), ' ' ORDER BY id) FROM post) IS DISTINCT FROM 'owner owner -';
