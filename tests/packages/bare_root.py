#!/usr/bin/env python3
"""A cluster of the static program, in a root directory with only a shell, resolv.conf and hosts.

    sandbox PROCESSOR python3 bare_root.py PROCESSOR PROGRAM

The root has no /dev and no libraries. It has /proc only for an emulated program, because qemu before 8.0 lacks the
system call execveat. The test runs its own DNS server on the sandbox's loopback.
"""
import json
import os
import pathlib
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import threading

E2E = pathlib.Path(__file__).resolve().parent.parent / "e2e"
sys.path[:0] = [str(E2E / "helpers"), str(E2E / "networks")]
from agents import Place, end_well_on_signals, free_port, wait  # noqa: E402
from search_list import A, serve  # noqa: E402

NAMES = ["n1", "n2", "n3"]
SECONDS = 120
CONFIG = """[bootstrap]
epoch_interval_min = "1s"
[[handler]]
on = "user:deploy"
shell = 'read -r payload; echo "$payload" > "$QUORUMOR_DIR.payload"'
"""
# With these files, an ordinary program has neither algorithms nor host names.
FOREIGN_FILES = {
    "usr/lib/ssl/openssl.cnf": "openssl_conf = a\n[a]\nalg_section = b\n[b]\ndefault_properties = fips=yes\n",
    "etc/nsswitch.conf": "hosts: missing\n"}


class BareRoot(Place):
    """The nodes' directories have the same paths inside the root and outside."""

    def __init__(self, processor, program, system):
        super().__init__(program)
        self.system = pathlib.Path(system)
        self.add_files({"etc/resolv.conf": "nameserver 127.0.0.1\n", "etc/hosts": "127.0.0.1 in-hosts\n"})
        (self.system / "bin").mkdir()
        shutil.copy(program, self.system / "bin/quorumor")
        shutil.copy("/bin/busybox", self.system / "bin/sh")
        shared = [self.root] if processor == os.uname().machine else [self.root, "/proc"]
        self.mount_points = [system + path for path in shared]
        for path in shared:
            subprocess.run(["mount", "--mkdir", "--rbind", path, system + path], check=True)
        self.program = self.path("in-root")
        pathlib.Path(self.program).write_text(f'#!/bin/sh\nexec chroot {shlex.quote(system)} /bin/quorumor "$@"\n')
        os.chmod(self.program, 0o700)
        pathlib.Path(self.path("agent.toml")).write_text(CONFIG)

    def close(self):
        subprocess.run(["umount", "--lazy", *self.mount_points], check=True)
        super().close()

    def add_files(self, files):
        for name, text in files.items():
            (self.system / name).parent.mkdir(parents=True, exist_ok=True)
            (self.system / name).write_text(text)

    def command(self, name, *words):
        return self.run(*words, "--dir", self.path(name))

    def launch(self, name, *more):
        self.node(name, roles=["keymaster"] if name == "n1" else ["ops"])
        self.start(name, more=["--config", self.path("agent.toml"), *more])


def form(place):
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", 53))
    records = {"in-dns.test": {A: socket.inet_aton("127.0.0.1")}}
    threading.Thread(target=serve, args=(server, records), daemon=True).start()
    place.authority()
    place.launch("n1", "--bootstrap")
    wait(lambda: place.ask("n1", "status"), SECONDS)
    place.launch("n2", "--join", f"in-dns.test:{place.ports['n1']}")
    place.launch("n3", "--join", f"in-hosts:{place.ports['n1']}")
    wait(lambda: place.all_alive(NAMES), SECONDS)
    print("ok    three agents find their seed through DNS and /etc/hosts")


def run_handlers(place):
    place.command("n2", "event", "deploy", "v2")
    for name in NAMES:
        got = pathlib.Path(place.path(name + ".payload"))
        wait(lambda: got.exists() and got.read_text() == "v2\n", SECONDS, f"the handler of {name}")
    print("ok    each runs a handler")


def rotate(place):
    def newest(name):
        return max(int(each["epoch"]) for each in json.loads(place.command(name, "keys", "list", "--json"))["epochs"])

    order = place.path("order")
    place.run("authority", "enable", "post-quantum", "--authority", place.path("authority"), "--out", order)
    place.command("n1", "apply", order)
    wait(lambda: all(place.ask(name, "status")["tls"]["key_exchange"] == "post-quantum" for name in NAMES), SECONDS)
    wait(lambda: place.ask("n1", "keys")["rotation_allowed_in_ms"] <= 0, SECONDS)
    before = newest("n1")
    place.command("n1", "keys", "rotate")
    wait(lambda: min(map(newest, NAMES)) > before, SECONDS)
    print("ok    the cluster becomes post-quantum, and rotates its key")


def ignore_foreign_files(place):
    place.add_files(FOREIGN_FILES)
    place.ports["n4"] = free_port()
    # Unlike a seed, the advertised name is resolved by glibc.
    place.launch("n4", "--join", place.address("n1"), "--advertise", f"in-dns.test:{place.ports['n4']}")
    wait(lambda: place.all_alive([*NAMES, "n4"]), SECONDS)
    print("ok    a fourth joins, whatever the system's openssl.cnf and nsswitch.conf say")


def report_mistakes(place):
    place.add_files({"wrong.toml": 'bnid = "127.0.0.1:1"\n', "pin": "123456\n"})
    (place.system / "pin").chmod(0o600)
    done = place.call("agent", "--config", "/wrong.toml")
    assert done.returncode == 2 and "bnid" in done.stderr, done
    done = place.call("authority", "init", "--label", "a", "--out", place.path("token"), "--key",
                      "pkcs11:token=a;object=b?pin-source=file:/pin")
    assert done.returncode == 1 and "the Debian package 'quorumor'" in done.stderr, done
    print("ok    it reports a wrong setting, and names the programs that support tokens")


def main():
    with tempfile.TemporaryDirectory() as system:
        place = BareRoot(*sys.argv[1:], system)
        try:
            for step in (form, run_handlers, rotate, ignore_foreign_files, report_mistakes):
                step(place)
        except AssertionError:
            for name in place.agents:
                print(f"--- {name}\n{place.log(name)[-3000:]}")
            raise
        finally:
            place.close()


if __name__ == "__main__":
    end_well_on_signals()
    main()
