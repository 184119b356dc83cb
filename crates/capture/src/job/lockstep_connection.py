"""The runner's own statements: those of `catalog.sql`, transactions, and reads of rows by their keys."""

import json
import re
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from decimal import Decimal
from importlib import import_module
from pathlib import Path
from typing import Any

from lockstep_statement import FLAGS, LITERAL, NAME, Statement, bare

FOLDER = Path(__file__).resolve().parent
QUERIES = dict(part.split("\n", 1) for part in (FOLDER / "catalog.sql").read_text(encoding="utf-8").split("-- name: "))
KEYS_PER_QUERY = 200

# The digests of some columns, by a condition that selects their row.
Rows = dict[str, dict[str, int]]


def digest(value: "str | bytes | None") -> int:
    """The same for two spellings of a JSON document, because a framework writes one back in its own spelling."""
    text = value.strip("'") if isinstance(value, str) else value
    if text and text[:1] in ("{", "[", b"{", b"["):
        with suppress(ValueError):
            return hash(repr(json.loads(text, parse_float=Decimal)))
    return hash(value)


class Connection:
    """Sends statements that the framework does not see."""

    def __init__(self, vendor: str, driver: Any, cursor: Callable[[], Any], paramstyle: str = "format") -> None:
        self.driver, self.cursor = driver, cursor
        self.is_mysql, self.is_sqlite = vendor in ("mariadb", "mysql"), vendor == "sqlite"
        self.engine = "mysql" if self.is_mysql else vendor
        self.is_supported = self.engine in ("mysql", "postgresql", "sqlite")
        self.lock_clause = "" if self.is_sqlite else "FOR UPDATE" if self.is_mysql else "FOR NO KEY UPDATE"
        self.placeholder = {"qmark": "?", "numeric_dollar": "${}"}.get(paramstyle, "%s")

    def send(self, sql: str, parameters: Any = None) -> list[Any]:
        with closing(self.cursor()) as cursor:
            cursor.execute(*((sql,) if parameters is None else (sql, parameters)))
            return list(cursor.fetchall()) if cursor.description else []

    def succeeds(self, sql: str) -> bool:
        with suppress(Exception):
            self.send(sql)
            return True
        return False

    def run(self, entry: str, table: str = "") -> list[Any]:
        """Runs an entry of `catalog.sql`, if the engine has it."""
        name = table if self.engine == "postgresql" else table.rsplit(".", 1)[-1].strip('"`')
        values = {":table": table, ":name": "'" + name.replace("'", "''") + "'"}
        statements = filter(None, QUERIES.get(f"{self.engine} {entry}", "").split(";\n"))
        return [row for sql in statements for row in self.send(re.sub(":table|:name", lambda found: values[found[0]], sql))]

    def autocommits(self) -> bool:
        if self.is_sqlite:
            is_on = self.driver.isolation_level is None or getattr(self.driver, "autocommit", None) is True
            return is_on and not self.driver.in_transaction
        if self.is_mysql:
            self.send("SAVEPOINT lockstep_now")
            return not self.succeeds("RELEASE SAVEPOINT lockstep_now")
        if hasattr(self.driver, "info"):
            return bool(self.driver.autocommit and not self.driver.info.transaction_status)
        return self.transaction_mark() != self.transaction_mark()

    def transaction_mark(self) -> object:
        """Changes once the locks of the current transaction no longer keep other writers out."""
        return (not self.is_sqlite or self.driver.in_transaction) and self.run("transaction")

    @contextmanager
    def transaction(self) -> Iterator[None]:
        """The migration's own transaction if it has one, and otherwise a new one."""
        if not self.autocommits():
            yield
            return
        self.send("BEGIN")
        try:
            yield
        except BaseException:
            self.succeeds("ROLLBACK")
            raise
        self.send("COMMIT")

    @contextmanager
    def skipping_violation(self) -> Iterator[None]:
        """Rolls back a statement that violates a constraint, and goes on."""
        with self.transaction():
            self.send("SAVEPOINT lockstep_write")
            try:
                yield
            except Exception as error:
                # Each driver and each framework has its own class with this name.
                if all(kind.__name__ != "IntegrityError" for kind in type(error).__mro__):
                    raise
                self.send("ROLLBACK TO SAVEPOINT lockstep_write")
            self.send("RELEASE SAVEPOINT lockstep_write")

    def snapshot(self, connect: Callable[[], "Connection"]) -> "Connection":
        """A connection that keeps seeing the present rows. On SQLite it reads a copy, because a reader can block writers."""
        if self.is_sqlite:
            # An import at the top would come before the driver can be patched.
            sqlite3 = import_module("sqlite3")
            (FOLDER / "snapshot").touch(mode=0o600)
            copy = sqlite3.connect(FOLDER / "snapshot", check_same_thread=False)
            with closing(sqlite3.connect(self.send("PRAGMA database_list")[0][2])) as source:
                source.backup(copy)
            return Connection("sqlite", copy, copy.cursor)
        other = connect()
        if other.driver is self.driver:
            raise ConnectionError
        other.run("snapshot")
        for (sql,) in self.run("settings"):
            other.send(sql)
        return other


class Catalog:
    """The application's tables, views and routines."""

    def __init__(self, own: Connection) -> None:
        objects = own.run("objects")
        self.relations = {name for name, kind, _ in objects if kind != "routine"}
        self.tables = {name for name, kind, _ in objects if kind == "table"}
        self.without_transactions = {name for name, kind, _ in objects if kind == "table without transactions"}
        self.routines = {name for name, kind, _ in objects if kind == "routine"}
        writes = r"\b(insert|update|delete|merge|execute|call|replace(?!\s*\())\b"
        self.writers = {name for name, _, body in objects if re.search(writes, body, FLAGS) or self.calls(body)}

    def calls(self, code: str) -> set[str]:
        return self.routines.intersection(map(bare, re.findall(rf"(?<!\w)({NAME})\s*\(", code)))

    def calls_writer(self, statement: Statement) -> bool:
        return statement.has(r"^\s*(call|do|execute)\b") or bool(self.calls(statement.code) & self.writers)

    def hides_write(self, statement: Statement) -> bool:
        """True if stored code may write the statement's values out of the guard's sight."""
        return self.calls_writer(statement) and statement.has(rf"{LITERAL}|^\s*(call|do|execute)\b")


class Table:
    """Reads digests of a table's values."""

    def __init__(self, connection: Connection, name: str) -> None:
        found = [] if connection.is_mysql and "." in name else connection.run("full_name", name)
        self.name: str = found[0][0] if found else name
        columns = connection.run("columns", name)
        self.quoted: dict[str, str] = {bare(column): column for column, _, _ in columns}
        self.as_text: dict[str, str] = {bare(column): text for column, text, _ in columns}
        # Expressions for the literals of the key, by quoted name. Empty if the table cannot be compared with a snapshot.
        self.key: dict[str, str] = {column: literal for column, _, literal in columns if literal}

    def select(self, connection: Connection, columns: Sequence[str], clauses: str, parameters: Any = None) -> Rows:
        """`clauses` begin with FROM."""
        results = ", ".join([*self.key.values(), *(self.as_text[column] for column in columns)])
        rows = connection.send(f"SELECT {results} {clauses}", parameters)
        return {
            " AND ".join(f"{name} = {literal}" for name, literal in zip(self.key, row)): dict(zip(columns, map(digest, row[len(self.key) :])))
            for row in rows
        }

    def look_up(self, connection: Connection, columns: Sequence[str], keys: Collection[str], lock_clause: str = "") -> Rows:
        rows, listed = {}, list(keys)
        for start in range(0, len(listed), KEYS_PER_QUERY):
            condition = " OR ".join(listed[start : start + KEYS_PER_QUERY])
            rows.update(self.select(connection, columns, f"FROM {self.name} WHERE {condition} {lock_clause}"))
        return rows
