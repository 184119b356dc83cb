"""Patches modules as they are imported. The fence of a throwaway database and the runner of a job share it."""

import sys
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import module_from_spec
from pathlib import Path
from types import ModuleType
from typing import Any

Patch = Callable[[Any], None]


class Patcher:
    def __init__(self) -> None:
        self.patches: dict[str, list[Patch]] = {}

    def find_spec(self, name: str, path: "Sequence[str] | None", _target: object = None) -> "ModuleSpec | None":
        spec = PathFinder.find_spec(name, path) if name in self.patches else None
        if spec is None or spec.loader is None:
            return None
        load = spec.loader.exec_module

        def load_and_patch(module: ModuleType) -> None:
            load(module)
            for patch in self.patches[name]:
                patch(module)

        vars(spec.loader)["exec_module"] = load_and_patch
        return spec


PATCHER = Patcher()
sys.meta_path.insert(0, PATCHER)


def patch_on_import(patches: dict[str, Patch]) -> None:
    for name, patch in patches.items():
        PATCHER.patches.setdefault(name, []).append(patch)


def load_next_sitecustomize(folder: Path) -> None:
    """The `sitecustomize` in this folder hides those that come later on the path."""
    position = max(at for at, path in enumerate(sys.path) if Path(path).resolve() == folder)
    spec = PathFinder.find_spec("sitecustomize", sys.path[position + 1 :])
    if spec is not None and spec.loader is not None:
        spec.loader.exec_module(module_from_spec(spec))
