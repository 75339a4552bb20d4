#!/usr/bin/env python3
"""The section "Three hosts" of docs/guide/getting-started.md, word for word: on three hosts, each a network namespace
with a directory and a shell of its own.

    three_hosts.py PATH_TO_QUORUMOR

Only what the section tells the reader to do by hand is done here: to copy the invitation,
to do the same for the third host, and to crash its agent.
"""
import contextlib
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
    start, join, look, ask_why = (b for b in blocks(PAGE) if b.section == SECTION and b.language == "sh")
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
    hosts[-1].run("kill -9 $!; wait $! || true")
    printed = first.run(ask_why.text)
    assert same(ask_why.shown, printed), f"{first.name} shows:\n{printed}"
    return len(hosts)


@contextlib.contextmanager
def hosts_named(names, kind=Host):
    """The hosts of one network. Prints their logs after a failure. Without network namespaces, it skips the test."""
    if why := missing_for_namespaces():
        print(f"skip  this machine gives no network namespaces: {why}")
        sys.exit(0)
    with contextlib.ExitStack() as stack:
        network = stack.enter_context(contextlib.closing(Hosts()))
        place = stack.enter_context(contextlib.closing(Place(os.path.abspath(sys.argv[1]))))
        hosts = [stack.enter_context(contextlib.closing(kind(network, place, name))) for name in names]
        try:
            yield hosts
        except AssertionError:
            subprocess.run("tail -v -n 12 */*.log", shell=True, cwd=place.root, check=False)
            raise


def run_steps(*steps):
    for step in steps:
        step()
        print("ok   ", step.__name__.replace("_", " "), flush=True)


def main():
    with hosts_named(["host-1", "host-2", "host-3"]) as hosts:
        print(f"ok    {run_section(hosts)} hosts see one another by the page's commands")


if __name__ == "__main__":
    end_well_on_signals()
    main()
