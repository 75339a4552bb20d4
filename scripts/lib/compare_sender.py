"""The rows of scripts/compare for one sender of 64-byte events: its highest steady rate, the delay and the cost at a
given rate, and a burst. A rate counts if every member gets each event, and the delay does not grow."""
import argparse
import dataclasses
import math
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Callable

from compare_clusters import Cluster, EventRefused

RATES = [0.4, 1, 4, 10, 20, 30, 40, 60, 100, 150, 200, 300, 400, 600, 1000, 1500, 2000, 3000]  # a second
SETTLE = 5      # seconds after the last join
TRIAL = 10      # seconds for each step of the search
LASTING = 120   # seconds for a rate that counts
DRAIN = 5       # seconds after the last event, in which all must have arrived
GROWTH_MAX = 1  # seconds by which the last events may take longer than the others, and by which a send may be late
BURST = 500
BURST_DRAIN = 30  # seconds


@dataclasses.dataclass(frozen=True)
class Sender:
    title: str
    member: int = 0  # the first member is a keymaster, and the others have no role
    names: tuple[str, ...] = ("compare",)


FIRST = Sender("one sender")
WITHOUT_ROLE = Sender("one sender without a role", member=-1)
THREE_NAMES = Sender("one sender of three names in turn", names=("compare.a", "compare.b", "compare.c"))
SENDERS = {"first": FIRST, "without-role": WITHOUT_ROLE, "three-names": THREE_NAMES}


@dataclasses.dataclass
class Stream:
    """The outcome of one run. The times are in seconds, and infinite unless it is sustained."""
    is_sustained: bool = False
    median: float = math.inf
    p99: float = math.inf
    complete_after: float = math.inf  # from the first send to the last arrival
    costs: tuple[float, float] = (math.inf, math.inf)  # CPU seconds and bytes of all members, for each event


Meter = Callable[[Cluster], tuple[float, float]]  # the CPU seconds and bytes that a cluster has used so far


def send_all(cluster: Cluster, sender: Sender, count: int, rate: float) -> list[float] | None:
    """The moment of each send. None if one is refused, or if the agent's interface or this script is too slow."""
    sent, begun = [0.0] * count, time.monotonic()

    def send_share(first: int) -> bool:
        for number in range(first, count, cluster.SENDERS):
            time.sleep(max(0.0, begun + number / rate - time.monotonic()))
            sent[number] = time.monotonic()
            if math.isfinite(rate) and sent[number] > begun + number / rate + GROWTH_MAX:
                print(f"   the agent's interface or this script cannot send {rate}/s", file=sys.stderr)
                return False
            try:
                cluster.send_numbered(cluster.names[sender.member], sender.names[number % len(sender.names)], number)
            except EventRefused as refusal:
                print(f"   {refusal}", file=sys.stderr)
                return False
        return True

    with ThreadPoolExecutor(cluster.SENDERS) as pool:
        return sent if all(list(pool.map(send_share, range(cluster.SENDERS)))) else None


def judge(cluster: Cluster, sent: list[float]) -> Stream:
    delays = []
    for name in cluster.names:
        arrived = cluster.numbered_arrivals(name)
        if len(arrived) < len(sent):
            return Stream()
        delays.append([arrived[number] - at for number, at in enumerate(sent)])
    ranked = sorted(delay for each in delays for delay in each)
    median = ranked[len(ranked) // 2]
    last_tenth = statistics.median(delay for each in delays for delay in each[len(sent) * 9 // 10:])
    end = max(at + delay for each in delays for at, delay in zip(sent, each))
    return Stream(last_tenth <= median + GROWTH_MAX, median, ranked[int(0.99 * (len(ranked) - 1))], end - min(sent))


def run(cluster: Cluster, sender: Sender, rate: float, seconds: float, meter: Meter | None = None) -> Stream:
    """Sends in a new cluster, so that no run inherits a backlog. An infinite rate sends one burst."""
    is_burst = math.isinf(rate)
    count = BURST if is_burst else max(3, round(seconds * rate))
    try:
        cluster.form()
        cluster.prepare()
        time.sleep(SETTLE)
        cluster.begin_numbered()
        before = meter(cluster) if meter else (0.0, 0.0)
        sent = send_all(cluster, sender, count, rate)
        end = time.monotonic() + (BURST_DRAIN if is_burst else DRAIN)
        while sent and time.monotonic() < end and any(cluster.count_numbered(name) < count for name in cluster.names):
            time.sleep(0.2)
        after = meter(cluster) if meter else (0.0, 0.0)
        stream = judge(cluster, sent) if sent else Stream()
    finally:
        cluster.disconnect()
        cluster.stop()
    stream.costs = ((after[0] - before[0]) / count, (after[1] - before[1]) / count)
    what = f"a burst of {count}" if is_burst else f"{rate}/s for {seconds} s"
    print(f"   {cluster.system}, {sender.title}: {'sustains' if stream.is_sustained else 'fails at'} {what}",
          file=sys.stderr)
    return stream


def highest_rate(cluster: Cluster, sender: Sender, meter: Meter) -> tuple[float, Stream]:
    """A binary search in RATES with short runs, then long runs downwards. 0 if even the first rate fails."""
    low, high = -1, len(RATES)
    while high - low > 1:
        middle = (low + high) // 2
        low, high = (middle, high) if run(cluster, sender, RATES[middle], TRIAL).is_sustained else (low, middle)
    for rate in reversed(RATES[:low + 1]):
        stream = run(cluster, sender, rate, LASTING, meter)
        if stream.is_sustained:
            return rate, stream
    return 0, Stream()


def add_options(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("the part stream")
    group.add_argument("--rate", type=int, help="measure only quorumor, at this many events a second, 1 to 100000")
    group.add_argument("--sender", choices=SENDERS, action="append",
                       help="with --rate, measure only this sender; may be repeated")
