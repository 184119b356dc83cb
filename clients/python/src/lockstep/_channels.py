"""The process's gRPC channels.

A child cannot use gRPC if the parent was using it during the fork. So all channels are closed before a fork, and
opened again on demand. Leases do not depend on connections, and are not affected.
"""

import os
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import grpc

# How long a fork waits for calls to finish before it cancels them; otherwise frequent forks would starve renewals.
_GRACE_SECONDS = 1

# How long it then waits for gRPC's threads. They stay if the application uses gRPC itself.
_SHUTDOWN_SECONDS = 0.5
_GRPC_THREADS = (b"event_engine", b"grpc_", b"lifeguard")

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
            was_connected = bool(self._open)
            while self._open:
                self._open.popitem()[1].close()
            self._changed.wait_for(lambda: not self._users)
            if was_connected:
                _await_shutdown()

    def after_fork(self) -> None:
        with self._changed:
            self._forks -= 1
            self._changed.notify_all()


def _await_shutdown() -> None:
    """gRPC shuts down in the background after its last channel closes. A child would inherit the locks it holds."""
    give_up_at, quiet_looks = time.monotonic() + _SHUTDOWN_SECONDS, 0
    # One look can miss a thread that another has just started.
    while quiet_looks < 2 and time.monotonic() < give_up_at:
        time.sleep(0.005)
        quiet_looks = 0 if _has_grpc_threads() else quiet_looks + 1


def _has_grpc_threads() -> bool:
    """Only Linux tells."""
    try:
        return any(name.read_bytes().startswith(_GRPC_THREADS) for name in Path("/proc/self/task").glob("*/comm"))
    except OSError:
        return True  # A thread has just ended, so look again.


def _connect(address: str, authority: bytes | None) -> grpc.Channel:
    if authority is None:
        return grpc.insecure_channel(address, _SETTINGS)
    return grpc.secure_channel(address, grpc.ssl_channel_credentials(authority), [*_SETTINGS, _ANY_AGENT])


channels = _Channels()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(
        before=channels.before_fork, after_in_parent=channels.after_fork, after_in_child=channels.reset
    )
