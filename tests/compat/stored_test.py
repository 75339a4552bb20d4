#!/usr/bin/env python3
"""What a release stored still works: stored_test.py RELEASE PROGRAM. make_fixtures.py describes the stored cluster."""
import json
import pathlib
import re
import shlex
import shutil
import sys
import unittest

from release import CONFIG, HERE, PATIENCE, Cluster, wait

RELEASE, PROGRAM = sys.argv[1:3]
STORED = HERE / RELEASE / "stored"
PROTOCOL2 = HERE / RELEASE / "stored_protocol2"
PROTOCOL3 = HERE / RELEASE / "stored_protocol3"
RIGHTS = HERE / RELEASE / "stored_rights"
NAMES = HERE / RELEASE / "stored_names"
HISTORY = HERE / RELEASE / "stored_history"
IS_FIRST = RELEASE == "ca616dc"
LARGE_EVENTS = """[[handler]]
on = "user:large"
shell = 'cat > "$QUORUMOR_DIR.large"'
"""


def check_invitation_and_large_event(c, names):
    """Neither was possible with protocol 1. The keymaster n1 and the others of `names` must be running."""
    c.by("authority", "invite", "--keymaster", "n1", "--introduce", c.address("n1"), "--out", c.path("late.invitation"))
    c.up("n10", more=["--invitation", c.path("late.invitation"), "--name", "n10"])
    names = [*names, "n10"]
    c.formed(names)
    for name in names:
        c.write(f"{name}.large", "")
    c.write("payload", "".join(map(str, range(50_000))))
    c.at("n1", "event", "large", "--file", c.path("payload"))
    wait(lambda: all(c.read(f"{name}.large") == c.read("payload") for name in names), PATIENCE)


class Stored(unittest.TestCase):
    def setUp(self):
        self.c = Cluster(PROGRAM, RELEASE)
        self.addCleanup(self.c.close)
        self.c.load(STORED)
        self.c.sealed.add("n1")

    def refusal(self, *words):
        done = self.c.call(*words)
        self.assertEqual(done.returncode, 1, done.stdout)
        return done.stderr

    def renew_as_status_says(self, name):
        c = self.c
        advice = re.search(r"`quorumor (authority admit [^`]*)`", c.at(name, "status")).group(1)
        self.assertIn(advice, self.refusal("keys", "rotate", "--dir", c.path(name)))
        values = {"DIR": c.path("authority"), "TOKEN": c.request(name), "FILE": c.path("renewed.bundle")}
        c.run(*[values.get(word, word) for word in shlex.split(advice)])
        c.at(name, "apply", values["FILE"])
        self.assertIsNone(c.ask(name, "status")["rotation_problem"])

    def test_the_cluster_forms_again_rotates_and_grows(self):
        c = self.c
        c.write("agent.toml", CONFIG + LARGE_EVENTS)
        names = ["n4", "n3", "n1"]
        for name in names:
            c.up(name)  # no --join: the member lists have the addresses
        c.formed(names)
        wait(lambda: all(c.epochs(n) == [3, 4] and c.states(n)["n5"]["state"] == "evicted" for n in names), PATIENCE)
        newest = c.ask("n4", "keys")["epochs"][-1]
        self.assertEqual((newest["suite"], float(newest["beta"])), ("aes-256-gcm", 0.2))

        c.start("n5", more=["--config", c.path("agent.toml")])
        self.assertEqual(c.agents["n5"].wait(PATIENCE), 3, c.log("n5"))

        c.at("n6", "node", "install", c.path("n6.bundle"))
        c.up("n6", join=["n4"])
        names.append("n6")
        c.formed(names)

        if IS_FIRST:
            self.renew_as_status_says("n1")
        c.by("authority", "admit", "--name", "n7", "--request", c.read("n7.request").decode(), "--out", c.path("b7"))
        c.at("n7", "node", "install", c.path("b7"))
        c.rotate("n1")
        wait(lambda: all(c.epochs(n) == [5] for n in names), PATIENCE)

        # n2 returns with an epoch 5 of its own, which nobody else has seen.
        c.up("n2")
        c.up("n7", join=["n3"])
        names += ["n2", "n7"]
        c.formed(names)
        if IS_FIRST:  # that epoch is in version 1, so it gives way
            wait(lambda: len({c.ask(n, "keys")["epochs"][-1]["commitment"] for n in names}) == 1, PATIENCE)
        c.rotate("n1")
        wait(lambda: all(c.epochs(n) == [6] for n in names), PATIENCE)
        check_invitation_and_large_event(c, names)

        # The order verifies, but n4 has restarted since.
        self.assertIn("is for generation", self.refusal("apply", c.path("n4.left"), "--dir", c.path("n3")))
        c.at("n3", "apply", c.path("n6.revoked"))
        self.assertEqual(c.agents["n6"].wait(PATIENCE), 3)
        self.assertEqual(list(pathlib.Path(c.root).rglob("*.damaged")), [])

    def test_authorities_and_backups_open(self):
        c = self.c
        c.run("authority", "restore", "--from", c.path("authority.backup"), "--out", c.path("restored"))
        c.at("n3", "export", "--out", c.path("export"))
        for source in ("n3", "export"):
            c.by("restored", "learn", "--from", c.path(source))
        for authority in ("authority", "restored", "standby"):
            listed = c.by(authority, "list")
            self.assertRegex(listed, r"n5 .*stolen")
            self.assertRegex(listed, r"n6 ")
            unlock = ["--passphrase-file", c.path("passphrase")] if authority == "standby" else []
            c.by(authority, "admit", "--renew", "n2", "--out", c.path("n2.bundle"), *unlock)
            self.assertIn("keymaster", c.run("decode", c.path("n2.bundle")))
            self.assertIn("n5", c.by(authority, "log"))

    def test_commands_that_read_change_nothing(self):
        c = self.c
        self.assertEqual(json.loads(c.at("n1", "node", "show", "--json", *c.unlock("n1")))["epoch"], "4")
        for file in ("n3/ring", "n3/members", "n3/verdicts", "n3/credential", "n6.bundle", "n6.revoked", "n7.request"):
            c.run("decode", c.path(file))
            self.assertEqual(c.read(file), (STORED / file).read_bytes())
        listed = json.loads(c.run("decode", "--json", c.path("n3/members")))
        self.assertLessEqual({"n1", "n2", "n4"}, {m["credential"]["name"] for m in listed["members"]})

    @unittest.skipUnless((STORED / "n8").exists(), "this release has no shared secrets")
    def test_a_shared_secret_cluster_forms_again(self):
        c = self.c
        c.at("n8", "node", "init", "--shared-secret-file", c.path("shared-secret"))
        c.up("n8")
        c.up("n9")
        c.formed(["n8", "n9"])
        wait(lambda: c.states("n8")["n9"]["tags"] == {"role": "web"}, PATIENCE)

    @unittest.skipUnless((STORED / "n5.certificate").exists(), "this release has no certificates")
    def test_a_certificate_verifies(self):
        key = json.loads(self.c.at("n3", "node", "show", "--json"))["authority"]
        self.c.run("verify", self.c.path("n5.certificate"), "--authority", key)


@unittest.skipUnless((HERE / RELEASE / "stored_level1").exists(), "this release has no fixtures of each protocol level")
class Levels(unittest.TestCase):
    """make_levels_fixtures.py describes these clusters."""

    def check_goes_on(self, folder, names):
        c = Cluster(PROGRAM, RELEASE)
        self.addCleanup(c.close)
        c.load(HERE / RELEASE / folder)
        c.write("agent.toml", CONFIG + LARGE_EVENTS)
        for name in names:
            c.up(name)
        c.formed(names)
        c.rotate("n1")
        wait(lambda: all(c.epochs(name) == [3] for name in names), PATIENCE)
        check_invitation_and_large_event(c, names)
        self.assertEqual(list(pathlib.Path(c.root).rglob("*.damaged")), [])
        return c

    def test_protocol_1(self):
        self.check_goes_on("stored_level1", ["n1", "n2", "n3"])

    def test_protocol_2(self):
        self.check_goes_on("stored_level2", ["n1", "n2", "n3"])

    def test_protocol_2_by_an_order(self):
        self.check_goes_on("stored_switched", ["n1", "n2", "n3"])

    def test_a_convicted_keymaster_stays_evicted(self):
        names = ["n1", "n3", "n4"]
        c = self.check_goes_on("stored_convicted", names)
        self.assertEqual([c.states(name)["n2"]["state"] for name in names], ["evicted"] * len(names))


@unittest.skipUnless(PROTOCOL2.exists(), "this release has no protocol 2")
class Protocol2(unittest.TestCase):
    """make_protocol2_fixtures.py describes this cluster."""

    def test_views_state_renewals_invitations_and_waiting_events_go_on(self):
        c = Cluster(PROGRAM, RELEASE)
        self.addCleanup(c.close)
        c.load(PROTOCOL2)
        expected = json.loads(c.read("expected.json"))
        # A member that starts slowly may be removed from the view, and must return soon.
        c.write("agent.toml", 'view_quarantine = "1s"\n' + c.read("agent.toml").decode())
        for name in ("n1", "n2", "n3", "n4", "n5"):
            c.write(f"{name}.go", "")

        for file in ("renewals", "n3/renewals"):
            renewed = json.loads(c.run("decode", "--json", c.path(file)))["credentials"]
            self.assertEqual({one["name"]: one["serial"] for one in renewed}, expected["serials"])
        c.up("n3")  # alone, so all that it shows comes from its files
        self.assertEqual(c.ask("n3", "view")["digest"], expected["view"]["digest"])
        self.assertEqual({n: c.serial_at("n3", n) for n in expected["serials"]}, expected["serials"])

        names = ["n3", "n1", "n2", "n4"]
        for name in names[1:]:
            c.up(name)
        c.formed(names)
        wait(lambda: pathlib.Path(c.path("n3.got")).exists() and c.read("n3.got").strip() == b"v1", PATIENCE)
        for owner in names[:3]:
            wait(lambda: c.call("state", "get", owner, "home", "--dir", c.path("n4")).stdout == f"of {owner}", PATIENCE)
        c.invite("n5")
        view = c.agreed([*names, "n5"])
        self.assertEqual(view["era"], expected["view"]["era"])
        self.assertGreater(int(view["token"]), int(expected["view"]["token"]))
        self.assertEqual(list(pathlib.Path(c.root).rglob("*.damaged")), [])


@unittest.skipUnless(PROTOCOL3.exists(), "this release has no protocol 3")
class Protocol3(unittest.TestCase):
    """make_protocol3_fixtures.py describes this cluster."""

    def setUp(self):
        self.c = Cluster(PROGRAM, RELEASE)
        self.addCleanup(self.c.close)
        self.c.load(PROTOCOL3)
        self.c.sealed.add("key2")
        self.expected = json.loads(self.c.read("expected.json"))

    def check_term(self, name, number):
        term = self.c.term(name)
        self.assertEqual((term["number"], term["root"]), (number, self.expected["root"]))

    def test_the_term_its_voters_and_its_lease_go_on(self):
        c = self.c
        c.up("n5")
        self.check_term("n5", 1)
        c.up("n3")  # no view quorum yet, so its view comes from its files
        self.assertEqual(c.ask("n3", "view")["digest"], self.expected["view"]["digest"])
        c.at("n7", "node", "install", c.path("n7.bundle"))
        for name in ("n1", "n2", "n4", "n6", "n9"):
            c.up(name)
        c.up("n7", join=["n1"])
        c.invite("n10")
        view = c.agreed(list(c.agents))
        for name in c.agents:
            self.check_term(name, 2)
        self.assertEqual(view["era"], self.expected["view"]["era"])
        self.assertCountEqual([voter["name"] for voter in view["named_voters"]], ["n1", "n2", "n3"])
        self.assertEqual(c.ask("n1", "lease")["lease_ms"], 2000)
        wait(lambda: c.call("leader", "--self", "--lease", "--dir",
                            c.path(c.ask("n1", "view")["members"][0]["name"])).returncode == 0, PATIENCE)
        c.at("n1", "apply", c.path("n7.revoked"))
        wait(lambda: c.states("n2")["n7"]["state"] == "evicted", PATIENCE)
        self.assertEqual(list(pathlib.Path(c.root).rglob("*.damaged")), [])

    def test_a_half_signed_order_begins_the_next_term(self):
        c = self.c
        c.run("root", "sign", c.path("term3.order"), "--key", c.path("key2"), *c.unlock("key2"))
        names = ["n1", "n2", "n3", "n6", "n9"]
        for name in names:
            c.up(name)
        c.agreed(names)
        c.succeed("term3.order", 3, names)
        c.node("n10", authority="authority3")
        c.up("n10", join=["n1"])
        c.formed([*names, "n10"])

    def test_a_node_of_the_first_term_takes_the_orders(self):
        c = self.c
        c.up("n4")
        c.up("n8", join=["n4"])
        c.formed(["n4", "n8"])
        wait(lambda: c.ask("n4", "status")["joined"], PATIENCE)
        self.assertFalse(c.term("n4")["root"])
        c.call("apply", c.path("root.order"), "--timeout", "1s", "--dir", c.path("n4"))  # the others are off
        self.check_term("n4", 1)
        c.crash("n4")
        c.at("n4", "apply", c.path("term2.order"))
        c.up("n4")
        self.check_term("n4", 2)

    def test_a_keymaster_remembers_whom_it_admitted(self):
        c = self.c
        pathlib.Path(c.path("n1/members")).unlink()  # now only `issued` has n6
        c.up("n1", join=["n2"])
        self.assertIn("n6 @issued", c.at("n1", "admissions"))

    def test_authorities_root_keys_and_exported_views_open(self):
        c = self.c
        c.run("authority", "restore", "--from", c.path("authority2.backup"), "--out", c.path("restored"))
        for authority, term in (("authority", 1), ("authority2", 2), ("restored", 2), ("authority3", 3)):
            shown = c.by(authority, "show", "--json")
            self.assertEqual(json.loads(shown)["term"], term)
            self.assertIn(self.expected["root"], shown)
        keys = [c.path(f"key{number}.pub") for number in (1, 2, 3)]
        self.assertIn(self.expected["root"], c.run("root", "fingerprint", "--threshold", "2", *keys))
        c.run("verify", c.path("views.chain"), "--authority", c.path("n1/succession"))
        # After a leak only `own-ledger` counts, and it lacks the invited members.
        c.run("root", "propose", "--leaked", "--authority", c.path("authority2"), "--from", c.path("n1"),
              "--new-authority", c.path("next"), "--out", c.path("leaked.order"))
        signed = json.loads(c.run("root", "sign", c.path("leaked.order"), "--key", c.path("key3"), "--json"))
        self.assertCountEqual([member["name"] for member in signed["members"]], ["n1", "n2", "n3", "n4", "n5", "n8"])


@unittest.skipUnless(RIGHTS.exists(), "this release has no bans, exports or allow rules")
class Rights(unittest.TestCase):
    """make_rights_fixtures.py describes this cluster."""

    def setUp(self):
        self.c = Cluster(PROGRAM, RELEASE)
        self.addCleanup(self.c.close)
        self.c.load(RIGHTS)
        self.ids = json.loads(self.c.read("expected.json"))["ids"]

    def test_waiting_runs_keep_the_roles_and_the_zone_of_their_sender(self):
        c = self.c
        c.write("n1.go", "")
        c.write("n1.got", "")
        c.up("n1")
        c.up("n2")  # stored runs start after the first sync
        wait(lambda: sorted(c.read("n1.got").split()) == [b"by-role", b"by-zone", b"private"], PATIENCE)

    def test_the_ban_and_the_answered_addresses_stay(self):
        c = self.c
        c.up("n1")
        self.assertIn(f"quorumor evict {self.ids['n3']}", c.term("n1")["reason"])
        c.up("n2")  # a node lists other members once it has joined; n4 stays off, so it cannot answer again
        wait(lambda: c.address("n4") in [one["address"] for one in c.ask("n1", "addresses")], PATIENCE)

    def check_export(self, file):
        c = self.c
        self.assertNotIn("n4 ", c.by("authority2", "list"))
        c.by("authority2", "learn", "--from", c.path(file))
        self.assertIn("n4 ", c.by("authority2", "list"))
        proposed = json.loads(c.run("root", "propose", "--planned", "--authority", c.path("authority2"), "--json",
                                    "--from", c.path(file), "--new-authority", c.path("next"),
                                    "--out", c.path("order")))
        # The ledger still has n3. Only the exported ban keeps it out.
        self.assertCountEqual([member["name"] for member in proposed["members"]], ["n1", "n2", "n4"])

    def test_the_export_of_a_running_node_opens(self):
        self.check_export("running.export")

    def test_the_export_of_a_stopped_node_opens(self):
        self.check_export("stopped.export")


@unittest.skipUnless(NAMES.exists(), "this release stores no namesakes, applicants or credentials of waiting runs")
class Names(unittest.TestCase):
    """make_names_fixtures.py describes this cluster."""

    def setUp(self):
        self.c = Cluster(PROGRAM, RELEASE)
        self.addCleanup(self.c.close)
        self.c.load(NAMES)
        # The upgrade step for handlers that run for members without a role.
        rule = '[[allow]]\non = "user"\nfrom = ["name:*"]\n'
        self.c.write("agent.toml", self.c.read("agent.toml").decode() + rule)
        self.expected = json.loads(self.c.read("expected.json"))
        self.ids = self.expected["ids"]

    def finish_runs(self):
        """Returns the payloads that n1's handler gets. They come in order, and the last run has two signers."""
        c = self.c
        c.write("n1.got", "")
        c.write("n1.go", "")
        c.up("n2")  # stored runs start after the first sync
        wait(lambda: b"two-signers" in c.read("n1.got"), PATIENCE)
        return c.read("n1.got").decode().split()

    def revoke(self, *words):
        return json.loads(self.c.by("authority", "revoke", *words, "--reason", "stolen", "--json",
                                    "--out", self.c.path("order")))

    def test_waiting_runs_go_on(self):
        self.c.up("n1")
        self.assertEqual(self.finish_runs(), ["direct", "voided", "invited", "two-signers"])

    def test_a_closure_drops_the_waiting_run_of_its_member(self):
        c = self.c
        pathlib.Path(c.path("n1/members")).unlink()  # now only `pending` says how the senders were admitted
        c.up("n1", join=["n2"])
        c.at("n1", "apply", c.path("n5.closed"), "--force")
        wait(lambda: "waiting runs are dropped" in c.log("n1"), PATIENCE)
        self.assertEqual(self.finish_runs(), ["direct", "invited", "two-signers"])

    def test_a_name_revokes_its_namesake_too(self):
        listed = json.loads(self.c.by("authority", "list", "--json"))
        self.assertEqual([(one["name"], one["id"]) for one in listed["namesakes"]], [("web", self.ids["n6"])])
        revoked = self.revoke("web", "--from", self.c.path("n7/credential"))  # this file says nothing of n6
        self.assertCountEqual(revoked["ids"], [self.ids["n6"], self.ids["n7"]])

    def test_members_that_share_a_key_stay_apart(self):
        revoked = self.revoke(self.ids["n8"])
        self.assertEqual(revoked["ids"], [self.ids["n8"]])
        self.assertEqual(len(revoked["same_key"]), 1)
        self.assertIn(self.ids["n9"], revoked["same_key"][0])
        self.c.by("authority", "renew", self.ids["n9"], "--out", self.c.path("n9.renewed"))

    def test_no_renewal_expires_before_the_credential_with_the_removed_role(self):
        c = self.c
        c.by("authority", "renew", "n3", "--days", "1", "--out", c.path("short"))
        (renewed,) = json.loads(c.run("decode", "--json", c.path("short")))["credentials"]
        self.assertEqual(renewed["roles"], [])
        self.assertGreaterEqual(renewed["not_after"], c.stored("n3", "credential")["credential"]["not_after"])

    def test_an_applicant_keeps_its_key_only_under_its_name(self):
        c = self.c
        shutil.copytree(c.path("n10"), c.path("n11"))
        c.up("n1")
        c.up("n3")
        c.formed(["n1", "n3"])
        for name in ("n10", "n11"):
            c.invite(name)
            wait(lambda: (c.ask(name, "status") or {}).get("joined"), PATIENCE)
            self.assertFalse(pathlib.Path(c.path(f"{name}/applicant")).exists())
        self.assertEqual(c.public_key("n10"), self.expected["applicant"])
        self.assertNotEqual(c.public_key("n11"), self.expected["applicant"])

    def test_the_isolation_of_a_keymaster_opens(self):
        self.assertEqual(self.c.stored("n2", "isolation").get("last_shared_epoch"), "1")

    def test_an_absent_member_follows_the_root_that_a_standby_named(self):
        c = self.c
        c.up("n12")
        c.up("n13")
        wait(lambda: c.term("n13").get("number") == 2, PATIENCE)


@unittest.skipUnless(HISTORY.exists(), "this release stores no changes of parameters, and no archive of the log")
class History(unittest.TestCase):
    """make_history_fixtures.py describes this cluster."""

    def setUp(self):
        self.c = Cluster(PROGRAM, RELEASE)
        self.addCleanup(self.c.close)
        self.c.load(HISTORY)

    def test_a_node_remembers_who_lowered_the_protection(self):
        c = self.c
        c.up("n3")
        self.assertRegex(c.at("n3", "keys", "list"), r"n2 changed beta from 0\.2 to 0\.15")

    def test_the_log_opens_whole_from_the_directory_and_from_a_backup(self):
        c = self.c
        expected = json.loads(c.read("expected.json"))
        c.run("authority", "restore", "--from", c.path("authority.backup"), "--out", c.path("restored"))
        for authority in ("authority", "restored"):
            lines = json.loads(c.by(authority, "log", "--json"))["log"]
            self.assertLessEqual(expected["first"].items(), lines[0].items())
            self.assertLessEqual(expected["last"].items(), lines[expected["lines"] - 1].items())


@unittest.skipUnless(IS_FIRST, "the files of later releases need no migration")
class Migration(unittest.TestCase):
    setUp = Stored.setUp
    refusal = Stored.refusal

    def check_migrated(self, name):
        for file in ("ring", "members"):
            old = (STORED / name / file).read_bytes()
            self.assertEqual(self.c.read(f"{name}/{file}.ca616dc"), old)
            self.assertNotEqual(self.c.read(f"{name}/{file}"), old)
        self.assertEqual(self.c.epochs(name), [3, 4])
        self.assertEqual(self.c.states(name)["n5"]["state"], "evicted")
        old, new = (json.loads(self.c.run("decode", "--json", self.c.path(f"{name}/{file}")))
                    for file in ("members.ca616dc", "members"))
        for listed in (old, new):
            names = {member["credential"]["name"] for member in listed["members"]}
            self.assertLessEqual({"n1", "n2", "n3", "n4"} - {name}, names)
        self.assertEqual((old["live_peak"], old["event_windows"]), (5, 1))
        self.assertEqual(new["event_windows"], 1)

    def test_old_files_are_kept_across_restarts(self):
        for name in ("n1", "n3", "n1", "n3"):
            self.c.up(name)
            self.check_migrated(name)
            self.c.crash(name)
        self.assertEqual(self.c.log("n3").count("converted"), 2)
        self.assertTrue(self.c.read("n1/ring").startswith(b"QRNGS1"), "a sealed ring stays sealed")

    def test_a_migration_can_stop_at_any_write(self):
        c = self.c
        for file in ("ring", "members"):
            blocked = pathlib.Path(c.path(f"n3/{file}.ca616dc"))
            blocked.mkdir()  # the copy cannot be written
            self.assertIn(blocked.name, self.refusal(*c.agent_words("n3")[1:]))
            self.assertEqual(c.read(f"n3/{file}"), (STORED / "n3" / file).read_bytes())
            blocked.rmdir()
        # As after a crash between the copy and the replacement.
        pathlib.Path(c.path("n3/members.ca616dc")).write_bytes(c.read("n3/members"))
        c.up("n3")
        self.check_migrated("n3")

    def test_sealing_covers_the_copy_of_the_ring(self):
        c = self.c
        c.up("n3")
        c.crash("n3")
        c.at("n3", "node", "seal", "--passphrase-file", c.path("passphrase"))
        self.assertTrue(c.read("n3/ring.ca616dc").startswith(b"QRNGS1"))
        c.at("n3", "node", "unseal", "--passphrase-file", c.path("passphrase"))
        self.assertEqual(c.read("n3/ring.ca616dc"), (STORED / "n3/ring").read_bytes())

    def test_a_sealed_keymaster_is_renewed_in_place(self):
        c = self.c
        c.up("n1")
        c.crash("n1")
        c.by("authority", "admit", "--renew", "n1", "--dir", c.path("n1"))
        c.up("n1")
        self.assertIsNone(c.ask("n1", "status")["rotation_problem"])

    def test_an_old_request_makes_a_keymaster_that_is_told_what_it_lacks(self):
        c = self.c
        done = c.call("authority", "admit", "--authority", c.path("authority"), "--name", "n7", "--role", "keymaster",
                      "--request", c.read("n7.request").decode(), "--out", c.path("b7"))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("needs a new credential", done.stderr)
        c.at("n7", "node", "install", c.path("b7"))
        self.assertIn("--name n7 --request", self.refusal(*c.agent_words("n7", bootstrap=True)[1:]))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
