"""Takes an application to its new release, back, and forward again, as docs/ship/releases.md does."""

from difflib import unified_diff

from postgres import NODES, TWIN
from processes import run, say, wait
from traffic import Release

BLOCKED = 4


class Upgrade:
    def __init__(self, application, project, ports, cleanup):
        self.application, self.project, self.ports = application, project, ports
        self.postgres, self.lockstep = application.postgres, project.lockstep
        records = {node: {application.old: [], application.new: []} for node in NODES}
        self.old = Release(application, application.old, "app_old", ports, records)
        self.new = Release(application, application.new, "app_new", ports, records)
        cleanup.enter_context(self.old.running)
        cleanup.enter_context(self.new.running)

    def play(self):
        application = self.application
        before, after = self.set_up()
        self.old.start()
        self.adopt()
        captured = self.capture()

        self.prepare()
        self.replace(self.old, by=self.new)
        self.roll_back()
        self.compare(before, application.bookkeeping, application.stays_after_rollback)

        self.prepare()
        self.replace(self.old, by=self.new)
        self.finish()
        self.compare(after, application.bookkeeping + application.kept_bookkeeping)
        for database in (TWIN, *NODES):
            application.verify_migrated_rows(database)

        requests = f"{self.old.served()} + {self.new.served()} requests, none failed"
        return f"{application.old} to {application.new}, back and again; {captured}; {requests}; same schema and bookkeeping as the twin"

    def set_up(self):
        """Creates the databases. Returns the twin's state before and after the application's own migrate command."""
        application, url = self.application, self.postgres.url("app_owner", TWIN)
        say(f"installing {application.name}")
        application.install(application.old)
        application.install(application.new)

        say("creating the databases")
        application.set_up(url)
        application.build(application.old, url)
        for node in NODES:
            self.postgres.create_database(node, template=TWIN)
        before = self.state(TWIN, application.bookkeeping)

        run(*application.migrate_command(application.new, url), cwd=application.folder)
        application.build(application.new, url)
        return before, self.state(TWIN, application.bookkeeping + application.kept_bookkeeping)

    def adopt(self):
        self.project.init(self.application, [self.postgres.url("lockstep", node) for node in NODES], self.ports)
        self.lockstep("connection", "map", self.application.name, self.old.version, "--user", self.old.user)
        self.lockstep("connection", "ignore", "--user", "postgres", "--reason", "compares the databases with the twin")

    def capture(self):
        self.lockstep("change", "capture")
        captured = {file: file.read_text() for file in self.project.migrations.glob("*.sql")}
        self.application.decide(self.project.migrations)
        edited = [file for file, text in captured.items() if file.read_text() != text]
        self.lockstep("change", "capture", "--check")
        return f"{len(captured)} files captured, {len(edited)} edited"

    def prepare(self):
        prepare = ["release", "prepare", self.new.version, "--user", self.new.user, "--yes", "--allow", ",".join(self.application.hazards)]
        self.lockstep(*prepare, "--kept-data", "leave")
        self.lockstep("release", "check", self.old.version, "--strict", exit_codes=(BLOCKED if self.application.checks_schema_version else 0,))

    def replace(self, release, by):
        self.lockstep("release", "check", by.version, "--strict")
        by.start()
        release.serve()
        release.stop()
        self.lockstep("release", "deployed", by.version)
        by.serve()

    def roll_back(self):
        rollback = ["release", "rollback", self.new.version, "--reason", "a test"]
        self.lockstep(*rollback, exit_codes=(BLOCKED,))
        self.replace(self.new, by=self.old)
        wait("the rollback ends", lambda: self.lockstep(*rollback, exit_codes=(0, BLOCKED)).returncode == 0)
        self.old.serve()

    def finish(self):
        self.lockstep("release", "finish", self.new.version, "--late-rows", "keep", "--now", "--reason", "a test")
        self.lockstep("change", "wait", max(self.project.migrations.glob("*.sql")).stem)
        self.new.serve()
        self.new.verify_all_records()
        self.new.stop()

    def state(self, database, queries):
        return self.postgres.schema(database) + [row for query in queries for row in sorted(self.postgres.sql(database, query))]

    def compare(self, expected, queries, differing=()):
        for node in NODES:
            lines = list(unified_diff(expected, self.state(node, queries), TWIN, node, lineterm=""))
            found, difference = tuple(line for line in lines[2:] if line.startswith(("-", "+"))), "\n".join(lines)
            assert found == differing, f"{node} differs from the twin\n{difference}"
