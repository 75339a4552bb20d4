#!/usr/bin/env python3
"""An invited build runner against the [[allow]] rules of docs/guide/access.md, with real agents.

    access.py PATH_TO_QUORUMOR
"""
import json
import os
import pathlib
import signal
import sys

from agents import Place, end_well_on_signals, wait
from documents import blocks

PATIENCE = 20
HANDLERS = """
[[handler]]
on = ["user:deploy", "user:hello", "query:load", "message:drain", "state"]
shell = 'echo "$QUORUMOR_FROM/$QUORUMOR_FROM_ROLES/$QUORUMOR_SIGNERS" >> {root}/ran'
[[handler]]
on = "user:slow"
timeout = "5m"
shell = 'echo "$QUORUMOR_FROM/$QUORUMOR_FROM_ROLES" >> {root}/slow; until [ -e {root}/go ]; do sleep 0.05; done'
"""
OPEN = '[[allow]]\non = "*"\nfrom = ["name:*"]\n'
CHECK = '[[health_check]]\nname = "web"\nshell = "true"\ninterval = "100ms"\n'


class Story:
    def __init__(self, program):
        self.place = p = Place(program)
        self.rules = next(block.text for block in blocks("docs/guide/access.md") if block.language == "toml")
        self.handlers = HANDLERS.format(root=p.root)
        p.authority()
        for name, roles in (("k1", ["keymaster"]), ("lb", []), ("ops-1", ["ops"]), ("ops-2", ["ops"]), ("web-1", [])):
            p.node(name, roles=roles)
        self.start("k1", '[bootstrap]\nepoch_interval_min = "5s"\n', "--bootstrap")
        wait(lambda: p.ask("k1", "status"), PATIENCE)
        p.run("authority", "invite", "--authority", p.path("authority"), "--name", "*", "--uses", "9", "--expires",
              "1h", "--introduce", p.address("k1"), "--out", p.path("invitation"))
        self.start("runner-1", CHECK, "--invitation", p.path("invitation"), "--name", "runner-1")
        for name, config in (("lb", OPEN + self.handlers), ("ops-1", ""), ("ops-2", ""), ("web-1", CHECK)):
            self.start(name, config, "--join", p.address("k1"))
        wait(lambda: p.all_alive(list(p.agents)), PATIENCE)

    def start(self, name, config, *more):
        pathlib.Path(self.place.path(f"{name}.toml")).write_text(config)
        self.place.start(name, more=["--config", self.place.path(f"{name}.toml"), *more])

    def at(self, name, *words):
        return self.place.call(*words, "--dir", self.place.path(name))

    def lines(self, file):
        path = pathlib.Path(self.place.path(file))
        return path.read_text().split() if path.exists() else []

    def reload(self, config):
        before = self.place.log("lb").count("configuration read again")
        pathlib.Path(self.place.path("lb.toml")).write_text(config)
        self.place.agents["lb"].send_signal(signal.SIGHUP)
        wait(lambda: self.place.log("lb").count("configuration read again") > before, PATIENCE)

    def backends(self):
        return sorted(name for name, member in self.place.states("lb").items() if member.get("checks"))

    def refusals(self):
        return int(self.place.ask("lb", "status")["counters"]["access_refused"])

    def attack(self):
        self.at("runner-1", "event", "deploy", "bad")
        self.at("runner-1", "state", "set", "key", str(len(self.lines("ran"))))
        return self.at("runner-1", "query", "load", "--node", "lb"), self.at("runner-1", "send", "lb", "drain", "now")

    def under_an_open_rule_the_runner_does_everything(self):
        self.attack()
        wait(lambda: self.lines("ran") == ["runner-1//"] * 4, PATIENCE)
        wait(lambda: self.backends() == ["runner-1", "web-1"], PATIENCE)
        assert "any member can run 'sh' for user:deploy" in self.at("lb", "check").stdout

    def new_rules_apply_to_what_the_node_holds(self):
        for name in ("runner-1", "runner-1", "ops-1"):
            heard = self.place.log("lb").count("event slow of")
            self.at(name, "event", "slow")
            wait(lambda: self.place.log("lb").count("event slow of") > heard, PATIENCE)
        wait(lambda: self.lines("slow") == ["runner-1/"], PATIENCE)
        self.reload(self.rules + self.handlers)
        assert self.backends() == ["web-1"]
        assert self.at("lb", "state", "get", "runner-1", "key").returncode == 1
        wait(lambda: len(self.lines("ran")) == 5, PATIENCE)  # the key's deletion
        assert "any member can run" not in self.at("lb", "check").stdout

    def a_waiting_run_keeps_its_roles_across_a_restart(self):
        self.place.agents["lb"].terminate()
        self.place.agents["lb"].wait(60)
        pathlib.Path(self.place.path("go")).touch()
        self.start("lb", self.rules + self.handlers, "--join", self.place.address("k1"))
        wait(lambda: self.lines("slow") == ["runner-1/", "ops-1/ops"], PATIENCE)
        wait(lambda: self.place.all_alive(list(self.place.agents)) and self.refusals() >= 2, PATIENCE)

    def with_rules_the_runner_does_nothing(self):
        before = self.refusals()
        query, message = self.attack()
        assert "refused by an [[allow]] rule" in query.stdout + query.stderr, query
        assert message.returncode == 1, message
        wait(lambda: self.refusals() >= before + 4, PATIENCE)
        assert "rule 1 refuses user:deploy of runner-1" in self.place.log("lb")
        self.at("ops-1", "event", "deploy", "bad")
        wait(lambda: "has 1 of the 2 signers" in self.place.log("lb"), PATIENCE)
        self.at("ops-2", "event", "deploy", "bad")
        wait(lambda: len(self.lines("ran")) > 5, PATIENCE)
        assert self.lines("ran")[5:] == ["ops-2/ops/ops-1,ops-2"]

    def access_says_what_is_left(self):
        def allowed(*name):
            answer = json.loads(self.at("lb", "access", *name, "--json").stdout)
            return {one["on"]: one["signers"] for one in answer["abilities"] if one["signers"]}

        assert allowed() == allowed("runner-1") == {}
        assert allowed("web-1") == {"check:web": 1}
        assert allowed("ops-1")["user:deploy"] == 2
        assert "its thief can also pass name:web-* in [[allow]] rule 2" in self.at("lb", "access", "runner-1").stdout
        assert self.at("lb", "access", "nobody").returncode == 1

    def an_eviction_is_final_once_the_invitation_is_closed(self):
        p = self.place
        evict = ("evict", "runner-1", "--authority", p.path("authority"), "--reason", "stolen")
        done = self.at("k1", *evict, "--keep-invitation")
        assert done.returncode == 0, done
        wait(lambda: "may return by the invitation" in self.at("lb", "check").stdout, PATIENCE)
        assert "its eviction" in self.at("lb", "access", "runner-1").stdout
        done = self.at("k1", *evict)
        assert done.returncode == 0 and "invitation" not in done.stderr, done
        assert "also closes invitation" in done.stdout, done
        wait(lambda: "invitation" not in self.at("lb", "check").stdout, PATIENCE)
        self.start("thief", "", "--invitation", p.path("invitation"), "--name", "web-9")
        wait(lambda: "closed" in p.log("thief"), PATIENCE)
        assert "web-9" not in p.states("k1")

    def config_check_names_wrong_and_hidden_rules(self):
        def check(text):
            pathlib.Path(self.place.path("tried.toml")).write_text(text)
            return self.place.call("config", "check", self.place.path("tried.toml"))

        for text, advice in (('[[allow]]\non = "user"\nfrom = "tag:ops"\n', "write role:ROLE"),
                             ('[[allow]]\non = "user"\n', "lacks `from`"), ("[[allow]]\n", "`on` is empty"),
                             ('[allow]\non = "user"\n', "two brackets")):
            done = check(text)
            assert done.returncode == 2 and advice in done.stderr, done
        done = check(self.rules + '[[allow]]\non = "query:load"\nfrom = []\n')
        assert done.returncode == 2 and "rule 4 never decides 'query:load'" in done.stderr, done
        done = check('[[allow]]\non = "user"\nfrom = []\n[[allow]]\non = ["user:a", "query"]\nfrom = []\n')
        assert done.returncode == 0 and "rule 2 never decides 'user:a'" in done.stderr, done


def main():
    end_well_on_signals()
    story = Story(os.path.abspath(sys.argv[1]))
    for step in (story.under_an_open_rule_the_runner_does_everything, story.new_rules_apply_to_what_the_node_holds,
                 story.a_waiting_run_keeps_its_roles_across_a_restart, story.with_rules_the_runner_does_nothing,
                 story.access_says_what_is_left, story.an_eviction_is_final_once_the_invitation_is_closed,
                 story.config_check_names_wrong_and_hidden_rules):
        step()
        print("ok   ", step.__name__.replace("_", " "), flush=True)


if __name__ == "__main__":
    main()
