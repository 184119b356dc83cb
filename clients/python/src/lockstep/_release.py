"""A release of an application, for the pipeline that deploys it."""

import os
import time
import uuid
from collections.abc import Sequence
from pathlib import Path
from weakref import WeakKeyDictionary

from ._agents import RETRY_SECONDS, Agents
from ._clock import now
from ._migrations import read_migrations
from ._options import Options
from ._plan import Plan, plan_of
from .v1 import release_pb2, upgrade_pb2

# An agent gives up planning after 300 seconds.
_PLANNING_SECONDS = 310
_CHECK_INTERVAL_SECONDS = 0.25


class Release:
    """Plans and submits a release's migrations. The token needs the role operator. Failed calls raise `CallError`."""

    def __init__(
        self,
        *,
        endpoints: Sequence[str],
        token: str,
        app: str,
        version: str,
        ca_file: str | os.PathLike[str] | None = None,
    ) -> None:
        options = Options(endpoints=endpoints, token=token, app=app, ca_file=ca_file)
        self._upgrades = Agents(options, "UpgradeService")
        self._releases = Agents(options, "ReleaseService")
        self._name = release_pb2.ReleaseName(app=app, version=version)
        self._planned: WeakKeyDictionary[Plan, upgrade_pb2.Upgrade] = WeakKeyDictionary()

    def plan(self, folder: str | os.PathLike[str], *, rehearse: bool = True, as_written: bool = False) -> Plan:
        """Has an agent plan the files that the cluster does not have yet. Changes nothing.

        With `as_written`, a file that cannot be planned runs as it is written, which is the decision `as_written`.
        """
        files = read_migrations(Path(folder))
        upgrade = upgrade_pb2.Upgrade(release=self._name, files=files, skips_rehearsal=not rehearse, as_written=as_written)
        request, response = upgrade_pb2.PlanUpgradeRequest(upgrade=upgrade), upgrade_pb2.PlanUpgradeResponse
        answer = self._upgrades.call("PlanUpgrade", request, response, now() + RETRY_SECONDS, _PLANNING_SECONDS)
        plan = plan_of(answer.plan)
        self._planned[plan] = upgrade
        return plan

    def submit(self, plan: Plan, *, allow: Sequence[str] = ()) -> str:
        """Declares the release and starts its upgrade. Returns the name of the change. Safe to repeat."""
        if isinstance(allow, str):
            raise TypeError("allow must be a list, not a string")
        if plan not in self._planned:
            raise ValueError("the plan does not come from this release's plan()")
        request = upgrade_pb2.SubmitPlanRequest(
            request_id=str(uuid.uuid4()), plan_id=plan.id, upgrade=self._planned[plan], allow=allow
        )
        response = upgrade_pb2.SubmitPlanResponse
        answer = self._upgrades.call("SubmitPlan", request, response, now() + RETRY_SECONDS, _PLANNING_SECONDS)
        return answer.change_name

    def check(self) -> list[str]:
        """Why the release must not start now. Empty: it may."""
        request = release_pb2.GetStartBlockersRequest(release=self._name)
        response = release_pb2.GetStartBlockersResponse
        answer = self._releases.call("GetStartBlockers", request, response, now() + RETRY_SECONDS)
        return [f"{blocker.name}: {blocker.reason}" for blocker in answer.blockers]

    def wait(self, timeout: float) -> None:
        """Waits until the release may start. Raises `TimeoutError`, with the reasons, after so many seconds."""
        give_up_at = now() + timeout
        while blockers := self.check():
            if now() >= give_up_at:
                raise TimeoutError("the release must not start yet: " + "; ".join(blockers))
            time.sleep(_CHECK_INTERVAL_SECONDS)

    def deployed(self) -> None:
        """Records that the release has replaced the one before it."""
        mark = release_pb2.MARK_DEPLOYED
        request = release_pb2.MarkReleaseRequest(request_id=str(uuid.uuid4()), release=self._name, mark=mark)
        self._releases.call("MarkRelease", request, release_pb2.MarkReleaseResponse, now() + RETRY_SECONDS)
