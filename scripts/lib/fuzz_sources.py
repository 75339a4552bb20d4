"""A digest of the code that a fuzz target runs, so that a campaign's record can say whether that code has changed.

It covers the target's file and all that it includes. A header of the product stands for its whole folder, because any
file there may implement it. So the digest may change needlessly. It needs neither a build nor git.
"""
import functools
import glob
import hashlib
import os
import pathlib
import re
from typing import Iterable

INCLUDE_FOLDERS = ("", "include", "tests", "fuzz/support")


def needed_by(path: str) -> set[str]:
    """The files that this one needs directly."""
    folder = os.path.dirname(path)
    names = re.findall(r'^#include "(.*?)"', pathlib.Path(path).read_text(encoding="utf-8"), re.MULTILINE)
    found = [os.path.join(base, name) for name in names for base in (folder, *INCLUDE_FOLDERS)]
    if path.startswith(("fuzz/", "tests/")):
        found.append(re.sub(r"\.h$", ".cpp", path))
    elif path.endswith(".h"):
        found += glob.glob(f"{folder}/*.cpp") + glob.glob(f"{folder}/*.capnp")
    return {os.path.normpath(name) for name in found if os.path.isfile(name)}


def code_in(path: str) -> str:
    """The file without whole lines of comments, and without differences in white space."""
    text = re.sub(r"^\s*//.*", "", pathlib.Path(path).read_text(encoding="utf-8"), flags=re.MULTILINE)
    return " ".join(text.split())


def digests(targets: Iterable[str]) -> dict[str, str]:
    """Target -> digest. The working directory must be the repository's root."""
    needs, code, out = functools.cache(needed_by), functools.cache(code_in), {}
    for target in targets:
        files: set[str] = set()
        waiting = {f"fuzz/{target}.cpp"}
        while waiting:
            files |= waiting
            waiting = {name for path in waiting for name in needs(path)} - files
        out[target] = hashlib.sha256("\n".join(map(code, sorted(files))).encode()).hexdigest()[:12]
    return out
