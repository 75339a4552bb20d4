#!/usr/bin/env python3
"""Prints the copyright notices and license texts of the third-party code in one kind of package.

    notices.py libraries|programs|wheel|manylinux|image|static [--debian]

The texts come from this system's Debian packages, so they match the code that was built. A missing text is an error.
The compiler's libstdc++ may be newer than Debian's, and has the same license.
The package must also have the Apache License, to which some of them only refer.
With --debian, the GNU licenses are references to the system's copies, as Debian's policy requires.
QUORUMOR_UNPACKED lists folders of scripts/lib/sysroot.sh, separated by colons, whose packages take precedence.
"""
import os
import pathlib
import re
import subprocess
import sys

# Each library is named by one of its headers, as a pattern for dpkg-query, and has its SPDX license.
LIBSTDCXX = "c++/*/cstddef"
IN_ALL = {"boost/version.hpp": "BSL-1.0", "capnp/common.h": "MIT", LIBSTDCXX: "GPL-3.0-with-GCC-exception"}
IN_PROGRAMS = {"CLI/CLI.hpp": "BSD-3-Clause", "fmt/core.h": "MIT", "kainjow/mustache.hpp": "BSL-1.0",
               "msgpuck.h": "BSD-2-Clause", "re2/re2.h": "BSD-3-Clause", "spdlog/spdlog.h": "MIT",
               "toml++/toml.h": "MIT"}
IN_WHEEL = {"ares.h": "MIT", "sodium.h": "ISC"}
OPENSSL = {"openssl/ssl.h": "Apache-2.0"}
IN_IMAGE = {"*maxminddb.h": "Apache-2.0"}
WITH_BUNDLED_OPENSSL = {"zlib.h": "Zlib", "zstd.h": "BSD-3-Clause"}
CONTENTS = {"libraries": IN_ALL, "programs": IN_ALL | IN_PROGRAMS, "wheel": IN_ALL | IN_WHEEL,
            "manylinux": IN_ALL | IN_WHEEL | OPENSSL | WITH_BUNDLED_OPENSSL,
            "image": IN_ALL | IN_PROGRAMS | IN_WHEEL | OPENSSL | IN_IMAGE}
CONTENTS["static"] = CONTENTS["image"] | WITH_BUNDLED_OPENSSL | {"stdio.h": "LGPL-2.1-or-later"}
UNPACKED = [folder for folder in os.environ.get("QUORUMOR_UNPACKED", "").split(":") if folder]
RELINKING = """This program contains the GNU C Library. Its source is Debian's package glibc,
in the version that the bill of materials names. To link the program with a
modified library, build quorumor's source as cmake/Portable.cmake describes.

"""


def package_of(header: str) -> str:
    found = subprocess.run(["dpkg-query", "--search", f"/usr/include/{header}"], text=True, capture_output=True)
    if found.returncode != 0:
        sys.exit(f"quorumor: no Debian package has /usr/include/{header}; run scripts/prepare")
    return found.stdout.split(":")[0]


def notice(header: str, spdx_license: str, is_debian: bool) -> str:
    package = package_of(header)
    paths = [pathlib.Path(root, "usr/share/doc", package, "copyright") for root in [*UNPACKED, "/"]]
    path = next(filter(pathlib.Path.exists, paths), paths[-1])
    text = path.read_text(encoding="utf-8") if path.exists() else ""
    if header.startswith("boost/"):
        # Boost's list of authors has 2 MB, and its license does not require it for object code.
        text = "".join(re.findall(r"(?m)^License: BSL-1\.0\n(?: .*\n)+", text)[:1])
    if not text:
        sys.exit(f"quorumor: {path} is missing or has no license; install {package} again, with its documentation")
    if spdx_license.startswith("LGPL"):
        text = RELINKING + text
    for name in ("GPL-3", "LGPL-2.1"):
        if spdx_license.startswith(name):
            common = pathlib.Path("/usr/share/common-licenses", name)
            text += "\n" + (f"The license is in {common}.\n" if is_debian else common.read_text(encoding="utf-8"))
    name = "libstdc++" if header == LIBSTDCXX else package
    return f"\n======== {name} ({spdx_license}) ========\n\n{text}"


def main(arguments: list[str]) -> None:
    is_debian = arguments[1:] == ["--debian"]
    if len(arguments) != (2 if is_debian else 1) or arguments[0] not in CONTENTS:
        sys.exit(f"usage: notices.py {'|'.join(CONTENTS)} [--debian]")
    intro = ("This package contains code from the libraries below. Each text is the\n"
             "distribution's, and also covers source files that are not included here.\n"
             "The Apache License 2.0 is also this package's own license.\n")
    notices = (notice(*entry, is_debian) for entry in CONTENTS[arguments[0]].items())
    sys.stdout.buffer.write((intro + "".join(notices)).encode())


if __name__ == "__main__":
    main(sys.argv[1:])
