#!/usr/bin/env python3
"""The documents as scripts: every command in them is run, and what it prints is what they show.

    documents.py PATH_TO_QUORUMOR

Each user page is run as one shell script in an empty directory. The rules:

* A ```sh block is run. The ```text block right behind it is all that it prints: `...` stands for what varies, alone on
  a line for any number of lines; columns may be wider or narrower.
* `<!-- saved as FILE -->` before a block: it is saved as that file.
* `<!-- not run: REASON -->` before an `sh` block: it is not run. Its commands are still checked, as are all commands in
  units and in the running text of every page: the program, its subcommand and each option exist.
* docs/guide/recovery.md is run by runbook.py, section by section. So are blocks whose REASON names that script.
* A page in ALONE starts its own agents. A page in AT_FIVE runs at a cluster of five (see `five`), whose first node
  also stands for the packaged service.

After a block that starts agents (`&`) the test waits until these see one another. Other background commands are not
waited for, and end with the page. Addresses are exchanged for free ports on loopback. Links, and paths named in
the sources, are checked too.
"""
import glob
import itertools
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import unittest

from agents import Place, die_with_parent, end_well_on_signals, free_port, wait

PROGRAM = ""
HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.abspath(os.path.join(HERE, "..", "..", ".."))


def guides(*names):
    return [f"docs/guide/{name}.md" for name in names]


RUNBOOK = "docs/guide/recovery.md"
ALONE = ["README.md", *guides("sites", "leader"), "docs/reference/agent.md", "docs/development/simulator.md",
         "sim/README.md"]
AT_FIVE = [*guides("access", "deploy", "members", "keys", "events", "monitoring", "health", "install"),
           "docs/reference/templates.md", "docs/reference/http-api.md"]
# These build fuzzers or run long simulations, which have tests of their own.
NOT_RUN = ["docs/development/fuzzing.md", "fuzz/README.md", "docs/reference/results.md"]
# For developers of one folder. They are checked like the manual, but are not part of it.
FOLDER_PAGES = ["fuzz/README.md", "scripts/README.md", "services/README.md", "sim/README.md", "crypto/README.md",
                "wire/README.md", "membership/README.md", "defense/README.md", "node/README.md"]
SECONDS = 300  # for one page

# Agents end with the shell that started them, however that ends; `settle N` waits until N agents see one another.
PRELUDE = r"""
set -e
quorumor() {
  case "$1" in agent|dev) exec setpriv --pdeathsig KILL quorumor "$@" ;; *) command quorumor "$@" ;; esac
}
settle() {
  local ready=0 until=$((SECONDS + 120))
  while [ "$ready" -ne "$1" ]; do
    [ "$SECONDS" -lt "$until" ] || { echo "$1 agents run and do not see one another"; tail -n 3 ./*.log; exit 1; }
    ready=0
    for socket in */agent.sock; do
      seen=$(command quorumor members --dir "${socket%/*}" 2>/dev/null | grep -c ' alive ' || true)
      [ "$seen" -lt "$1" ] || ready=$((ready + 1))
    done
    sleep 0.1
  done
}
"""


class Block:
    def __init__(self, line, language, mark, section):
        self.line, self.language, self.section = line, language, section
        self.kind, self.about = mark or ("run" if language == "sh" else "shown", None)
        self.text = ""
        self.shown = None  # the text block behind it


def read(page):
    with open(os.path.join(ROOT, page), encoding="utf-8") as file:
        return file.read()


def blocks(page):
    """All fenced blocks of a page, a `text` block as what the `sh` block right before it shows."""
    found, inside, before, mark, section = [], None, None, None, ""
    for number, line in enumerate(read(page).split("\n"), 1):
        if inside is not None:
            if line == "```":
                if inside.language == "text" and before is not None:
                    before.shown = inside.text
                before = inside if inside.language == "sh" else None
                inside = None
            else:
                inside.text += line + "\n"
        elif line.startswith("```"):
            inside = Block(number, line[3:], mark, section)
            found.append(inside)
            mark = None
        elif re.match("<!-- (not run|saved)", line):
            marked = re.fullmatch(r"<!-- (not run|saved as):? (.+) -->", line)
            assert marked, f"{page}:{number}: write <!-- not run: REASON --> or <!-- saved as FILE -->"
            mark = marked.groups()
        elif line.strip():
            before, mark = None, None
            section = line[3:] if line.startswith("## ") else section
    assert inside is None, f"{page}: a block is not closed"
    return found


def command_lines(text):
    """One command on each line, without comments."""
    return re.sub(r"\\\n| +#.*", "", text).splitlines()


def procedure(page, section):
    """The commands of all steps in a section of a guide."""
    return command_lines("".join(b.text for b in blocks(*guides(page)) if b.section == section and b.language == "sh"))


def saved(page, file):
    """The block that a guide saves as this file."""
    found, = (b.text for b in blocks(*guides(page)) if b.kind == "saved as" and b.about == file)
    return found


def words_without_shell(command):
    """The words of a command, with a redirected file in place of the `-` that stands for it."""
    return shlex.split(re.sub(r" -( .*)? [<>] (\S+)$", r" \2\1", command))


def write_passphrase(path):
    with open(path, "w", encoding="ascii", opener=lambda file, flags: os.open(file, flags, 0o600)) as out:
        out.write("tundra-ANVIL-7731-mosaic-plinth-quorum\n")
    return path


def runs(page):
    return [b for b in blocks(page) if b.kind in ("run", "saved as")]


def pattern(shown):
    lines = [r"(?:.*\n)*?" if line.strip() == "..." else
             r"\s+".join(".*?".join(re.escape(part) for part in word.split("...")) for word in line.split()) + r"[ ]*\n"
             for line in shown.splitlines() if line.strip()]
    return "".join(lines)


def same(shown, printed):
    return re.fullmatch(pattern(shown), "".join(line.strip() + "\n" for line in printed.splitlines() if line.strip()))


class Ports:
    """Addresses as the pages write them, and free ones of this machine in their place."""

    def __init__(self):
        self.real = {}

    def fill(self, text):
        def real(found):
            if found.group(0) not in self.real:
                self.real[found.group(0)] = f"127.0.0.1:{free_port()}"
            return self.real[found.group(0)]
        return re.sub(r"\b(?:127\.0\.0\.1|192\.0\.2\.\d+):\d+\b", real, text)

    def restore(self, text):
        for written, real in self.real.items():
            text = text.replace(real, written)
        return text


def run_page(test, page, directory):
    """One shell runs the page from top to bottom; what each block printed is compared afterwards."""
    ports, script, todo = Ports(), [PRELUDE], runs(page)
    test.assertTrue(any(b.kind == "run" for b in todo), f"{page}: nothing is run")
    out = tempfile.mkdtemp(prefix="printed-", dir=directory)
    for b in todo:
        if b.kind == "saved as":
            script.append(f"cat > {shlex.quote(b.about)} <<'END OF FILE'\n{b.text}END OF FILE\n")
            continue
        text = re.sub(r"sudo -u quorumor (.*)/var/lib/quorumor", r"\1NODEDIR", b.text)
        script.append(f"exec > {out}/{b.line} 2>&1\n{ports.fill(text)}")
        if re.search(r"quorumor agent .*&\s*(#.*)?$", b.text.replace("\\\n", ""), re.M):
            script.append("settle $(jobs -r | grep -c 'quorumor agent ')\n")
    environment = dict(os.environ, PATH=os.path.dirname(PROGRAM) + ":" + os.environ["PATH"], LC_ALL="C.UTF-8",
                       TMPDIR=directory)
    with subprocess.Popen(["bash", "-c", "".join(script)], cwd=directory, env=environment, stdin=subprocess.DEVNULL,
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True,
                          preexec_fn=die_with_parent) as shell:
        try:
            code = shell.wait(SECONDS)
        except subprocess.TimeoutExpired:
            code = f"nothing after {SECONDS} s"
        finally:
            try:
                os.killpg(shell.pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
    reached = [b for b in todo if b.kind == "run" and os.path.exists(os.path.join(out, str(b.line)))]
    for b in reached:
        with open(os.path.join(out, str(b.line)), encoding="utf-8", errors="replace") as file:
            printed = ports.restore(file.read())
        if b is reached[-1]:
            test.assertEqual(code, 0, f"{page}:{b.line}: the script ended here, having printed:\n{printed}")
        if b.shown is not None:
            test.assertTrue(same(b.shown, printed), f"{page}:{b.line}: the page shows\n\n{b.shown}\nbut this is "
                                                    f"printed:\n\n{printed}")


# --- what is not run -------------------------------------------------------------------------------------------------

class Help:
    """Whether a command exists, by the programs' own --help."""

    def __init__(self):
        self.texts = {}

    def text(self, *words):
        if words not in self.texts:
            program = os.path.join(os.path.dirname(PROGRAM), words[0])
            done = subprocess.run([program, *words[1:], "--help"], capture_output=True, text=True, timeout=20)
            self.texts[words] = done.stdout if done.returncode == 0 else ""
        return self.texts[words]

    def wrong(self, words):
        """What is wrong with a command, or None."""
        command, rest = [words[0]], list(words[1:])
        while "SUBCOMMAND" in self.text(*command) and rest and not rest[0].startswith("-"):
            listed = re.findall(r"^  ([a-z][a-z-]*)  ", self.text(*command), re.M)
            if rest[0] not in listed:
                return f"'{' '.join(command)}' has no '{rest[0]}'"
            command.append(rest.pop(0))
        for word in itertools.takewhile(lambda w: w != "--", rest):  # after `--` comes another program
            option = word.split("=")[0]
            if option.startswith("--") and not re.search(rf"[ ,]{option}\b(?!-)", self.text(*command)):
                return f"'{' '.join(command)}' has no {option}"
        return None


def commands(page):
    """Line and words of every command of the page: in shell blocks, in units, and between backticks in the text."""
    text = read(page)
    for b in blocks(page):
        if b.language in ("sh", "ini"):
            for offset, line in enumerate(b.text.splitlines(), 1):
                for part in re.split(r"\s(?:&&|\||&|>)(?=\s|$)", re.sub(r"\s#.*|^#.*", "", line)):
                    yield b.line + offset, re.sub(r"^(?:sudo (?:-u quorumor )?|ExecStart(?:Pre)?=)", "", part.strip())
    plain = re.sub(r"^```.*?^```", lambda m: "\n" * m.group(0).count("\n"), text, flags=re.M | re.S)
    for found in re.finditer(r"`([^`]+)`", plain):
        yield plain.count("\n", 0, found.start()) + 1, re.split(r" \|", found.group(1))[0]


def pages():
    found = glob.glob("*.md", root_dir=ROOT) + glob.glob("docs/**/*.md", root_dir=ROOT, recursive=True)
    return sorted(found + ["model/README.md"] + FOLDER_PAGES)


def prose(page):
    return re.sub(r"^```.*?^```", "", read(page), flags=re.M | re.S)


def anchors(page):
    """Headings as GitHub names them."""
    return {re.sub(r"[^\w\- ]", "", re.sub(r"[`*]", "", h).lower()).replace(" ", "-")
            for h in re.findall(r"^#+ (.+)$", prose(page), re.M)}


class Documents(unittest.TestCase):
    maxDiff = None

    def directory(self):
        place = Place(PROGRAM, prefix="quorumor-docs-")
        self.addCleanup(place.close)
        return place

    def test_pages_that_start_from_nothing(self):
        for page in ALONE:
            with self.subTest(page):
                run_page(self, page, self.directory().root)

    def test_migrating_from_serf(self):
        """At a cluster of three, whose first node is the page's NODEDIR."""
        place = self.directory()
        place.cluster(3)
        os.symlink("n1", place.path("NODEDIR"))
        wait(lambda: all(m["answers"] != "none" for n, m in place.states("n1").items() if n != "n1"), 20)
        run_page(self, "docs/guide/serf.md", place.root)

    def test_pages_that_need_a_cluster(self):
        # All clusters form first, so that they wait for their crashed members at the same time.
        places = {page: self.five() for page in AT_FIVE}
        for page, place in places.items():
            with self.subTest(page):
                wait(lambda: place.states("n1")["n5"]["state"] == "dead", 30)
                if page in guides("keys"):  # it needs the deployment's root
                    run_page(self, *guides("deploy"), place.root)
                run_page(self, page, place.root)
            place.close()

    def test_every_page_with_commands_is_run(self):
        covered = ALONE + AT_FIVE + NOT_RUN + [RUNBOOK, "docs/guide/serf.md", "model/README.md"]
        self.assertEqual([p for p in pages() if p not in covered and any(b.kind == "run" for b in blocks(p))], [])

    def test_configuration_examples_are_valid(self):
        root = self.directory().root
        examples = [(p, b) for p in pages() for b in blocks(p) if b.language == "toml"
                    and p not in ("docs/development/simulator.md", "sim/README.md")]
        self.assertGreater(len(examples), 5)
        added = os.path.join(root, "agent.d")
        os.mkdir(added, 0o755)
        for page, block in examples:
            with open(os.path.join(root, "example.toml"), "w", encoding="utf-8") as file:
                file.write(block.text.replace("/etc/quorumor/agent.d", added))
            done = subprocess.run([PROGRAM, "config", "check", file.name], capture_output=True, text=True, timeout=60)
            self.assertEqual(done.returncode, 0, f"{page}:{block.line}: {done.stderr}")

    def five(self):
        """A cluster of five, whose first node is the page's NODEDIR, and whose last has crashed."""
        place = self.directory()
        place.cluster(5)
        place.agents["n5"].kill()
        os.symlink("n1", place.path("NODEDIR"))
        os.symlink("n1", place.path("KEYMASTERDIR"))
        for name in ("passphrase.txt", "PASSFILE"):
            write_passphrase(place.path(name))
        return place

    def test_the_runbook_has_a_test_for_each_section(self):
        with open(os.path.join(HERE, "runbook.py"), encoding="utf-8") as file:
            tests = file.read()
        sections = {b.section for p in pages() for b in blocks(p)
                    if b.language == "sh" and (p == RUNBOOK or "runbook.py" in (b.about or ""))}
        self.assertGreater(len(sections), 5)
        self.assertEqual([s for s in sections if f'"{s}"' not in tests], [])

    def test_commands_exist(self):
        known, wrong, checked = Help(), [], 0
        for page in pages():
            for line, command in commands(page):
                if command.startswith('"'):  # a string, such as a signature's domain
                    continue
                words = command.replace("'", " ").replace('"', " ").split()
                if words and words[0] == "python3":
                    words = words[1:]
                if len(words) < 1:
                    continue
                program = re.sub(r"^(build/release/bin|/usr/local/bin)/", "", words[0])
                problem = None
                if program in ("quorumor", "quorumor-sim") and len(words) > 1:
                    problem = known.wrong([program, *words[1:]])
                    checked += 1
                elif re.match(r"(scripts|tests/e2e|\.ci)/\w", program) and not re.search(r"[*<>{]", program):
                    problem = None if os.path.exists(os.path.join(ROOT, program)) else f"there is no {program}"
                if problem:
                    wrong.append(f"{page}:{line}: {problem}: {command}")
        self.assertGreater(checked, 50)
        self.assertEqual(wrong, [], "\n" + "\n".join(wrong))

    def files(self):
        listed = subprocess.run(["git", "-C", ROOT, "ls-files", "-co", "--exclude-standard"], capture_output=True, text=True)
        if listed.returncode != 0:
            self.skipTest("not a git checkout")
        return {f for f in listed.stdout.split("\n") if os.path.isfile(os.path.join(ROOT, f))}

    def test_files_exist(self):
        """Sources, tests and scripts that the text names: by their paths from the root, or headers by their names."""
        files = self.files()
        files |= {os.path.basename(f) for f in files}
        folders = {f.split("/")[0] for f in files if "/" in f}
        named = [(page, path) for page in pages()
                 for path in re.findall(r"`((?:[\w.-]+/)*[\w.-]+\.(?:h|cpp|py|capnp)|(?:[\w.-]+/)+[\w.-]+\.(?:txt|toml|md))`",
                                        read(page))
                 if "/" not in path or path.split("/")[0] in folders]
        self.assertGreater(len(named), 50)
        self.assertEqual([n for n in named if n[1] not in files], [])

    def test_links(self):
        broken, linked = [], set()
        for page in pages():
            for target in re.findall(r"\]\(([^)\s]+)\)", prose(page)):
                if re.match(r"[a-z]+:", target):
                    continue
                path, _, anchor = target.partition("#")
                to = os.path.normpath(os.path.join(os.path.dirname(page), path)) if path else page
                linked.add((page, to))
                if not os.path.exists(os.path.join(ROOT, to)) or anchor and anchor not in anchors(to):
                    broken.append(f"{page}: {target}")
        self.assertEqual(broken, [])
        listed = {to for page, to in linked if page in ("README.md", "docs/protocol/README.md", "docs/adr/README.md")}
        self.assertEqual([p for p in pages() if p.startswith("docs/") and p not in listed], [], "no index links to these")

    def test_pages_that_the_sources_cite_exist(self):
        """In comments, help texts and messages: paths under docs/."""
        broken, cited = [], 0
        for name in sorted(self.files()):
            if re.match(r"fuzz/corpus/|tests/compat/\w+/", name) or name.endswith(".patch"):
                continue
            with open(os.path.join(ROOT, name), encoding="utf-8", errors="replace") as file:
                text = file.read()
            paths = re.findall(r"(?<![\w/])docs/[\w/-]+\.(?:md|json|yml|svg)", text)
            cited += len(paths)
            broken += [f"{name}: {p}" for p in paths if "NAME" not in p and not glob.glob(p, root_dir=ROOT)]
        self.assertGreater(cited, 100)
        self.assertEqual(broken, [])


if __name__ == "__main__":
    end_well_on_signals()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
