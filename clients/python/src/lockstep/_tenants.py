"""Tenants, for the code that signs customers up."""

import os
from collections.abc import Sequence

from ._agents import RETRY_SECONDS, Agents
from ._clock import now
from ._options import Options
from .v1 import cluster_pb2

# For copying the template, and for the node to catch up.
_CREATION_SECONDS = 300


class Tenants:
    """Creates tenants. The token needs the role operator. Failed calls raise `CallError`."""

    def __init__(self, *, endpoints: Sequence[str], token: str, ca_file: str | os.PathLike[str] | None = None) -> None:
        options = Options(endpoints=endpoints, token=token, app="tenants", ca_file=ca_file)
        self._agents = Agents(options, "ClusterService")

    def create(self, name: str, *, template: str = "") -> bool:
        """Returns once the tenant's node is active: False if its database already existed. Safe to repeat."""
        request, response = cluster_pb2.CreateNodeRequest(name=name, template=template), cluster_pb2.CreateNodeResponse
        return self._agents.call("CreateNode", request, response, now() + RETRY_SECONDS, _CREATION_SECONDS).is_new
