-- The new release leaves the dropped source at its default, and an operator keeps its own value. The column gets its default afterwards.
-- hazard: follows_update
-- late rows: keep
CREATE TABLE post (id int PRIMARY KEY, is_public boolean NOT NULL DEFAULT true);
INSERT INTO post VALUES (1, true), (2, false);
-- file
ALTER TABLE post ADD audience text;
UPDATE post SET audience = CASE WHEN is_public THEN 'all' ELSE 'owner' END;
ALTER TABLE post ALTER audience SET DEFAULT 'team';
ALTER TABLE post ALTER audience SET NOT NULL;
ALTER TABLE post DROP is_public;
-- both releases
INSERT INTO post (id, is_public) VALUES (3, false);
INSERT INTO post (id, audience) VALUES (4, 'team');
-- nowhere
SELECT 1 WHERE (SELECT string_agg(audience, ' ' ORDER BY id) FROM post) IS DISTINCT FROM 'all owner owner team';
