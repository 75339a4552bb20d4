#!/usr/bin/env python3
"""Prints a CycloneDX 1.5 bill of materials for the packages that scripts/package has just built on this system.

    bill_of_materials.py DEB... [WHEEL | STATIC_RPM | STATIC_TARBALL]...

It lists each package with its hash, the shared libraries that it needs, and the libraries that are compiled into it.
Their versions are those of this system, or of the unpacked packages that notices.py describes.
QUORUMOR_GCC_VERSION is the version of the compiler's libstdc++, which need not come from a Debian package.
The output depends only on these and on SOURCE_DATE_EPOCH.
"""
import datetime
import functools
import hashlib
import json
import os
import pathlib
import platform
import subprocess
import sys
import urllib.parse
import uuid

from notices import CONTENTS, LIBSTDCXX, UNPACKED, package_of

Component = dict[str, object]
DISTRIBUTIONS = {"bookworm": "debian-12", "trixie": "debian-13"}


def output(*words: str) -> str:
    return subprocess.run(words, check=True, text=True, stdout=subprocess.PIPE).stdout.strip()


def purl(vendor: str, name: str, version: str, **qualifiers: str) -> str:
    query = urllib.parse.urlencode(sorted(qualifiers.items()))
    return f"pkg:deb/{vendor}/{urllib.parse.quote(name)}@{urllib.parse.quote(version, safe=':')}?{query}"


@functools.cache
def providers() -> dict[str, list[str]]:
    """The name, version, architecture and source of each installed package, also under the names that it provides."""
    native = ("all", output("dpkg", "--print-architecture"))
    fields = "${db:Status-Status} ${Package} ${Version} ${Architecture} ${source:Package}|${Provides}\n"
    real: dict[str, list[str]] = {}
    virtual: dict[str, list[str]] = {}
    for line in output("dpkg-query", "--show", "--showformat", fields).splitlines():
        about, provided = line.split("|")
        status, *package = about.split()
        if status == "installed" and package[2] in native:
            real[package[0]] = package
            virtual |= {entry.split()[0]: package for entry in provided.split(",") if entry}
    return virtual | real


def unpacked(package: str) -> tuple[list[str], str] | None:
    """The same fields for an unpacked package, and its distribution."""
    fields = "${Package} ${Version} ${Architecture} ${source:Package}\n"
    for folder in UNPACKED:
        for line in output("dpkg-query", f"--admindir={folder}", "--show", "--showformat", fields).splitlines():
            if line.split()[0] == package:
                return line.split(), DISTRIBUTIONS[pathlib.Path(folder, "suite").read_text().strip()]
    return None


def installed(package: str) -> Component:
    """A package of the distribution. Vulnerability scanners look it up by its source package, `upstream`."""
    system = platform.freedesktop_os_release()
    own_distribution = f"{system['ID']}-{system.get('VERSION_ID', 'unstable')}"
    (name, version, architecture, source), distribution = unpacked(package) or (providers()[package], own_distribution)
    url = purl(system["ID"], name, version, arch=architecture, upstream=source, distro=distribution)
    return {"type": "library", "bom-ref": name, "name": name, "version": version, "purl": url}


def compilers_libstdcxx() -> Component:
    version = os.environ["QUORUMOR_GCC_VERSION"]
    return {"type": "library", "bom-ref": "libstdc++", "name": "libstdc++", "version": version,
            "purl": f"pkg:generic/gcc@{version}"}


def compiled_in(header: str, spdx_license: str) -> Component:
    library = compilers_libstdcxx() if header == LIBSTDCXX else installed(package_of(header))
    return library | {"description": "Compiled in", "licenses": [{"license": {"id": spdx_license}}]}


def contents(path: str) -> list[Component]:
    kinds = {"quorumor-static*": "static", "*manylinux*.whl": "manylinux", "*.whl": "wheel", "lib*": "libraries"}
    kind = next((kind for pattern, kind in kinds.items() if pathlib.Path(path).match(pattern)), "programs")
    return [compiled_in(*entry) for entry in CONTENTS[kind].items()]


def field(deb: str, name: str) -> str:
    return output("dpkg-deb", "--field", deb, name)


def own_file(path: str) -> Component:
    return {"licenses": [{"license": {"id": "Apache-2.0"}}],
            "hashes": [{"alg": "SHA-256", "content": hashlib.sha256(pathlib.Path(path).read_bytes()).hexdigest()}]}


def built(deb: str) -> Component:
    name, version = field(deb, "Package"), field(deb, "Version")
    return {"type": "library" if name.startswith("lib") else "application", "bom-ref": name, "name": name,
            "version": version, "purl": purl("quorumor", name, version, arch=field(deb, "Architecture")),
            **own_file(deb)}


def libraries(deb: str) -> list[Component]:
    """Dependencies that are no libraries, such as systemd-sysusers, need not be installed here and are left out."""
    names = [dependency.split()[0] for dependency in field(deb, "Depends").split(",")]
    shared = [installed(name) | {"description": "Loaded at run time; the version is that of the build"}
              for name in names if name.startswith("lib") and not name.startswith("libquorumor")]
    return shared + contents(deb)


def main(files: list[str]) -> None:
    debs = [path for path in files if path.endswith(".deb")]
    components: dict[str, Component] = {}
    needs: dict[str, list[str]] = {"release": sorted(field(deb, "Package") for deb in debs)}
    for deb in debs:
        used = libraries(deb)
        components |= {str(each["bom-ref"]): each for each in [built(deb), *used]}
        own = [name for name in needs["release"] if name in field(deb, "Depends").split()]
        needs[field(deb, "Package")] = sorted(own + [str(each["bom-ref"]) for each in used])
    for path in sorted(set(files) - set(debs)):
        name = os.path.basename(path)
        used = contents(path)
        components |= {str(each["bom-ref"]): each for each in used}
        components[name] = {"type": "file", "bom-ref": name, "name": name, **own_file(path)}
        needs["release"].append(name)
        needs[name] = sorted(str(each["bom-ref"]) for each in used)
    made = datetime.datetime.fromtimestamp(int(os.environ["SOURCE_DATE_EPOCH"]), datetime.timezone.utc)
    release = {"type": "application", "bom-ref": "release", "name": "quorumor", "version": field(debs[0], "Version")}
    content = {"metadata": {"timestamp": made.isoformat(), "component": release},
               "components": [components[name] for name in sorted(components)],
               "dependencies": [{"ref": name, "dependsOn": needs[name]} for name in sorted(needs)]}
    serial = uuid.uuid5(uuid.NAMESPACE_OID, json.dumps(content)).urn
    print(json.dumps({"bomFormat": "CycloneDX", "specVersion": "1.5", "serialNumber": serial, "version": 1, **content},
                     indent=2))


if __name__ == "__main__":
    main(sys.argv[1:])
