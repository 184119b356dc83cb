"""Generates the protocol's messages when the package is built."""

from pathlib import Path

from grpc_tools import protoc
from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class GenerateMessages(BuildHookInterface):
    def initialize(self, version, build_data):
        source = Path(self.root, "src")
        if Path(self.root, "PKG-INFO").exists():
            return  # A source distribution already contains them.
        proto = Path(self.root, "../../proto").resolve()
        files = [path.relative_to(proto).as_posix() for path in proto.glob("lockstep/v1/*.proto")]
        if protoc.main(["protoc", f"-I{proto}", f"--python_out={source}", f"--pyi_out={source}", *files]) != 0:
            raise RuntimeError(f"cannot generate messages from {proto}: build in a clone of the repository")
        (source / "lockstep/v1/__init__.py").touch()
