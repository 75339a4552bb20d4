"""Puts the C library into the wheel.

It copies the file that QUORUMOR_LIBRARY names. Otherwise it builds the library from this checkout, and passes
CMAKE_ARGS to CMake.
"""
# mypy: disable-error-code="import", allow-subclassing-any
import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

from setuptools import Distribution, setup
from setuptools.command.build_py import build_py

try:
    from setuptools.command.bdist_wheel import bdist_wheel
except ImportError:  # setuptools before 70.1
    from wheel.bdist_wheel import bdist_wheel

LIBRARY = "libquorumor-c.so.0"


def build_library() -> Path:
    root = Path(__file__).resolve().parent.parent.parent
    if not (root / "include" / "quorumor").is_dir():
        sys.exit(f"quorumor: the library's sources are not here; set QUORUMOR_LIBRARY to the path of {LIBRARY}")
    folder = root / "build" / "python"
    settings = ["-DCMAKE_BUILD_TYPE=Release", "-DQUORUMOR_STATIC=OFF", "-DQUORUMOR_TESTS=OFF", "-DQUORUMOR_WERROR=OFF",
                *shlex.split(os.environ.get("CMAKE_ARGS", ""))]
    jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or str(len(os.sched_getaffinity(0)))
    try:
        subprocess.run(["cmake", "-G", "Ninja", "-S", str(root), "-B", str(folder), *settings], check=True)
        subprocess.run(["cmake", "--build", str(folder), "--target", "quorumor_c", "-j", jobs], check=True)
    except (OSError, subprocess.CalledProcessError):
        sys.exit(f"quorumor: cannot build {LIBRARY}; run scripts/prepare, or set QUORUMOR_LIBRARY to a built one")
    return folder / "lib" / LIBRARY


class BuildWithLibrary(build_py):
    def run(self) -> None:
        library = Path(os.environ.get("QUORUMOR_LIBRARY") or build_library())
        if not library.is_file():
            sys.exit(f"quorumor: {library} is not a file; set QUORUMOR_LIBRARY to the path of {LIBRARY}")
        super().run()
        target = Path(self.build_lib, "quorumor", LIBRARY)
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(library, target)


class PlatformDistribution(Distribution):
    def has_ext_modules(self) -> bool:
        """The library is machine code, so the package is not pure Python."""
        return True


class WheelForAnyPython(bdist_wheel):
    def get_tag(self) -> tuple[str, str, str]:
        """ctypes loads the library, so the wheel depends on the platform, but not on the version of Python."""
        return "py3", "none", super().get_tag()[2]


setup(distclass=PlatformDistribution, cmdclass={"build_py": BuildWithLibrary, "bdist_wheel": WheelForAnyPython})
