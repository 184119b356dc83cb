"""Rails on PostgreSQL, with the settings of docs/ship/rails.md, which are the files in `recipe/`.

One upgrade renames a column and a table, adds and drops a column, and widens a key. It is rolled back, and then applied again. Wherever it
waits, each release that may run boots one more process. That process serves until its release is replaced.
"""

import json
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import psycopg
from psycopg.conninfo import conninfo_to_dict
from story import PASSWORD, SHARDS, Release, Story, lockstep, run, say

MIGRATIONS = sorted(Path("migrations").iterdir())
GUIDE = Path("../../../docs/ship/rails.md")
WARNING = "docs/ship/rails.md"
DECISIONS = (
    "approval,insert_of_both_names,neither_name,old_name_is_view,prepared_result_type,prepared_select_all,"
    "sequence_keeps_type,subscribers_need_columns,two_forms,two_forms_move_column,upserts_race,widens_later,"
    "wider_after_swap"
)
COLUMNS = """
    SELECT table_name || '.' || column_name FROM information_schema.columns
    WHERE table_name IN ('customers', 'orders', 'purchases', 'visits')
"""


def administer(sql):
    # The shards share one server.
    with psycopg.connect(SHARDS[0], autocommit=True) as connection:
        connection.execute(sql)


def columns():
    # As the administrator, whose connections block no step.
    with psycopg.connect(SHARDS[0]) as connection:
        return {name for (name,) in connection.execute(COLUMNS)}


def databases(dsns, **overrides):
    shards = [{**dsn, "database": dsn["dbname"], "password": PASSWORD, **overrides} for dsn in map(conninfo_to_dict, dsns)]
    return json.dumps(shards)


class Build:
    """The files of a release, as its pipeline would assemble them."""

    def __init__(self, root, code, migrations):
        self.root, self.migrations, self.boots = root, root / "migrations", 0
        for folder in ("shop", f"releases/{code}"):
            shutil.copytree(folder, root, dirs_exist_ok=True)
        for folder in (self.migrations, root / "db"):
            folder.mkdir()
        for file in migrations:
            shutil.copy(file, self.migrations)

    def with_recipe(self):
        """Dumps the schema cache from a database that has only run this release's migrations."""
        shutil.copytree("recipe", self.root, dirs_exist_ok=True)
        database = f"build_{self.root.name}"
        administer(f"CREATE DATABASE {database} OWNER shop_owner")
        with psycopg.connect(SHARDS[0], dbname=database, user="shop_owner") as connection:
            for file in sorted(self.migrations.iterdir()):
                connection.execute(file.read_text())
        environment = {**os.environ, "RAILS_ENV": "test", "DATABASES": databases(SHARDS[:1], database=database, user="shop_owner")}
        run("bin/rails", "db:schema:cache:dump", cwd=self.root, env=environment)
        return self

    def command(self, _version):
        return ["/usr/bin/ruby", self.root / "serve.rb"]

    def environment(self, version):
        self.boots += 1
        eager_load = json.dumps(self.boots % 2 == 1)
        return {**os.environ, "RAILS_ENV": "production", "EAGER_LOAD": eager_load, "DATABASES": databases(SHARDS, user=f"shop_{version}")}


class RailsStory(Story):
    def __init__(self, folder):
        super().__init__(application=None, migrations=None)
        old = Build(folder / "old", "1", MIGRATIONS[:1]).with_recipe()
        new = Build(folder / "new", "2", MIGRATIONS).with_recipe()
        self.builds = {"0": Build(folder / "plain", "1", MIGRATIONS[:1]), "1": old, "2": new, "3": new}
        for version in self.builds:
            administer(f"CREATE ROLE shop_{version} LOGIN PASSWORD '{PASSWORD}' IN ROLE shop_app")

    def play(self):
        self.adopt_recipe()
        before = columns()

        self.prepare("2")
        meeting_point = columns()
        assert {"customers.mail", "customers.email", "customers.fax", "customers.plan", "orders.id", "purchases.id"} < meeting_point
        assert any(name.startswith("visits.lockstep_") for name in meeting_point), meeting_point
        self.boot("1", "2")
        self.replace_with("2", "1")
        self.wait("the upgrade has passed its switch", lambda: self.next_phase() == "contract")
        self.boot("2")

        self.roll_back("2", exit_code=4)
        lockstep("release", "check", "shop", "1", "--wait")
        self.boot("1", "2")
        self.replace_with("1", "2")
        self.roll_back("2", exit_code=0)
        assert columns() == before, columns()
        self.boot("1")

        self.prepare("3", "--retention", "1h", "--kept-data", "restore")
        self.boot("3")
        self.replace_with("3", "1")
        self.finish("3")
        self.stop("3")

    def adopt_recipe(self):
        self.prepare("0")
        self.boot("0")
        lockstep("release", "deployed", "shop", "0")
        warning = "a Rails application reads public.customers, public.orders, public.visits with `SELECT *`"
        self.wait("the plan warns of shop 0", lambda: warning in self.plan())
        assert WARNING in self.plan("--output", "markdown")
        refused = self.attempt("release", "prepare", "shop", "2", self.builds["2"].migrations, "--yes", "--no-rehearsal")
        assert refused.returncode == 8 and WARNING in refused.stderr, refused

        self.prepare("1")
        self.boot("1")
        self.replace_with("1", "0")
        lockstep("release", "retire", "shop", "0", "--reason", "it lacks the settings")
        self.wait("the plan no longer warns", lambda: WARNING not in self.plan())

    def attempt(self, *arguments):
        command = [os.environ["LOCKSTEP_PROGRAM"], *map(str, arguments)]
        return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)

    def plan(self, *options):
        planned = self.attempt("change", "plan", self.builds["2"].migrations, "--as-upgrade", *options)
        assert planned.returncode in (0, 8), planned
        return planned.stdout

    def prepare(self, version, *more):
        migrations = self.builds[version].migrations
        # A rehearsal would start another server, and has tests of its own.
        options = ["--user", f"shop_{version}", "--hold", "30m", "--yes", "--no-rehearsal", "--allow", DECISIONS]
        lockstep("release", "prepare", "shop", version, migrations, *options, *more)
        say(f"shop {version} is prepared")

    def next_phase(self):
        shown = json.loads(lockstep("change", "show", MIGRATIONS[-1].stem, "--output", "json"))
        return next(step["step"]["phase"] for step in shown["steps"] if step["status"]["kind"] != "settled")

    def roll_back(self, version, exit_code):
        def attempt():
            ended = self.attempt("release", "rollback", "shop", version, "--reason", "a test")
            assert ended.returncode in (exit_code, 4), ended
            return ended.returncode == exit_code

        self.wait(f"the rollback exits with {exit_code}", attempt)

    def finish(self, version):
        lockstep("release", "finish", "shop", version)
        lockstep("change", "approve", MIGRATIONS[-1].stem, "--all", "--keep-hidden", "--now", "--reason", "a test")
        self.wait("the old columns are hidden", lambda: not {"customers.mail", "customers.fax"} & columns())
        assert any(name.startswith("customers.lockstep_") for name in columns()), columns()
        self.boot(version)

        lockstep("release", "finish", "shop", version, "--now", "--reason", "a test")
        lockstep("change", "wait", MIGRATIONS[-1].stem)
        assert not any("lockstep_" in name or name.startswith("orders.") for name in columns()), columns()
        self.boot(version)

    def running(self):
        return [release for release in self.releases if not release.process.stdin.closed]

    def boot(self, *versions):
        self.releases += [Release(self.builds[version], version) for version in versions]
        self.serve(*self.running())

    def serve(self, *releases):
        goals = {release: release.served + 2 * len(SHARDS) for release in releases}
        names = ", ".join(release.version for release in releases)
        self.wait(f"requests served by shop {names}", lambda: all(release.served >= goal for release, goal in goals.items()))

    def stop(self, version):
        for release in self.running():
            if release.version == version:
                release.stop()

    def replace_with(self, version, previous):
        self.stop(previous)
        lockstep("release", "deployed", "shop", version)


def main():
    for file in Path("recipe").rglob("*.rb"):
        assert file.read_text() in GUIDE.read_text(), f"the guide differs from {file}"
    with tempfile.TemporaryDirectory() as folder:
        story = RailsStory(Path(folder))
        try:
            story.play()
        except Exception:
            for command in (["cluster", "why"], ["change", "list"], ["release", "list"]):
                print(story.attempt(*command).stdout)
            raise
        finally:
            for release in story.releases:
                release.process.kill()
                release.process.wait()


main()
