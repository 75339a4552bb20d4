#!/usr/bin/env python3
"""The Helm chart's values, its init container, and its documented upgrade. No pod runs.

    chart.py PATH_TO_QUORUMOR

Exit code 77: helm is not in PATH. The upgrade also needs etcd, kube-apiserver, openssl and a network namespace.
conda-forge has the packages kubernetes-helm and kubernetes-server.
"""
import json
import os
import pathlib
import re
import secrets
import shlex
import shutil
import ssl
import subprocess
import sys
import unittest
import urllib.request

from agents import Place, die_with_parent, end_well_on_signals, wait
from networks import Refused, own_namespace

PROGRAM = ""
CHART = str(pathlib.Path(__file__).resolve().parents[2] / "packaging/helm/quorumor")
SERVER = "https://127.0.0.1:6443"
ODD_VALUES = """
config: null
podAnnotations: {scrape: true, port: 9947}
settings:
  http: "0.0.0.0:9947"
  join: [a.example.org, b.example.org]
  payload_memory: 268435456
  log: null
  tags: {role: web, rack: 7}
  bootstrap: {defense: false}
"""


class Case(unittest.TestCase):
    def setUp(self):
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)

    def write(self, name, text):
        pathlib.Path(self.place.path(name)).write_text(text, encoding="utf-8")
        return self.place.path(name)

    def helm(self, *words, code=0):
        """Without the user's variables and files, so helm knows no cluster but this test's."""
        variables = {"PATH": os.environ["PATH"], "HOME": self.place.root, "KUBECONFIG": self.place.path("kubeconfig")}
        done = subprocess.run(["helm", *words], capture_output=True, text=True, env=variables, timeout=300)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr if code else done.stdout

    def spawn(self, name, words, **options):
        with open(self.place.path(name + ".log"), "wb") as log:
            self.place.agents[name] = subprocess.Popen(words, stdout=log, stderr=log, cwd=self.place.root,
                                                       preexec_fn=die_with_parent, **options)
        return self.place.agents[name]


class Templates(Case):
    def render(self, *words, name="x", code=0):
        return self.helm("template", name, CHART, "--kube-version", "1.30.0", *words, code=code)

    def settings(self, *words):
        """What the members' agent makes of its variables."""
        members = self.render(*words).split("kind: StatefulSet")[-1]
        pairs = re.findall(r'name: (QUORUMOR_\w+)\s+value: (".*")', members)
        self.assertEqual(len(pairs), members.count("QUORUMOR_"))
        variables = {name: json.loads(value) for name, value in pairs}
        self.assertEqual(len(variables), len(pairs))
        shown = subprocess.run([PROGRAM, "config", "show"], env=variables, capture_output=True, text=True, timeout=60)
        self.assertEqual(shown.returncode, 0, shown.stderr)
        return shown.stdout

    def test_settings_reach_the_agent(self):
        shown = self.settings("--values", self.write("values.yaml", ODD_VALUES))
        for part in ('http = "0.0.0.0:9947"', 'join = ["a.example.org:7947", "b.example.org:7947"]', 'log = "text"',
                     "payload_memory = 268435456", '"role" = "web"', '"rack" = "7"', "defense = false"):
            self.assertIn(part, shown)
        self.assertIn('join = ["x-keymaster.default.svc:7947"]', self.settings("--set", "settings=null"))

    def test_wrong_values_are_named(self):
        for flag, value, part in (("--set", "settings.http=:9000", "remove settings.http"),
                                  ("--set", r"settings.tags.a=1\,b=2", "settings.tags.a has a comma"),
                                  ("--set", "image.tag=1", "image"), ("--set", "config.log=json", "config"),
                                  ("--set", "members=null", "members"),
                                  ("--set-string", "keymasters.bootstrap=false", "boolean")):
            self.assertIn(part, self.render(flag, value, code=1))
        self.assertIn("begin it with a letter", self.render(name="1st", code=1))

    def test_a_replaced_pod_logs_its_request_again(self):
        script = re.search(r"(?s)name: admission.*?- \|\n(.*?)volumeMounts:", self.render())[1]
        os.symlink(PROGRAM, self.place.path("quorumor"))
        variables = {"PATH": self.place.root + ":" + os.environ["PATH"], "QUORUMOR_DIR": self.place.path("node")}
        self.spawn("first", ["sh", "-ec", script], env=variables)
        wait(lambda: re.search(r"qreq2-\S+\s", self.place.log("first")), 20)
        self.place.agents["first"].kill()
        token = re.search(r"qreq2-\S+", self.place.log("first"))[0]
        second = self.spawn("second", ["sh", "-ec", script], env=variables)
        wait(lambda: token in self.place.log("second"), 20)
        self.place.authority()
        self.place.run("authority", "admit", "--authority", self.place.path("authority"), "--name", "k", "--request",
                       token, "--out", self.place.path("bundle"))
        self.place.run("node", "install", "--dir", self.place.path("node"), self.place.path("bundle"))
        self.assertEqual(second.wait(60), 0)


@unittest.skipUnless(all(map(shutil.which, ("etcd", "kube-apiserver", "openssl"))), "no Kubernetes API server in PATH")
class ApiServer(Case):
    def get(self, path):
        try:
            context = ssl.create_default_context(cafile=self.place.path("apiserver.crt"))
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                                 urllib.request.HTTPSHandler(context=context))
            request = urllib.request.Request(SERVER + path, headers={"Authorization": "Bearer " + self.token})
            with opener.open(request, timeout=30) as answer:
                return answer.read().decode()
        except OSError:
            return ""

    def start_server(self):
        try:
            own_namespace()
        except (Refused, OSError) as error:
            self.skipTest(f"no network namespace: {error}")
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        self.token = secrets.token_hex(16)
        key = self.place.path("accounts.key")
        subprocess.run(["openssl", "ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", key], check=True)
        self.spawn("etcd", ["etcd", "--data-dir=etcd"])
        self.spawn("server", ["kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=.",
                              "--bind-address=127.0.0.1", "--advertise-address=192.0.2.1",
                              "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.0.0.0/24",
                              "--token-auth-file", self.write("tokens", f"{self.token},test,1,system:masters\n"),
                              "--service-account-issuer=test", "--service-account-key-file", key,
                              "--service-account-signing-key-file", key])
        self.write("kubeconfig", json.dumps({
            "current-context": "test", "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": SERVER, "certificate-authority": "apiserver.crt"}}],
            "users": [{"name": "test", "user": {"token": self.token}}]}))
        wait(lambda: self.get("/readyz") == "ok", 120)

    def agent_of_keymasters(self):
        found = json.loads(self.get("/apis/apps/v1/namespaces/other/statefulsets/q-keymaster"))
        return found["spec"]["template"]["spec"]["containers"][0]

    def test_the_upgrade_in_the_notes_keeps_the_other_values(self):
        self.start_server()
        notes = self.helm("install", "q", CHART, "-n", "other", "--create-namespace", "--set", "image=example.org/q:1",
                          "--values", self.write("values.yaml", ODD_VALUES))
        before = self.agent_of_keymasters()
        self.helm(*shlex.split(re.search(r"helm (upgrade .*)", notes)[1].replace("CHART", shlex.quote(CHART))))
        after = self.agent_of_keymasters()
        self.assertEqual(["--bootstrap" in str(agent["args"]) for agent in (before, after)], [True, False])
        self.assertEqual((after["image"], after["env"]), ("example.org/q:1", before["env"]))


if __name__ == "__main__":
    if not shutil.which("helm"):
        print("skipped: helm is not in PATH")
        sys.exit(77)
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    end_well_on_signals()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
