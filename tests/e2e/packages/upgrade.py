#!/usr/bin/env python3
"""A rolling upgrade of ten real agents from release 0.2, then the order that switches on protocol 2.

    upgrade.py OLD_QUORUMOR NEW_QUORUMOR

scripts/upgrade-test builds both programs and runs this."""
import json
import os
import sys
import time

from agents import Followed, Place, Watchdog, end_well_on_signals, wait

NAMES = [f"n{i}" for i in range(1, 11)]
KEYMASTERS = ("n1", "n10")  # the first and the last to be upgraded
CONFIGURATION = """
tags.role = "web"

[bootstrap]
epoch_interval_min = "1s"

[[handler]]
on = "query:who"
shell = 'echo "$SERF_SELF_NAME"'
"""
IDLE_SECONDS = 35  # longer than sync_interval, the slowest pace of a sync loop
REFUSAL = "no protocol version in common"


class Cluster:
    """Agents of two releases, and all that each of their processes has reported."""

    def __init__(self, old, new):
        self.old, self.new = old, new
        self.place = Place(old, prefix="quorumor-upgrade-")
        self.running = {}  # the program, by name
        self.followed = []  # (name, Followed), for each process
        self.sent = []  # payloads
        self.killed = set()  # (name, generation) of the processes that may be declared dead
        with open(self.place.path("agent.toml"), "w", encoding="utf-8") as file:
            file.write(CONFIGURATION)

    def using(self, program):
        self.place.program = program
        return self.place

    def call(self, name, *words):
        return self.using(self.running[name]).call(*words, "--dir", self.place.path(name))

    def run(self, name, *words):
        return self.using(self.running[name]).run(*words, "--dir", self.place.path(name))

    def launch(self, name, program, join=(), more=()):
        return self.using(program).start(name, join, more=["--config", self.place.path("agent.toml"), *more])

    def start(self, name, program, join=(), more=()):
        self.launch(name, program, join, more)
        wait(lambda: self.status(name).get("joined"), 30, f"{name} to join")
        self.running[name] = program
        self.followed.append((name, Followed(os.path.join(self.place.path(name), "agent.sock"))))

    def stop(self, name):
        self.running.pop(name, None)
        self.place.agents[name].terminate()
        self.place.agents[name].wait(30)

    def write_off(self, name):
        """From now on the others may declare this process dead."""
        self.killed.add((name, self.status(name)["generation"]))
        del self.running[name]

    def status(self, name):
        return self.place.ask(name, "status") or {}

    def wait_until_formed(self):
        wait(lambda: self.place.all_alive_of(self.running), 30, f"{sorted(self.running)} to see each other")

    def wait_until_dead(self, name):
        wait(lambda: all(self.place.states(reader).get(name, {}).get("state") == "dead" for reader in self.running), 60,
             f"all to declare {name} dead")

    def reported(self, kind, by=None):
        return [event for name, followed in self.followed if by in (None, name)
                for _, event in list(followed.events) if event.get("event") == kind]

    def one_of_each_release(self):
        return {program: name for name, program in self.running.items()}.values()

    def send_events(self):
        for name in self.one_of_each_release():
            self.sent.append(f"{len(self.sent)} from {name}")
            self.run(name, "event", "step", self.sent[-1], "--ttl", "10m")

    def wait_for_events(self):
        for name in set(self.running) & set(NAMES):
            wait(lambda: {e["user_event"]["payload"] for e in self.reported("user_event", name)} >= set(self.sent), 30,
                 f"{name} to get all {len(self.sent)} events")

    def check_queries(self):
        for name in self.one_of_each_release():
            lines = [json.loads(line) for line in self.run(name, "query", "who", "--json").splitlines()]
            answers = {line["payload"].strip() for line in lines if line.get("status") == "answered"}
            assert answers == set(self.running), f"the query of {name} was answered by {sorted(answers)}"

    def total(self, *path, among=None):
        values = [self.status(name)["counters"] for name in among or self.running]
        for key in path:
            values = [value[key] for value in values]
        return sum(int(value) for value in values)

    def check_old_nodes_understand(self):
        old = [name for name, program in self.running.items() if program == self.old]
        for name in old:
            counters = self.status(name)["counters"]
            # Syncs of both releases repeat the announcements of retired epochs, and both count those as refused.
            assert counters["rumors_refused"] == counters["announcements_refused"]["buried"], (name, counters)
            assert counters["dropped"]["malformed"] == counters["streams_refused"] == "0", (name, counters)

    def check_no_false_death(self):
        for event in self.reported("dead"):
            assert (event["member"], event["generation"]) in self.killed, f"a living member was declared dead: {event}"


def step(text):
    print(text, flush=True)


def form_old_cluster(c):
    step("ten agents of the old release")
    c.using(c.old).authority()
    for name in NAMES:
        c.place.node(name, roles=["keymaster"] if name in KEYMASTERS else [])
    c.start("n1", c.old, more=["--bootstrap"])
    for name in NAMES[1:]:
        c.start(name, c.old, join=["n1"])
    c.wait_until_formed()


def check_doctor(c):
    step("doctor against a seed of the old release")
    place = c.using(c.new)
    place.node("visitor")
    said = place.run("doctor", "--dir", place.path("visitor"), *place.bind_words("visitor"),
                     "--join", place.address("n1"))
    assert "accepts this node" in said and "cannot test UDP" in said, said
    assert "visitor" not in place.states("n1"), place.states("n1")


def upgrade(c, name):
    """Events are sent while the node is down and after it is back. It restarts without a seed."""
    step(f"upgrading {name}")
    c.stop(name)
    c.send_events()
    c.start(name, c.new, more=["--bootstrap"] if name == "n1" else [])  # a unit file may still have that flag
    c.wait_until_formed()
    c.send_events()
    c.wait_for_events()
    c.check_queries()
    c.check_old_nodes_understand()


def check_versions(c):
    step("versions and tags in the mixed cluster")
    header, *rows = [line.split() for line in c.run("n1", "members", "--detailed").splitlines()]
    shown = {row[0].rstrip("*"): row[header.index("PROTOCOL") - len(header)] for row in rows}
    assert shown == {name: "1" if program == c.old else "3" for name, program in c.running.items()}, shown
    assert c.status("n1")["protocol"]["features"] == [], "an existing cluster has switched by itself"
    for reader in c.one_of_each_release():
        assert all(member["tags"] == {"role": "web"} for member in c.place.states(reader).values())


def rotate(c, keymaster):
    step(f"a rotation by {keymaster}")
    epoch = str(int(c.status(keymaster)["epoch"]) + 1)
    wait(lambda: c.call(keymaster, "keys", "rotate").returncode == 0, 10, "epoch_interval_min to pass")
    wait(lambda: all(c.status(name).get("epoch") == epoch for name in c.running), 30, f"all to hold epoch {epoch}")


def crash(c, name):
    step(f"a crash of {name}")
    program = c.running[name]
    c.write_off(name)
    c.place.agents[name].kill()
    c.place.agents[name].wait()
    c.wait_until_dead(name)
    c.start(name, program)
    c.wait_until_formed()


def check_idle(c):
    step(f"no sync in {IDLE_SECONDS} idle seconds")
    time.sleep(10)  # the last node to start syncs with several members
    before = c.total("syncs")
    time.sleep(IDLE_SECONDS)
    assert c.total("syncs") == before, f"{c.total('syncs') - before} ends of syncs in an idle cluster"


def downgrade_and_return(c, name):
    step(f"a downgrade of {name}, before the order")
    c.stop(name)
    c.start(name, c.old)
    assert "members is damaged and was set aside" in c.place.log(name)
    assert "joined the cluster (alone)" in c.place.log(name)
    c.run(name, "join", c.place.address("n1"))
    c.wait_until_formed()
    c.check_queries()
    upgrade(c, name)


def has_feature(c, name):
    return c.status(name).get("protocol", {}).get("features") in (["protocol-2"], ["protocol-2", "protocol-3"])


def check_refused(c, name, seed):
    """An agent of the old release does not get in, and says why."""
    with open(c.place.path(name) + ".log", "w", encoding="utf-8"):
        pass  # empties the log of an earlier process
    c.launch(name, c.old, join=[seed])
    wait(lambda: REFUSAL in c.place.log(name), 30, f"{name} to log why it is refused")
    assert not c.status(name)["joined"]
    c.stop(name)


def switch_on(c):
    step("the order is refused while live members are too old")
    order = c.place.path("protocol-2.order")
    c.using(c.new).run("authority", "enable", "protocol-2", "--authority", c.place.path("authority"), "--out", order)
    c.place.node("straggler")
    c.start("straggler", c.old, join=["n2"])
    c.wait_until_formed()
    refused = c.call("n2", "enable", order)
    assert refused.returncode == 1 and "n10 (protocol 1), straggler (protocol 1);" in refused.stderr, refused
    assert "is older than this command" in c.using(c.new).call("enable", order, "--dir", c.place.path("n10")).stderr
    upgrade(c, "n10")
    assert not any(has_feature(c, name) for name in c.running)

    step("the forced order cuts off the last old member")
    c.stop("n7")
    c.write_off("straggler")
    assert json.loads(c.run("n2", "enable", order, "--force", "--json"))["too_old"] == ["straggler"]
    wait(lambda: all(has_feature(c, name) for name in c.running), 30, "all to have the order")
    c.wait_until_dead("straggler")
    assert all("switched on the feature protocol-2" in c.place.log(name) for name in c.running)
    wait(lambda: REFUSAL in c.place.log("straggler"), 60, "the running old member to log why it is cut off")
    assert c.total("dropped", "malformed", among=["straggler"]) == 0, "an old node was sent the order"
    c.stop("straggler")
    check_refused(c, "straggler", "n2")

    step("the order reaches returning members and a newcomer")
    c.using(c.new).node("newcomer")
    for name, join in (("n7", []), ("straggler", []), ("newcomer", ["n3"])):
        c.start(name, c.new, join)
        assert has_feature(c, name), name
    c.wait_until_formed()
    release = c.status("n1")["version"]
    wait(lambda: all(member["release"].startswith(release) for member in c.place.states("n1").values()), 30)
    assert c.run("n5", "enable", order) == "Already on: protocol-2.\n"
    c.send_events()
    c.wait_for_events()
    c.check_queries()


def check_order_is_stored(c):
    step("the order is stored, and ends downgrades")
    for name in list(c.running):
        c.stop(name)
    assert c.launch("n3", c.old, join=["n1"]).wait(30) != 0, "the old release has started without the order"
    c.launch("n3", c.new)
    wait(lambda: has_feature(c, "n3"), 30, "n3 to read the order from its disk")


def check_new_cluster(old, new, flags):
    step(f"a new cluster, started with {' '.join(flags)}")
    c = Cluster(old, new)
    c.using(new).authority()
    c.place.node("first", roles=["keymaster"])
    c.place.node("old")
    c.start("first", new, more=flags)
    if "--protocol" in flags:
        c.start("old", old, join=["first"])
        c.wait_until_formed()
    else:
        assert has_feature(c, "first")
        check_refused(c, "old", "first")
        wait(lambda: REFUSAL in c.place.log("first"), 10)
    c.place.close()


def roll(c):
    form_old_cluster(c)
    check_doctor(c)
    for name in NAMES[:5]:
        upgrade(c, name)
    check_versions(c)
    for keymaster in KEYMASTERS:
        rotate(c, keymaster)
    for name in ("n3", "n8"):
        crash(c, name)
    check_idle(c)
    downgrade_and_return(c, "n4")
    for name in NAMES[5:-1]:
        upgrade(c, name)
    switch_on(c)
    c.check_no_false_death()
    assert {event["member"] for event in c.reported("dead")} == {"n3", "n8", "straggler"}
    check_order_is_stored(c)


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    old, new = (os.path.abspath(path) for path in sys.argv[1:])
    end_well_on_signals()
    watchdog = Watchdog()
    for flags in (["--bootstrap"], ["--bootstrap", "--protocol", "1"]):
        check_new_cluster(old, new, flags)
    c = Cluster(old, new)
    try:
        roll(c)
    except Exception:
        for name in c.place.agents:
            print(f"--- the end of {name}'s log", *c.place.log(name).splitlines()[-8:], sep="\n", file=sys.stderr)
        print(watchdog.verdict(), file=sys.stderr)
        raise
    print(f"ok: all {len(c.sent)} events reached all ten members, and no living member was declared dead")


if __name__ == "__main__":
    main()
