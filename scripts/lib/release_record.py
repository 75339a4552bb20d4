"""The record of a release run: each stage and planted bug that has passed, with the commit on which it ran.

scripts/planted uses it as a program: `commit` prints the commit to record, `missing NAME...` prints the names that
have no line, and `add NAME COMMIT NOTE` writes a line.
"""
import pathlib
import subprocess
import sys

PATH = pathlib.Path("tests/release_record.txt")
HEADING = "# What has passed in `scripts/test --full`, and on which commit. Delete a line to run it again.\n"


def git(*words: str) -> str:
    return subprocess.run(["git", *words], capture_output=True, text=True).stdout.strip()


def clean_commit() -> str:
    """Returns HEAD, or "" if the tree differs from it in more than the record."""
    if git("status", "--porcelain", "--untracked-files=all", "--", ".", f":!{PATH}"):
        return ""
    return git("rev-parse", "--short=8", "HEAD")


def read() -> dict[str, str]:
    """Maps each name to the rest of its line."""
    lines = PATH.read_text(encoding="utf-8-sig").splitlines() if PATH.exists() else []
    rows = [line.split("#")[0].split(maxsplit=1) for line in lines]
    return {row[0]: row[1].strip() for row in rows if len(row) == 2}


def add(name: str, commit: str, note: str) -> None:
    """`commit` is what clean_commit() returned before the build. Records nothing if the tree has changed since."""
    if not commit or commit != clean_commit():
        print(f"quorumor: {name} is not recorded, because the tree has changed; commit, and run it again", flush=True)
        return
    rows = {**read(), name: f"{commit}  {note}"}
    draft = PATH.with_suffix(".new")
    draft.write_text(HEADING + "".join(f"{each:40} {rest}\n" for each, rest in rows.items()))
    draft.replace(PATH)


def main() -> None:
    match sys.argv[1:]:
        case ["commit"]:
            print(clean_commit())
        case ["missing", *names]:
            print(*(name for name in names if name not in read()))
        case ["add", name, commit, note]:
            add(name, commit, note)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
