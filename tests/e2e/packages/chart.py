#!/usr/bin/env python3
"""The Helm chart's values and its init container. scripts/container-test installs the chart and runs its pods.

    chart.py PATH_TO_QUORUMOR

Exit code 77: helm is not in PATH. conda-forge's package is kubernetes-helm.
"""
import http.server
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading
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


class ApiServer(http.server.ThreadingHTTPServer):
    """As much of Kubernetes as the template function `lookup` needs. It holds the keymasters' StatefulSet."""

    KINDS = {"v1": ["ConfigMap", "Service"], "apps/v1": ["StatefulSet"], "policy/v1": ["PodDisruptionBudget"]}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            answer = self.server.objects.get(self.path.partition("?")[0])
            self.send_response(200 if answer else 404)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(answer or {}).encode())

        def log_message(self, *_):
            pass

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.objects = {"/version": {"major": "1", "minor": "30", "gitVersion": "v1.30.0"},
                        "/api": {"versions": ["v1"]},
                        "/apis": {"groups": [{"name": version.split("/")[0], "versions": [
                            {"groupVersion": version, "version": "v1"}]} for version in self.KINDS if "/" in version]}}
        for version, kinds in self.KINDS.items():
            self.objects[("/apis/" if "/" in version else "/api/") + version] = {"groupVersion": version, "resources": [
                {"name": kind.lower() + "s", "kind": kind, "namespaced": True, "verbs": ["get"]} for kind in kinds]}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def kubeconfig(self):
        return json.dumps({"clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{self.server_port}"}}],
                           "contexts": [{"name": "c", "context": {"cluster": "c"}}], "current-context": "c"})

    def store(self, replicas):
        self.objects["/apis/apps/v1/namespaces/default/statefulsets/x-keymaster"] = {
            "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "x-keymaster"},
            "spec": {"replicas": replicas}}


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

    def settings(self, manifests, role="member"):
        """What an agent makes of its variables and its file."""
        pod = re.search(rf"(?s)kind: StatefulSet\s+metadata:\s+name: x-{role}.*?env:(.*?)ports:", manifests)[1]
        pairs = re.findall(r'name: (QUORUMOR_\w+)\s+value: (".*")', pod)
        self.assertEqual(len(pairs), pod.count("QUORUMOR_"))
        variables = {name: json.loads(value) for name, value in pairs}
        self.assertEqual(len(variables), len(pairs))
        file = self.write("agent.toml", json.loads(re.search(r'agent.toml: (".*")', manifests)[1]))
        shown = subprocess.run([PROGRAM, "config", "show", "--config", file], env=variables, capture_output=True,
                               text=True, timeout=60)
        self.assertEqual(shown.returncode, 0, shown.stderr)
        return shown.stdout

    def keymasters(self, *words):
        return int(re.search(r"serviceName: x-keymaster\s+replicas: (\d+)\n", self.render(*words))[1])

    def test_lint(self):
        self.helm("lint", "--strict", CHART)

    def test_settings_reach_the_agent(self):
        shown = self.settings(self.render("--values", self.write("values.yaml", ODD_VALUES)))
        for part in ('http = "0.0.0.0:9947"', 'join = ["a.example.org:7947", "b.example.org:7947"]', 'log = "text"',
                     "payload_memory = 268435456", '"role" = "web"', '"rack" = "7"', "defense = false"):
            self.assertIn(part, shown)
        self.assertIn('join = ["x-keymaster.default.svc:7947"]', self.settings(self.render("--set", "settings=null")))

    def test_an_installation_has_four_voters_and_an_upgrade_keeps_their_number(self):
        self.assertEqual([self.keymasters(), self.keymasters("--set", "keymasters.replicas=7")], [4, 7])
        server = ApiServer()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        self.write("kubeconfig", server.kubeconfig())
        upgrade = ["--is-upgrade", "--dry-run=server", "--disable-openapi-validation", "--take-ownership"]
        for replicas in (1, 3, 4, 7):
            server.store(replicas)
            self.assertEqual(self.keymasters(*upgrade), replicas)
        self.assertEqual(self.keymasters(*upgrade, "--set", "keymasters.replicas=5"), 5)
        # With --reuse-values, Helm passes on the values of chart 0.7.0.
        self.assertEqual(self.keymasters(*upgrade, "--set", "keymasters.replicas=3,defaultMinimum=auto"), 3)

    def test_helm_template_renders_what_an_installation_gets(self):
        rendered = self.render()
        self.assertEqual(self.render("--is-upgrade"), rendered)
        server = ApiServer()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        self.write("kubeconfig", server.kubeconfig())
        installed = self.helm("install", "x", CHART, "--dry-run=server", "--disable-openapi-validation", "-o", "json")
        self.assertEqual(json.loads(installed)["manifest"].split(), rendered.split())

    def test_the_example_rule_is_valid(self):
        values = pathlib.Path(CHART, "values.yaml").read_text(encoding="utf-8")
        rule = self.write("rule.toml", "\n".join(re.findall(r"(?m)^#   (.*)", values)))
        self.assertIn("name:quorumor-member-*", self.settings(self.render("--set-file", "config=" + rule)))

    def test_the_first_keymaster_bootstraps_only_while_no_pod_is_ready(self):
        manifests = self.render()
        script = re.search(r"(?s)- \|\n( +set -- agent.*?)env:", manifests)[1]
        service = re.search(r"(?s)kind: Service\s+metadata:\s+name: x-ready\n.*?ports:", manifests)[0]
        self.assertNotIn("publishNotReadyAddresses", service)

        def arguments(index, addresses):
            """The two programs are replaced by scripts that only print."""
            programs = {"quorumor": 'echo "$@"', "getent": f"[ $2 = x-ready.default.svc ] && echo {addresses}"}
            for name, body in programs.items():
                os.chmod(self.write(name, "#!/bin/sh\n" + body), 0o700)
            variables = {"PATH": self.place.root + ":" + os.environ["PATH"], "POD_INDEX": str(index)}
            return subprocess.check_output(["sh", "-ec", script], env=variables, text=True)

        self.assertEqual(["--bootstrap" in arguments(*case) for case in ((0, ""), (0, "192.0.2.1"), (1, ""))],
                         [True, False, False])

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
                                  ("--set", "keymasters.replicas=many", "replicas"),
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
