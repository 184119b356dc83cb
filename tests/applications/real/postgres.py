"""A throwaway PostgreSQL server, with the roles of docs/operate/grants.md."""

import os
import secrets
import shutil
import tempfile
from pathlib import Path

from processes import Server, run, wait

NODES = ("eu", "us", "asia")
#: The database that the application migrates by itself, for comparison.
TWIN = "twin"

GRANTS = """
    CREATE EXTENSION pg_stat_statements;
    CREATE SCHEMA lockstep AUTHORIZATION lockstep;
    ALTER DEFAULT PRIVILEGES FOR ROLE lockstep, app_owner GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO app;
    ALTER DEFAULT PRIVILEGES FOR ROLE lockstep, app_owner GRANT USAGE ON SEQUENCES TO app;
    ALTER DEFAULT PRIVILEGES FOR ROLE lockstep GRANT ALL ON TABLES TO app_owner;
    ALTER DEFAULT PRIVILEGES FOR ROLE lockstep GRANT ALL ON SEQUENCES TO app_owner;
"""


def program(name):
    """Debian keeps the server's programs outside PATH."""
    return max(Path("/usr/lib/postgresql").glob(f"*/bin/{name}"), default=name)


class Postgres:
    def __init__(self, port, logs, cleanup):
        self.port, self.password = port, secrets.token_hex()
        self.start(logs, cleanup)

        login = f"LOGIN PASSWORD '{self.password}'"
        self.sql("postgres", f"CREATE ROLE app_owner {login}; CREATE ROLE lockstep {login} IN ROLE app_owner, pg_read_all_stats")
        self.sql("postgres", f"CREATE ROLE app; CREATE ROLE app_old {login} IN ROLE app; CREATE ROLE app_new {login} IN ROLE app")
        self.create_database(TWIN, template="template0")
        self.sql(TWIN, GRANTS)

    def start(self, logs, cleanup):
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        (folder / "password").write_text(self.password)
        options = {"cwd": folder}
        if os.geteuid() == 0:
            options["user"] = "postgres"
            for path in (folder, folder / "password"):
                shutil.chown(path, "postgres")

        login = ["--username=postgres", "--auth=scram-sha-256", "--pwfile=password"]
        run(program("initdb"), "--no-sync", "--encoding=UTF8", "--locale=C", *login, "data", **options)
        address = ["-h", "127.0.0.1", "-p", str(self.port), "-k", ""]
        command = [program("postgres"), "-D", "data", *address, "--fsync=off", "--shared_preload_libraries=pg_stat_statements"]
        server = Server(command, self.port, logs / "postgres.log", **options)
        cleanup.callback(server.stop)
        wait("PostgreSQL starts", lambda: server.is_ready() and self.accepts_connections())

    def accepts_connections(self):
        return run(program("pg_isready"), "--dbname", self.url("postgres", "postgres"), exit_codes=(0, 1, 2)).returncode == 0

    def url(self, user, database):
        return f"postgresql://{user}:{self.password}@127.0.0.1:{self.port}/{database}"

    def sql(self, database, text):
        return run(program("psql"), "-XAt", "--command", text, self.url("postgres", database)).stdout.splitlines()

    def create_database(self, name, template):
        self.sql("postgres", f"CREATE DATABASE {name} OWNER app_owner TEMPLATE {template}")

    def schema(self, database):
        """Returns the lines of a dump without owners and grants. Columns are sorted, because a replaced column moves to the end."""
        options = ["--schema-only", "--no-owner", "--no-privileges", "--exclude-schema=lockstep"]
        dump = run(program("pg_dump"), *options, self.url("postgres", database)).stdout
        schema = []
        for statement in dump.split("\n\n"):
            lines = [line for line in statement.splitlines() if line and not line.startswith(("--", "\\"))]
            if lines and lines[0].startswith("CREATE TABLE"):
                lines[1:-1] = sorted(line.rstrip(",") for line in lines[1:-1])
            schema += lines
        return schema
