"""A psycopg application. Serves one request for each line of input, and prints "ok" or the error."""

import sys

import psycopg
from psycopg.rows import dict_row

connection = psycopg.connect(row_factory=dict_row)
if "unprepared" in sys.argv:
    connection.prepare_threshold = None

for _ in sys.stdin:
    try:
        # By default, psycopg prepares a statement after five uses.
        for _ in range(7):
            person = connection.execute("INSERT INTO people (name) VALUES ('psycopg') RETURNING id").fetchone()
            assert connection.execute("SELECT * FROM people WHERE id = %(id)s", person).fetchone()["name"] == "psycopg"
        connection.commit()
        print("ok", flush=True)
    except psycopg.Error as error:
        connection.rollback()
        print(repr(error), flush=True)
