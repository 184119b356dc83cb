"""Reads a folder of migrations for an agent, which knows the layouts."""

import codecs
from collections.abc import Iterator
from pathlib import Path

from .v1.upgrade_pb2 import MigrationFile

# One more than any layout has, so that the agent can name what lies deeper.
_DEPTH_MAX = 3

_ENCODINGS: dict[bytes, str] = {codecs.BOM_UTF16_LE: "UTF-16LE", codecs.BOM_UTF16_BE: "UTF-16BE"}


def read_migrations(folder: Path) -> list[MigrationFile]:
    root = folder.resolve(strict=True)
    return list(_files(root, root))


def _files(root: Path, folder: Path) -> Iterator[MigrationFile]:
    for path in sorted(folder.iterdir()):
        if path.name.startswith("."):
            continue
        target, inside = path.resolve(strict=True), path.relative_to(root)
        # A pull request can add links, and an error may quote the file.
        if not target.is_relative_to(root) or (not target.is_dir() and target.suffix != path.suffix):
            raise ValueError(f"{path} is a link that leads out of the folder, or to another kind of file")
        if target.is_dir() and len(inside.parts) < _DEPTH_MAX:
            yield from _files(root, path)
        else:
            is_text = path.name.lower().endswith((".sql", ".toml", ".sql.conf", "_journal.json"))
            yield MigrationFile(path=inside.as_posix(), text=_text(path) if is_text else "")


def _text(path: Path) -> str:
    """With its line endings and byte order mark: the cluster keeps a hash of it."""
    content = path.read_bytes()
    encoding = _ENCODINGS.get(content[:2], "UTF-8")
    try:
        return content.decode(encoding)
    except UnicodeDecodeError as error:
        raise ValueError(f"{path} is not {encoding} text at byte {error.start}; save it as UTF-8") from None
