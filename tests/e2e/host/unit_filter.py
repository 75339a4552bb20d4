#!/usr/bin/env python3
"""A handler's usual tools under the system call filter of the systemd unit. Exits 77 without root, systemd-analyze
and libseccomp.

    unit_filter.py PATH_TO_QUORUMOR
"""
import ctypes
import ctypes.util
import errno
import os
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from agents import Place, end_well_on_signals

UNIT = Path(__file__).resolve().parents[3] / "packaging/systemd/quorumor.service"
ALLOW, REFUSE = 0x7fff0000, 0x50000  # libseccomp's actions; a refusal has the error in its low bits
NOBODY = 65534


def calls_of(name):
    """Expands a group such as @privileged."""
    if not name.startswith("@"):
        return {name}
    listed = subprocess.run(["systemd-analyze", "syscall-filter", name], capture_output=True, text=True, check=True)
    return set().union(*map(calls_of, re.findall(r"(?m)^ +([@\w-]+)$", listed.stdout)))


def filter_of(unit):
    """Builds the filter as systemd.exec(5) describes it, and returns a function that installs it."""
    default = REFUSE | getattr(errno, re.search(r"(?m)^SystemCallErrorNumber=(\w+)", unit)[1])
    actions = {}
    for negation, name, error in re.findall(r"(?m)^SystemCallFilter=(~?)([@\w-]+):?(\w*)$", unit):
        refusal = REFUSE | getattr(errno, error) if error else default
        actions.update(dict.fromkeys(calls_of(name), refusal if negation else ALLOW))
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(library.seccomp_init(default))
    for name, action in actions.items():
        library.seccomp_rule_add(context, action, library.seccomp_syscall_resolve_name(name.encode()), 0)

    def install():
        os.setgid(NOBODY)
        os.setuid(NOBODY)
        assert library.seccomp_load(context) == 0
    return install


class UnitFilter(unittest.TestCase):
    def test_a_handler_copies_a_file_of_root_with_its_attributes(self):
        place = Place(PROGRAM)
        self.addCleanup(place.close)
        place.program = shutil.copy(PROGRAM, place.root)  # the user may lack access to the build
        place.authority()
        place.node("n1", roles=["keymaster"])
        config = Path(place.path("agent.toml"))
        copy = f'cd "$QUORUMOR_DIR" && cp -p {config} first && cp -a {config} second'
        config.write_text(f"[[handler]]\non = 'call:copy'\nshell = '{copy}'\n", encoding="ascii")
        config.chmod(0o644)
        os.chmod(place.root, 0o755)
        subprocess.run(["chown", "-R", f"{NOBODY}:{NOBODY}", place.path("n1")], check=True)
        place.start("n1", bootstrap=True, more=["--config", str(config)],
                    preexec=filter_of(UNIT.read_text(encoding="utf-8")))
        place.run("wait", "--dir", place.path("n1"))
        place.run("call", "n1", "copy", "--dir", place.path("n1"))


if __name__ == "__main__":
    if os.geteuid() != 0 or not shutil.which("systemd-analyze") or not ctypes.util.find_library("seccomp"):
        print("skipped: needs root, systemd-analyze and libseccomp")
        sys.exit(77)
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    end_well_on_signals()
    unittest.main()
