"""Django on PostgreSQL, with the SQL of `sqlmigrate`. An OpenFeature SDK reads the phases meanwhile."""

import os
import sys

import psycopg
from openfeature import api
from openfeature.contrib.provider.ofrep import OFREPProvider
from openfeature.exception import ErrorCode
from psycopg.conninfo import conninfo_to_dict

from story import DEADLINE_SECONDS, PASSWORD, SHARDS, Application, lockstep, play, run, say

COLUMNS = """
    SELECT table_name || '.' || column_name, data_type, is_nullable, column_default
    FROM information_schema.columns WHERE table_name IN ('shop_customer', 'shop_order') ORDER BY 1
"""


def flags(token):
    headers = {"Authorization": f"Bearer {token}"}
    api.set_provider_and_wait(OFREPProvider(os.environ["FLAGS"], headers_factory=lambda: headers, timeout=DEADLINE_SECONDS), token)
    return api.get_client(token)


class Django(Application):
    # The new key conflicts with the rename, so it cannot start until that has settled.
    releases = {"1": ["0001_initial"], "2": ["0002_email", "0003_plan", "0004_fax"], "3": ["0005_big_key"]}
    shards = [{"host": dsn["host"], "port": dsn["port"], "database": dsn["dbname"]} for dsn in map(conninfo_to_dict, SHARDS)]

    def __init__(self):
        self.flags = flags(lockstep("token", "create", "--name", "shop", "--role", "client").strip())

    def create_user(self, user):
        # The shards share one server.
        with psycopg.connect(SHARDS[0]) as connection:
            connection.execute(f"CREATE ROLE {user} LOGIN PASSWORD '{PASSWORD}' IN ROLE shop_app")

    def environment(self, version):
        return {**super().environment(version), "PYTHONPATH": f"releases/{version}", "DJANGO_SETTINGS_MODULE": "settings"}

    def sql(self, version, change):
        return run(sys.executable, "-m", "django", "sqlmigrate", "shop", change, env=self.environment(version))

    def command(self, version):
        return [sys.executable, "serve.py"]

    def before_switch(self):
        reads = self.flags.get_boolean_details("0002_email:switch_reads", True)
        assert (reads.value, reads.error_code) == (False, None), reads
        phase = self.flags.get_string_details("0002_email", "default")
        assert phase.value == "validate", phase
        unknown = self.flags.get_string_details("9999_unknown", "default")
        assert (unknown.value, unknown.error_code) == ("default", ErrorCode.FLAG_NOT_FOUND), unknown
        refused = flags("wrong").get_string_details("0002_email", "default")
        assert refused.value == "default" and refused.error_code, refused
        say(f"flags: {phase.value}; with a wrong token: {refused.error_code.value}, {refused.error_message}")

    def after_switch(self):
        reads = self.flags.get_boolean_details("0002_email:switch_reads", False)
        assert reads.value, reads
        phase = self.flags.get_string_details("0002_email", "default")
        assert phase.value == "switch_reads", phase
        say(f"flags: {phase.value}")

    def check_schema(self):
        for dsn in SHARDS:
            with psycopg.connect(dsn, user="shop_app") as connection:
                columns = connection.execute(COLUMNS).fetchall()
                sequence = connection.execute("SELECT data_type::text FROM pg_sequences WHERE sequencename = 'shop_customer_id_seq'").fetchall()
            assert columns == [
                ("shop_customer.email", "character varying", "NO", None),
                ("shop_customer.id", "bigint", "NO", None),
                ("shop_customer.name", "character varying", "NO", None),
                ("shop_customer.plan", "character varying", "NO", None),
                ("shop_order.customer_id", "bigint", "NO", None),
                ("shop_order.id", "integer", "NO", None),
            ], columns
            assert sequence == [("bigint",)], sequence


play(Django())
