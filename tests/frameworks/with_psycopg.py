"""A psycopg application. Serves one request for each line of input, and prints "ok" or the error."""

import sys

import psycopg
from psycopg.rows import dict_row

connection = psycopg.connect(row_factory=dict_row)
if "unprepared" in sys.argv:
    connection.prepare_threshold = None


def read(person):
    if "kept" not in sys.argv:
        return connection.execute("SELECT * FROM people WHERE id = %(id)s", person).fetchone()
    # What PgBouncer does from 1.21 on: each connection to the server prepares a statement once, for all clients.
    if not connection.execute("SELECT FROM pg_prepared_statements WHERE name = 'person'").rowcount:
        connection.execute("PREPARE person AS SELECT * FROM people WHERE id = $1")
    return connection.execute(f"EXECUTE person ({person['id']})").fetchone()


for _ in sys.stdin:
    try:
        # By default, psycopg prepares a statement after five uses.
        for _ in range(7):
            person = connection.execute("INSERT INTO people (name) VALUES ('psycopg') RETURNING id").fetchone()
            assert read(person)["name"] == "psycopg"
        connection.commit()
        print("ok", flush=True)
    except psycopg.Error as error:
        connection.rollback()
        print(repr(error), flush=True)
