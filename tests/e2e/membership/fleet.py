#!/usr/bin/env python3
"""A fleet's ordinary life on real agents: three named voters, and members without disks that join by invitation.

    fleet.py QUORUMOR [--seed N] [--short]

A job asks every running agent for the leader all the time. At the end its history must show that a running leader with
a quorum existed within 15 s of each step, and that no view number had two contents. --short scales to 15 members
instead of 30, and replaces one voter instead of three."""
import argparse
import os
import random
import shutil
import threading
import time

from agents import Place, Watchdog, end_well_on_signals, wait

LIMIT = 15  # seconds


class Fleet(Place):
    def __init__(self, program, seed):
        super().__init__(program, prefix="quorumor-fleet-")
        self.random = random.Random(seed)
        self.voters = ["v1", "v2", "v3"]
        self.ids = {}  # of the running agents, by name
        self.history = []  # (asked at, the agent's id, its view, the ids of the running agents)
        self.steps = []  # (name, ended at)
        self.is_over = False

    def at(self, name, *words):
        return self.run(*words, "--dir", self.path(name))

    def job(self):
        while not self.is_over:
            for name, own in list(self.ids.items()):
                asked_at, view = time.monotonic(), self.ask(name, "view") or {}
                if "view" in view:
                    self.history.append((asked_at, own, view, set(self.ids.values())))
            time.sleep(0.2)

    def launch(self, names, more=()):
        for name in names:
            if name in self.voters:
                self.start(name, join=[v for v in self.voters if v != name], more=more)
            else:
                shutil.rmtree(self.path(name), ignore_errors=True)
                self.start(name, join=self.voters, more=["--invitation", self.path("invitation"), "--name", name])
        for name in names:
            wait(lambda: (self.ask(name, "status") or {}).get("id"), 60, f"{name} to start")
            self.ids[name] = self.ask(name, "status")["id"]

    def end(self, names, is_orderly):
        for name in names:
            self.agents[name].terminate() if is_orderly else self.agents[name].kill()
        for name in names:
            self.agents[name].wait(30)
            del self.ids[name]

    def members(self):
        return sorted(set(self.ids) - set(self.voters))

    def shuffled(self, names):
        return self.random.sample(sorted(names), len(names))

    def first_leader_after(self, moment):
        """When a running agent first said that it leads with a quorum; None if none has."""
        return next((at for at, own, view, running in list(self.history) if at >= moment and own in running
                     and view["in_touch"] and view["members"][0]["id"] == own), None)

    def is_settled(self):
        views = [self.ask(name, "view") or {} for name in self.ids]
        return all(view.get("in_touch") and {m["id"] for m in view["members"]} == set(self.ids.values())
                   for view in views)

    def finish(self, step, ended_at=None):
        ended_at = ended_at or time.monotonic()
        self.steps.append((step, ended_at))
        wait(lambda: self.first_leader_after(ended_at), 60, f"a leader after: {step}")
        print(f"{step}: a leader after {self.first_leader_after(ended_at) - ended_at:.1f} s", flush=True)
        wait(self.is_settled, 60, f"a view of the running agents after: {step}")

    def admit_voter(self, name):
        self.node(name, roles=["keymaster", "voter"])
        self.bind_words(name)

    def invite(self):
        introducers = [word for voter in self.voters for word in ("--introduce", self.address(voter))]
        if os.path.exists(self.path("invitation")):
            os.remove(self.path("invitation"))
        self.run("authority", "invite", "--authority", self.path("authority"), "--name", "m*", "--uses", "150",
                 *[word for voter in self.voters for word in ("--keymaster", voter)], *introducers,
                 "--out", self.path("invitation"))


def numbered(count):
    return [f"m{i}" for i in range(1, count + 1)]


def begin(f):
    said = f.at("v1", "init", "--name", "v1", "--authority", f.path("authority"), "--voters")
    assert "--bootstrap --views --voters" in said, said
    f.bind_words("v1")
    f.admit_voter("v2")
    f.admit_voter("v3")
    f.launch(["v1"], ["--bootstrap", "--views", "--voters"])
    f.launch(["v2", "v3"])
    f.invite()
    f.launch(numbered(9))
    f.finish("the start")
    assert "Named voters: v1, v2, v3." in f.at("m1", "view")
    for voter in f.shuffled(f.voters):
        f.end([voter], True)
        f.launch([voter])
        f.at(voter, "wait")
    f.finish("a rolling restart of the voters")
    assert f.ask("v1", "view")["leader"].startswith("m")


def replace_and_scale(f, most):
    f.end(f.members(), False)
    ended_at = time.monotonic()
    f.launch(numbered(9))
    f.finish("all nine replaced at once", ended_at)
    f.launch(numbered(most - 3)[9:])
    f.finish(f"growth to {most}")
    f.end(f.members(), True)
    f.finish("back to 3")


def stop_all(f):
    f.launch(numbered(9))
    wait(f.is_settled, 60)
    for name in f.shuffled(f.ids):
        f.end([name], True)
    *first, last = f.shuffled(f.voters)
    ended_at = time.monotonic()
    f.launch(first)
    f.finish(f"a full stop, then {' and '.join(first)}", ended_at)
    refused = f.call("leave", "--retire", "--dir", f.path(first[0]))
    assert refused.returncode == 1 and "--force" in refused.stderr, refused
    refused = f.call("evict", first[1], "--authority", f.path("authority"), "--reason", "a test",
                     "--dir", f.path(first[0]))
    assert refused.returncode == 1 and "the views would stop" in refused.stderr, refused
    f.launch([last, *numbered(9)])
    f.finish("the others are back")


def replace_voter(f, old):
    new = f"v{int(old[1:]) + 3}"
    f.admit_voter(new)
    f.voters.append(new)
    f.launch([new])
    f.at(new, "wait")
    f.at(old, "leave", "--retire")
    f.agents[old].wait(30)
    del f.ids[old]
    f.voters.remove(old)
    f.finish(f"{old} replaced by {new}")
    assert [voter["name"] for voter in f.ask(new, "view")["named_voters"]] == sorted(f.voters)


def cut_power(f):
    f.end(list(f.ids), False)
    ended_at = time.monotonic()
    f.launch(f.shuffled(f.voters))
    f.finish("a power cut", ended_at)
    f.invite()  # the keymasters have changed
    f.launch(numbered(9))
    f.finish("the members are back")


def check_history(f):
    contents = {}
    for _, _, view, _ in f.history:
        content = view["digest"], [member["id"] for member in view["members"]]
        assert contents.setdefault(view["view"], content) == content, f"view {view['view']} had two contents"
        assert view["era"] == 1, "the authority has restarted the views"
    late = {step: f.first_leader_after(at) - at for step, at in f.steps if f.first_leader_after(at) > at + LIMIT}
    assert not late, f"seconds without a leader: {late}"
    print(f"ok: {len(f.history)} answers about {len(contents)} views")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--short", action="store_true")
    options = parser.parse_args()
    end_well_on_signals()
    watchdog = Watchdog()
    f = Fleet(os.path.abspath(options.program), options.seed)
    threading.Thread(target=f.job, daemon=True).start()
    try:
        begin(f)
        replace_and_scale(f, 15 if options.short else 30)
        stop_all(f)
        for old in f.shuffled(f.voters)[:1 if options.short else 3]:
            replace_voter(f, old)
        cut_power(f)
        f.is_over = True
        check_history(f)
    except Exception:
        for name in f.voters:
            print(f"--- {name}:", (f.ask(name, "status") or {}).get("views"), *f.log(name).splitlines()[-25:], sep="\n")
        print(f"seed {options.seed}; {watchdog.verdict()}")
        raise


if __name__ == "__main__":
    main()
