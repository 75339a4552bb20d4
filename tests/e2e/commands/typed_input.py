#!/usr/bin/env python3
"""Input as people type, paste and save it: the same result as the clean form, or a line that names the cause.

    typed_input.py PATH_TO_QUORUMOR PATH_TO_QUORUMOR_SIM
"""
import datetime
import json
import os
import re
import subprocess
import sys
import textwrap
import unittest

import cli_offline
from agents import Place, end_well_on_signals, wait
from cli_offline import Offline

SECRET = "kQ3vB8xZr1mW7tYp0LdN5sHc9aFj2GeU6oXi4RwTbMk="


def as_mail(text):
    return "Hello,\r\n" + "".join(f">   {line}\r\n" for line in textwrap.wrap(text, 37)) + "Bye\r\n"


class Typed(Offline):
    def test_days_and_dates(self):
        self.authority()
        self.node("n")
        until = datetime.datetime.strptime(self.admit("n", "--dir", "n", "--days", "030")["not_after"],
                                           "%Y-%m-%dT%H:%M:%S%z")
        self.assertEqual(round((until - datetime.datetime.now(datetime.timezone.utc)).total_seconds() / 86400), 30)
        self.assertEqual(self.admit("n", "--dir", "n", "--not-after", "2099-01-02")["not_after"],
                         "2099-01-02T23:59:59Z")
        self.fails(2, "day and month", "authority", "admit", "--authority", "auth", "--not-after", "01/02/2099")

    def test_a_node_is_admitted_by_mail(self):
        self.authority()
        admit = ["authority", "admit", "--authority", "auth", "--name", " Web-01.Example.COM.", "--request", "-"]
        request = as_mail(self.node("n")["request"])
        self.fails(1, "damaged", *admit, "--out", "-", input=request + self.node("m")["request"])
        bundle = self.ok(*admit, "--out", "-", input=request).out
        self.assertFalse((self.at / "-").exists())
        self.fails(1, "END line", "node", "install", "--dir", "n", "-", input=bundle[:200])
        self.assertEqual(self.json("node", "install", "--dir", "n", "-", input=as_mail(bundle))["name"],
                         "web-01.example.com")
        (self.at / "b").write_text(bundle, encoding="utf-16")
        self.assertEqual(self.json("decode", "b")["format"], "bundle")
        for flags in ([], ["--text"], []):  # each form replaces the other
            self.ok(*admit, "--out", "b", *flags, input=request)
            self.assertEqual((self.at / "b").read_bytes().startswith(b"-----BEGIN"), bool(flags))

    def test_hidden_characters_in_a_shared_secret(self):
        def init(name, text, *flags):
            self.secret("s", text)
            return ["node", "init", "--dir", name, "--name", name, "--shared-secret-file", "s", *flags]

        cluster = self.json(*init("a", SECRET))["cluster"]
        self.assertEqual(self.json(*init("b", SECRET + "\r\n\r\n"))["cluster"], cluster)
        self.fails(1, ["byte order mark", "--exact-secret"], *init("c", "\ufeff" + SECRET))
        self.fails(1, "ends with white space", *init("a", SECRET + " \n"))
        other = self.json(*init("c", SECRET + " \n", "--exact-secret"))["cluster"]
        self.assertNotEqual(other, cluster)
        self.assertEqual(self.json(*init("c", SECRET + " \n"))["cluster"], other)
        (self.at / "s").write_text(SECRET + "\r\n", encoding="utf-16")
        self.fails(1, "UTF-16", "node", "init", "--dir", "d", "--passphrase-file", "s")

    def test_a_passphrase_that_was_saved_again(self):
        self.secret("p", SECRET + "\n")
        self.ok("authority", "init", "--label", "t", "--out", "auth", "--passphrase-file", "p")
        self.ok("node", "init", "--dir", "n", "--passphrase-file", "p")
        for text, encoding, cause in ((SECRET, "utf-8-sig", "byte order mark"), (SECRET, "utf-16", "UTF-16"),
                                      (SECRET, "utf-16-le", "UTF-16"), (SECRET + " \n", "utf-8", "white space")):
            (self.at / "p").write_text(text, encoding=encoding)
            self.fails(1, cause, "authority", "enable", "post-quantum", "--authority", "auth",
                       "--passphrase-file", "p", "--out", "order")
            self.fails(1, cause, "node", "unseal", "--dir", "n", "--passphrase-file", "p")

    def test_a_path_that_no_shell_has_expanded(self):
        for path in ("~/node", "$HOME/node"):
            self.fails(2, "only a shell expands", "node", "init", f"--dir={path}")
            for text in (f'dir = "{path}"', f'[[handler]]\non = "user"\ncommand = "{path}"'):
                (self.at / "c.toml").write_text(text)
                self.fails(2, "only a shell expands", "config", "check", "c.toml")
        self.assertEqual(os.listdir(self.at), ["c.toml"])

    def test_configuration(self):
        file = self.at / "c.toml"
        file.write_text('log_level = "WARN"\r\nsync_interval = "1m30s"\r\n'
                        '[[handler]]\r\non = "member-join, user:App:Go"\r\n'
                        'command = "true"\r\n', encoding="utf-16")
        shown = self.ok("config", "show", "--config", file).out
        for part in ('log_level = "warning"', 'sync_interval = "90s"', '["member-join", "user:App:Go"]'):
            self.assertIn(part, shown)
        file.write_text('[[handler]]\non = "user"\ncommand = "/bin/echo hi"\n')
        self.fails(2, 'shell = "/bin/echo hi"', "config", "check", file)
        file.write_text("preset = \u201clan\u201d\n", encoding="utf-8")
        self.fails(2, "curly quotes", "config", "check", file)
        file.write_text('preset = "lan"\n', encoding="utf-16-le")
        self.fails(2, "save it as UTF-8", "config", "check", file)
        file.write_text('[tags]\napp.version = "1"\n')
        self.fails(2, "key in quotes", "config", "check", file)

    def test_scenarios(self):
        def run(text):
            (self.at / "s.toml").write_text(text, encoding="utf-16")
            return subprocess.run([SIMULATOR, "run", "s.toml", "--html", "s.html"], cwd=self.at, capture_output=True,
                                  text=True)

        self.assertIn("is empty", run("# nothing\n").stderr)
        self.assertEqual(run('description = "<!-- <script>"\nduration = "1.5 s"\ncluster.nodes = 3\n').returncode, 0)
        data = re.search(r'id="data">(.*?)</script>', (self.at / "s.html").read_text(), re.S)[1]
        self.assertNotIn("<", data)
        self.assertIn("<!-- <script>", json.loads(data)["scenario"])


class Running(unittest.TestCase):
    def test_names_with_capitals_and_colons(self):
        place = Place(cli_offline.PROGRAM)
        self.addCleanup(place.close)
        place.authority()
        place.node("a", roles=["keymaster"])
        place.node("b", roles=["ops"])
        with open(place.path("c.toml"), "w", encoding="utf-8") as file:
            file.write('[tags]\n"k8s:zone" = "x"\ncity = "M\u00fcnchen"\n[events]\nrefused = "drop"\n'
                       '[[handler]]\non = "user"\n'
                       f'shell = "echo $SERF_USER_EVENT $SERF_TAG_K8S_ZONE >> {place.path("ran")}"\n'
                       '[[handler]]\non = "query:App:Echo"\nshell = "cat"\n')
        place.start("a", bootstrap=True, more=["--config", place.path("c.toml")])
        wait(lambda: place.ask("a", "status"), 10)
        place.start("b", join=["a"])
        wait(lambda: place.all_alive(["a", "b"]), 20)
        at_b = ["--dir", place.path("b")]
        order = place.run("authority", "enable", "event-rate-200", "--authority", place.path("authority"), "--out", "-")
        subprocess.run([place.program, "apply", "-", *at_b], input=as_mail(order), text=True, capture_output=True,
                       check=True)
        wait(lambda: "k8s:zone" in place.states("b")["a"]["tags"], 20)
        place.run("event", "DROP", *at_b)
        place.run("event", "App:Go", *at_b)
        wait(lambda: os.path.exists(place.path("ran")) and os.path.getsize(place.path("ran")), 20)
        with open(place.path("ran")) as ran:
            self.assertEqual(ran.read(), "App:Go x\n")

        def shown(locale, *words):
            return subprocess.run([place.program, *words, *at_b], env={"LC_ALL": locale}, capture_output=True,
                                  encoding="utf-8").stdout

        self.assertIn("M\u00fcnchen", shown("C.UTF-8", "members", "--detailed"))
        self.assertIn("M??nchen", shown("C", "members", "--detailed"))
        self.assertIn("a: 21 \u00b0C\t???x\n", shown("C.UTF-8", "query", "App:Echo", "21 \u00b0C\t\u202ex", "--node",
                                                     "A."))


if __name__ == "__main__":
    end_well_on_signals()
    cli_offline.PROGRAM = os.path.abspath(sys.argv.pop(1))
    SIMULATOR = os.path.abspath(sys.argv.pop(1))
    unittest.main()
