"""Cinder's volume manager and database in this process, with the driver as its back end."""

import configparser
import contextlib
import uuid

from cinder import context, coordination, db, objects, rpc
from cinder.common import config  # noqa: F401 (registers options)
from cinder.db.sqlalchemy import api as database
from cinder.db.sqlalchemy import models
from oslo_config import cfg

from nvme import Disk, connector

objects.register_all()

HOST = "controller@mirach"
TENANT = "5f3c1d0e8a7b4c6d9e2f1a0b3c4d5e6f"


def configure(folder, backend, **defaults):
    """Set this process up as one of Cinder's, without a message broker or Keystone."""
    settings = configparser.ConfigParser()
    settings.read_dict(
        {
            "DEFAULT": {
                "state_path": folder,
                "transport_url": "fake:/",
                "auth_strategy": "noauth",
                "cinder_internal_tenant_project_id": "internal",
                "cinder_internal_tenant_user_id": "internal",
                **dict.fromkeys(("quota_volumes", "quota_snapshots", "quota_gigabytes"), -1),
                **defaults,
            },
            "database": {"connection": f"sqlite:///{folder}/cinder.db?timeout=60", "sqlite_synchronous": False},
            "oslo_concurrency": {"lock_path": folder},
            "mirach": backend,
        }
    )
    with (folder / "cinder.conf").open("w") as file:
        settings.write(file)
    cfg.CONF([], project="cinder", default_config_files=[str(folder / "cinder.conf")])
    rpc.init(cfg.CONF)
    if not (folder / "cinder.db").exists():
        models.BASE.metadata.create_all(database.get_engine())
        db.volume_type_create(context.get_admin_context(), {"name": "__DEFAULT__"})


class Cloud:
    """Keeps the records as Cinder's API does."""

    def __init__(self, folder, backend, **defaults):
        from cinder.volume import manager  # noqa: PLC0415 (needs the objects registered)

        configure(folder, backend, **defaults)
        coordination.COORDINATOR.start()
        self.context = context.RequestContext("user", TENANT, is_admin=True)
        self.manager = manager.VolumeManager(service_name="mirach", host=HOST)
        self.driver = self.manager.driver
        self.driver.do_setup(self.context)
        self.driver.check_for_setup_error()
        self.driver.set_throttle()
        self.driver.set_initialized()
        self.manager.stats = {"pools": {}, "allocated_capacity_gb": 0}

    def type(self, consumer="back-end", **specs):
        row = db.volume_type_create(self.context, {"name": str(uuid.uuid4())})
        made = objects.VolumeType.get_by_id(self.context, row["id"])
        if specs:
            qos = db.qos_specs_create(self.context, {"name": made.name, "consumer": consumer, "specs": specs})
            db.qos_specs_associate(self.context, qos["id"], made.id)
        return made

    def volume_record(self, **fields):
        usual = {"size": 1, "status": "available", "attach_status": "detached", "volume_type_id": self.type().id}
        record = objects.Volume(
            self.context, user_id="user", **{"project_id": TENANT, "host": HOST + "#default", **usual, **fields}
        )
        record.create()
        return objects.Volume.get_by_id(self.context, record.id)

    def volume(self, text=None, **fields):
        volume = self.volume_record(**fields)
        self.driver.create_volume(volume)
        if text:
            self.write(volume, text)
        return volume

    def snapshot_record(self, volume):
        record = objects.Snapshot(
            self.context, volume_id=volume.id, volume_size=volume.size, volume_type_id=volume.volume_type_id
        )
        record.create()
        return record

    def snapshot(self, volume):
        snapshot = self.snapshot_record(volume)
        self.driver.create_snapshot(snapshot)
        return snapshot

    def reserve(self, volume, instance=None):
        instance = instance or uuid.uuid4()
        record = objects.VolumeAttachment(
            self.context, volume_id=volume.id, attach_status="reserved", attach_mode="rw", instance_uuid=instance
        )
        record.create()
        return record

    def attach(self, volume, host, instance=None):
        """Return the connection data, with its `attachment_id`."""
        return self.manager.attachment_update(self.context, volume, dict(host), self.reserve(volume, instance).id)

    def detach(self, volume, data):
        self.manager.attachment_delete(self.context, data["attachment_id"], volume)
        volume.finish_detach(data["attachment_id"])

    @contextlib.contextmanager
    def disk(self, volume):
        host = connector("compute-1")
        data = self.attach(volume, host)
        with Disk(data, host["nqn"]) as disk:
            yield disk
        self.detach(volume, data)

    def write(self, volume, text, offset=0):
        with self.disk(volume) as disk:
            disk.write(offset, text)

    def read(self, volume, offset=0):
        with self.disk(volume) as disk:
            return disk.read(offset)
