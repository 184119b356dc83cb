"""Calls to the cluster: which agent to ask, and when to ask again."""

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, TypeVar

import grpc
from google.protobuf.message import Message
from google.rpc.error_details_pb2 import ErrorInfo
from google.rpc.status_pb2 import Status

from ._channels import channels
from ._clock import backoff, now
from ._errors import CallError
from ._options import Options
from ._tls import Endpoint, fetch_authority
from .v1 import session_pb2 as v1

CALL_SECONDS = 5
RETRY_SECONDS = 30

_RETRYABLE = {"UNAVAILABLE", "RESOURCE_EXHAUSTED", "DEADLINE_EXCEEDED", "CANCELLED", "UNKNOWN", "ABORTED", "INTERNAL"}

Response = TypeVar("Response", bound=Message)


class Agents:
    def __init__(self, options: Options, service: str = "SessionService") -> None:
        self._service = f"/lockstep.v1.{service}/"
        secret, _, fingerprint = options.token.strip().partition(".")
        self._metadata = (("authorization", f"Bearer {secret}"),)
        self._fingerprint = fingerprint.lower()
        self._authority = Path(options.ca_file).read_bytes() if options.ca_file and not fingerprint else None
        self._endpoints = [Endpoint.parse(text.strip()) for text in options.endpoints]
        self._preferred = 0
        for endpoint in self._endpoints:
            if endpoint.is_encrypted and not (fingerprint or self._authority):
                raise ValueError(f"cannot verify {endpoint.address}: use the whole token, or set ca_file")

    def attempt(self, method: str, request: Message, response: type[Response], timeout: float) -> Response:
        """Asks one agent. After a failure, the next attempt asks another."""
        with self._channel(method, timeout) as channel:
            call: Any = channel.unary_unary(self._service + method)
            return response.FromString(call(request.SerializeToString(), timeout, self._metadata))

    def call(
        self, method: str, request: Message, response: type[Response], give_up_at: float, timeout: float = CALL_SECONDS
    ) -> Response:
        """Repeats a request until it succeeds, is refused, or time is up."""
        pauses = backoff()
        while True:
            try:
                return self.attempt(method, request, response, timeout)
            except CallError as error:
                if not error.retryable or now() >= give_up_at:
                    raise
            time.sleep(next(pauses))

    def watch(
        self,
        request: v1.WatchSessionRequest,
        started: Callable[[Callable[[], object]], None],
        received: Callable[[v1.Announcement], None],
    ) -> None:
        """Reads one stream to its end. `started` gets a function that cancels it."""
        with self._channel("WatchSession", CALL_SECONDS) as channel:
            call: Any = channel.unary_stream(self._service + "WatchSession")
            stream = call(request.SerializeToString(), metadata=self._metadata)
            with channels.interrupted_by_fork(stream.cancel):
                started(stream.cancel)
                for message in stream:
                    received(v1.WatchSessionResponse.FromString(message).announcement)

    @contextmanager
    def _channel(self, method: str, timeout: float) -> Iterator[grpc.Channel]:
        index = self._preferred
        endpoint = self._endpoints[index]
        try:
            if endpoint.is_encrypted and self._authority is None:
                self._authority = fetch_authority(endpoint, self._fingerprint, timeout)
            with channels.use(endpoint.address, self._authority if endpoint.is_encrypted else None) as channel:
                yield channel
        # gRPC raises ValueError when a fork has just closed the channel.
        except (grpc.RpcError, OSError, ValueError) as error:
            # Another thread may have moved on already; moving again would skip an agent.
            if self._preferred == index:
                self._preferred = (index + 1) % len(self._endpoints)
            raise _translate(f"{method} failed at {endpoint.address}", error) from None


def _translate(what: str, error: Any) -> CallError:
    if not isinstance(error, grpc.RpcError):
        return CallError(f"{what}: {error}")
    trailers: Any = error.trailing_metadata() or ()
    status = Status.FromString(dict(trailers).get("grpc-status-details-bin", b""))
    info = ErrorInfo()
    is_described = any(detail.Unpack(info) and info.domain == "lockstep" for detail in status.details)
    reason = info.reason if is_described else ""
    return CallError(f"{what}: {error.details()}", reason, error.code().name in _RETRYABLE)
