#!/usr/bin/env python3
"""Calls among real agents: each outcome, large payloads, and handlers that call back.

    calls.py PATH_TO_QUORUMOR
"""
import json
import os
import signal
import subprocess
import sys

from agents import end_well_on_signals, wait
from data_cluster import PATIENCE, DataCluster

CONFIGURATION = """
[[handler]]
on = "call:echo"
shell = "cat"

[[handler]]
on = ["query:greet", "query:guarded"]
shell = 'read -r word && echo "$SERF_EVENT $SERF_QUERY_NAME $word from $QUORUMOR_FROM"'

[[handler]]
on = "call:broken"
shell = 'test "$(cat)" = ok || {{ echo no disk; exit 3; }}'

[[handler]]
on = "call:deadline"
shell = 'echo "$QUORUMOR_DEADLINE $SERF_QUERY_LTIME"'

[[handler]]
on = "call:back"
shell = '"{program}" call "$QUORUMOR_FROM" echo returned'

[[handler]]
on = "call:held"
shell = 'cd "$QUORUMOR_DIR/.."; cat >> held; until test -e go; do sleep 0.05; done; cat held'

[[allow]]
on = ["query:guarded"]
from = ["role:keymaster"]
"""


def outcome(c, caller, *words):
    done = c.at(caller, "call", "--json", *words)
    result = json.loads(done.stdout)
    assert done.returncode == (result["outcome"] != "answered"), done
    return result["outcome"], result.get("code")


def check_answers(c):
    assert c.ok("n1", "call", "n2", "greet", "hello") == b"query greet hello from n1\n"
    assert c.ok("n1", "call", "n1", "echo", "myself") == b"myself"
    assert c.ok("n1", "call", "n2", "back") == b"returned"
    deadline, delivered_at = map(int, c.ok("n1", "call", "n2", "deadline", "--timeout", "1h").split())
    assert 1_800_000 < deadline - delivered_at <= 3_600_000
    for size in (0, 513, 16 << 20):
        payload = os.urandom(size)
        assert c.ok("n1", "call", "n2", "echo", "--file", "-", "--timeout", "1m", given=payload) == payload, size
    status, body = c.request("n1", "POST", "/v1/call?member=n2&name=echo", b"hi")
    assert (status, json.loads(body)) == (200, {"outcome": "answered", "payload": "hi", "payload_encoding": "text"})
    assert c.request("n1", "POST", "/v1/call/raw?member=n2&name=echo", b"\xff\n") == (
        200, b'{"outcome":"answered","size":2}\n\xff\n')
    assert not any(event.get("event") in ("call", "query") for _, event in c.readers["n2"].events)


def check_failures(c):
    broken = c.at("n1", "call", "n2", "broken")
    assert (broken.returncode, broken.stdout) == (1, b"no disk\n") and b"has failed" in broken.stderr, broken
    assert outcome(c, "n1", "n2", "other") == ("no_handler", "not_found")
    assert outcome(c, "n1", "n2", "greet", "x" * 513) == ("no_handler", "not_found")
    assert outcome(c, "n1", "n2", "guarded", "x") == ("answered", None)
    assert outcome(c, "n2", "n1", "guarded", "x") == ("refused", "refused")
    assert outcome(c, "n1", "n9", "echo") == ("not_sent", "not_found")


def check_expired_call_does_not_start(c):
    def time_out(payload):
        ended = outcome(c, "n1", "n2", "held", payload, "--timeout", "100ms")
        # If the caller's timer is late, n2 can report first that it has dropped the expired call.
        assert ended in (("may_have_run", "timed_out"), ("not_sent", "timed_out")), ended

    wait(lambda: time_out("a") or os.path.exists(c.path("held")), PATIENCE)
    time_out("b")
    c.ok("n1", "call", "n2", "echo")  # calls are ordered, so "b" has arrived
    time_out("a")  # and its deadline has passed at n2 too
    os.mkdir(c.path("go"))
    assert c.ok("n1", "call", "n2", "held", "c").lstrip(b"a") == b"c"
    wait(lambda: b"\nquorumor_calls_running 0\n" in c.request("n2", "GET", "/metrics")[1], PATIENCE)


def running_calls(c, name):
    return int(c.request(name, "GET", "/metrics")[1].split(b"\nquorumor_calls_running ")[1].split()[0])


def check_interrupted_call_does_not_start(c):
    def begin(payload, running):
        words = [c.program, "call", "n2", "held", payload, "--timeout", "1h", "--dir", c.path("n1")]
        command = subprocess.Popen(words, stdout=subprocess.PIPE)
        wait(lambda: running_calls(c, "n2") == running, PATIENCE)
        return command

    os.rmdir(c.path("go"))
    with begin("d", 1) as first:
        try:
            with begin("e", 2) as second:
                second.send_signal(signal.SIGTERM)
            wait(lambda: running_calls(c, "n2") == 1, PATIENCE)
        finally:
            os.mkdir(c.path("go"))
        assert first.stdout.read().endswith(b"d")
    assert c.ok("n1", "call", "n2", "held", "f").endswith(b"df")


def check_successes_hide_no_failure(c):
    for _ in range(12):
        c.ok("n2", "call", "n1", "broken", "ok")
    assert outcome(c, "n2", "n1", "broken") == ("failed", "failed")
    wait(lambda: "exit code 3" in c.log("n1"), PATIENCE)


def main():
    end_well_on_signals()
    program = os.path.abspath(sys.argv[1])
    c = DataCluster(program, preset="lan", config=CONFIGURATION.format(program=program))
    try:
        c.form(2)
        check_answers(c)
        check_failures(c)
        check_expired_call_does_not_start(c)
        check_interrupted_call_does_not_start(c)
        check_successes_hide_no_failure(c)
    finally:
        c.close()


if __name__ == "__main__":
    main()
