"""Machines with systemd as process 1, for the steps of tests/e2e/manual/production.py.

Each has its own namespaces, cgroup and disk, so they need root, cgroup v2 and overlayfs. Their network has no way out.
"""
import os
import pathlib
import signal
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "e2e" / folder) for folder in ("helpers", "manual")]
from agents import wait  # noqa: E402
from production import Machine  # noqa: E402
from three_hosts import Host  # noqa: E402


def own_cgroup():
    mounts = [line.split() for line in pathlib.Path("/proc/mounts").read_text().splitlines()]
    top = next((words[1] for words in mounts if words[2] == "cgroup2"), None)
    assert top, "systemd needs cgroup v2, which is not mounted"
    return pathlib.Path(top + pathlib.Path("/proc/self/cgroup").read_text().split("0::")[1].strip())


class SystemdMachine(Machine):
    """Runs the manual's commands unchanged, as root in /root, which is `directory` outside."""
    LOG = "journalctl --no-pager --lines 60"

    def __init__(self, network, place, name, base):
        network.add(name)
        self.name, self.base, self.address = name, base, network.host(name)
        self.directory, self.disk = place.path(name), place.path(name + ".disk")
        self.enter_network = network.enter(name)
        self.cgroup = own_cgroup() / f"{os.path.basename(place.root)}-{name}"
        self.power = self.shell = self.systemd = None
        os.mkdir(self.directory, 0o700)

    def boot(self):
        def enter():
            self.enter_network()
            (self.cgroup / "cgroup.procs").write_text("0")

        self.cgroup.mkdir()
        self.power = subprocess.Popen(["unshare", "--mount", "--pid", "--uts", "--ipc", "--cgroup", "--kill-child",
                                       HERE / "boot", self.base, self.disk, self.directory, self.name],
                                      stdin=subprocess.DEVNULL, preexec_fn=enter, start_new_session=True)
        wait(self.has_booted, 120, f"systemd on {self.name}")
        self.shell = subprocess.Popen(["nsenter", "--target", str(self.systemd), "--all", "env", "-i", "-C", "/root",
                                       "HOME=/root", "PATH=/usr/sbin:/usr/bin", "bash", "-em"], text=True,
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                      start_new_session=True)
        self.run("systemctl is-system-running --wait || true")

    def has_booted(self):
        assert self.power.poll() is None, f"{self.name} did not boot"
        for pid in pathlib.Path(f"/proc/{self.power.pid}/task/{self.power.pid}/children").read_text().split():
            self.systemd = int(pid)
        socket = f"/proc/{self.systemd}/root/run/systemd/private"
        return (self.cgroup / "init.scope").exists() and os.path.exists(socket)

    def here(self, text):
        return text

    def run(self, commands):
        """The shell reads its commands from standard input, so they must not."""
        return Host.run(self, f"{{\n{commands}\n}} < /dev/null")

    def give(self, file, other):
        """As after a copy over the network, the file belongs to the user who receives it."""
        super().give(file, other)
        other.run(f"chown -R root: {file}")

    def shut_down(self):
        self.shell.communicate("exit\n")  # first, because nsenter would stop for good when systemd stops the shell
        self.shell = None
        os.kill(self.systemd, signal.SIGRTMIN + 4)  # as `systemctl poweroff`
        self.power.wait(120)
        self.close()

    def crash(self):
        self.close()

    def close(self):
        if self.power:
            self.power.kill()
            self.power.wait()
        if self.shell:
            super().close()
        self.power = self.shell = self.systemd = None
        if self.cgroup.exists():
            wait(lambda: "populated 0" in (self.cgroup / "cgroup.events").read_text(), 60)
            for folder, _, _ in os.walk(self.cgroup, topdown=False):
                os.rmdir(folder)
