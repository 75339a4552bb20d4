"""The part `commands` of scripts/scale: the CPU time of each command whose work grows with members or bytes.

A figure is the time of the command and of the agent together. The inputs grow with the cluster, so a ratio above that
of the cluster sizes shows work that grows faster than its input.
"""
import os
import random
import shutil
import subprocess
import time
from typing import Any

BYTES_PER_MEMBER = 1600  # of the payload, so 16 MB among 10,000
MEMBERS_PER_ORDER = 25
CONFIG = '[[handler]]\non = ["call:get", "query:get"]\nshell = \'cat "$QUORUMOR_DIR/../payload"\'\n'
# They run in this order, in the cluster's directory.
COMMANDS = (
    "status", "metrics", "check", "members", "members --name played-42", "members --near played-1", "why played-42",
    "peers", "sites", "reachability", "access", "keys list", "debug bundle --out bundle",
    "send agent note --file payload", "call agent get", "query get --node agent",
    "render hosts --trust-address .*",
    "export --out export", "authority learn --from export", "authority list", "authority log",
    "authority backup --out backup", "authority renew --all --from export --out renewals",
    "authority revoke played-42 --reason x --from export --out order",
    "root propose --planned --from export --new-authority next --out succession", "root show succession",
    "apply revocations", "apply renewals",
)
RENDER = "render, idle, ms/s"
WRITTEN = "  bytes written for each revocation"


def label_of(command: str) -> str:
    return command.split(" --out")[0].split(" --new-authority")[0].split(" --reason")[0][:44]


def start(cluster: Any, command: str) -> "subprocess.Popen[bytes]":
    words = command.split()
    if words[0] == "authority" or words[:2] == ["root", "propose"]:
        words += ["--authority", "authority"]
    elif words[0] != "root":
        words += ["--dir", "agent"]
    with open(cluster.place.path("output"), "wb") as output:
        return subprocess.Popen([os.path.abspath(cluster.place.program), *words], cwd=cluster.place.root,
                                stdin=subprocess.DEVNULL, stdout=output, stderr=output)


def cpu_ms_of(cluster: Any, command: str) -> float:
    before: float = cluster.cpu()
    process = start(cluster, command)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0 and command not in ("check", "reachability"):  # these report the crowd's shortcuts
        with open(cluster.place.path("output"), encoding="utf-8", errors="replace") as output:
            raise AssertionError(f"quorumor {command}: {output.read()[-500:]}")
    return float(usage.ru_utime + usage.ru_stime + cluster.cpu() - before) * 1000


def prepare(cluster: Any) -> None:
    place = cluster.place
    with open(place.path("payload"), "wb") as payload:
        payload.write(random.randbytes(min(cluster.size * BYTES_PER_MEMBER, 16 << 20)))
    place.run("root", "keygen", "--key", place.path("root"))
    cpu_ms_of(cluster, "authority root --threshold 1 root.pub --out naming")
    with open(place.path("revocations"), "wb") as orders:
        for _ in range(cluster.size // MEMBERS_PER_ORDER):
            shutil.copytree(place.path("authority"), place.path("copy"))  # so that the ledger stays small
            place.run("authority", "revoke", random.randbytes(16).hex(), "--reason", "retired",
                      "--authority", place.path("copy"), "--out", place.path("copy/order"))
            with open(place.path("copy/order"), "rb") as order:
                orders.write(order.read())
            shutil.rmtree(place.path("copy"))


def bytes_written(pid: int) -> int:
    with open(f"/proc/{pid}/io", encoding="ascii") as counts:
        return int(counts.read().split("wchar:")[1].split()[0])


def idle_render(cluster: Any, seconds: float) -> float:
    """The CPU time that a `render` adds while nothing changes."""
    def rate(*pids: int) -> float:
        before = sum(map(cluster.cpu_of, pids))
        time.sleep(seconds)
        return float(sum(map(cluster.cpu_of, pids)) - before) / seconds * 1000

    alone = rate(cluster.pid)
    process = cluster.place.agents["render"] = start(cluster, "render hosts --out hosts")
    cluster.wait(lambda: os.path.exists(cluster.place.path("hosts")), "render's file")
    cluster.wait(lambda: b'"asking":true' not in cluster.get("/v1/addresses"), "the members' addresses")
    time.sleep(6)  # the last write waits for a quiet time
    together = rate(cluster.pid, process.pid)
    process.kill()
    process.wait()
    return together - alone


def measure(cluster: Any, seconds: float) -> dict[str, float]:
    prepare(cluster)
    figures = {RENDER: idle_render(cluster, seconds)}
    for command in COMMANDS:
        written = bytes_written(cluster.pid)
        figures[label_of(command)] = cpu_ms_of(cluster, command)
        if command == "apply revocations":
            figures[WRITTEN] = (bytes_written(cluster.pid) - written) / cluster.status()["revocations"]
    return figures
