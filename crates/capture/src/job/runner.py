"""Makes a Django or Alembic command run one migration without its DDL. Python loads it as `sitecustomize`."""

import os
import re
import sys
from collections.abc import Callable, Sequence
from contextlib import nullcontext, suppress
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import module_from_spec
from pathlib import Path
from types import ModuleType
from typing import Any
from urllib.parse import quote

FOLDER = Path(__file__).resolve().parent
MIGRATION = os.environ["LOCKSTEP_JOB_MIGRATION"]
KEYWORDS = os.environ["LOCKSTEP_JOB_KEYWORDS"].split()
# A query that may take no locking clause, or would lock other tables too.
UNLOCKABLE = r"\(.*\bfrom\b|;\s*\S|\b(distinct|except|for|group|intersect|join|lock|union)\b"
NOT_TRANSACTIONAL = "SELECT 1 FROM information_schema.tables WHERE table_schema = database() AND engine <> 'InnoDB'"


def words(sql: str) -> list[str]:
    return re.findall(r"\w+", sql.lower())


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


def tables_behind(keywords: str, sql: str) -> dict[str, str]:
    """Each name as written, by its last part in lower case."""
    names = re.findall(rf'(?:{keywords})\s+([\w."`]*\w["`]?)', sql, flags=re.IGNORECASE)
    return {words(name)[-1]: name for name in names}


class ReadLocks:
    """Keeps a migration from overwriting a client's write with values that it has read before. `mod.rs` says how."""

    def __init__(self, vendor: str, driver: Any, *, is_atomic: bool) -> None:
        self.vendor, self.driver = vendor, driver
        self.is_mysql = vendor in ("mariadb", "mysql")
        self.locked = set((FOLDER / "locked").read_text(encoding="utf-8").split())
        self.wholly_locked: set[str] = set()
        self.read: set[str] = set()
        # Any commit removes the savepoint.
        self.can_start_over = is_atomic and self.succeeds("SAVEPOINT lockstep_start")
        self.keeps_writes = self.is_mysql and bool(self.send(NOT_TRANSACTIONAL).fetchall())

    def send(self, sql: str) -> Any:
        cursor = self.driver.cursor()
        cursor.execute(sql)
        return cursor

    def succeeds(self, sql: str) -> bool:
        with suppress(Exception):
            self.send(sql)
            return True
        return False

    def note_lasting(self, sql: str) -> None:
        """Takes a statement that the rollback would not undo."""
        self.can_start_over &= words(without_leading_comments(sql))[:1] in (["select"], ["show"])

    def start_over(self, tables: set[str]) -> None:
        """Returns only if something has been committed."""
        if self.succeeds("SAVEPOINT lockstep_now") and self.succeeds("ROLLBACK TO SAVEPOINT lockstep_start"):
            (FOLDER / "locked").write_text("\n".join(self.locked | tables), encoding="utf-8")
            # No handler of the application may go on.
            os._exit(1)
        self.succeeds("ROLLBACK TO SAVEPOINT lockstep_now")
        self.succeeds("RELEASE SAVEPOINT lockstep_now")
        self.can_start_over = False

    def protect(self, sql: str) -> str:
        """The statement to send in the place of this one."""
        bare = without_leading_comments(sql)
        unprotected = self.read.intersection(tables_behind("^update", bare)) - self.locked
        if unprotected and self.can_start_over:
            self.start_over(unprotected)
        if self.keeps_writes:
            self.note_lasting(sql)
        if not re.match(r"with\b|select\b(?!\s+(count\(|1 as\b))", bare, flags=re.IGNORECASE):
            return sql

        tables = tables_behind(r"\bfrom|\bjoin", bare)
        self.read.update(tables)
        lock = "FOR UPDATE" if self.is_mysql else "FOR NO KEY UPDATE"
        # On MySQL, only a locking query reads what was committed after the transaction began.
        unlockable = r"^with|;\s*\S|\b(for|lock|union)\b" if self.is_mysql else UNLOCKABLE
        for table in self.locked.intersection(tables):
            if self.vendor != "sqlite" and not re.search(unlockable, bare, flags=re.IGNORECASE | re.DOTALL):
                return f"{sql.rstrip().rstrip(';')}\n{lock}"
            if table in self.wholly_locked:
                continue
            if self.vendor == "sqlite":
                self.send(f"DELETE FROM {tables[table]} WHERE 0")
            else:
                self.send(f"SELECT count(*) FROM (SELECT 1 FROM {tables[table]} {lock}) AS locked_rows").fetchall()
            self.wholly_locked.add(table)
        return sql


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


def run_django(executor: Any, *_arguments: Any, **_options: Any) -> None:
    def intercept(execute: Callable[..., Any], sql: Any, *rest: Any) -> Any:
        if is_skipped(str(sql)):
            return None
        return execute(locks.protect(sql) if isinstance(sql, str) else sql, *rest)

    def watch(execute: Callable[..., Any], sql: Any, *rest: Any) -> Any:
        locks.note_lasting(str(sql))
        return execute(sql, *rest)

    key = tuple(MIGRATION.split(".", 1))
    migration, state = executor.loader.graph.nodes[key], django_state(executor, key)
    connection, db = executor.connection, import_module("django.db")
    # Django's editor opens no transaction on MySQL.
    is_atomic = migration.atomic and (
        connection.features.can_rollback_ddl or not any(map(commits_by_itself, migration.operations))
    )
    atomic = db.transaction.atomic(connection.alias, savepoint=False) if is_atomic else nullcontext()
    with connection.schema_editor(atomic=migration.atomic) as editor, atomic, connection.execute_wrapper(intercept):
        # The editor would refuse all statements in that transaction, although no DDL is sent.
        connection.features.can_rollback_ddl = True
        locks = ReadLocks(connection.vendor, connection.connection, is_atomic=is_atomic)
        for other in db.connections.all():
            if other.alias != connection.alias:
                other.execute_wrappers.append(watch)
        for operation in migration.operations:
            before = state.clone()
            operation.state_forwards(migration.app_label, state)
            if is_django_code(operation):
                operation.database_forwards(migration.app_label, editor, before, state)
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


def run_alembic(context: Any, **options: Any) -> None:
    def intercept(_connection: Any, _cursor: Any, sql: str, parameters: Any, *_rest: Any) -> tuple[str, Any]:
        return ("SELECT 1", type(parameters)()) if is_skipped(sql) else (locks.protect(sql), parameters)

    def watch(connection: Any, _cursor: Any, sql: str, *_rest: Any) -> None:
        if connection.connection is not driver:
            locks.note_lasting(sql)

    batch = import_module("alembic.operations.batch").BatchOperationsImpl
    batch.flush = lambda _self: None
    driver, vendor, listen = context.connection.connection, context.dialect.name, import_module("sqlalchemy.event").listen
    with context.begin_transaction(_per_migration=True):
        # On SQLite, a savepoint would open a transaction that nobody commits.
        autocommits = vendor == "sqlite" and driver.isolation_level is None and not driver.in_transaction
        locks = ReadLocks(vendor, driver, is_atomic=not autocommits)
        listen(context.connection, "before_cursor_execute", intercept, retval=True)
        listen(import_module("sqlalchemy.engine").Engine, "before_cursor_execute", watch)
        context.get_current_heads()
        context.script.get_revision(MIGRATION).module.upgrade(**options)
    (FOLDER / "ran").touch()
    exit_after_environment(context)


# For each module: the class and the method through which all migrations are applied, and what takes its place.
PATCHES: dict[str, tuple[str, str, Callable[..., None]]] = {
    "django.db.migrations.executor": ("MigrationExecutor", "migrate", run_django),
    "alembic.runtime.migration": ("MigrationContext", "run_migrations", run_alembic),
}


class Patcher:
    """Patches those modules as they are imported."""

    def find_spec(self, name: str, path: "Sequence[str] | None", _target: object = None) -> "ModuleSpec | None":
        spec = PathFinder.find_spec(name, path) if name in PATCHES else None
        if spec is None or spec.loader is None:
            return None
        load, (owner, method, replacement) = spec.loader.exec_module, PATCHES[name]

        def load_and_patch(module: ModuleType) -> None:
            load(module)
            setattr(getattr(module, owner), method, replacement)

        vars(spec.loader)["exec_module"] = load_and_patch
        return spec


def load_hidden_module() -> None:
    """This file hides any other `sitecustomize`."""
    spec = PathFinder.find_spec("sitecustomize", [path for path in sys.path if Path(path).resolve() != FOLDER])
    if spec is not None and spec.loader is not None:
        spec.loader.exec_module(module_from_spec(spec))


def with_database(text: str) -> str:
    """The command was given a database that does not exist, so that it can do no harm without this file."""
    name = os.environ["LOCKSTEP_JOB_DATABASE"]
    is_url = "://" in text and "sqlite" not in text
    return text.replace(NO_DATABASE, quote(name, safe="") if is_url else name)


NO_DATABASE = os.environ["LOCKSTEP_JOB_NO_DATABASE"]
load_hidden_module()
sys.meta_path.insert(0, Patcher())
sys.argv[:] = map(with_database, sys.argv)
os.environ.update({name: with_database(text) for name, text in os.environ.items() if "LOCKSTEP_JOB" not in name})
