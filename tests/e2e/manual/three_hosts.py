#!/usr/bin/env python3
"""The section "Three hosts" of docs/guide/getting-started.md, word for word: on three hosts, each a network namespace
with a directory and a shell of its own.

    three_hosts.py PATH_TO_QUORUMOR

Only what the section tells the reader to do by hand is done here: to copy the invitation,
and to do the same for the third host.
"""
import os
import re
import shutil
import subprocess
import sys

from agents import Place, end_well_on_signals
from documents import PRELUDE, blocks, same
from networks import Namespaces, missing_for_namespaces

PAGE, SECTION = "docs/guide/getting-started.md", "Three hosts"
END = "=== done"


class Hosts(Namespaces):
    """With the addresses that README uses."""

    def host(self, name):
        return f"192.0.2.{self.numbers[name]}"


class Host:
    """A directory and a shell; what runs in its background ends with it."""

    def __init__(self, network, place, name):
        network.add(name)
        self.name, self.directory = name, place.path(name)
        os.mkdir(self.directory)
        path = os.path.dirname(place.program) + ":" + os.environ["PATH"]
        self.shell = subprocess.Popen(["bash"], cwd=self.directory, env=dict(os.environ, PATH=path), text=True,
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                      preexec_fn=network.enter(name))
        self.run(PRELUDE)

    def run(self, commands):
        """Returns what they print; the shell ends at the first that fails."""
        self.shell.stdin.write(f"{commands}\necho '{END}'\n")
        self.shell.stdin.flush()
        printed = ""
        for line in self.shell.stdout:
            if line.rstrip("\n") == END:
                return printed
            printed += line
        raise AssertionError(f"{self.name}: this failed:\n{commands}having printed:\n{printed}")

    def close(self):
        self.shell.kill()
        self.shell.communicate()


def run_section(hosts):
    first = hosts[0]
    start, join, look = (b for b in blocks(PAGE) if b.section == SECTION and b.language == "sh")
    first.run(start.text)
    for number, host in enumerate(hosts[1:], 2):
        def here(text, number=number):
            return text.replace("web-2", f"web-{number}").replace("192.0.2.2", f"192.0.2.{number}")

        shutil.copy(os.path.join(first.directory, "invitation"), host.directory)
        host.run(here(join.text))
    for host in hosts:
        printed = host.run(look.text)
        assert same(look.shown, printed), f"{host.name} shows:\n{printed}"
        assert len(re.findall(r"^web-[123]\*? +alive +192\.0\.2\.[123]:7947 ", printed, re.M)) == 3, printed
    return len(hosts)


def main():
    why = missing_for_namespaces()
    if why:
        print(f"skip  this machine gives no network namespaces: {why}")
        return
    network = Hosts()
    place = Place(os.path.abspath(sys.argv[1]))
    hosts = []
    try:
        for number in (1, 2, 3):
            hosts.append(Host(network, place, f"host-{number}"))
        print(f"ok    {run_section(hosts)} hosts see one another by the page's commands")
    finally:
        for host in hosts:
            host.close()
        place.close()
        network.close()


if __name__ == "__main__":
    end_well_on_signals()
    main()
