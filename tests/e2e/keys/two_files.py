#!/usr/bin/env python3
"""`quorumor export` and `quorumor apply`, and renewals that account for every member.

    two_files.py PATH_TO_QUORUMOR [unittest's arguments]
"""
import base64
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
import unittest

from agents import Place, end_well_on_signals, wait
from documents import blocks, procedure

PROGRAM = os.path.abspath(sys.argv.pop(1))
PATIENCE = 30


class Case(unittest.TestCase):
    """The keymaster k1, with an invitation. Commands run in the temporary directory."""

    def setUp(self):
        p = self.p = Place(PROGRAM)
        self.addCleanup(p.close)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(p.root)
        self.run_words(f"init --dir k1 --name k1 --authority ca --address {p.bind_words('k1')[1]} "
                       "--invitation invitation --uses 9")
        p.start("k1", bootstrap=True)
        wait(lambda: (p.ask("k1", "status") or {}).get("joined"), PATIENCE)

    def run_words(self, line):
        return self.p.run(*line.split())

    def refused(self, says, line, code=1):
        done = self.p.call(*line.split())
        self.assertEqual((done.returncode, done.stderr.count("\n")), (code, 1), done.stderr)
        self.assertIn(says, done.stderr)

    def state(self, name):
        return self.p.states("k1").get(name, {}).get("state")

    def invite(self, *names):
        for name in names:
            self.p.start(name, more=["--invitation", "invitation", "--name", name])
        wait(lambda: all(self.state(name) == "alive" for name in names), PATIENCE)
        # k1 lists a node a moment before that node has joined. Until then, it can neither send nor leave.
        wait(lambda: all((self.p.ask(name, "status") or {}).get("joined") for name in names), PATIENCE)

    def stop(self, name):
        self.p.agents[name].terminate()
        self.p.agents[name].wait(PATIENCE)

    def sign(self, line):
        """A command of the authority, which gets nothing but a fresh export."""
        self.run_words("export --dir k1 --out export")
        done = self.p.call("authority", *line.split(), "--authority", "ca", "--from", "export")
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def renewal(self, more=""):
        return json.loads(self.sign(f"renew --all --days 700 --out renewals --json {more}").stdout)

    def invitation(self):
        return json.loads(self.sign("invitations --json").stdout)["invitations"][0]

    def planned_order(self):
        self.run_words("root keygen --key alice")
        self.run_words("authority root --threshold 1 alice.pub --authority ca --dir k1")
        self.run_words("root propose --planned --authority ca --from k1 --new-authority ca2 --out order")
        self.run_words("root sign order --key alice")

    def days_left(self, name):
        return self.p.ask(name, "status")["credential"]["days_left"]


def read(name):
    return pathlib.Path(name).read_bytes()


def write(name, content):
    pathlib.Path(name).write_bytes(content)


def mailed(text):
    return ("Hello,\r\n" + "".join(f"> {line}\r\n" for line in text.decode().splitlines())).encode("utf-16")


class Export(Case):
    def test_it_holds_no_key_and_no_data(self):
        self.invite("web-1")
        self.run_words("tags --set color=private-tag --dir web-1")
        self.run_words("event deploy private-payload --dir k1")
        wait(lambda: self.p.states("k1")["web-1"]["tags"], PATIENCE)
        self.stop("k1")
        self.assertIn(b"private-tag", read("k1/members"))
        self.assertIn(b"private-payload", read("k1/outbox"))
        self.assertIn("out of date", self.run_words("export --dir k1 --out stopped"))
        self.p.start("k1", join=["web-1"])
        wait(lambda: self.state("web-1") == "alive", PATIENCE)
        self.run_words("export --dir k1 --out running")
        for name in ("stopped", "running"):
            content = base64.b64decode(b"".join(read(name).splitlines()[1:-1]))
            self.assertIn(b"web-1", content)
            for secret in (b"private-", read("k1/identity")[6:38], b"QRING"):
                self.assertNotIn(secret, content)
        self.assertIn("web-1", self.run_words("authority renew --all --authority ca --from stopped --out renewals"))
        self.refused("runs and has joined", "authority start-views --authority ca --from stopped --out views")

    def test_a_succession_needs_only_the_two_files(self):
        self.invite("web-1")
        for key in ("alice", "bob"):
            self.run_words(f"root keygen --key {key}")
        self.run_words("authority root --threshold 2 alice.pub bob.pub --authority ca --out root")
        self.run_words("apply root --dir k1")
        propose = "root propose --planned --authority ca --new-authority ca2 --out order --json --from "
        self.stop("k1")
        write("passphrase", b"tundra-ANVIL-7731-mosaic-plinth-quorum")
        os.chmod("passphrase", 0o600)
        self.run_words("node seal --dir k1 --passphrase-file passphrase")
        self.run_words("export --dir k1 --out export")
        self.refused("export again with --passphrase-file", propose + "export")
        self.run_words("export --dir k1 --out export --passphrase-file passphrase")
        direct = json.loads(self.run_words(propose + "k1 --dry-run --from-passphrase-file passphrase"))
        exported = json.loads(self.run_words(propose + "export"))
        self.assertEqual(exported["features"], direct["features"])
        self.assertEqual(sorted(member["name"] for member in exported["members"]), ["k1", "web-1"])
        for key in ("alice", "bob"):
            self.run_words(f"root sign order --key {key} --out {key}.signed")
        write("order", read("alice.signed") + read("bob.signed"))
        self.assertIn("order is a succession", self.run_words("apply order --dir k1"))
        self.p.start("k1", join=["web-1"], more=["--passphrase-file", "passphrase"])
        wait(lambda: (self.p.ask("web-1", "term") or {}).get("number") == 2, PATIENCE)

    def test_it_has_a_change_at_once(self):
        self.invite("web-1")
        self.run_words("authority backup --authority ca --out backup")
        self.run_words("authority restore --from backup --out restored")
        self.sign("learn")
        for role in ("first", "second"):
            self.run_words(f"authority admit --renew web-1 --role {role} --authority ca --out bundle")
            self.run_words("apply bundle --dir web-1")
            wait(lambda role=role: self.p.states("k1")["web-1"]["roles"] == [role], PATIENCE)
            self.run_words("export --dir k1 --out export")
            self.run_words("authority learn --authority restored --from export")
            self.assertIn(f'["{role}"]', self.run_words("authority list --json --authority restored"))

    def test_a_restored_authority_is_warned_of_a_used_era(self):
        self.run_words("authority backup --authority ca --out backup")
        self.assertEqual(self.sign("start-views --out views").stderr, "")
        self.run_words("apply views --dir k1")
        shutil.rmtree("ca")
        self.run_words("authority restore --from backup --out ca")
        again = self.p.call(*"authority start-views k1 --no-voters --authority ca --out again".split())
        self.assertRegex(again.stderr, "begins era 2; .* --from EXPORT")
        os.remove("again")
        self.sign("start-views --out again")
        self.assertIn("view 3.1", self.run_words("apply again --dir k1"))

    def test_a_restored_authority_learns_a_removed_role_and_the_era(self):
        self.invite("web-1")
        self.run_words("node init --dir admin")
        self.run_words("authority admit --name admin --role ops --role db --role dns --dir admin --authority ca")
        self.run_words("authority backup --authority ca --out backup")
        self.sign("start-views k1 --era 5 --out views")
        self.run_words("apply views --dir k1")
        wait(lambda: os.path.exists("web-1/views"), PATIENCE)
        said = self.run_words("authority admit --renew admin --role ops --role db --authority ca --out bundle")
        self.assertIn("quorumor authority renew", said)
        self.assertIn("Valid for longer", self.sign("renew admin --remove-role ops --days 1 --out renewals").stdout)
        self.run_words("apply renewals --dir k1")
        wait(lambda: self.p.ask("web-1", "status")["counters"]["renewals_taken"] != "0", PATIENCE)
        self.run_words("export --dir web-1 --out export")
        self.run_words("authority restore --from backup --out restored")
        self.run_words("authority learn --authority restored --from export")
        self.assertIn('["db"]', self.run_words("authority list --json --authority restored"))
        self.assertIn("View 6.1", self.run_words("authority start-views k1 --authority restored --out again"))

    def test_it_follows_no_link_and_holds_only_what_decodes(self):
        self.stop("k1")
        for name in ("bans", "views", "renewals", "renewals.given"):
            os.symlink("identity", f"k1/{name}")
            self.refused("symbolic link", "export --dir k1 --out export")
            os.remove(f"k1/{name}")
        for name, content in (("bans", "identity"), ("views", "ring"), ("issued", "members")):
            write(f"k1/{name}", read(f"k1/{content}"))
            self.refused(f"k1/{name} is damaged", "export --dir k1 --out export")
            os.remove(f"k1/{name}")
        os.link("k1/identity", "k1/renewals")
        self.assertIn("left out", self.p.call(*"export --dir k1 --out export".split()).stderr)
        self.assertNotIn(read("k1/identity"), base64.b64decode(b"".join(read("export").splitlines()[1:-1])))

    def test_it_lacks_the_signatures_of_a_waiting_order(self):
        self.planned_order()
        self.stop("k1")
        self.run_words("apply order --dir k1")
        self.run_words("export --dir k1 --out export")
        self.assertNotIn(read("k1/succession"), base64.b64decode(b"".join(read("export").splitlines()[1:-1])))
        self.refused("holds the order for term 2", "root propose --planned --from export --new-authority ca3 --out 3")

    def test_mistakes(self):
        self.run_words("export --dir k1 --out export")
        self.run_words("export --dir k1 --out export")
        self.refused("is not an export", "export --dir k1 --out invitation")
        self.refused("node's directory", "export --dir k1 --out k1/verdicts")
        self.refused("is an export, not", "apply export --dir k1")
        learn = "authority learn --authority ca --from "
        write("mail", mailed(read("export")))
        self.run_words(learn + "mail")
        write("cut", read("export")[:-200])
        self.refused("incomplete", learn + "cut")
        self.refused("quorumor export", learn + "invitation")
        self.refused("quorumor export", learn + "missing")
        self.p.authority("other")
        self.refused("another cluster", "authority learn --authority other --from export")
        self.stop("k1")
        write("k1/members", read("k1/credential"))
        self.refused("k1/members is damaged", "export --dir k1 --out export")

    @unittest.skipUnless(os.geteuid() == 0, "only root can give a directory away")
    def test_root_follows_no_link_of_another_user(self):
        self.stop("k1")
        os.remove("k1/identity")
        os.chmod("k1", 0o770)
        self.refused("chmod 700", "export --dir k1 --out export")
        os.chown("k1", 65534, 65534)
        self.refused("run as its owner", "export --dir k1 --out export")


class Apply(Case):
    def test_every_kind_in_one_file(self):
        self.invite("web-1", "web-2", "web-3")
        self.stop("web-3")
        wait(lambda: self.state("web-3") == "left", PATIENCE)
        self.sign("revoke web-2 --reason QRECD1 --out 1")  # the reason looks like the start of an order
        self.sign(f"close {self.invitation()['id']} --text --out 2")
        generation = self.p.states("k1")["web-3"]["generation"]
        self.run_words(f"authority force-leave web-3 --generation {generation} --authority ca --out 3")
        self.run_words("authority enable event-rate-200 --authority ca --out 4")
        self.sign("start-views k1 --out 5")
        self.sign("renew --all --days 700 --out 6")
        self.run_words("authority admit --renew k1 --days 800 --authority ca --out 7")
        self.run_words("root keygen --key alice")
        self.run_words("authority root --threshold 1 alice.pub --authority ca --out 8")
        orders = b"".join(map(read, "123456781"))

        write("damaged", orders[:-1])
        self.refused("damaged", "apply damaged --dir k1")
        self.assertEqual(self.state("web-2"), "alive")
        done = subprocess.run([PROGRAM, "apply", "-", "--dir", "k1", "--timeout", "1ms"], input=orders,
                              capture_output=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(re.findall(r"order \d of 8 in standard input is (.*)\.", done.stdout.decode()),
                         ["a revocation", "the closure of an invitation", "a forced leave", "a feature order",
                          "the start of an era of views", "a list of renewals", "one node's credential",
                          "the naming of a root"])
        self.assertEqual(self.state("web-2"), "evicted")
        self.assertIn(" and 1 revocation;", self.sign("learn").stdout)
        self.assertTrue(self.p.ask("k1", "term")["root"])
        self.assertGreater(self.days_left("k1"), 790)
        wait(lambda: self.days_left("web-1") > 690, PATIENCE)

    def test_an_order_keeps_its_guard_and_stops_the_rest(self):
        self.invite("web-1")
        self.sign(f"close {self.invitation()['id']} --text --out close")
        self.sign("revoke web-1 --reason stolen --keep-invitation --text --out revoke")
        self.invite("web-2")
        both = read("close") + read("revoke")
        write("both", mailed(both))
        self.refused("stopped at order 1 of 2: this order also evicts web-2", "apply both --dir k1")
        write("headless", read("close") + read("revoke").split(b"\n", 1)[1])
        self.refused("BEGIN line is missing", "apply headless --force --dir k1")
        self.assertEqual((self.state("web-1"), self.state("web-2")), ("alive", "alive"))
        lines = self.run_words("apply both --force --json --dir k1").splitlines()
        self.assertEqual([json.loads(line)["accepted"] for line in lines], [True, True])
        wait(lambda: (self.state("web-1"), self.state("web-2")) == ("evicted", "evicted"), PATIENCE)

    def test_a_succession_comes_last_and_readmits_no_voided_member(self):
        self.invite("web-1")
        self.planned_order()
        self.sign(f"close {self.invitation()['id']} --except web-1 --text --out close")
        write("both", read("order") + read("close"))
        self.refused("stopped at order 1 of 2: this order also evicts web-1", "apply both --dir k1")
        self.refused("the succession alone", "apply both --force --dir k1")
        self.assertEqual((self.state("web-1"), self.p.ask("k1", "term")["number"]), ("alive", 1))
        self.run_words("apply close --force --dir k1")
        wait(lambda: self.state("web-1") == "evicted", PATIENCE)
        self.stop("k1")
        self.refused("would readmit them: web-1", "apply order --dir k1")

    def test_an_order_on_standard_output_is_called_a_file(self):
        self.invite("web-1")
        for command in ("renew --all", "start-views k1", "revoke web-1 --reason test"):
            self.assertIn("quorumor apply FILE --dir", self.sign(f"{command} --out -").stderr)

    def test_the_manual_closes_one_of_two_invitations(self):
        invite = f"authority invite --authority ca --name web-* --introduce {self.p.address('k1')} --out web --json"
        ids = [json.loads(self.run_words(invite))["id"] for _ in range(2)]
        script = "\n".join(procedure("members", "Close an invitation"))
        script = script.replace("--passphrase-file PASSFILE", "").replace("KEYMASTERDIR", "k1")
        script = script.replace("quorumor", '"$0"').replace("--authority authority", "--authority ca")
        subprocess.run(["sh", "-ec", script.replace("NODEDIR", "k1"), PROGRAM], check=True, capture_output=True)
        states = {one["id"]: one["state"] for one in json.loads(self.sign("invitations --json").stdout)["invitations"]}
        self.assertEqual([states[one] for one in ids], ["open", "closed"])


class Namesakes(Case):
    """Two machines have had the name web-1. The first has left."""

    def setUp(self):
        super().setUp()
        self.invite("web-1")
        self.ids = [self.p.ask("web-1", "status")["id"]]
        self.stop("web-1")
        wait(lambda: self.state("web-1") == "left", PATIENCE)
        self.p.start("spare", more=["--invitation", "invitation", "--name", "web-1"])
        wait(lambda: self.states() == ["alive", "left"], PATIENCE)
        self.ids.append(self.p.ask("spare", "status")["id"])

    def states(self):
        return sorted(member["state"] for member in self.p.ask("k1", "members") if member["name"] == "web-1")

    def test_a_name_revokes_both_and_signs_for_neither(self):
        self.sign("learn")
        self.assertIn(self.ids[0], self.run_words("authority list --authority ca"))
        for command in ("renew", "admit --renew", "start-views", "force-leave --generation 1"):
            self.refused(f"{self.ids[0]} (admitted ", f"authority {command} web-1 --authority ca --out file")
        self.assertIn("give its id", self.sign("revoke web-1 --reason stolen --out order").stdout)
        again = self.sign("revoke web-1 --reason stolen --close-invitation --out order --json")
        self.assertCountEqual(json.loads(again.stdout)["ids"], self.ids)
        self.assertNotIn("does not cover", self.run_words("apply order --dir k1"))
        self.assertEqual(self.states(), ["evicted", "evicted"])
        for one in self.ids:
            self.assertIn(one, self.run_words(f"authority admit --renew {one} --pardon --authority ca --out bundle"))

    def test_apply_names_the_namesake_that_stays(self):
        self.sign(f"revoke {self.ids[0]} --reason stolen --out order")
        self.assertIn(f"does not cover the other web-1 ({self.ids[1]})", self.run_words("apply order --dir k1"))

    def test_an_admission_that_the_node_lacks_is_named(self):
        done = self.p.call(*"authority revoke web-1 --reason x --authority ca --from spare/credential --out o".split())
        self.assertIn(self.ids[0], done.stderr)

    def test_evict_takes_both(self):
        # The rotation has to wait for the minimum interval, so the command is not awaited.
        with subprocess.Popen([PROGRAM, *"evict web-1 --reason stolen --authority ca --dir k1".split()],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as command:
            try:
                wait(lambda: self.states() == ["evicted", "evicted"], PATIENCE)
            finally:
                command.kill()


class Revocation(Case):
    """A revoked machine stays out, although it has the invitation."""

    def setUp(self):
        super().setUp()
        self.invite("web-1", "web-2")
        self.ids = {name: self.p.ask(name, "status")["id"] for name in ("web-1", "web-2")}

    def stays_out(self, name, *members):
        self.assertEqual(self.state(name), "evicted")
        thief = self.p.start("thief", more=["--invitation", "invitation", "--name", name])
        self.assertEqual(thief.wait(PATIENCE), 1)
        self.assertIn("closed", self.p.log("thief"))
        self.assertEqual([self.state(member) for member in members], ["alive"] * len(members))

    def revoke_without_export(self, name, out="order"):
        self.run_words(f"authority revoke {self.ids[name]} --reason stolen --authority ca --out {out}")

    def test_by_name(self):
        self.sign("revoke web-1 --reason stolen --out order")
        self.assertIn("also closes invitation", self.run_words("apply order --dir k1"))
        self.stays_out("web-1", "web-2")

    def test_by_an_id_that_the_ledger_lacks(self):
        self.revoke_without_export("web-2")
        self.revoke_without_export("web-1", "other")
        write("both", read("other") + read("order"))
        self.run_words("apply both --dir k1")
        self.stays_out("web-2")

    def test_by_a_replacement(self):
        self.run_words("node init --dir spare")
        self.sign("admit --name web-1 --replace order --dir spare")
        self.run_words("apply order --dir k1")
        self.stays_out("web-1", "web-2")

    def test_each_command_lists_the_members_that_stay(self):
        self.invite("hidden")
        self.stop("hidden")
        wait(lambda: self.state("hidden") not in ("alive", "suspect"), PATIENCE)
        table = r"STATE\nhidden +\w+ +\d\S+ +NOT RUNNING\nweb-2 +" + self.ids["web-2"] + r" +\d\S+ +running\n(?!web)"
        self.assertRegex(self.sign("revoke web-1 --reason stolen --out order").stdout, table)
        kept = json.loads(self.sign("revoke web-1 --reason stolen --out order --json").stdout)["kept"]
        self.assertEqual([(one["name"], one["running"]) for one in kept], [("hidden", False), ("web-2", True)])
        self.run_words("node init --dir spare")
        self.assertRegex(self.sign("admit --name web-1 --replace order --dir spare").stdout, table)
        # The rotation has to wait for the minimum interval, so the command is not awaited.
        evict = f"evict {self.ids['web-1']} --reason stolen --authority ca --dir k1"
        with open("said", "wb") as said, subprocess.Popen([PROGRAM, *evict.split()], stdout=said) as command:
            try:
                wait(lambda: re.search(table, read("said").decode()), PATIENCE)
            finally:
                command.kill()

    def test_a_withheld_closure_is_not_listed_as_closed(self):
        self.sign("revoke web-1 --reason stolen --out order")
        self.invite("late")
        self.refused("stays open", "apply order --dir k1")
        self.assertIn(" closing\n", self.run_words("authority invitations --authority ca"))
        self.assertIn(" closing\n", self.sign("invitations").stdout)
        self.assertEqual([self.invitation()[field] for field in ("state", "closing")], ["closed", True])
        self.run_words("apply order --force --dir k1")
        wait(lambda: " closed\n" in self.sign("invitations").stdout, PATIENCE)
        self.assertFalse(self.invitation()["closing"])

    def test_the_invitation_can_be_kept(self):
        self.sign("revoke web-1 --reason retired --keep-invitation --out order")
        self.run_words("apply order --dir k1")
        self.invite("web-3")

    def test_a_closure_that_would_evict_a_member_holds_up_no_revocation(self):
        self.revoke_without_export("web-1", "1")
        self.revoke_without_export("web-2", "2")
        self.run_words("authority enable event-rate-200 --authority ca --out 3")
        self.invite("late")
        write("orders", b"".join(map(read, "123")))
        self.refused("stays open, because its closure also evicts late;", "apply orders --dir k1")
        self.assertEqual([self.state(name) for name in ("web-1", "web-2", "late")], ["evicted", "evicted", "alive"])
        self.assertIn("event-rate-200", self.p.ask("k1", "status")["protocol"]["features"])
        self.assertIn("late", self.renewal()["renewed"])
        self.sign(f"revoke {self.ids['web-1']} --reason stolen --out order")
        self.run_words("apply order --dir k1")
        self.stays_out("web-1", "late")

    def test_force_evicts_a_member_that_has_joined_since_the_export(self):
        self.sign("revoke web-1 --reason stolen --out order")
        self.invite("late")
        self.refused("also evicts late;", "apply order --dir k1")
        self.assertIn("Evicted: late.", self.run_words("apply order --force --dir k1"))
        self.stays_out("late", "web-2")


class OutdatedAuthority(Case):
    """The authority revokes web-1 after a backup, a standby, a copy and the export `early` were made."""

    def setUp(self):
        super().setUp()
        self.invite("web-1")
        self.sign("renew --all --out renewals")
        self.run_words("authority backup --authority ca --out backup")
        self.run_words("authority endorse --authority ca --out standby")
        shutil.copytree("ca", "copy")
        self.run_words("export --dir k1 --out early")
        self.next_second()
        self.revoked = int(json.loads(self.sign("revoke web-1 --reason stolen --out order --json").stdout)["serial"])
        self.run_words("apply order --dir k1")
        self.next_second()
        self.run_words("authority restore --from backup --out restored")

    def next_second(self):
        began = int(time.time())
        wait(lambda: int(time.time()) > began, PATIENCE)

    def test_it_renews_nobody_before_an_export(self):
        self.run_words("authority endorse --authority restored --out second")
        self.run_words("authority learn --authority restored --from k1/credential")
        for authority in ("restored", "second"):
            for line in ("renew --all --out r", "renew web-1 --out r", "admit --renew web-1 --out r",
                         "admit --name web-1 --dir web-1", "renew --all --from k1/credential --out r"):
                done = self.p.call("authority", *line.split(), "--authority", authority)
                self.assertEqual(done.returncode, 1, line)
                self.assertIn("could readmit a revoked member", done.stderr)
        self.refused("add --from EXPORT", "authority renew --all --authority standby --out r")
        for authority in ("restored", "standby"):
            said = self.run_words(f"authority renew --all --authority {authority} --from k1 --out r --json")
            self.assertEqual(json.loads(said)["renewed"], ["k1"])

    def test_an_export_from_before_the_revocation_does_not_undo_it(self):
        for authority in ("restored --from early", "standby --from early", "copy"):
            self.run_words(f"authority renew --all --days 700 --authority {authority} --out r")
            renewals = json.loads(self.run_words("decode --json r"))["credentials"]
            serials = {one["name"]: one["serial"] for one in renewals}
            self.assertLessEqual(int(serials["web-1"]), self.revoked)


class Renewal(Case):
    def excluded(self):
        return sorted(member.split()[0] for member in self.renewal()["excluded"])

    def test_members_that_an_unpublished_order_excludes_are_named(self):
        self.invite("excepted", "revoked", "replaced", "kept")
        self.sign("revoke revoked --reason test --keep-invitation --out 1")
        token = json.loads(self.run_words("node init --dir new --json"))["request"]
        self.sign(f"admit --name replaced --replace 2 --request {token} --out bundle")
        self.sign(f"close {self.invitation()['id']} --except excepted --out 3")
        self.invite("late")
        self.assertEqual(self.excluded(), ["excepted", "late", "replaced", "revoked"])
        self.assertRegex(self.sign("renew --all --out renewals").stderr, "get no renewal.*late")
        self.assertEqual(self.invitation()["used"], 5)
        self.assertEqual(sorted(self.renewal()["renewed"]), ["k1", "kept", "replaced"])
        write("orders", b"".join(map(read, "123")))
        self.run_words("apply orders --force --dir k1")
        wait(lambda: self.excluded() == [], PATIENCE)

    def test_a_replaced_machine_causes_one_warning_unless_it_runs(self):
        self.invite("web-1")
        self.sign("learn")
        self.stop("web-1")
        wait(lambda: self.state("web-1") == "left", PATIENCE)
        self.p.start("heir", more=["--invitation", "invitation", "--name", "web-1"])

        def alive():
            return sum(member["state"] == "alive" for member in self.p.ask("k1", "members"))

        wait(lambda: alive() == 2, PATIENCE)
        self.assertIn("newer holders: web-1", self.sign("learn").stderr)
        done = self.sign("renew --all --out renewals")
        self.assertEqual(done.stderr, "")
        self.assertIn("Skipped as replaced: web-1", done.stdout)
        self.p.start("web-1", join=["k1"])
        wait(lambda: alive() == 3, PATIENCE)
        self.assertIn("newer holders: web-1", self.sign("learn").stderr)

    def test_a_banned_member_is_renewed_only_by_its_id(self):
        self.invite("web-1")
        self.sign("learn")
        self.stop("k1")
        shown = json.loads(self.run_words("authority show --authority ca --json"))
        member = shown["members"][-1]
        bans = (b"QBANS1" + bytes.fromhex(shown["cluster"] + shown["key"] + member["id"] + member["key"]) + bytes(9)
                + b"\x05web-1")
        write("k1/bans", bans + hashlib.blake2b(b"\x0dquorumor bans" + bans, digest_size=32).digest())
        self.assertRegex(self.sign("learn").stderr, "bans these members.*web-1")
        done = self.renewal()
        self.assertEqual((done["renewed"], done["banned"]), (["k1"], [f"web-1 ({member['id']})"]))
        self.refused("is banned", "authority renew web-1 --authority ca --from export --out renewals")
        self.assertIn("web-1", self.sign(f"renew {member['id']} --out renewals").stdout)

    def test_the_units_of_the_recipe(self):
        service, timer = (b.text.replace("ExecStart=quorumor", f"ExecStart={PROGRAM}")
                          for b in blocks("docs/guide/members.md") if b.language == "ini")
        self.invite("web-1")
        for command in re.findall(r"^ExecStart=\S+ (.*)$", service, re.M):
            self.run_words(command.replace("/var/lib/quorumor-authority", "ca").replace("/var/lib/quorumor", "k1")
                           .replace("/run/quorumor-renew/", ""))
        wait(lambda: {self.days_left("k1"), self.days_left("web-1")} <= {89, 90}, PATIENCE)
        if not shutil.which("systemd-analyze"):
            self.skipTest("no systemd here")
        write("quorumor-renew.service", service.encode())
        write("quorumor-renew.timer", timer.encode())
        done = subprocess.run(["systemd-analyze", "verify", "./quorumor-renew.service", "./quorumor-renew.timer"],
                              capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("quorumor-renew", done.stderr)  # an unknown key is only a warning

    def test_retired_machines_are_named_or_skipped(self):
        self.invite("running", "rebooting", "retired")
        for name in ("rebooting", "retired"):
            self.stop(name)
            wait(lambda name=name: self.state(name) == "left", PATIENCE)
        self.run_words("forget retired --dir k1")
        for _ in ("a running node", "a stopped node"):
            limited = self.renewal("--skip-gone")
            self.assertEqual(limited["skipped"], ["retired"])
            self.assertEqual(sorted(limited["renewed"]), ["k1", "rebooting", "running"])
            self.assertEqual(sorted(self.renewal()["not_running"]), ["rebooting", "retired"])
            self.stop("k1")
        self.assertRegex(self.sign("renew --all --out renewals").stdout, "Not running, but renewed: .*retired")
        self.refused("--from", "authority renew --all --skip-gone --authority ca --out renewals", code=2)
        self.refused("no list of members",
                     "authority renew --all --skip-gone --authority ca --from k1/credential --out renewals")


if __name__ == "__main__":
    end_well_on_signals()
    unittest.main()
