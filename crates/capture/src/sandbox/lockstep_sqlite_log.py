"""Logs the statements that Python's sqlite3 module sends to the database beside this file."""

import os
import sqlite3
import uuid
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).resolve().parent
connect = sqlite3.connect


def connect_and_log(*arguments: Any, **options: Any) -> sqlite3.Connection:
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
