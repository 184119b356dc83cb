"""Keeps a migration from overwriting a client's write. `mod.rs` says how."""

import os
import re
from abc import ABC, abstractmethod
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import islice
from typing import Any, NamedTuple, NoReturn

from lockstep_connection import FOLDER, Catalog, Connection, Rows, Table, digest
from lockstep_drivers import listeners, unreported
from lockstep_statement import ALL_COLUMNS, Statement, Update, bare

# A loop that waits for a write which the guard leaves out would never end.
REPEATS_MAX = 10


def end_run(file: str, text: str) -> NoReturn:
    """Leaves a message for `mod.rs`. No handler of the application may go on, or commit."""
    (FOLDER / file).write_text(text, encoding="utf-8")
    os._exit(1)


def read_lines(file: str) -> list[str]:
    return (FOLDER / file).read_text(encoding="utf-8").splitlines()


class Write(NamedTuple):
    """A statement of the migration, on its way to the driver."""

    connection: Connection
    statement: Statement
    parameter_sets: Sequence[Any]
    send: Callable[[str], Any]

    def matching(self, update: Update, table: Table, columns: Sequence[str], lock_clause: str) -> list[Rows]:
        """For each set of parameters, the rows that the statement is about to write."""
        parts = (self.statement.part(update.clauses, parameters, self.connection.placeholder) for parameters in self.parameter_sets)
        return [table.select(self.connection, columns, f"FROM {update.table} {text}\n{lock_clause}", own) for text, own in parts]

    def send_changed(self, update: Update, table: Table, kept: Mapping[str, str], restriction: str = "") -> Any:
        """Leaves each column of `kept` unchanged in the rows that meet its condition."""
        is_format = self.connection.placeholder == "%s" and None not in self.parameter_sets
        percent = "%%" if is_format else "%"
        conditions = {table.quoted[column]: text.replace("%", percent) for column, text in kept.items()}
        return self.send(self.statement.changed(update, conditions, restriction.replace("%", percent)))


class CountedCursor:
    """A driver's cursor whose rows have been fetched, perhaps with another count. Frameworks take a count of 0 for a missing row."""

    def __init__(self, plain: Any, rowcount: "int | None" = None) -> None:
        self.plain, self.rows = plain, iter(plain.fetchall() if plain.description else ())
        self.rowcount = plain.rowcount if rowcount is None else rowcount

    def __iter__(self) -> Iterator[Any]:
        return self.rows

    def fetchone(self) -> Any:
        return next(self.rows, None)

    def fetchmany(self, size: int = 1) -> list[Any]:
        return list(islice(self.rows, size))

    def fetchall(self) -> list[Any]:
        return list(self.rows)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.plain, name)


def plain_cursor(holder: Any) -> Any:
    return holder.cursor.plain if isinstance(holder.cursor, CountedCursor) else holder.cursor


class Guard(ABC):
    """Every statement of the migration passes through it, on any connection. It knows the columns that `mod.rs` has listed."""

    def __init__(self, own: Connection, *, is_atomic: bool) -> None:
        self.own = own
        # By table, the columns that the framework sets to the current time. A client's value there is an older one.
        self.timestamps: dict[str, set[str]] = {}
        self.catalog = Catalog(own)
        self.tables: dict[str, Table] = {}
        # By table, the values that the job has written itself.
        self.written: dict[str, Rows] = defaultdict(lambda: defaultdict(dict))
        self.repeats: Counter[int] = Counter()
        self.listed: dict[str, set[str]] = defaultdict(set)
        for table, _, column in (line.rpartition(".") for line in read_lines("columns")):
            self.listed[bare(table)].add(bare(column))
        # A transaction that has only read could not write once a client has.
        if own.is_sqlite and is_atomic:
            own.run("lock", f'"{min(self.catalog.tables)}"')
        listeners.append(lambda sql: self.note_direct(Statement(sql, is_mysql=own.is_mysql)))

    @unreported()
    def execute(self, write: Write, holder: Any) -> Any:
        """The framework fetches the result from `holder.cursor`."""
        plain = holder.cursor = plain_cursor(holder)
        if not write.connection.is_supported:
            return write.send(write.statement.text)

        # Until the rows of an UPDATE have been fetched, SQLite refuses savepoints and commits.
        def send_and_fetch(text: str) -> Any:
            holder.cursor = plain
            write.send(text)
            holder.cursor = CountedCursor(plain)
            return holder.cursor

        update = write.statement.update()
        return self.pass_on(write._replace(send=send_and_fetch) if update and update.returned else write, holder)

    @abstractmethod
    def pass_on(self, write: Write, holder: Any, /) -> Any:
        """Sends the statement, perhaps changed, or ends the run."""

    @abstractmethod
    def note_direct(self, statement: Statement) -> None:
        """Ends the run unless the statement may bypass the framework."""

    def table(self, connection: Connection, name: str) -> Table:
        if name not in self.tables:
            self.tables[name] = Table(connection, name)
        return self.tables[name]

    def is_endless(self, statement: Statement, keys: Sequence[str]) -> bool:
        """Counts a statement whose write to these rows is left out."""
        identity = hash((re.sub(r"'[^']*'|\d+", "", statement.text), *sorted(keys)))
        self.repeats[identity] += bool(keys)
        return self.repeats[identity] > REPEATS_MAX


class CatchUp(Guard):
    """Lets the migration fill the NULLs of the listed columns, and write nothing else."""

    def note_direct(self, statement: Statement) -> None:
        if statement.may_insert():
            end_run("no_catch_up", "inserts rows")
        if self.catalog.calls_writer(statement):
            end_run("no_catch_up", "calls a stored routine")
        for table in statement.overwritten()[0] & self.catalog.relations:
            end_run("no_catch_up", f"writes {table} in another way than by a plain UPDATE with a key")

    def pass_on(self, write: Write, holder: Any) -> Any:
        statement, update = write.statement, write.statement.update()
        table = update and self.table(write.connection, update.table)
        if not update or not table or not table.key or self.catalog.calls_writer(statement):
            self.note_direct(statement)
            return write.send(statement.text)

        columns, written = sorted(self.listed[bare(update.table)].intersection(update.values)), self.written[table.name]
        rows = [item for rows in write.matching(update, table, columns, "") for item in rows.items()]
        if self.is_endless(statement, [key for key, _ in rows]):
            end_run("no_catch_up", f"loops until it has changed other values of {bare(update.table)}")
        # Code that expects an empty column may compute a value that another row has. The other rows still get theirs.
        with write.connection.skipping_violation():
            self.fill(write, update, table, columns, [key for key, row in rows if key in written or digest(None) in row.values()])
        cursor = plain_cursor(holder)
        # Django inserts a row if its UPDATE returns none.
        if update.returned:
            cursor.execute(f"SELECT {update.returned} FROM {update.table} WHERE {' OR '.join(dict(rows)) or '1 = 0'}")
        holder.cursor = CountedCursor(cursor, len(rows))
        return holder.cursor

    def fill(self, write: Write, update: Update, table: Table, columns: list[str], keys: list[str]) -> None:
        """The migration may also replace its own values, such as a placeholder."""
        connection, written = write.connection, self.written[table.name]
        before = table.look_up(connection, columns, keys, connection.lock_clause)
        own = {column: {key for key, row in before.items() if row[column] == written[key].get(column)} for column in columns}
        is_open = {column: " OR ".join([f"{table.quoted[column]} IS NULL", *own[column]]) for column in columns}
        kept = {column: f"NOT ({is_open.get(column, '1 = 0')})" for column in update.values}
        write.send_changed(update, table, kept, " OR ".join(is_open.values()) or "1 = 0")
        for key, row in table.look_up(connection, columns, before).items():
            written[key] |= {column: row[column] for column in columns if key in own[column] or before[key][column] == digest(None)}


class Comparison(Guard):
    """Compares the values that a statement replaces with those at the job's start. The listed columns need no comparison."""

    def __init__(self, own: Connection, connect: Callable[[], Connection], *, is_atomic: bool) -> None:
        super().__init__(own, is_atomic=is_atomic)
        self.snapshot: Connection | None = None
        with suppress(Exception):
            self.snapshot = own.snapshot(connect)
        self.has_inserted = False

        self.locked = read_lines("locked") if is_atomic else []
        if self.locked:
            own.run("begin_locked")
        if is_atomic:
            own.run("begin")
        for table in sorted(self.locked):
            own.run("lock", table)
        self.first_transaction = own.transaction_mark() if is_atomic else None
        self.can_start_over = is_atomic

    def is_in_first_transaction(self) -> bool:
        return bool(self.first_transaction) and self.own.transaction_mark() == self.first_transaction

    def give_up(self, connection: Connection, table: Table, reason: str, column: str) -> NoReturn:
        """Starts the job again with a lock on the table, if a rollback undoes all its writes."""
        is_lockable = connection.driver is self.own.driver and bare(table.name) not in self.catalog.without_transactions
        if is_lockable and self.can_start_over and self.is_in_first_transaction():
            end_run("locked", "\n".join([*self.locked, table.name]))
        end_run(reason, f"{bare(table.name)}.{column}")

    def note(self, statement: Statement, *, is_own: bool) -> None:
        if self.catalog.hides_write(statement):
            end_run("unchecked", "rows in a stored routine")
        # A name may now mean another table.
        if statement.has(r"^\s*use\b|\b(search_path|set_config)\b"):
            self.tables.clear()
        inserts = statement.may_insert() or self.catalog.calls_writer(statement)
        self.has_inserted |= inserts
        if (inserts or statement.overwritten()[0]) and (not is_own or self.catalog.without_transactions):
            self.can_start_over = False

    def note_direct(self, statement: Statement) -> None:
        tables, columns = statement.overwritten()
        for table in tables & self.catalog.relations:
            for column in columns - self.listed[table]:
                end_run("unchecked", f"{table}.{column}")
        self.note(statement, is_own=False)

    def pass_on(self, write: Write, _holder: Any) -> Any:
        connection, statement = write.connection, write.statement
        (names, written), checked = statement.overwritten(), None
        for name in names & self.catalog.relations:
            table = self.table(connection, statement.spelling(name))
            # A row with a new key looks like a new row.
            self.has_inserted |= not written.isdisjoint(map(bare, table.key))
            columns = set(table.quoted or written) if ALL_COLUMNS in written else written - self.timestamps.get(name, set())
            columns = columns - self.listed[name] - statement.independent_of_reads()
            if not columns or ((connection.is_sqlite or table.name in self.locked) and self.is_in_first_transaction()):
                continue
            update = statement.update()
            if not update or not self.snapshot or not table.key or not columns.issubset(table.quoted):
                self.give_up(connection, table, "unchecked", min(columns))
            checked = self.snapshot, update, table, sorted(columns)

        self.note(statement, is_own=connection.driver is self.own.driver)
        if not checked:
            return write.send(statement.text)
        with connection.transaction():
            return self.send_checked(write, *checked)

    def send_checked(self, write: Write, snapshot: Connection, update: Update, table: Table, columns: list[str]) -> Any:
        """Ending the run rolls the write back."""
        connection, written = write.connection, self.written[table.name]
        if connection.is_sqlite:
            connection.run("lock", update.table)
        before = {key: row for rows in write.matching(update, table, columns, connection.lock_clause) for key, row in rows.items()}
        expected = {key: row | written.get(key, {}) for key, row in table.look_up(snapshot, columns, before).items()}

        # A client's new row counts as written after the job. Another connection may lead to another database.
        is_of_clients = update.values and not self.has_inserted and connection.driver is self.own.driver
        late = [key for key in before if key not in expected] if is_of_clients else []
        if self.is_endless(write.statement, late):
            self.give_up(connection, table, "conflict", columns[0])
        kept = {(key, column) for key in late for column in columns}
        changed = {(key, column) for key in before for column in columns if expected.get(key, {}).get(column) != before[key][column]}

        def send() -> Any:
            keys = {column: " OR ".join(key for key, own in kept if own == column) for column in columns}
            return write.send_changed(update, table, {column: condition for column, condition in keys.items() if condition})

        if changed - kept:
            connection.send("SAVEPOINT lockstep_write")
        result, after = send(), table.look_up(connection, columns, before)
        lost = {(key, column) for key, column in changed - kept if after.get(key, {}).get(column) != before[key][column]}
        for key, column in sorted(lost):
            if key not in after or key not in expected or after[key][column] != expected[key][column]:
                self.give_up(connection, table, "conflict", column)
        # Django's `save` writes every column, even those that the migration has not changed.
        if lost:
            connection.send("ROLLBACK TO SAVEPOINT lockstep_write")
            kept |= lost
            result, after = send(), table.look_up(connection, columns, before)

        for key, row in after.items():
            for column in (column for column in columns if (key, column) not in changed and row[column] != before[key][column]):
                written[key][column] = row[column]
        return result


@unreported()
def start_guard(own: Connection, connect: Callable[[], Connection], *, is_atomic: bool) -> "Guard | None":
    """`connect` opens another connection to the same database."""
    mode = os.environ["LOCKSTEP_JOB_GUARD"]
    if mode == "off" or not own.is_supported:
        return None
    return CatchUp(own, is_atomic=is_atomic) if mode == "catch_up" else Comparison(own, connect, is_atomic=is_atomic)
