"""Serf and quorumor side by side, in one run: what scripts/compare prints.

    compare.py PATH_TO_QUORUMOR [MEMBERS...] [--only PART,...]

The default is 10 and 100 members, and all parts: start, idle, events, queries, rotation, ends.

Both clusters run at the same time, and each figure of one is taken together with the other's, or in turns with it: a busy
machine changes both. So the ratios carry over to other machines, and the figures less so. Needs root, for namespaces and PSS.
"""
import argparse
import os
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from compare_clusters import Quorumor, Serf  # noqa: E402
from agents import Watchdog, cpu_seconds, end_well_on_signals  # noqa: E402
from networks import Namespaces, Refused  # noqa: E402

SETTLE = 15   # seconds after the last join; by then both have told everybody everything
IDLE = 30     # seconds
EVENTS = 1000         # at most
EVENTS_HEARD = 300    # arrivals a second in each cluster: more with a hundred members would keep two cores busy
EVENTS_FOR = 90       # seconds at most
QUERIES = 5
MASS_START = 20       # seconds at most
ROUNDS = 3    # of mass starts, of kills and of leaves


class Table:
    """Rows of one figure for each system: (what, unit, digits), and what each has."""

    def __init__(self):
        self.rows = []
        self.begun = time.monotonic()

    def add(self, what, digits, serf, ours):
        ratio = f"{ours / serf:.2g}" if serf else "-"
        self.rows.append((what, f"{serf:.{digits}f}", f"{ours:.{digits}f}", ratio))
        print(f"{time.monotonic() - self.begun:6.0f} s  {what}: {serf:.{digits}f} and {ours:.{digits}f}", file=sys.stderr,
              flush=True)

    def text(self, count):
        rows = [(f"{count} members", "Serf", "quorumor", "ratio"), ("---",) * 4, *self.rows]
        return "".join("| " + " | ".join(row) + " |\n" for row in rows)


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
    """What members have cost since this was made."""

    def __init__(self, clusters):
        self.clusters, self.begun, self.before = clusters, time.monotonic(), self.look(clusters)

    @staticmethod
    def look(clusters):
        return [({n: cpu_seconds(c.agents[n].pid) for n in c.names}, traffic(c)) for c in clusters]

    def add_to(self, table, when):
        after, took = self.look(self.clusters), time.monotonic() - self.begun
        table.add(f"CPU of a member, {when}, ms/s, median", 2,
                  *(statistics.median(a[n] - b[n] for n in a) * 1000 / took
                    for (b, _), (a, _) in zip(self.before, after)))
        for amount, what in enumerate(("packets", "bytes")):
            table.add(f"{what} sent by a member, {when}, 1/s", 2 - 2 * amount,
                      *((a[amount] - b[amount]) / took / len(cluster.names)
                        for (_, b), (_, a), cluster in zip(self.before, after, self.clusters)))


def measure_mass_start(table, clusters):
    """The systems take turns, because each uses all processors."""
    took = zip(*([cluster.mass_start(MASS_START) for cluster in clusters] for _ in range(ROUNDS)))
    table.add(f"mass start: all see all, s, median of {ROUNDS}, cut off at {MASS_START}", 2,
              *map(statistics.median, took))


def measure_idle(table, clusters):
    costs = Costs(clusters)
    time.sleep(IDLE)
    costs.add_to(table, "idle")
    for what, field in (("private dirty memory", "Private_Dirty"), ("proportional memory (PSS)", "Pss"),
                        ("resident memory (RSS)", "Rss")):
        table.add(f"{what}, MB, mean", 1,
                  *(statistics.mean(memory_kib(c.agents[n].pid, field) for n in c.names) * 1024 / 1e6 for c in clusters))


def measure_queries(table, clusters):
    took = [[], []]
    for _ in range(QUERIES):
        for which, cluster in enumerate(clusters):
            last, end, answered = cluster.query(cluster.names[-1])
            if answered != len(cluster.names):
                print(f"   {cluster.system}: {answered} of {len(cluster.names)} answered a query", file=sys.stderr)
            took[which].append((last * 1000, end * 1000))
    for which, what in enumerate(("query: last answer, ms, median", "query: the command's end, ms, median")):
        table.add(what, 0, *(statistics.median(pair[which] for pair in each) for each in took))


def arrivals(cluster, sent):
    """Of each event at each member: the seconds that it took; and how many did not arrive."""
    took = []
    for name in cluster.names:
        for at, line in cluster.lines.said[name]:
            begin = line.find(b"compare-")
            if begin >= 0 and (topic := line[begin:begin + 12].decode()) in sent and cluster.needle("event", topic) in line:
                took.append(at - sent[topic])
    return sorted(took), len(sent) * len(cluster.names) - len(took)


def measure_events(table, clusters):
    rate = max(1, min(30, EVENTS_HEARD // len(clusters[0].names)))  # quorumor takes 40 a second of all members together
    count = min(EVENTS, EVENTS_FOR * rate)
    sent = [{}, {}]
    costs = Costs(clusters)
    begun = time.monotonic()
    for i in range(count):
        for which, cluster in enumerate(clusters):
            topic = f"compare-{i:04}"
            sent[which][topic] = time.monotonic()
            cluster.send(cluster.names[i % len(cluster.names)], topic)
        time.sleep(max(0.0, begun + (i + 1) / rate - time.monotonic()))
    costs.add_to(table, f"{rate} events/s")
    time.sleep(5)
    found = [arrivals(cluster, each) for cluster, each in zip(clusters, sent)]
    for what, part in (("median", 0.5), ("p99", 0.99)):
        table.add(f"{count} events: sent to arrived, ms, {what}", 0,
                  *(took[int(part * (len(took) - 1))] * 1000 for took, _ in found))
    table.add(f"{count} events: deliveries that are missing", 0, *(lost for _, lost in found))


def measure_rotation(table, clusters):
    rotations = list(zip(*(c.rotate() for c in clusters)))
    table.add("rotation: all have the new key, s", 2, *rotations[0])
    table.add("rotation: none takes the old key, s", 2, *rotations[1])


def measure_ends(table, clusters):
    """The same happens to a member of each cluster at one moment."""
    for kind, what, act in (("left", "leave: known to all, s, median", lambda c, n: c.leave(n)),
                            ("dead", "kill -9: failed at all others, s, median", lambda c, n: c.agents[n].kill())):
        took = [[], []]
        for _ in range(ROUNDS):
            victims = [c.names[-1] for c in clusters]
            begun = []
            for cluster, victim in zip(clusters, victims):
                begun.append(time.monotonic())
                act(cluster, victim)
            for which, cluster in enumerate(clusters):
                took[which].append(cluster.until_all_say(kind, victims[which], begun[which]))
                cluster.forget(victims[which])
        table.add(what, 2, *map(statistics.median, took))


# The parts that need formed clusters, in the order in which they run.
FORMED = {"idle": measure_idle, "events": measure_events, "queries": measure_queries, "rotation": measure_rotation,
          "ends": measure_ends}
PARTS = ["start", *FORMED]


def compare(program, network, count, folder, parts):
    table = Table()
    clusters = []
    try:
        for make in (lambda: Serf(network, count, folder), lambda: Quorumor(network, count, program)):
            clusters.append(make())
        if "start" in parts:
            measure_mass_start(table, clusters)
        table.add("join: all see all after the last start, s", 2, *(c.form() for c in clusters))
        if chosen := [measure for part, measure in FORMED.items() if part in parts]:
            for cluster in clusters:
                cluster.prepare()
            time.sleep(SETTLE)
            for measure in chosen:
                measure(table, clusters)
    finally:
        for cluster in clusters:
            cluster.close()
    return table.text(count)


def refuse(text: str) -> None:
    print(f"quorumor compare: {text}", file=sys.stderr)
    sys.exit(2)


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/compare")
    parser.add_argument("program", type=os.path.abspath, help=argparse.SUPPRESS)
    parser.add_argument("members", nargs="*", default=["10", "100"], help="cluster sizes (default: 10 100)")
    parser.add_argument("--only", metavar="PART,...", type=lambda text: text.split(","), default=PARTS,
                        help="measure only these parts: " + ", ".join(PARTS))
    options = parser.parse_intermixed_args()
    for word in options.members:
        if not word.isdecimal() or not 8 <= int(word) <= 150:  # six members end before the run does
            refuse(f"'{word}' is no number of members from 8 to 150")
    for part in options.only:
        if part not in PARTS:
            refuse(f"'{part}' is not a part; choose from {', '.join(PARTS)}")
    return options


def main():
    end_well_on_signals()
    options = parse()
    program = options.program
    version = subprocess.run(["dpkg-query", "-W", "-f", "${Version}", "serf"], capture_output=True, text=True, check=True)
    print(f"Serf {version.stdout} and {os.path.basename(program)}, preset lan, encrypted, both at the same time")
    for count in map(int, options.members):
        print(f"== {count} members of each", file=sys.stderr, flush=True)
        begun = time.monotonic()
        network = Namespaces()  # before the first thread
        watchdog = Watchdog()
        with tempfile.TemporaryDirectory(prefix="quorumor-compare-") as folder:
            text = compare(program, network, count, folder, options.only)
        print(f"\n{text}\nin {time.monotonic() - begun:.0f} s; {watchdog.verdict()}", flush=True)


if __name__ == "__main__":
    try:
        main()
    except (Refused, OSError, AssertionError) as error:
        sys.exit(f"quorumor compare: {error}")
