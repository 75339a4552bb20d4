"""The Compose file and the Helm chart, by the commands of docs/guide/install.md and of the chart's notes.

scripts/container-test builds the image, configures podman, and runs this in PID, network and mount namespaces.
"""
import json
import os
import pathlib
import re
import shlex
import shutil
import sys
import tempfile
import time
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(SOURCE / "tests/e2e" / folder) for folder in ("helpers", "packages")]
from chart import CHART, ODD_VALUES  # noqa: E402
from kube import Cluster, answers, logs, run, spawn, stop  # noqa: E402

MANUAL = (SOURCE / "docs/guide/install.md").read_text()
IMAGE = "localhost/under-test"
PROGRAMS = pathlib.Path.home() / "bin"


def setUpModule():
    """The operator's `quorumor` is the image's, and `docker` is podman."""
    PROGRAMS.mkdir(exist_ok=True)
    (PROGRAMS / "docker").write_text('#!/bin/sh\nexec podman "$@"\n')
    (PROGRAMS / "docker").chmod(0o755)
    run("podman", "cp", run("podman", "create", IMAGE).strip() + ":/usr/local/bin/quorumor", PROGRAMS)
    os.environ["PATH"] = f"{PROGRAMS}:{os.environ['PATH']}"


def command(text, start):
    return re.search(rf"(?m)^ *({start}.*)$", text)[1]


def alive(members):
    return sorted(m["name"] for m in json.loads(members or "[]") if m["state"] == "alive")


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(run, "sh", "-ec", "podman pod rm -aft0; podman rm -aft0; podman volume rm -af")

    def shell(self, line):
        return run("sh", "-ec", line, cwd=self.folder)

    def until(self, condition):
        deadline = time.monotonic() + 600
        while not (result := condition()):
            if time.monotonic() > deadline:
                self.fail(logs())
            time.sleep(1)
        return result

    def expect(self, container, names):
        self.until(lambda: alive(run("podman", "exec", container, "quorumor", "members", "--json", check=False))
                   == sorted(names))


class Compose(Case):
    KEYMASTERS = ["keymaster", "keymaster-2", "keymaster-3", "keymaster-4"]

    def compose(self, words):
        return self.shell(f"docker compose -f packaging/container/compose.yaml {words}")

    def expect_members(self, count):
        """Returns the containers. A member's name is its host name, which is its container's short id."""
        members = [line[:12] for line in self.compose("ps --quiet member").split()]
        self.assertEqual(len(members), count)
        containers = [*(f"quorumor-{name}-1" for name in self.KEYMASTERS), *members]
        for container in containers:
            self.expect(container, [*self.KEYMASTERS, *members])
            run("podman", "healthcheck", "run", container)
            self.assertNotIn("NOT locked", run("podman", "exec", container, "quorumor", "status"))
        self.until(lambda: answers("127.0.0.1", 9947, "/readyz"))
        return containers

    def test_up_scale_stop_and_up_again(self):
        socket = self.folder / "podman.sock"
        os.environ["DOCKER_HOST"] = f"unix://{socket}"
        service = spawn(self.folder / "podman.log", "podman", "system", "service", "--time=0", f"unix://{socket}")
        self.addCleanup(stop, service)
        self.until(socket.exists)
        # Compose builds its image from the finished one, because there is no network for apt here.
        copy = shutil.copytree(SOURCE / "packaging/container", self.folder / "packaging/container")
        (copy / "Dockerfile").write_text(f"FROM {IMAGE}\n")
        self.shell(command(MANUAL, "docker compose .* up"))
        self.expect_members(3)
        self.assertIn("keymaster*", self.shell(command(MANUAL, "docker compose .* exec")))
        voters = "Named voters: " + ", ".join(self.KEYMASTERS)
        self.until(lambda: voters in self.compose("exec keymaster quorumor view"))
        self.compose("up --detach --scale member=5")
        self.expect_members(5)
        self.compose("up --detach --scale member=2")
        before = self.expect_members(2)
        self.compose("stop")
        self.assertEqual(run("podman", "inspect", "--format", "{{.State.ExitCode}}", *before).split(), ["0"] * 6)
        self.compose("up --detach")
        self.assertLess(set(before), set(self.expect_members(3)))
        self.compose("down")  # keeps the keymasters' volumes, and drops the members'
        self.compose("up --detach")
        self.expect_members(3)


class Templates(unittest.TestCase):
    def test_values(self):
        """scripts/test skips this file on a machine without helm."""
        run(SOURCE / "tests/e2e/run", "chart", PROGRAMS / "quorumor")


class Chart(Case):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster(self.folder, "test")
        self.addCleanup(self.cluster.close)
        self.until(self.cluster.is_ready)
        self.cluster.create_namespace()

    def shell(self, line):
        """`kubectl logs` and `kubectl exec` need a kubelet, so they become podman's commands."""
        line = re.sub(r"kubectl -n test (logs|exec -i) (\S+) -c (\S+)( --)?", r"podman \1 \2-\3", line)
        return super().shell(line.replace("CHART", shlex.quote(CHART)))

    def until(self, condition):
        return super().until(lambda: (self.cluster.sync(), condition())[1])

    def install(self, options=""):
        line = command(MANUAL, "helm install").replace("packaging/helm/quorumor", "CHART")
        self.image = re.search(r"image=(\S+)", line)[1]
        run("podman", "tag", IMAGE, self.image)
        self.notes = self.shell(f"{line} --namespace test {options}")

    def note(self, start, pod="quorumor-keymaster-0"):
        return command(self.notes, start).replace("quorumor-keymaster-0", pod)

    def request(self, pod):
        line = self.note("kubectl .* logs", pod) + " || true"
        return self.until(lambda: re.search(r"qreq2-\S+", self.shell(line)))[0]

    def admit_and_invite(self, keymasters):
        self.shell("quorumor authority init --label chart --out authority")
        for pod in keymasters:
            self.shell(self.note("quorumor authority admit", pod).replace("TOKEN", self.request(pod)))
            self.shell(self.note("kubectl .* exec", pod))
        self.invite()

    def invite(self):
        self.shell(self.note("quorumor authority invite"))
        self.shell(self.note("kubectl .* create secret"))

    def expect_pods(self, keymasters, members):
        """Waits for the end of the rollout and for full member lists. Returns each pod's uid."""
        names = [f"quorumor-{role}-{index}" for role, count in (("keymaster", keymasters), ("member", members))
                 for index in range(count)]
        self.until(lambda: self.cluster.is_rolled_out() and sorted(self.cluster.pods) == names)
        for name in names:
            self.expect(f"{name}-agent", names)
        return {name: pod["metadata"]["uid"] for name, pod in self.cluster.pods.items()}

    def expect_voters(self, text):
        view = "podman exec quorumor-keymaster-0-agent quorumor view || true"
        self.until(lambda: f"Named voters: {text}." in self.shell(view))

    def test_install_upgrade_and_restart(self):
        keymasters = [f"quorumor-keymaster-{index}" for index in range(4)]
        self.install()
        token = self.request(keymasters[1])
        self.cluster.kubectl("delete", "pod", keymasters[1])
        self.assertEqual(self.request(keymasters[1]), token)
        self.admit_and_invite(keymasters)
        before = self.expect_pods(4, 3)
        self.expect_voters(", ".join(keymasters))
        self.assertIn("--bootstrap", str(self.cluster.pods[keymasters[0]]["spec"]))

        self.shell(self.note("helm upgrade"))
        after = self.expect_pods(4, 3)
        self.assertEqual([name for name in sorted(after) if after[name] != before[name]], keymasters)
        self.assertNotIn("--bootstrap", str(self.cluster.pods[keymasters[0]]["spec"]))
        self.assertEqual({pod["spec"]["containers"][0]["image"] for pod in self.cluster.pods.values()}, {self.image})

        run("podman", "kill", *(f"{name}-agent" for name in after))
        self.cluster.kubectl("delete", "pods", "--all")
        self.assertFalse(set(self.expect_pods(4, 3).values()) & set(after.values()))
        self.expect_voters(", ".join(keymasters))

    def test_one_keymaster_and_members_without_volumes(self):
        (self.folder / "values.yaml").write_text(ODD_VALUES)
        self.install("--values values.yaml --set settings.join=null,settings.minimum.defense=false "
                     "--set keymasters.replicas=1,members.replicas=2,members.storage=")
        self.admit_and_invite(["quorumor-keymaster-0"])
        before = self.expect_pods(1, 2)
        self.shell("rm invitation; kubectl -n test delete secret quorumor-invitation")
        self.invite()
        self.shell(self.note("helm upgrade") + " --set settings.tags.rack=8")
        self.assertFalse(set(self.expect_pods(1, 2).values()) & set(before.values()))
        self.expect_voters("quorumor-keymaster-0")


if __name__ == "__main__":
    unittest.main()
