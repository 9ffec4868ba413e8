"""libvirt's hook, with a gateway's real answers in a sysfs and a /dev of files."""

import io
import os
import runpy
import uuid
from pathlib import Path

import pytest

from cluster import await_true
from nvme import Disk, connector

HOOK = Path(__file__).parents[1] / "libvirt-hook"
HOST = connector("compute-1")


class Host:
    def __init__(self, folder, monkeypatch):
        self.folder, self._patch = folder, monkeypatch
        (folder / "nvme").write_text(f'#!/bin/sh\nexec cat "{folder}/$(basename "$3")"\n')
        (folder / "nvme").chmod(0o755)
        monkeypatch.setenv("PATH", f"{folder}:{os.environ['PATH']}")

    def connect(self, name, data):
        with Disk(data, HOST["nqn"]) as disk:
            return self.add(name, disk.identify_controller())

    def add(self, name, identity):
        (self.folder / "sys" / name / "device").mkdir(parents=True, exist_ok=True)
        (self.folder / "sys" / name / "device/model").write_bytes(identity[24:64] + b"\n")
        (self.folder / name).write_bytes(identity)
        return self.folder / name

    def refusal(self, device, serial, step="prepare"):
        xml = f"""<domain><devices><disk><source file="/root.img"/></disk><disk device="cdrom"/>
            <disk type="block"><source dev="{device}"/><serial>{serial}</serial></disk></devices></domain>"""
        self._patch.setattr("sys.argv", ["mirach", "instance-1", step, "begin", "-"])
        self._patch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(xml.encode())))
        main = runpy.run_path(str(HOOK))["main"]
        main.__globals__["BLOCK_DEVICES"] = self.folder / "sys"
        try:
            main()
        except SystemExit as e:
            return e.code
        return ""


@pytest.fixture
def host(tmp_path, monkeypatch):
    return Host(tmp_path, monkeypatch)


def test_an_instance_starts_only_on_its_own_volume(cloud, host):
    own, other = cloud.volume(), cloud.volume()
    device = host.connect("nvme1n1", cloud.attach(own, HOST))
    assert not host.refusal(device, own.id)
    assert "is not volume" in host.refusal(device, other.id)
    assert not host.refusal(device, other.id, step="release")
    assert "is gone" in host.refusal(host.folder / "nvme2n1", other.id)

    (host.folder / "sys/dm-0/slaves/nvme1n1").mkdir(parents=True)
    (host.folder / "dm-0").touch()
    link = host.folder / "os-brick+dev+nvme1n1"
    link.symlink_to("dm-0")
    assert not host.refusal(link, own.id)
    assert "is not volume" in host.refusal(link, other.id)


def test_a_volume_that_cinder_has_migrated_is_known_by_its_tag(cloud, host):
    volume, copy = cloud.volume(), cloud.volume()
    data = cloud.attach(copy, HOST)
    assert host.refusal(host.connect("nvme1n1", data), volume.id)
    cloud.manager.update_migrated_volume(cloud.context, volume, copy, "in-use")
    await_true(lambda: not host.refusal(host.connect("nvme1n1", data), volume.id), patience_s=60)


def test_other_disks_and_other_guests_are_left_alone(host):
    assert not host.refusal(host.add("nvme0n1", b" " * 24 + b"Another maker"), uuid.uuid4())
    assert not host.refusal(host.add("nvme1n1", b" " * 24 + b"Mirach db"), "data-disk")
