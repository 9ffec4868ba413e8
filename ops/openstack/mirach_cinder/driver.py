"""What Cinder calls. Every call may be repeated, also after one that was cut off."""

import re
import time
from typing import Any, Optional

from cinder import exception, interface, objects
from cinder.context import RequestContext
from cinder.volume import configuration, driver, volume_types
from oslo_config import cfg
from oslo_log import log
from oslo_utils import units

from mirach_cinder import __version__
from mirach_cinder.api import Api, Json, MirachError, route, tolerating
from mirach_cinder.hosts import HostOrders, check_connector, remove_lock
from mirach_cinder.limits import limits_of
from mirach_cinder.moves import move, refuse_if_moving
from mirach_cinder.pools import DEFAULT_POOL, host_in, pool_of, settle_pool, stripes_of

LOG = log.getLogger(__name__)

OPTIONS = [
    cfg.ListOpt("mirach_endpoints", default=[], help="HOST:PORT of the HTTP API of several nodes."),
    cfg.StrOpt("mirach_ca_file", help="The cluster's CA, as 'mirach ca show --pem' prints it."),
    cfg.StrOpt("mirach_token_file", help="A file with a token of the role 'platform'."),
    cfg.ListOpt("mirach_gateways", default=[], help="One or two gateways for mirach_unencrypted_hosts."),
    cfg.ListOpt("mirach_unencrypted_hosts", default=[], help="Hosts without a gateway that may use mirach_gateways."),
    cfg.BoolOpt("mirach_use_trash", default=True, help="Whether deleted volumes go to Mirach's trash."),
    cfg.IntOpt("mirach_timeout", default=120, min=1, help="For how many seconds a request is repeated."),
]
cfg.CONF.register_opts(OPTIONS, group=configuration.SHARED_CONF_GROUP)

_SOURCE_TAG = "cinder/source"
_KEY_DELETED = ".key-deleted"
_MAX_NAME_CHARS = 63
_DAY_S = 24 * 60 * 60
# Cinder asks for statistics every minute.
_STATS_PATIENCE_S = 10


@interface.volumedriver
class MirachDriver(driver.VolumeDriver):  # type: ignore[misc]
    """Keeps volumes in one project of a Mirach cluster, and attaches them over NVMe/TCP.

    The base class copies images and migrates volumes through such attachments.
    """

    VERSION = __version__

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.configuration.append_config_values(OPTIONS)
        self._renewal_due = 0.0

    @staticmethod
    def get_driver_options() -> list[cfg.Opt]:
        return OPTIONS

    def do_setup(self, context: RequestContext) -> None:
        conf = self.configuration
        self._api = Api(conf.mirach_endpoints, conf.mirach_ca_file, conf.mirach_token_file, conf.mirach_timeout)
        self._hosts = HostOrders(self._api, conf.mirach_gateways, conf.mirach_unencrypted_hosts)

    def check_for_setup_error(self) -> None:
        self._api.call("GET", route("capacity"))

    # Volumes. Their name is volume.name, never the id: after a migration the two differ.

    def create_volume(self, volume: objects.Volume) -> None:
        self._create(volume, route("volumes"), stripes_of(volume.volume_type_id), source="")

    def create_volume_from_snapshot(self, volume: objects.Volume, snapshot: objects.Snapshot) -> None:
        refuse_if_moving(self._api, snapshot.volume_name)
        clones = route("volumes", snapshot.volume_name, "clones")
        self._create(volume, clones, {"snapshot": snapshot.name, "flattenDeep": True}, source=snapshot.name)

    def create_cloned_volume(self, volume: objects.Volume, src_vref: objects.Volume) -> None:
        refuse_if_moving(self._api, src_vref.name)
        self._create(volume, route("volumes", src_vref.name, "clones"), {"flattenDeep": True}, source=src_vref.name)

    def clone_image(
        self, context: RequestContext, volume: objects.Volume, image_location: Any, image_meta: Json, image_service: Any
    ) -> tuple[None, bool]:
        """Clone nothing. Next Cinder looks for a cached image, in the pool of the volume's record."""
        settle_pool(volume)
        return None, False

    def _create(self, volume: objects.Volume, path: str, how: Json, source: str) -> None:
        type_tags = _backup_tags(volume, volume.volume_type_id)
        body = {
            "name": volume.name,
            "sizeBytes": volume.size * units.Gi,
            "labels": {"tags": {**_tags(volume), **type_tags, _SOURCE_TAG: source}},
            "limits": limits_of(volume.volume_type_id, volume.size),
            # Mirach refuses a clone whose parent lies in another.
            "pool": settle_pool(volume),
            **how,
        }
        made = self._make(path, body, route("volumes", volume.name), ready="AVAILABLE")
        # When a clone of a cached image seems to fail, Cinder asks for an empty volume of the same name.
        if made["labels"]["tags"].get(_SOURCE_TAG) != source or any(made[k] != body[k] for k in ("sizeBytes", "pool")):
            raise MirachError(f"there is a volume {volume.name} of another source, size or pool; delete it in Cinder")

    def _make(self, path: str, body: Json, result: str, ready: str) -> Json:
        """Create, or find what an earlier call has begun. That is not done until it is ready: it may be given up."""
        for _ in self._api.rounds():
            made = None
            with tolerating("VOLUME_EXISTS", "SNAPSHOT_EXISTS"):
                made = self._api.call("POST", path, body)
            with tolerating("NO_SUCH_VOLUME", "NO_SUCH_SNAPSHOT"):
                made = made or self._api.call("GET", result)
            if made and made["state"] == ready:
                return made
        raise MirachError(f"{body['name']} is not ready in time, or its name is another project's; see 'mirach status'")

    def delete_volume(self, volume: objects.Volume) -> None:
        # Cinder has deleted the key already. Backups go by their volume's last name, so under this one none is taken
        # for good, in any cluster. A copy in the trash could not be read either.
        encrypted = bool(volume.encryption_key_id)
        name = volume.name[: _MAX_NAME_CHARS - len(_KEY_DELETED)] + _KEY_DELETED if encrypted else volume.name
        # A temporary clone has no data of its own. What a migration leaves behind counts as temporary too.
        temporary = not volume.use_quota and not volume.migration_status
        try:
            with tolerating("NO_SUCH_VOLUME"):
                found = self._api.call("GET", route("volumes", volume.name))
                if found["hosts"]:
                    self._hosts.end_all(volume)
                if encrypted:
                    self._api.call("POST", route("volumes", volume.name, "rename"), {"name": name}, only_id=found["id"])
            with tolerating("NO_SUCH_VOLUME"):
                self._delete(name, trash=self.configuration.mirach_use_trash and not encrypted and not temporary)
        except MirachError as e:
            if e.error in ("VOLUME_IN_USE", "SNAPSHOT_PROTECTED"):
                LOG.warning("%s", e.text)
                raise exception.VolumeIsBusy(volume_name=volume.name) from e
            raise

    def _delete(self, name: str, *, trash: bool) -> None:
        # Cinder has no snapshot of it any more.
        path = route("volumes", name) + "?deferred=true&with-snapshots=true"
        if trash:
            with tolerating("OVER_QUOTA"):
                self._api.call_as_of_now(name, "DELETE", path)
                return
            LOG.warning("The project's trash is full, so %s is deleted permanently", name)
        self._api.call_as_of_now(name, "DELETE", path + "&now=true")

    @classmethod
    def clean_volume_file_locks(cls, volume_id: str) -> None:
        remove_lock(volume_id)

    def extend_volume(self, volume: objects.Volume, new_size: int) -> None:
        size_bytes = new_size * units.Gi
        limits = limits_of(volume.volume_type_id, new_size)
        for _ in self._api.rounds():
            grown = self._api.call("POST", route("volumes", volume.name, "size"), {"sizeBytes": size_bytes})
            if grown["sizeBytes"] == size_bytes:
                if not limits.items() <= grown["limits"].items():
                    self._set(volume, {"limits": limits})
                return
        raise MirachError(f"{volume.name} has not grown in time; see 'mirach status'")

    def retype(
        self, context: RequestContext, volume: objects.Volume, new_type: objects.VolumeType, diff: Json, host: Json
    ) -> tuple[bool, Optional[Json]]:
        """Wait for the move, so that Cinder's record always names the pool that Mirach names."""
        pool, limits = pool_of(new_type.id), limits_of(new_type.id, volume.size)
        # A tag that an operator has set stays, unless a type names it.
        labels = {"tags": _backup_tags(volume, new_type.id), "untag": list(_type_tags(volume.volume_type_id))}
        try:
            move(self._api, volume.name, pool)
        except MirachError as e:
            LOG.warning("%s does not move to pool %s; Cinder copies it if it may: %s", volume.name, pool, e.text)
            return False, None
        self._set(volume, {"limits": limits, "labels": labels})
        # Else Cinder records the pool that the scheduler has chosen.
        update = {"host": host_in(volume, pool)}
        # A detach during the move has set a new status, and Cinder would restore the one from before.
        status = objects.Volume.get_by_id(context, volume.id).status
        return True, update if status == volume.status else {**update, "status": status}

    def accept_transfer(self, context: RequestContext, volume: objects.Volume, new_user: str, new_project: str) -> None:
        self._set(volume, {"labels": {"tags": {**_tags(volume), "cinder/project": _printable(new_project)}}})

    def update_migrated_volume(
        self, ctxt: RequestContext, volume: objects.Volume, new_volume: objects.Volume, original_volume_status: str
    ) -> Json:
        self._hosts.keep(new_volume)
        try:
            self._set(new_volume, {"labels": {"tags": _tags(volume)}})
        except MirachError as e:
            # The guest may be on the copy already, so the migration must end.
            LOG.warning("%s keeps the tags of the migration: %s", new_volume.name, e.text)
        # The copy keeps its name: one in use cannot be renamed.
        return {"_name_id": new_volume.name_id, "provider_location": new_volume.provider_location}

    def _set(self, volume: objects.Volume, settings: Json) -> None:
        self._api.call("POST", route("volumes", volume.name, "settings"), settings)

    # Snapshots

    def create_snapshot(self, snapshot: objects.Snapshot) -> None:
        snapshots = route("volumes", snapshot.volume_name, "snapshots")
        self._make(snapshots, {"name": snapshot.name}, _snapshot_path(snapshot), ready="READY")

    def delete_snapshot(self, snapshot: objects.Snapshot) -> None:
        try:
            with tolerating("NO_SUCH_VOLUME", "NO_SUCH_SNAPSHOT"):
                self._api.call("DELETE", _snapshot_path(snapshot) + "?deferred=true")
        except MirachError as e:
            if e.error == "SNAPSHOT_PROTECTED":
                raise exception.SnapshotIsBusy(snapshot_name=snapshot.name) from e
            raise

    def revert_to_snapshot(self, context: RequestContext, volume: objects.Volume, snapshot: objects.Snapshot) -> None:
        """Keep the size; what is beyond the snapshot's end reads as zeroes."""
        self._hosts.end_unattached(volume)
        self._api.call_as_of_now(volume.name, "POST", _snapshot_path(snapshot) + "/rollback", {})

    def snapshot_revert_use_temp_snapshot(self) -> bool:
        # A rollback is one step.
        return False

    # Attachments

    def validate_connector(self, connector: Json) -> None:
        check_connector(connector)

    def initialize_connection(self, volume: objects.Volume, connector: Json) -> Json:
        # Cinder does not validate its own.
        check_connector(connector)
        return {"driver_volume_type": "nvmeof", "data": self._hosts.give(volume, connector)}

    def terminate_connection(self, volume: objects.Volume, connector: Optional[Json], **kwargs: Any) -> bool:
        if not connector:
            self._hosts.end_all(volume)
            return False
        return self._hosts.end(volume, connector)

    def create_export(self, context: RequestContext, volume: objects.Volume, connector: Json) -> None:
        """Do nothing: the host order is the export."""

    def ensure_export(self, context: RequestContext, volume: objects.Volume) -> None:
        """Do nothing: orders last."""

    def remove_export(self, context: RequestContext, volume: objects.Volume) -> None:
        """Do nothing: Cinder also calls this while other hosts are attached."""

    # What Cinder calls every minute

    def _update_volume_stats(self) -> None:
        try:
            pools = self._api.call("GET", route("pools"), patience_s=_STATS_PATIENCE_S)["items"]
        except MirachError as e:
            LOG.warning("The back end is down: %s", e.text)
            pools = []
        for chore in (self._renew_token, self._hosts.end_doubtful) if pools else ():
            try:
                chore()
            except MirachError as e:
                LOG.warning("To be repeated with the next statistics: %s", e.text)
        self._stats = {
            "volume_backend_name": self.configuration.safe_get("volume_backend_name") or "mirach",
            "vendor_name": "Mirach",
            "driver_version": self.VERSION,
            "storage_protocol": "NVMe-TCP",
            # A retype may copy through dm-crypt, where skipped zeroes would read back as noise.
            "sparse_copy_volume": False,
            "shared_targets": False,
            # Cinder reads the back end's state from its pools, so there is always one.
            "pools": [self._pool_stats(pool) for pool in pools if pool["ready"]] or [self._pool_stats({})],
        }

    def _pool_stats(self, pool: Json) -> Json:
        return {
            "pool_name": pool.get("name", DEFAULT_POOL),
            "backend_state": "up" if pool else "down",
            "total_capacity_gb": round(pool.get("totalBytes", 0) / units.Gi, 2),
            "free_capacity_gb": round(pool.get("freeBytes", 0) / units.Gi, 2),
            "provisioned_capacity_gb": round(pool.get("provisionedBytes", 0) / units.Gi, 2),
            "reserved_percentage": self.configuration.reserved_percentage,
            "max_over_subscription_ratio": self.configuration.max_over_subscription_ratio,
            "thin_provisioning_support": True,
            "thick_provisioning_support": False,
            "multiattach": True,
            "online_extend_support": True,
            "QoS_support": True,
        }

    def _renew_token(self) -> None:
        if self.configuration.mirach_token_file and time.monotonic() >= self._renewal_due:
            renewed = self._api.call("POST", route("tokens", "own"), {}, patience_s=_STATS_PATIENCE_S)
            life_s = renewed["expiresAtMs"] / 1000 - time.time()
            self._renewal_due = time.monotonic() + min(_DAY_S, life_s / 3)


def _snapshot_path(snapshot: objects.Snapshot) -> str:
    return route("volumes", snapshot.volume_name, "snapshots", snapshot.name)


def _tags(volume: objects.Volume) -> dict[str, str]:
    return {
        "cinder/id": volume.id,
        "cinder/project": _printable(volume.project_id),
        "cinder/name": _printable(volume.display_name),
    }


def _is_cinders_own(volume: objects.Volume) -> bool:
    """Return whether it is a cached image or a temporary copy. Backups of those would outlive them."""
    if volume.project_id == cfg.CONF.cinder_internal_tenant_project_id:
        return True
    # A migration's target counts as temporary, but becomes the tenant's volume.
    return not volume.use_quota and not (volume.migration_status or "").startswith("target:")


def _backup_tags(volume: objects.Volume, volume_type_id: Optional[str]) -> dict[str, str]:
    """Return the tags that a volume gets from a type. Refuse backups that would lose their key."""
    tags = {} if _is_cinders_own(volume) else _type_tags(volume_type_id)
    if tags and volume.encryption_key_id:
        raise exception.InvalidVolumeType(
            reason="an encrypted type cannot have mirach:backup, since Cinder deletes the key with the volume;"
            " use Cinder's backups, which copy the key"
        )
    return tags


def _type_tags(volume_type_id: Optional[str]) -> dict[str, str]:
    """Return the tag by which the type asks for a backup policy, if it does."""
    specs: dict[str, str] = volume_types.get_volume_type_extra_specs(volume_type_id) if volume_type_id else {}
    return {"backup": _printable(specs["mirach:backup"])} if "mirach:backup" in specs else {}


def _printable(text: Optional[str]) -> str:
    """Return it as a tag's value: no control characters, and at most 255 units of UTF-16."""
    clean = re.sub(r"[\x00-\x1f\x7f-\x9f]", " ", text or "")
    return clean.encode("utf-16-le", "replace")[: 2 * 255].decode("utf-16-le", "ignore")
