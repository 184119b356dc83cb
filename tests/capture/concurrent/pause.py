"""Lets `tests/tests/concurrent_jobs.rs` write in the middle of a migration."""

import os
import time
from pathlib import Path

CASE = os.environ.get("CASE", "atomic")


def pause():
    Path("paused").touch()
    while Path("hold").exists():
        time.sleep(0.02)
