"""Reports the statements that reach a driver without passing through the guard."""

import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache, partial, wraps
from typing import Any

# The methods that take SQL, or the name of a procedure or a table. Each text completes that argument to a statement.
METHODS = {"callproc": "CALL ", "copy_from": "INSERT INTO "} | dict.fromkeys(
    ("execute", "executemany", "query", "prepare", "stream", "copy", "copy_expert", "fetch", "fetchrow", "fetchval"), ""
)
listeners: list[Callable[[str], None]] = []
current_thread = threading.local()


@contextmanager
def unreported() -> Iterator[None]:
    before, current_thread.is_guarded = getattr(current_thread, "is_guarded", False), True
    try:
        yield
    finally:
        current_thread.is_guarded = before


def report(sql: Any, cursor: Any = None, prefix: str = "") -> None:
    for listener in [] if getattr(current_thread, "is_guarded", False) else listeners:
        text = sql.as_string(cursor) if hasattr(sql, "as_string") else sql
        listener(prefix + (text.decode(errors="replace") if isinstance(text, (bytes, bytearray)) else str(text)))


def watch_class(owner: type) -> type:
    def watched(method: Callable[..., Any], prefix: str) -> Callable[..., Any]:
        @wraps(method)
        def call(self: Any, *arguments: Any, **options: Any) -> Any:
            report(arguments[0] if arguments else options.get("query", options.get("sql")), self, prefix)
            return method(self, *arguments, **options)

        return call

    for name, prefix in METHODS.items():
        if hasattr(owner, name):
            setattr(owner, name, watched(getattr(owner, name), prefix))
    return owner


def watch_classes(names: list[str], module: Any) -> None:
    for name in names:
        watch_class(getattr(module, name))


def watch_psycopg2(module: Any) -> None:
    """Its classes are written in C, so only subclasses can be patched."""
    connect = module._connect
    subclass: Callable[[Any], type] = cache(lambda base: watch_class(type(base.__name__, (base,), {})))

    def connect_and_watch(dsn: str, connection_factory: Any = None, **options: Any) -> Any:
        base = connection_factory or module.extensions.connection

        def cursor(self: Any, name: Any = None, cursor_factory: Any = None, *rest: Any, **named: Any) -> Any:
            return base.cursor(self, name, *rest, cursor_factory=subclass(cursor_factory or type(base.cursor(self))), **named)

        return connect(dsn, connection_factory=type(base.__name__, (base,), {"cursor": cursor}), **options)

    module._connect = connect_and_watch


def watch_sqlite(module: Any) -> None:
    connect = module.connect

    def connect_and_watch(*arguments: Any, **options: Any) -> Any:
        connection = connect(*arguments, **options)
        # aiosqlite sends even guarded statements from another thread.
        if not sys._getframe(1).f_globals.get("__name__", "").startswith("aiosqlite"):
            connection.set_trace_callback(report)
        return connection

    module.connect = connect_and_watch


# For each module, the function that patches it.
DRIVERS: dict[str, Callable[[Any], None]] = {
    "psycopg": partial(watch_classes, ["Cursor", "ServerCursor", "AsyncCursor", "AsyncServerCursor"]),
    "psycopg2": watch_psycopg2,
    "pymysql.connections": partial(watch_classes, ["Connection"]),
    "MySQLdb.connections": partial(watch_classes, ["Connection"]),
    "asyncpg.connection": partial(watch_classes, ["Connection"]),
    "sqlite3.dbapi2": watch_sqlite,
}
