"""A host in QEMU, whose root is the Debian 13 that runs these tests. Its gateway runs outside."""

import contextlib
import os
import shlex
import socket
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

OPS = Path(__file__).parents[2]
_ROOT = Path(sys.executable).parents[2]
_EXIT = "MIRACH-GUEST exit "
_PATIENCE_S = 1800


def _kernel():
    """Return the image and the version of the guests' kernel."""
    name = os.environ.get("KERNEL") or "newest"
    file = Path(subprocess.check_output([OPS / "testing/guest/kernel", name], text=True).strip())
    return file, file.name.removeprefix("vmlinuz-")


def module(name, folder):
    """Unpack a module of the guests' kernel, and return its file."""
    kernel, version = _kernel()
    packed = next(Path(kernel.parents[1], "lib/modules", version).rglob(f"{name}.ko*"))
    (folder / name).write_bytes(subprocess.check_output(["xz", "-dcf", packed]))
    return folder / name


@contextlib.contextmanager
def image(files):
    """Yield a folder that guests boot from. `files` maps their paths to files and folders of this machine."""
    # Beside the root, so that hard links can stand for a copy.
    with tempfile.TemporaryDirectory(dir=_ROOT.parent) as name:
        folder, root = Path(name), Path(name, "root")
        subprocess.check_call([OPS / "testing/guest/make-initramfs.sh", _kernel()[1], folder / "initramfs", "nvme"])
        subprocess.check_call(["cp", "-al", _ROOT, root])
        for path, source in files.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            subprocess.check_call(["cp", "-rL", "--remove-destination", source, root / path])
        subprocess.check_call(["mkfs.ext4", "-q", "-O", "^has_journal", "-d", root, folder / "disk", "2G"])
        yield folder


class Guest:
    def __init__(self, folder, console):
        options = {
            "-accel": "tcg",
            "-m": "1024",
            "-display": "none",
            "-kernel": _kernel()[0],
            "-initrd": folder / "initramfs",
            "-append": "console=ttyS0 panic=-1 no_timer_check mitigations=off mirach.step=obey",
            "-drive": f"file={folder}/disk,format=raw,if=virtio,snapshot=on",
            "-nic": "user,model=virtio-net-pci,net=10.0.0.0/24,ipv6=off",
        }
        command = ["qemu-system-x86_64", "-no-reboot", "-serial", f"file:{console}", "-serial", "stdio"]
        command += [word for pair in options.items() for word in pair]
        self._qemu = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self._watchdog = threading.Timer(_PATIENCE_S, self._qemu.kill)
        self._watchdog.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._watchdog.cancel()
        self._qemu.kill()
        self._qemu.wait()

    def boot(self):
        self._answer("boot")
        # By the name, `mirach map` takes the gateways outside for this host's.
        self._outside(f"hostname {socket.gethostname()}; ip link set lo up; mount -t ext4 /dev/vda /mnt")
        self._outside("for each in dev proc sys; do mount --bind /$each /mnt/$each; done")
        # The packages are only unpacked.
        self._outside("chroot /mnt /usr/bin/busybox --install -s /usr/bin")
        self.run("for each in passwd group; do cp /usr/share/base-passwd/$each.master /etc/$each; done")
        self.run("cat /usr/share/ca-certificates/mozilla/* >/etc/ssl/certs/ca-certificates.crt")
        self.run("echo 127.0.0.1 localhost $(hostname) >/etc/hosts; mkdir -p /dev/shm /dev/disk/by-id")
        self.run("/usr/lib/systemd/systemd-udevd --daemon --resolve-names=never >/dev/console 2>&1")

    def forward(self, *ports):
        """Bring ports of this machine's loopback to the guest's."""
        for port in ports:
            self._outside(f"nc -ll -p {port} -e nc 10.0.0.2 {port} >/dev/null 2>&1 &")
            self._outside(f"until netstat -ltn | grep -q ':{port} '; do usleep 10000; done")

    def run(self, line):
        """Run it in `sh -e`, where it must succeed, and return what it printed."""
        return self._outside(f"PATH=/usr/sbin:/usr/bin /bin/chroot /mnt /usr/bin/sh -ec {shlex.quote(line)}")

    def _outside(self, line):
        print(line, file=self._qemu.stdin, flush=True)
        return self._answer(line)

    def _answer(self, what):
        output = ""
        while (line := self._qemu.stdout.readline()) and not line.startswith(_EXIT):
            output += line
        assert line.strip() == _EXIT + "0", f"{what}\n{output}"
        return output.strip()
