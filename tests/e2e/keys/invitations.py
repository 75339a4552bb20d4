#!/usr/bin/env python3
"""Invitations with real agents.

    invitations.py PATH_TO_QUORUMOR [unittest's arguments]
"""
import http.client
import json
import os
import pathlib
import re
import shutil
import socket
import sys
import time
import unittest

from agents import Place, end_well_on_signals, free_port, wait

PROGRAM = os.path.abspath(sys.argv.pop(1))
KEYMASTERS = ["k1", "k2"]


def probe(port, path):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=5)
    try:
        connection.request("GET", path)
        return connection.getresponse().status
    finally:
        connection.close()


class Invitations(unittest.TestCase):
    def setUp(self):
        p = self.p = Place(PROGRAM)
        self.addCleanup(p.close)
        p.authority()
        for name in KEYMASTERS:
            p.node(name, roles=["keymaster"])
        pathlib.Path(p.path("k1.toml")).write_text('[bootstrap]\nepoch_interval_min = "1s"\n', encoding="ascii")
        p.start("k1", bootstrap=True, more=["--config", p.path("k1.toml")])
        p.start("k2", join=["k1"])
        wait(lambda: p.all_alive(KEYMASTERS), 10)
        self.file, self.order = p.path("invitation"), p.path("order")

    def authority(self, *words):
        return json.loads(self.p.run("authority", *words, "--authority", self.p.path("authority"), "--json"))

    def invite(self, uses, *more, pattern="web-*"):
        seeds = [word for name in KEYMASTERS for word in ("--introduce", self.p.address(name))]
        return self.authority("invite", "--name", pattern, "--uses", str(uses), *seeds, "--out", self.file, *more)["id"]

    def start(self, directory, name=None):
        return self.p.start(directory, more=["--invitation", self.file, "--name", name or directory])

    def join(self, *names):
        for name in names:
            self.start(name)
        wait(lambda: self.p.all_alive_of([*KEYMASTERS, *names]), 15)

    def refused(self, name, code, says):
        self.assertEqual(self.start(name).wait(15), code, self.p.log(name))
        self.assertIn(says, self.p.log(name).splitlines()[-1])

    def listed(self):
        return self.authority("invitations", "--from", self.p.path("k1"))["invitations"][-1]

    def test_fifty_at_once(self):
        invitation = self.invite(50)
        names = [f"web-{i}" for i in range(50)]
        begun = time.monotonic()
        for name in names:
            self.start(name)
        wait(lambda: self.p.all_alive([*names, *KEYMASTERS]), 60)
        print(f"all see all after {time.monotonic() - begun:.1f} s", flush=True)
        self.refused("web-50", 1, "used up")
        self.assertEqual((self.listed()["used"], self.listed()["state"]), (50, "used up"))

        # A long list of kept members is shortened. The copy leaves the ledger as it is for the closure below.
        shutil.copytree(self.p.path("authority"), self.p.path("copy"))
        revoke = ["authority", "revoke", "web-0", "--reason", "stolen", "--authority", self.p.path("copy"),
                  "--from", self.p.path("k1"), "--out", self.p.path("unused")]
        said = self.p.run(*revoke)
        shown = len(re.findall(r"(?m)^web-\d+ ", said))
        self.assertRegex(said, f"Not shown: {49 - shown} more.* --json")
        self.assertEqual(len(json.loads(self.p.run(*revoke, "--json"))["kept"]), 49)

        # Fifty admissions need two closures.
        self.authority("close", invitation, "--from", self.p.path("k1"), "--out", self.order)
        published = json.loads(self.p.run("apply", self.order, "--json", "--dir", self.p.path("k2")))
        self.assertEqual(published["evicted"], [])
        wait(lambda: self.p.all_alive([*names, *KEYMASTERS]), 60)

    def test_a_restored_authority_warns_of_shares_that_it_has_not_seen(self):
        p = self.p
        shutil.copytree(p.path("authority"), p.path("restored"))
        self.invite(2)
        p.run("leave", "--dir", p.path("k2"))
        p.agents["k2"].wait(10)
        self.start("web-1")
        wait(lambda: p.all_alive_of(["k1", "web-1"]), 30)
        done = p.call("authority", "revoke", "web-1", "--authority", p.path("restored"), "--from", p.path("k1"),
                      "--reason", "stolen", "--out", self.order)
        self.assertIn("also closes invitation", done.stdout)
        for authority in ("restored", "authority"):
            listed = p.run("authority", "invitations", "--authority", p.path(authority), "--from", p.path("k1"))
            self.assertEqual("may be open at other keymasters" in listed, authority == "restored", listed)
        p.run("authority", "revoke", "k1", "--authority", p.path("restored"), "--from", p.path("k1"),
              "--reason", "stolen", "--out", self.order)
        self.assertRegex(p.run("authority", "invitations", "--authority", p.path("restored")),
                         r"clos(ed|ing)\n.* may be open at other keymasters")

    def test_refusals(self):
        self.invite(2, "--expires", "1s")
        self.refused("db-1", 2, "name not allowed")
        line = pathlib.Path(self.file).read_text(encoding="ascii").strip()
        mistaken = self.p.call("agent", "--dir", self.p.path("web-9"), "--invitation", line)
        self.assertEqual(mistaken.returncode, 2)
        self.assertNotIn(line[10:40], mistaken.stderr)
        time.sleep(2)
        self.refused("web-1", 1, "expired")
        self.invite(2, "--keymaster", "k2")
        self.p.run("leave", "--dir", self.p.path("k2"))
        self.p.agents["k2"].wait(10)
        port = free_port()
        self.p.start("web-2", more=["--invitation", self.file, "--name", "web-2", "--http", f"127.0.0.1:{port}"])
        wait(lambda: "no keymaster alive" in self.p.log("web-2"), 15)
        self.assertEqual([probe(port, path) for path in ("/healthz", "/readyz")], [200, 503])
        self.p.start("k2", join=["k1"])
        wait(lambda: self.p.all_alive_of(["k1", "web-2"]), 20)

    def test_the_operator_sees_admissions_and_the_end_of_an_invitation(self):
        p = self.p

        def known(name="k2"):
            return [(one["id"][:8], one["uses_left"], one["nearly_used_up"], one["expiring"])
                    for one in p.ask(name, "status").get("invitations", {}).get("known", [])]

        def said(command):
            return p.call(command, "--dir", p.path("k2")).stdout

        first = self.invite(2, "--keymaster", "k1")[:8]
        self.join("web-1")
        self.assertRegex(p.log("k1"), f"admitted web-1 with the invitation {first}.* 1 of its 2 uses left")
        wait(lambda: known() == [(first, 1, False, False)], 15)
        self.join("web-2")
        self.refused("web-3", 1, "used up")
        wait(lambda: re.search("did not admit web-3 .* used up", p.log("k1")), 15)
        wait(lambda: known() == known("web-1") == [(first, 0, True, False)], 15)
        self.assertRegex(said("status"), f"invitations {first}.* may be used up.*authority invitations")
        self.assertRegex(said("check"), f"warning +invitations {first}")
        self.assertIn("quorumor_invitations_nearly_used_up 1", said("metrics"))

        # Its successor ends the warning. The shares of both keymasters count.
        second = self.invite(20)[:8]
        self.join("web-3", "web-4", "web-5", "web-6")
        wait(lambda: known() == [(second, 16, False, False)], 15)

        third = self.invite(10, "--expires", "20s", "--keymaster", "k1", pattern="db-*")[:8]
        self.join("db-1")
        wait(lambda: known()[0] == (third, 9, False, True), 40)
        self.assertIn("quorumor_invitations_expiring 1", said("metrics"))

    def test_the_unused_share_of_a_revoked_keymaster_is_not_left(self):
        p = self.p

        def stock():
            return [(one["uses_left"], one["uses"], one["nearly_used_up"])
                    for one in p.ask("k2", "status").get("invitations", {}).get("known", [])]

        self.invite(2, "--keymaster", "k1", "--keymaster", "k2")
        p.run("leave", "--dir", p.path("k1"))
        p.agents["k1"].wait(10)
        self.start("web-1")
        wait(lambda: p.all_alive_of(["k2", "web-1"]) and stock() == [(1, 2, False)], 30)
        self.authority("revoke", "k1", "--from", p.path("k2"), "--reason", "gone", "--out", self.order)
        p.run("apply", self.order, "--dir", p.path("k2"))
        wait(lambda: stock() == [(0, 2, True)], 15)

    def test_an_invitation_of_a_former_term(self):
        p = self.p
        root, order, node = p.path("root"), p.path("succession"), ["--dir", p.path("k1")]
        p.run("root", "keygen", "--key", root)
        self.authority("root", "--threshold", "1", root + ".pub", *node, "--timeout", "30s")
        self.invite(4)
        self.join("web-1")
        p.run("root", "propose", "--planned", "--from", p.path("k1"), "--authority", p.path("authority"),
              "--new-authority", p.path("next"), "--out", order)
        p.run("root", "sign", order, "--key", root)
        p.run("apply", order, *node)
        wait(lambda: all((p.ask(name, "term") or {}).get("number") == 2 for name in KEYMASTERS), 30)
        self.start("web-2")
        wait(lambda: "belongs to the former term 1" in p.log("web-2"), 30)
        self.assertIn("former term", p.call("status", "--dir", p.path("web-2")).stdout)
        self.assertNotIn("invitations", p.ask("k1", "status"))

        # The node applies again and again, and the keymasters do not log each time.
        wait(lambda: sum(int(p.ask(k, "status")["counters"]["applications_refused"]) for k in KEYMASTERS) > 10, 60)
        self.assertIn(max(p.log(name).count("did not admit web-2") for name in KEYMASTERS), range(1, 6))
        os.rename(p.path("authority"), p.path("former"))
        os.rename(p.path("next"), p.path("authority"))
        self.invite(4)
        wait(lambda: p.all_alive_of([*KEYMASTERS, "web-2"]), 30)

    def test_the_host_name_is_the_default_and_a_mailed_line_works(self):
        self.invite(1, "--zone", "eu", "--days", "7", pattern="*")
        line = pathlib.Path(self.file).read_text(encoding="ascii")
        self.assertEqual(line.count("\n"), 1)
        quoted = "".join("> " + line[at:at + 70].strip() + "\r\n" for at in range(0, len(line), 70))
        pathlib.Path(self.file).write_text("Here it is:\r\n" + quoted, encoding="utf-8-sig")
        self.p.start("host", more=["--invitation", self.file])
        name = socket.gethostname().lower()
        wait(lambda: name in self.p.states("k1"), 15)
        self.assertEqual(self.p.states("k1")[name]["zone"], "eu")

    def test_restarts_with_and_without_a_disk_then_renewal(self):
        p = self.p
        self.invite(6)
        self.join("web-1", "web-2")
        p.agents["web-1"].kill()
        p.agents["web-1"].wait()
        self.join("web-1")
        self.assertEqual(self.listed()["used"], 2)

        self.start("again", "web-2")
        wait(lambda: "is in use" in p.log("again"), 10)
        p.run("leave", "--dir", p.path("web-2"))
        p.agents["web-2"].wait(10)
        shutil.rmtree(p.path("web-2"))
        wait(lambda: (p.ask("again", "status") or {}).get("joined"), 15)
        wait(lambda: sum(m["name"] == "web-2" for m in p.ask("k1", "members")) == 2, 10)

        revoke = ["revoke", "web-2", "--reason", "x", "--out", self.order]
        self.assertEqual(p.call("authority", *revoke, "--authority", p.path("authority")).returncode, 2)
        renewals = p.path("renewals")
        self.authority("renew", "--all", "--days", "700", "--from", p.path("k1"), "--out", renewals)
        p.run("apply", renewals, "--dir", p.path("k2"))
        for name in ("web-1", "again"):
            wait(lambda name=name: p.ask(name, "status")["credential"]["days_left"] > 600, 10)
        self.assertEqual(sorted(self.listed()["members"]), ["web-1", "web-2"])

        p.agents["web-1"].kill()
        p.agents["web-1"].wait()
        pathlib.Path(p.path("web-1"), "members").unlink(missing_ok=True)
        del p.ports["web-1"]
        self.join("web-1")

    def test_close(self):
        p = self.p
        invitation = self.invite(8)
        self.join("web-2")
        self.authority("close", invitation, "--from", p.path("k1"), "--out", self.order)
        self.join("web-1")
        self.assertIn("evicts web-1", p.call("apply", self.order, "--dir", p.path("k1")).stderr)
        self.authority("close", invitation[:6], "--from", p.path("k1"), "--except", "web-2", "--out", self.order)
        hesitant = p.call("apply", self.order, "--dir", p.path("k1"))
        self.assertEqual(hesitant.returncode, 1)
        self.assertIn("evicts web-2", hesitant.stderr)
        p.run("apply", self.order, "--force", "--dir", p.path("k1"))
        self.assertEqual(p.agents["web-2"].wait(15), 3)
        self.refused("web-2", 3, "closed")
        wait(lambda: p.states("k2")["web-2"]["state"] == "evicted", 10)
        self.refused("web-3", 1, "closed")
        self.assertTrue(p.all_alive_of([*KEYMASTERS, "web-1"]))
        self.assertEqual((self.listed()["members"], self.listed()["state"]), (["web-1"], "closed"))

    def test_evicting_a_keymaster_closes_its_share(self):
        p = self.p
        self.invite(4, "--keymaster", "k2")
        self.join("web-1")
        p.run("evict", "k2", "--reason", "stolen", "--keep", "--authority", p.path("authority"), "--dir", p.path("k1"))
        self.assertEqual(p.agents["k2"].wait(30), 3)  # until it hears of the order, it signs void admissions
        self.refused("web-2", 1, "closed")
        self.assertTrue(p.all_alive_of(["k1", "web-1"]))

    def test_a_name_of_253_characters(self):
        name = ".".join(["a" * 63] * 3 + ["B" * 61])
        p = self.p
        p.run("node", "init", "--dir", p.path("long"))
        self.authority("admit", "--name", name, "--dir", p.path("long"))
        p.start("long", join=["k1"])
        wait(lambda: p.states("k2").get(name.lower(), {}).get("state") == "alive", 10)


if __name__ == "__main__":
    end_well_on_signals()
    unittest.main()
