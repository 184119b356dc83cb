"""A Lockstep project, and the agent that `lockstep init` starts for it."""

import os
import shutil
import signal
from contextlib import suppress

from processes import DEADLINE_SECONDS, run, say, wait

# With the defaults, a release counts as gone 15 minutes after it has stopped.
AGENT_SETTINGS = """
[clients]
interval = "1s"
gone_after = "5s"
"""


class Project:
    def __init__(self, folder, cleanup):
        program = shutil.which(os.environ["LOCKSTEP_PROGRAM"])
        assert program, "LOCKSTEP_PROGRAM names no executable file"
        self.folder, self.program = folder, os.path.abspath(program)
        self.migrations = folder / "sql-migrations"
        self.migrations.mkdir()
        cleanup.callback(self.stop_agent)

    def lockstep(self, *arguments, exit_codes=(0,)):
        command = [self.program, "--timeout", f"{DEADLINE_SECONDS}s", *arguments]
        ended = run(*command, exit_codes=exit_codes, cwd=self.folder)
        with (self.folder / "commands.log").open("a") as log:
            print("$ lockstep", *arguments, f"\n{ended.stdout}{ended.stderr}", file=log)
        say(f"lockstep {' '.join(arguments[:3])}: exit code {ended.returncode}")
        return ended

    def init(self, application, urls, ports):
        options = ["--app", application.name, "--release", application.old, "--migrations", self.migrations.name]
        listeners = [f"--listen-{name}=127.0.0.1:{next(ports)}" for name in ("client", "peer", "management")]
        self.lockstep("init", *options, *application.init_options, *listeners, *urls, "--", *application.migrate_command(application.new, "{url}"))
        file = self.folder / "lockstep.toml"
        file.write_text(file.read_text().replace("[project]\n", f"[project]\n{application.project_keys}"))

        self.stop_agent()
        with (self.folder / ".lockstep" / "agent.toml").open("a") as settings:
            settings.write(AGENT_SETTINGS)
        self.lockstep("init")

    def stop_agent(self):
        with suppress(FileNotFoundError, ProcessLookupError):
            pid = int((self.folder / ".lockstep" / "agent.pid").read_text())
            os.kill(pid, signal.SIGTERM)
            wait("the agent stops", lambda: has_exited(pid))


def has_exited(pid):
    state = run("ps", "-o", "state=", "-p", pid, exit_codes=(0, 1)).stdout.strip()
    return state in ("", "Z")
