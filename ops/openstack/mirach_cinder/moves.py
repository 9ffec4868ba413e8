"""Volumes that change their pool."""

import time

from oslo_log import log

from mirach_cinder.api import Api, Json, MirachError, route, tolerating

LOG = log.getLogger(__name__)

_LONGEST_PAUSE_S = 5


def move(api: Api, name: str, pool: str) -> None:
    """Return once the volume lies in that pool alone, which may take hours. Continue what an earlier call began."""
    progress = _progress(api, name)
    if progress["to"] != pool:
        # Not with its clones: they are other volumes, with types of their own.
        order = {"pool": pool, "flatten": True, "withClones": False}
        progress = api.call("POST", route("volumes", name, "move"), order)
    pause_s = 0.1
    while progress["to"] == pool and progress["state"] != "DONE":
        time.sleep(pause_s)
        pause_s = min(1.5 * pause_s, _LONGEST_PAUSE_S)
        waited_for = progress.get("waitsFor")
        # The move outlasts an outage, so the wait must too.
        with tolerating("UNKNOWN_OUTCOME"):
            progress = _progress(api, name)
        if progress.get("waitsFor") not in (None, waited_for):
            LOG.info("The move of %s to pool %s waits: %s", name, pool, progress["waitsFor"])
    if progress["to"] != pool:
        raise MirachError(f"the move of {name} to pool {pool} was cancelled in Mirach")


def refuse_if_moving(api: Api, name: str) -> None:
    """Refuse the source of a clone. The clone would move with it, and leave the pool of its type."""
    with tolerating("NO_SUCH_VOLUME"):
        progress = _progress(api, name)
        if progress["state"] != "DONE":
            raise MirachError(f"{name} is moving to pool {progress['to']}; clone it afterwards")


def _progress(api: Api, name: str) -> Json:
    return api.call("GET", route("volumes", name, "move"))
