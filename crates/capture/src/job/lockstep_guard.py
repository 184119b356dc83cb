"""Keeps a migration from overwriting a client's write with values that it has read before. `mod.rs` says how."""

import json
import os
import re
from array import array
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, suppress
from functools import lru_cache
from pathlib import Path
from typing import Any, NoReturn

from lockstep_statement import ALL_COLUMNS, PLACEHOLDER, Statement, Update, bare

FOLDER = Path(__file__).resolve().parent
# A query that may take no locking clause, or whose clause would lock the wrong rows.
UNLOCKABLE = r"\(.*\bfrom\b|;\s*\S|\b(distinct|except|for|group|intersect|join|lock|union)\b"
UNLOCKABLE_ON_MYSQL = r"\(\s*select\b|;\s*\S|\b(except|for|intersect|lock|union)\b"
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

    def key_of(self, table: str) -> list[str]:
        """The quoted columns of the primary key. Empty if the table has none, or if its rows cannot be locked."""
        if self.is_sqlite:
            return [f'"{name}"' for _, name, *_, is_key in self.send(f'PRAGMA table_info("{bare(table)}")') if is_key]
        if self.is_mysql:
            name = table.rsplit(".", 1)[-1].strip('"`')
            of_table = f"table_schema = database() AND table_name = '{name}'"
            query = f"""SELECT concat('`', column_name, '`') FROM information_schema.statistics
                WHERE {of_table} AND index_name = 'PRIMARY'
                AND EXISTS (SELECT 1 FROM information_schema.tables WHERE {of_table} AND engine = 'InnoDB')"""
        else:
            query = f"""SELECT quote_ident(attname) FROM pg_index JOIN pg_attribute ON attrelid = indrelid
                WHERE indrelid = to_regclass('{table}') AND indisprimary AND attnum = ANY (indkey)"""
        return [column for (column,) in self.send(query)]

    def columns_of(self, table: str) -> set[str]:
        with closing(self.cursor()) as cursor:
            cursor.execute(f"SELECT * FROM {table} WHERE 1 = 0")
            return {column[0].lower() for column in cursor.description}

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
        if self.is_sqlite:
            self.send(f"DELETE FROM {table} WHERE 0")
        else:
            self.send(f"SELECT count(*) FROM (SELECT 1 FROM {table} {self.lock_clause}) AS locked_rows")


class ReadLocks:
    """Locks the rows that the migration reads from tables that it updates."""

    def __init__(self, own: Connection, *, is_atomic: bool) -> None:
        self.own = own
        self.locked = set((FOLDER / "locked").read_text(encoding="utf-8").splitlines())
        self.wholly_locked: set[str] = set()
        self.read: set[str] = set()
        if self.locked and own.is_mysql:
            # Otherwise a query without a locking clause would read a snapshot from before the lock.
            own.send("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED")
            own.send("COMMIT AND CHAIN")
        # Any commit removes the savepoint.
        self.can_start_over = is_atomic and own.succeeds("SAVEPOINT lockstep_start")
        self.unlockable = own.tables_without_transactions()
        self.keeps_writes = bool(self.unlockable)
        if self.locked and own.is_sqlite:
            # One lock covers the database. A transaction that has already read cannot wait for it.
            own.lock_table(f'"{min(self.locked)}"')
        self.first_transaction = own.transaction_mark() if self.locked else None

    def hold(self, table: str) -> bool:
        """True if the rows that were read from this table have been locked ever since."""
        return table in self.locked - self.unlockable and self.own.transaction_mark() == self.first_transaction

    def start_over(self, tables: set[str]) -> None:
        """Returns only if something has been committed."""
        if self.own.succeeds("SAVEPOINT lockstep_now") and self.own.succeeds("ROLLBACK TO SAVEPOINT lockstep_start"):
            end_run("locked", "\n".join(self.locked | tables))
        self.own.succeeds("ROLLBACK TO SAVEPOINT lockstep_now")
        self.own.succeeds("RELEASE SAVEPOINT lockstep_now")
        self.can_start_over = False

    def protect(self, connection: Connection, statement: Statement, overwritten: set[str]) -> str:
        """The statement to send in the place of this one."""
        is_own = connection.driver is self.own.driver
        unprotected = (overwritten & self.read) - self.locked
        if unprotected and is_own and self.can_start_over:
            self.start_over(unprotected)
        if self.keeps_writes or not is_own:
            self.can_start_over &= statement.has(r"^\s*(select|set|show)\b")

        tables = {bare(source.name): source.name for source in statement.sources()}
        self.read.update(tables)
        if not is_own:
            self.unlockable.update(tables)
        elif self.locked.intersection(tables) and not connection.is_sqlite:
            if not statement.has(UNLOCKABLE_ON_MYSQL if connection.is_mysql else UNLOCKABLE):
                return f"{statement.text.rstrip().rstrip(';')}\n{connection.lock_clause}"
            for table in self.locked.intersection(tables) - self.wholly_locked:
                connection.lock_table(tables[table])
                self.wholly_locked.add(table)
        return statement.text


class ReadValues:
    """Digests of the values that the migration has read from one table."""

    def __init__(self, key: list[str], columns: set[str]) -> None:
        self.key, self.columns = key, columns
        # Each column as a query has written it.
        self.names: dict[str, str] = {}
        # The columns of each query.
        self.selections: set[frozenset[str]] = set()
        self.positions: dict[str, int] = {}
        self.rows: dict[int, array[int]] = defaultdict(lambda: array("q"))
        # Columns that were read in an expression, or without the key of their row.
        self.untraced: set[str] = set()
        # Columns by which a query has chosen its rows.
        self.filters: set[str] = set()
        # Those of them that it did not select, and that must have been NULL.
        self.inferred: set[str] = set()
        # Columns that the migration has written under locks, so that their digests may be outdated.
        self.rewritten: set[str] = set()

    def at_risk(self, written: set[str], rechecked: set[str]) -> tuple[set[str], set[str]]:
        """The traced and the untraced columns on which a write depends. An unread column may be computed from any other."""
        traced, key = set(self.names), set(map(bare, self.key))
        was_always_read = all(written <= selection for selection in self.selections)
        untraced = overlap(written, self.untraced) | (set() if written <= traced - self.inferred else self.untraced - key)
        # A row may have ceased to match the query, unless the write has a condition on that column too.
        untraced |= overlap(written, self.filters - traced - key - rechecked)
        return overlap(written, traced) | (set() if was_always_read else traced - key), untraced

    def get(self, key: Sequence[Any], column: str) -> int:
        row, position = self.rows.get(hash(tuple(map(digest, key))), array("q")), self.positions.get(column, -1)
        return row[position] if 0 <= position < len(row) else UNREAD

    def add(self, key: Sequence[Any], values: Mapping[str, Any], *, replaces: bool) -> None:
        """By default the first read counts: the migration may still hold that value."""
        row = self.rows[hash(tuple(map(digest, key)))]
        for column, value in values.items():
            position = self.positions.setdefault(column, len(self.positions))
            row.extend([UNREAD] * (len(self.positions) - len(row)))
            if replaces or row[position] == UNREAD or column in self.rewritten:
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


class CheckedUpdate:
    """An UPDATE or a DELETE of columns that were read without a lasting lock. It must run in a transaction."""

    def __init__(self, connection: Connection, statement: Statement, update: Update, read: ReadValues) -> None:
        self.connection, self.statement, self.update, self.read = connection, statement, update, read

    def select(self, columns: list[str], condition: str, parameters: Any) -> list[tuple[Any, dict[str, Any]]]:
        """Locks rows, and returns the key and the values of each."""
        names, width = [*self.read.key, *(self.read.names[column] for column in columns)], len(self.read.key)
        query = f"SELECT {', '.join(names)} FROM {self.update.table} {condition}\n{self.connection.lock_clause}"
        return [(row[:width], dict(zip(columns, row[width:]))) for row in self.connection.send(query, parameters)]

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
                unchanged = f" CASE WHEN 1 = 0 THEN {text[value]} ELSE {self.update.names[column]} END "
                text = text[: value.start] + unchanged + text[value.stop :]
        return text

    def remember(self, columns: list[str], keys: list[Any]) -> None:
        """The migration's own write is no conflict for its next UPDATE."""
        for start in range(0, len(keys) if columns else 0, KEYS_PER_QUERY):
            batch = keys[start : start + KEYS_PER_QUERY]
            of_row = " AND ".join(f"{name} = {self.connection.placeholder}" for name in self.read.key)
            parameters = tuple(value for key in batch for value in key)
            condition = " OR ".join([of_row] * len(batch)).format(*range(1, len(parameters) + 1))
            for key, values in self.select(columns, f"WHERE {condition}", parameters):
                self.read.add(key, values, replaces=True)

    def run(self, written: set[str], columns: list[str], parameter_sets: Sequence[Any], send: Callable[[str], Any]) -> Any:
        if self.connection.is_sqlite:
            self.connection.lock_table(self.update.table)
        rows, kept = [], set()
        for parameters in parameter_sets:
            condition = part_of(self.statement, self.update.condition, parameters, self.connection.placeholder)
            rows += self.select(columns, *condition)
        for key, values in rows:
            is_blind = any(self.read.get(key, column) == UNREAD or column in self.read.inferred for column in written)
            for column in columns if is_blind else written:
                earlier, current = self.read.get(key, column), digest(values[column])
                if earlier in (UNREAD, current):
                    continue
                is_single = len(rows) == len(parameter_sets) == 1
                if is_blind or not is_single or self.new_digests(column, parameter_sets[0]).isdisjoint((earlier, current)):
                    end_run("conflict", f"{bare(self.update.table)}.{column}")
                # Django's `save` writes every column, even those that the migration has not changed.
                kept.add(column)
        result = send(self.keeping(kept))
        self.remember(sorted(written.intersection(columns) - kept), [key for key, _ in rows])
        return result


class Guard:
    """Every statement of the migration passes through it, on any connection."""

    def __init__(self, own: Connection, *, is_atomic: bool) -> None:
        self.locks = ReadLocks(own, is_atomic=is_atomic)
        self.tables: dict[str, ReadValues] = {}
        # By table, the columns that the framework sets to the current time.
        self.timestamps: dict[str, set[str]] = {}

    def execute(
        self, connection: Connection, holder: Any, sql: str, parameter_sets: Sequence[Any], send: Callable[[str], Any]
    ) -> Any:
        """The framework fetches the result from `holder.cursor`."""
        if os.environ["LOCKSTEP_JOB_GUARD"] == "off" or not connection.is_supported:
            return send(sql)
        statement = Statement(sql, is_mysql=connection.is_mysql)
        tables, columns = statement.overwritten()
        sql = self.locks.protect(connection, statement, tables)
        self.watch(connection, holder, statement)

        for table in tables.intersection(self.tables):
            read, timestamps = self.tables[table], self.timestamps.get(table, set())
            traced, untraced = read.at_risk(columns - timestamps, statement.filters()[0])
            if not traced and not untraced:
                continue
            if self.locks.hold(table):
                read.rewritten |= overlap(columns, traced)
                continue
            update = statement.update()
            if untraced or update is None:
                end_run("unchecked", f"{table}.{min(columns - timestamps)}")
            with connection.transaction():
                checked = CheckedUpdate(connection, statement, update, read)
                return checked.run(set(update.values or columns) - timestamps, sorted(traced - timestamps), parameter_sets, send)
        return send(sql)

    def watch(self, connection: Connection, holder: Any, statement: Statement) -> None:
        sources = statement.sources()
        for source in sources:
            if bare(source.name) not in self.tables:
                key = connection.key_of(source.name)
                self.tables[bare(source.name)] = ReadValues(key, connection.columns_of(source.name) if key else set())
        # A migration that reads a row again under a lock uses the new values.
        is_locking = statement.has(r"\bfor\s+(no\s+key\s+)?update\b")
        selected, (filters, nulls) = lru_cache(statement.selected), statement.filters()

        def remember(description: Any, rows: Sequence[Any]) -> None:
            plain, others = selected(tuple(column[0] for column in description))
            for source in sources:
                read = self.tables[bare(source.name)]
                positions = {bare(name): position for name, position in plain.get(source, {}).items()}
                read.untraced |= others
                key = [bare(name) for name in read.key]
                if not key or not all(name in positions for name in key):
                    read.untraced.update(positions)
                    continue
                read.filters |= filters & read.columns
                read.inferred |= set(map(bare, nulls)) - set(positions)
                read.names.update({bare(name): name for name in (*nulls, *plain[source])})
                read.selections.add(frozenset(positions))
                for row in rows:
                    values = dict.fromkeys(map(bare, nulls)) | {column: row[position] for column, position in positions.items()}
                    read.add([values[name] for name in key], values, replaces=is_locking)

        holder.cursor = WatchedCursor(holder.cursor, remember)


def overlap(written: set[str], read: set[str]) -> set[str]:
    if ALL_COLUMNS in written:
        return read
    return written if ALL_COLUMNS in read else written & read
