"""The process's gRPC channels.

A child cannot use gRPC if the parent was using it during the fork. So all channels are closed before a fork, and
opened again on demand. Leases do not depend on connections, and are not affected.
"""

import os
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager

import grpc

# How long a fork waits for calls to finish before it cancels them; otherwise frequent forks would starve renewals.
_GRACE_SECONDS = 1

_SETTINGS = [
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 5_000),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1_000),
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_http_proxy", 0),
    ("grpc.max_receive_message_length", 16 * 1024 * 1024),
]
# Agents are recognised by their authority, not by their host. Every agent's certificate has this name.
_ANY_AGENT = ("grpc.ssl_target_name_override", "localhost")


class _Channels:
    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self._changed = threading.Condition()
        self._open: dict[tuple[str, bytes | None], grpc.Channel] = {}
        self._users = 0
        self._forks = 0
        self._interrupts: list[Callable[[], object]] = []

    @contextmanager
    def use(self, address: str, authority: bytes | None) -> Iterator[grpc.Channel]:
        """A channel, encrypted if an authority's certificate is given. Forks wait until the block ends."""
        key = (address, authority)
        with self._changed:
            self._changed.wait_for(lambda: not self._forks)
            if key not in self._open:
                self._open[key] = _connect(address, authority)
            channel = self._open[key]
            self._users += 1
        try:
            yield channel
        finally:
            with self._changed:
                self._users -= 1
                self._changed.notify_all()

    @contextmanager
    def interrupted_by_fork(self, interrupt: Callable[[], object]) -> Iterator[None]:
        """For streams, which do not end by themselves."""
        with self._changed:
            self._interrupts.append(interrupt)
            if self._forks:
                interrupt()
        try:
            yield
        finally:
            with self._changed:
                self._interrupts.remove(interrupt)

    def before_fork(self) -> None:
        with self._changed:
            self._forks += 1
            for interrupt in self._interrupts:
                interrupt()
            self._changed.wait_for(lambda: not self._users, _GRACE_SECONDS)
            while self._open:
                self._open.popitem()[1].close()
            self._changed.wait_for(lambda: not self._users)

    def after_fork(self) -> None:
        with self._changed:
            self._forks -= 1
            self._changed.notify_all()


def _connect(address: str, authority: bytes | None) -> grpc.Channel:
    if authority is None:
        return grpc.insecure_channel(address, _SETTINGS)
    return grpc.secure_channel(address, grpc.ssl_channel_credentials(authority), [*_SETTINGS, _ANY_AGENT])


channels = _Channels()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(
        before=channels.before_fork, after_in_parent=channels.after_fork, after_in_child=channels.reset
    )
