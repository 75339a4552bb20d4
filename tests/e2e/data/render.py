#!/usr/bin/env python3
"""`quorumor render` against a mock agent, which can report what no honest member would say.

    render.py PATH_TO_QUORUMOR
"""
import http.server
import json
import os
import select
import signal
import socketserver
import struct
import subprocess
import threading
import time
import urllib.parse

from agents import wait
from rendering import RenderTest, installed, nginx_configuration

HOSTILE = ["a\nserver 192.0.2.66;", "1; }", "a b", "a\tb", '", "x": "', "a\\", "'", "$host", "#", "{{name}}", "a,b", "",
           "-x", "../x", "unix:x", "\u2028", "é", "x" * 254]
NAMES = "{{#members}}{{name}} {{/members}}"


def member(name, number, **fields):
    return {"id": f"{number:032x}", "name": name, "state": "alive", "endpoints": [f"192.0.2.{number}:7947"],
            "usable": True, "self": number == 1, "tags": {}, "since_ms": 3_600_000, **fields}


class MockAgent(socketserver.ThreadingUnixStreamServer):
    daemon_threads = True

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self):
            agent, path = self.server, urllib.parse.urlsplit(self.path).path
            agent.looks += path == "/v1/members"
            if path == "/v1/changes":
                return self.await_change()
            answer = {"/v1/status": [agent.status], "/v1/members": [agent.members], "/v1/state": agent.state,
                      "/v1/addresses": [agent.addresses()],
                      "/readyz": [{"error": "this node is leaving the cluster"} if agent.is_leaving else {}]}[path]
            body = "".join(json.dumps(line) + "\n" for line in answer).encode()
            self.send_response(503 if path == "/readyz" and agent.is_leaving else 200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def await_change(self):
            """Refuses unless the test has set a digest, so that `render` polls."""
            agent = self.server
            if agent.digest is None:
                return self.send_error(503)
            notices, line = agent.notices, json.dumps({"digest": agent.digest}).encode() + b"\n"
            self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n" % (len(line), line))
            agent.checks += 1
            while agent.notices == notices and not select.select([self.connection], [], [], 0.02)[0]:
                pass
            self.wfile.write(b"0\r\n\r\n")

        def log_message(self, *_):
            pass

    def __init__(self, directory):
        os.mkdir(directory)
        super().__init__(os.path.join(directory, "agent.sock"), self.Handler)
        self.status = {"id": "1", "generation": "1", "joined": True, "uptime_ms": 3_600_000}
        self.members = [member("a", 1), member("b", 2)]
        self.state, self.is_leaving, self.looks = [], False, 0
        self.digest, self.notices, self.checks = None, 0, 0
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def addresses(self):
        """Each member answers at its last address, unless it has the field `answers`."""
        return [{"id": m["id"], "member": m["name"], "address": m.get("answers", [None, *m["endpoints"]][-1]),
                 "asking": False} for m in self.members]

    def handle_error(self, *_):
        pass  # a test has killed its client

    def wait_for_looks(self, count=4):
        until = self.looks + count
        wait(lambda: self.looks >= until, 30)


class Render(RenderTest):
    def setUp(self):
        super().setUp()
        self.agent = self.start_mock("mock")

    def start_mock(self, directory):
        agent = MockAgent(self.place.path(directory))
        self.addCleanup(agent.server_close)
        self.addCleanup(agent.shutdown)
        return agent

    def call(self, template, *words):
        source = self.write("template", template) if "{" in template else template
        return subprocess.run([self.program, "render", source, "--dir", "mock", *words], cwd=self.place.root,
                              capture_output=True, text=True, timeout=120)

    def printed(self, template, *words):
        done = self.call(template, *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def follow_names(self, *words, quiet="0"):
        return self.follow(self.write("template", NAMES), "mock", "out", "--quiet-time", quiet, *words)

    def wait_for(self, text):
        wait(lambda: self.read("out") == text, 20, f"the content {text!r}")

    def test_selection(self):
        self.agent.members = [
            member("a", 1, checks={"web": "passing"}, tags={"app": "shop"}, roles=["edge"], zone="east"),
            member("b", 2, checks={"web": "failing"}, tags={"app": "shopping"}), member("c", 3, state="suspect"),
            member("d", 4, state="dead", usable=False), member("e", 5, state="left", usable=False),
            member("f", 6, state="evicted", usable=False), member("a", 7, usable=False, superseded=True)]
        self.assertEqual(self.printed(NAMES), "a b c ")
        self.assertEqual(self.printed(NAMES, "--all"), "a b c d ")
        for words in (["--healthy", "web"], ["--tag", "app=shop"], ["--role", "edge"], ["--zone", "east"]):
            self.assertEqual(self.printed(NAMES, *words), "a ", words)
        passing = "{{#members}}{{#checks.web}}{{name}}{{/checks.web}}{{^last}},{{/last}}{{/members}}"
        self.assertEqual(self.printed(passing), "a,,")

    def test_an_empty_selection_is_explained(self):
        self.agent.members = [member("web-1", 1, checks={"web": "failing"}, tags={"app": "shop"}, roles=["edge"]),
                              member("web-2", 2, zone="east"), member("db", 3, usable=False)]
        for words, said in [
                (["--healthy", "wbe"], "--healthy 'wbe' matches no member (they have: web=failing)"),
                (["--name", "web-*"], "web-1, web-2, db); this is a regular expression"),
                (["--tag", "ap=shop"], "app=shop"), (["--role", "egde", "--zone", "east"], "they have: edge"),
                (["--zone", "west"], "they have: east"), (["--role", "edge", "--zone", "east"], "matches all of them"),
                (["--name", "db"], "not usable")]:
            done = self.call(NAMES, *words)
            self.assertEqual((done.returncode, said in done.stderr, done.stderr.count("\n")), (0, True, 1), done.stderr)
        self.assertEqual(self.call(NAMES, "--zone", "east").stderr, "")

    def test_min_keeps_the_last_good_file(self):
        self.assertEqual(self.call(NAMES, "--min", "3").returncode, 1)
        self.agent.members = everyone = self.agent.members + [member("c", 3)]
        self.write("out", "old")
        done = self.call(NAMES, "--out", "out", "--once", "--min", "3", "--test", '! grep c "$QUORUMOR_FILE"')
        self.assertEqual((done.returncode, self.read("out"), "--min is 3" in done.stderr), (1, "old", True))
        os.unlink(self.place.path("out"))
        self.follow_names("--min", "2")
        for outage in (1, 2):
            self.agent.members = everyone
            self.wait_for("a b c ")
            self.agent.members = everyone[:2]
            self.wait_for("a b ")
            self.agent.members = [member("a", 1, state="left")]
            wait(lambda: self.read("out.log").count("--min is 2") == outage, 20)
            self.agent.wait_for_looks()
            self.assertEqual((self.read("out"), self.read("out.log").count("no member is selected")), ("a b ", outage))

    def test_sighup_rereads_the_template_and_keeps_a_good_one(self):
        self.agent.state = [{"id": m["id"], "key": "w", "value": "1", "value_encoding": "text"}
                            for m in self.agent.members]
        render = self.follow_names()
        self.wait_for("a b ")
        self.write("template", "{{#members}}{{target}}{{/members}}")
        render.send_signal(signal.SIGHUP)
        wait(lambda: "the template stays as it was" in self.read("out.log"), 20)
        self.agent.members = self.agent.members[:1]
        self.wait_for("a ")
        self.write("template", "{{#members}}{{address}}={{state.w}}{{/members}}")
        render.send_signal(signal.SIGHUP)
        self.wait_for("192.0.2.1=1")

    def test_it_reads_the_members_only_after_a_change(self):
        agent = self.agent
        agent.digest = "1"
        self.follow(self.write("names", NAMES), "mock", "out")
        wait(lambda: self.read("out") == "a b ", 30)
        wait(lambda: agent.checks > agent.looks + 1, 30)  # two checks without a look
        agent.members.append(member("c", 3))
        agent.notices += 1
        wait(lambda: self.read("out") == "a b c ", 30)
        agent.members.pop(1)
        agent.digest = "2"
        wait(lambda: self.read("out") == "a c ", 30)
        self.write("out", "edited")
        wait(lambda: self.read("out") == "a c ", 30)

    def test_the_commands_of_one_directory_never_overlap(self):
        command = "echo begin >> runs; sleep 600 & echo $! >> daemons; sleep 0.5; echo end >> runs"
        self.addCleanup(lambda: [os.kill(int(pid), signal.SIGKILL) for pid in self.read("daemons").split()])
        for name in ("web", "api", "shop"):
            self.follow("hosts", "mock", name, "--quiet-time", "0", "--exec", command)
        wait(lambda: self.read("runs").count("end") == 3, 30)
        self.assertEqual(self.read("runs"), "begin\nend\n" * 3)

    def test_last_is_the_last_member_that_is_printed(self):
        self.agent.members = [member(name, i, roles=roles) for i, (name, roles) in
                              enumerate([("a", ["x"]), ("b", ["x", "y"]), ("c", ["y"]), ("d", [])], 1)]
        listed = "{{#members}}{{#roles.R}}{{name}}{{^last}},{{/last}}{{/roles.R}}{{/members}};"
        self.assertEqual(self.printed("".join(listed.replace("R", role) for role in "xyz")), "a,b;b,c;;")
        lines = "{{#members}}\n  {{^roles.y}}\n{{name}}{{^last}},{{/last}}\n  {{/roles.y}}\n{{/members}}\n"
        self.assertEqual(self.printed(lines), "a,\nd\n")
        self.assertEqual(self.printed(lines.replace("^roles", "#roles")), "b,\nc\n")
        everyone = "{{#members}}{{name}}{{#roles.x}}{{^last}},{{/last}}{{/roles.x}}{{/members}}"
        self.assertEqual(self.printed(everyone), "a,b,cd")

    def test_a_line_with_only_a_comment_or_delimiters_vanishes(self):
        for template, result in [
                ("1\n{{! c }}\n2", "1\n2"), ("1\n \t{{! c }} \n\n2", "1\n\n2"), ("  {{! c }}\n1", "1"),
                ("1\n  {{! c }}", "1\n"), ("1\n  {{!\n c\n }}\n2", "1\n2"), ("  1 {{! c }}\n", "  1 \n"),
                ("1 {{! c }} 2", "1  2"), ("1\n {{=< >=}}\n<! c >\n2", "1\n2"), ("1\r\n{{!}}\r\n2", "1\n2"),
                ("{{#members}}\n{{! c }}\n{{name}}\n{{/members}}\n\n", "a\nb\n\n"),
                ("1\n{{^members}}\nnone\n{{/members}}\n2", "1\n2")]:
            self.assertEqual(self.printed("{{#leader}}{{/leader}}" + template), result, template)

    def test_a_hostile_word_is_refused(self):
        self.agent.members = [member(f"m{i}", i, tags={"w": text}) for i, text in enumerate(HOSTILE, 2)]
        self.agent.members.append(member("a", 1, tags={"w": "3"}))
        self.agent.state = [{"id": m["id"], "key": "w", "value": m["tags"]["w"], "value_encoding": "text"}
                            for m in self.agent.members]
        for value in ("tags.w", "state.w"):
            done = self.call("{{#members}}{{name}}={{V}};{{/members}}".replace("V", value))
            self.assertEqual((done.stdout, done.stderr.count("is left out")), ("a=3;", len(HOSTILE)))
            optional = self.printed("{{#members}}{{#V}}={{V}}{{/V}};{{/members}}".replace("V", value))
            self.assertEqual(optional, "=3;" + ";" * len(HOSTILE))

    def test_hostile_text_stays_in_its_json_string(self):
        self.agent.members = [member(f"m{i:02}", i, tags={"w": text}) for i, text in enumerate(HOSTILE, 1)]
        template = '{{! format: json }}[{{#members}}"{{tags.w}}"{{^last}},{{/last}}{{/members}}]'
        self.assertEqual(json.loads(self.printed(template)), HOSTILE)
        self.agent.members = [member(f"m{i}", i, tags={"w": text}) for i, text in enumerate(["1", "2, 3", "4"], 1)]
        self.printed(template.replace('"', ""), "--out", "out", "--once")
        self.assertEqual(json.loads(self.read("out")), [1, 4])

    def test_a_tag_shadows_nothing(self):
        shadows = dict.fromkeys(["name", "address", "target", "port", "members", "last", "is_leader", "a.b"], "x")
        self.agent.members = [member("a", 1, tags=shadows), member("b", 2)]
        template = ("{{#members}}{{name}} {{target}} {{port}}{{#is_leader}}!{{/is_leader}}"
                    "{{#tags.a.b}} {{name}}{{/tags.a.b}}{{^last}},{{/last}}{{/members}}")
        self.assertEqual(self.printed(template, "--port", "80"), "a 192.0.2.1:80 80 a,b 192.0.2.2:80 80")

    def test_no_member_takes_a_name(self):
        names = ["a", "a.", "A", ".a", "x.a", "a.cluster.internal", "localhost", "localhost.localdomain", "wpad", "-a",
                 "x" * 64, "twin", "twin"]
        self.agent.members = [member(name, i) for i, name in enumerate(names, 1)]
        self.agent.members[-2]["usable"] = False  # as the agent reports the older of two holders
        self.assertEqual(self.printed("hosts").splitlines()[1:], ["192.0.2.1 a.cluster.internal"])
        self.assertEqual(self.printed(NAMES).split(), ["a", "a.cluster.internal", "x.a", "x" * 64])

    def test_no_member_takes_a_place_by_its_name(self):
        self.agent.members = [member("a", 1), member("b", 2, usable=False), member("b", 3)]
        template = "{{#members}}{{address}} {{/members}}"
        done = self.call(template)
        self.assertEqual((done.stdout, done.stderr.count("member b is left out")), ("192.0.2.1 ", 1))
        for replaced in ({"failed": True}, {"superseded": True}, {"state": "unconfirmed"}):
            self.agent.members[1] = member("b", 2, usable=False, **replaced)
            self.assertEqual(self.printed(template), "192.0.2.1 192.0.2.3 ", replaced)

    def test_addresses(self):
        addresses = [["192.0.2.1:1"], ["[2001:db8::2]:1"], ["127.0.0.1:1", "192.0.2.3:1"], ["127.0.0.1:1"], ["[::1]:1"],
                     ["[::ffff:127.0.0.1]:1"], ["169.254.0.7:1"], ["[fe80::1]:1"], ["0.0.0.0:1"], ["x;:1"], []]
        self.agent.members = [member(f"m{i}", i, endpoints=given) for i, given in enumerate(addresses, 1)]
        self.assertEqual(self.printed("{{#members}}{{address}} {{target}},{{/members}}", "--port", "80"),
                         "192.0.2.1 192.0.2.1:80,2001:db8::2 [2001:db8::2]:80,192.0.2.3 192.0.2.3:80,")

    def test_only_addresses_with_an_answer(self):
        template = "{{#members}}{{address}} {{/members}}"
        self.agent.members = [member("a", 1, answers=None), member("b", 2, answers=None), member("bb", 3, answers=None),
                              member("c", 4, endpoints=["192.0.2.66:1", "192.0.2.4:1"])]
        done = self.call(template)
        self.assertEqual(done.stdout, "192.0.2.1 192.0.2.4 ")
        self.assertIn("member b is left out: its address has not answered this node; give --trust-address", done.stderr)
        self.assertEqual(self.printed(template, "--trust-address", "b"), "192.0.2.1 192.0.2.2 192.0.2.4 ")

    def test_mistakes(self):
        for template, words, said in [
                ("{{#members}}{{{name}}}{{/members}}", [], "template:1: every value is escaped"),
                ("{{#members}}\n{{& name}}{{/members}}", [], "template:2: every value is escaped"),
                ("{{=< >=}}<#members><> tags.x></members>", [], "template:1:"),
                ("{{#members}}{{> tags.x}}{{/members}}", [], "no partials"),
                ("{{#members}}{{adress}}{{/members}}", [], "did you mean 'address'?"),
                ("{{#members}}{{#tags}}{{/tags}}{{/members}}", [], "no value 'tags'"),
                ("{{#members}}{{#leader}}{{/leader}}{{/members}}", [], "move it out"),
                ("{{^members}}{{name}}{{/members}}", [], "belongs to a member"),
                ("\n\n{{#members}}", [], "template:3: Unclosed section"),
                ("{{! format: yaml }}" + NAMES, [], "format: json"), ("upstream web {}", [], "is no template"),
                ("ngnix", [], "give a file, or nginx"), ("nginx", [], "give --port"),
                ("nginx", ["--port", "1", "--service", "a;b"], "not one word"),
                ("hosts", ["--domain", "a b"], "not a DNS name"), ("hosts", ["--exec", "true"], "--out"),
                ("hosts", ["--out", "mock"], "plain file"), (NAMES, ["--out", "template"], "is the template")]:
            done = self.call(template, *words)
            self.assertEqual((done.returncode, said in done.stderr, done.stderr.count("\n")), (2, True, 1), done.stderr)

    def test_a_shown_template_works_as_a_file_from_windows(self):
        for name in ("nginx", "haproxy", "hosts", "prometheus"):
            saved = "\ufeff" + self.printed(name, "--show-template").replace("\n", "\r\n")
            self.assertEqual(self.printed(saved, "--port", "80"), self.printed(name, "--port", "80"))

    def test_the_file_is_replaced_only_on_a_change_and_keeps_its_access(self):
        path = self.write("out", "old")
        os.chmod(path, 0o640)
        if os.geteuid() == 0:
            os.chown(path, 60001, 60002)
        before = os.stat(path)
        with open(path, encoding="utf-8") as opened:
            for _ in range(2):
                self.printed(NAMES, "--out", "out", "--once", "--exec", 'cat "$QUORUMOR_FILE" >> runs')
            self.assertEqual(opened.read(), "old")
        after = os.stat(path)
        self.assertEqual((after.st_mode, after.st_uid, after.st_gid), (before.st_mode, before.st_uid, before.st_gid))
        self.assertEqual((self.read("out"), self.read("runs")), ("a b ", "a b "))

    def test_the_file_keeps_its_acl_and_gains_none(self):
        name, anyone = "system.posix_acl_access", 0xffffffff
        entries = [(1, 6, anyone), (2, 4, 60001), (4, 0, anyone), (16, 4, anyone), (32, 0, anyone)]  # u:60001:r
        acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *entry) for entry in entries)
        own, plain = self.write("own", "old"), self.write("plain", "old")
        try:
            os.setxattr(own, name, acl)
        except OSError:
            self.skipTest("this file system has no ACLs")
        self.printed(NAMES, "--out", own, "--once")
        self.assertEqual((self.read("own"), os.getxattr(own, name)), ("a b ", acl))
        os.setxattr(self.place.root, "system.posix_acl_default", acl)
        self.printed(NAMES, "--out", plain, "--once")
        self.assertNotIn(name, os.listxattr(plain))

    def test_a_hard_link_and_a_mount_are_named(self):
        os.link(self.write("out", "old"), self.place.path("link"))
        self.assertIn("hard links", self.call(NAMES, "--out", "out", "--once").stderr)
        if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
            self.skipTest("no mount namespaces here")
        script = 'mount --bind link out && exec "$0" render hosts --dir mock --out out --once'
        self.assertEqual(self.spawn("out", "unshare", "--mount", "sh", "-c", script, self.program).wait(60), 1)
        self.assertIn("out is a mount", self.read("out.log"))

    def test_a_failed_test_keeps_the_old_file(self):
        self.write("out", "old")
        done = self.call(NAMES, "--out", "out", "--once", "--test", "echo wrong; false", "--exec", "echo > runs")
        self.assertEqual((done.returncode, self.read("out"), self.read("runs")), (1, "old", ""))
        self.assertIn("exit code 1: wrong", done.stderr)
        self.follow_names("--test", "test -e allowed")
        wait(lambda: "--test failed" in self.read("out.log"), 20)
        self.write("allowed", "")
        self.wait_for("a b ")

    def test_a_member_that_fails_the_test_stops_no_other(self):
        self.agent.members += [member("bad", 3), member("localhost", 4)]
        self.follow_names("--test", '! grep bad "$QUORUMOR_FILE"')
        self.wait_for("a b ")
        self.agent.members = self.agent.members + [member("c", 5)]
        self.wait_for("a b c ")
        self.agent.wait_for_looks()
        for name in ("bad", "localhost"):
            self.assertEqual(self.read("out.log").count(f"member {name} is left out"), 1, self.read("out.log"))

    def test_the_test_never_blames_an_unchanged_member(self):
        self.agent.members = [member(name, i, tags={"w": name}) for i, name in enumerate("bcd", 1)]
        template = self.write("template", "{{#members}}{{name}} {{tags.w}}\n{{/members}}")
        unique = 'if rm flake; then false; else test -z "$(cut -d" " -f2 "$QUORUMOR_FILE" | sort | uniq -d)"; fi'
        self.follow(template, "mock", "out", "--quiet-time", "0", "--test", unique)
        self.wait_for("b b\nc c\nd d\n")
        self.write("flake", "")
        self.agent.members = self.agent.members + [member("a", 4, tags={"w": "c"}), member("ab", 5, tags={"w": "e"})]
        self.wait_for("ab e\nb b\nc c\nd d\n")
        wait(lambda: "with 4 members" in self.read("out.log"), 20)
        self.assertEqual(self.read("out.log").count("is left out"), 1, self.read("out.log"))

    def test_real_readers_accept_ipv6_and_no_members_and_refuse_a_wrong_word(self):
        nginx, haproxy = installed("nginx"), installed("haproxy")
        if not nginx or not haproxy:
            self.skipTest("nginx or HAProxy is not installed")
        self.write("nginx.conf", nginx_configuration("include .out.new;"))
        self.write("haproxy.cfg", f"defaults\n mode http\nfrontend web\n bind {self.place.path('web.sock')}\n")
        tests = {"nginx": f'{nginx} -t -e stderr -p "$PWD" -c nginx.conf',
                 "haproxy": f'{haproxy} -c -f haproxy.cfg -f "$QUORUMOR_FILE"'}
        for members in ([member("a", 1, usable=False)], [member("a", 1, endpoints=["[2001:db8::1]:1"])]):
            self.agent.members = members
            for name, test in tests.items():
                self.printed(name, "--port", "80", "--out", "out", "--once", "--test", test)
        self.agent.members = [member(f"m{i}", i, tags={"w": text}) for i, text in enumerate(["1", "abc", "3"], 1)]
        self.printed("upstream u { {{#members}}server {{address}} weight={{tags.w}}; {{/members}} }", "--out", "out",
                     "--once", "--test", tests["nginx"])
        self.assertEqual(self.read("out"), "upstream u { server 192.0.2.1 weight=1; server 192.0.2.3 weight=3;  }")

    def test_a_failed_command_is_retried_also_after_a_restart(self):
        command = ["--exec", "echo >> runs; test -e allowed"]
        first = self.follow_names(*command)
        wait(lambda: len(self.read("runs")) >= 2, 20)
        self.assertIn("another process renders", self.call(NAMES, "--out", "out").stderr)
        self.stop(first)
        self.write("allowed", "")
        self.follow_names("--exec", "echo >> later")
        wait(lambda: self.read("later"), 20)
        self.agent.wait_for_looks()
        self.assertEqual(self.read("later"), "\n")

    def test_it_waits_for_a_quiet_time_but_not_for_ever(self):
        patient = self.follow_names("--delay-max", "1h", quiet="1h")
        self.agent.wait_for_looks()
        self.assertEqual(self.read("out"), "")
        self.stop(patient)
        self.follow_names("--delay-max", "1s", quiet="1h")
        self.wait_for("a b ")

    def test_a_member_stays_while_its_new_tags_are_on_their_way(self):
        self.agent.members = [member("a", 1, tags={"pool": "web"}), member("b", 2, tags={"pool": "web"})]
        self.follow_names("--tag", "pool=web", "--exec", "cat out >> history")
        wait(lambda: self.read("history") == "a b ", 20)
        self.agent.members = [member("a", 1), member("b", 2, endpoints=[])]
        wait(lambda: self.read("history") == "a b b ", 20)

    def test_a_restart_drops_only_members_that_the_agent_has_decided_about(self):
        """The cases run side by side, because some last for the longest wait."""
        passing, failing = {"checks": {"web": "passing"}}, {"checks": {"web": "failing"}}
        a, b, c = (member(name, i, **passing) for i, name in enumerate("abc", 1))
        suspected, failed = (member("b", 2, state="suspect", usable=False, failed=f, **(failing if f else passing))
                             for f in (False, True))
        cases = {"absent": [a, c], "unchecked": [a, member("b", 2), c], "failing": [a, member("b", 2, **failing), c],
                 "failed": [a, failed, c], "suspected": [a, suspected, c, member("d", 4, **passing)],
                 "rebooted": [a, member("b", 2, since_ms=0), {**c, "since_ms": 0}]}
        agents = {name: self.start_mock(name + ".dir") for name in cases}
        template = self.write("template", NAMES)
        for name, agent in agents.items():
            agent.members = [a, b, c]
            if name == "rebooted":  # the agent is old, but it has only just joined
                agent.members = cases[name]
                self.write(name, "a b c ")
        begun = time.monotonic()
        for name in cases:
            self.follow(template, name + ".dir", name, "--quiet-time", "0", "--healthy", "web")
        wait(lambda: all(self.read(name) == "a b c " for name in cases), 20)
        for name in cases.keys() - {"rebooted"}:
            agents[name].is_leaving = True
            wait(lambda: "the file stays as it is" in self.read(name + ".log"), 20)
            agents[name].status = {**agents[name].status, "generation": "2", "uptime_ms": 0}
            agents[name].members = cases[name]
            agents[name].wait_for_looks(2)
            agents[name].is_leaving = False
        changed = {}

        def have_all_changed():
            for name in cases.keys() - changed.keys():
                if (content := self.read(name)) != "a b c ":
                    changed[name] = content
                    self.assertTrue(name == "failed" or time.monotonic() - begun >= 30, name)
            return len(changed) == len(cases)
        wait(have_all_changed, 90)
        self.assertEqual(changed, {**dict.fromkeys(cases, "a c "), "suspected": "a b c d "})


if __name__ == "__main__":
    RenderTest.main()
