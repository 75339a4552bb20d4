"""Calls between two processes with gRPC, quorumor and memberlist: the part `calls` of scripts/compare.

Each system has a server and a client from tests/bench/calls, which keep their connection between runs. The systems take
turns, and each figure is the median of its runs. Everything runs in a new network namespace.
"""
import argparse
import collections
import contextlib
import fcntl
import itertools
import os
import select
import socket
import ssl
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

SOURCE = Path(__file__).resolve().parents[2]
MIB = 1 << 20
CIPHER = "TLS_AES_256_GCM_SHA384"  # quorumor's first choice
OPENSSL_CONFIG = f"openssl_conf=init\n[init]\nssl_conf=ssl\n[ssl]\nsystem_default=tls\n[tls]\nCiphersuites={CIPHER}\n"
SLOW_REQUEST_BYTES = 1  # selects the handler of 1 ms in tests/bench/calls/load.h
PATIENCE = 60  # seconds
SYSTEMS = GRPC, QUORUMOR, MEMBERLIST = "gRPC", "quorumor", "memberlist"


class Route(NamedTuple):
    """Both processes bind to `own`, and reach each other at `other`."""
    own: str
    other: str


LOOPBACK = Route("127.0.0.1", "127.0.0.1")
DISTANT = Route("10.89.0.1", "10.89.0.2")
ONE_WAY = 0.025  # seconds, on the route DISTANT


class Run(NamedTuple):
    calls_a_second: float
    median_us: float
    p99_us: float


class Figure(NamedTuple):
    title: str
    of: Callable[[Run], float]
    goal: str = "-"  # for the ratio to gRPC


class Row(NamedTuple):
    request_bytes: int
    open_calls: int
    figures: list[Figure]
    transfer_bytes: int = 0
    route: Route = LOOPBACK
    busy_calls: int = 0  # that a second client keeps open meanwhile


ROWS = {
    "single": Row(100, 1, [Figure("single calls of 100 bytes, median, us", lambda run: run.median_us, "at most 0.8"),
                           Figure("single calls of 100 bytes, p99, us", lambda run: run.p99_us, "at most 0.8")]),
    "many": Row(100, 64, [Figure("calls of 100 bytes, 64 open, 1/s", lambda run: run.calls_a_second, "at least 3")]),
    "mixed": Row(100, 1, [Figure("small calls beside 16 MiB transfers, p99, us", lambda run: run.p99_us, "at most 1")],
                 transfer_bytes=16 * MIB),
    "quiet": Row(SLOW_REQUEST_BYTES, 1,
                 [Figure("a quiet caller beside a busy one, p99, us", lambda run: run.p99_us, "at most 0.1")],
                 busy_calls=256),
    "bulk": Row(MIB, 4, [Figure("calls of 1 MiB, 4 open, MiB/s", lambda run: run.calls_a_second, "at least 0.7")]),
    "distant": Row(MIB, 4, [Figure("calls of 1 MiB, 4 open, 50 ms round trip, MiB/s", lambda run: run.calls_a_second,
                                   "at least 0.9")],
                   route=DISTANT),
}


def output_of(*words: str | Path, **environment: str) -> str:
    done = subprocess.run(words, capture_output=True, text=True, env={**os.environ, **environment})
    if done.returncode != 0:
        raise OSError(f"{words[0]} failed: {done.stderr.strip()}")
    return done.stdout


def build_peers(folder: Path) -> None:
    """Builds the programs for gRPC and memberlist from Debian's packages, unless they are up to date."""
    sources = SOURCE / "tests/bench/calls"

    def is_stale(program: str, *files: str) -> bool:
        built = folder / program
        return not built.exists() or any((sources / file).stat().st_mtime > built.stat().st_mtime for file in files)

    if is_stale("grpc-calls", "grpc/main.cpp", "load.h"):
        flags = output_of("pkg-config", "--cflags", "--libs", "grpc++").split()
        output_of("g++", "-std=c++17", "-O2", "-DNDEBUG", f"-I{SOURCE}/tests", sources / "grpc/main.cpp", *flags,
                  "-o", folder / "grpc-calls")
    if is_stale("memberlist-calls", "memberlist/main.go"):
        output_of("go", "build", "-o", folder / "memberlist-calls", sources / "memberlist/main.go",
                  GO111MODULE="off", GOPATH="/usr/share/gocode")


def open_distant_route() -> None:
    """A TUN device returns each packet after a delay, with its addresses swapped, which keeps its checksums valid.

    So TCP itself sees the round trip, and the kernel needs no netem. Large packets keep Python from being the limit.
    """
    set_interface, tun_without_header = 0x400454CA, 0x1001
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, set_interface, struct.pack("16sH22x", b"distant", tun_without_header))
    output_of("ip", "address", "add", DISTANT.own, "peer", DISTANT.other, "dev", "distant")
    output_of("ip", "link", "set", "distant", "mtu", "65000", "txqueuelen", "10000", "up")

    def carry() -> None:
        delayed: collections.deque[tuple[float, bytes]] = collections.deque()
        while True:
            if select.select([device], [], [], max(0, delayed[0][0] - time.monotonic()) if delayed else None)[0]:
                packet = os.read(device, 65536)
                if packet[0] >> 4 == 4:  # IPv4
                    swapped = packet[:12] + packet[16:20] + packet[12:16] + packet[20:]
                    delayed.append((time.monotonic() + ONE_WAY, swapped))
            while delayed and delayed[0][0] <= time.monotonic():
                os.write(device, delayed.popleft()[1])

    threading.Thread(target=carry, daemon=True).start()


class Program:
    """A server or a client. It has started when the constructor returns, and ends with the stack."""

    def __init__(self, stack: contextlib.ExitStack, *words: str | Path, **environment: str) -> None:
        self.name = f"{Path(words[0]).name} {words[1]}"
        self.process = stack.enter_context(subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                                            text=True, env={**os.environ, **environment}))
        self.busy: Program | None = None  # a second client of the same server
        stack.callback(self.process.kill)
        self.read_line()

    def read_line(self, seconds: float = 0) -> str:
        output = self.process.stdout
        line = output.readline() if output and select.select([output], [], [], seconds + PATIENCE)[0] else ""
        if not line:
            raise OSError(f"{self.name} has ended or does not answer")
        return line

    def begin(self, row: Row, warm_up: float, seconds: float) -> None:
        print(row.request_bytes, row.open_calls, row.transfer_bytes, round(warm_up * 1000), round(seconds * 1000),
              file=self.process.stdin, flush=True)

    def run(self, row: Row, warm_up: float, seconds: float) -> Run:
        busy = self.busy if row.busy_calls else None
        if busy:  # it runs longer, because a run ends only with an answer
            busy.begin(row._replace(open_calls=row.busy_calls), 0, warm_up + seconds + 1)
        self.begin(row, warm_up, seconds)
        run = Run(*map(float, self.read_line(warm_up + seconds).split()))
        if busy:
            busy.read_line()
        return run


class Pairs:
    """Starts a server and a client of each system. Each `start` method returns the client."""

    def __init__(self, stack: contextlib.ExitStack, quorumor: Path, route: Route) -> None:
        self.stack, self.quorumor, self.route = stack, quorumor, route
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="quorumor-compare-")))
        self.ports = itertools.count(7000)

    def start_all(self) -> dict[str, Program]:
        return {GRPC: self.start_grpc(), QUORUMOR: self.start_quorumor(),
                MEMBERLIST: self.start_members("memberlist-calls")}

    def start_grpc(self) -> Program:
        key, certificate, config = (self.folder / name for name in ("key.pem", "certificate.pem", "openssl.cnf"))
        output_of("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                  "-subj", "/CN=bench", "-addext", "subjectAltName=DNS:bench", "-keyout", key, "-out", certificate)
        config.write_text(OPENSSL_CONFIG)
        port = next(self.ports)

        def start(side: str, host: str) -> Program:
            return Program(self.stack, self.quorumor.with_name("grpc-calls"), side, f"{host}:{port}", key, certificate,
                           OPENSSL_CONF=str(config))

        start("server", self.route.own)
        started = start("client", self.route.other)
        started.busy = start("client", self.route.other)
        context = ssl.create_default_context(cafile=certificate)
        context.load_cert_chain(certificate, key)
        context.set_alpn_protocols(["h2"])
        with context.wrap_socket(socket.create_connection((self.route.own, port)), server_hostname="bench") as probe:
            if CIPHER not in (probe.cipher() or ()):
                raise OSError(f"gRPC uses {probe.cipher()} instead of {CIPHER}")
            probe.recv(1)  # the server has finished the handshake
        return started

    def start_quorumor(self) -> Program:
        place = self.folder / "nodes"
        place.mkdir()
        output_of(self.quorumor, "authority", "init", "--label", "calls", "--out", place / "authority")
        for side in ("server", "client", "busy"):
            output_of(self.quorumor, "node", "init", "--dir", place / side)
            output_of(self.quorumor, "authority", "admit", "--authority", place / "authority", "--name", side,
                      "--role", "keymaster", "--dir", place / side)
        return self.start_members("quorumor-calls", place, has_busy=True)

    def start_members(self, program: str, *more: str | Path, has_busy: bool = False) -> Program:
        own, other = self.route
        server_port = next(self.ports)

        def start(side: str, port: int) -> Program:
            return Program(self.stack, self.quorumor.with_name(program), side, f"{own}:{port}", f"{other}:{port}",
                           f"{other}:{server_port}", *more)

        start("server", server_port)
        started = start("client", next(self.ports))
        if has_busy:
            started.busy = start("busy", next(self.ports))
        return started


def measure(clients: dict[str, Program], row: Row, count: int, seconds: float) -> None:
    clients = {system: client for system, client in clients.items() if client.busy or not row.busy_calls}
    warm_up = 0.2 if row.route == LOOPBACK else 1  # TCP starts slowly after a pause
    rounds = [{system: client.run(row, warm_up, seconds) for system, client in clients.items()} for _ in range(count)]
    for figure in row.figures:
        medians = {system: statistics.median(figure.of(runs[system]) for runs in rounds) for system in clients}
        cells = {system: f"{median:.{int(median < 100)}f}" for system, median in medians.items()}
        print_cells(figure.title, *(cells.get(system, "-") for system in SYSTEMS),
                    f"{medians[QUORUMOR] / medians[GRPC]:.2f}", figure.goal)


def print_cells(*cells: str) -> None:
    print("| " + " | ".join(cells) + " |", flush=True)


def add_options(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("the part calls")
    group.add_argument("--row", choices=ROWS, action="append", help="measure only this row; may be repeated")
    group.add_argument("--runs", type=int, default=5, help="runs of each system, 1 to 100 (default: 5)")
    group.add_argument("--seconds", type=float, default=1, help="length of a run, 0.1 to 600 (default: 1)")


def compare(options: argparse.Namespace) -> None:
    """Requires: this process is in a network namespace of its own."""
    quorumor = Path(options.program)
    print("== calls: building the programs for gRPC and memberlist", file=sys.stderr, flush=True)
    build_peers(quorumor.parent)
    begun = time.monotonic()
    output_of("ip", "link", "set", "lo", "up")
    grpc, memberlist = (output_of("dpkg-query", "-W", "-f", "${Version}", package)
                        for package in ("libgrpc++-dev", "golang-github-hashicorp-memberlist-dev"))
    print(f"\ngRPC {grpc} and memberlist {memberlist}, with AES-256-GCM; medians of {options.runs} alternating runs of "
          f"{options.seconds:g} s\n")
    titles = ["calls", *SYSTEMS, "ratio to gRPC", "goal"]
    print_cells(*titles)
    print_cells(*["---"] * len(titles))
    chosen = [row for name, row in ROWS.items() if name in (options.row or ROWS)]
    for route, rows in itertools.groupby(chosen, lambda row: row.route):
        if route == DISTANT:
            open_distant_route()
        with contextlib.ExitStack() as stack:
            clients = Pairs(stack, quorumor, route).start_all()
            for row in rows:
                measure(clients, row, options.runs, options.seconds)
    print(f"\nin {time.monotonic() - begun:.0f} s")
