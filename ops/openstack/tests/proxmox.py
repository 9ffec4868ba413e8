"""The Proxmox plug-in's own tests, on a host that can map disks."""

import os
import shutil
import subprocess
from pathlib import Path

from cluster import await_true
from guest import OPS, Guest, image


def test_the_sequences_of_proxmox(cluster):
    where = {
        "MIRACH_ENDPOINT": ",".join(cluster.endpoints),
        "MIRACH_TOKEN_FILE": cluster.token_file,
        "MIRACH_CA": cluster.ca_file,
    }
    subprocess.check_call([OPS / "proxmox/t/sequences.t"], env={**os.environ, **where})


def test_the_plug_in_maps_disks(cluster, tmp_path):
    cluster.kill("compute-2")
    java = Path(os.environ.get("JAVA_HOME") or Path(shutil.which("java")).resolve().parents[1])
    # Debian's has links to what is not installed.
    runtime = [path for part in ("bin/java", "conf", "release", "lib/*") for path in java.glob(part) if path.exists()]
    files = {
        **{f"opt/java/{path.relative_to(java)}": path for path in runtime if path.suffix != ".zip"},
        **{f"opt/mirach/{part}": Path(os.environ["MIRACH_HOME"], part) for part in ("bin", "conf", "lib")},
        "proxmox": OPS / "proxmox",
        "token": cluster.token_file,
        "ca.pem": cluster.ca_file,
    }
    with image(files) as folder, Guest(folder, tmp_path / "console") as guest:
        guest.boot()
        guest.run("ln -s /opt/mirach/bin/mirach /opt/java/bin/java /usr/bin")
        addresses = cluster.endpoints + cluster.admin("GET", "/v1/gateways")[0]["nvmeUris"]
        guest.forward(*(address.rpartition(":")[2] for address in addresses))
        await_true(lambda: [each["state"] for each in cluster.admin("GET", "/v1/gateways")] == ["UP", "DOWN"])
        where = f"MIRACH_ENDPOINT={','.join(cluster.endpoints)} MIRACH_TOKEN_FILE=/token MIRACH_CA=/ca.pem"
        sequences = ("vzdump", "pvesm export and import", "a name is reused after mirach unmap")
        for test in (*(f"sequences.t '{name}'" for name in sequences), "plugin.t 'a disk in use'"):
            print(guest.run(f"uname -r; {where} MIRACH_MAP=1 /proxmox/t/{test}"), flush=True)
        assert not guest.run("ls /sys/class/nvme")
    assert not cluster.admin("GET", "/v1/hosts")
