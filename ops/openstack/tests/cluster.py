"""A closed cluster as the manual sets it up for OpenStack: a project, its token, and gateways that take its orders."""

import http.client
import json
import os
import random
import socket
import ssl
import subprocess
import time
from pathlib import Path

PROJECT = "openstack"
# Each is also the own gateway of the host of its name.
GATEWAYS = ("compute-1", "compute-2")
NODES = ("node-1", "node-2", "node-3")


def await_true(condition, patience_s=600):
    """Return the condition's first true value. A server that is away counts as false."""
    end = time.monotonic() + patience_s
    while True:
        try:
            last = condition()
            if last:
                return last
        except (OSError, http.client.HTTPException) as e:
            last = e
        assert time.monotonic() < end, f"waited in vain for {condition.__code__}: {last!r}"
        time.sleep(0.1)


def free_ports(count):
    """Return ports below those of outgoing connections, which would take one while its server restarts."""
    ports = []
    while len(ports) < count:
        port = random.randrange(10_000, 32_000)
        with socket.socket() as probe:
            if port not in ports and probe.connect_ex(("127.0.0.1", port)):
                ports.append(port)
    return ports


class Cluster:
    def __init__(self, folder):
        self.folder = folder
        self.endpoints = []
        self.ca_file = folder / "ca.pem"
        self.token_file = folder / "token"
        self._processes = {}
        self._launcher = Path(os.environ["MIRACH_HOME"], "bin/mirach")
        self._environment = {**os.environ, "MIRACH_JAVA_OPTS": "-XX:TieredStopAtLevel=1"}

    def found(self):
        ports = iter(free_ports(3 * len(NODES) + 2 * len(GATEWAYS)))
        for node in NODES:
            addresses = {f"{kind}-address": f"127.0.0.1:{next(ports)}" for kind in ("http", "native", "raft")}
            self.endpoints.append(addresses["http-address"])
            self._configure(node, {"data-dirs": [f"{self.folder}/{node}-disk"], **addresses})
            self.start(node)
        for node in NODES:
            await_true(lambda node=node: self.admin("GET", "/v1/node", node=node))
        founded = self.admin("POST", "/v1/cluster/found", {"nodes": len(NODES), "placementGroups": 2})
        for node, code in zip(NODES[1:], founded["codes"]):
            await_true(lambda n=node, c=code: self.admin("POST", "/v1/node/join", {"code": c}, n) is not None)
        await_true(self._serves)
        self.admin("POST", f"/v1/projects/{PROJECT}", {})
        self.token_file.write_text(self.new_token("cinder") + "\n")
        self.ca_file.write_text(self.mirach("ca", "show", "--pem"))
        for name in GATEWAYS:
            listen = [f"nvme://127.0.0.1:{next(ports)}", f"nvme+plain://127.0.0.1:{next(ports)}"]
            self._configure(name, {"endpoints": self.endpoints, "ca": str(self.ca_file), "listen": listen})
            key = self.mirach("gateway", "key", "--config", self.folder / f"{name}.yaml").strip()
            self.enrol(name, key)
            self.start(name)
        await_true(lambda: [g["state"] for g in self.admin("GET", "/v1/gateways")] == ["UP"] * len(GATEWAYS))

    def enrol(self, name, key):
        tls = ssl.create_default_context(cafile=self.ca_file)
        connection = http.client.HTTPSConnection(self.endpoints[0], timeout=90, context=tls)
        bearer = {"Authorization": "Bearer " + self.token_file.read_text().strip()}
        self._ask(connection, "POST", "/v1/gateways", {"name": name, "keySha256": key}, bearer)

    def new_token(self, name):
        return self.mirach("token", "create", name, "--role", "platform", "--project", PROJECT).strip()

    def _serves(self):
        status = self.admin("GET", "/v1/status")
        up = [node for node in status["nodes"] if node["state"] == "UP"]
        return status["pgs"]["total"] and not status["pgs"]["unserved"] and len(up) == len(NODES)

    def _configure(self, name, settings):
        settings = {"name": name, "state-dir": f"{self.folder}/{name}", **settings}
        (self.folder / f"{name}.yaml").write_text(json.dumps(settings))

    def start(self, name):
        command = [self._launcher, "node" if name in NODES else "gateway", "start", "--config", f"{name}.yaml"]
        with (self.folder / f"{name}.log").open("a") as log:
            self._processes[name] = subprocess.Popen(
                command, cwd=self.folder, env=self._environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def kill(self, name):
        process = self._processes.pop(name)
        process.kill()
        process.wait()

    def kill_meta_leader(self):
        leader = self.admin("GET", "/v1/status")["metaLeader"]
        self.kill(leader)
        return leader

    def close(self):
        for name in list(self._processes):
            self.kill(name)

    def _socket(self, node=None):
        return f"{self.folder}/{node or next(n for n in NODES if n in self._processes)}/admin.sock"

    def mirach(self, *arguments):
        environment = {**self._environment, "MIRACH_ENDPOINT": "unix:" + self._socket()}
        return subprocess.check_output([self._launcher, *arguments], env=environment, text=True)

    def admin(self, method, path, body=None, node=None):
        """Ask as root on a node, and so not by the driver's code. A refusal is an HTTPException."""
        connection = http.client.HTTPConnection("localhost")
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(90)
        connection.sock.connect(self._socket(node))
        return self._ask(connection, method, path, body, {})

    @staticmethod
    def _ask(connection, method, path, body, headers):
        try:
            payload = None if body is None else json.dumps(body)
            connection.request(method, path, payload, {"Content-Type": "application/json", **headers})
            response = connection.getresponse()
            content = response.read()
        finally:
            connection.close()
        if response.status >= 300:
            raise http.client.HTTPException(f"{method} {path}: {response.status} {content.decode()}")
        return json.loads(content or "{}")

    def backend(self):
        """Return the section of cinder.conf."""
        return {
            "volume_driver": "mirach_cinder.driver.MirachDriver",
            "mirach_endpoints": ",".join(self.endpoints),
            "mirach_ca_file": str(self.ca_file),
            "mirach_token_file": str(self.token_file),
            "mirach_gateways": ",".join(GATEWAYS),
            "mirach_unencrypted_hosts": "small,small.Example.org,without-gateway",
        }
