"""Upgrades real applications on three PostgreSQL databases under traffic, and prints one result line for each.

    python3 tests/applications/real/run.py [mlflow] [wagtail] [redmine]

LOCKSTEP_PROGRAM          the program to test
APPLICATIONS_FIRST_PORT   the first of ten free ports on 127.0.0.1; 27400 by default

The last run of each application leaves its logs and captured files in target/applications/runs/.
"""

import os
import shutil
import signal
import sys
import traceback
from contextlib import ExitStack

from install import TARGET
from mlflow_application import Mlflow
from postgres import Postgres
from project import Project
from redmine_application import Redmine
from upgrade import Upgrade
from wagtail_application import Wagtail

APPLICATIONS = {application.name: application for application in (Mlflow, Wagtail, Redmine)}


def play(name):
    folder = TARGET / "runs" / name
    if folder.exists():
        shutil.rmtree(folder)
    folder.mkdir(parents=True)
    first_port = int(os.environ.get("APPLICATIONS_FIRST_PORT", "27400"))
    ports = iter(range(first_port, first_port + 10))

    with ExitStack() as cleanup:
        postgres = Postgres(next(ports), folder, cleanup)
        application = APPLICATIONS[name](folder, postgres)
        return Upgrade(application, Project(folder, cleanup), ports, cleanup).play()


def main(names):
    if "LOCKSTEP_PROGRAM" not in os.environ or not set(names) <= set(APPLICATIONS):
        sys.exit(__doc__)
    signal.signal(signal.SIGTERM, signal.default_int_handler)

    exit_code = 0
    for name in names or APPLICATIONS:
        try:
            print(f"{name}: ok: {play(name)}", flush=True)
        except Exception as error:  # noqa: BLE001 - the other applications still run
            traceback.print_exc()
            summary = str(error).partition("\n")[0]
            print(f"{name}: FAILED: {summary} (logs: {TARGET / 'runs' / name})", flush=True)
            exit_code = 1
    return exit_code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
