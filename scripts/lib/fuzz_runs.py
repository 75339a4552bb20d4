"""Builds fuzz targets, and runs one under libFuzzer or AFL++. For scripts/fuzz and scripts/fuzz-trial."""
import configparser
import glob
import hashlib
import os
import pathlib
import re
import resource
import shutil
import signal
import subprocess
import sys
import time

ROOT = os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", ".."))
FOLDER = "build/fuzz"
GROWN = f"{FOLDER}/grown"
PROGRESS = re.compile(r"#(\d+)\s+\S+\s+cov: (\d+) .*corp: (\d+)/(\S+) .*exec/s: (\d+)(?: rss: \S+)?")
TOTAL = re.compile(r"stat::number_of_executed_units: (\d+)")  # in the last lines; the progress before them may be old
DELIVERED = re.compile(r"stat::delivered_datagrams: +(\d+)")  # fuzz/support/engine.cpp
SHOWN_EVERY = 15  # seconds between two lines about a build
TIMEOUT = 20  # seconds for one input
SLOW = 5  # CPU seconds for one input: a finding
TIMED_OUT = 70  # libFuzzer's exit code
INTERRUPTED = (72, -signal.SIGINT, -signal.SIGTERM)  # libFuzzer's exit code; the signals themselves while it starts


def fail(text, code=1):
    print(f"quorumor: {text}", file=sys.stderr)
    sys.exit(code)


def targets():
    with open(f"{ROOT}/fuzz/CMakeLists.txt", encoding="utf-8") as listed:
        return re.findall(r'^  "(\w+)\|', listed.read(), re.MULTILINE)


def options_of(target):
    """libFuzzer's options for a target: from fuzz/TARGET.options, which OSS-Fuzz reads too."""
    options = configparser.ConfigParser()
    options.read_dict({"libfuzzer": {"max_len": "4096"}})
    options.read(f"fuzz/{target}.options")
    found = dict(options["libfuzzer"])
    if os.path.exists(f"fuzz/{target}.dict"):
        found["dict"] = f"fuzz/{target}.dict"
    return found


def grown_folders(target):
    """The folders in which either engine has kept inputs."""
    folders = (f"{GROWN}/{target}", f"{GROWN}/{target}.aflpp/default/queue")
    return [folder for folder in folders if os.path.isdir(folder) and os.listdir(folder)]


def instrumented_capnp(engine="libfuzzer"):
    """What tells CMake to link the instrumented Cap'n Proto instead of the distribution's."""
    if subprocess.run(["scripts/lib/instrument-capnp", engine]).returncode != 0:
        print("quorumor: the packaged build is used, and the fuzzers see less", file=sys.stderr)
        return []
    return [f"-DCapnProto_{name}_IMPORTED_LOCATION={ROOT}/build/capnp/{engine}/lib{name}.a" for name in ("capnp", "kj")]


def build(preset, names, settings=()):
    configure = ["cmake", "--preset", preset, *settings]
    compile_them = ["cmake", "--build", "--preset", preset, "-j", str(os.cpu_count()), "--target", *names]
    for command in (configure, compile_them):
        said, shown_at = [], time.monotonic()
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            for line in process.stdout:
                step = re.match(r"\[(\d+)/(\d+)\]", line)
                if not step:
                    said.append(line)
                elif time.monotonic() - shown_at >= SHOWN_EVERY:
                    shown_at = time.monotonic()
                    print(f"building ({preset}): step {step[1]} of {step[2]}", file=sys.stderr, flush=True)
        if process.returncode != 0:
            print("".join(said), file=sys.stderr)
            fail("the fuzz targets do not build; the compiler's messages are above")


def environment():
    out = dict(os.environ)
    symbolizer = shutil.which("llvm-symbolizer-22") or shutil.which("llvm-symbolizer")
    if symbolizer:
        out.setdefault("ASAN_SYMBOLIZER_PATH", symbolizer)
    return out


class Run:
    """One libFuzzer process, and what its log says. It ends with the first finding, or when `watch` sees that it has used its
    CPU seconds."""

    preset = "fuzz"
    watched_every = 0.25  # seconds

    @classmethod
    def program_of(cls, target):
        return f"build/{cls.preset}/fuzz/fuzz_{target}"

    def __init__(self, target, seconds, program=None, folder=FOLDER, seeds=None, log=None):
        self.target, self.allowed, self.began, self.used = target, seconds, time.monotonic(), 0.0
        self.seeds = seeds or f"fuzz/corpus/{target}"
        self.program = program or self.program_of(target)
        self.runs = self.edges = self.corpus = self.delivered = self.bytes_read = 0
        self.harmless_codes = {None, 0, *INTERRUPTED}
        self.line = ""  # the last line of progress
        self.grown, self.found = f"{folder}/grown/{target}", f"{folder}/findings/{target}"
        self.log = log or f"{folder}/{target}.log"
        self.stop_file = f"{self.log}.stop"  # unlike a signal, it lets the process end with its check for leaks
        for path in (self.grown, self.found):
            os.makedirs(path, exist_ok=True)
        pathlib.Path(self.stop_file).unlink(missing_ok=True)
        self.before = self.kept()
        with open(self.log, "wb") as out:
            self.process = subprocess.Popen(self.command(seconds), stdout=out, stderr=subprocess.STDOUT,
                                            env=self.environment())

    def command(self, seconds):
        """-max_total_time counts the clock's seconds, so it only ends a process whose script was killed."""
        return [self.program, f"-max_total_time={round(20 * seconds) + 600}", f"-timeout={TIMEOUT}", "-rss_limit_mb=2048",
                "-entropic=0",  # in libFuzzer 14 that schedule takes half of a large target's time
                *(f"-{key}={value}" for key, value in options_of(self.target).items()), "-print_final_stats=1",
                f"-stop_file={self.stop_file}", f"-artifact_prefix={self.found}/", self.grown, self.seeds]

    def environment(self):
        """Each allocation records two frames of its stack: with fewer, LeakSanitizer reports nothing. The command that shows a
        finding again has whole stacks. 16 MB of freed memory stay poisoned, so that the heap stays in the processor's cache."""
        return {"ASAN_OPTIONS": "malloc_context_size=2:quarantine_size_mb=16", **environment()}

    def seconds(self):
        """Of the processor: on a busy machine they are fewer than the clock's."""
        try:
            with open(f"/proc/{self.process.pid}/stat", encoding="ascii") as stat:
                user, system = stat.read().rsplit(")", 1)[1].split()[11:13]
            self.used = max(self.used, (int(user) + int(system)) / os.sysconf("SC_CLK_TCK"))
        except (FileNotFoundError, ProcessLookupError):
            pass  # it has ended
        return self.used

    def watch(self):
        """Reads the progress, and stops the process when its time is over. Returns whether the process has ended."""
        is_due = self.seconds() >= self.allowed  # before `poll`, which takes the process out of /proc
        has_ended = self.process.poll() is not None
        self.read()
        if has_ended:
            self.sort_findings()
        if is_due and self.line and not has_ended:
            pathlib.Path(self.stop_file).write_text("stop", encoding="ascii")  # libFuzzer ignores an empty file
        return has_ended

    def sort_findings(self):
        """libFuzzer times an input by the clock, so it blames the input if the machine was busy or asleep. Such an input is
        a finding only if it is slow again."""
        for name in self.findings():
            if name.startswith(("slow-unit-", "timeout-")) and self.is_quick(f"{self.found}/{name}"):
                os.remove(f"{self.found}/{name}")
                if name.startswith("timeout-"):
                    self.harmless_codes.add(TIMED_OUT)

    def is_quick(self, path):
        """The limit on CPU time decides. The timeout only ends an input that sleeps."""
        return subprocess.run([self.program, f"-timeout={30 * TIMEOUT}", f"-artifact_prefix={self.found}/", path],
                              env=self.environment(), capture_output=True, check=False,
                              preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_CPU, (SLOW, SLOW))).returncode == 0

    def wait(self):
        while not self.watch():
            time.sleep(self.watched_every)

    def read(self):
        with open(self.log, "rb") as log:
            log.seek(self.bytes_read)
            lines, newline, _ = log.read().rpartition(b"\n")
        self.bytes_read += len(lines + newline)
        for line in lines.decode(errors="replace").splitlines():
            if found := PROGRESS.match(line):
                self.runs, self.edges, self.corpus = int(found[1]), int(found[2]), int(found[3])
                self.line = " ".join(found[0].split())
            elif found := TOTAL.match(line):
                self.runs = int(found[1])
            elif found := DELIVERED.match(line):
                self.delivered = int(found[1])

    def kept(self):
        """With the times: a finding that recurs has the same name again."""
        return {(entry.name, entry.stat().st_mtime_ns) for entry in os.scandir(self.found)}

    def findings(self):
        """The names of the inputs that this run has written."""
        return sorted(name for name, _ in self.kept() - self.before)

    def finding_count(self):
        """A process that fails without leaving an input has found something too."""
        return len(self.findings()) or int(self.process.returncode not in self.harmless_codes)

    def text(self):
        with open(self.log, encoding="utf-8", errors="replace") as log:
            return log.read()

    def report(self):
        """What the target said when it ended."""
        return self.text()

    def said(self):
        """The lines of the report that name what was found."""
        return re.findall(r"^(?:SUMMARY|quorumor|broken promise|.*ERROR: ).*", self.report(), re.MULTILINE)


class AflRun(Run):
    """One afl-fuzz process over the same target in persistent mode, and what its statistics say."""

    preset = "aflpp"
    runs_before = took = 0
    # Without a screen, and like a libFuzzer run: it goes on from the last one, and ends with the first finding.
    settings = {"AFL_NO_UI": "1", "AFL_NO_COLOR": "1", "AFL_SKIP_CPUFREQ": "1", "AFL_NO_AFFINITY": "1",
                "AFL_I_DONT_CARE_ABOUT_MISSING_CRASHES": "1", "AFL_AUTORESUME": "1", "AFL_BENCH_UNTIL_CRASH": "1"}

    @property
    def work(self):
        """AFL++'s own folder. libFuzzer would read all that lies in `grown`, findings too."""
        return f"{self.grown}.aflpp"

    def command(self, seconds):
        os.makedirs(self.work, exist_ok=True)
        self.runs_before = int(self.statistics().get("execs_done", 0))  # AFL++ goes on counting
        options = options_of(self.target)
        words = ["-x", options["dict"]] if "dict" in options else []
        return ["afl-fuzz", "-i", self.seeds, "-o", self.work, "-V", str(seconds), "-m", "none",
                "-t", str(1000 * TIMEOUT), "-G", options["max_len"], *words, "--", self.program]

    def environment(self):
        return {**os.environ, **self.settings}

    def seconds(self):
        """The clock's: the target runs in a process of AFL++'s own."""
        return self.took or time.monotonic() - self.began

    def statistics(self):
        """Empty while the first run reads its seeds."""
        try:
            with open(f"{self.work}/default/fuzzer_stats", encoding="utf-8") as lines:
                return dict(re.findall(r"^(\w+)\s+: (\S+)", lines.read(), re.MULTILINE))
        except FileNotFoundError:
            return {}

    def read(self):
        stats = self.statistics()
        if "corpus_count" in stats and "edges_found" in stats:  # else AFL++ is writing the file
            self.runs = int(stats["execs_done"]) - self.runs_before
            self.edges, self.corpus = int(stats["edges_found"]), int(stats["corpus_count"])

    def sort_findings(self):
        """Moves the findings to where libFuzzer's are: in AFL++'s own folder they would end the next run at once. AFL++ passes
        over a seed that fails, and reads no seeds when it goes on from an earlier run, so the seeds run here."""
        self.took = self.seconds()
        for kind in ("crashes", "hangs"):
            for path in glob.glob(f"{self.work}/default/{kind}/id:*"):
                self.keep(kind, path)
                os.remove(path)
        seeds = sorted(glob.glob(f"{self.seeds}/*"))
        if self.complaint_about(seeds) and (failing := next((s for s in seeds if self.complaint_about([s])), None)):
            self.keep("seed", failing)

    def keep(self, kind, path):
        shutil.copyfile(path, f"{self.found}/{kind}-{hashlib.sha1(pathlib.Path(path).read_bytes()).hexdigest()}")

    def complaint_about(self, inputs):
        """What the target says if it fails with these inputs; None if it does not fail."""
        try:
            done = subprocess.run([self.program, *inputs], env=environment(), stdin=subprocess.DEVNULL, capture_output=True,
                                  timeout=TIMEOUT, check=False)
        except subprocess.TimeoutExpired:
            return f"SUMMARY: the input runs for more than {TIMEOUT} seconds"
        return f"{done.stderr.decode(errors='replace')}\nexit code {done.returncode}" if done.returncode else None

    def report(self):
        """AFL++ keeps the input alone, so the target reads it once more."""
        found = self.findings()
        return (found and self.complaint_about([f"{self.found}/{found[0]}"])) or self.text()


ENGINES = {"libfuzzer": Run, "aflpp": AflRun}
