#!/usr/bin/env python3
"""A rolling upgrade from the last release in the production layout, under events, calls and a leader's job.

    upgrade.py OLD_QUORUMOR NEW_QUORUMOR

The cluster has named voters, invitations and a root. Every machine runs `lead`. Each job appends lines to one file, so
their order shows an overlap without a clock. scripts/upgrade-test builds both programs and runs this."""
import contextlib
import itertools
import os
import subprocess
import threading
from pathlib import Path

from agents import Followed, end_well_on_signals, wait
from mixed_cluster import KEYMASTERS, Mixed, logs_on_failure, programs, step
from one_job import JOB, Run, default_signals

SECONDS = 60  # for each wait
KEYS = ["key1", "key2", "key3"]
HANDLERS = """
[[handler]]
on = "user:tick"
shell = 'cut -d " " -f 1 >> "$QUORUMOR_DIR.ticks"'
[[handler]]
on = "call:echo"
shell = "cat"
[[allow]]
on = "user:tick"
from = ["name:*"]
[[allow]]
on = "query:echo"
from = ["name:*"]
"""


class Traffic(threading.Thread):
    """Members take turns to send an event and to call another member. Every second payload is large.

    Each call must be answered. Each member must handle all events since it first joined, also those of its absences."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.c = cluster
        self.lock = threading.RLock()  # held for one turn, and by whatever changes `members`
        self.members = {}  # the program, by name
        self.first_event = {}  # by name
        self.sent = 0
        self.calls = set()  # the programs of each caller and its callee
        self.failures = []
        self.ended = threading.Event()

    def run(self):
        while not self.ended.wait(0.5):
            try:
                self.take_turn()
            except (AssertionError, subprocess.TimeoutExpired) as failure:
                self.failures.append(failure)

    def command(self, name, payload, *words):
        done = subprocess.run([self.members[name], *words, "-", "--dir", self.c.path(name)], input=payload,
                              capture_output=True, text=True, timeout=2 * SECONDS)
        assert done.returncode == 0, (name, words, done.stderr)
        return done.stdout

    def take_turn(self):
        with self.lock:
            pairs = list(itertools.permutations(self.members, 2))
            if not pairs:
                return
            sender, callee = pairs[self.sent * 11 % len(pairs)]  # 11 divides no count of pairs here
            payload = f"{self.sent} {'x' * (self.sent % 2 * 20_000)}\n"
            self.command(sender, payload, "event", "--ttl", "10m", "tick")
            self.sent += 1
            assert self.command(sender, payload, "call", "--timeout", f"{SECONDS}s", callee, "echo") == payload
            self.calls.add((self.members[sender], self.members[callee]))

    def add(self, name, program):
        with self.lock:
            self.members[name] = program
            self.first_event.setdefault(name, self.sent)
            Path(self.c.path(f"{name}.ticks")).touch()

    def missing(self, name):
        handled = Path(self.c.path(f"{name}.ticks")).read_text(encoding="utf-8").split()
        return set(range(self.first_event[name], self.sent)) - set(map(int, handled))

    @contextlib.contextmanager
    def paused(self):
        """Waits until all members have handled all events, because a stop may end a handler's run."""
        with self.lock:
            assert not self.failures, self.failures
            with contextlib.suppress(AssertionError):
                wait(lambda: not any(map(self.missing, self.members)), SECONDS)
            missing = {name: self.missing(name) for name in self.members}
            assert not any(missing.values()), f"events that were not handled: {missing}"
            yield


class Production(Mixed):
    def __init__(self, old, new):
        super().__init__(old, new)
        self.leads = {}  # the process, by name
        self.followed = []  # for each agent process
        os.mkfifo(self.path("idle"))
        Path(self.path("lines")).touch()
        with open(self.path("views.toml"), "a", encoding="utf-8") as settings:
            settings.write(HANDLERS)
        self.traffic = Traffic(self)
        self.traffic.start()

    def close(self):
        self.traffic.ended.set()
        self.traffic.join()
        for name in list(self.leads):
            self.end_lead(name)
        super().close()

    def begin(self, name, program, more=(), seeds=None):
        super().begin(name, program, more, seeds)
        self.followed.append(Followed(self.path(f"{name}/agent.sock")))
        self.traffic.add(name, program)
        if name not in self.leads:
            self.start_lead(name)

    def stop(self, name):
        self.check_understands(name)
        with self.traffic.paused():
            del self.traffic.members[name]
            super().stop(name)
        self.traffic.take_turn()  # so that the member misses an event

    def crash(self, name):
        with self.traffic.paused():
            del self.traffic.members[name]
            self.kill(name)
        del self.running[name]

    def start_lead(self, name):
        with open(self.path(f"{name}.log"), "ab") as log:
            self.leads[name] = subprocess.Popen(
                [self.running[name], "lead", "--dir", self.path(name), "--", *JOB], cwd=self.root,
                stdin=subprocess.DEVNULL, stderr=log, preexec_fn=default_signals, start_new_session=True)

    def end_lead(self, name):
        self.leads[name].terminate()
        self.leads.pop(name).wait(SECONDS)

    def lines(self):
        return [Run(*line.split()) for line in Path(self.path("lines")).read_text(encoding="utf-8").split("\n")[:-1]]

    def check_job(self):
        """Waits until the leader's job writes. Returns all runs so far, of which no two may overlap."""
        leader = self.agree(list(self.running))["members"][0]["name"]
        count = len(self.lines())
        wait(lambda: leader in {run.node for run in self.lines()[count:]}, SECONDS, f"the job to run on {leader}")
        runs = [run for run, _ in itertools.groupby(self.lines())]
        assert len(runs) == len(set(runs)), f"the job ran twice: {runs[:20]}"
        for before, after in itertools.pairwise(runs):
            assert int(after.token) >= int(before.token) + (after.node != before.node), f"a stale token: {runs}"
        return runs

    def check_understands(self, name):
        counters = self.ask(name, "status")["counters"]
        assert counters["dropped"]["malformed"] == counters["rumors_bad_signature"] == "0", (name, counters)

    def syncs(self, name, peer):
        """Newest first."""
        return [sync for sync in self.ask(name, "syncs")["syncs"] if sync["member"] == peer]

    def term(self, name):
        return (self.ask(name, "status") or {}).get("term", {})


def form_old_cluster(c):
    step("three keymasters and two invited members of the old release")
    for name in KEYMASTERS:
        c.admit(name, "--role", "keymaster", "--role", "voter")
        c.begin(name, c.old, ["--bootstrap", "--views", "--voters"] if name == "k1" else [])
    c.run("authority", "invite", "--authority", c.path("authority"), "--uses", "12", "--introduce", c.address("k1"),
          "--introduce", c.address("k2"), "--out", c.path("invitation"))
    for name in ("m1", "m2"):
        c.begin(name, c.old)
    for name in c.running:
        c.publish(name)
    c.check_state()


def name_root(c):
    step("the old release names a root")
    for key in KEYS:
        c.using(c.old).run("root", "keygen", "--key", c.path(key))
    c.at("k1", "authority", "root", "--threshold", "2", *[c.path(f"{key}.pub") for key in KEYS],
         "--authority", c.path("authority"))


def upgrade(c, name):
    """As the package does, this restarts only the agent. The old `lead` keeps running."""
    step(f"upgrading {name}")
    c.stop(name)
    c.begin(name, c.new)
    c.check_state()
    c.check_job()


def restart_lead(c, name):
    c.end_lead(name)
    c.start_lead(name)
    c.check_job()


def join_through(c, name, program, seed):
    """The node has no member list and no invitation, so it knows no address but that of its seed."""
    step(f"{name} joins through {seed}, which runs the other release")
    assert c.running[seed] != program
    c.using(program).admit(name)
    c.begin(name, program, seeds=[seed])
    assert c.ask(name, "status")["joined"], c.log(name)
    # A retry or gossip would hide a broken join, so look at the first session, from both sides.
    for side, peer in ((name, seed), (seed, name)):
        wait(lambda: c.syncs(side, peer), SECONDS)
        assert c.syncs(side, peer)[-1]["result"] == "ok", (side, c.syncs(side, peer))
    assert c.syncs(name, seed)[-1]["learned"] >= len(c.running) - 2, c.syncs(name, seed)
    wait(lambda: c.all_alive_of(c.running), SECONDS)
    c.publish(name)
    c.check_state()


def invite_through(c, name, program, keymaster):
    step(f"{name} is admitted by {keymaster}, which runs the other release")
    assert c.running[keymaster] != program
    os.remove(c.path("invitation"))
    c.using(c.running[keymaster]).run("authority", "invite", "--authority", c.path("authority"), "--keymaster",
                                      keymaster, "--introduce", c.address(keymaster), "--out", c.path("invitation"))
    c.begin(name, program, seeds=[])
    c.publish(name)
    c.check_state()


def crash_leader(c, program, successor):
    """Returns the name and generation of the killed agent."""
    name = c.check_job()[-1].node
    step(f"a crash of the leader {name}")
    generation = c.ask(name, "status")["generation"]
    assert c.running[name] == program
    c.crash(name)
    assert c.running[c.check_job()[-1].node] == successor
    c.begin(name, program)
    return name, generation


def succeed(c, term, proposer):
    step(f"{proposer} begins term {term} in the mixed cluster, with a signature by each release")
    order, former = c.path(f"term{term}.order"), c.path(f"authority{term - 1}")
    wait(lambda: c.has_stored_members(proposer, len(c.running) - 1), SECONDS)
    os.rename(c.path("authority"), former)
    c.using(c.running[proposer]).run("root", "propose", "--planned", "--authority", former, "--from", c.path(proposer),
                                     "--new-authority", c.path("authority"), "--out", order)
    for program, key in ((c.old, KEYS[0]), (c.new, KEYS[1])):
        c.using(program).run("root", "sign", order, "--key", c.path(key))
    with c.traffic.paused():  # a new term ends open calls
        c.at(proposer, "apply", order, "--timeout", "50s")
        wait(lambda: all(c.term(name).get("number") == term for name in c.running), SECONDS)
    c.check_job()
    c.check_state()


def roll(c):
    """The member that has been in the view longest leads, so this order decides which release has the job."""
    form_old_cluster(c)
    name_root(c)
    c.check_job()
    upgrade(c, "k1")
    restart_lead(c, "k1")
    join_through(c, "old1", c.old, "k1")
    join_through(c, "new1", c.new, "k3")
    invite_through(c, "m3", c.old, "k1")
    invite_through(c, "m4", c.new, "k3")
    succeed(c, 2, "k3")
    for name in ("k2", "m1", "m2"):
        upgrade(c, name)
    killed = {crash_leader(c, c.old, c.new), crash_leader(c, c.new, c.old)}
    succeed(c, 3, "k2")
    for name in ("old1", "m3", "k3"):
        upgrade(c, name)
    step("the job moves to an old `lead` with an upgraded agent")
    for name in ("new1", "m4"):
        c.stop(name)
    assert c.check_job()[-1].node == "k2"
    restart_lead(c, "k2")
    assert sorted(voter["name"] for voter in c.agree(list(c.running))["named_voters"]) == KEYMASTERS
    for name in c.running:
        c.check_understands(name)
    dead = {(event["member"], event["generation"])
            for followed in c.followed for _, event in list(followed.events) if event["event"] == "dead"}
    assert dead <= killed, f"living members were declared dead: {dead - killed}"
    with c.traffic.paused():
        assert c.traffic.calls == set(itertools.product((c.old, c.new), repeat=2)), c.traffic.calls


def main():
    end_well_on_signals()
    c = Production(*programs(__doc__))
    with logs_on_failure(c):
        roll(c)
        print(f"ok: {c.traffic.sent} events and calls; the job ran on {', '.join(run.node for run in c.check_job())}")


if __name__ == "__main__":
    main()
