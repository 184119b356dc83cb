"""Refuses the connections of Django and SQLAlchemy to any database but the throwaway one. See `fence.rs`."""

import os
from collections.abc import Mapping
from importlib import import_module
from pathlib import Path
from typing import Any

from lockstep_imports import load_next_sitecustomize, patch_on_import

FOLDER = Path(__file__).resolve().parent
DATABASE = os.environ.get("LOCKSTEP_CAPTURE_DATABASE", "")


def is_throwaway(name: str) -> bool:
    path = name.removeprefix("file:").split("?")[0]
    return path == ":memory:" or os.path.realpath(path) == os.path.realpath(DATABASE)


def check(parameters: Mapping[str, Any], *, is_postgres: bool, alias: str = "") -> None:
    names = [str(parameters[key]) for key in ("service", "dbname", "database", "db") if parameters.get(key)]
    # Without a name, PostgreSQL's drivers read this variable.
    for name in names or [os.environ.get("PGDATABASE", "") if is_postgres else ""]:
        if not is_throwaway(name):
            (FOLDER / "refused").write_text(f'"{name}"' + (f" (alias {alias})" if alias else ""), encoding="utf-8")
            raise ConnectionRefusedError(f"{name} is not Lockstep's throwaway database")


def fence_django(module: Any) -> None:
    connect = module.BaseDatabaseWrapper.connect

    def check_and_connect(self: Any) -> Any:
        parameters = {"database": self.settings_dict["NAME"], **self.settings_dict["OPTIONS"]}
        check(parameters, is_postgres=self.vendor == "postgresql", alias=self.alias)
        return connect(self)

    module.BaseDatabaseWrapper.connect = check_and_connect
    (FOLDER / "installed").touch()


def fence_sqlalchemy(module: Any) -> None:
    def check_parameters(dialect: Any, _record: Any, arguments: list[Any], parameters: dict[str, Any]) -> None:
        check({"database": arguments[0]} if dialect.name == "sqlite" else parameters, is_postgres=dialect.name == "postgresql")

    module.event.listen(module.engine.Engine, "do_connect", check_parameters)
    (FOLDER / "installed").touch()


patch_on_import({"django.db.backends.base.base": fence_django, "sqlalchemy": fence_sqlalchemy})
if (FOLDER / "log").exists():
    import_module("lockstep_sqlite_log")
load_next_sitecustomize(FOLDER)
