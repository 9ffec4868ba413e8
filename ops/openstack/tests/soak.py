"""Four clients of Cinder's API, while Cinder and the meta leader are each killed once."""

import contextlib
import http.client
import json
import os
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cloud import HOST, TENANT
from cluster import await_true, free_ports
from nvme import GIB, Disk, connector

HERE = Path(__file__).parent
ROUNDS = int(os.environ.get("MIRACH_SOAK_ROUNDS", "100"))
HOSTS = [connector("compute-1"), connector("compute-2"), connector("small")]
HEADERS = {
    "Content-Type": "application/json",
    "OpenStack-API-Version": "volume 3.70",
    "X-Auth-Token": f"admin:{TENANT}",
    "X-Roles": "admin",
    # Only a service such as Nova may detach.
    "X-Service-Roles": "service",
}


class Cinder:
    def __init__(self, folder, backend):
        self._port = free_ports(1)[0]
        self._command = [sys.executable, HERE / "services.py", folder, str(self._port), json.dumps(backend)]
        self._log = folder / "cinder.log"
        self.running = threading.Event()
        self.kills = 0

    def start(self):
        with self._log.open("a") as log:
            environment = {**os.environ, "PYTHONPATH": str(HERE.parent)}
            self._process = subprocess.Popen(self._command, env=environment, stdout=log, stderr=log)
        await_true(lambda: self._process.poll() is not None or self.ask("GET", "scheduler-stats/get_pools")["pools"])
        assert self._process.poll() is None, f"see {self._log}"
        self.running.set()

    def close(self):
        self.running.clear()
        self.kills += 1
        self._process.kill()
        self._process.wait()

    def ask(self, method, path, body=None):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self._port, timeout=180)) as connection:
            connection.request(method, f"/v3/{TENANT}/{path}", body and json.dumps(body), HEADERS)
            response = connection.getresponse()
            content = response.read()
        if response.status == 404 and (method == "GET" or "os-force_delete" in (body or {})):
            return None
        assert response.status < 300, f"{method} {path}: {response.status} {content}"
        return json.loads(content or "{}")

    def listed(self, kind, query=""):
        return self.ask("GET", f"{kind}s/detail?{query}")[kind + "s"]

    def settle(self, kind, item, wanted):
        """Wait for that status, or with None until it is gone."""
        end = time.monotonic() + 300
        while True:
            time.sleep(0.3)
            found = self.ask("GET", f"{kind}s/{item}")
            status = found and found[kind]["status"]
            if status == wanted:
                return item
            assert "error" not in str(status), f"{kind} {item} is {status}"
            assert time.monotonic() < end, f"{kind} {item} stays {status}"

    def create(self, kind, **fields):
        return self.settle(kind, self.ask("POST", kind + "s", {kind: fields})[kind]["id"], "available")

    def delete(self, kind, item):
        self.ask("DELETE", f"{kind}s/{item}")
        self.settle(kind, item, None)

    def act(self, volume, action, then):
        self.ask("POST", f"volumes/{volume}/action", action)
        self.settle("volume", volume, then)

    def attach(self, volume, host):
        made = self.ask("POST", "attachments", {"attachment": {"volume_uuid": volume, "connector": host}})["attachment"]
        self.ask("POST", f"attachments/{made['id']}/action", {"os-complete": None})
        return made

    @contextlib.contextmanager
    def disk(self, volume, host):
        attachment = self.attach(volume, host)
        # Without a meta leader a gateway closes new connections, and Linux too would connect again.
        with await_true(lambda: Disk(attachment["connection_info"], host["nqn"])) as disk:
            yield disk
        self.ask("DELETE", f"attachments/{attachment['id']}")

    def clear(self, name):
        """Remove a round's things in whatever state, as an administrator does after a crash."""
        for volume in self.listed("volume", f"name={name}"):
            for attachment in self.listed("attachment", f"volume_id={volume['id']}"):
                self.ask("DELETE", f"attachments/{attachment['id']}")
            for snapshot in self.listed("snapshot", f"volume_id={volume['id']}"):
                self.ask("POST", f"snapshots/{snapshot['id']}/action", {"os-force_delete": {}})
                self.settle("snapshot", snapshot["id"], None)
            self.act(volume["id"], {"os-force_delete": {}}, then=None)


def use(cinder, number):
    name, first, second = f"round-{number}", HOSTS[number % 3], HOSTS[(number + 1) % 3]
    volume = cinder.create("volume", name=name, size=1)
    with cinder.disk(volume, first) as disk:
        assert disk.read(0) == ""
        disk.write(0, f"old {number}")
        snapshot = cinder.create("snapshot", volume_id=volume)
        disk.write(0, f"new {number}")
        source = {"snapshot_id": snapshot} if number % 2 else {"source_volid": volume}
        clone = cinder.create("volume", name=name, size=1, **source)
    cinder.act(volume, {"revert": {"snapshot_id": snapshot}}, then="available")
    cinder.settle("snapshot", snapshot, "available")
    with cinder.disk(volume, second) as disk:
        cinder.act(volume, {"os-extend": {"new_size": 2}}, then="in-use")
        assert (disk.read(0), disk.size()) == (f"old {number}", 2 * GIB)
    stays = number % 10 == 0
    if stays:
        # So that there is something to compare.
        cinder.attach(volume, first)
    else:
        cinder.delete("snapshot", snapshot)
        cinder.delete("volume", volume)
    with cinder.disk(clone, second) as disk:
        assert disk.read(0) == f"{'old' if number % 2 else 'new'} {number}"
    if not stays:
        cinder.delete("volume", clone)


def one_round(cinder, number):
    """Only Cinder's death excuses a failure. The meta leader's does not."""
    assert cinder.running.wait(300)
    kills = cinder.kills
    try:
        use(cinder, number)
    except (OSError, http.client.HTTPException):
        if cinder.kills == kills:
            raise
        assert cinder.running.wait(300)
        left = [volume["status"] for volume in cinder.listed("volume", f"name=round-{number}")]
        print(f"round {number} was cut off with volumes {left}; it is cleared and repeated")
        cinder.clear(f"round-{number}")
        use(cinder, number)


def in_cinder(cinder):
    return (
        {f"volume-{each['id']}": each["size"] * GIB for each in cinder.listed("volume")},
        {(f"volume-{each['volume_id']}", f"snapshot-{each['id']}") for each in cinder.listed("snapshot")},
        {
            (f"volume-{each['volume_id']}", each["connection_info"]["target_nqn"])
            for each in cinder.listed("attachment")
        },
    )


def in_mirach(cluster):
    return (
        {each["name"]: each["sizeBytes"] for each in cluster.admin("GET", "/v1/volumes")},
        {(each["volume"], each["name"]) for each in cluster.admin("GET", "/v1/snapshots")},
        {(each["volume"], each["subsystem"]) for each in cluster.admin("GET", "/v1/hosts")},
    )


def test_cinder_and_mirach_list_the_same_and_nothing_is_left(cluster, tmp_path):
    begun = time.monotonic()
    with contextlib.closing(Cinder(tmp_path, cluster.backend())) as cinder:
        cinder.start()
        pool = ThreadPoolExecutor(4)
        try:
            rounds = [pool.submit(one_round, cinder, number) for number in range(ROUNDS)]
            for number, each in enumerate(rounds):
                each.result()
                if number == ROUNDS * 3 // 10:
                    cinder.close()
                    print(f"killed Cinder after round {number}")
                    cinder.start()
                if number == ROUNDS * 5 // 10:
                    leader = cluster.kill_meta_leader()
                    print(f"killed {leader}, the meta leader, after round {number}")
                if number == ROUNDS * 7 // 10:
                    cluster.start(leader)
        finally:
            pool.shutdown(cancel_futures=True)
        both = in_cinder(cinder)
        assert both == in_mirach(cluster)
        assert all(both)
        print("both list {} volumes, {} snapshots and {} attachments".format(*map(len, both)))
        for number in range(0, ROUNDS, 10):
            cinder.clear(f"round-{number}")
        assert in_cinder(cinder) == in_mirach(cluster) == ({}, set(), set())
    cluster.admin("DELETE", "/v1/trash")
    await_true(lambda: not cluster.admin("GET", "/v1/trash") and not cluster.admin("GET", "/v1/attachments"))
    print(f"{ROUNDS} rounds in {time.monotonic() - begun:.0f} s; nothing is left")


def test_the_scheduler_lets_a_retype_move_an_attached_volume(cluster, tmp_path):
    cluster.admin("POST", "/v1/pools", {"name": "fast", "settings": {"placementGroups": 1}})
    await_true(lambda: cluster.admin("GET", "/v1/pools/fast")["ready"])
    with contextlib.closing(Cinder(tmp_path, cluster.backend())) as cinder:
        cinder.start()
        cinder.ask("POST", "types", {"volume_type": {"name": "fast", "extra_specs": {"pool_name": "fast"}}})
        volume = cinder.create("volume", size=1)
        with cinder.disk(volume, HOSTS[0]) as disk:
            disk.write(0, "old")
            snapshot = cinder.create("snapshot", volume_id=volume)
            disk.write(0, "new")
            cinder.act(volume, {"os-retype": {"new_type": "fast", "migration_policy": "on-demand"}}, then="in-use")
            assert disk.read(0) == "new"
        with cinder.disk(cinder.create("volume", size=1, snapshot_id=snapshot), HOSTS[1]) as disk:
            assert disk.read(0) == "old"
        for each in cinder.listed("volume"):
            assert (each["volume_type"], each["os-vol-host-attr:host"]) == ("fast", HOST + "#fast")
            assert cluster.admin("GET", f"/v1/volumes/volume-{each['id']}")["pool"] == "fast"
