"""The version that a record of a long measurement names."""
import os
import subprocess

ROOT = os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", ".."))


def version():
    """Changes in docs/ do not make a version dirty: the measurements write there."""
    def git(*words):
        return subprocess.run(["git", "-C", ROOT, *words], capture_output=True, text=True, check=False).stdout.strip()
    return (git("describe", "--always") or "unknown") + ("-dirty" if git("status", "--porcelain", ":!docs") else "")
