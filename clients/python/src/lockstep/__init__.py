"""Sessions and releases for applications whose schema is changed by Lockstep."""

from ._errors import CallError, LeaseOver, LockstepError
from ._lease import Guard, Phase
from ._options import Options
from ._plan import Gap, Plan, Problem, Risk
from ._release import Release
from ._session import Session
from ._tenants import Tenants

__all__ = [
    "CallError",
    "Gap",
    "Guard",
    "LeaseOver",
    "LockstepError",
    "Options",
    "Phase",
    "Plan",
    "Problem",
    "Release",
    "Risk",
    "Session",
    "Tenants",
]
