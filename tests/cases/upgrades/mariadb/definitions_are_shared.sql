-- The plan names each change that reaches the running release.
-- advice: ON UPDATE of books.edited
-- advice: the collation of books.title
-- advice: trigger give_stars of loans
-- hazard: trigger_fires_for_all
CREATE TABLE books (id int PRIMARY KEY, title varchar(9) COLLATE utf8mb4_general_ci, edited datetime);
CREATE TABLE loans (id int PRIMARY KEY, stars int);
CREATE TRIGGER give_stars BEFORE INSERT ON loans FOR EACH ROW SET NEW.stars = 1;
-- file
DROP TRIGGER give_stars;
create trigger keep_stars BEFORE UPDATE ON loans FOR EACH ROW SET NEW.stars = OLD.stars;
ALTER TABLE books MODIFY edited datetime ON UPDATE CURRENT_TIMESTAMP;
ALTER TABLE books MODIFY title varchar(9) COLLATE utf8mb4_bin;
