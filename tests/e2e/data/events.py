#!/usr/bin/env python3
"""What real agents tell of events, restarts and refusals, and what their logs keep of them.

    events.py PATH_TO_QUORUMOR
"""
import json
import os
import signal
import sys
import time

from agents import AdminConnection, Followed, Place, wait

BURST = 40
PATIENCE = 60


class Failures(list):
    def check(self, what, is_so, seen=""):
        print(("ok    " if is_so else "WRONG ") + what + (f": {seen}" if seen and not is_so else ""))
        if not is_so:
            self.append(what)


def broadcast(place, name, topics):
    connection = AdminConnection(os.path.join(place.path(name), "agent.sock"))
    for topic in topics:
        connection.request("POST", "/v1/event", json.dumps({"name": topic}))
        answer = connection.getresponse()
        answer.read()
        assert answer.status in (200, 202), answer.status
    connection.close()


def user_events(followed):
    return [e["user_event"]["name"] for _, e in followed.events if e["event"] == "user_event"]


def check_bursts(place, names, failures):
    """Three bursts, for gossip scrambles by chance."""
    for burst in range(3):
        followed = {n: Followed(os.path.join(place.path(n), "agent.sock")) for n in names[1:]}
        sent = [f"step-{burst}-{i:02}" for i in range(BURST)]
        broadcast(place, names[0], sent)
        for name, reader in followed.items():
            wait(lambda r=reader: len(user_events(r)) >= (burst + 1) * BURST, PATIENCE)
            told = user_events(reader)[-BURST:]
            failures.check(f"burst {burst} is told to {name} as it was sent", told == sent, " ".join(told[:8]) + " ...")
        time.sleep(BURST / 7)  # a member of a small cluster may send eight events a second


def check_quorum(place, names, failures):
    """`event --quorum`: nobody gets it on one member's word; all get it once, with the names of those that agreed."""
    readers = {n: Followed(os.path.join(place.path(n), "agent.sock")) for n in names}
    answer = place.run("event", "--quorum", "rollout", "v2", "--dir", place.path(names[0]))
    failures.check("a signature is no event yet", "Signed" in answer, answer)
    time.sleep(1)
    failures.check("one member cannot cause it", not any("rollout" in user_events(r) for r in readers.values()))
    for name in names[1:]:
        place.run("event", "--quorum", "rollout", "v2", "--dir", place.path(name))
    for name, reader in readers.items():
        wait(lambda r=reader: "rollout" in user_events(r), PATIENCE)
        told = [e["user_event"] for _, e in reader.events if e["event"] == "user_event" and e["user_event"]["name"] == "rollout"]
        failures.check(f"{name} gets it once, from several", len(told) == 1 and len(told[0]["signers"]) >= 2, told)


def check_restart(place, failures):
    reader = Followed(os.path.join(place.path("n1"), "agent.sock"))
    before = place.states("n1")["n3"]["generation"]
    place.agents["n3"].send_signal(signal.SIGKILL)
    place.agents["n3"].wait()
    place.start("n3", join=["n1"])
    wait(lambda: place.states("n1")["n3"]["generation"] != before, PATIENCE)
    wait(lambda: place.all_alive_of(["n1", "n3"]), PATIENCE)
    wait(lambda: any(e["reason"] == "restarted" for _, e in reader.events), PATIENCE)
    broadcast(place, "n1", ["after-restart"])
    wait(lambda: "after-restart" in user_events(reader), PATIENCE)  # a second notice would have come by now
    told = [e for _, e in reader.events if e["member"] == "n3" and e["reason"] == "restarted"]
    failures.check("a kill -9 and restart on the same port is an event", len(told) == 1)
    where = [e["endpoint"] for _, e in reader.events if e["event"] == "updated"]
    failures.check("`updated` says where the member is", where and all(where), where)
    failures.check("the log has the restart", "member n3 has restarted; it is at " in place.log("n1"))


def check_refusals(place, failures):
    place.node("late", not_after=int(time.time()) - 10_000)
    place.authority("other", label="e2e-other")
    place.node("foreign", authority="other")
    for name in ("late", "foreign"):
        place.start(name, join=["n1"])
    late = "refused member late at 127.0.0.1:"
    foreign = "its hello does not open: it is in another cluster"
    try:
        wait(lambda: late in place.log("n1") and foreign in place.log("n1"), 10)
    except AssertionError:
        pass
    failures.check("a member logs whom it refused, and why", late in place.log("n1") and foreign in place.log("n1"))
    for name in ("late", "foreign"):
        place.agents[name].kill()
        place.agents[name].wait()


def check_log(place, failures):
    """The log of n2 has a line for each event, or says how many it left out, though it ends within the window."""
    reader = Followed(os.path.join(place.path("n2"), "agent.sock"))
    broadcast(place, "n1", [f"last-{i}" for i in range(BURST)])
    wait(lambda: len(user_events(reader)) == 4 * BURST, PATIENCE)
    place.agents["n2"].send_signal(signal.SIGTERM)
    place.agents["n2"].wait(PATIENCE)
    lines = place.log("n2").splitlines()
    written = sum(" info    event " in line for line in lines)
    counts = [int(line.split()[2]) for line in lines if "more lines about 'user_event' were left out" in line]
    failures.check("each line that the log leaves out is counted", written + sum(counts) == 4 * BURST,
                   f"{written} written, {counts} counted, of {4 * BURST}")


def check_exactly_once(place, failures):
    """An event that only its origin holds survives the origin's restart, and the reader's restart does not repeat it."""

    def stop(name):
        place.agents[name].send_signal(signal.SIGTERM)
        place.agents[name].wait(PATIENCE)

    def delivered():
        return sum(" info    event " in line and "kept" in line for line in place.log("n2").splitlines())

    place.cluster(2)
    stop("n2")
    broadcast(place, "n1", ["kept"])
    stop("n1")
    place.start("n1", join=["n2"])
    place.start("n2", join=["n1"])
    wait(lambda: delivered() == 1, PATIENCE)
    stop("n2")
    place.start("n2", join=["n1"])
    wait(lambda: place.all_alive(["n1", "n2"]), PATIENCE)
    reader = Followed(os.path.join(place.path("n2"), "agent.sock"))
    broadcast(place, "n1", ["next"])
    wait(lambda: "next" in user_events(reader), PATIENCE)
    failures.check("a restarted reader gets only the new event", user_events(reader) == ["next"], user_events(reader))


def check_burst_after_restart(place, failures):
    """Stored events count against the rate from when they were sent, although a new process has a new clock."""
    broadcast(place, "n1", ["old"] * 25)
    time.sleep(3.5)  # the rate is 8 a second
    place.agents["n1"].send_signal(signal.SIGTERM)
    place.agents["n1"].wait(PATIENCE)
    place.start("n1", join=["n2"])
    wait(lambda: (place.ask("n1", "status") or {}).get("joined"), PATIENCE)
    broadcast(place, "n1", ["new"] * BURST)
    sent = int(place.ask("n1", "status")["counters"]["events_sent"])
    failures.check("a sender that has rested has a whole burst after its restart", sent == BURST, sent)


def main():
    place = Place(os.path.abspath(sys.argv[1]))
    failures = Failures()
    try:
        names, _ = place.cluster(4)
        check_bursts(place, names, failures)
        check_log(place, failures)
        check_restart(place, failures)
        check_refusals(place, failures)
        check_quorum(place, [n for n in names if place.agents[n].poll() is None], failures)
    finally:
        place.close()
    place = Place(os.path.abspath(sys.argv[1]))
    try:
        check_exactly_once(place, failures)
        check_burst_after_restart(place, failures)
    finally:
        place.close()
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
