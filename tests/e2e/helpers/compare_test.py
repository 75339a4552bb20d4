#!/usr/bin/env python3
"""How scripts/compare treats timeouts and a missing etcd. The clusters are stand-ins without processes.

    compare_test.py
"""
import contextlib
import io
import os
import sys
import time
import unittest
from unittest import mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "scripts", "lib"))
import compare  # noqa: E402
from compare_clusters import Cluster, EventRefused  # noqa: E402


class Scripted(Cluster):
    """Members report each change after `delay`, but the seed misses the (kind, member) pairs in `missed`."""

    def __init__(self, system, delay, missed=()):
        self.system, self.delay, self.missed = system, delay, missed
        super().__init__(mock.MagicMock(), 4)
        self.lines.said = {name: [] for name in self.names}

    def needle(self, kind, about):
        return f"{kind} {about};".encode()

    def report(self, kind, about, readers):
        for name in readers:
            if name != "n1" or (kind, about) not in self.missed:
                self.lines.said[name].append((time.monotonic() + self.delay, self.needle(kind, about)))

    def form(self):
        self.lines.said = {name: [] for name in self.names}
        return 1.0

    def launch(self, name):
        self.lines.said[name] = []
        self.report("alive", name, self.names)
        for other in self.names:
            self.report("alive", other, [name])

    def leave(self, name):
        self.report("left", name, self.names)

    def kill(self, name):
        self.report("failed", name, self.names)


class Clock:
    """Virtual time, so that a limit passes at once and a busy machine changes no figure."""

    def __init__(self):
        self.now = 1.0

    def sleep(self, seconds):
        self.now += seconds


class Timeouts(unittest.TestCase):
    def run_main(self, parts, serf=None, ours=None):
        clock, out = Clock(), io.StringIO()
        with (mock.patch.multiple(time, monotonic=lambda: clock.now, sleep=clock.sleep),
              mock.patch.multiple(compare, Serf=lambda *_: serf, Quorumor=lambda *_: ours, Namespaces=mock.Mock(),
                                  Watchdog=mock.Mock(), subprocess=mock.Mock()),
              mock.patch.object(sys, "argv", ["compare.py", "quorumor", "10", "--only", parts]),
              mock.patch.dict(os.environ, PATH=""),
              contextlib.redirect_stdout(out), contextlib.redirect_stderr(io.StringIO())):
            return compare.main(), out.getvalue().splitlines()

    def test_a_row_that_times_out_names_the_system_and_the_run_goes_on(self):
        code, lines = self.run_main("leave,kill", Scripted("serf", 2, [("left", "n23")]), Scripted("quorumor", 1))
        self.assertIn("serf timed out in leave 2 of 10: 1 of 3 members did not report n23 as left within 20 s: n1",
                      lines)
        self.assertIn("| leave: the slowest member in any of 10, s | timed out | 1.00 | - |", lines)
        self.assertIn("| leave: known to all, s, median of 10 | 2.00 | 1.00 | 0.50 |", lines)
        self.assertIn("| killed process: failed at all others, s, median of 20 | 2.00 | 1.00 | 0.50 |", lines)
        self.assertEqual(code, 1)

    def test_rounds_that_time_out_count_in_the_median(self):
        for misses, row, expected in ((9, "| 2.00 | 1.00 | 0.50 |", 1), (11, "| 2.00 | timed out | - |", 1)):
            missed = [("failed", f"n{2 + i}") for i in range(misses)]
            code, lines = self.run_main("kill", Scripted("serf", 2), Scripted("quorumor", 1, missed))
            self.assertIn("| killed process: failed at all others, s, median of 20 " + row, lines)
            self.assertIn("| killed process: failed at all others, s, worst of 20 | 2.00 | timed out | - |", lines)
            self.assertEqual(sum(line.startswith("quorumor timed out in kill") for line in lines), misses)
            self.assertEqual(code, expected)

    def test_a_report_after_the_limit_does_not_count(self):
        _, lines = self.run_main("kill", Scripted("serf", 2), Scripted("quorumor", compare.FAILURE_LIMIT + 1))
        self.assertIn("| killed process: failed at all others, s, median of 20 | 2.00 | timed out | - |", lines)

    def test_a_cluster_that_does_not_form_skips_only_the_rows_that_need_it(self):
        ours = Scripted("quorumor", 1)
        ours.form = mock.Mock(side_effect=TimeoutError("no answer"))
        code, lines = self.run_main("leave,leader", Scripted("serf", 2), ours)
        self.assertIn("quorumor timed out in the join: no answer", lines)
        self.assertFalse([line for line in lines if line.startswith("| leave")])
        self.assertTrue(lines[-1].startswith("leader: "))
        self.assertEqual(code, 1)

    def test_events_are_sent_while_only_one_cluster_runs(self):
        running, seen = set(), set()

        class Sending(Scripted):
            def form(self):
                running.add(self.system)
                self.agents = {name: mock.Mock(pid=os.getpid()) for name in self.names}
                return 1.0

            def stop(self):
                running.discard(self.system)

            def send(self, name, topic):
                seen.add((self.system, *running))
                self.report("event", topic, self.names)

        _, lines = self.run_main("events", Sending("serf", 2, [("event", "compare-0007")]), Sending("quorumor", 1))
        self.assertEqual(seen, {("serf", "serf"), ("quorumor", "quorumor")})
        self.assertIn("| 1000 events: sent to arrived, ms, median | 2000 | 1000 | 0.50 |", lines)
        self.assertIn("| 1000 events: deliveries that are missing | 1 | 0 | 0 |", lines)

    def test_one_sender_is_limited_by_losses_refusals_and_a_growing_delay(self):
        class Limited(Scripted):
            NUMBERED = None

            def form(self):
                self.agents = {name: mock.Mock(pid=os.getpid()) for name in self.names}
                self.sent_at = 0.0

            def stop(self):
                pass

            def send_numbered(self, name, topic, number):
                pause, self.sent_at = time.monotonic() - self.sent_at, time.monotonic()
                delay = 0.1
                if self.system == "serf" and pause < 0.99 / 10:
                    return
                if name == "n4" and pause < 0.99 / 4:
                    raise EventRefused()
                if topic == "compare" and pause < 0.99 / 30:
                    return
                if topic != "compare":  # above 20 a second, the delay grows too slowly to show in a short run
                    delay += max(0.0, number / 20 - number * pause) / 20
                for reader in self.names:
                    self.lines.numbers[reader].append((time.monotonic() + delay, [number]))

        _, lines = self.run_main("sender", Limited("serf", 0), Limited("quorumor", 0))
        row = ": highest rate at which all get every event, 1/s | 10.0 | "
        self.assertIn("| one sender" + row + "30.0 | 3.00 |", lines)
        self.assertIn("| one sender without a role" + row + "4.0 | 0.40 |", lines)
        self.assertIn("| one sender of three names in turn" + row + "20.0 | 2.00 |", lines)
        self.assertIn("| one sender at that rate: sent to arrived, ms, p99 | 100 | 100 | 1.00 |", lines)

    def test_a_missing_etcd_skips_its_row(self):
        self.assertEqual(self.run_main("leader"), (0, [
            "leader: skipped, because etcd is not in PATH; install it with `scripts/prepare --with-etcd`"]))


if __name__ == "__main__":
    unittest.main()
