"""The real os-brick, nvme-cli, udev and kernel attach a volume by the driver's connection data."""

import json
import shlex
import struct
import subprocess
import sys
import zlib
from pathlib import Path

from cluster import await_true
from guest import OPS, Guest, image, module
from nvme import GIB, connector

BRICK = Path(__file__).with_name("brick.py")
RULES = "60-mirach-nvme.rules"
GUEST_RULES = "61-mirach-guests.rules"


class ComputeHost(Guest):
    def brick(self, *call):
        answer = json.loads(self.run(f"echo {shlex.quote(json.dumps(call))} >/calls; cat /results"))
        assert "value" in answer, answer["failure"] + self.run("tail -n 40 /log")
        return answer["value"]

    def attach(self, cloud, volume, name, multipath):
        self.boot()
        self.run("mkfifo /calls /results")
        self.run(f"python3 /brick.py {name} {multipath} 2>/log || (cat /log; poweroff -f) &")
        self.data = cloud.attach(volume, self.brick("properties"))
        self.forward(*(port for _, port, _ in self.data["portals"]))
        self.device = self.brick("connect_volume", self.data)
        # As Nova does: os-brick extends only a device that it is told.
        self.data["device_path"] = self.device["path"]
        print(f"{name}: Linux {self.run('uname -r')} has {self.device['path']} by {self.data['portals']}")

    def detach(self, cloud, volume):
        self.brick("disconnect_volume", self.data, self.device)
        assert not self.run("ls /sys/class/nvme")
        cloud.detach(volume, self.data)

    def controllers(self, attribute):
        return self.run(f"cat /sys/class/nvme/*/{attribute}").split()

    def write(self, mib):
        """Write a random MiB, and return its digest."""
        self.run("head -c 1048576 /dev/urandom >/fresh")
        self.run(f"/usr/bin/dd if=/fresh of={self.device['path']} bs=1M seek={mib} oflag=direct conv=nocreat")
        return self.run("sha256sum </fresh")

    def read(self, mib):
        self.run(f"/usr/bin/dd if={self.device['path']} of=/found bs=1M skip={mib} count=1 iflag=direct")
        return self.run("sha256sum </found")


def test_one_host_writes_and_sees_an_extension_and_another_reads_the_same(cloud, cluster, ordered, tmp_path):
    volume = cloud.volume()
    # Compiles what it imports, which would take an emulated guest minutes.
    subprocess.check_call([sys.executable, "-E", BRICK])
    with image({"brick.py": BRICK, f"etc/udev/rules.d/{RULES}": OPS / "openstack" / RULES}) as folder:
        with ComputeHost(folder, tmp_path / "first.console") as host:
            host.attach(cloud, volume, "compute-1", multipath=False)
            await_true(lambda: host.controllers("reconnect_delay") == ["1"], patience_s=60)
            written = {0: host.write(0)}
            cloud.driver.extend_volume(volume, 2)
            assert host.brick("extend_volume", host.data) == 2 * GIB
            written[2047] = host.write(2047)
            cluster.kill("compute-1")
            cluster.start("compute-1")
            written[1] = host.write(1)
            host.detach(cloud, volume)
        with ComputeHost(folder, tmp_path / "second.console") as host:
            host.attach(cloud, volume, "without-gateway", multipath=True)
            assert host.controllers("state") == ["live", "live"]
            assert {mib: host.read(mib) for mib in written} == written
            host.detach(cloud, volume)
    assert not ordered(volume)


class UdevHost(Guest):
    def run(self, line):
        # Otherwise udevadm does nothing in a chroot.
        return super().run("export SYSTEMD_IGNORE_CHROOT=1; " + line)


def lvm_label():
    """Return the first two sectors of a physical volume."""
    rest = (struct.pack("<I", 32) + b"LVM2 001" + b"a" * 32).ljust(492, b"\0")
    return bytes(512) + b"LABELONE" + struct.pack("<QI", 1, zlib.crc32(rest, 0x0A685930) ^ 0xFFFFFFFF) + rest


def test_udev_shows_lvm_no_disk_of_a_driver(cloud, tmp_path):
    volume, who = cloud.volume(), connector("compute-1")
    data = cloud.attach(volume, who)
    port = data["portals"][0][1]
    (tmp_path / "label").write_bytes(lvm_label())
    table = struct.pack("<450xB3xII48xH", 0x8E, 8, 16384, 0xAA55)
    (tmp_path / "table").write_bytes(table.ljust(4096, b"\0") + lvm_label())
    files = {
        "table": tmp_path / "table",
        "label": tmp_path / "label",
        "loop.ko": module("loop", tmp_path),
        f"etc/udev/rules.d/{RULES}": OPS / "openstack" / RULES,
        f"etc/udev/rules.d/{GUEST_RULES}": OPS / "src/main/resources" / GUEST_RULES,
    }
    with image(files) as folder, UdevHost(folder, tmp_path / "console") as host:

        def types(*disks):
            host.run("udevadm trigger --action=add --settle " + " ".join(f"/sys/class/block/{d}" for d in disks))
            return {host.run(f"udevadm info -q property --property=ID_FS_TYPE --value /dev/{d} | cat") for d in disks}

        host.boot()
        host.forward(port)
        names = f"nqn={data['target_nqn']},hostnqn={who['nqn']},hostid={volume.id}"
        host.run(f"echo transport=tcp,traddr=127.0.0.1,trsvcid={port},{names} >/dev/nvme-fabrics")
        host.run("udevadm wait /dev/nvme0n1; dd if=/label of=/dev/nvme0n1 conv=fsync")
        assert types("nvme0n1") == {"mirach_guest"}

        host.run(f"rm /etc/udev/rules.d/{RULES}; udevadm control --reload; mkdir /run/udev/mirach")
        # As the kubelet does for a raw volume, which may be a read-only loop device itself.
        host.run("busybox insmod /loop.ko; touch /raw; mount --bind /dev/nvme0n1 /raw")
        host.run("losetup /dev/loop0 /raw; losetup /dev/loop1 /dev/loop0")
        assert types("nvme0n1", "loop0", "loop1") == {"LVM2_member"}
        host.run(f"touch /run/udev/mirach/{data['target_nqn']}")
        assert types("nvme0n1", "loop0", "loop1") == {"mirach_guest"}

        host.run("losetup -d /dev/loop1; losetup -d /dev/loop0; rm /run/udev/mirach/*")
        host.run("dd if=/table of=/dev/nvme0n1 conv=fsync; udevadm settle")
        host.run("flock /dev/nvme0n1 blockdev --rereadpt /dev/nvme0n1; udevadm settle")
        assert types("nvme0n1p1") == {"LVM2_member"}
        host.run(f"touch '/run/udev/mirach/Mirach {volume.name[:33]}'")
        assert types("nvme0n1p1") == {"mirach_guest"}
        host.run("test -b /dev/mirach-guest/nvme0n1p1")
