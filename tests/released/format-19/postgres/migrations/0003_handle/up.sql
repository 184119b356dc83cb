-- With a byte order mark, é and é, and no newline at its end.
-- lockstep: backfill handle = upper(name)
alter table users add column handle varchar(40)