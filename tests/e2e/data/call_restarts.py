#!/usr/bin/env python3
"""Three agents restart in turn while a fourth keeps calling them. Each call is either answered, or has not run.
A stop ends the waiting calls at once, and lets a running handler answer.

    call_restarts.py PATH_TO_QUORUMOR
"""
import collections
import concurrent.futures
import itertools
import json
import os
import sys
import threading

from agents import end_well_on_signals, wait
from data_cluster import PATIENCE, DataCluster

CONFIGURATION = """
leave_linger = "30s"

[[handler]]
on = "call:job"
shell = 'cat >> "$QUORUMOR_DIR/../ran"; sleep 0.02'

[[handler]]
on = "call:held"
shell = 'cd "$QUORUMOR_DIR/.."; touch begun; until test -e go; do sleep 0.05; done'
timeout = "2m"
"""
SERVERS = ["n2", "n3", "n4"]
CALLERS_OF_SERVER = 4  # the admin socket takes 12 calls at once


def check_stop_drains(c, server):
    def call():
        return json.loads(c.request("n1", "POST", f"/v1/call?member={server}&name=held&timeout_ms=50000")[1])["outcome"]

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        try:
            running = pool.submit(call)
            wait(lambda: os.path.exists(c.path("begun")), PATIENCE)
            waiting = [pool.submit(call) for _ in range(3)]
            wait(lambda: c.counter(server, "calls_delivered") == 4, PATIENCE)
            c.agents[server].terminate()
            assert [one.result() for one in waiting] == ["not_sent"] * 3
        finally:
            os.mkdir(c.path("go"))
        assert running.result() == "answered"
    assert c.agents[server].wait(PATIENCE) == 0
    c.launch(server)


def keep_calling(c, server, numbers, results, is_over):
    while not is_over.is_set():
        number = next(numbers)
        _, body = c.request("n1", "POST", f"/v1/call?member={server}&name=job&timeout_ms=50000", b"%d\n" % number)
        outcome = json.loads(body).get("outcome", "not_sent")  # the socket may be full for a moment
        results.append((number, server, outcome))
        if outcome != "answered":
            is_over.wait(0.005)


def restart_in_turn(c, results):
    def wait_for_answers():
        seen = len(results)
        wait(lambda: {server for _, server, end in results[seen:] if end == "answered"} == set(SERVERS), PATIENCE)

    for server in SERVERS:
        wait_for_answers()
        c.agents[server].terminate()
        assert c.agents[server].wait(PATIENCE) == 0
        c.launch(server)
    wait_for_answers()


def main():
    end_well_on_signals()
    c = DataCluster(os.path.abspath(sys.argv[1]), preset="lan", config=CONFIGURATION)
    try:
        c.form(4)
        check_stop_drains(c, SERVERS[0])
        numbers, results, is_over = itertools.count(), [], threading.Event()
        with concurrent.futures.ThreadPoolExecutor(len(SERVERS) * CALLERS_OF_SERVER) as pool:
            callers = [pool.submit(keep_calling, c, server, numbers, results, is_over)
                       for server in SERVERS * CALLERS_OF_SERVER]
            try:
                restart_in_turn(c, results)
            finally:
                is_over.set()
        for caller in callers:
            caller.result()
        outcomes = collections.Counter(outcome for _, _, outcome in results)
        print(dict(outcomes))
        assert set(outcomes) <= {"answered", "not_sent"}
        with open(c.path("ran"), encoding="utf-8") as ran:
            assert sorted(map(int, ran)) == sorted(number for number, _, outcome in results if outcome == "answered")
    finally:
        c.close()


if __name__ == "__main__":
    main()
