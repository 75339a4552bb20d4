#!/usr/bin/env python3
"""The Helm chart's values and its init container. scripts/container-test installs the chart and runs its pods.

    chart.py PATH_TO_QUORUMOR

Exit code 77: helm is not in PATH. conda-forge's package is kubernetes-helm.
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

from agents import Place, die_with_parent, end_well_on_signals, wait

PROGRAM = ""
CHART = str(pathlib.Path(__file__).resolve().parents[3] / "packaging/helm/quorumor")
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


class Templates(unittest.TestCase):
    def setUp(self):
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)

    def write(self, name, text):
        pathlib.Path(self.place.path(name)).write_text(text, encoding="utf-8")
        return self.place.path(name)

    def helm(self, *words, code=0):
        """Without the user's variables and files, so helm knows no cluster."""
        variables = {"PATH": os.environ["PATH"], "HOME": self.place.root, "KUBECONFIG": self.place.path("kubeconfig")}
        done = subprocess.run(["helm", *words], capture_output=True, text=True, env=variables, timeout=300)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr if code else done.stdout

    def spawn(self, name, words, **options):
        with open(self.place.path(name + ".log"), "wb") as log:
            self.place.agents[name] = subprocess.Popen(words, stdout=log, stderr=log, cwd=self.place.root,
                                                       preexec_fn=die_with_parent, **options)
        return self.place.agents[name]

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

    def test_lint(self):
        self.helm("lint", "--strict", CHART)

    def test_settings_reach_the_agent(self):
        shown = self.settings("--values", self.write("values.yaml", ODD_VALUES))
        for part in ('http = "0.0.0.0:9947"', 'join = ["a.example.org:7947", "b.example.org:7947"]', 'log = "text"',
                     "payload_memory = 268435456", '"role" = "web"', '"rack" = "7"', "defense = false"):
            self.assertIn(part, shown)
        self.assertIn('join = ["x-keymaster.default.svc:7947"]', self.settings("--set", "settings=null"))

    def test_voters_are_spread_and_drained_one_at_a_time(self):
        def labels(text, after):
            return re.search(rf"(?s){after}.*?[lL]abels:((?:\s+app\.\S+ \S+)+)", text)[1].split()

        keymasters, members = self.render().split("kind: StatefulSet")[1:]
        self.assertNotIn("topologySpreadConstraints", members)
        self.assertRegex(keymasters, r"kubernetes.io/hostname\s+maxSkew: 1\s+whenUnsatisfiable: ScheduleAnyway")
        self.assertIn("DoNotSchedule", self.render("--set", "keymasters.requireSpread=true"))
        self.assertEqual(labels(keymasters, "topologySpreadConstraints:"), labels(keymasters, "template:"))
        budget = self.render("--show-only", "templates/disruption-budget.yaml")
        self.assertIn("maxUnavailable: 1\n", budget)
        self.assertEqual(labels(budget, "selector:"), labels(keymasters, "template:"))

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
        subprocess.run(["chmod", "-R", "g+rwX", self.place.path("node")], check=True)  # as fsGroup does at each mount
        second = self.spawn("second", ["sh", "-ec", script], env=variables)
        wait(lambda: token in self.place.log("second"), 20)
        self.place.authority()
        self.place.run("authority", "admit", "--authority", self.place.path("authority"), "--name", "k", "--request",
                       token, "--out", self.place.path("bundle"))
        self.place.run("node", "install", "--dir", self.place.path("node"), self.place.path("bundle"))
        self.assertEqual(second.wait(60), 0)


if __name__ == "__main__":
    if not shutil.which("helm"):
        print("skipped: helm is not in PATH")
        sys.exit(77)
    end_well_on_signals()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
