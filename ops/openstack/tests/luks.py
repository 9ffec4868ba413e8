"""Cinder's own encryption: Barbican keeps the keys, and os-brick puts LUKS on the volume in a guest."""

import socket
import subprocess
import sys
from pathlib import Path

import pytest
from castellan import key_manager
from castellan.common.exception import ManagedObjectNotFoundError
from cinder import db
from cinder.volume import volume_utils
from oslo_config import cfg

from cluster import await_true, free_ports
from guest import image, module
from guests import BRICK, ComputeHost
from nvme import GIB

LUKS = {"provider": "luks", "cipher": "aes-xts-plain64", "key_size": 256, "control_location": "front-end"}
MODULES = ("dm-mod", "dm-crypt")
MIB = 1 << 20
HEADER = 2 * MIB


@pytest.fixture
def barbican(cloud, tmp_path):
    (port,) = free_ports(1)

    def listens():
        assert server.poll() is None, (tmp_path / "barbican.log").read_text()
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with (tmp_path / "barbican.log").open("w") as log:
        command = [sys.executable, Path(__file__).with_name("key_service.py"), tmp_path, str(port)]
        server = subprocess.Popen(command, stdout=log, stderr=log)
    try:
        await_true(listens)
        cfg.CONF.set_override("backend", "barbican", "key_manager")
        keys = key_manager.API(cfg.CONF)
        cfg.CONF.set_override("barbican_endpoint", f"http://127.0.0.1:{port}", "barbican")
        cfg.CONF.set_override("barbican_api_version", "v1", "barbican")
        cloud.context.auth_token = "unchecked"
        yield keys
    finally:
        server.kill()
        server.wait()


class EncryptingHost(ComputeHost):
    def unlock(self, cloud, volume, barbican):
        """Attach as Nova does, which also fetches the key."""
        self.attach(cloud, volume, "compute-1", multipath=False)
        assert self.data["encrypted"]
        self.run("; ".join(f"busybox insmod /{name}.ko" for name in MODULES))
        self._key = barbican.get(cloud.context, volume.encryption_key_id).get_encoded().hex()
        self.encryptor("attach_volume", None)

    def encryptor(self, *call):
        return self.brick("encryptor", self.data, self._key, LUKS, *call)

    def lock(self, cloud, volume):
        self.encryptor("detach_volume")
        self.detach(cloud, volume)


def test_a_copy_of_an_encrypted_volume_outlives_it_and_its_key(cloud, barbican, tmp_path):
    kind = cloud.type()
    db.volume_type_encryption_create(cloud.context, kind.id, dict(LUKS))
    key = volume_utils.create_encryption_key(cloud.context, barbican, kind.id)
    volume = cloud.volume(volume_type_id=kind.id, encryption_key_id=key)
    subprocess.check_call([sys.executable, "-E", BRICK])
    with image({"brick.py": BRICK, **{f"{name}.ko": module(name, tmp_path) for name in MODULES}}) as folder:
        with EncryptingHost(folder, tmp_path / "first.console") as host:
            host.unlock(cloud, volume, barbican)
            written = {0: host.write(0)}
            cloud.driver.extend_volume(volume, 2)
            assert host.brick("extend_volume", host.data) == 2 * GIB
            assert host.encryptor("extend_volume", None) == 2 * GIB - HEADER
            written[2040] = host.write(2040)
            assert host.run("head -c 4 /dev/nvme0n1") == "LUKS"
            stored = host.run(f"/usr/bin/dd if=/dev/nvme0n1 bs=1M skip={HEADER // MIB} count=1 status=none | sha256sum")
            assert stored != written[0]
            host.lock(cloud, volume)

        volume.size = 2
        snapshot = cloud.snapshot(volume)
        copied_key = volume_utils.clone_encryption_key(cloud.context, barbican, key)
        copy = cloud.volume_record(size=2, volume_type_id=kind.id, encryption_key_id=copied_key)
        cloud.driver.create_volume_from_snapshot(copy, snapshot)
        cloud.driver.delete_snapshot(snapshot)
        cloud.driver.delete_volume(volume)
        volume_utils.delete_encryption_key(cloud.context, barbican, key)
        with pytest.raises(ManagedObjectNotFoundError):
            barbican.get(cloud.context, key)

        with EncryptingHost(folder, tmp_path / "second.console") as host:
            host.unlock(cloud, copy, barbican)
            assert {mib: host.read(mib) for mib in written} == written
            host.lock(cloud, copy)
