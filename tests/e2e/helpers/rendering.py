"""What the tests of `quorumor render` share."""
import os
import shutil
import signal
import subprocess
import sys
import unittest

from agents import Place, die_with_parent, end_well_on_signals


def installed(name):
    return shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin")


def nginx_configuration(http):
    """Uses no path outside the directory of -p."""
    paths = "".join(f"{kind}_temp_path temp; " for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    return f"daemon off; pid nginx.pid; events {{}} http {{ access_log off; {paths}{http} }}"


class RenderTest(unittest.TestCase):
    program = ""
    maxDiff = None

    def setUp(self):
        self.place = Place(self.program)
        self.addCleanup(self.place.close)

    def write(self, name, text):
        with open(self.place.path(name), "w", encoding="utf-8", newline="") as file:
            file.write(text)
        return file.name

    def read(self, name):
        """Empty if the file is missing."""
        try:
            with open(self.place.path(name), encoding="utf-8") as file:
                return file.read()
        except FileNotFoundError:
            return ""

    def spawn(self, name, *words):
        """Runs a program in the test's directory, until the test ends. Its output goes to NAME.log."""
        with open(self.place.path(name + ".log"), "ab") as log:
            process = subprocess.Popen(words, stdout=log, stderr=log, stdin=subprocess.DEVNULL, cwd=self.place.root,
                                       start_new_session=True, preexec_fn=die_with_parent)
        self.addCleanup(self.stop, process)
        return process

    @staticmethod
    def stop(process):
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def follow(self, template, directory, out, *words):
        """Keeps the file `out` current, with the log in OUT.log."""
        return self.spawn(os.path.basename(out), self.program, "render", template, "--dir", directory, "--out", out,
                          *words)

    @classmethod
    def main(cls):
        end_well_on_signals()
        RenderTest.program = os.path.abspath(sys.argv.pop(1))
        unittest.main()
