"""Runs the last release's examples with today's libraries: tests/e2e/run examples_test.py BUILD_FOLDER C|Python|Go

tests/bindings runs today's examples, and its checks change with them. The checks here stay as they are.
"""
import json
import shutil
import socket
import socketserver
import sys
import threading
from pathlib import Path

from install_test import run
from release import HERE, PATIENCE, wait

sys.path.insert(0, str(HERE.parent / "bindings"))
import support  # noqa: E402


class Examples(support.Case):
    def check_example(self, language):
        """Calls `check` with a new cluster and a copy of the example."""
        (folder,) = HERE.glob(f"*/examples/{language}")
        place = self.cluster()
        example = Path(place.path("examples"), language)
        example.mkdir(parents=True)
        for file in folder.iterdir():
            name = file.name if file.name == "CMakeLists.txt" else file.name.removesuffix(".txt")
            shutil.copy(file, example / name)
        self.check(place, example)


class C(Examples):
    def test_the_roster_follows_the_cluster(self):
        self.check_example("c")

    def check(self, place, example):
        prefix, _ = support.install(place)
        run("cmake", "-G", "Ninja", "-S", example, "-B", place.path("build"), f"-DCMAKE_PREFIX_PATH={prefix}",
            "-DCMAKE_C_FLAGS=-std=c99 -pedantic-errors")
        run("cmake", "--build", place.path("build"))
        place.admit("c")
        roster = Path(place.path("roster"))
        program = self.example(place.path("build/roster"), roster, f"directory={place.path('c')}", "bind=127.0.0.1:0",
                               f"join={place.address('n1')}", "preset=local", "probe_interval=250ms")
        program.wait_for("info:", "joined")
        wait(lambda: roster.exists() and roster.read_text().split()[::2] == ["c", "n1", "n2"], PATIENCE)
        self.assertIn(f"n2 {place.address('n2')}\n", roster.read_text())
        wait(lambda: place.states("n1").get("c", {}).get("state") == "alive", PATIENCE)
        answers = place.at("n1", "query", "roster", "--node", "c", "--timeout", "30s", "--json").splitlines()
        self.assertEqual([one["payload"] for one in map(json.loads, answers) if one.get("status") == "answered"], ["3"])
        place.at("n2", "leave")
        wait(lambda: roster.read_text().split()[::2] == ["c", "n1"], PATIENCE)
        self.check_leaves(place, program, "c")


class Python(Examples):
    def test_the_scheduler_leads_and_surveys(self):
        self.check_example("python")

    def check(self, place, example):
        place.admit("py", "--role", "scheduler")
        program = self.example("env", f"QUORUMOR_LIBRARY={support.LIBRARY}",
                               f"PYTHONPATH={support.SOURCE / 'bindings/python'}", sys.executable, "-B",
                               example / "scheduler.py", place.path("py"), "127.0.0.1:0", place.address("n1"), "local")
        program.wait_for("surveyed", "py")
        read = ["state", "get", "py", "disk/fullest", "--dir", place.path("n1")]
        wait(lambda: place.call(*read).stdout.strip() == "py", PATIENCE)
        self.check_leaves(place, program, "py")


class Greeter(socketserver.BaseRequestHandler):
    def handle(self):
        self.request.sendall(b"hello")


class Go(Examples):
    def test_the_balancer_follows_its_backend(self):
        self.check_example("go")

    def check(self, place, example):
        _, environment = support.install(place)
        environment.update(GOPROXY="off", GOFLAGS="-buildvcs=false", CGO_ENABLED="1")
        shutil.copytree(support.SOURCE / "bindings/go", place.path("bindings/go"))  # where go.mod expects the module
        run("go", "build", "-o", place.path("balancer"), ".", cwd=example, env=environment)
        server = socketserver.TCPServer(("127.0.0.1", 0), Greeter)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        place.at("n2", "tags", "--set", f"web={server.server_address[1]}")
        place.admit("go")
        program = self.example("env", f"LD_LIBRARY_PATH={environment['LD_LIBRARY_PATH']}", place.path("balancer"),
                               "-dir", place.path("go"), "-bind", "127.0.0.1:0", "-join", place.address("n1"),
                               "-preset", "local", "-listen", "127.0.0.1:0")
        host, port = program.wait_for("listening").split()[1].split(":")
        program.wait_for("backends", "1")
        with socket.create_connection((host, int(port)), PATIENCE) as connection:
            self.assertEqual(connection.makefile().read(5), "hello")
        place.at("n2", "leave")
        program.wait_for("backends", "0")
        self.check_leaves(place, program, "go")


if __name__ == "__main__":
    if "Go" in sys.argv and not shutil.which("go"):
        support.skip("it needs golang-go")
    support.main()
