#!/usr/bin/env python3
"""Queries among real agents: handlers answer, the asker says who has not, and neither a dead nor a slow member delays the rest.

    queries.py PATH_TO_QUORUMOR
"""
import json
import os
import re
import subprocess
import sys
import time

from agents import TOLERATE_STALLS, Place, wait

CONFIGURATION = TOLERATE_STALLS + """
tags.role = "{role}"

[[handler]]
on = "query:greet"
shell = 'echo "$SERF_EVENT $SERF_QUERY_NAME `cat` from $SERF_SELF_NAME"'

[[handler]]
on = "query:long"
shell = "head -c 100000 /dev/zero | tr '\\\\0' x"

[[handler]]
on = "query:broken"
shell = "echo no disk; exit 3"
"""
SLOW = """
[[handler]]
on = "query:slow"
shell = "sleep 1000"
"""
NAMES = ("n1", "n2", "n3", "n4")


def start(place):
    place.authority()
    for name in NAMES:
        place.node(name, roles=["keymaster"] if name == "n1" else ["ops"])
        file = place.path(name + ".toml")
        with open(file, "w", encoding="utf-8") as to:
            to.write(CONFIGURATION.format(role="db" if name == "n4" else "web-" + name))
            to.write(SLOW if name == "n3" else "")
        more = ["--preset", "local", "--config", file]
        place.start(name, bootstrap=name == "n1", join=[] if name == "n1" else ["n1"], more=more)
        if name == "n1":
            wait(lambda: place.ask("n1", "status"), 10)
    wait(lambda: place.all_alive(NAMES), 20)


def query(place, name, *words):
    """Its exit code, its lines in order, and how long it took."""
    began = time.monotonic()
    done = subprocess.run([place.program, "query", "--dir", place.path(name), *words], capture_output=True, text=True,
                          timeout=60, check=False)
    return done.returncode, sorted((done.stdout + done.stderr).splitlines()), time.monotonic() - began


def check_answers(place):
    code, lines, took = query(place, "n2", "greet", "hello")
    greetings = [f"{name}: query greet hello from {name}" for name in NAMES]
    assert (code, lines) == (0, ["4 of 4 answered", *greetings]), (code, lines)
    assert took < 8, took  # it does not wait for its time to end
    code, lines, _ = query(place, "n1", "unheard-of")
    assert (code, lines) == (0, ["4 of 4 answered (4 without a handler for it)"]), (code, lines)
    code, lines, _ = query(place, "n1", "greet", "--tag", "role=web.*", "--node", "n2", "--node", "n4")
    assert (code, lines) == (0, ["1 of 1 answered", "n2: query greet  from n2"]), (code, lines)
    code, lines, _ = query(place, "n1", "broken", "--node", "n2")
    assert (code, lines[:2]) == (1, ["1 of 1 answered", "n2: its handler has failed: no disk"]), (code, lines)
    assert lines[2].startswith("quorumor: every handler has failed"), lines
    code, lines, _ = query(place, "n1", "long", "--json")
    answers = [json.loads(line) for line in lines]
    assert [a["payload"] for a in answers if a.get("status") == "answered"] == ["x" * 100_000] * 4
    assert not any(a.get("truncated") for a in answers)
    print("ok    handlers answer, and a query ends with the last answer")


def check_silence(place):
    code, lines, took = query(place, "n1", "slow", "--timeout", "2s")
    assert (code, lines) == (1, ["3 of 4 answered (3 without a handler for it); no answer: n3"]), (code, lines)
    assert took >= 2, took
    code, lines, _ = query(place, "n1", "greet", "--node", "n9")
    assert code == 1 and "no live member" in "".join(lines), (code, lines)
    code, lines, _ = query(place, "n1", "greet", "x" * 600)
    assert code != 0 and "512 bytes" in "".join(lines), (code, lines)
    print("ok    a query names the members that have not answered")


def ask(place, *words):
    done = place.call(*words, "--dir", place.path("n1"))
    return done.returncode, done.stdout, done.stderr


def check_round_trips(place):
    """Between two others: what one of them says."""
    wait(lambda: place.call("rtt", "n3", "--measure", "--dir", place.path("n2")).returncode == 0, 30)  # after a probe
    code, out, _ = ask(place, "rtt", "n2", "n3", "--measure")
    assert code == 0 and re.fullmatch(r"\d+\.\d\dms \(as n2 says\)\n", out), out
    said = json.loads(ask(place, "rtt", "n2", "n3", "--measure", "--json")[1])
    assert (said["from"], said["member"]) == ("n2", "n3") and 0 < said["round_trip_us"] < 1e6, said
    for words, says in ((("n2", "n2"), "n2 cannot tell: that is itself"), (("n2", "n9"), "knows no such member"),
                        (("n9", "n2"), "no live member 'n9'")):
        code, out, error = ask(place, "rtt", *words)
        assert (code, out, error.count("\n")) == (1, "", 1) and says in error, (words, code, out, error)
    code, _, error = ask(place, "query", "quorumor.else")
    assert code == 2 and "for what nodes tell one another" in error, error
    print("ok    a member tells its round trip to another")


def main():
    place = Place(os.path.abspath(sys.argv[1]))
    try:
        start(place)
        check_answers(place)
        check_silence(place)
        check_round_trips(place)
    finally:
        place.close()


if __name__ == "__main__":
    main()
