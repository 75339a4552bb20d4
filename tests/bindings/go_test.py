"""Vets and tests the Go module against real agents, and runs examples/go."""
import shutil
import socket
import socketserver
import threading
from pathlib import Path

import support
from install_test import run
from support import SOURCE


class Greeter(socketserver.BaseRequestHandler):
    def handle(self):
        self.request.sendall(self.server.name.encode())


def greeting(address):
    host, port = address.split(":")
    with socket.create_connection((host, int(port)), timeout=20) as connection:
        return connection.recv(100).decode()


class Module(support.Case):
    def test_the_module_and_its_example(self):
        place = self.cluster()
        _, environment = support.install(place)
        environment.update(GOPROXY="off", GOFLAGS="-buildvcs=false", CGO_ENABLED="1")
        # Go caches the output of pkg-config for each source directory, and the prefix is new in each run.
        module, example = (shutil.copytree(SOURCE / name, place.path(name)) for name in ("bindings/go", "examples/go"))
        place.admit("go", "--role", "keymaster", "--zone", "east")
        self.invite(place)
        run("go", "vet", ".", cwd=module, env=environment)
        run("go", "test", "-count=1", "-timeout=300s", ".", cwd=module,
            env=dict(environment, QUORUMOR_TEST_DIRECTORY=place.path("go"), QUORUMOR_TEST_SEED=place.address("n1")))
        run("go", "vet", ".", cwd=example, env=environment)
        run("go", "build", "-o", place.path("balancer"), ".", cwd=example, env=environment)
        page = Path(place.path("page.go"))
        page.write_text(support.first_block("library/go.md", "go"))
        run("go", "vet", page, cwd=example, env=environment)
        self.assertEqual(run("go", "run", page, cwd=example, env=environment), "deploy from n2\n")
        self.check_example(place, environment["LD_LIBRARY_PATH"])

    def check_example(self, place, libraries):
        for name in ("n1", "n2"):
            server = socketserver.TCPServer(("127.0.0.1", 0), Greeter)
            server.name = name
            threading.Thread(target=server.serve_forever, daemon=True).start()
            self.addCleanup(server.server_close)
            self.addCleanup(server.shutdown)
            place.at(name, "tags", "--set", f"web={server.server_address[1]}")
        place.admit("lb")
        example = self.example("env", f"LD_LIBRARY_PATH={libraries}", place.path("balancer"), "-dir", place.path("lb"),
                               "-bind", "127.0.0.1:0", "-join", place.address("n1"), "-preset", "local",
                               "-listen", "127.0.0.1:0")
        address = example.wait_for("listening").split()[1]
        example.wait_for("backends", "2")
        self.assertEqual({greeting(address), greeting(address)}, {"n1", "n2"})
        place.kill("n2")
        example.wait_for("backends", "1")
        self.assertEqual({greeting(address), greeting(address)}, {"n1"})
        self.check_leaves(place, example, "lb")


if __name__ == "__main__":
    if not shutil.which("go"):
        support.skip("it needs golang-go")
    support.main()
