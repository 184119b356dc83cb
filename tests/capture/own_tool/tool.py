"""A migration tool that Lockstep has never heard of: `tool.py DATABASE up|list`. It runs the SQL files in steps/."""

import pathlib
import sqlite3
import sys
import time

database = sqlite3.connect(sys.argv[1], isolation_level=None)
database.execute("CREATE TABLE IF NOT EXISTS Steps (Title text PRIMARY KEY, rank integer, took integer)")
done = {title for (title,) in database.execute("SELECT Title FROM Steps")}
for step in sorted(pathlib.Path("steps").iterdir()):
    if step.stem in done:
        continue
    if sys.argv[2] == "list":
        print(step.stem)
        continue
    started = time.time_ns()
    database.executescript(step.read_text())
    done.add(step.stem)
    database.execute("INSERT INTO Steps (Title, rank, took) VALUES (?, ?, ?)", (step.stem, len(done), time.time_ns() - started))
