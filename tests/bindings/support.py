"""What the tests of the bindings share. Each script takes the build directory, then the arguments of unittest."""
import os
import sys
import unittest
from pathlib import Path

from agents import TOLERATE_STALLS, end_well_on_signals, wait
from install_test import Embedded, run
from view_cluster import ViewCluster

SOURCE = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv.pop(1)).resolve()
QUORUMOR = BUILD / "bin" / "quorumor"
LIBRARY = BUILD / "lib" / "libquorumor-c.so.0"
N2_SETTINGS = TOLERATE_STALLS + """
[tags]
role = "db"
[[allow]]
on = "query:hello"
from = ["name:*"]
[[handler]]
on = "query:hello"
shell = "printf 'hello '; cat"
[[health_check]]
name = "up"
shell = "true"
[[health_check]]
name = "down"
shell = "false"
"""


class Case(unittest.TestCase):
    def place(self):
        """A directory with an authority."""
        place = ViewCluster(str(QUORUMOR))
        self.addCleanup(place.close)
        return place

    def cluster(self):
        """The agents n1 and n2, with agreed views. n2 has a tag, a key of state, a query handler and two checks."""
        place = self.place()
        Path(place.path("n1.toml")).write_text(TOLERATE_STALLS + "[bootstrap]\nepoch_interval_min = '1s'\n")
        place.add("n1", more=["--views", "--config", place.path("n1.toml")])
        place.agree(["n1"])
        Path(place.path("n2.toml")).write_text(N2_SETTINGS)
        place.add("n2", more=["--config", place.path("n2.toml")])
        place.agree(["n1", "n2"])
        place.at("n2", "state", "set", "service/db", "5432")
        return place

    def invite(self, place):
        """Writes `invitation`, for one node named invited-*, and `unanswered`, whose introducer does not run."""
        place.bind_words("nobody")
        for file, introducer in (("invitation", "n1"), ("unanswered", "nobody")):
            place.run("authority", "invite", "--authority", place.path("authority"), "--name", "invited-*",
                      "--keymaster", "n1", "--introduce", place.address(introducer), "--out", place.path(file))

    def example(self, *command):
        started = Embedded(*command)
        self.addCleanup(started.process.stdin.close)
        self.addCleanup(started.process.wait)
        self.addCleanup(started.process.kill)
        return started

    def check_leaves(self, place, example, name):
        example.process.terminate()
        self.assertEqual(example.process.wait(60), 0, example.seen)
        wait(lambda: place.states("n1")[name]["state"] == "left", 20)


def install(place):
    """Installs the build into the place, and returns the prefix and an environment that finds the library there."""
    prefix = Path(place.path("prefix"))
    run("cmake", "--install", BUILD, "--prefix", prefix)
    folder = next(prefix.rglob("quorumor-c.pc")).parent
    return prefix, dict(os.environ, PKG_CONFIG_PATH=str(folder), LD_LIBRARY_PATH=str(folder.parent))


def first_block(page, language):
    return (SOURCE / "docs" / page).read_text().split(f"```{language}\n")[1].split("```")[0]


def skip(reason):
    print(f"skipped: {reason}")
    sys.exit(77)


def main():
    end_well_on_signals()
    unittest.main(warnings="ignore")  # the ports stay reserved until the process ends
