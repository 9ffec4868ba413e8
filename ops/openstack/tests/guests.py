"""The real os-brick, nvme-cli, udev and kernel attach a volume by the driver's connection data."""

import json
import shlex
import subprocess
import sys
from pathlib import Path

from cluster import await_true
from guest import OPS, Guest, image
from nvme import GIB

BRICK = Path(__file__).with_name("brick.py")
RULES = "60-mirach-nvme.rules"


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
