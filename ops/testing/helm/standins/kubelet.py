"""Stands in for the kubelets of all nodes: runs each scheduled pod in a network namespace.

Containers get their rendered command, environment, mounts, user and capabilities, on a read-only root. Probes and
the pre-stop hook run. This machine's /usr and the distribution replace the image. Privileged containers and those of
other images do not run.

  hosts/NODE                a node's file system
  pods/POD/CONTAINER.exec   runs a command in a container
  pods/POD.address          if it exists, the address that the pod gets next
  logs/POD.CONTAINER        a container's output
"""

import base64
import itertools
import os
import re
import shlex
import shutil
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path
from typing import Any

from api import SERVER, call

HOME, JAVA_HOME = sys.argv[1:]
NUMBERS = itertools.count(10)
PAUSE = 1


def sh(script: str) -> None:
    subprocess.run(["sh", "-ec", script], check=True)


class Pod:
    def __init__(self, manifest: Any) -> None:
        self.meta, self.spec = manifest["metadata"], manifest["spec"]
        self.name = self.meta["name"]
        self.api = f"api/v1/namespaces/{self.meta['namespace']}"
        self.folder = Path("pods", self.name).absolute()
        self.deleted = threading.Event()
        self.address = SERVER
        self.network: list[str] = []
        self.volumes: dict[str, Path] = {}
        self.ready: bool | None = None

    def connect(self) -> None:
        number = next(NUMBERS)
        chosen = Path("pods", self.name + ".address")
        self.address = chosen.read_text().strip() if chosen.exists() else f"198.51.100.{number}"
        chosen.unlink(missing_ok=True)
        self.network = ["nsenter", f"--net=/run/netns/{self.name}"]
        sh(f"""ip netns add {self.name}
            ip link add pod{number} up type veth peer eth0 netns {self.name}
            ip route replace {self.address} dev pod{number}
            ip -n {self.name} link set lo up
            ip -n {self.name} link set eth0 up
            ip -n {self.name} address add {self.address} dev eth0
            ip -n {self.name} route add default via {SERVER} dev eth0 onlink""")

    def files(self, source: Any) -> dict[str, str]:
        """Raises KeyError while an item is missing."""
        if "projected" in source:
            return {name: text for each in source["projected"]["sources"] for name, text in self.files(each).items()}
        if "serviceAccountToken" in source:
            account = f"{self.api}/serviceaccounts/{self.spec['serviceAccountName']}"
            return {"token": call(account + "/token", "POST", {})["status"]["token"]}
        if "downwardAPI" in source:
            return {"namespace": self.meta["namespace"]}
        if wanted := source.get("secret"):
            encoded = call(f"{self.api}/secrets/{wanted['secretName']}").get("data", {})
            data = {key: base64.b64decode(value).decode() for key, value in encoded.items()}
        elif wanted := source.get("configMap"):
            data = call(f"{self.api}/configmaps/{wanted['name']}")["data"]
        else:
            return {}
        return {item["path"]: data[item["key"]] for item in wanted["items"]} if "items" in wanted else data

    def volume(self, source: Any) -> Path:
        if claim := source.get("persistentVolumeClaim"):
            bound = call(f"{self.api}/persistentvolumeclaims/{claim['claimName']}")["spec"]["volumeName"]
            source = call(f"api/v1/persistentvolumes/{bound}")["spec"]
        on_host = source.get("hostPath") or source.get("local")
        path = Path("hosts", self.spec["nodeName"] + on_host["path"]) if on_host else self.folder / source["name"]
        path.mkdir(parents=True, exist_ok=True)
        if "emptyDir" in source:
            path.chmod(0o777)
        for name, text in self.files(source).items():
            (path / name).write_text(text)
            if "secret" in source and "fsGroup" not in self.spec["securityContext"]:
                (path / name).chmod(source["secret"]["defaultMode"])
        return path.absolute()

    def await_volumes(self) -> bool:
        while not self.deleted.is_set():
            try:
                for each in self.spec["volumes"]:
                    self.volumes[each["name"]] = self.volumes.get(each["name"]) or self.volume(each)
                return True
            except KeyError:
                time.sleep(PAUSE)
        return False

    def report(self, ready: bool) -> None:
        if ready != self.ready:
            self.ready = ready
            now = time.strftime("%FT%TZ", time.gmtime())
            conditions = [{"type": "Ready", "status": str(ready), "lastTransitionTime": now}]
            status = {"phase": "Running", "conditions": conditions, "podIP": self.address}
            call(f"{self.api}/pods/{self.name}/status", "PATCH", {"status": status})

    def run(self) -> None:
        if self.await_volumes():
            if not self.spec.get("hostNetwork"):
                self.connect()
            self.report(ready=False)
            self.run_containers()
            if self.network:
                sh(f"ip -n {self.name} link delete eth0; ip netns delete {self.name}")
        shutil.rmtree(self.folder, ignore_errors=True)
        call(f"{self.api}/pods/{self.name}", "DELETE", {"gracePeriodSeconds": 0})

    def run_containers(self) -> None:
        running = []
        for spec in self.spec.get("initContainers", []) + self.spec["containers"]:
            if "/mirach:" in spec["image"] and not spec["securityContext"].get("privileged"):
                container = Container(self, spec)
                if spec in self.spec["containers"] or spec.get("restartPolicy"):
                    running.append(container)
                elif container.process.wait():
                    raise ChildProcessError(spec["name"])
        while not self.deleted.wait(PAUSE):
            for container in running:
                container.restart_if_ended()
            self.report(all(container.passes_probes() for container in running))
        for container in reversed(running):
            container.stop()


class Container:
    def __init__(self, pod: Pod, spec: Any) -> None:
        self.pod, self.spec = pod, spec
        self.env = {"PATH": "/opt/mirach/bin:/usr/bin", "JAVA_HOME": JAVA_HOME, "KUBERNETES_SERVICE_HOST": SERVER}
        for variable in spec.get("env", []):
            self.env[variable["name"]] = self.value(variable)
        self.exec = str(pod.folder / (spec["name"] + ".exec"))
        Path(self.exec).write_text(self.entry())
        self.started = False
        self.process = self.start()

    def expand(self, text: str) -> str:
        return re.sub(r"\$\((\w+)\)", lambda found: self.env.get(found[1], found[0]), text)

    def value(self, variable: Any) -> Any:
        if "value" in variable:
            return self.expand(variable["value"])
        if key := variable["valueFrom"].get("configMapKeyRef"):
            return self.pod.files({"configMap": key})[key["key"]]
        fields = {"metadata.name": self.pod.name, "spec.nodeName": self.pod.spec["nodeName"]}
        return fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]

    def make_root(self) -> Path:
        pod, root = self.pod, Path(self.pod.folder, self.spec["name"] + ".root")
        (root / "etc").mkdir(parents=True)
        for name in "bin", "lib", "lib64":
            (root / name).symlink_to("usr/" + name)
        own = f"{pod.name}.{pod.spec.get('subdomain')}.{pod.meta['namespace']}.svc.cluster.local"
        (root / "etc/hosts").write_text(f"127.0.0.1 localhost\n{pod.address} {own} {os.uname().nodename}\n")
        if pod.spec["dnsPolicy"] == ("ClusterFirst" if pod.network else "ClusterFirstWithHostNet"):
            (root / "etc/resolv.conf").write_text(f"nameserver {SERVER}\n")
        return root

    def entry(self) -> str:
        root = self.make_root()
        # Java uses the class-data archive only if it also finds the jars where they were when the archive was made.
        image = ["/usr", "/dev", "/proc", "/etc/alternatives", JAVA_HOME, HOME, *map(str, Path("/etc").glob("java*"))]
        mounts = [(path, path, True) for path in image] + [(HOME, "/opt/mirach", True)]
        for each in self.spec["volumeMounts"]:
            mounts.append((str(self.pod.volumes[each["name"]]), each["mountPath"], each.get("readOnly", False)))
        commands = [["mount", "--bind", "-r", str(root), str(root)]]
        for source, target, read_only in mounts:
            Path(f"{root}{target}").mkdir(parents=True, exist_ok=True)
            commands.append(["mount", "--bind", "-r" if read_only else "-w", source, f"{root}{target}"])
        security = self.pod.spec["securityContext"] | self.spec["securityContext"]
        rights = [
            f"--reuid={security.get('runAsUser', 0)}",
            f"--regid={security.get('runAsGroup', 0)}",
            "--clear-groups",
            "--bounding-set=-all" + "".join(",+" + name.lower() for name in security["capabilities"].get("add", [])),
        ]
        variables = map("=".join, self.env.items())
        commands.append(["exec", "chroot", str(root), "setpriv", *rights, "env", "-i", *variables])
        script = "\n".join(map(shlex.join, commands)) + ' "$@"'
        return shlex.join(["exec", *self.pod.network, "unshare", "--mount", "sh", "-ec", script, "sh"]) + ' "$@"'

    def spawn(self, command: list[str]) -> subprocess.Popen[bytes]:
        with Path("logs", f"{self.pod.name}.{self.spec['name']}").open("a") as log:
            return subprocess.Popen(["sh", self.exec, *command], stdout=log, stderr=log)

    def start(self) -> subprocess.Popen[bytes]:
        return self.spawn([self.expand(word) for word in self.spec.get("command", ["mirach"]) + self.spec["args"]])

    def restart_if_ended(self) -> None:
        if self.process.poll() is not None:
            print("restarting", self.pod.name, self.spec["name"], flush=True)
            self.started = False
            self.process = self.start()

    def passes_probes(self) -> bool:
        self.started = self.started or all(map(self.passes, ["startupProbe", "livenessProbe", "readinessProbe"]))
        # Entering a container takes too much CPU to repeat it.
        return self.started and ("exec" in self.spec.get("readinessProbe", {}) or self.passes("readinessProbe"))

    def passes(self, kind: str) -> bool:
        probe = self.spec.get(kind)
        if not probe:
            return True
        if "exec" in probe:
            return self.spawn(probe["exec"]["command"]).wait() == 0
        url = f"http://{self.pod.address}:{probe['httpGet']['port']}{probe['httpGet']['path']}"
        try:
            urllib.request.urlopen(url, timeout=probe["timeoutSeconds"]).close()
        except OSError:
            return False
        return True

    def stop(self) -> None:
        if "lifecycle" in self.spec and self.spawn(self.spec["lifecycle"]["preStop"]["exec"]["command"]).wait():
            raise ChildProcessError("preStop")
        self.process.terminate()
        self.process.wait()


def main() -> None:
    pods: dict[str, Pod] = {}
    while True:
        for manifest in call("api/v1/pods?fieldSelector=spec.nodeName!=")["items"]:
            uid = manifest["metadata"]["uid"]
            if uid not in pods:
                pods[uid] = Pod(manifest)
                threading.Thread(target=pods[uid].run).start()
            if "deletionTimestamp" in manifest["metadata"]:
                pods[uid].deleted.set()
        time.sleep(PAUSE)


main()
