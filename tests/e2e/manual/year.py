#!/usr/bin/env python3
"""A year of the production layout with an offline authority, by the manual's commands.

    year.py PATH_TO_QUORUMOR

All machines share a wall clock, which the test sets forward six times by 61 days. Renewed credentials last 90 days.
Only exports and requests go to the authority, and only what it has signed comes back. A succession is proposed at the
start of the year, and gets its last signature after all other changes. The job notes if another copy holds its lock.
"""
import json
import os
import re
import shutil
import struct
import subprocess
from pathlib import Path

from agents import end_well_on_signals, wait
from documents import procedure
from production import Machine, Page
from stolen_member import NODE, TIED, service
from three_hosts import hosts_named, run_steps

PATIENCE = 120
FIRST_TOKEN_OF_TERM_2 = 1025 << 32
STEP_DAYS, VALID_DAYS = 61, 90
JOB = """exec 9>> ../job.lock
flock -n 9 || hostname >> ../job.twice
echo $(hostname) $QUORUMOR_VIEW_TOKEN >> ../job.runs
echo $$ > ../job.pid
exec sleep 3600
"""


def manual(page, section):
    return [re.sub(r"--dir (NODE|KEYMASTER)DIR", NODE, command) for command in procedure(page, section)]


def status(machine):
    return json.loads(machine.run(f"quorumor status --json {NODE} 2>> status.log || true"))


def usable(machine):
    return set(re.findall(r"^([\w-]+)\*? +alive", machine.run(f"quorumor members --usable {NODE} || true"), re.M))


class Year:
    def __init__(self, machines):
        *self.durable, self.new_k1, self.web, self.retired, self.stolen, self.late, self.offline = machines
        self.k1, self.k2 = self.durable[:2]
        self.members = {m.name: m for m in (*self.durable, self.web, self.retired, self.stolen)}
        self.page = Page(self.offline)
        self.root = Path(self.offline.directory).parent
        self.day = 0
        (self.root / "clock").write_bytes(bytes(8))
        (self.root / "job").write_text(JOB)
        (self.root / "job.runs").touch()
        subprocess.run(["cc", "-shared", "-fPIC", "-o", self.root / "clock.so",
                        Path(__file__).parents[1] / "views/stepped_clock.c"], check=True)
        for machine in machines:
            # The day for which a leaver stays listed passes on the monotonic clock.
            machine.run("export LD_PRELOAD=$PWD/../clock.so STEPPED_CLOCK=$PWD/../clock QUORUMOR_REAP_LEFT_AFTER=10s")

    def export(self):
        self.k2.run(f"quorumor export {NODE} --out cluster.export")
        self.offline.run("rm -f cluster.export")
        self.k2.give("cluster.export", self.offline)

    def carry(self, file, to):
        shutil.copy(os.path.join(self.offline.directory, file), to.directory)

    def apply(self, command):
        self.carry(re.search(r"< (\S+)", command).group(1), self.k2)
        return self.k2.run(command)

    def start_job(self, machine):
        command = service("guide/leader", "quorumor lead").replace("/usr/local/bin/report", "sh ../job")
        machine.run(f"AGENT=$!; {TIED} {command} >> job.log 2>&1 &")

    def runs(self):
        return [line.split() for line in (self.root / "job.runs").read_text().splitlines()]

    def settle(self):
        for machine in self.members.values():
            wait(lambda: usable(machine) == set(self.members), PATIENCE, f"the members at {machine.name}")
        wait(lambda: self.offline.succeeds("kill -0 $(cat ../job.pid)"), PATIENCE)
        assert not (self.root / "job.twice").exists(), self.runs()

    def renew(self):
        _, sign, publish = manual("members", "Renew a credential")
        self.export()
        said = self.offline.run(f"{sign} --skip-gone --days {VALID_DAYS}")
        assert "no renewal" not in said, said
        self.apply(publish)
        for machine in self.members.values():
            wait(lambda: VALID_DAYS - status(machine)["credential"]["days_left"] in (0, 1), PATIENCE,
                 f"the renewal of {machine.name}")
        self.settle()
        return said

    def two_months_pass(self):
        self.day += STEP_DAYS
        with open(self.root / "clock", "r+b") as clock:
            clock.write(struct.pack("q", self.day * 86400))
        for machine in self.members.values():
            wait(lambda: status(machine)["credential"]["days_left"] <= VALID_DAYS - STEP_DAYS, PATIENCE)
        self.settle()
        return self.renew()

    def rotate(self, command):
        wait(lambda: self.k2.succeeds(f"{command} >> rotate.log 2>&1 || ! sleep 1"), PATIENCE)  # once a minute

    def propose(self, order):
        propose, by_alice = manual("keys", "Replace the authority")[1:3]
        command = propose.replace("authority-2", f"{order}.authority").replace("order.txt", order)
        wait(lambda: self.k2.succeeds(f"quorumor leader {NODE}"), PATIENCE)
        self.export()
        self.offline.run(f"{command}\n{by_alice.replace('order.txt', order)} --out {order}.alice")

    def finish_signing(self, order):
        self.offline.run(f"quorumor root sign {order} --key bob --out {order}.bob\n"
                         f"cat {order}.alice {order}.bob > {order}.signed")

    def is_refused(self, machine, says):
        """Starts the agent, and kills it after the refusal."""
        machine.run(": > agent.log; systemctl enable --now quorumor")
        wait(lambda: machine.succeeds(f"grep -E '{says}' agent.log"), PATIENCE, f"'{says}' at {machine.name}")
        assert not any(machine.name in usable(member) for member in self.members.values())
        machine.run("kill -9 $! || true; wait $! || true")

    def the_thief_stays_out(self, with_disk, with_invitation):
        self.stolen.run("rm -r /var/lib/quorumor; cp -a disk /var/lib/quorumor")
        self.is_refused(self.stolen, with_disk)
        self.stolen.run("rm -r /var/lib/quorumor/*")
        self.is_refused(self.stolen, with_invitation)

    def a_cluster_starts_and_a_succession_is_proposed(self):
        self.page.deploy(self.durable, [self.web, self.retired])
        self.offline.run(self.page.invite.text.replace("24h", "9000h"))  # the thief's stays valid
        self.page.join_invited(self.stolen)
        for machine in self.durable:
            self.start_job(machine)
        *prepare, publish = manual("deploy", "Name a root")
        self.offline.run("\n".join(prepare))
        self.settle()
        self.apply(f"{publish} --timeout {PATIENCE}s")
        self.renew()
        self.propose("early")

    def a_retired_machine_gets_no_renewal(self):
        self.members.pop(self.retired.name).run("kill $!; wait $!")
        wait(lambda: self.retired.name not in self.k2.run(f"quorumor members {NODE}"), PATIENCE)
        assert f"Skipped as gone: {self.retired.name}\n" in self.two_months_pass()

    def it_expires(self):
        self.two_months_pass()
        self.is_refused(self.retired, "says that this node.s credential expired")

    def the_leading_voter_is_replaced(self):
        self.k1.run("kill -9 $AGENT")
        _, sign, publish, rotate = manual("members", "Replace a machine")
        self.export()
        sign = sign.replace("n2", "k1").replace("HOST:PORT", "192.0.2.2:7947")
        self.page.admit_durable(self.new_k1, "k1", f"{sign} --days {VALID_DAYS}")
        assert "closes the revoked keymaster's share" in self.apply(publish.replace("n2", "k1"))
        self.rotate(rotate)
        self.members["k1"] = self.new_k1
        self.new_k1.run(self.page.start.text)
        self.start_job(self.new_k1)
        wait(lambda: self.new_k1.succeeds(f"quorumor wait {NODE}"), PATIENCE)
        wait(lambda: self.runs()[-1][0] != "k1", PATIENCE)
        self.settle()

    def a_new_invitation_admits_a_machine(self):
        self.offline.run(f"{self.page.invite.text.replace('192.0.2.1:', '192.0.2.5:').rstrip()} --days {VALID_DAYS}")
        self.page.join_invited(self.late)
        self.members[self.late.name] = self.late
        self.settle()
        assert f"new to the authority: {self.late.name}\n" in self.two_months_pass()

    def a_member_is_stolen(self):
        self.two_months_pass()
        self.members.pop(self.stolen.name).crash()
        self.stolen.run("cp -a /var/lib/quorumor disk")
        _, sign, publish, rotate = (line.replace("n5", self.stolen.name)
                                    for line in manual("recovery", "A stolen node")[:4])
        self.export()
        assert "also closes invitation" in self.offline.run(sign)
        assert "also closes invitation" in self.apply(publish)
        self.rotate(rotate)
        self.settle()
        self.the_thief_stays_out("revoked", "closed")

    def the_early_order_is_refused(self):
        self.finish_signing("early")
        said = self.apply(f"quorumor apply - {NODE} < early.signed || echo exit code $?")
        assert re.search(f"would readmit them: .*{self.stolen.name}.*\nexit code 1", said), said
        assert {status(machine)["term"]["number"] for machine in self.members.values()} == {1}

    def a_second_order_begins_the_term(self):
        self.propose("second")
        assert f"Skipped as revoked: {self.stolen.name}\n" in self.two_months_pass()
        self.finish_signing("second")
        assert "undoes the renewal" in self.apply(f"quorumor apply - {NODE} < second.signed")
        self.offline.run("rm -r authority; mv second.authority authority")
        for machine in self.members.values():
            wait(lambda: status(machine)["term"]["number"] == 2, PATIENCE, f"the new term at {machine.name}")
        self.settle()
        self.renew()
        wait(lambda: self.k2.succeeds(f"quorumor check {NODE} > check.log"), PATIENCE)
        wait(lambda: int(self.runs()[-1][1]) >= FIRST_TOKEN_OF_TERM_2, PATIENCE)

    def the_thief_and_the_retired_machine_do_not_follow(self):
        """The stolen credential has not expired yet."""
        self.is_refused(self.retired, "without this node")
        self.the_thief_stays_out("without this node", "former term")
        self.carry("early.signed", self.stolen)
        self.stolen.run("quorumor apply early.signed --force --dir disk")
        self.the_thief_stays_out("knows no authority", "former term")
        self.settle()

    def the_new_voter_carries_the_job_through_a_failure(self):
        self.two_months_pass()
        leader = self.runs()[-1][0]
        name = next(name for name, machine in self.members.items() if machine.name == leader)
        self.members.pop(name).run("kill -9 $AGENT")
        wait(lambda: self.runs()[-1][0] != leader, PATIENCE)
        self.settle()
        tokens = [int(token) for _, token in self.runs()]
        assert tokens == sorted(tokens), self.runs()


def main():
    names = ["k1", "k2", "k3", "k4", "new-k1", "web-1", "web-2", "web-3", "web-4", "offline"]
    with hosts_named(names, Machine) as machines:
        year = Year(machines)
        run_steps(year.a_cluster_starts_and_a_succession_is_proposed, year.a_retired_machine_gets_no_renewal,
                  year.it_expires, year.the_leading_voter_is_replaced, year.a_new_invitation_admits_a_machine,
                  year.a_member_is_stolen, year.the_early_order_is_refused, year.a_second_order_begins_the_term,
                  year.the_thief_and_the_retired_machine_do_not_follow,
                  year.the_new_voter_carries_the_job_through_a_failure)


if __name__ == "__main__":
    end_well_on_signals()
    main()
