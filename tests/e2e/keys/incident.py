#!/usr/bin/env python3
"""What an operator can tell after an incident, and the checks that prevent one: incident.py QUORUMOR [TEST...]"""
import hashlib
import json
import os
import shutil
import sys
import unittest
from pathlib import Path

from agents import TOLERATE_STALLS, Place, end_well_on_signals, wait

PROGRAM = ""
PATIENCE = 30
LEAK = "possible leak of the authority's key"


class Case(unittest.TestCase):
    def setUp(self):
        self.p = Place(PROGRAM)
        self.addCleanup(self.p.close)
        self.p.authority()

    def call(self, line, code=0):
        """Runs a command in which @NAME is a path of the test."""
        done = self.p.call(*(self.p.path(word[1:]) if word[0] == "@" else word for word in line.split()))
        self.assertEqual(done.returncode, code, f"{line}: {done.stderr}")
        return done

    def log(self, authority="authority"):
        return json.loads(self.call(f"authority log --json --authority @{authority}").stdout)["log"]

    def write(self, name, text):
        Path(self.p.path(name)).write_text(text)
        return self.p.path(name)

    def start(self, names, config=""):
        p = self.p
        more = ["--config", self.write("agent.toml", "preset = 'local'\n" + TOLERATE_STALLS + config)]
        p.start(names[0], bootstrap=True, more=more)
        wait(lambda: p.ask(names[0], "status"), PATIENCE)
        for name in names[1:]:
            p.start(name, join=names[:1], more=more)
        wait(lambda: p.all_alive(names), PATIENCE)


class AuthorityLog(Case):
    def test_every_signature_is_listed_and_survives_a_backup(self):
        self.p.node("k1", roles=["keymaster"])
        self.p.node("n2")
        by = " --authority @authority"
        invitation = json.loads(self.call("authority invite --introduce 127.0.0.1:1 --out @i --json" + by).stdout)["id"]
        self.call("root keygen --key @alice")
        for line in ("admit --renew n2 --role ops --out @b", "renew n2 --remove-role ops --out @r",
                     f"close {invitation} --keep-none --out @o", "enable event-rate-200 --out @o",
                     "force-leave n2 --generation 7 --out @o", "start-views k1 --out @o", "endorse --out @standby",
                     "root --threshold 1 @alice.pub --out @o", "revoke n2 --reason lost --out @o",
                     "backup --out @backup"):
            self.call("authority " + line + by)
        log = self.log()
        self.assertEqual([(line["did"], line["name"]) for line in log],
                         [("admitted", "k1"), ("admitted", "n2"), ("invited", ""), ("renewed", "n2"), ("renewed", "n2"),
                          ("closed", ""), ("enabled", ""), ("forced-leave", "n2"), ("enabled", ""),
                          ("started-views", ""), ("endorsed", ""), ("named-root", ""), ("revoked", "n2")])
        self.assertEqual((log[0]["roles"], log[2]["invitation"], log[3]["roles_added"], log[4]["roles_removed"]),
                         (["keymaster"], invitation, ["ops"], ["ops"]))
        self.call("authority restore --from @backup --out @restored")
        *kept, last = self.log("restored")
        self.assertEqual((kept, last["did"]), (log, "restored"))


class Leak(Case):
    def setUp(self):
        super().setUp()
        self.p.node("k1", roles=["keymaster"])
        self.call("authority backup --authority @authority --out @backup")
        self.call("authority endorse --authority @authority --out @standby")
        shutil.copytree(self.p.path("authority"), self.p.path("stolen"))

    def test_each_command_names_the_member_of_a_copy_until_it_is_revoked(self):
        self.p.node("web-9", "stolen", roles=["ops"])
        self.assertEqual(self.call("authority learn --authority @authority --from @k1").stderr, "")
        for line in ("renew --all --from @web-9 --out @r", "learn --from @web-9", "renew --all --out @r", "list",
                     "show", "log", "invitations", "admit --renew web-9 --out @b",
                     "revoke web-9 --reason thief --out @o"):
            self.assertRegex(self.call(f"authority {line} --authority @authority").stderr,
                             LEAK + r".* web-9 \(\w+\) with the roles ops", line)
        self.assertEqual(self.call("authority list --authority @authority").stderr, "")
        self.assertEqual([line["name"] for line in self.log() if line.get("doubt") == "possible_leak"], ["web-9"])

    def test_the_member_of_a_copy_gets_nothing_unless_it_is_named(self):
        self.p.node("web-9", "stolen", roles=["keymaster"])
        by = " --authority @authority --json"
        for source in (" --from @web-9", ""):
            done = self.call("authority renew --all --out @r" + by + source)
            self.assertEqual(json.loads(done.stdout)["renewed"], ["k1"])
            self.assertRegex(done.stderr, "no renewal.* web-9 ")
        self.call("authority invite --uses 2 --introduce 127.0.0.1:1 --out @i" + by)
        self.assertRegex(self.log()[-1]["detail"], "keymasters k1$")
        self.call("root keygen --key @alice")
        self.call("authority root --threshold 1 @alice.pub --out @root" + by)
        self.start(["k1"])
        self.call("apply @root --dir @k1")
        proposed = self.call("root propose --planned --dry-run --from @k1 --new-authority @next --out @order" + by)
        self.assertEqual([(one["name"], one["reason"]) for one in json.loads(proposed.stdout)["left_out"]],
                         [("web-9", "possible leak")])
        self.assertEqual(json.loads(self.call("authority renew web-9 --out @r" + by).stdout)["renewed"], ["web-9"])

    def test_a_promotion_is_reported_although_the_ledger_has_a_newer_credential(self):
        self.call("authority admit --authority @stolen --renew k1 --role keymaster --role ops --dir @k1")
        for _ in range(2):
            self.call("authority admit --authority @authority --renew k1 --out @b")
        self.assertIn(LEAK, self.call("authority learn --authority @authority --from @k1").stderr)

    def test_a_standby_doubts_a_promotion_that_is_older_than_its_ledger(self):
        self.call("authority admit --authority @stolen --renew k1 --role keymaster --role ops --dir @k1")
        for _ in range(2):
            self.call("authority admit --authority @authority --renew k1 --out @b")
        self.call("authority endorse --authority @authority --out @late")
        self.assertRegex(self.call("authority learn --authority @late --from @k1").stderr, "cannot tell.* k1 ")

    def test_an_unreadable_log_holds_up_no_revocation(self):
        self.p.node("n2")
        os.chmod(self.p.path("authority/log"), 0o644)
        done = self.call("authority revoke n2 --reason x --authority @authority --out @o")
        self.assertIn("cannot check", done.stderr)
        os.chmod(self.p.path("authority/log"), 0o600)
        self.assertIn(("revoked", "n2"), [(line["did"], line["name"]) for line in self.log()])

    def test_a_standby_of_the_thief_is_a_leak_and_a_known_one_is_not(self):
        self.call("authority endorse --authority @stolen --out @false")
        for name, standby, doubt in (("n2", "standby", "cannot_tell"), ("n3", "false", "possible_leak")):
            self.p.node(name, standby)
            self.call(f"authority renew {name} --authority @{standby} --out @r")
            self.call(f"apply @r --dir @{name}")
            answer = json.loads(self.call(f"authority learn --authority @authority --from @{name} --json").stdout)
            self.assertIn(name + " (", " ".join(answer[doubt]))
            self.assertEqual(bool(answer["possible_leak"]), name == "n3")

    def test_a_member_of_the_thiefs_invitation_is_reported(self):
        p = self.p
        self.start(["k1"])
        self.call(f"authority invite --authority @stolen --introduce {p.address('k1')} --out @i")
        p.start("web-9", more=["--invitation", p.path("i"), "--name", "web-9"])
        wait(lambda: p.all_alive(["k1", "web-9"]), PATIENCE)
        self.assertRegex(self.call("authority learn --authority @authority --from @k1").stderr, LEAK + ".* web-9 ")
        self.assertNotIn(LEAK, self.call("authority learn --authority @stolen --from @k1").stderr)

    def test_a_restored_authority_and_a_standby_cannot_tell(self):
        self.p.node("n2")
        self.call("authority restore --from @backup --out @restored")
        for authority, why in (("restored", "restored from a backup"), ("standby", "a standby")):
            said = self.call(f"authority learn --authority @{authority} --from @n2").stderr
            self.assertRegex(said, f"cannot tell who issued the credentials of n2 .*{why}")
            self.assertNotIn("leak", said)


class AgentLog(Case):
    CONFIG = """log = "json"
[[allow]]
on = "user:deploy"
from = ["role:ops"]
[[allow]]
on = "user:junk"
from = ["name:*"]
[[handler]]
on = ["user", "call"]
shell = "true"
"""

    def lines(self, event, text=""):
        whole = self.p.log("k1").rpartition("\n")[0].splitlines()
        lines = map(json.loads, whole)
        return [line["message"] for line in lines if line["event"] == event and text in line["message"]]

    def test_a_noisy_member_hides_no_use_of_a_right(self):
        for name, roles in (("k1", ["keymaster"]), ("op", ["ops"]), ("noisy", []), ("quiet", [])):
            self.p.node(name, roles=roles)
        self.start(["k1", "op", "noisy", "quiet"], self.CONFIG)
        for number in range(12):
            self.call(f"event junk {number} --dir @noisy")
            self.call(f"event deploy {number} --dir @noisy")
        wait(lambda: len(self.lines("access_refused", "noisy")) >= 10, PATIENCE)
        self.call("event deploy v2 --dir @quiet")
        self.call("event deploy v1 --dir @op")
        self.call("call k1 restart v3 --dir @op")
        signed = f"; signed by op ({self.p.ask('op', 'status')['id']}, roles ops); sha256 "
        for event, payload in (("user_event", b"v1"), ("handler", b"v1"), ("handler", b"v3")):
            wait(lambda: self.lines(event, signed + hashlib.sha256(payload).hexdigest()), PATIENCE)
        wait(lambda: self.lines("access_refused", "quiet"), PATIENCE)

    def test_changes_are_logged_once_even_for_a_member_that_is_off(self):
        p = self.p
        for name, roles in (("k1", ["keymaster"]), ("op", ["ops"]), ("unseen", [])):
            p.node(name, roles=roles)
        self.start(["k1", "op"], self.CONFIG)
        p.agents["op"].kill()
        self.call("authority endorse --authority @authority --out @standby")
        self.call("authority renew op --remove-role ops --authority @standby --out @r")
        self.call("apply @r --dir @k1")
        wait(lambda: self.lines("rights", "loses the role ops"), PATIENCE)
        self.assertIn("signed by the standby authority", self.lines("rights", "loses")[0])
        self.call("authority revoke unseen --reason lost --authority @authority --out @o")
        self.call("apply @o --dir @k1")
        wait(lambda: self.lines("order", "is revoked: lost"), PATIENCE)

        self.call("leave --dir @k1")
        p.agents["k1"].wait(PATIENCE)
        p.start("k1", more=["--config", p.path("agent.toml")])
        wait(lambda: len(self.lines("rights", "credential of k1")) == 2, PATIENCE)
        self.assertEqual(len(self.lines("order", "is revoked")), 1)


class Rules(Case):
    def check(self, rule, *triggers):
        text = f'[[allow]]\non = {rule}\nfrom = ["role:ops"]\nsigners = 2\n[[allow]]\non = "*"\nfrom = ["role:ops"]\n'
        self.write("f.toml", text + "".join(f'[[handler]]\non = "{on}"\nshell = "true"\n' for on in triggers))
        return self.call("config check @f.toml")

    def test_each_handler_is_shown_with_its_rule(self):
        done = self.check('["user:deploy", "user:deploy.*"]', "user:deploy", "user", "member-join")
        self.assertEqual(done.stderr, "")
        for row in (r"user:deploy +rule 1 \S+ +2 signers of role:ops", r"any other user +rule 2 \S+ +role:ops",
                    r"member-join +none"):
            self.assertRegex(done.stdout, row)

    def test_a_rule_with_signers_that_misses_its_handler_is_named(self):
        self.assertIn("guards no handler", self.check('"user:release"', "user:deploy").stderr)
        self.assertIn("guards no handler", self.check('"user:deploy"', "query:deploy").stderr)
        for rule, other in (('"user:depoly"', "*"), ('["user:depoly", "user:stop"]', "user:stop")):
            self.assertIn("does not guard the handler for user:deploy", self.check(rule, "user:deploy", other).stderr)


class Signers(Case):
    def test_a_signer_sees_who_is_dropped_and_who_is_new(self):
        p = self.p
        self.call("root keygen --key @alice")
        for name in ("k1", "old"):
            p.node(name, roles=["keymaster"])
        self.start(["k1", "old"])
        self.call("authority root --threshold 1 @alice.pub --authority @authority --dir @k1")
        p.node("added")
        wait(lambda: p.has_stored_members("k1", 1), PATIENCE)
        self.call("root propose --planned --authority @authority --from @k1 --drop old"
                  " --new-authority @next --out @order")
        shown = r"dropped +old \(\w+\)\nnew +added \(\w+\)\nchanged +nobody"
        self.assertRegex(self.call("root sign @order --key @alice").stdout, "unsigned note.*\n" + shown)
        self.assertRegex(self.call("root show @order").stdout, shown)
        self.assertEqual([(line["did"], line["name"]) for line in self.log("next")],
                         [("proposed", ""), ("kept", "k1"), ("kept", "added")])

        block = Path(p.path("order")).read_text().partition("quorumor-changes")[0]
        self.write("order", block + "quorumor-changes: 0\n")
        self.assertRegex(self.call("root sign @order --key @alice --from @k1").stdout, shown)
        self.write("order", block)
        self.assertIn("add --from EXPORT", self.call("root show @order").stdout)


class LaterFormats(Case):
    def test_each_reader_asks_for_an_upgrade(self):
        p = self.p
        p.node("k1", roles=["keymaster"])
        for line in ("admit --renew k1 --out @bundle", "renew --all --out @renewals", "backup --out @backup",
                     "enable event-rate-200 --out @order", "invite --introduce 127.0.0.1:1 --out @invitation"):
            self.call(f"authority {line} --authority @authority")
        self.start(["k1"])
        self.call("apply @order --dir @k1")
        self.call("leave --dir @k1")
        p.agents["k1"].wait(PATIENCE)
        agent = "agent --dir @k1 --bind " + p.address("k1")
        for file, old, new, line in (
                ("bundle", b"QBNDL1", b"QBNDL3", "node install @bundle --dir @k1"),
                ("bundle", b"QBNDL1", b"QBNDL3", "decode @bundle"),
                ("renewals", b"QRENW1", b"QRENW2", "apply @renewals --dir @k1"),
                ("order", b"QRECD1", b"QRECD3", "apply @order --dir @k1"),
                ("backup", b"backup-1", b"backup-2", "authority restore --from @backup --out @restored"),
                ("invitation", b"qinv1-", b"qinv2-", "agent --dir @n2 --invitation @invitation --bind 127.0.0.1:0"),
                ("authority/authority", b"authority-1", b"authority-2", "authority list --authority @authority"),
                ("authority/ledger", b"ledger-1", b"ledger-12", "authority list --authority @authority"),
                ("authority/key", b"QAUTH1", b"QAUTH2", "authority renew --all --out @r --authority @authority"),
                ("k1/verdicts", b"QVERD1", b"QVERD3", "export --dir @k1 --out @export"),
                ("k1/verdicts", b"QVERD1", b"QVERD3", agent), ("k1/ring", b"QRING6", b"QRING7", agent),
                ("k1/identity", b"QIDEN1", b"QIDEN2", agent), ("k1/credential", b"QBNDL1", b"QBNDL3", agent),
                ("k1/generation", b"QGENR1", b"QGENR2", agent)):
            with self.subTest(file=file, line=line):
                path = Path(p.path(file))
                content = path.read_bytes()
                path.write_bytes(content.replace(old, new, 1))
                said = self.call(line, 1).stderr
                path.write_bytes(content)
                self.assertRegex(said, r"\A[^\n]* is in a later format [^\n]* upgrade quorumor[^\n]*\n\Z")

        members = Path(p.path("k1/members"))
        members.write_bytes(b"QMEMS2 of a later release")
        p.start("k1")
        wait(lambda: "has a later format (QMEMS2) and was set aside" in p.log("k1"), PATIENCE)
        self.assertEqual(members.with_suffix(".later").read_bytes(), b"QMEMS2 of a later release")


if __name__ == "__main__":
    end_well_on_signals()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
