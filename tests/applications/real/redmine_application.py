"""Debian's Redmine with the settings of docs/ship/rails.md, through its REST API.

Both releases run the same code. They differ in the migrations from redmine_site/, and so in their schema caches.
"""

import secrets
import shutil

from application import Application
from install import HERE, TARGET, unpack_from_debian
from processes import run

# Debian's archive keeps only the latest revision of a version.
VERSION = "5.0.4"
ROOT = TARGET / f"redmine-{VERSION}"
SITE = HERE / "redmine_site"
RECIPE = HERE.parent / "rails" / "recipe" / "config"
API_KEY = secrets.token_hex(20)


def search_path(*patterns):
    return ":".join(str(path) for pattern in patterns for path in ROOT.glob(pattern))


class Redmine(Application):
    name, old, new = "redmine", "1", "2"
    hazards = (
        "insert_of_both_names",
        "prepared_result_type",
        "prepared_select_all",
        "sequence_keeps_type",
        "subscribers_need_columns",
        "two_forms",
        "two_forms_move_column",
        "upserts_race",
        "widens_later",
        "wider_after_swap",
    )
    bookkeeping = ("SELECT version FROM schema_migrations", "SELECT key, value FROM ar_internal_metadata")

    def install(self, version):
        unpack_from_debian(ROOT, f"redmine={VERSION}-*", "redmine-pgsql", "ruby-webrick")
        release = self.folder / version
        # These three are links into /etc and /var.
        links = shutil.ignore_patterns("Gemfile.lock", "instances", "database.yml")
        shutil.copytree(ROOT / "usr/share/redmine", release, symlinks=True, ignore=links)
        for known in {self.old, version}:
            shutil.copytree(SITE / "migrations" / known, release / "db/migrate", dirs_exist_ok=True)

        shutil.copy(SITE / "Gemfile.local", release)
        shutil.copytree(SITE / "config", release / "instances/default/config")

    def rails(self, version, url, *arguments):
        settings = [
            # The last colon adds the system's gems.
            f"GEM_PATH={search_path('usr/share/rubygems-integration/*', 'usr/lib/*/rubygems-integration/*')}:",
            f"RUBYLIB={search_path('usr/lib/ruby/vendor_ruby', 'usr/lib/*/ruby/vendor_ruby/*')}",
            f"DATABASE_URL={url}",
            f"SECRET_KEY_BASE={API_KEY}",
            "RAILS_ENV=production",
            "RAILS_LOG_TO_STDOUT=1",
        ]
        return ["env", f"--chdir={self.folder / version}", *settings, "ruby", "bin/rails", *arguments]

    def set_up(self, url):
        run(*self.migrate_command(self.old, url))
        run(*self.rails(self.old, url, "runner", SITE / "seed.rb", API_KEY))

    def build(self, version, url):
        # Not earlier: with the recipe, the models in Redmine's old migrations would name columns that were just dropped.
        release = self.folder / version
        shutil.copy(RECIPE / "initializers/schema_cache.rb", release / "config/initializers")
        with (release / "config/environments/production.rb").open("a") as settings:
            settings.write((RECIPE / "environments/production.rb").read_text())
        run(*self.rails(version, url, "db:schema:cache:dump"))

    def migrate_command(self, version, url):
        return self.rails(version, url, "db:migrate")

    def serve_command(self, version, url, port):
        return self.rails(version, url, "server", "--using=webrick", "--binding=127.0.0.1", f"--port={port}", f"--pid={port}.pid")

    def write(self, client, text):
        def send(method, path, status, **body):
            return client.json(method, f"{path}.json?key={API_KEY}", body, status)

        issue = send("POST", "/issues", 201, issue={"project_id": "shop", "subject": "draft"})["issue"]["id"]
        send("PUT", f"/issues/{issue}", 204, issue={"subject": text, "notes": text})
        send("POST", "/time_entries", 201, time_entry={"issue_id": issue, "hours": 1.5})

        # A copy writes every column that the release knows.
        copy = send("POST", "/projects/shop/issues", 201, copy_from=issue, issue={"description": "a copy"})["issue"]
        assert copy["subject"] == text, copy
        client.json("DELETE", f"/issues/{copy['id']}.json?key={API_KEY}", status=204)
        return issue

    def verify(self, client, key, text):
        issue = client.json("GET", f"/issues/{key}.json?include=journals&key={API_KEY}")["issue"]
        journal = issue["journals"][0]
        assert (issue["subject"], issue["spent_hours"]) == (text, 1.5), issue
        assert (journal["notes"], journal["details"][0]["new_value"]) == (text, text), issue

    def verify_migrated_rows(self, database):
        rows = self.postgres.sql(database, "SELECT customer_reference, channel FROM issues WHERE subject = 'seeded'")
        assert rows == ["C-1|web"], f"the seeded issue of {database} has {rows}"
