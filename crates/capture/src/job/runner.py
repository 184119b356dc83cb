"""Makes a Django or Alembic command run one migration without its DDL. Python loads it as `sitecustomize`."""

import os
import re
import sys
from collections.abc import Callable
from contextlib import nullcontext
from functools import partial
from importlib import import_module
from typing import Any
from urllib.parse import quote, unquote

from lockstep_connection import FOLDER, Connection
from lockstep_drivers import DRIVERS
from lockstep_guard import CountedCursor, Guard, Write, start_guard
from lockstep_imports import load_next_sitecustomize, patch_on_import
from lockstep_statement import Statement, bare, words

MIGRATION = os.environ["LOCKSTEP_JOB_MIGRATION"]
DATABASE, NO_DATABASE = os.environ["LOCKSTEP_JOB_DATABASE"], os.environ["LOCKSTEP_JOB_NO_DATABASE"]
PASSWORD, NO_PASSWORD = os.environ["LOCKSTEP_JOB_PASSWORD"], os.environ["LOCKSTEP_JOB_NO_PASSWORD"]
KEYWORDS = os.environ["LOCKSTEP_JOB_KEYWORDS"].split()
FILE_WORDS = set(words((FOLDER / "migration.sql").read_text(encoding="utf-8")))


def without_leading_comments(sql: str) -> str:
    return re.sub(r"^(\s|--[^\n]*|/\*.*?\*/)*", "", sql, flags=re.DOTALL)


def is_skipped(sql: str) -> bool:
    """True for DDL, which the migration's file has. DDL that it lacks depends on rows."""
    own = words(without_leading_comments(sql))
    if not own or own[0] in KEYWORDS:
        return False
    if not FILE_WORDS.issuperset(own):
        sys.exit(f"the migration sends DDL that its file lacks: {sql}")
    return True


def refuse_other_database(name: object, host: object, port: object) -> None:
    """Settings that ignore the job's address would run the job on one database for every node. A missing part comes from a variable."""

    def plain(text: object) -> str:
        return unquote(str(text or "")).strip("[]").lower()

    own_host, own_port = os.environ["LOCKSTEP_JOB_HOST"], os.environ["LOCKSTEP_JOB_PORT"]
    is_own_name = not name or os.path.realpath(str(name).removeprefix("file:").split("?")[0]) == os.path.realpath(DATABASE)
    is_own_server = not own_host or (plain(host) in ("", plain(own_host)) and plain(port) in ("", own_port))
    if not (is_own_name and is_own_server):
        sys.exit(f'the settings name the database "{name}"{f" on {host}" if host else ""}, which is not this node: make them read DATABASE_URL')


def django_state(executor: Any, key: tuple[str, ...]) -> Any:
    """The models before a migration. It may use those of any application that has been migrated."""
    loader = executor.loader
    plan = [migration for migration, _ in executor.migration_plan(loader.graph.leaf_nodes(), clean_start=True)]
    keys: list[tuple[str, ...]] = [(migration.app_label, migration.name) for migration in plan]
    earlier = {*keys[: keys.index(key)], *loader.applied_migrations} - set(loader.graph.backwards_plan(key))
    state = import_module("django.db.migrations.state").ProjectState(real_apps=loader.unmigrated_apps)
    for own, migration in zip(keys, plan):
        if own in earlier:
            migration.mutate_state(state, preserve=False)
    return state


def is_django_code(operation: Any) -> bool:
    """False for Django's own operations that only change the schema."""
    if hasattr(operation, "database_operations"):
        return any(map(is_django_code, operation.database_operations))
    is_own = type(operation).__module__.startswith("django.")
    return not is_own or hasattr(operation, "code") or hasattr(operation, "sql")


def commits_by_itself(operation: Any) -> bool:
    if hasattr(operation, "database_operations"):
        return any(map(commits_by_itself, operation.database_operations))
    return is_django_code(operation) and not hasattr(operation, "sql") and operation.atomic is False


def django_timestamps(state: Any) -> dict[str, set[str]]:
    return {
        bare(meta.db_table): {bare(field.column) for field in meta.concrete_fields if getattr(field, "auto_now", False)}
        for meta in (model._meta for model in state.apps.get_models())
    }


def guard_django(own: Any, *, is_atomic: bool) -> "Guard | None":
    def plain(connection: Any) -> Connection:
        return Connection(connection.vendor, connection.connection, connection.create_cursor)

    def connect() -> Connection:
        other = own.copy()
        other.ensure_connection()
        return plain(other)

    guard = start_guard(plain(own), connect, is_atomic=is_atomic)
    if guard is None:
        return None

    def intercept(execute: Callable[..., Any], sql: Any, parameters: Any, many: bool, context: Any) -> Any:
        def send(text: str) -> Any:
            return execute(text, parameters, many, context)

        parameters, connection = list(parameters) if many else parameters, plain(context["connection"])
        statement = Statement(sql.as_string(connection.driver) if hasattr(sql, "as_string") else str(sql), is_mysql=connection.is_mysql)
        return guard.execute(Write(connection, statement, parameters if many else [parameters], send), context["cursor"])

    def install(connection: Any, **_signal: Any) -> None:
        if intercept not in connection.execute_wrappers:
            connection.execute_wrappers.append(intercept)

    for connection in import_module("django.db").connections.all():
        install(connection)
    import_module("django.db.backends.signals").connection_created.connect(install, weak=False)
    return guard


def enter_tenant(connection: Any) -> None:
    """Ends the command for the shared schema. That for the template goes on, in the tenant's schema if there is one."""
    tenant = os.environ.get("LOCKSTEP_JOB_TENANT")
    if tenant is None or not hasattr(connection, "set_schema"):
        return
    if connection.schema_name == "public":
        sys.exit(0)
    connection.set_schema(tenant or connection.schema_name)
    # A cursor of django-tenants sets the search path, which the guard's own statements need too.
    connection.cursor().close()
    (FOLDER / "chose_schema").touch()


def run_django(executor: Any, *_arguments: Any, **_options: Any) -> None:
    def skip_ddl(execute: Callable[..., Any], sql: Any, *rest: Any) -> Any:
        return None if is_skipped(str(sql)) else execute(sql, *rest)

    refuse_other_database(*map(executor.connection.settings_dict.get, ("NAME", "HOST", "PORT")))
    enter_tenant(executor.connection)
    key = tuple(MIGRATION.split(".", 1))
    migration, state = executor.loader.graph.nodes[key], django_state(executor, key)
    connection, db = executor.connection, import_module("django.db")
    # Django's editor opens no transaction on MySQL.
    is_atomic = migration.atomic and (
        connection.features.can_rollback_ddl or not any(map(commits_by_itself, migration.operations))
    )
    atomic = db.transaction.atomic(connection.alias, savepoint=False) if is_atomic else nullcontext()
    with connection.schema_editor(atomic=migration.atomic) as editor, atomic:
        # The editor would refuse all statements in that transaction, although no DDL is sent.
        connection.features.can_rollback_ddl = True
        connection.execute_wrappers.append(skip_ddl)
        guard = guard_django(connection, is_atomic=is_atomic)
        for operation in migration.operations:
            before = state.clone()
            operation.state_forwards(migration.app_label, state)
            if is_django_code(operation):
                if guard:
                    guard.timestamps = django_timestamps(before)
                operation.database_forwards(migration.app_label, editor, before, state)
        connection.execute_wrappers.clear()
    (FOLDER / "ran").touch()
    # The hooks that follow would take all migrations for applied.
    sys.exit(0)


def exit_after_environment(context: Any) -> None:
    """Ends the command once `env.py` has committed. The code that follows would take all migrations for applied."""
    environment = context.environment_context
    leave = environment._remove_proxy

    def leave_and_exit() -> None:
        leave()
        # A caller that has lent its own transaction must still commit it.
        if sys.exc_info()[0] is None and not context.connection.in_transaction():
            sys.exit(0)

    environment._remove_proxy = leave_and_exit


def guard_sqlalchemy(own: Any) -> None:
    def plain(pooled: Any, dialect: Any) -> Connection:
        driver = pooled.driver_connection if hasattr(pooled, "driver_connection") else pooled.connection
        return Connection(dialect.name, driver, pooled.cursor, dialect.paramstyle)

    def connect() -> Connection:
        # The application's pool may have only one connection.
        return plain(own.engine.pool.recreate().connect(), own.dialect)

    first = plain(own.connection, own.dialect)
    guard = start_guard(first, connect, is_atomic=not first.autocommits())
    if guard is None:
        return

    def intercept(method: str, cursor: Any, sql: str, *rest: Any) -> bool:
        def send(text: str) -> None:
            getattr(context.dialect, method)(cursor, text, *rest)

        *parameters, context = rest
        if context is None:
            return False
        parameter_sets = parameters[0] if method == "do_executemany" else parameters or [None]
        connection = plain(context.root_connection.connection, context.dialect)
        guard.execute(Write(connection, Statement(sql, is_mysql=connection.is_mysql), parameter_sets, send), context)
        # MySQL's dialects keep the count that the driver has returned.
        if isinstance(context.cursor, CountedCursor):
            context._rowcount = context.cursor.rowcount
        return True

    for method in ("do_execute", "do_execute_no_params", "do_executemany"):
        import_module("sqlalchemy.event").listen(import_module("sqlalchemy.engine").Engine, method, partial(intercept, method))


def run_alembic(context: Any, **options: Any) -> None:
    def skip_ddl(_connection: Any, _cursor: Any, sql: str, parameters: Any, *_rest: Any) -> tuple[str, Any]:
        return ("SELECT 1", type(parameters)()) if is_skipped(sql) else (sql, parameters)

    url = context.connection.engine.url
    refuse_other_database(url.database, url.host, url.port)
    batch = import_module("alembic.operations.batch").BatchOperationsImpl
    batch.flush = lambda _self: None
    with context.begin_transaction(_per_migration=True):
        import_module("sqlalchemy.event").listen(context.connection, "before_cursor_execute", skip_ddl, retval=True)
        guard_sqlalchemy(context.connection)
        context.get_current_heads()
        context.script.get_revision(MIGRATION).module.upgrade(**options)
    (FOLDER / "ran").touch()
    exit_after_environment(context)


def filled_in(text: str, stand_in: str, value: str) -> str:
    is_url = "://" in text and "sqlite" not in text
    return text.replace(stand_in, quote(value, safe="") if is_url else value)


def with_database(text: str) -> str:
    """The command was given a database that does not exist, so that it can do no harm without this file."""
    return filled_in(text, NO_DATABASE, DATABASE)


def with_password(value: Any) -> Any:
    return filled_in(value, NO_PASSWORD, PASSWORD) if isinstance(value, str) else value


def give_django_password(module: Any) -> None:
    connect = module.BaseDatabaseWrapper.connect

    def connect_with_password(self: Any) -> Any:
        for settings in (self.settings_dict, self.settings_dict["OPTIONS"]):
            settings.update({key: with_password(value) for key, value in settings.items()})
        return connect(self)

    module.BaseDatabaseWrapper.connect = connect_with_password


def give_sqlalchemy_password(module: Any) -> None:
    def fill_in(_dialect: Any, _record: Any, arguments: list[Any], parameters: dict[str, Any]) -> None:
        arguments[:] = map(with_password, arguments)
        parameters.update({key: with_password(value) for key, value in parameters.items()})

    module.event.listen(module.engine.Engine, "do_connect", fill_in)


# In a framework, the runner replaces the method through which all migrations are applied.
patch_on_import(
    {
        "django.db.migrations.executor": lambda module: setattr(module.MigrationExecutor, "migrate", run_django),
        "alembic.runtime.migration": lambda module: setattr(module.MigrationContext, "run_migrations", run_alembic),
        "django.db.backends.base.base": give_django_password,
        "sqlalchemy": give_sqlalchemy_password,
        **DRIVERS,
    }
)
load_next_sitecustomize(FOLDER)
# The arguments never get the password: a launcher such as `poetry run` would pass them on in a command line.
sys.argv[:] = map(with_database, sys.argv)
os.environ.update({name: with_password(with_database(text)) for name, text in os.environ.items() if "LOCKSTEP_JOB" not in name})
