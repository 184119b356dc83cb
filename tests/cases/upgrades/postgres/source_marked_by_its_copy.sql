-- A block copies each row, and notes its new key in the source.
-- gap: needs_late_step
CREATE TABLE run (id int PRIMARY KEY, state text, task_id int);
CREATE TABLE task (id serial PRIMARY KEY, state text);
INSERT INTO run VALUES (1, 'done');
-- file
DO $$ DECLARE one record; made int; BEGIN
  FOR one IN SELECT * FROM run LOOP
    INSERT INTO task (state) VALUES (one.state) RETURNING id INTO made;
    UPDATE run SET task_id = made WHERE id = one.id;
  END LOOP;
END $$;
DROP TABLE run;
