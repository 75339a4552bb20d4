"""Measures one real agent in clusters whose other members quorumor-crowd plays: what scripts/scale prints.

This shows one node's cost, not a cluster's convergence. Each ratio compares two figures of the same run.
"""
import argparse
import json
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "e2e", "helpers"))
import agents as e2e  # type: ignore[import]  # noqa: E402
import scale_commands  # noqa: E402

PARTS = ("join", "idle", "pause", "vanish")
COMMANDS = "commands"  # a further part, which runs only on request
CHURN = 10  # joins a second, and as many leaves
SIMULATED = 1000  # the size at which the idle traffic is compared with the simulator's
TRAFFIC_TOLERANCE = 0.1
VANISH_SECONDS_MAX = 150
PATIENCE = 120  # seconds, for conditions that are not measured


class Cluster:
    """A crowd, and the agent that joins it."""

    def __init__(self, programs: str, size: int) -> None:
        self.size = size
        self.place = e2e.Place(os.path.join(programs, "quorumor"), prefix="quorumor-scale-")
        self.place.authority()
        self.place.node("agent", roles=["keymaster"])
        self.port = e2e.free_port()
        self.crowd = subprocess.Popen(
            [os.path.join(programs, "quorumor-crowd"), self.place.path("authority"), str(self.port), str(size - 1)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, preexec_fn=e2e.die_with_parent)
        self.place.agents["crowd"] = self.crowd
        self.pid = 0

    def tell(self, command: str) -> str:
        assert self.crowd.stdin and self.crowd.stdout
        print(command, file=self.crowd.stdin, flush=True)
        answer: str = self.crowd.stdout.readline().strip()
        if not answer or answer.startswith("error"):
            raise AssertionError(f"quorumor-crowd, {command}: {answer or 'it has ended'}")
        return answer

    def connect(self) -> Any:
        return e2e.AdminConnection(os.path.join(self.place.path("agent"), "agent.sock"), timeout=PATIENCE)

    def get(self, path: str) -> bytes | None:
        connection = self.connect()
        try:
            connection.request("GET", path)
            answer = connection.getresponse()
            return bytes(answer.read()) if answer.status == 200 else None
        except OSError:
            return None
        finally:
            connection.close()

    def status(self) -> Any:
        """An overloaded agent may time out a request."""
        for _ in range(5):
            if answer := self.get("/v1/status"):
                return json.loads(answer)
        raise AssertionError(f"the agent does not answer:\n{self.place.log('agent')[-2000:]}")

    def traffic(self) -> dict[str, int]:
        counters = self.status()["counters"]
        return {name: int(counters[name]) for name in ("datagrams_out", "bytes_out", "bytes_in")}

    @staticmethod
    def cpu_of(pid: int) -> float:
        return float(e2e.cpu_seconds(pid))

    @staticmethod
    def wait(condition: Any, what: str) -> None:
        e2e.wait(condition, 2 * PATIENCE, what)

    def cpu(self) -> float:
        return self.cpu_of(self.pid)

    def loop_cpu(self) -> float:
        with open(f"/proc/{self.pid}/schedstat", encoding="ascii") as stat:
            return int(stat.read().split()[0]) / 1e9

    def private_mb(self) -> float:
        with open(f"/proc/{self.pid}/smaps_rollup", encoding="ascii") as lines:
            return sum(int(line.split()[1]) for line in lines if line.startswith("Private_Dirty")) * 1024 / 1e6

    def join(self) -> dict[str, float]:
        checks = float(self.tell("verify"))
        config = self.place.path("agent.toml")
        with open(config, "w", encoding="ascii") as file:
            file.write("members_max = 16384\n" + scale_commands.CONFIG)
        begun = time.monotonic()
        self.pid = self.place.start("agent", more=["--config", config, "--join", f"127.1.0.1:{self.port}"]).pid
        e2e.wait(lambda: self.get("/readyz"), PATIENCE, "the join")
        figures = {"checks": checks, "join": time.monotonic() - begun, "join_cpu": self.cpu()}
        names = [member["name"] for member in json.loads(self.get("/v1/members") or "[]")]
        expected = ["agent"] + [f"played-{i}" for i in range(self.size - 1)]
        assert sorted(names) == sorted(expected), f"the agent lists {len(names)} members of {self.size}"
        return figures

    def settle(self) -> None:
        """A newcomer pings 50 members a second until it has met all. Their own pings shorten that."""
        def is_quiet() -> bool:
            before = self.traffic()["datagrams_out"]
            time.sleep(2)
            return self.traffic()["datagrams_out"] - before <= 8

        self.tell("meet")
        e2e.wait(is_quiet, PATIENCE, "the agent to meet all members")

    def idle(self, seconds: float) -> dict[str, float]:
        before = self.traffic()
        cpu = self.cpu()
        time.sleep(seconds)
        cpu = self.cpu() - cpu
        after = self.traffic()
        rates = {name: (after[name] - before[name]) / seconds for name in after}
        return {"idle_cpu": cpu / seconds * 1000, "memory": self.private_mb(), **rates}

    def longest_pause(self, is_over: Any) -> tuple[float, float]:
        """The longest wait for a trivial request in ms, and the most CPU time that the event loop used during one."""
        wall = cpu = 0.0
        connection = self.connect()
        while not is_over():
            begun, used = time.monotonic(), self.loop_cpu()
            connection.request("GET", "/healthz")
            connection.getresponse().read()
            wall, cpu = max(wall, time.monotonic() - begun), max(cpu, self.loop_cpu() - used)
            time.sleep(0.005)
        connection.close()
        return wall * 1000, cpu * 1000

    def pause(self, seconds: float) -> dict[str, float]:
        def load() -> None:
            self.tell(f"churn {CHURN}")
            for words in (["members", "--json"], ["keys", "rotate"], ["members", "--json"]):
                time.sleep(seconds / 3)
                subprocess.run([self.place.program, *words, "--dir", self.place.path("agent")], check=True,
                               stdout=subprocess.DEVNULL)
            self.tell("churn 0")

        with ThreadPoolExecutor() as pool:
            loading = pool.submit(load)
            wall, cpu = self.longest_pause(loading.done)
            loading.result()
        e2e.wait(lambda: self.status()["counts"]["alive"] == self.size, PATIENCE, "all joins and leaves")
        return {"pause": wall, "pause_cpu": cpu, "busy_memory": self.private_mb()}

    def vanish(self) -> dict[str, float]:
        count = self.size // 4
        cpu, begun = self.cpu(), time.monotonic()
        self.tell(f"vanish {count}")
        failed = 0
        while failed < count and time.monotonic() - begun < VANISH_SECONDS_MAX:
            time.sleep(1)
            failed = self.status()["failed"]["members"]
        took = time.monotonic() - begun
        assert failed <= count, f"{failed} members have failed, and only {count} have vanished"
        return {"vanish": took, "unfailed": count - failed, "vanish_cpu": self.cpu() - cpu,
                "vanish_memory": self.private_mb()}


# The figure, its label and digits, and its floor: another figure of the same size, or itself in the first size.
ROWS = (
    ("checks", "Signature checks of a join alone, CPU s", 3, None),
    ("join_cpu", "Join, CPU s (ratio to the checks)", 3, "checks"),
    ("join", "Join, s (ratio to the checks)", 2, "checks"),
    ("memory", "Idle: private memory, MB", 1, "memory"),
    ("idle_cpu", "Idle: CPU, ms/s", 3, "idle_cpu"),
    ("datagrams_out", "Idle: datagrams sent, 1/s", 2, "datagrams_out"),
    ("bytes_out", "Idle: bytes sent, 1/s", 0, "bytes_out"),
    ("bytes_in", "Idle: bytes received, 1/s", 0, "bytes_in"),
    ("pause", "Churn, rotation, list: longest pause, ms", 0, "pause"),
    ("pause_cpu", "  most CPU in one pause, ms", 0, "pause_cpu"),
    ("busy_memory", "  private memory afterwards, MB", 1, "busy_memory"),
    ("vanish", "A quarter vanishes: all failed after, s", 0, "vanish"),
    ("unfailed", f"  not failed after {VANISH_SECONDS_MAX} s", 0, None),
    ("vanish_cpu", "  CPU, s", 2, "vanish_cpu"),
    ("vanish_memory", "  private memory afterwards, MB", 1, "vanish_memory"),
)


def print_table(figures: dict[int, dict[str, float]]) -> None:
    first = next(iter(figures.values()))
    print(f"\n{'Members (ratio to the first column)':44}" + "".join(f"{size:>18,}" for size in figures))
    listed = {row[0] for row in ROWS}
    for name, label, digits, floor in (*ROWS, *((name, name, 1, name) for name in first if name not in listed)):
        if name not in first:
            continue
        cells = []
        for own in figures.values():
            base = 0 if floor is None else first[name] if floor == name else own[floor]
            cells.append(f"{own[name]:.{digits}f}" + (f" ({own[name] / base:.1f})" if base else ""))
        print(f"{label:44}" + "".join(f"{cell:>18}" for cell in cells))


def matches_simulator(programs: str, cluster: Cluster, own: dict[str, float]) -> bool:
    """Compares the idle traffic with that of a cluster in which every member runs the real core."""
    path = cluster.place.path("simulated.json")
    subprocess.run([os.path.join(programs, "quorumor-sim"), "run", "long/steady-thousand", "--fast-crypto", "--quiet",
                    "--runs", "1", "--json", path],
                   check=True, stdout=subprocess.DEVNULL)
    with open(path, encoding="utf-8") as file:
        simulated = json.load(file)["points"][0]["runs"][0]["figures"]
    matches = True
    print(f"\nIdle traffic among {SIMULATED:,}, compared with the full simulator:")
    for name, theirs in (("datagrams_out", "messages_sent"), ("bytes_out", "bytes_sent"), ("bytes_in", "bytes_sent")):
        ratio = own[name] / simulated[theirs]
        matches = matches and abs(ratio - 1) <= TRAFFIC_TOLERANCE
        print(f"  {name}: {own[name]:.1f}/s, simulated {simulated[theirs]:.1f}/s ({ratio:.2f})")
    return matches


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", help="the directory with quorumor, quorumor-crowd and quorumor-sim")
    parser.add_argument("sizes", nargs="*", type=int, default=[100, 1000, 10000], help="the first is the floor")
    parser.add_argument("--only", default=",".join(PARTS), help="from %(default)s,commands; the join always runs")
    parser.add_argument("--seconds", type=float, default=30, help="of the idle part; the pause part takes a third")
    given = parser.parse_args()
    parts = given.only.split(",")
    if not set(parts) <= {*PARTS, COMMANDS}:
        parser.error(f"--only takes {', '.join(PARTS)} and {COMMANDS}")
    if COMMANDS in parts and ("vanish" in parts or "pause" in parts or min(given.sizes) < 100):
        parser.error(f"the part {COMMANDS} needs at least 100 members, and cannot run with pause or vanish")
    if not all(10 <= size <= 16000 for size in given.sizes) or given.seconds <= 0:
        parser.error("a size must be 10 to 16000, and --seconds positive")
    e2e.end_well_on_signals()
    watchdog = e2e.Watchdog()
    clusters = {size: Cluster(given.programs, size) for size in given.sizes}
    for cluster in clusters.values():
        cluster.tell("verify")  # answered once the crowd has made its members
    figures = {size: cluster.join() for size, cluster in clusters.items()}

    def measure(part: Any, at_once: int) -> None:
        with ThreadPoolExecutor(at_once) as pool:
            for size, found in zip(clusters, pool.map(part, clusters.values())):
                figures[size].update(found or {})

    if parts != ["join"]:
        measure(Cluster.settle, len(clusters))
    if "idle" in parts:
        measure(lambda cluster: cluster.idle(given.seconds), len(clusters))
    if "pause" in parts:
        measure(lambda cluster: cluster.pause(given.seconds / 3), 1)
    if "vanish" in parts:
        measure(Cluster.vanish, len(clusters))
    if COMMANDS in parts:
        measure(lambda cluster: scale_commands.measure(cluster, given.seconds), 1)
    print_table(figures)
    print(f"\n{watchdog.verdict()}")
    is_sound = not any(own.get("unfailed") for own in figures.values())
    if "idle" in parts and SIMULATED in clusters:
        is_sound = matches_simulator(given.programs, clusters[SIMULATED], figures[SIMULATED]) and is_sound
    return 0 if is_sound else 1


if __name__ == "__main__":
    sys.exit(main())
