#!/usr/bin/env python3
"""The production layout with the handlers, templates and job as the manual prints them, and a stolen build runner.

    stolen_member.py PATH_TO_QUORUMOR

The runner has joined by an invitation for `runner-*`, and uses ordinary commands. Its second agent advertises the
address of another machine. Under open rules, the same commands reach the handlers, the balancer and the job.
Before the theft is noticed, a spare replaces the second agent under its name.
"""
import json
import os
import re
import shutil

from agents import end_well_on_signals, wait
from documents import blocks, procedure, saved
from production import Machine, Page, settings_of
from rendering import installed, nginx_configuration
from three_hosts import hosts_named, run_steps

NODE = "--dir /var/lib/quorumor"
PATIENCE = 60
FOREIGN = "192.0.2.99"
FILES = ("/var/lib/backends/web.conf", "/var/lib/member-names/hosts", "/var/lib/member-targets/nodes.json")
TIED = "setpriv --pdeathsig KILL"


def recipe(page, language, word):
    return next(b.text for b in blocks(f"docs/{page}.md") if b.language == language and word in b.text)


def service(page, word):
    unit = next(b.text for b in blocks(f"docs/{page}.md") if "ExecStart=" in b.text and word in b.text)
    return re.search(r"^ExecStart=(.*)$", unit, re.M).group(1)


def admitting_all(text):
    return re.sub(r"^from = .*\n(signers = .*\n)?", 'from = ["name:*"]\n', text, flags=re.M)


def serve(machine, http):
    machine.write("nginx.conf", nginx_configuration(http) + "\n")
    machine.run(f"setpriv --pdeathsig TERM {installed('nginx')} -p $PWD -c nginx.conf -e stderr >> nginx.log 2>&1 &")


class Fleet:
    def __init__(self, machines):
        *self.durable, self.backend, self.balancer, self.runner, self.offline = machines
        self.k1, self.k2 = self.durable[:2]
        self.page = Page(self.offline)
        self.handlers = (saved("access", "deploy.toml") + "\n" +
                         saved("events", "shared-file.toml").replace("name:n1", "name:k1"))
        self.check = recipe("guide/health", "toml", "health_check").split("\n\n")[0] + "\n"

    def configure_balancer(self, edit=lambda text: text):
        self.balancer.configure('read_only_dir = "/run/quorumor"\n' + edit(self.page.invited.text))
        self.balancer.write("/etc/quorumor/agent.d/backends.toml", edit(recipe("guide/health", "toml", "allow")))
        self.balancer.write("/etc/quorumor/agent.d/handlers.toml", edit(self.handlers))
        self.balancer.run("chmod 644 /etc/quorumor/agent.d/*")
        self.balancer.run("kill $AGENT; wait $AGENT; systemctl enable --now quorumor; AGENT=$!")
        self.balancer.run(f"until quorumor wait {NODE} --members 6; do sleep 0.1; done")

    def set_up(self):
        self.page.deploy(self.durable, [self.backend, self.balancer])
        for machine in (*self.durable, self.backend, self.balancer):
            machine.run("AGENT=$!")
        self.balancer.run("install -d /run/quorumor /srv/app /srv/shared /var/lib/backends "
                          "/var/lib/member-names /var/lib/member-targets; touch deploys")
        self.balancer.write("/srv/app/deploy", f'#!/bin/sh\necho "$1" >> {self.balancer.directory}/deploys\n')
        self.balancer.run("chmod +x /srv/app/deploy")
        self.configure_balancer()
        self.backend.configure(self.page.invited.text + self.check)
        self.backend.run("kill -HUP $!")
        serve(self.backend, "server { listen 8080; return 200 'web-1'; }")
        for template in ("nginx", "hosts", "prometheus"):
            command = re.sub(r"--exec '.*'", "--exec 'test ! -e nginx.pid || kill -HUP $(cat nginx.pid)'",
                             service("guide/health", f"render {template}"))
            self.balancer.run(f"{TIED} {command} >> render.log 2>&1 &")
        wait(lambda: self.balancer.succeeds(f"grep :8080 {FILES[0]}"), PATIENCE)
        serve(self.balancer, recipe("guide/health", "nginx", "include"))
        wait(lambda: self.served() == {"web-1"}, PATIENCE)
        for machine in self.durable:
            self.start_job(machine)
        wait(lambda: self.k1.succeeds("test -e led"), PATIENCE)

    @staticmethod
    def start_job(machine, edit=lambda text: text):
        command = service("guide/leader", "quorumor lead")
        command = command.replace("/usr/local/bin/report", "sh -c 'touch led; exec sleep 600'")
        machine.run(f"{TIED} {edit(command)} >> job.log 2>&1 &")

    def served(self):
        return set(self.balancer.run("for _ in 1 2 3 4 5 6; do curl -fsm 5 localhost:8000 || true; echo; done").split())

    def is_in_view(self, machine):
        view = json.loads(self.runner.run(f"quorumor view --json {NODE} 2>> view.log || true"))
        return any(member["name"] == machine.name for member in view["members"])

    def rendered(self):
        return self.balancer.run(f"cat {' '.join(FILES)} 2>&1 || true")

    def start_thief(self, name, *more, directory=None):
        directory = directory or name
        self.runner.run(f"{TIED} quorumor agent --config /etc/quorumor/agent.toml --dir {directory} --name {name} "
                        f"--http 127.0.0.1:994{directory[-1]} --bind {self.address}:794{directory[-1]} "
                        f"{' '.join(more)} >> {directory}.log 2>&1 &")

    def steal(self):
        runner = self.runner
        self.offline.run(self.page.invite.text.replace("web", "runner"))
        shutil.copy(os.path.join(self.offline.directory, "runner.invitation"), runner.directory)
        runner.configure(settings_of(self.page.invited) + self.check)
        runner.run(self.page.join.text.replace("web", "runner"))
        serve(runner, "server { listen 8080; return 200 'runner'; }")
        self.address = runner.run("ip -br -4 addr | grep -o '192\\.0\\.2\\.[0-9]*'").strip()
        self.start_thief("runner-2", f"--advertise {FOREIGN}:7942")
        runner.run(f"until quorumor wait {NODE} --members 8; do sleep 0.1; done")
        self.start_job(runner)
        wait(lambda: "runner-2 is left out" in self.balancer.run("cat render.log"), PATIENCE)
        wait(lambda: "runner-1.cluster.internal" in self.rendered(), PATIENCE)

    def attack(self, serial):
        for node in (NODE, "--dir runner-2"):
            self.runner.run(f"quorumor event deploy '{serial} forged' {node}\n"
                            f"quorumor event --quorum deploy '{serial} forged' {node}\n"
                            f"quorumor state set file/app.conf forged-{serial} {node}")

    def harms(self):
        return {name for name, has_happened in (
            ("deploy", "forged" in self.balancer.run("cat deploys")),
            ("file", self.balancer.succeeds("grep forged /srv/shared/app.conf")),
            ("requests", "runner" in self.served()),
            ("address", FOREIGN in self.rendered()),
            ("job", self.runner.succeeds("test -e led"))) if has_happened}

    def the_runner_gains_nothing(self):
        self.attack(1)
        for refused in ("user:deploy of runner-1", "state:file/app.conf of runner-1"):
            wait(lambda: self.refuses(refused), PATIENCE, refused)
        assert not any(one["signers"] for one in json.loads(
            self.balancer.run(f"quorumor access runner-1 --json {NODE}"))["abilities"] if one["on"] != "lead")
        assert self.harms() == set()

    def refuses(self, what):
        """Refusals are logged at a limited rate, so the attack is repeated."""
        if f"refuses {what}" in self.balancer.run("cat agent.log"):
            return True
        self.runner.run(f"quorumor event deploy '1 forged' {NODE}\n"
                        f"quorumor state set file/app.conf forged-$RANDOM {NODE}; sleep 1")
        return False

    def the_operators_still_can(self):
        for machine in (self.k1, self.k2):
            machine.run(f"quorumor event deploy '7 v1.4' {NODE}")
        self.k1.run(f"quorumor state set file/app.conf good {NODE}")
        wait(lambda: self.balancer.run("cat deploys") == "v1.4\n", PATIENCE)
        wait(lambda: self.balancer.succeeds("grep good /srv/shared/app.conf"), PATIENCE)
        assert self.harms() == set()

    def with_open_rules_it_gains_all_but_the_address(self):
        self.configure_balancer(admitting_all)
        wait(lambda: "requests" in self.harms(), PATIENCE)
        wait(lambda: self.balancer.succeeds(f"quorumor state get k1 file/app.conf {NODE}"), PATIENCE)
        self.attack(8)
        wait(lambda: {"deploy", "file"} <= self.harms(), PATIENCE)
        for node in (NODE, "--dir runner-2"):
            self.start_job(self.runner, lambda command: command.replace(f"--role voter {NODE}", node))
        for machine in (*self.durable, self.backend, self.balancer):  # each returns as the youngest member
            machine.run("kill $AGENT; wait $AGENT")
            wait(lambda: not self.is_in_view(machine), PATIENCE)
            machine.run(f"systemctl enable --now quorumor; AGENT=$!; until quorumor wait {NODE}; do sleep 0.1; done")
        wait(lambda: "job" in self.harms(), PATIENCE)
        assert "address" not in self.harms()

    def states_of(self, name):
        members = json.loads(self.k1.run(f"quorumor members --json {NODE}"))
        return sorted(m["state"] for m in members if m["name"] == name)

    def a_spare_takes_the_name_before_the_theft_is_noticed(self):
        self.runner.run("quorumor leave --dir runner-2")
        wait(lambda: self.states_of("runner-2") == ["left"], PATIENCE)
        self.start_thief("runner-2", directory="spare-4")
        wait(lambda: self.states_of("runner-2") == ["alive", "left"], PATIENCE)

    def it_cannot_return_after_the_runbook(self):
        export, revoke, publish, rotate = procedure("recovery", "A stolen node")[:4]
        for name in ("runner-1", "runner-2"):
            self.k1.run(export.replace("--dir KEYMASTERDIR", NODE))
            self.k1.give("cluster.export", self.offline)
            self.offline.run(revoke.replace("n5", name))
            self.offline.run("rm cluster.export")
            self.offline.give(f"{name}.revoked", self.k1)
            self.k1.run(publish.replace("n5", name).replace("--dir NODEDIR", NODE))
        wait(lambda: self.k1.succeeds(rotate.replace("--dir KEYMASTERDIR", NODE)), 3 * PATIENCE)  # once a minute
        assert self.states_of("runner-2") == ["evicted", "evicted"]
        self.runner.run("rm runner-2.log")
        self.start_thief("runner-2")
        wait(lambda: self.runner.succeeds("grep revoked runner-2.log"), PATIENCE)
        self.start_thief("runner-3")
        wait(lambda: self.runner.succeeds("grep closed runner-3.log"), PATIENCE)
        wait(lambda: "runner" not in self.rendered() and self.served() == {"web-1"}, PATIENCE)
        assert "runner" not in self.k2.run(f"quorumor members --usable {NODE}")


def main():
    if not installed("nginx"):
        print("skip  nginx is not installed")
        return
    with hosts_named(["k1", "k2", "k3", "k4", "web-1", "web-2", "runner-1", "offline"], Machine) as machines:
        fleet = Fleet(machines)
        run_steps(fleet.set_up, fleet.steal, fleet.the_runner_gains_nothing, fleet.the_operators_still_can,
                  fleet.with_open_rules_it_gains_all_but_the_address,
                  fleet.a_spare_takes_the_name_before_the_theft_is_noticed, fleet.it_cannot_return_after_the_runbook)


if __name__ == "__main__":
    end_well_on_signals()
    main()
