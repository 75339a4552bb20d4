"""The Dockerfile, the Compose file and the Helm chart, with namespaces in place of a container engine.

    containers.py PATH_TO_QUORUMOR DEBIAN_ROOT

scripts/container-test runs this in PID, network and mount namespaces of its own. Commands, variables, users, mounts and
probes come from the shipped files. This script stands in for the engine: a bridge, /etc/hosts, and the kubelet's
treatment of Secrets and fsGroup.
"""
import http.client
import itertools
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

import yaml

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "tests/e2e"))
from agents import wait  # noqa: E402

PROGRAM, ROOT = "", pathlib.Path()
CHART = str(SOURCE / "packaging/helm/quorumor")
IMAGE = {"ENV": {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin"}}
NUMBERS = itertools.count(2)


def run(*words, **more):
    done = subprocess.run(words, capture_output=True, **more)
    assert done.returncode == 0, f"{words}: {done.stderr.decode()}"
    return done.stdout.decode()


def copy_program(target):
    """A development build needs libraries that the image lacks."""
    shutil.copy(PROGRAM, target)
    for library in re.findall(r"=> (/\S+)", run("ldd", PROGRAM)):
        if not (ROOT / library[1:]).exists():
            shutil.copy(library, ROOT / library[1:])


def setUpModule():
    stage = (SOURCE / "packaging/container/Dockerfile").read_text().replace("\\\n", "").split("\nFROM ")[-1]
    for verb, rest in re.findall(r"^([A-Z]+) (.*)$", stage, re.M):
        if verb == "RUN":
            run("chroot", ROOT, "sh", "-c", rest)
        elif verb == "COPY":
            copy_program(ROOT / rest.split()[-1][1:])
        elif verb == "ENV":
            IMAGE["ENV"].update([rest.split("=")])
        else:
            IMAGE[verb] = json.loads(rest[rest.index("["):]) if "[" in rest else rest
    run("sh", "-ec", "mkdir -p /run/netns; mount -t tmpfs none /run/netns; ip link set lo up;"
                     "ip link add br0 type bridge; ip addr add 192.0.2.1/24 dev br0; ip link set br0 up")


def set_hosts(containers):
    lines = "".join(f"{container.address} {name}\n" for name, container in containers)
    (ROOT / "etc/hosts").write_text("127.0.0.1 localhost\n" + lines)


class Container:
    """A new address and host name, a read-only root, and volumes: {path inside: folder outside}."""

    def __init__(self, name, volumes, variables, user=None):
        number = next(NUMBERS)
        self.name, self.volumes, self.address, self.network = name, volumes, f"192.0.2.{number}", f"c{number}"
        self.variables, self.user, self.process = {**IMAGE["ENV"], **variables}, user or IMAGE["USER"], None
        self.log = ROOT / f"tmp/{name}-{number}.log"
        run("sh", "-ec", "ip netns add $0; ip link add $0 master br0 up type veth peer eth0 netns $0;"
                         f"ip -n $0 addr add {self.address}/24 dev eth0; ip -n $0 link set eth0 up;"
                         "ip -n $0 link set lo up; ip -n $0 route add default via 192.0.2.1", self.network)

    def words(self, command):
        script = [f"echo {self.name} > /proc/sys/kernel/hostname", f"mount --bind -o ro {ROOT} {ROOT}",
                  f"mount -t proc proc {ROOT}/proc"]
        for inside, outside in self.volumes.items():
            (ROOT / inside[1:]).mkdir(parents=True, exist_ok=True)
            script.append(f"mount --bind {outside} {ROOT}{inside}")
        script.append(shlex.join(["exec", "chroot", f"--userspec={self.user}", str(ROOT), "env", "-i",
                                  *(f"{key}={value}" for key, value in self.variables.items()), *command]))
        return ["ip", "netns", "exec", self.network, "unshare", "--pid", "--uts", "--mount", "--kill-child",
                "sh", "-ec", "\n".join(script)]

    def start(self, command):
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.words(command), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self, by=signal.SIGTERM):
        """As an engine does: a signal to process 1. It would outlive `unshare`, because it changes its user."""
        for pid in subprocess.run(["pgrep", "-P", str(self.process.pid)], capture_output=True).stdout.split():
            os.kill(int(pid), by)
        return self.process.wait(20)

    def alive(self):
        done = subprocess.run(self.words(["quorumor", "members", "--json"]), capture_output=True)
        members = json.loads(done.stdout) if done.returncode == 0 else []
        return sorted(m["name"] for m in members if m["state"] == "alive")

    def answers(self, port, path):
        connection = http.client.HTTPConnection(self.address, port, timeout=2)
        try:
            connection.request("GET", path)
            return connection.getresponse().status == 200
        except OSError:
            return False
        finally:
            connection.close()


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.containers = []

    def container(self, *words):
        made = Container(*words)
        self.containers.append(made)
        self.addCleanup(lambda: made.process and made.process.poll() is None and made.stop(signal.SIGKILL))
        return made

    def until(self, condition):
        try:
            wait(condition, 30)
        except AssertionError as error:
            self.fail(f"{error}\n" + "".join(f"--- {c.log.name}\n{c.log.read_text()[-1500:]}"
                                             for c in self.containers if c.log.exists()))


class Compose(Case):
    def service(self, name, host):
        spec = yaml.safe_load((SOURCE / "packaging/container/compose.yaml").read_text())["services"][name]
        volumes = {IMAGE["VOLUME"]: self.folder / f"anonymous-{host}"}
        volumes.update({text.split(":")[1]: self.folder / text.split(":")[0] for text in spec["volumes"]})
        for inside, outside in volumes.items():
            if not outside.exists():
                run("cp", "-a", ROOT / inside[1:], outside)
        command = spec.get("entrypoint", IMAGE["ENTRYPOINT"]) + spec.get("command", IMAGE["CMD"])
        return self.container(host, volumes, spec.get("environment", {})), [word.replace("$$", "$") for word in command]

    def test_up_stop_and_up_again(self):
        names = ["0f3a9c27be41", "7d19e0c4a5b2", "keymaster"]
        for _ in range(2):
            setup, command = self.service("setup", "setup")
            run(*setup.words(command))
            started = [self.service(name if name == "keymaster" else "member", name) for name in names]
            set_hosts((c.name, c) for c, _ in started)
            for container, command in reversed(started):
                container.start(command)
            for container, _ in started:
                self.until(lambda: container.alive() == names and container.answers(9947, "/readyz"))
                run(*container.words(IMAGE["HEALTHCHECK"]))
            self.assertEqual([container.stop() for container, _ in started], [0, 0, 0])


@unittest.skipUnless(shutil.which("helm"), "no helm in PATH")
class Chart(Case):
    def render(self, *values):
        text = run("helm", "template", "quorumor", CHART, "--namespace", "test", "--kube-version", "1.30.0",
                   *(f"--set={value}" for value in ["keymasters.replicas=1", *values]))
        self.objects = {(o["kind"], o["metadata"]["name"]): o for o in yaml.safe_load_all(text) if o}

    def volume(self, pod, name, source, group):
        """`source` is None for a claim. The kubelet applies fsGroup at each mount."""
        path = self.folder / f"{pod}-{name}"
        if source:
            shutil.rmtree(path, ignore_errors=True)
        path.mkdir(0o755, exist_ok=True)
        if source and "emptyDir" in source:
            path.chmod(0o777)
        elif source and "configMap" in source:
            for key, text in self.objects["ConfigMap", source["configMap"]["name"]]["data"].items():
                (path / key).write_text(text)
        elif source:
            (path / "..data").mkdir()
            shutil.copy(self.folder / "invitation", path / "..data")
            (path / "..data/invitation").chmod(source["secret"].get("defaultMode", 0o644))
            (path / "invitation").symlink_to("..data/invitation")
        run("chgrp", "-R", str(group), path)
        run("chmod", "-R", "ug+rX" if source and "emptyDir" not in source else "ug+rwX", path)
        run("find", path, "-type", "d", "-exec", "chmod", "g+s", "{}", "+")
        return path

    def pod(self, name):
        group, index = name.rsplit("-", 1)
        spec = self.objects["StatefulSet", group]["spec"]["template"]["spec"]
        agent, security = spec["containers"][0], spec["securityContext"]
        sources = {v["name"]: v for v in spec["volumes"]}
        volumes = {m["mountPath"]: self.volume(name, m["name"], sources.get(m["name"]), security["fsGroup"])
                   for m in agent["volumeMounts"]}
        variables = {v["name"]: v.get("value", index) for v in agent["env"]}
        variables["QUORUMOR_PORT"] = "tcp://192.0.2.254:7947"
        pod = self.container(name, volumes, variables, f"{security['runAsUser']}:{security['runAsGroup']}")
        pod.agent = agent
        in_order = spec.get("initContainers", []) + [agent]
        pod.commands = [c.get("command", IMAGE["ENTRYPOINT"]) + c["args"] for c in in_order]
        return pod

    def passes_probes(self, pod):
        ports = {port["name"]: port["containerPort"] for port in pod.agent["ports"]}
        probes = [pod.agent[kind + "Probe"]["httpGet"] for kind in ("startup", "liveness", "readiness")]
        return all(pod.answers(ports[probe["port"]], probe["path"]) for probe in probes)

    def quorumor(self, *words):
        return run(PROGRAM, *words, cwd=self.folder)

    def start_keymaster(self):
        pod = self.pod("quorumor-keymaster-0")
        self.assertTrue(self.objects["Service", "quorumor-keymaster"]["spec"]["publishNotReadyAddresses"])
        set_hosts([("quorumor-keymaster.test.svc", pod)])
        pod.start(pod.commands[0])
        if not (self.folder / "authority").exists():
            self.until(lambda: "qreq2-" in pod.log.read_text())
            token = re.search(r"(qreq2-\S+)", pod.log.read_text()).group(1)
            self.quorumor("authority", "init", "--label", "chart", "--out", "authority")
            self.quorumor("authority", "admit", "--authority", "authority", "--request", token, "--name", pod.name,
                          "--role", "keymaster", "--role", "voter", "--out", "bundle")
            run(*pod.words(["quorumor", "node", "install", "-"]), input=(self.folder / "bundle").read_bytes())
        self.assertEqual(pod.process.wait(20), 0)
        pod.start(pod.commands[1])
        return pod

    def start_member(self, index):
        pod = self.pod(f"quorumor-member-{index}")
        pod.start(pod.commands[0])
        return pod

    def expect(self, pods):
        for pod in pods:
            self.until(lambda: pod.alive() == [p.name for p in pods] and self.passes_probes(pod))

    def install(self, uses):
        keymaster = self.start_keymaster()
        self.quorumor("authority", "invite", "--authority", "authority", "--name", "quorumor-member-*",
                      "--uses", str(uses), "--expires", "1h", "--introduce", "quorumor-keymaster.test.svc:7947",
                      "--out", "invitation")
        pods = [keymaster, self.start_member(0), self.start_member(1)]
        self.expect(pods)
        return pods

    def test_lint(self):
        run("helm", "lint", "--strict", CHART)

    def test_a_lone_keymaster_is_ready_and_again_in_a_new_pod(self):
        for values in (["settings.members_max=500", "settings.networks={10.1.0.0/16}"], ["keymasters.bootstrap=false"]):
            self.render(*values)
            pod = self.start_keymaster()
            self.expect([pod])
            self.assertIn("Named voters: quorumor-keymaster-0.", run(*pod.words(["quorumor", "view"])))
            self.assertEqual(pod.stop(), 0)

    def test_all_pods_return_at_new_addresses(self):
        self.render()
        for pod in self.install(uses=2):
            pod.stop(signal.SIGKILL)
        self.render("keymasters.bootstrap=false")
        self.expect([self.start_keymaster(), self.start_member(0), self.start_member(1)])

    def test_a_pod_without_a_volume_gets_its_name_back(self):
        self.render("members.storage=")
        pods = self.install(uses=3)
        self.assertEqual(pods.pop().stop(), 0)
        self.expect(pods + [self.start_member(1)])


if __name__ == "__main__":
    PROGRAM, ROOT = sys.argv.pop(1), pathlib.Path(sys.argv.pop(1))
    unittest.main()
