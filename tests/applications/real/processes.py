"""Runs commands and servers, and waits for conditions."""

import os
import shlex
import socket
import subprocess
import sys
import time

DEADLINE_SECONDS = 300
STARTED = time.monotonic()
# The caller's settings must not point a command at another cluster or database.
INHERITED = {name: value for name, value in os.environ.items() if not name.startswith(("LOCKSTEP_", "PG", "DATABASE_"))}


def say(text):
    print(f"[{time.monotonic() - STARTED:5.1f} s] {text}", file=sys.stderr, flush=True)


def run(*command, exit_codes=(0,), **options):
    words = [str(word) for word in command]
    ended = subprocess.run(
        words, env=INHERITED, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=3 * DEADLINE_SECONDS, check=False, **options
    )
    assert ended.returncode in exit_codes, f"a command exited with {ended.returncode}\n{shlex.join(words)}\n{ended.stdout[-8000:]}{ended.stderr}"
    return ended


def wait(what, condition):
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not condition():
        assert time.monotonic() < deadline, f"timed out: {what}"
        time.sleep(0.5)


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Server:
    """A process that listens on a port of 127.0.0.1."""

    def __init__(self, command, port, log, **options):
        assert not is_listening(port), f"port {port} is in use: set APPLICATIONS_FIRST_PORT"
        self.port, self.log = port, log
        with log.open("a") as output:
            self.process = subprocess.Popen(command, env=INHERITED, stdin=subprocess.DEVNULL, stdout=output, stderr=output, **options)

    def is_ready(self):
        assert self.process.poll() is None, f"a server exited with {self.process.returncode}: see {self.log.name}"
        return is_listening(self.port)

    def stop(self):
        self.process.terminate()
        try:
            self.process.wait(60)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
