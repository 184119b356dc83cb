"""Takes an application through its releases, as the pipeline of docs/ship/releases.md does.

`../tests/applications.rs` starts the cluster and sets the environment. Each release is a process that serves requests on all shards
and prints one line for each: `ok`, or the error. It ends when its input is closed.

With IGNORE_OLD_RELEASE=1 the story makes Lockstep overlook the old release. It must then fail, with failed requests.
"""

import json
import os
import subprocess
import tempfile
import threading
import time
from abc import ABC, abstractmethod
from functools import partial
from pathlib import Path

SHARDS = os.environ["SHARDS"].splitlines()
PASSWORD = "not-a-secret"
DEADLINE_SECONDS = 300
STARTED = time.monotonic()


def say(text):
    print(f"[{time.monotonic() - STARTED:5.1f} s] {text}", flush=True)


def run(*command, **options):
    """Returns the output of a command that must succeed."""
    command = [str(word) for word in command]
    ended = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=3 * DEADLINE_SECONDS, **options)
    assert ended.returncode == 0, f"{' '.join(command)} exited with {ended.returncode}:\n{ended.stdout}{ended.stderr}"
    return ended.stdout


def lockstep(*arguments):
    return run(os.environ["LOCKSTEP_PROGRAM"], "--timeout", f"{DEADLINE_SECONDS}s", *arguments)


def is_blocked(change, blocker, phase):
    """True when the change waits for this blocker, at a step whose phase starts with `phase`."""
    shown = json.loads(lockstep("change", "show", change, "--output", "json"))
    contracts = [step for step in shown["steps"] if step["step"]["phase"] == "contract"]
    assert all(step["status"]["kind"] != "settled" for step in contracts), f"{change} did not wait for {blocker}"
    gate = shown.get("gate")
    if not gate or not shown["steps"][gate["step"]]["step"]["phase"].startswith(phase):
        return False
    return any(one["name"] == blocker for one in gate["blockers"])


class Application(ABC):
    """What differs between the stories."""

    #: The changes that each release brings, by its version.
    releases: dict[str, list[str]]
    #: Changes without a Contract step.
    additions: tuple[str, ...] = ()
    #: The host, port and database of each shard.
    shards: list[dict]

    @abstractmethod
    def create_user(self, user):
        """Creates a database user that can only read and write rows."""

    @abstractmethod
    def sql(self, version, change):
        """Returns the migration file of a change."""

    @abstractmethod
    def command(self, version):
        """Returns the command that runs a release."""

    @abstractmethod
    def check_schema(self):
        """Checks the schema of every shard after the last change."""

    def before_switch(self):
        """Runs while the first two releases serve requests."""

    def after_switch(self):
        """Runs once the first release has stopped, before it is retired."""

    def environment(self, version):
        databases = [{**shard, "user": f"shop_{version}", "password": PASSWORD} for shard in self.shards]
        return {**os.environ, "DATABASES": json.dumps(databases)}


class Release:
    """A running release, and the count of its requests."""

    def __init__(self, application, version):
        self.version, self.served, self.failures = version, 0, []
        command, environment = application.command(version), application.environment(version)
        self.process = subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.reader = threading.Thread(target=self.count, daemon=True)
        self.reader.start()

    def count(self):
        for line in self.process.stdout:
            if line == "ok\n":
                self.served += 1
            else:
                self.failures.append(line.strip())

    def check(self):
        assert not self.failures, f"{len(self.failures)} requests of shop {self.version} failed, first: {self.failures[0]}"
        ended = self.process.poll() is not None and not self.process.stdin.closed
        assert not ended, f"shop {self.version} exited with {self.process.returncode}"

    def stop(self):
        self.check()
        self.process.stdin.close()
        assert self.process.wait(DEADLINE_SECONDS) == 0, f"shop {self.version} exited with {self.process.returncode}"
        self.reader.join()
        self.check()
        say(f"shop {self.version} served {self.served} requests, and none failed")


class Story:
    def __init__(self, application, migrations):
        self.application, self.migrations, self.releases = application, migrations, []

    def play(self):
        first, *later = self.application.releases
        old = self.deploy(first)
        lockstep("release", "deployed", "shop", first)
        for version in later:
            new = self.deploy(version)
            self.replace(old, new)
            old = new
        old.stop()
        self.application.check_schema()

    def deploy(self, version):
        self.application.create_user(f"shop_{version}")
        for change in self.application.releases[version]:
            (self.migrations / f"{change}.sql").write_text(self.application.sql(version, change))
        lockstep("release", "add", "shop", version, "--migrations", self.migrations, "--user", f"shop_{version}")
        # A rehearsal would start another server for each release, and has tests of its own.
        lockstep("change", "apply", self.migrations, "--until-usable", "--yes", "--no-rehearsal")
        say(lockstep("release", "check", "shop", version, "--wait", "--hold", "30m").strip())
        self.releases.append(Release(self.application, version))
        self.serve(*self.releases[-2:])
        return self.releases[-1]

    def replace(self, old, new):
        changes = [change for change in self.application.releases[new.version] if change not in self.application.additions]
        is_first = old is self.releases[0]
        # Approved in advance, so that only the old release delays them.
        for change in changes:
            lockstep("change", "approve", change, "--all")
        if os.environ.get("IGNORE_OLD_RELEASE"):
            self.overlook(old)
        self.wait_until_blocked(changes, old, phase="switch")
        self.serve(old, new)
        if is_first:
            self.application.before_switch()

        old.stop()
        lockstep("release", "deployed", "shop", new.version)
        self.wait_until_blocked(changes, old, phase="contract")
        if is_first:
            self.application.after_switch()

        # A rollback to the old release is still possible.
        lockstep("release", "check", "shop", old.version, "--rollback")
        self.releases.insert(-1, again := Release(self.application, old.version))
        self.serve(again, new)
        again.stop()

        lockstep("release", "retire", "shop", old.version, "--reason", "the new release is stable")
        for change in changes:
            lockstep("change", "wait", change)
            say(f"{change} has settled")
        self.serve(new)

    def overlook(self, old):
        lockstep("connection", "ignore", "--user", f"shop_{old.version}", "--reason", "a mistake")
        lockstep("release", "retire", "shop", old.version, "--reason", "a mistake")
        self.wait("a request fails", lambda: False)

    def wait_until_blocked(self, changes, release, phase):
        for change in changes:
            what = f"{change} waits for shop {release.version} in phase {phase}"
            self.wait(what, partial(is_blocked, change, f"shop {release.version}", phase))

    def serve(self, *releases):
        goals = {release: release.served + 10 * len(SHARDS) for release in releases}
        names = " and ".join(f"shop {release.version}" for release in releases)
        self.wait(f"requests served by {names}", lambda: all(release.served >= goal for release, goal in goals.items()))

    def wait(self, what, condition):
        deadline = time.monotonic() + DEADLINE_SECONDS
        while not condition():
            for release in self.releases:
                release.check()
            assert time.monotonic() < deadline, f"timed out: {what}"
            time.sleep(0.2)
        say(what)


def play(application):
    with tempfile.TemporaryDirectory() as migrations:
        story = Story(application, Path(migrations))
        try:
            story.play()
        except Exception:
            for command in (["cluster", "why"], ["change", "list"], ["release", "list"]):
                subprocess.run([os.environ["LOCKSTEP_PROGRAM"], *command])
            raise
        finally:
            for release in story.releases:
                release.process.kill()
                release.process.wait()
