"""Cinder's attachments as host orders: one order serves all attachments of a volume on one host."""

import re
import time
import urllib.parse
import uuid
from collections.abc import Sequence
from typing import NamedTuple, Optional, TypeVar, cast

from cinder import context, coordination, exception, objects
from oslo_log import log

from mirach_cinder.api import Api, Json, MirachError, route, tolerating
from mirach_cinder.evacuations import abandoned

LOG = log.getLogger(__name__)

_NQN = re.compile(r"nqn\.[A-Za-z0-9._:@~-]{1,219}")
# For how long Cinder may be recording a connector after the driver has answered.
_RECORDING_S = 3
_LOCK = "mirach-hosts-"
_Method = TypeVar("_Method")


def _in_turn(method: _Method) -> _Method:
    return cast(_Method, coordination.synchronized(_LOCK + "{volume.id}")(method))


def remove_lock(volume_id: str) -> None:
    """Remove the file that the lock of a deleted volume has left."""
    coordination.synchronized_remove(_LOCK + volume_id)


def check_connector(connector: Json) -> None:
    """Refuse one that names no host."""
    if not _has_nqn(connector):
        raise exception.InvalidConnectorException(missing="a valid nqn; install nvme-cli on that host")
    if not isinstance(connector.get("host"), str):
        raise exception.InvalidConnectorException(missing="host")


class _Doubt(NamedTuple):
    volume: objects.Volume
    # The ids of reserved attachments. Cinder is about to record the order's connector in one of them.
    reserved: Sequence[str] = ()


class HostOrders:
    """Gives and withdraws the orders of one back end. Thread-safe."""

    def __init__(self, api: Api, shared_gateways: Sequence[str], unencrypted_hosts: Sequence[str]) -> None:
        if len(set(shared_gateways)) != len(shared_gateways) or len(shared_gateways) > 2:  # noqa: PLR2004
            raise exception.InvalidConfigurationValue(option="mirach_gateways (one or two)", value=shared_gateways)
        self._api = api
        self._shared_gateways = list(shared_gateways)
        self._unencrypted_hosts = {host.lower() for host in unencrypted_hosts}
        # Orders that Cinder may never ask to end, by volume id and NQN: that of a failed or unrecorded attach, and one
        # that was kept for an attachment which may have been ending too. Each stays here until it is withdrawn,
        # recorded or given again.
        self._doubtful: dict[tuple[str, str], _Doubt] = {}

    def give(self, volume: objects.Volume, connector: Json) -> Json:
        """Return what os-brick needs to connect."""
        # If this takes too long, Nova deletes its reserved attachment, and the driver is not told. That can happen
        # while we wait for the lock, so look first. Cinder's own copies have no attachment, and no mount point.
        attachments = _attachments(volume) if "mountpoint" in connector else {}
        return self._give(volume, connector, reserved=[each for each, known in attachments.items() if not known])

    @_in_turn
    def _give(self, volume: objects.Volume, connector: Json, reserved: Sequence[str]) -> Json:
        nqn = connector["nqn"]
        if reserved:
            self._end_abandoned(volume)
            self._end_leftovers(volume, nqn)
        present = _connectors_of(volume, nqn)
        for other in present:
            if other.get("host") != connector["host"]:
                # Their one order would move to the newcomer's gateway.
                raise MirachError(
                    f"hosts {other.get('host')!r} and {connector['host']!r} have the same NQN;"
                    " give each its own /etc/nvme/hostnqn"
                )
        for volume_id, other_nqn in list(self._doubtful):
            if volume_id == volume.id and other_nqn != nqn:
                self._settle(volume, other_nqn)
        self._doubtful[volume.id, nqn] = _Doubt(volume)
        order = self._order(volume, connector, in_use=bool(present))
        if reserved:
            self._doubtful[volume.id, nqn] = _Doubt(volume, reserved)
        else:
            del self._doubtful[volume.id, nqn]
        return {
            "target_nqn": order["subsystem"],
            "vol_uuid": order["namespace"],
            "portals": _portals(order, connector),
            "discard": True,
        }

    def _end_abandoned(self, volume: objects.Volume) -> None:
        for attachment in abandoned(volume):
            nqn = attachment.connector["nqn"]
            LOG.warning("Instance %s has left %s, and loses %s there", attachment.instance_uuid, nqn, volume.name)
            if len(_connectors_of(volume, nqn)) == 1:
                self._withdraw(volume, nqn)
            # Else it would keep the order when the host's other instances leave.
            attachment.destroy()

    def _end_leftovers(self, volume: objects.Volume, nqn: str) -> None:
        """Mirach would take an order that a crash has left for a migration's source."""
        for order in [] if volume.multiattach else self._orders(volume):
            # An instance may be running without an attachment, if an operator has reset the volume's state.
            if order["host"] != nqn and all(path["state"] and not path["connected"] for path in order["paths"]):
                self._settle(volume, order["host"])

    def _order(self, volume: objects.Volume, connector: Json, *, in_use: bool) -> Json:
        orders = self._orders(volume)
        # Two hosts of a migration that began below level 7. Once one is left, its order becomes exclusive.
        shared = volume.multiattach or sum(order["mode"] == "SHARED" for order in orders) > 1

        def at(gateways: list[str]) -> Json:
            path = route("volumes", volume.name, "hosts") + "?wait=30s"
            body = {"host": connector["nqn"], "gateways": gateways}
            if gateways != [_own_gateway(connector)]:
                if not connector.get("ip"):
                    raise exception.InvalidConnectorException(missing="ip")
                body["addresses"] = [connector["ip"]]
            if not shared:
                # To Cinder a live migration is a second attachment. Its first write fences the first one's host.
                # Below level 7 the field is refused; a leader of 0.6.0 does not know it.
                with tolerating("UNSUPPORTED_VERSION", "INVALID_ARGUMENT"):
                    return self._change(volume, "POST", path, {**body, "mode": "READ_WRITE", "migrate": True})
            return self._change(volume, "POST", path, {**body, "mode": "SHARED"})

        for standing in orders if in_use else []:
            if standing["host"] == connector["nqn"]:
                # The host is connected there, whatever has been configured since.
                return at([path["gateway"] for path in standing["paths"]])
        own = _own_gateway(connector)
        with tolerating("NO_SUCH_GATEWAY"):
            return at([own])
        if own not in self._unencrypted_hosts or not self._shared_gateways:
            raise MirachError(
                f"there is no gateway {own!r}; add one of exactly that name on the host,"
                " or list the host in mirach_unencrypted_hosts and set mirach_gateways",
                "NO_SUCH_GATEWAY",
            )
        # The first serves, so each is first for half of the volumes.
        return at(self._shared_gateways[:: 1 if uuid.UUID(volume.id).int % 2 else -1])

    @_in_turn
    def end(self, volume: objects.Volume, connector: Json) -> bool:
        """Fence the host, unless another of its attachments remains; return whether one does."""
        if not _has_nqn(connector):
            return False
        nqn = connector["nqn"]
        self._doubtful[volume.id, nqn] = _Doubt(volume)
        for _ in range(_RECORDING_S * 10):
            connectors = list(_attachments(volume).values())
            # The attachment that ends is still listed. One that Cinder made for a copy of its own never was.
            if connector in connectors:
                connectors.remove(connector)
            if any(other and other.get("nqn") == nqn for other in connectors):
                return True
            # One without a connector may just have got this order. Or it reserves the volume for an evacuation,
            # which needs the fence.
            if all(connectors):
                break
            time.sleep(0.1)
        self._withdraw(volume, nqn)
        return False

    @_in_turn
    def end_all(self, volume: objects.Volume) -> None:
        """Fence every host."""
        with tolerating("NO_SUCH_VOLUME"):
            for order in self._orders(volume):
                self._withdraw(volume, order["host"])

    @_in_turn
    def end_unattached(self, volume: objects.Volume) -> None:
        """Fence the hosts that have no attachment, such as one whose attach was cut off."""
        for order in self._orders(volume):
            self._settle(volume, order["host"])

    @_in_turn
    def keep(self, volume: objects.Volume) -> None:
        """Stop doubting the orders of a migration's target. Its attachments are about to move to another id."""
        for volume_id, nqn in list(self._doubtful):
            if volume_id == volume.id:
                del self._doubtful[volume_id, nqn]

    def end_doubtful(self) -> None:
        """Withdraw those doubtful orders that have no attachment by now."""
        for (_, nqn), doubt in list(self._doubtful.items()):
            self._end_if_doubtful(doubt.volume, nqn)

    @_in_turn
    def _end_if_doubtful(self, volume: objects.Volume, nqn: str) -> None:
        if (volume.id, nqn) in self._doubtful:
            self._settle(volume, nqn)

    def _settle(self, volume: objects.Volume, nqn: str) -> None:
        attachments = _attachments(volume)
        reserved = self._doubtful.get((volume.id, nqn), _Doubt(volume)).reserved
        recorded = {each for each, connector in attachments.items() if connector and connector.get("nqn") == nqn}
        if recorded.intersection(reserved):
            del self._doubtful[volume.id, nqn]
        elif not recorded and all(attachments[each] for each in reserved if each in attachments):
            self._withdraw(volume, nqn)

    def _withdraw(self, volume: objects.Volume, nqn: str) -> None:
        with tolerating("NO_SUCH_VOLUME"):
            # Also without an order: that may be on its way, or its fence may not stand yet.
            self._change(volume, "DELETE", route("volumes", volume.name, "hosts", nqn))
        self._doubtful.pop((volume.id, nqn), None)

    def _change(self, volume: objects.Volume, method: str, path: str, body: Optional[Json] = None) -> Json:
        """Ask again if a request that was given up comes first."""
        for _ in self._api.rounds():
            with tolerating("STALE_REVISION"):
                return self._api.call_as_of_now(volume.name, method, path, body)
        raise MirachError(f"others keep changing who uses {volume.name}; see 'mirach attachment ls'")

    def _orders(self, volume: objects.Volume) -> list[Json]:
        return list(self._api.call("GET", route("volumes", volume.name))["hosts"])


def _has_nqn(connector: Json) -> bool:
    return isinstance(connector.get("nqn"), str) and bool(_NQN.fullmatch(connector["nqn"]))


def _own_gateway(connector: Json) -> str:
    return str(connector["host"]).lower()


def _attachments(volume: objects.Volume) -> dict[str, Optional[Json]]:
    """Return their connectors by their ids."""
    # The volume's own list is as old as the request.
    attachments = objects.VolumeAttachmentList.get_all_by_volume_id(context.get_admin_context(), volume.id)
    return {attachment.id: attachment.connector for attachment in attachments}


def _connectors_of(volume: objects.Volume, nqn: str) -> list[Json]:
    return [connector for connector in _attachments(volume).values() if connector and connector.get("nqn") == nqn]


def _portals(order: Json, connector: Json) -> list[tuple[Optional[str], Optional[int], str]]:
    """Return one for each gateway, the holder's first: without multipath, os-brick takes the first that answers."""
    portals = []
    for path in sorted(order["paths"], key=lambda path: not path["holds"]):
        scheme = "nvme" if path["gateway"] == _own_gateway(connector) else "nvme+plain"
        uris = [uri for uri in map(urllib.parse.urlsplit, path["nvmeUris"]) if uri.scheme == scheme]
        if not uris:
            raise MirachError(f"gateway {path['gateway']} needs an address {scheme}://IP:PORT under 'listen'")
        portals.append((uris[0].hostname, uris[0].port, "tcp"))
    return portals
