"""Forms a cluster of real agents on this machine, and measures it: what `scripts/scale --real N` prints.

The agents have default settings, and share one network namespace. A batch starts when all running agents list all
others. Exits with 1 if a part times out, or if an agent reports a running member as failed.
"""
# The modules of scripts/compare have no annotations.
# mypy: allow-untyped-calls
import argparse
import os
import re
import resource
import signal
import statistics
import subprocess
import sys
import time
from typing import Any, Callable

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from compare import memory_kib, traffic  # noqa: E402
from compare_clusters import HOLD, Quorumor  # noqa: E402
from agents import cpu_seconds, die_with_parent, end_well_on_signals  # type: ignore[import]  # noqa: E402
from networks import Namespaces, Refused  # type: ignore[import]  # noqa: E402

BATCH = 50
LEAVES = 10
LIMIT = 400       # seconds, for each wait
IDLE = 20         # seconds
QUIET = 2.5       # packets that an agent sends in a second; a ping and an ack are 2
STARVATION = 60   # seconds
HOGS = 48         # busy loops for each core, at the highest priority; they leave an agent 0.24 ms a second
LOSS = 60         # seconds in which a mass loss kills two thirds of the agents
RECOVERY = 120    # seconds from the last crash of a mass loss until the host must be half idle
CALM = 30         # seconds for which it must then stay half idle
SAMPLE = 10       # seconds


def host_ticks() -> tuple[int, int]:
    """The idle time and the total time of the cores that this process may use."""
    cores = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    with open("/proc/stat", encoding="ascii") as stat:
        rows = [[int(word) for word in words[1:9]] for words in map(str.split, stat) if words[0] in cores]
    return sum(row[3] + row[4] for row in rows), sum(sum(row) for row in rows)


class RealCluster(Quorumor):
    EVENTS = "/v1/events"  # the n * n events of the joins would cost more than the joins

    def __init__(self, program: str, size: int) -> None:
        super().__init__(Namespaces(), size, program)
        self.running: list[str] = []

    def host(self, name: str) -> str:
        number = int(name[1:])
        return f"10.{50 + number % 200}.{number // 200}.1"

    def cpu(self) -> float:
        return float(sum(cpu_seconds(self.agents[name].pid) for name in self.running))

    def until_statuses(self, holds: Callable[[Any], Any], what: str) -> None:
        """Asks few agents at a time, and seldom, because the answers cost the CPU time that is measured."""
        end = time.monotonic() + LIMIT
        for name in reversed(self.running):
            while not ((status := self.place.ask(name, "status")) and holds(status)):
                if time.monotonic() > end:
                    raise TimeoutError(f"waited {LIMIT} s in vain for {name} to {what}")
                time.sleep(0.5)

    def until_quiet(self) -> None:
        end = time.monotonic() + LIMIT
        while time.monotonic() < end:
            before, begun = traffic(self)[0], time.monotonic()
            time.sleep(3)
            if 0.7 * QUIET < (traffic(self)[0] - before) / (time.monotonic() - begun) / len(self.running) < QUIET:
                return
        raise TimeoutError(f"waited {LIMIT} s in vain for idle traffic")

    def until_settled(self) -> None:
        self.until_quiet()
        self.until_statuses(lambda status: status["counts"]["alive"] == len(self.running), "meet all members")

    def logged(self, words: str) -> int:
        """How often the running agents have logged this about a running member. Logs leave out part of a burst."""
        pattern, running = re.compile(rf" (n\d+) [^\n]*?{words}"), set(self.running)
        return sum(about in running for name in running for about in pattern.findall(self.place.log(name)))

    def grow(self) -> str:
        begun = time.monotonic()
        self.launch(self.names[0])
        while batch := self.names[len(self.running):][:BATCH]:
            newcomers = [name for name in batch if name != self.names[0]]
            for name in newcomers:
                self.launch(name, HOLD)
                os.waitid(os.P_PID, self.agents[name].pid, os.WSTOPPED)
            for name in newcomers:
                self.agents[name].send_signal(signal.SIGCONT)
            self.running += batch
            self.until_statuses(lambda status: sum(status["counts"].values()) == len(self.running), "list all members")
            print(f"  {len(self.running)} after {time.monotonic() - begun:.0f} s and {self.cpu():.0f} s of CPU",
                  file=sys.stderr, flush=True)
        listed = time.monotonic() - begun
        self.until_settled()
        return (f"all list all after {listed:.0f} s, and are idle after {time.monotonic() - begun:.0f} s; "
                f"{self.cpu() / len(self.running) * 1000:.0f} ms of CPU each")

    def idle(self) -> str:
        cpu, sent, begun = self.cpu(), traffic(self)[1], time.monotonic()
        time.sleep(IDLE)
        agent_seconds = (time.monotonic() - begun) * len(self.running)
        cpu, sent = self.cpu() - cpu, traffic(self)[1] - sent
        memory = statistics.mean(memory_kib(self.agents[name].pid, "Private_Dirty") for name in self.running)
        return (f"{cpu / agent_seconds * 1000:.2f} ms/s of CPU, {sent / agent_seconds:.0f} bytes/s and "
                f"{memory * 1024 / 1e6:.1f} MB of private memory each")

    def starve(self) -> str:
        priority = os.getpriority(os.PRIO_PROCESS, 0)
        os.setpriority(os.PRIO_PROCESS, 0, -20)
        hogs = [subprocess.Popen(["sh", "-c", "read -r _; while :; do :; done"], stdin=subprocess.PIPE,
                                 preexec_fn=die_with_parent) for _ in range(HOGS * len(os.sched_getaffinity(0)))]
        cpu = self.cpu()
        for hog in hogs:
            assert hog.stdin
            hog.stdin.close()
        time.sleep(STARVATION)
        for hog in hogs:
            hog.kill()
        ended, cpu = time.monotonic(), self.cpu() - cpu
        for hog in hogs:
            hog.wait()
        os.setpriority(os.PRIO_PROCESS, 0, priority)
        self.until_settled()
        return (f"{STARVATION} s with {cpu / STARVATION / len(self.running) * 1000:.2f} ms/s of CPU each; "
                f"idle traffic and no suspect {time.monotonic() - ended:.0f} s later")

    def follow(self) -> None:
        self.listen()
        assert self.follower
        self.follower.join()
        self.until_quiet()

    def end_one(self, act: Callable[[str], None], kind: str) -> float:
        gone, begun = self.running.pop(), time.monotonic()
        self.names.remove(gone)
        act(gone)
        return self.until_all_say(kind, gone, begun, LIMIT)

    def kill_one(self) -> str:
        return f"failed everywhere after {self.end_one(self.kill, 'failed'):.1f} s"

    def lose_one(self) -> str:
        return f"failed everywhere after {self.end_one(self.lose, 'failed'):.1f} s"

    def send_event(self) -> str:
        begun = time.monotonic()
        self.send(self.running[-1], "scale")
        return f"everywhere after {self.until_all_say('event', 'scale', begun, LIMIT):.2f} s"

    def leave_some(self) -> str:
        took = [self.end_one(self.leave, "left") for _ in range(LEAVES)]
        return f"known everywhere after {statistics.median(took):.2f} s (median), and at most {max(took):.2f} s"

    def sample_load(self) -> tuple[float, float]:
        """The share of the cores that is busy in the next SAMPLE seconds, and the share that the agents use."""
        begun, (idle, total), cpu = time.monotonic(), host_ticks(), self.cpu()
        time.sleep(SAMPLE)
        ended, (idle_after, total_after), cpu_after = time.monotonic(), host_ticks(), self.cpu()
        return (1 - (idle_after - idle) / (total_after - total),
                (cpu_after - cpu) / (ended - begun) / len(os.sched_getaffinity(0)))

    def until_half_idle(self, since: float) -> float:
        """Returns the seconds from `since` until the host became half idle and stayed so."""
        busy_until = elapsed = 0.0
        while elapsed < busy_until + CALM:
            host, agents = self.sample_load()
            elapsed = time.monotonic() - since
            print(f"  after {elapsed:.0f} s the host is {host:.0%} busy, and the agents use {agents:.0%} of it",
                  file=sys.stderr, flush=True)
            if host > 0.5 or (elapsed < RECOVERY and not self.knows_all_losses()):
                busy_until = elapsed
            if busy_until > RECOVERY:
                raise TimeoutError(f"the host was not half idle {RECOVERY} s after the last crash")
        return busy_until

    def knows_all_losses(self) -> bool:
        """Asks one agent. Until the crashes are detected, an idle host does not mean that the work is done."""
        status = self.place.ask(self.running[-1], "status")
        return bool(status) and status["counts"]["alive"] + status["counts"]["suspect"] == len(self.running)

    def kill_most(self) -> str:
        victims, begun = self.running[len(self.running) // 3:], time.monotonic()
        for number, name in enumerate(victims):
            time.sleep(max(0.0, begun + LOSS * number / len(victims) - time.monotonic()))
            self.running.remove(name)
            self.names.remove(name)
            self.kill(name)
        ended = time.monotonic()
        half_idle = self.until_half_idle(ended)
        self.until_statuses(lambda status: status["counts"]["alive"] == len(self.running), "list only the survivors")
        return (f"{len(victims)} killed in {ended - begun:.0f} s; "
                f"the host is half idle {half_idle:.0f} s after the last crash")

    def rotate_key(self) -> str:
        return "all have the new key after {:.1f} s, and have retired the old one after {:.1f} s".format(*self.rotate())


# The rotation is last, because every member renews its session key in the minutes after it.
PARTS = {"idle": RealCluster.idle, "starve": RealCluster.starve, "kill": RealCluster.kill_one,
         "lost": RealCluster.lose_one, "event": RealCluster.send_event, "leave": RealCluster.leave_some,
         "mass-loss": RealCluster.kill_most, "rotation": RealCluster.rotate_key}
# A mass loss runs only on request, because it leaves a smaller cluster.
DEFAULT_PARTS = [name for name in PARTS if name != "mass-loss"]


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/scale", description=__doc__)
    parser.add_argument("program", help=argparse.SUPPRESS)
    parser.add_argument("--real", metavar="N", type=int, required=True, help="the number of agents, 20 to 5000")
    parser.add_argument("--only", default=",".join(DEFAULT_PARTS),
                        help="parts, from %(default)s (the default) and mass-loss")
    given = parser.parse_args()
    if not 20 <= given.real <= 5000 or not set(given.only.split(",")) <= set(PARTS):
        parser.error(f"--real takes 20 to 5000, and --only takes {', '.join(PARTS)}")
    if os.geteuid() != 0:
        parser.error("--real needs root, for a network namespace; run it with sudo")
    end_well_on_signals()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    cluster = RealCluster(os.path.abspath(given.program), given.real)
    try:
        print(f"join: {cluster.grow()}", flush=True)
        for name in (name for name in PARTS if name in given.only.split(",")):
            if name != "mass-loss":  # it reads no events, and collecting them would load the host
                cluster.follow()
            print(f"{name}: {PARTS[name](cluster)}", flush=True)
    finally:
        for agent in cluster.agents.values():  # or the last ones would report the end of the first
            agent.send_signal(signal.SIGSTOP)
        cluster.stop()
        failed = cluster.logged("has failed")
        print(f"about running members, all logs have {cluster.logged('is suspect')} suspicions and {failed} failures")
        cluster.close()
    return 1 if failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (Refused, OSError, AssertionError) as error:
        sys.exit(f"quorumor scale: {error}")
