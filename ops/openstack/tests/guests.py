"""The real os-brick, nvme-cli, udev and kernel attach a volume by the driver's connection data."""

import json
import re
import shlex
import struct
import subprocess
import sys
from pathlib import Path

from cluster import NODES, await_true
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


def test_lvm_activates_nothing_on_a_disk_of_a_driver(cloud, tmp_path):
    volume, who = cloud.volume(), connector("compute-1")
    data = cloud.attach(volume, who)
    port = data["portals"][0][1]
    (tmp_path / "table").write_bytes(struct.pack("<450xB3xII48xH", 0x8E, 2048, 65536, 0xAA55).ljust(4096, b"\0"))
    files = {
        "table": tmp_path / "table",
        **{f"{name}.ko": module(name, tmp_path) for name in ("loop", "dm-mod")},
        f"etc/udev/rules.d/{RULES}": OPS / "openstack" / RULES,
        f"etc/udev/rules.d/{GUEST_RULES}": OPS / "src/main/resources" / GUEST_RULES,
    }
    with image(files) as folder, UdevHost(folder, tmp_path / "console") as host:

        def make_group(disk):
            host.run(f"vgcreate guest /dev/{disk}; lvcreate -an -Zn -l1 guest")

        def activates(event):
            """Run the commands on a host that has not seen the group yet."""
            host.run("udevadm settle; dmsetup remove_all; rm -rf /run/lvm/*")
            active = "guest-lvol0" in host.run(f"{event}; udevadm settle; dmsetup ls")
            host.run("dmsetup remove_all; udevadm settle")
            return active

        host.boot()
        host.forward(port)
        names = f"nqn={data['target_nqn']},hostnqn={who['nqn']},hostid={volume.id}"
        connect = f"echo transport=tcp,traddr=127.0.0.1,trsvcid={port},{names} >/dev/nvme-fabrics"
        connect += "; udevadm wait /dev/nvme0n1"
        reconnect = f"nvme disconnect-all; udevadm settle; {connect}"
        host.run(f"busybox insmod /loop.ko; busybox insmod /dm-mod.ko; mkdir /run/udev/mirach; {connect}")
        make_group("nvme0n1")
        assert not activates(reconnect), "Cinder"

        host.run(f"rm /etc/udev/rules.d/{RULES}; udevadm control --reload")
        assert activates(reconnect), "a plain mapping"
        # As the kubelet does for a raw volume, which may be a read-only loop device itself.
        loops = "touch /raw; mount --bind /dev/nvme0n1 /raw; losetup /dev/loop0 /raw; losetup /dev/loop1 /dev/loop0"
        no_loops = "losetup -d /dev/loop1; losetup -d /dev/loop0; udevadm settle; umount /raw"
        assert activates(loops)
        host.run(f"{no_loops}; touch /run/udev/mirach/{data['target_nqn']}")
        assert not activates(f"{reconnect}; {loops}"), "CSI"

        host.run(f"{no_loops}; rm /run/udev/mirach/*; dd if=/table of=/dev/nvme0n1 conv=fsync; udevadm settle")
        host.run(f"{reconnect}; udevadm settle")
        make_group("nvme0n1p1")
        assert activates(reconnect)
        host.run(f"touch '/run/udev/mirach/Mirach {volume.name[:33]}'")
        assert not activates(reconnect), "Proxmox"

        assert activates("vgchange -ay")
        host.run("""echo 'devices { global_filter = [ "r|^/dev/mirach-guest/|" ] }' >/etc/lvm/lvm.conf""")
        assert not activates("vgchange -ay"), "the manual's filter"


def test_nova_waits_for_the_cluster_after_a_power_cut_but_not_for_ever(cluster, tmp_path):
    unit = (OPS / "openstack/nova-compute.conf").read_text().replace("\\\n", " ").replace("$$", "$")
    settings, command = re.search(r"(?ms)^Environment=(.*?)$.*^ExecStartPre=-\+(.*?)$", unit).groups()
    gateway = cluster.admin("GET", "/v1/gateways")[0]
    port = gateway["nvmeUris"][0].rpartition(":")[2]
    with image({}) as folder, Guest(folder, tmp_path / "console") as host:

        def wait(seconds, *, enabled=True):
            host.run(f"ln -sf {str(enabled).lower()}.sh /usr/bin/systemctl")
            variables = f"export {settings} MIRACH_NVME_PORT={port} MIRACH_WAIT_SECONDS={seconds}"
            return int(host.run(f"{variables}; {command} 2>/dev/console && echo 0 || echo $?"))

        host.boot()
        host.forward(port)
        host.run("cd /usr/bin; for each in true false; do echo $each >$each.sh; chmod +x $each.sh; done")
        for name in (*NODES, gateway["name"]):
            cluster.kill(name)
        cluster.start(gateway["name"])
        cluster.start(NODES[0])
        assert wait(20, enabled=False) == 0
        assert wait(20) == 124
        for node in NODES[1:]:
            cluster.start(node)
        assert wait(300) == 0
        assert not host.run("ls /sys/class/nvme")
