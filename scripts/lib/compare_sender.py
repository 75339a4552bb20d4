"""The row of scripts/compare for one sender: the highest steady rate at which every member gets each of its events."""
import itertools
import sys
import time
from typing import Iterator

from compare_clusters import Cluster, EventRefused

RATES = [0.1, 0.2, 0.3, 0.4, 0.6, 1, 2, 3, 4, 6, 10, 20, 30, 40, 60, 100, 150, 200, 300, 400, 600, 1000]  # a second
SETTLE = 5   # seconds after the last join
TRIAL = 10   # seconds, and at least three events
DRAIN = 5    # seconds after the last event, in which all must have arrived


def sustains(cluster: Cluster, rate: float, topics: Iterator[str]) -> bool:
    """Raises EventRefused. A rate that this script cannot send counts as not sustained."""
    sender, count = cluster.names[-1], max(3, round(TRIAL * rate))
    cluster.spend_burst(sender)
    time.sleep(1)  # until that burst has arrived
    cluster.spend_burst(sender)
    sent: dict[str, float] = {}
    begun = time.monotonic()
    for number, topic in enumerate(itertools.islice(topics, count), 1):
        time.sleep(max(0.0, begun + (number + 1) / rate - time.monotonic()))
        if time.monotonic() > begun + (number + 1) / rate + 1:
            print(f"   the agent's interface or this script cannot send {rate}/s", file=sys.stderr)
            return False
        sent[topic] = time.monotonic()
        cluster.send(sender, topic)
    end = time.monotonic() + DRAIN
    while (missing := cluster.arrivals(sent)[1]) and time.monotonic() < end:
        time.sleep(0.5)
    return not missing


def highest_rate(cluster: Cluster, order: str | None) -> float:
    """A binary search in RATES; 0 if even the first fails. A trial that leaves a backlog ends the cluster."""
    topics = (f"compare-{number:04x}" for number in itertools.count())
    low, high = -1, len(RATES)
    try:
        while high - low > 1:
            if not cluster.is_running():
                cluster.form()
                cluster.prepare()
                if order:
                    cluster.enable(order)
                time.sleep(SETTLE)
            middle = (low + high) // 2
            try:
                has_passed = sustains(cluster, RATES[middle], topics)
                if not has_passed:
                    cluster.disconnect()
                    cluster.stop()
            except EventRefused:
                has_passed = False
            print(f"   {cluster.system} {'sustains' if has_passed else 'fails at'} {RATES[middle]}/s", file=sys.stderr)
            low, high = (middle, high) if has_passed else (low, middle)
    finally:
        cluster.disconnect()
        cluster.stop()
    return RATES[low] if low >= 0 else 0
