"""Logs the statements that Python's sqlite3 module sends to the database beside this file."""

import os
import re
import sqlite3
import uuid
from collections import Counter
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).resolve().parent
RAISES_COUNTS = "LOCKSTEP_CAPTURE_RAISES_COUNTS" in os.environ
RAISES_MAX = 8
connect = sqlite3.connect
raises: Counter[str] = Counter()


class RaisingCursor(sqlite3.Cursor):
    """Reports one affected row for a write that has affected none. See `row_counts.rs`."""

    is_raised = False

    def execute(self, sql: str, parameters: Any = (), /) -> "RaisingCursor":
        super().execute(sql, parameters)
        shape = re.sub(r"'[^']*'|\d+", "", sql)
        self.is_raised = super().rowcount == 0 and self.description is None and raises[shape] < RAISES_MAX
        raises[shape] += self.is_raised
        return self

    @property
    def rowcount(self) -> int:
        return 1 if self.is_raised else super().rowcount


class RaisingConnection(sqlite3.Connection):
    def cursor(self, factory: Any = RaisingCursor) -> Any:
        return super().cursor(factory)

    def execute(self, sql: str, parameters: Any = (), /) -> Any:
        return self.cursor().execute(sql, parameters)


def connect_and_log(*arguments: Any, **options: Any) -> sqlite3.Connection:
    if RAISES_COUNTS:
        options.setdefault("factory", RaisingConnection)
    connection: sqlite3.Connection = connect(*arguments, **options)
    file = connection.execute("PRAGMA database_list").fetchone()[2]
    if file and Path(os.fsdecode(file)).resolve().parent == FOLDER:
        session = uuid.uuid4().hex

        def log(sql: str) -> None:
            with (FOLDER / "log").open("ab") as output:
                output.write(f"{session} {sql}\0".encode())

        connection.set_trace_callback(log)
    return connection


for module in (sqlite3, sqlite3.dbapi2):
    vars(module)["connect"] = connect_and_log
    if RAISES_COUNTS:
        vars(module)["Cursor"] = RaisingCursor
