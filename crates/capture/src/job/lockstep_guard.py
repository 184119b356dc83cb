"""Keeps a migration from overwriting a client's write with values that it has read before. `mod.rs` says how."""

import json
import os
import re
from array import array
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, nullcontext, suppress
from functools import lru_cache
from itertools import compress
from pathlib import Path
from typing import Any, NamedTuple, NoReturn

from lockstep_drivers import listeners, unreported
from lockstep_statement import (
    ALL_COLUMNS,
    FLAGS,
    LITERAL,
    NAME,
    PLACEHOLDER,
    Statement,
    Update,
    bare,
    names_in,
)

FOLDER = Path(__file__).resolve().parent
QUERIES = dict(part.split("\n", 1) for part in (FOLDER / "catalog.sql").read_text(encoding="utf-8").split("-- name: "))
# Stands for the tables behind a view, a routine or a statement that bypassed the framework.
UNKNOWN_TABLES = "*"
# A query that may take no locking clause, or whose clause would lock the wrong rows.
UNLOCKABLE = r"\(.*\bfrom\b|;\s*\S|\b(distinct|except|for(?! update$)|group|intersect|join|lock|returning|union)\b"
UNLOCKABLE_ON_MYSQL = r"\(\s*select\b|;\s*\S|\b(count|sum)\(|\b(except|for(?! update$)|intersect|lock|returning|union)\b"
KEYS_PER_QUERY = 200
UNREAD = 0


def end_run(file: str, text: str) -> NoReturn:
    """Leaves a message for `mod.rs`. No handler of the application may go on, or commit."""
    (FOLDER / file).write_text(text, encoding="utf-8")
    os._exit(1)


def digest(value: Any) -> int:
    """The same for a value in a result and as a parameter, for the common types."""
    if isinstance(value, (memoryview, bytearray)):
        value = bytes(value)
    elif isinstance(value, bool):
        value = int(value)
    return hash((value is None, str(value)))


def digests_of_parameter(value: Any) -> set[int]:
    """JSON comes wrapped for the driver, or with escapes that the server removes."""
    digests = {digest(value)}
    with suppress(TypeError, ValueError):
        wrapped = [getattr(value, name) for name in ("obj", "adapted") if hasattr(value, name)]
        digests.add(digest(json.dumps(wrapped[0] if wrapped else json.loads(value), ensure_ascii=False)))
    return digests


class Connection:
    """Sends the runner's own statements, which the framework does not see."""

    def __init__(self, vendor: str, driver: Any, cursor: Callable[[], Any], paramstyle: str = "format") -> None:
        self.driver, self.cursor = driver, cursor
        self.is_mysql, self.is_sqlite = vendor in ("mariadb", "mysql"), vendor == "sqlite"
        self.is_supported = self.is_mysql or self.is_sqlite or vendor == "postgresql"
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

    def look_up(self, query: str, table: str = "") -> list[Any]:
        """Runs a query of `catalog.sql`."""
        engine = "mysql" if self.is_mysql else "sqlite" if self.is_sqlite else "postgresql"
        name = table if engine == "postgresql" else table.rsplit(".", 1)[-1].strip('"`')
        return self.send(QUERIES[f"{engine} {query}"].replace(":table", "'" + name.replace("'", "''") + "'"))

    def full_name(self, table: str) -> str:
        rows = [] if self.is_mysql or self.is_sqlite else self.look_up("full_name", table)
        return str(rows[0][0]) if rows else table

    def tables_without_transactions(self) -> set[str]:
        query = "SELECT table_name FROM information_schema.tables WHERE table_schema = database() AND engine <> 'InnoDB'"
        return {name.lower() for (name,) in self.send(query)} if self.is_mysql else set()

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
        if self.is_sqlite:
            return self.driver.in_transaction and self.send("PRAGMA data_version")
        if self.is_mysql:
            ends = "'Com_begin', 'Com_commit', 'Com_lock_tables', 'Com_rollback', 'Com_truncate'"
            return self.send("SELECT @@autocommit"), self.send(f"SHOW SESSION STATUS WHERE variable_name IN ({ends})")
        return self.send("SELECT txid_current()")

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

    def lock_table(self, table: str) -> None:
        """Keeps out all writes, including inserts. MySQL needs the gap locks of REPEATABLE READ for that."""
        if self.is_sqlite:
            self.send(f"DELETE FROM {table} WHERE 0")
            return
        if not self.is_mysql:
            # This mode admits foreign key checks. Without the row locks, a client's FOR UPDATE would lead to a deadlock.
            self.send(f"LOCK TABLE {table} IN SHARE ROW EXCLUSIVE MODE")
        self.send(f"SELECT count(*) FROM (SELECT 1 FROM {table} {self.lock_clause}) AS locked_rows")


class Catalog:
    """The application's tables, views and routines."""

    def __init__(self, own: Connection) -> None:
        objects = own.look_up("objects")
        self.relations = {name for name, kind, _ in objects if kind != "routine"} - {"alembic_version"}
        self.views = {name for name, kind, _ in objects if kind == "view"}
        self.routines = {name for name, kind, _ in objects if kind == "routine"}
        writes = r"\b(update|delete|merge|execute|call|replace(?!\s*\())\b"
        self.writers = {name for name, _, body in objects if re.search(writes, body, FLAGS) or self.calls(body)}

    def calls(self, code: str) -> set[str]:
        return self.routines.intersection(map(bare, re.findall(rf"(?<!\w)({NAME})\s*\(", code)))

    def read_by(self, statement: Statement) -> set[str]:
        sources = {bare(source.name) for source in statement.sources()}
        calls_routine = (sources or statement.has(r"^[\s(]*(select|with|values)\b")) and self.calls(statement.code)
        is_unusual = statement.has(r"^\s*(call|execute|table|handler|copy\b.*\bto)\b|(^\s*(declare|set|values)\b.*|;\s*)\bselect\b.*\bfrom\b")
        return (sources & self.relations) | ({UNKNOWN_TABLES} if sources & self.views or calls_routine or is_unusual else set())

    def hidden_write(self, statement: Statement) -> "str | None":
        """Names the code, if any, that may write the statement's values out of the guard's sight."""
        if statement.has(r"^\s*(do|execute)\b"):
            return "rows in DO or EXECUTE"
        writers = self.calls(statement.code) & self.writers
        return f"rows in {min(writers)}()" if writers and statement.has(LITERAL) else None


class Locks:
    """Locks the tables that the migration updates, or only the rows that it reads from them."""

    def __init__(self, own: Connection, *, is_atomic: bool) -> None:
        self.own = own
        self.locked = set((FOLDER / "locked").read_text(encoding="utf-8").splitlines())
        # Tables that were read by a query that cannot lock its rows.
        self.need_table_lock: set[str] = set()
        tables = sorted(lock.removeprefix("table ") for lock in self.locked if lock.startswith("table "))
        if self.locked and own.is_mysql:
            own.send(f"SET SESSION TRANSACTION ISOLATION LEVEL {'REPEATABLE READ' if tables else 'READ COMMITTED'}")
            own.send("COMMIT AND CHAIN")
        # Any commit removes the savepoint.
        self.can_start_over = is_atomic and own.succeeds("SAVEPOINT lockstep_start")
        for table in tables:
            own.lock_table(table)
        self.unlockable = own.tables_without_transactions()
        self.keeps_writes = bool(self.unlockable)
        self.first_transaction = own.transaction_mark() if self.locked else None

    def cover(self, connection: Connection, name: str, *, whole_table: bool) -> bool:
        """True if locks have kept clients out since the reads. Starts the job again if that provides the locks."""
        table = bare(name)
        if table in self.unlockable or not (self.locked or self.can_start_over):
            return False
        whole_table = whole_table or table in self.need_table_lock or self.own.is_sqlite
        lock = f"table {self.own.full_name(name)}" if whole_table else f"rows {table}"
        if lock not in self.locked and self.can_start_over and connection.driver is self.own.driver:
            self.start_over({lock, f"rows {table}"})
        return lock in self.locked and self.own.transaction_mark() == self.first_transaction

    def start_over(self, locks: set[str]) -> None:
        """Returns only if something has been committed."""
        if self.own.succeeds("SAVEPOINT lockstep_now") and self.own.succeeds("ROLLBACK TO SAVEPOINT lockstep_start"):
            end_run("locked", "\n".join(self.locked | locks))
        self.own.succeeds("ROLLBACK TO SAVEPOINT lockstep_now")
        self.own.succeeds("RELEASE SAVEPOINT lockstep_now")
        self.can_start_over = False

    def protect(self, connection: Connection, statement: Statement) -> str:
        """The statement to send in the place of this one."""
        is_own = connection.driver is self.own.driver
        if self.keeps_writes or not is_own:
            self.can_start_over &= statement.has(r"^\s*(select|set|show)\b")

        tables = {bare(source.name) for source in statement.sources()}
        if statement.has(r"^\s*select\s+count\(\*\)(\s+as\s+\S+)?\s+from\s+\S+$"):
            return statement.text
        if not is_own:
            self.unlockable |= tables
        elif connection.is_sqlite or statement.has(UNLOCKABLE_ON_MYSQL if connection.is_mysql else UNLOCKABLE):
            self.need_table_lock |= tables
        elif any(f"rows {table}" in self.locked for table in tables) and not statement.has(r"\bfor update$"):
            return f"{statement.text.rstrip().rstrip(';')}\n{connection.lock_clause}"
        return statement.text


class ReadValues:
    """Digests of the values that the migration has read from one table."""

    def __init__(self, columns: list[Any]) -> None:
        # Empty if the table has no primary key, or if its rows cannot be locked.
        self.key: list[str] = [bare(name) for name, is_key, _ in columns if is_key]
        self.quoted: dict[str, str] = {bare(name): name for name, _, _ in columns}
        # For each column, a test for the value that it would have if it were new.
        self.is_unfilled = {bare(name): f"({name} IS NULL OR {is_default or '1 = 0'})" for name, _, is_default in columns}
        self.positions: dict[str, int] = {}
        self.rows: dict[int, array[int]] = defaultdict(lambda: array("q"))
        self.traced: set[str] = set()
        # Columns that were read in an expression, or without the key of their row.
        self.untraced: set[str] = set()
        # Columns by which a query has chosen its rows.
        self.filters: set[str] = set()
        # True once a query has returned more than keys.
        self.has_values = False

    def own(self, names: set[str]) -> set[str]:
        """The names that may be columns of this table."""
        return names & {ALL_COLUMNS, *self.quoted} if self.quoted else names

    def uncheckable(self, written: set[str], rechecked: set[str]) -> set[str]:
        """A row may have ceased to match a filter, unless the write has a condition on that column too."""
        return overlap(written, self.untraced | (self.filters - self.traced - set(self.key) - rechecked))

    def get(self, key: Sequence[Any], column: str) -> int:
        row, position = self.rows.get(hash(tuple(map(digest, key))), array("q")), self.positions.get(column, -1)
        return row[position] if 0 <= position < len(row) else UNREAD

    def add(self, key: Sequence[Any], values: Mapping[str, Any], *, replaces: bool) -> None:
        """By default the first read counts: the migration may still hold that value."""
        row = self.rows[hash(tuple(map(digest, key)))]
        for column, value in values.items():
            position = self.positions.setdefault(column, len(self.positions))
            row.extend([UNREAD] * (len(self.positions) - len(row)))
            if replaces or row[position] == UNREAD:
                row[position] = digest(value)


class WatchedCursor:
    """Reports the rows that are fetched from a driver's cursor."""

    def __init__(self, cursor: Any, report: Callable[[Any, Sequence[Any]], None]) -> None:
        self.plain: Any = cursor.plain if isinstance(cursor, WatchedCursor) else cursor
        self.report = report

    def __getattr__(self, name: str) -> Any:
        return getattr(self.plain, name)

    def __iter__(self) -> Iterator[Any]:
        return iter(self.fetchone, None)

    def reported(self, rows: Sequence[Any]) -> Sequence[Any]:
        if rows:
            self.report(self.plain.description, rows)
        return rows

    def fetchone(self) -> Any:
        row = self.plain.fetchone()
        return None if row is None else self.reported([row])[0]

    def fetchmany(self, *arguments: Any, **options: Any) -> Sequence[Any]:
        return self.reported(self.plain.fetchmany(*arguments, **options))

    def fetchall(self) -> Sequence[Any]:
        return self.reported(self.plain.fetchall())


def part_of(statement: Statement, part: slice, parameters: Any, placeholder: str) -> tuple[str, Any]:
    """A part of the text, with the parameters that belong to it."""
    text = statement.text[part]
    if not parameters or isinstance(parameters, Mapping):
        return text, parameters
    if placeholder.startswith("$"):
        numbers = list(dict.fromkeys(re.findall(r"\$(\d+)", text)))
        text = re.sub(r"\$(\d+)", lambda found: f"${numbers.index(found[1]) + 1}", text)
        return text, tuple(parameters[int(number) - 1] for number in numbers)
    # Drivers replace `%s` even in strings.
    searched = statement.code if placeholder == "?" else statement.text.replace("%%", "  ")
    return text, tuple(parameters[searched.count(placeholder, 0, part.start) : searched.count(placeholder, 0, part.stop)])


class Risk(NamedTuple):
    """The columns in which a statement could overwrite a client's write."""

    table: str
    columns: set[str]
    # The columns whose new values may come from any earlier read.
    derived: set[str]
    # Under locks, the digests are only kept current, because the migration may yet commit midway.
    is_locked: bool


class Row(NamedTuple):
    key: Sequence[Any]
    values: dict[str, Any]
    # The columns that hold NULL or their default.
    unfilled: set[str]


class CheckedUpdate:
    """An UPDATE or a DELETE that may depend on earlier reads. It must run in a transaction."""

    def __init__(self, connection: Connection, statement: Statement, update: Update, read: ReadValues) -> None:
        self.connection, self.statement, self.update, self.read = connection, statement, update, read

    def select(self, columns: set[str], condition: str, parameters: Any) -> list[Row]:
        """Locks the rows too."""
        names, width = [self.read.quoted[column] for column in (*self.read.key, *columns)], len(self.read.key)
        results = ", ".join(names + [self.read.is_unfilled[column] for column in columns])
        if parameters is not None and self.connection.placeholder == "%s":
            results = results.replace("%", "%%")
        query = f"SELECT {results} FROM {self.update.table} {condition}\n{self.connection.lock_clause}"
        return [
            Row(row[:width], dict(zip(columns, row[width:])), set(compress(columns, row[len(names) :])))
            for row in self.connection.send(query, parameters)
        ]

    def new_digests(self, column: str, parameters: Any) -> set[int]:
        """Empty unless the column's new value is a parameter or NULL."""
        text, own = part_of(self.statement, self.update.values[column], parameters, self.connection.placeholder)
        found = re.fullmatch(rf"\s*({PLACEHOLDER})(::\w+)?\s*", text)
        if not found:
            return {digest(None)} if text.strip().upper() == "NULL" else set()
        return digests_of_parameter(own[found[1][2:-2]] if isinstance(own, Mapping) else own[0])

    def keeping(self, columns: set[str]) -> str:
        """The statement, changed to leave these columns alone. It takes the same parameters."""
        text = self.statement.text
        for column, value in reversed(self.update.values.items()):
            if column in columns:
                unchanged = f" CASE WHEN 1 = 0 THEN {text[value]} ELSE {self.read.quoted[column]} END "
                text = text[: value.start] + unchanged + text[value.stop :]
        return text

    def remember(self, columns: set[str], keys: list[Any]) -> None:
        """The migration's own write is no conflict for its next UPDATE."""
        for start in range(0, len(keys) if columns else 0, KEYS_PER_QUERY):
            batch = keys[start : start + KEYS_PER_QUERY]
            of_row = " AND ".join(f"{self.read.quoted[name]} = {self.connection.placeholder}" for name in self.read.key)
            parameters = tuple(value for key in batch for value in key)
            condition = " OR ".join([of_row] * len(batch)).format(*range(1, len(parameters) + 1))
            for key, values, _ in self.select(columns, f"WHERE {condition}", parameters):
                self.read.add(key, values, replaces=True)

    def run(self, risk: Risk, parameter_sets: Sequence[Any], send: Callable[[str], Any]) -> Any:
        if self.connection.is_sqlite:
            self.connection.lock_table(self.update.table)
        rows, kept, unread = [], set(), []
        for parameters in parameter_sets:
            condition = part_of(self.statement, self.update.condition, parameters, self.connection.placeholder)
            rows += self.select(risk.columns, *condition)
        for row in [] if risk.is_locked else rows:
            for column in sorted(risk.columns):
                earlier, current = self.read.get(row.key, column), digest(row.values[column])
                if earlier == UNREAD and column in risk.derived and column not in row.unfilled:
                    unread.append((row.key, column, current))
                if earlier in (UNREAD, current):
                    continue
                is_single = len(rows) == len(parameter_sets) == 1 and column in self.update.values
                if not is_single or self.new_digests(column, parameter_sets[0]).isdisjoint((earlier, current)):
                    end_run("conflict", f"{risk.table}.{column}")
                # Django's `save` writes every column, even those that the migration has not changed.
                kept.add(column)
        result = send(self.keeping(kept))
        self.remember(risk.columns - kept, [row.key for row in rows])
        # An unread value may be a client's, so the write must not have changed it. Ending the run rolls the write back.
        for key, column, before in unread:
            if self.read.get(key, column) != before:
                end_run("unchecked", f"{risk.table}.{column}")
        return result


class Guard:
    """Every statement of the migration passes through it, on any connection."""

    def __init__(self, own: Connection, *, is_atomic: bool) -> None:
        self.locks = Locks(own, is_atomic=is_atomic)
        self.tables: dict[str, ReadValues] = {}
        self.read_tables: set[str] = set()
        # By table, the columns that the framework sets to the current time.
        self.timestamps: dict[str, set[str]] = {}
        self.is_on = os.environ["LOCKSTEP_JOB_GUARD"] != "off" and own.is_supported
        if self.is_on:
            self.catalog = Catalog(own)
            listeners.append(self.note_direct)

    def note_direct(self, sql: str) -> None:
        """A statement that bypasses the framework can be neither traced nor checked."""
        statement = Statement(sql, is_mysql=self.locks.own.is_mysql)
        tables, columns = statement.overwritten()
        for table in tables & self.catalog.relations:
            end_run("unchecked", f"{table}.{min(columns, default=ALL_COLUMNS)}")
        if self.catalog.hidden_write(statement) or statement.has(r"^\s*call\b"):
            end_run("unchecked", "rows in a stored routine")
        if self.catalog.read_by(statement):
            self.read_tables.add(UNKNOWN_TABLES)
        # It may be on another connection, where no rollback would undo it.
        self.locks.can_start_over &= not statement.has(r"^\s*(insert|copy)\b")

    @unreported()
    def execute(
        self, connection: Connection, holder: Any, sql: str, parameter_sets: Sequence[Any], send: Callable[[str], Any]
    ) -> Any:
        """The framework fetches the result from `holder.cursor`."""
        if not self.is_on or not connection.is_supported:
            return send(sql)
        statement = Statement(sql, is_mysql=connection.is_mysql)
        if self.read_tables and (target := self.catalog.hidden_write(statement)):
            end_run("unchecked", target)
        tables, columns = statement.overwritten()
        known = sorted(table for table in tables if table in self.catalog.relations or table in self.tables)
        risks = [risk for table in known if (risk := self.assess(connection, statement, table, columns))]
        sql = self.locks.protect(connection, statement)
        self.watch(connection, holder, statement)

        if not risks or not (update := statement.update()):
            return send(sql)
        with nullcontext() if risks[0].is_locked else connection.transaction():
            return CheckedUpdate(connection, statement, update, self.tables[risks[0].table]).run(risks[0], parameter_sets, send)

    def assess(self, connection: Connection, statement: Statement, table: str, columns: set[str]) -> "Risk | None":
        """Ends the run unless the write is independent of all reads, covered by locks, or checkable."""
        name, timestamps = statement.spelling(table), self.timestamps.get(table, set())
        read, written, rechecked = self.values_of(connection, name), columns - timestamps, names_in(statement.condition())
        supplied = written - statement.computed_by_server()
        read_elsewhere = bool(self.read_tables - {table})
        derived = set()
        if (read_elsewhere or read.has_values) and not statement.has(r"^\s*delete\b"):
            derived = supplied - statement.required(r"=|\b(?:in|is\s+null)\b") - (rechecked & read.filters)
        hidden = supplied if UNKNOWN_TABLES in self.read_tables else set()
        uncheckable = hidden | read.uncheckable(written, rechecked)
        checked = derived | (overlap(written, read.traced) - timestamps)
        if not uncheckable and not checked:
            return None

        is_locked = self.locks.cover(connection, name, whole_table=read_elsewhere and bool(derived or hidden))
        is_plain = read.key and checked.issubset(read.quoted) and statement.update()
        if not is_locked and (uncheckable or not is_plain):
            end_run("unchecked", f"{table}.{min(uncheckable or checked)}")
        return Risk(table, checked, derived, is_locked) if is_plain and checked else None

    def values_of(self, connection: Connection, name: str) -> ReadValues:
        if bare(name) not in self.tables:
            self.tables[bare(name)] = ReadValues(connection.look_up("columns", name))
        return self.tables[bare(name)]

    def watch(self, connection: Connection, holder: Any, statement: Statement) -> None:
        self.read_tables |= self.catalog.read_by(statement)
        sources = {source: self.values_of(connection, source.name) for source in statement.sources()}
        selected, filters = lru_cache(statement.selected), statement.filters()
        nulls = statement.required(r"\bis\s+null\b") if len(sources) == 1 else set()

        def remember(description: Any, rows: Sequence[Any]) -> None:
            plain, others = selected(tuple(column[0] for column in description))
            for source, read in sources.items():
                positions = {bare(name): position for name, position in plain.get(source, {}).items()}
                returned = {*positions, *others} if plain or others else names_in(statement.code)
                # A table's name stands for its whole row.
                read.has_values |= bool(read.own(returned).difference(read.key) or others & {source.alias, bare(source.name)})
                read.untraced |= read.own(others)
                read.filters |= (filters - nulls).intersection(read.quoted)
                if not read.key or not all(name in positions for name in read.key):
                    read.untraced |= read.own(set(positions))
                    read.has_values |= bool(nulls)
                    continue
                read.traced |= {*nulls, *positions}.intersection(read.quoted)
                for row in rows:
                    values = dict.fromkeys(nulls) | {column: row[position] for column, position in positions.items()}
                    read.add([values[name] for name in read.key], values, replaces=False)

        holder.cursor = WatchedCursor(holder.cursor, remember)


def overlap(written: set[str], read: set[str]) -> set[str]:
    if ALL_COLUMNS in written:
        return read
    return written if ALL_COLUMNS in read else written & read
