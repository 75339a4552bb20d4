"""Shared by the compatibility tests and by the scripts that record a release: agents at a release's fixed addresses."""
import json
import lzma
import pathlib
import shutil
import socket
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "e2e/helpers"))
import agents  # noqa: E402

wait = agents.wait
PATIENCE = 60  # seconds, for any one step
PLAIN_BYTES_MAX = 1 << 20  # a larger file is stored compressed
CENTURY = ["--days", "36500"]
# Member lists contain addresses, so a stored cluster must come back where it was.
NETWORKS = {"ca616dc": "127.202.97", "f2065456": "127.242.6", "16136ea5": "127.161.36", "102bc171": "127.102.171",
            "7d0dea34": "127.125.13", "eced51f6": "127.236.237", "565752de": "127.86.87"}
CONFIG = 'preset = "local"\nrotate_interval = "0s"\n[bootstrap]\nepoch_interval_min = "1s"\n'


class Cluster(agents.Place):
    """Node nK listens on NETWORK.K, or on a free port if no release is given."""

    def __init__(self, program, release=None):
        super().__init__(str(pathlib.Path(program).resolve()), prefix="quorumor-compat-")
        self.network = NETWORKS[release] if release else None
        self.sealed = set()
        self.write("agent.toml", CONFIG)
        self.write("passphrase", "a passphrase that protects only test data")
        if release:
            self.mark = socket.socket(socket.AF_UNIX)
            wait(self.reserve_network, 5 * PATIENCE)

    def reserve_network(self):
        try:
            self.mark.bind(f"\0quorumor-test-network-{self.network}")
        except OSError:
            return False
        return True

    def close(self):
        super().close()
        if self.network:
            self.mark.close()

    def write(self, name, text):
        path = pathlib.Path(self.path(name))
        path.write_text(text)
        path.chmod(0o600)

    def read(self, name):
        return pathlib.Path(self.path(name)).read_bytes()

    def load(self, source):
        """Copies stored files in. Git keeps no modes, so this sets the private ones."""
        shutil.copytree(source, self.root, dirs_exist_ok=True)
        for packed in list(pathlib.Path(self.root).rglob("*.xz")):
            packed.with_suffix("").write_bytes(lzma.decompress(packed.read_bytes()))
            packed.unlink()
        for path in [pathlib.Path(self.root), *pathlib.Path(self.root).rglob("*")]:
            path.chmod(0o700 if path.is_dir() else 0o600)

    def save(self, target: pathlib.Path) -> None:
        """Kills all agents at once, and copies the stored files out."""
        for agent in self.agents.values():
            agent.kill()
        for agent in self.agents.values():
            agent.wait(PATIENCE)
        shutil.rmtree(target, ignore_errors=True)
        shutil.copytree(self.root, target, ignore=shutil.ignore_patterns("*.log", "*.sock", "*lock", "passphrase"))
        for file in [file for file in target.rglob("*") if file.stat().st_size > PLAIN_BYTES_MAX]:
            pathlib.Path(f"{file}.xz").write_bytes(lzma.compress(file.read_bytes()))
            file.unlink()

    def bind_words(self, name):
        return ["--bind", self.address(name)] if self.network else super().bind_words(name)

    def address(self, name):
        return f"{self.network}.{name[1:]}:17947" if self.network else super().address(name)

    def unlock(self, name):
        return ["--passphrase-file", self.path("passphrase")] if name in self.sealed else []

    def up(self, name, join=(), bootstrap=False, more=()):
        agent = self.start(name, join, bootstrap, ["--config", self.path("agent.toml"), *self.unlock(name), *more])
        wait(lambda: self.ask(name, "status") or agent.poll() is not None, PATIENCE)
        assert agent.poll() is None, self.log(name)

    def invite(self, name):
        self.up(name, more=["--invitation", self.path("invitation"), "--name", name])

    def down(self, name):
        self.agents[name].terminate()
        assert self.agents[name].wait(PATIENCE) == 0, self.log(name)

    def crash(self, name):
        self.agents[name].kill()
        self.agents[name].wait(PATIENCE)

    def at(self, name, *words):
        """Runs a command against a node's directory."""
        return self.run(*words, "--dir", self.path(name))

    def by(self, authority, *words):
        """Runs an `authority` command."""
        return self.run("authority", *words, "--authority", self.path(authority))

    def request(self, name):
        return json.loads(self.at(name, "node", "show", "--json", *self.unlock(name)))["request"]

    def public_key(self, name: str) -> str:
        return self.at(name, "node", "public-key").strip()

    def epochs(self, name):
        """The live epochs whose keys the node holds."""
        keys = self.ask(name, "keys") or {"epochs": []}
        return [int(e["epoch"]) for e in keys["epochs"] if e["state"] in ("newest", "live")]

    def may_rotate(self, name):
        wait(lambda: self.ask(name, "keys")["rotation_allowed_in_ms"] == 0, PATIENCE)

    def rotate(self, name, *words):
        self.may_rotate(name)
        return self.at(name, "keys", "rotate", *words)

    def term(self, name: str) -> dict:
        return (self.ask(name, "status") or {}).get("term", {})

    def succeed(self, order: str, term: int, names: list[str]) -> None:
        """Applies the root's order, and waits until these nodes agree in its term. Other members may be off."""
        done = self.call("apply", self.path(order), "--timeout", "1s", "--dir", self.path(names[0]))
        wait(lambda: all(self.term(name).get("number") == term for name in names), PATIENCE, f"a term, after {done}")
        self.agreed(names)

    def formed(self, names):
        wait(lambda: self.all_alive_of(names), PATIENCE)

    def agreed(self, names):
        """Waits until these nodes hold one view of exactly themselves, and returns it."""
        views = []

        def has_agreed():
            views[:] = [self.ask(name, "view") or {} for name in names]
            return (all(view.get("in_touch") and view["digest"] == views[0]["digest"] for view in views)
                    and sorted(member["name"] for member in views[0]["members"]) == sorted(names))

        wait(has_agreed, PATIENCE)
        return views[0]
