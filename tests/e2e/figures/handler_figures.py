#!/usr/bin/env python3
"""What a handler's run costs, compared with a disk flush and with the spawn of a shell.

    handler_figures.py QUORUMOR... [--rounds N]

For each program it prints the median time from a message to the start of an idle handler, and the time of one run in a
backlog. Give it an earlier release too: their rounds alternate, so a change of load affects both. Set TMPDIR to a
folder on the disk that you want to measure.
"""
import argparse
import os
import statistics
import time
from pathlib import Path

from agents import wait
from data_cluster import PATIENCE, DataCluster

# A run prints one line to a pipe. The trigger `message:hold` blocks the queue until it has read a line from another.
HANDLER = """
[[handler]]
on = "message"
shell = '[ $QUORUMOR_MESSAGE = hold ] && read line < $QUORUMOR_DIR.go; echo > $QUORUMOR_DIR.pipe'
"""
BACKLOG = 100


def milliseconds(action):
    begun = time.perf_counter()
    action()
    return (time.perf_counter() - begun) * 1000


class Subject:
    """One agent, which sends messages to itself."""

    def __init__(self, program):
        self.cluster = DataCluster(os.path.abspath(program), preset="lan", config=HANDLER)
        for suffix in "pipe", "go":
            os.mkfifo(self.cluster.path(f"n1.{suffix}"))
        self.pipe, self.go = (os.open(self.cluster.path(f"n1.{suffix}"), os.O_RDWR) for suffix in ("pipe", "go"))
        self.cluster.launch("n1")
        wait(lambda: self.cluster.ask("n1", "status")["joined"], PATIENCE)
        self.starts, self.runs = [], []

    def send(self, name):
        status, answer = self.cluster.request("n1", "POST", f"/v1/send?member=n1&name={name}", b"")
        assert status == 200, answer

    def measure_start(self):
        time.sleep(0.05)
        self.starts.append(milliseconds(lambda: (self.send("job"), os.read(self.pipe, 1))))

    def measure_backlog(self):
        for name in ["hold"] + ["job"] * BACKLOG:
            self.send(name)
        os.write(self.go, b"\n")
        os.read(self.pipe, 1)
        self.runs.append(milliseconds(lambda: [os.read(self.pipe, 1) for _ in range(BACKLOG)]) / BACKLOG)


def flush(path):
    with path.open("ab", buffering=0) as file:
        file.write(bytes(200))
        os.fsync(file.fileno())


def spawn_shell():
    os.waitpid(os.posix_spawn("/bin/sh", ["sh", "-c", ":"], os.environ), 0)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("programs", nargs="+")
    parser.add_argument("--rounds", type=int, default=200)
    arguments = parser.parse_args()
    subjects = [Subject(program) for program in arguments.programs]
    flushes, spawns = [], []
    for number in range(arguments.rounds):
        for subject in subjects:
            subject.measure_start()
            if number % 40 == 0:
                subject.measure_backlog()
        time.sleep(0.05)
        flushes.append(milliseconds(lambda: flush(Path(subjects[0].cluster.path("flushed")))))
        spawns.append(milliseconds(spawn_shell))
    print(f"a disk flush: {statistics.median(flushes):.2f} ms; a shell's spawn: {statistics.median(spawns):.2f} ms")
    for program, subject in zip(arguments.programs, subjects):
        print(f"{program}: an idle handler starts after {statistics.median(subject.starts):.2f} ms; "
              f"a run in a backlog takes {statistics.median(subject.runs):.2f} ms")


if __name__ == "__main__":
    main()
