#!/usr/bin/env python3
"""Five agents call each other at full speed through a rotation, and their handlers call back while all slots are full.
Every call is answered, nobody is suspected, and memory stays flat.

    call_load.py PATH_TO_QUORUMOR [SECONDS]
"""
import concurrent.futures
import itertools
import json
import os
import sys
import time

from agents import end_well_on_signals, resident_kib
from data_cluster import DataCluster

CONFIGURATION = """
call_slots = 1
bootstrap.epoch_interval_min = "1s"

[[handler]]
on = "call:echo"
shell = "cat"

[[handler]]
on = "call:back"
shell = 'exec "{program}" call "$QUORUMOR_FROM" echo --file - --timeout 50s'
"""
GROWTH_KIB_MAX = 4096


def call_until(c, caller, member, end):
    calls = 0
    while time.monotonic() < end:
        calls += 1
        payload = f"{caller} {calls} " * (5000 if calls % 4 == 0 else 1)
        _, body = c.request(caller, "POST", f"/v1/call?member={member}&name=back&timeout_ms=50000", payload.encode())
        assert json.loads(body).get("payload") == payload, body[:300]
    return calls


def main():
    end_well_on_signals()
    program, seconds = os.path.abspath(sys.argv[1]), float(sys.argv[2]) if sys.argv[2:] else 60
    c = DataCluster(program, preset="lan", config=CONFIGURATION.format(program=program))
    try:
        c.form(5)
        began, pairs = time.monotonic(), list(itertools.permutations(c.names, 2)) * 2
        with concurrent.futures.ThreadPoolExecutor(len(pairs)) as pool:
            callers = [pool.submit(call_until, c, *pair, began + seconds) for pair in pairs]
            concurrent.futures.wait(callers, timeout=seconds / 2)
            halfway = {name: resident_kib(c.agents[name].pid) for name in c.names}
            c.ok("n1", "keys", "rotate")
            calls = sum(caller.result() for caller in callers)
        growth = max(resident_kib(c.agents[name].pid) - halfway[name] for name in c.names)
        print(f"{calls} calls; memory grew by at most {growth} KiB in the second half")
        assert all(c.counter(name, "calls_delayed") > 0 for name in c.names)
        assert c.suspicions(began) == 0
        assert growth < GROWTH_KIB_MAX
    finally:
        c.close()


if __name__ == "__main__":
    main()
