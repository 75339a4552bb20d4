#!/usr/bin/env python3
"""Checks unstripped programs and shared libraries for the mitigations of cmake/Hardening.cmake.

    hardening.py [--build-type=Debug] FILE...

Statically linked Debian libraries bring their own stack protectors and fortified calls, so the presence of a symbol
proves nothing. The compiler's mitigations are looked for in the disassembly of our own functions and templates.
"""
import argparse
import re
import subprocess
import sys

GUARD_PAGE = 4096


def output(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True, env={"PATH": "/usr/bin:/bin"}).stdout


def linker_checks(path):
    headers = output("readelf", "--wide", "--file-header", "--program-headers", "--dynamic", path)
    return {
        "position-independent code": re.search(r"Type:\s+DYN", headers) and "TEXTREL" not in headers,
        "full RELRO": "GNU_RELRO" in headers and "BIND_NOW" in headers,
        "non-executable stack": re.search(r"GNU_STACK.* RW +0", headers),
    }


def compiler_checks(path, is_optimised):
    functions = output("objdump", "--disassemble", "--no-show-raw-insn", "--no-addresses", path).split("\n\n")
    code = "\n".join(function for function in functions if re.match(r"<_Z\w*8quorumor", function))
    checks = {
        "stack protector": "<__stack_chk_fail" in code,
        "_GLIBCXX_ASSERTIONS": "__glibcxx_assert_fail" in code,
    }
    if is_optimised:
        checks["_FORTIFY_SOURCE"] = re.search(r"<__\w+_chk[@>]", code)
    if "%rsp" in code:  # x86-64: a protected function grows its frame one page at a time
        steps = [int(size, 16) for size in re.findall(r"\bsub +\$0x([0-9a-f]{1,8}),%rsp", code)]
        checks["stack clash protection"] = max(steps) == GUARD_PAGE
    return checks


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build-type", help="a Debug build has no _FORTIFY_SOURCE, which needs optimisation")
    parser.add_argument("files", nargs="+")
    options = parser.parse_args()
    missing = 0
    for path in options.files:
        for name, is_present in (linker_checks(path) | compiler_checks(path, options.build_type != "Debug")).items():
            print(f"{path}: {name}: {'yes' if is_present else 'MISSING'}")
            missing += not is_present
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main())
