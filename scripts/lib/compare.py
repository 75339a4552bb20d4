"""Serf and quorumor side by side, in one run: what scripts/compare prints.

    compare.py PATH_TO_QUORUMOR [MEMBERS...] [--only PART,...]

The default is 10 and 100 members, and all parts: start, events, stream, sender, burst, rotation, kill, idle, queries,
leave, lost, leader, which compares failovers with etcd, and calls (compare_calls.py).

For the first seven parts, one cluster runs at a time. Otherwise both run, and their figures are taken together or in turns: a busy
machine changes both. So the ratios carry over to other machines, and the figures less so. Needs root, for namespaces and PSS.
"""
import argparse
import contextlib
import functools
import math
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any, Callable, Iterable

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import compare_calls  # noqa: E402
import compare_sender  # noqa: E402
from compare_clusters import Cluster, Electing, Etcd, Quorumor, QuorumorViews, QuorumorVoters, Serf  # noqa: E402
from compare_sender import Sender, Stream  # noqa: E402
from agents import Watchdog, cpu_seconds, end_well_on_signals  # noqa: E402
from networks import Namespaces, Refused, own_namespace  # noqa: E402

SETTLE = 15   # seconds after the last join; by then both have told everybody everything
IDLE = 30     # seconds
EVENTS = 1000         # at most
EVENTS_HEARD = 300    # arrivals a second in each cluster: more with a hundred members would keep two cores busy
EVENTS_FOR = 90       # seconds at most
QUERIES = 5
MASS_START = 20       # seconds at most
STARTS = 3
LEAVES = 10
ROTATIONS = 10
KILLS = 20
LOSSES = 30
PAUSES = 5
LEAVE_LIMIT = 20      # seconds
FAILURE_LIMIT = 30    # seconds
JOIN_LIMIT = 10       # seconds for a replacement; a member that missed it learns of it later by a sync
PAUSE = 3             # seconds from the start of a replacement to the next round, so that its gossip is over
LEADER_BATCHES = 3
LEADER_BATCH = 3      # clusters of each system that settle together; each loses one leader
LEADER_SETTLE = 6     # seconds; quorumor's probes are more patient with a process during its first five
TIMED_OUT = math.inf  # a round that timed out ranks after all others in a median
Figures = dict[tuple[str, int], float]  # of one system, by the row's text and digits


def ratio_text(peer: float, ours: float) -> str:
    if not (peer and math.isfinite(peer) and math.isfinite(ours)):
        return "-"
    return f"{ours / peer:.2f}" if ours >= peer / 10 else f"{ours / peer:.2g}"


def figure_text(figure: float, digits: int) -> str:
    return "timed out" if figure == TIMED_OUT else "-" if math.isnan(figure) else f"{figure:.{digits}f}"


class Table:
    """Rows of one figure for each system: (what, unit, digits), and what each has."""

    def __init__(self, peer: str) -> None:
        self.peer = peer
        self.rows = []
        self.timeouts: list[str] = []
        self.is_complete = True
        self.begun = time.monotonic()

    def say(self, text: str) -> None:
        print(f"{time.monotonic() - self.begun:6.0f} s  {text}", file=sys.stderr, flush=True)

    def attempt(self, what: str, cluster: Cluster, action: Callable[..., Any], *arguments: Any) -> Any:
        """Returns the action's result. If the action times out, notes the system and returns TIMED_OUT."""
        try:
            return action(*arguments)
        except TimeoutError as error:
            self.timeouts.append(f"{cluster.system} timed out in {what}: {error}")
            self.say(self.timeouts[-1])
            cluster.disconnect()
            return TIMED_OUT

    def say_round(self, what: str, figures: Iterable[float]) -> None:
        self.say(f"   {what}: " + " and ".join(figure_text(figure, 2) for figure in figures))

    def add(self, what, digits, peer, ours):
        cells = figure_text(peer, digits), figure_text(ours, digits)
        self.rows.append((what, *cells, ratio_text(peer, ours)))
        self.is_complete &= TIMED_OUT not in (peer, ours)
        self.say(f"{what}: {cells[0]} and {cells[1]}")

    def add_all(self, peer: Figures, ours: Figures) -> None:
        for row in peer:
            self.add(*row, peer[row], ours[row])

    def text(self, count):
        rows = [(f"{count} members", self.peer, "quorumor", "ratio"), ("---",) * 4, *self.rows]
        return ("".join("| " + " | ".join(row) + " |\n" for row in rows)
                + "".join(f"\n{line}" for line in self.timeouts) + "\n" * bool(self.timeouts))


def memory_kib(pid, field):
    with open(f"/proc/{pid}/smaps_rollup", encoding="ascii") as rollup:
        return next(int(line.split()[1]) for line in rollup if line.startswith(field + ":"))


def traffic(cluster):
    """IP packets and bytes that the whole cluster has sent: its namespace counts them."""
    pid = cluster.agents[cluster.names[0]].pid
    found = {}
    for file in ("snmp", "netstat"):
        with open(f"/proc/{pid}/net/{file}", encoding="ascii") as counters:
            lines = counters.read().splitlines()
        for keys, values in zip(lines[::2], lines[1::2]):
            layer = keys.split()[0]
            found.update({layer + key: int(value) for key, value in zip(keys.split()[1:], values.split()[1:])})
    return found["Ip:OutRequests"], found["IpExt:OutOctets"]


class Costs:
    """What the members of a cluster have cost since this was made."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.begun = cluster, time.monotonic()
        self.cpu, self.sent = self.read_cpu(), traffic(cluster)

    def read_cpu(self) -> list[float]:
        return [cpu_seconds(self.cluster.agents[name].pid) for name in self.cluster.names]

    def figures(self, when: str) -> Figures:
        cpu, sent, took = self.read_cpu(), traffic(self.cluster), time.monotonic() - self.begun
        packets, size = ((after - before) / took / len(cpu) for before, after in zip(self.sent, sent))
        median = statistics.median(after - before for before, after in zip(self.cpu, cpu))
        return {(f"CPU of a member, {when}, ms/s, median", 2): median * 1000 / took,
                (f"packets sent by a member, {when}, 1/s", 2): packets,
                (f"bytes sent by a member, {when}, 1/s", 0): size}


def measure_mass_start(table, clusters):
    """The systems take turns, because each uses all processors."""
    rounds = []
    for _ in range(STARTS):
        rounds.append([table.attempt("a mass start", c, c.mass_start, MASS_START) for c in clusters])
        table.say_round("mass start", rounds[-1])
    serf, ours = zip(*rounds)
    table.add(f"mass start: all see all, s, median of {STARTS}", 2, statistics.median(serf), statistics.median(ours))
    table.add(f"mass start: all see all, s, Serf's best and quorumor's median of {STARTS}", 2,
              min(serf), statistics.median(ours))


def measure_idle(table, clusters):
    costs = [Costs(cluster) for cluster in clusters]
    time.sleep(IDLE)
    table.add_all(*(each.figures("idle") for each in costs))
    for what, field in (("private dirty memory", "Private_Dirty"), ("proportional memory (PSS)", "Pss"),
                        ("resident memory (RSS)", "Rss")):
        table.add(f"{what}, MB, mean", 1,
                  *(statistics.mean(memory_kib(c.agents[n].pid, field) for n in c.names) * 1024 / 1e6 for c in clusters))


def measure_queries(table, clusters):
    took = [[], []]
    for _ in range(QUERIES):
        for which, cluster in enumerate(clusters):
            result = table.attempt("a query", cluster, cluster.query, cluster.names[-1])
            if result == TIMED_OUT:
                took[which].append((TIMED_OUT, TIMED_OUT))
                continue
            last, end, answered = result
            if answered != len(cluster.names):
                print(f"   {cluster.system}: {answered} of {len(cluster.names)} answered a query", file=sys.stderr)
            took[which].append((last * 1000, end * 1000))
    for which, what in enumerate(("query: last answer, ms, median", "query: the command's end, ms, median")):
        table.add(what, 0, *(statistics.median(pair[which] for pair in each) for each in took))


def send_events(cluster: Cluster) -> Figures:
    rate = max(1, min(30, EVENTS_HEARD // len(cluster.names)))  # a light load, from all members in turn
    count = min(EVENTS, EVENTS_FOR * rate)
    sent = {}
    costs = Costs(cluster)
    begun = time.monotonic()
    for i in range(count):
        topic = f"compare-{i:04}"
        sent[topic] = time.monotonic()
        cluster.send(cluster.names[i % len(cluster.names)], topic)
        time.sleep(max(0.0, begun + (i + 1) / rate - time.monotonic()))
    figures = costs.figures(f"{rate} events/s")
    time.sleep(5)
    took, lost = cluster.arrivals(sent)
    for what, part in (("median", 0.5), ("p99", 0.99)):
        figures[f"{count} events: sent to arrived, ms, {what}", 0] = took[int(part * (len(took) - 1))] * 1000
    return {**figures, (f"{count} events: deliveries that are missing", 0): lost}


def measure_alone(table: Table, clusters: list[Cluster], what: str, measure: Callable[[Cluster], Figures]) -> None:
    """One cluster runs at a time, because two large ones starve two processors."""
    def run_alone(cluster: Cluster) -> Figures:
        try:
            cluster.form()
            cluster.prepare()
            time.sleep(SETTLE)
            return measure(cluster)
        finally:
            cluster.disconnect()
            cluster.stop()

    results = [table.attempt(f"the {what}", cluster, run_alone, cluster) for cluster in clusters]
    if TIMED_OUT in results:
        table.add(what, 0, *(TIMED_OUT if result == TIMED_OUT else math.nan for result in results))
    else:
        table.add_all(*results)


def measure_events(table: Table, clusters: list[Cluster]) -> None:
    measure_alone(table, clusters, "events", send_events)


def used_so_far(cluster: Cluster) -> tuple[float, float]:
    return sum(cpu_seconds(cluster.agents[name].pid) for name in cluster.names), traffic(cluster)[1]


def attempt_stream(table: Table, cluster: Cluster, sender: Sender, rate: float) -> Stream:
    stream = table.attempt(sender.title, cluster, compare_sender.run, cluster, sender, rate, compare_sender.LASTING,
                           used_so_far)
    return Stream() if stream == TIMED_OUT else stream


def attempt_highest(table: Table, cluster: Cluster, sender: Sender) -> tuple[float, Stream]:
    found = table.attempt(sender.title, cluster, compare_sender.highest_rate, cluster, sender, used_so_far)
    return (TIMED_OUT, Stream()) if found == TIMED_OUT else found


def add_delays(table: Table, what: str, peer: Stream, ours: Stream) -> None:
    table.add(f"{what}: sent to arrived, ms, median", 0, peer.median * 1000, ours.median * 1000)
    table.add(f"{what}: sent to arrived, ms, p99", 0, peer.p99 * 1000, ours.p99 * 1000)


def measure_stream(table: Table, clusters: list[Cluster]) -> None:
    """quorumor at Serf's highest rate, and at ten times that. A rate that is not sustained shows as timed out."""
    serf, ours = clusters
    rate, peer = attempt_highest(table, serf, compare_sender.FIRST)
    if not 0 < rate < TIMED_OUT:
        return table.add("one sender: Serf's highest rate, 1/s", 1, rate, math.nan)
    same = attempt_stream(table, ours, compare_sender.FIRST, rate)
    table.add(f"one sender at {rate}/s: CPU of all members for each event, ms", 2, peer.costs[0] * 1000,
              same.costs[0] * 1000)
    table.add(f"one sender at {rate}/s: bytes of all members for each event", 0, peer.costs[1], same.costs[1])
    for sender in compare_sender.SENDERS.values():
        faster = attempt_stream(table, ours, sender, 10 * rate)
        add_delays(table, f"{sender.title} at {10 * rate}/s (Serf at {rate}/s)", peer,
                   faster if faster.is_sustained else Stream())


def measure_rate(rate: int, senders: list[str], table: Table, clusters: list[Cluster]) -> None:
    """The part stream with --rate."""
    for sender in map(compare_sender.SENDERS.__getitem__, senders):
        stream = attempt_stream(table, clusters[1], sender, rate)
        what = f"{sender.title} at {rate}/s"
        add_delays(table, what, Stream(median=math.nan, p99=math.nan), stream if stream.is_sustained else Stream())
        if stream.is_sustained:
            table.add(f"{what}: CPU of all members for each event, ms", 2, math.nan, stream.costs[0] * 1000)
            table.add(f"{what}: bytes of all members for each event", 0, math.nan, stream.costs[1])


def measure_sender(table: Table, clusters: list[Cluster]) -> None:
    serf, ours = clusters
    peer_rate, peer = attempt_highest(table, serf, compare_sender.FIRST)
    for sender in compare_sender.SENDERS.values():
        rate, stream = attempt_highest(table, ours, sender)
        table.add(f"{sender.title}: highest rate at which all get every event, 1/s", 1, peer_rate, rate)
        add_delays(table, f"{sender.title} at that rate", peer, stream)


def measure_burst(table: Table, clusters: list[Cluster]) -> None:
    serf, ours = clusters
    peer = attempt_stream(table, serf, compare_sender.FIRST, math.inf)
    for sender in (compare_sender.FIRST, compare_sender.WITHOUT_ROLE):
        table.add(f"{sender.title}: a burst of {compare_sender.BURST} is everywhere, s", 2, peer.complete_after,
                  attempt_stream(table, ours, sender, math.inf).complete_after)


def measure_rotation(table: Table, clusters: list[Cluster]) -> None:
    def rotate(cluster: Cluster) -> Figures:
        rounds = []
        for _ in range(ROTATIONS):
            rounds.append(cluster.rotate())
            table.say_round(f"{cluster.system}'s rotation", rounds[-1])
            time.sleep(PAUSE)
        held, retired = zip(*rounds)
        return {(f"rotation: all have the new key, s, median of {ROTATIONS}", 2): statistics.median(held),
                (f"rotation: none takes the old key, s, median of {ROTATIONS}", 2): statistics.median(retired),
                (f"rotation: none takes the old key, s, worst of {ROTATIONS}", 2): max(retired)}
    measure_alone(table, clusters, "rotations", rotate)


def end_members(table: Table, clusters: list[Cluster], act: str, kind: str, rounds: int,
                limit: float, until: Callable[..., float] = Cluster.until_all_say) -> list[list[float]]:
    """In each round the method `act` ends the oldest member after the seed, in all clusters at once, and a new member
    replaces it. Returns for each cluster the seconds of each round until all others had reported `kind`."""
    took: list[list[float]] = [[] for _ in clusters]
    for number in range(1, rounds + 1):
        what = f"{act} {number} of {rounds}"
        begun = []
        for cluster in clusters:
            begun.append(time.monotonic())
            table.attempt(what, cluster, getattr(cluster, act), cluster.names[1])
        for cluster, since, each in zip(clusters, begun, took):
            each.append(table.attempt(what, cluster, until, cluster, kind, cluster.names[1], since, limit))
        table.say_round(what, (each[-1] for each in took))
        replaced = time.monotonic()
        for cluster in clusters:
            cluster.replace(cluster.names[1])
        for cluster in clusters:
            table.attempt(f"the join after {what}", cluster, cluster.until_newest_is_known, replaced, JOIN_LIMIT)
        time.sleep(max(0.0, replaced + PAUSE - time.monotonic()))
    return took


def measure_leaves(table: Table, clusters: list[Cluster]) -> None:
    took = end_members(table, clusters, "leave", "left", LEAVES, LEAVE_LIMIT)
    table.add(f"leave: known to all, s, median of {LEAVES}", 2, *map(statistics.median, took))
    table.add(f"leave: the slowest member in any of {LEAVES}, s", 2, *map(max, took))


def measure_kills(table: Table, clusters: list[Cluster]) -> None:
    def kill(cluster: Cluster) -> Figures:
        took, = end_members(table, [cluster], "kill", "failed", KILLS, FAILURE_LIMIT)
        return {(f"killed process: failed at all others, s, median of {KILLS}", 2): statistics.median(took),
                (f"killed process: failed at all others, s, worst of {KILLS}", 2): max(took)}
    measure_alone(table, clusters, "kills", kill)


def measure_losses(table: Table, clusters: list[Cluster]) -> None:
    """A program can find a lost machine sooner by tolerating shorter pauses, so the two rows belong together."""
    took = end_members(table, clusters, "lose", "failed", LOSSES, FAILURE_LIMIT)
    table.add(f"lost machine: failed at all others, s, median of {LOSSES}", 2, *map(statistics.median, took))
    for what, rank in (("90th percentile", math.ceil(0.9 * LOSSES)), ("worst", LOSSES)):
        table.add(f"lost machine: failed at all others, s, {what} of {LOSSES}", 2,
                  *(sorted(each)[rank - 1] for each in took))
    took = end_members(table, clusters, "pause", "failed", PAUSES, FAILURE_LIMIT, Cluster.until_first_says)
    table.add(f"lost machine: the longest pause that nobody reports, s, least of {PAUSES}", 2, *map(min, took))


# The tables of the part `leader`: the members, quorumor's kind of cluster, the fault and its row.
FAILOVERS = [(5, QuorumorViews, Electing.fail_over, "kill -9 of the leader: new leader at all others"),
             (3, QuorumorVoters, Electing.lose_job, "lost machine: a job under a 5 s lease runs elsewhere")]
# The parts that start one cluster at a time, and those that need both formed, in the order in which they run.
ALONE = {"start": measure_mass_start, "events": measure_events, "stream": measure_stream, "sender": measure_sender,
         "burst": measure_burst, "rotation": measure_rotation, "kill": measure_kills}
FORMED = {"idle": measure_idle, "queries": measure_queries, "leave": measure_leaves, "lost": measure_losses}
PARTS = [*ALONE, *FORMED, "leader", "calls"]
ENDS = ["leave", "kill", "lost"]  # the part `ends`


def compare(program, network, count, folder, parts):
    table = Table("Serf")
    clusters = []
    try:
        for make in (lambda: Serf(network, count, folder), lambda: Quorumor(network, count, program)):
            clusters.append(make())
        for part, measure in ALONE.items():
            if part in parts:
                measure(table, clusters)
        chosen = [measure for part, measure in FORMED.items() if part in parts]
        if not chosen:
            return table
        joins = [table.attempt("the join", c, c.form) for c in clusters]
        table.add("join: all see all after the last start, s", 2, *joins)
        if TIMED_OUT in joins:
            table.timeouts.append("The other rows of this size are skipped, because they need complete clusters.")
        else:
            for cluster in clusters:
                table.attempt("the first connections", cluster, cluster.prepare)
            time.sleep(SETTLE)
            for measure in chosen:
                measure(table, clusters)
    finally:
        for cluster in clusters:
            cluster.close()
    return table


def compare_leaders(program: str, network: Namespaces, folder: str, count: int, ours: type[QuorumorViews],
                    fault: Callable[[Electing, float], float], row: str) -> Table:
    """Each failover has a new cluster, because quorumor would keep a restarted leader in quarantine."""
    table = Table("etcd")
    rounds = []
    for _ in range(LEADER_BATCHES):
        with contextlib.ExitStack() as stack:
            pairs = [(stack.enter_context(contextlib.closing(Etcd(network, count, folder))),
                      stack.enter_context(contextlib.closing(ours(network, count, program))))
                     for _ in range(LEADER_BATCH)]
            formed = [c for pair in pairs for c in pair if table.attempt("the join", c, c.form) != TIMED_OUT]
            formed = [c for c in formed
                      if table.attempt("the first election", c, c.until_elected, FAILURE_LIMIT) != TIMED_OUT]
            time.sleep(LEADER_SETTLE)
            for pair in pairs:
                rounds.append([table.attempt("a failover", c, fault, c, FAILURE_LIMIT) if c in formed else TIMED_OUT
                               for c in pair])
                table.say_round("failover", rounds[-1])
    table.add(f"{row}, s, median of {len(rounds)}", 2, *map(statistics.median, zip(*rounds)))
    return table


def refuse(text: str) -> None:
    print(f"quorumor compare: {text}", file=sys.stderr)
    sys.exit(2)


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/compare")
    parser.add_argument("program", type=os.path.abspath, help=argparse.SUPPRESS)
    parser.add_argument("members", nargs="*", default=["10", "100"], help="cluster sizes (default: 10 100)")
    parser.add_argument("--only", metavar="PART,...", type=lambda text: text.split(","), default=PARTS,
                        help="measure only these parts: " + ", ".join(PARTS) + "; ends stands for " + ", ".join(ENDS))
    compare_sender.add_options(parser)
    compare_calls.add_options(parser)
    options = parser.parse_intermixed_args()
    if options.rate is not None and not 1 <= options.rate <= 100_000:
        refuse("--rate takes 1 to 100000")
    if options.sender and options.rate is None:
        refuse("--sender needs --rate")
    if not (1 <= options.runs <= 100 and 0.1 <= options.seconds <= 600):
        refuse("--runs takes 1 to 100, and --seconds takes 0.1 to 600")
    for word in options.members:
        if not word.isdecimal() or not 8 <= int(word) <= 150:
            refuse(f"'{word}' is no number of members from 8 to 150")
    options.only = [part for word in options.only for part in (ENDS if word == "ends" else [word])]
    for part in options.only:
        if part not in PARTS:
            refuse(f"'{part}' is not a part; choose from {', '.join(PARTS)}")
    return options


def run_and_print(count: int, measure: Callable[[Namespaces, str], Table]) -> bool:
    """Returns False if a row timed out."""
    print(f"== {count} members of each", file=sys.stderr, flush=True)
    begun = time.monotonic()
    network = Namespaces()  # before the first thread
    watchdog = Watchdog()
    with tempfile.TemporaryDirectory(prefix="quorumor-compare-") as folder:
        table = measure(network, folder)
    print(f"\n{table.text(count)}\nin {time.monotonic() - begun:.0f} s; {watchdog.verdict()}", flush=True)
    return table.is_complete


def main():
    end_well_on_signals()
    options = parse()
    program = options.program
    if options.rate:
        ALONE["stream"] = functools.partial(measure_rate, options.rate, options.sender or list(compare_sender.SENDERS))
    is_complete = True
    if set(options.only) - {"leader", "calls"}:
        version = subprocess.run(["dpkg-query", "-W", "-f", "${Version}", "serf"], capture_output=True, text=True,
                                 check=True)
        print(f"Serf {version.stdout} and {os.path.basename(program)}, preset lan, encrypted")
        for count in map(int, options.members):
            is_complete &= run_and_print(
                count, lambda network, folder: compare(program, network, count, folder, options.only))
    missing = [tool for tool in ("etcd", "etcdctl") if not shutil.which(tool)]
    if "leader" in options.only and missing:
        print(f"leader: skipped, because {missing[0]} is not in PATH; install it with `scripts/prepare --with-etcd`")
    elif "leader" in options.only:
        version = subprocess.run(["etcd", "--version"], capture_output=True, text=True, check=True)
        print(f"\netcd {version.stdout.split()[2]} and {os.path.basename(program)} with --views, default settings",
              flush=True)
        for count, *failover in FAILOVERS:
            is_complete &= run_and_print(
                count, lambda network, folder: compare_leaders(program, network, folder, count, *failover))
    if "calls" in options.only:
        own_namespace()
        compare_calls.compare(options)
    return 0 if is_complete else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (Refused, OSError, AssertionError) as error:
        sys.exit(f"quorumor compare: {error}")
