#!/usr/bin/env python3
"""Every command that a message suggests works as printed.

    suggestions.py PATH_TO_QUORUMOR [unittest's arguments]

The commands are taken from the string literals of the sources, and are run on paths that cannot exist. So each must
fail for that reason, and none with a usage error. A command without arguments that only says where something comes from
("the file that `quorumor audit` wrote") must merely exist.

`Cures` causes problems in a real cluster, runs what the message suggests, and expects the problem to be gone.
"""
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import time
import unittest

from agents import Place, end_well_on_signals, wait

PROGRAM = os.path.abspath(sys.argv.pop(1))
ROOT = pathlib.Path(__file__).resolve().parents[3]
FOLDERS = ["agent", "cli", "node", "pki", "services", "wire"]
# These describe settings and routes, and suggest nothing.
DESCRIPTIONS = ("agent/settings.cpp", "agent/config_text.cpp", "agent/handler_settings.cpp")
# These write to the agent's log or to Serf's clients, where cli/common/suggestions.h adds no option.
NOT_COMPLETED = ("agent/", "node/io/", "node/api/event_log.cpp")
# These would start servers or contact addresses, so only their options are looked up.
NOT_RUN = {"dev", "doctor", "dashboard", "init", "render"}

LITERAL = r'"(?:[^"\\\n]|\\.)*"'
TOKEN = re.compile(rf"//[^\n]*|R\"\(.*?\)\"|{LITERAL}|'(?:[^'\\]|\\.)'|[\w.]+|::|\S", re.S)
VALUE = "\0"  # stands for a part that the program fills in
SUGGESTION = re.compile(r"`quorumor ([^`]*)`|(?:^  |: |then |\()quorumor ([^\n`;,()]*)", re.M)
ORIGIN = re.compile(r"(from|that|which|what|of|for|as|by|or|and|another|lead\.) $")


def text_of(token):
    if token.startswith("R"):
        return token[3:-2]
    return re.sub(r"\\(.)", lambda escape: "\n" if escape[1] == "n" else escape[1], token[1:-1])


def is_literal(token):
    return token.endswith('"') and len(token) > 1


def operand_end(tokens, at):
    depth = 0
    while depth > 0 or tokens[at] not in ("+", ",", ";", ")", "}", "?", ":"):
        depth += (tokens[at] in "([{") - (tokens[at] in ")]}")
        at += 1
    return at


def messages(source):
    """Each chain of literals and `+` as one text. Of a choice between literals, the first counts."""
    tokens = [token for token in TOKEN.findall(source) if not token.startswith("//")]
    used = set()
    for first, token in enumerate(tokens):
        if not is_literal(token) or first in used:
            continue
        text, at = "", first
        while is_literal(tokens[at]) or tokens[at] == "+":
            if is_literal(tokens[at]):
                text += text_of(tokens[at])
                used.add(at)
                at += 1
            elif is_literal(tokens[at + 1]):
                at += 1
            else:
                end = operand_end(tokens, at + 1)
                operand = tokens[at + 1:end]
                choice = operand[operand.index("?") + 1] if "?" in operand else ""
                text += text_of(choice) if is_literal(choice) else VALUE
                at = end
            if at == len(tokens):
                break
        yield text


class Suggestions(unittest.TestCase):
    def setUp(self):
        self.p = Place(PROGRAM)
        self.addCleanup(self.p.close)
        self.helps = {}

    def help(self, path):
        if path not in self.helps:
            done = self.p.call("help", *path)
            self.helps[path] = done.stdout if done.returncode == 0 else None
        return self.helps[path]

    def filled(self, words, token):
        """The words with a value of the right kind for each placeholder."""
        by_option = {"--members": "3", "--generation": "3", "--request": token, "--name": "n1", "--renew": "n1",
                     "--member": "n1", "--set": "a=1",
                     "--dir": "blocked/node", "--authority": "blocked/authority",
                     "--out": "blocked/out", "--config": "blocked/config", "--bind": "127.0.0.1:1",
                     "--introduce": "127.0.0.1:1", "--join": "127.0.0.1:1", "--invitation": "blocked/invitation"}
        by_word = {"EPOCH": "1", "CHAIN": "0" * 16, "HOST:PORT": "127.0.0.1:1", "FILE": "blocked/file", VALUE: "1"}
        words = [word.replace("~/", "blocked/") for word in words]  # a shell would expand it
        return [by_option.get(before) or by_word.get(word, word.lower().replace(VALUE, "1000"))
                for before, word in zip(["", *words], words)]

    def problem(self, file, before, words, is_quoted, token):
        path = ()
        while len(path) < len(words) and "Subcommands:" in (self.help(path) if path else "Subcommands:"):
            if words[len(path)] == VALUE:
                return None
            path += (words[len(path)],)
            if self.help(path) is None:
                return "no such command"
        rest = words[len(path):]
        if "--from NODEDIR" in " ".join(rest):
            return "suggest `export`"
        if not rest and (ORIGIN.search(before) or file in DESCRIPTIONS):
            return None
        if path[0] in NOT_RUN or file in DESCRIPTIONS:
            unknown = [word for word in rest if word.startswith("--") and word not in self.help(path)]
            return f"no option {unknown}" if unknown else None
        required = re.findall(r"^  (\S+) .*REQUIRED", self.help(path), re.M)
        is_completed = is_quoted and not file.startswith(NOT_COMPLETED) and path[-1] != "init"
        options = ["--dir", "--authority", "--out"] if rest else ["--dir", "--authority"]
        added = [word for option in options if is_completed and option in required and option not in rest
                 for word in (option, VALUE)]
        done = subprocess.run([PROGRAM, *path, *self.filled(added + rest, token)], cwd=self.p.root, text=True,
                              capture_output=True, stdin=subprocess.DEVNULL, timeout=60)
        is_usage_error = done.returncode == 2 and not re.search("blocked|does not exist", done.stderr)
        return done.stderr.strip() if is_usage_error else None

    def test_the_parser_accepts_every_suggested_command(self):
        pathlib.Path(self.p.path("blocked")).touch()
        token = json.loads(self.p.run("node", "init", "--dir", self.p.path("new"), "--json"))["request"]
        problems, count = [], 0
        for source in sorted(path for folder in FOLDERS for path in (ROOT / folder).rglob("*.[ch]*")):
            file = str(source.relative_to(ROOT))
            if source.suffix not in (".cpp", ".h"):
                continue
            for text in messages(source.read_text(encoding="utf-8")):
                for found in SUGGESTION.finditer(text):
                    words = re.sub(f"(?<=[A-Z]){VALUE}", "", found[1] or found[2]).split(" > ")[0].split()
                    count += 1
                    if problem := self.problem(file, text[:found.start()], words, bool(found[1]), token):
                        problems.append(f"{file}: {text[:found.start()][-20:]!r} {found[0]!r}: {problem}")
        self.assertGreater(count, 200)
        if problems:
            self.fail("\n" + "\n".join(problems))

    def test_a_suggestion_has_the_directories_of_the_command_that_failed(self):
        p = self.p
        p.authority("the authority")
        p.node("n1", authority="the authority", roles=["keymaster"])
        p.start("n1", bootstrap=True)
        wait(lambda: p.ask("n1", "status"), 10)
        for words in (["why", "nobody", "--dir", p.path("n1")],
                      ["authority", "revoke", "nobody", "--reason", "x", "--out", p.path("order"), "--authority",
                       p.path("the authority")]):
            suggested = re.search(r"`quorumor ([^`]*)`", p.call(*words).stderr)[1]
            done = subprocess.run(["sh", "-c", f'"$0" {suggested}', PROGRAM], capture_output=True, text=True)
            self.assertEqual(done.returncode, 0, f"{suggested}: {done.stderr}")


class Cures(unittest.TestCase):
    def setUp(self):
        p = self.p = Place(PROGRAM)
        self.addCleanup(p.close)
        p.authority()
        p.node("k1", roles=["keymaster"])
        p.start("k1", bootstrap=True)
        wait(lambda: (p.ask("k1", "status") or {}).get("joined"), 30)

    def follow(self, message, about, node="k1", which=0):
        """Runs a command of the last line with these words, and then the next steps that its output gives."""
        p = self.p
        line = [line for line in message.splitlines() if about in line][-1]
        values = {"DIR": p.path("authority"), "NODEDIR": p.path(node), "FILE": p.path("file"),
                  "HOST:PORT": p.address("k1"), "EXPORT": p.path("export"), "KEYMASTERDIR": p.path("k1")}
        p.run("export", "--dir", p.path("k1"), "--out", p.path("export"))
        found = list(SUGGESTION.finditer(line))[which]
        while found:
            output = p.run(*[values.get(word, word) for word in shlex.split(found[1] or found[2])])
            found = re.search(r"^  quorumor ((?!agent).*)()", output, re.M)

    def said(self, command, node):
        done = self.p.call(command, "--dir", self.p.path(node))
        return done.stdout + done.stderr

    def invite(self, *more):
        self.p.run("authority", "invite", "--authority", self.p.path("authority"), "--introduce", self.p.address("k1"),
                   "--out", self.p.path("file"), *more)

    def start_invited(self, name):
        return self.p.start(name, more=["--invitation", self.p.path("file"), "--name", name])

    def join_invited(self, name):
        self.start_invited(name)
        wait(lambda: self.p.all_alive_of(["k1", name]), 30)

    def expect_renewal(self, name, cure):
        before = self.p.ask(name, "status")
        cure()
        wait(lambda: self.p.ask(name, "status")["credential"]["days_left"] > 300, 30)
        self.assertEqual(self.p.ask(name, "status")["id"], before["id"])

    def test_credentials_that_expire_soon(self):
        p = self.p
        p.node("durable", not_after=int(time.time()) + 86400)
        p.start("durable", join=["k1"])
        self.invite("--days", "3", "--uses", "2")
        for name in ("web-1", "web-2"):
            self.join_invited(name)
        wait(lambda: p.all_alive_of(["k1", "durable", "web-1", "web-2"]), 30)
        os.remove(p.path("file"))
        for name in ("durable", "web-1"):
            wait(lambda: "credential expires" in p.log(name), 30)
            self.expect_renewal(name, lambda: self.follow(p.log(name), "credential expires"))
        wait(lambda: "web-2 expires first" in self.said("check", "k1"), 30)
        self.expect_renewal("web-2", lambda: self.follow(self.said("check", "k1"), "expires first"))

    def test_an_expired_credential(self):
        p = self.p
        p.node("late", not_after=int(time.time()) - 86400)
        p.start("late", join=["k1"])
        wait(lambda: "credential expired" in p.log("late"), 30)
        self.expect_renewal("late", lambda: self.follow(p.log("late"), "credential expired"))
        wait(lambda: p.all_alive(["k1", "late"]), 60)

    def test_a_missing_role(self):
        p = self.p
        p.node("n2", roles=["web"])
        p.start("n2", join=["k1"])
        wait(lambda: p.all_alive(["k1", "n2"]), 30)
        self.follow(p.call("keys", "rotate", "--dir", p.path("n2")).stderr, "role keymaster", "n2")
        wait(lambda: p.ask("n2", "keys")["keymaster"], 30)

    def test_an_invitation_that_is_used_up(self):
        p = self.p
        self.invite("--name", "web-*", "--zone", "eu")
        self.join_invited("web-1")
        self.follow(self.said("status", "k1"), "used up")
        self.join_invited("web-2")
        self.assertEqual(p.states("k1")["web-2"]["zone"], "eu")
        self.assertEqual(self.start_invited("web-3").wait(30), 1)
        self.follow(p.log("web-3"), "used up")
        self.join_invited("web-3")
        wait(lambda: p.all_alive(["k1", "web-1", "web-2", "web-3"]), 30)
        for _ in range(3):
            os.remove(p.path("file"))
            self.follow(self.said("check", "k1"), "used up", which=1)
        self.assertNotIn("invitations", self.said("check", "k1"))
        self.assertTrue(p.all_alive(["k1", "web-1", "web-2", "web-3"]))

    def test_a_setting_below_the_tags(self):
        file = pathlib.Path(self.p.path("agent.toml"))

        def check(text):
            file.write_text(text, encoding="ascii")
            done = self.p.call("config", "check", file)
            return done.returncode, done.stderr

        pool = '[[pool]]\nname = "a"\ndir = "/a"\n'
        for start, tags, setting, code, says in (
                ("", "[tags]\n", 'read_only_dir = "/run/q"\n', 0, "above the first table"),
                ("", "[tags]\n", 'join = ["192.0.2.1"]\n', 2, "above the first table"),
                (pool, "[pool.tags]\n", 'advertise = "192.0.2.1"\n', 0, "above [pool.tags]"),
                ("[events]\n", "[tags]\n", 'refused = ["deploy"]\n', 2, "under [events]")):
            with self.subTest(setting):
                found = check(start + tags + 'role = "web"\n' + setting)
                self.assertEqual((found[0], found[1].count("\n")), (code, 1), found)
                self.assertIn(says, found[1])
                self.assertEqual(check(start + setting + tags + 'role = "web"\n'), (0, ""))


if __name__ == "__main__":
    end_well_on_signals()
    unittest.main()
