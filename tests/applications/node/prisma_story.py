"""Prisma on MariaDB. The migrations are written by hand in Prisma's style: `prisma migrate` needs an engine that is not on npm."""

from pathlib import Path
from urllib.parse import urlsplit

from story import PASSWORD, SHARDS, Application, play, run

COLUMNS = """
    SELECT column_name, data_type, is_nullable FROM information_schema.columns
    WHERE table_schema = DATABASE() AND table_name = 'Customer' ORDER BY 1
"""


def execute(shard, user, sql):
    server = [f"--{name}={shard[name]}" for name in ("host", "port", "database")]
    return run("mariadb", "--no-defaults", *server, f"--user={user}", "--batch", "--skip-column-names", "--execute", sql)


class Prisma(Application):
    # The new key copies the table, so it cannot start until the other changes of the table have settled.
    releases = {"1": ["0001_initial"], "2": ["0002_email", "0003_plan", "0004_fax"], "3": ["0005_big_key"]}
    additions = ("0003_plan",)
    shards = [{"host": url.hostname, "port": url.port, "database": url.path[1:]} for url in map(urlsplit, SHARDS)]

    def create_user(self, user):
        account = f"{user}@'127.0.0.1'"
        for shard in self.shards:
            execute(shard, "root", f"CREATE USER IF NOT EXISTS {account} IDENTIFIED BY '{PASSWORD}'")
            execute(shard, "root", f"GRANT SELECT, INSERT, UPDATE, DELETE ON {shard['database']}.* TO {account}")

    def sql(self, version, change):
        return (Path(__file__).parent / "migrations" / f"{change}.sql").read_text()

    def command(self, version):
        return ["node", "serve.js", version]

    def check_schema(self):
        for shard in self.shards:
            columns = execute(shard, "shop_app", COLUMNS).splitlines()
            assert columns == ["email\tvarchar\tNO", "id\tbigint\tNO", "name\tvarchar\tNO", "plan\tvarchar\tNO"], columns


play(Prisma())
