"""Prints the public items of the package, one fact a line, for `tests/released/interfaces/python.txt`."""

from collections.abc import Iterator
from pathlib import Path

import griffe
from griffe import ParameterKind

# Generated from the protocol, and called by a session only.
INTERNAL = {"lockstep.v1", "lockstep.Guard.__init__"}


def alternatives(annotation: str | griffe.Expr | None) -> list[str]:
    """The members of a union, so that a further one is an addition."""
    match annotation:
        case None:
            return []
        case griffe.ExprBinOp(left=left, operator="|", right=right):
            return alternatives(left) + alternatives(right)
        case griffe.ExprSubscript(left=left, slice=griffe.ExprTuple(elements=values)) if str(left) == "Literal":
            return [str(value) for value in values]
        case griffe.ExprName(name=name, parent=griffe.Object() as scope) if name in scope.module.members:
            # A type alias in the same module stands for its value.
            alias = scope.module.members[name]
            return alternatives(alias.value) if isinstance(alias, griffe.Attribute) else [name]
        case _:
            return [str(annotation)]


def function_facts(path: str, function: griffe.Function) -> Iterator[str]:
    yield f"{path} {'async ' if 'async' in function.labels else ''}function returns {function.returns}"
    parameters = (parameter for parameter in function.parameters if parameter.name not in ("self", "cls"))
    for position, parameter in enumerate(parameters, 1):
        subject = f"{path} parameter {parameter.name}"
        yield from (f"{subject}: {member}" for member in alternatives(parameter.annotation))
        if parameter.kind is not ParameterKind.positional_only:
            yield subject
        if parameter.kind is not ParameterKind.keyword_only:
            yield f"{subject} at position {position}"
        if parameter.required:
            yield f"{path} ! requires {parameter.name}"
        elif isinstance(parameter.default, str):  # A literal, not the name of a private constant.
            yield f"{subject} = {parameter.default}"


def facts(path: str, item: griffe.Object) -> Iterator[str]:
    match item:
        case griffe.Function():
            yield from function_facts(path, item)
        case griffe.Attribute():
            yield f"{path} attribute"
            yield from (f"{path} attribute: {member}" for member in alternatives(item.annotation))
            # A member of an enum.
            if item.name.isupper():
                yield f"{path} = {item.value}"
        case griffe.Class():
            yield f"{path} class"
            yield from (f"{path} extends {base}" for base in item.bases)
        case _:
            yield f"{path} {item.kind.value}"

    if item.is_module or item.is_class:
        for name, member in item.members.items():
            is_public = member.is_public and name not in ("__all__", "__post_init__")
            if is_public and f"{path}.{name}" not in INTERNAL:
                yield from facts(f"{path}.{name}", member.final_target if isinstance(member, griffe.Alias) else member)


if __name__ == "__main__":
    package = griffe.load("lockstep", search_paths=[Path(__file__).parent.parent / "src"], allow_inspection=False)
    assert isinstance(package, griffe.Module)
    print("\n".join(facts("lockstep", package)))
