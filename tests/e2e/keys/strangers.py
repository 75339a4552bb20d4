#!/usr/bin/env python3
"""Who has no credential against real agents: at a seed's address, at an agent's port, and in its name server's place.

    strangers.py PATH_TO_QUORUMOR
"""
import ctypes
import os
import resource
import socket
import ssl
import struct
import sys
import tempfile
import threading
import time
import unittest

from agents import LIBC, Place, cpu_seconds, end_well_on_signals, wait

PROGRAM = ""
ALPN = "quorumor/1"
HANDSHAKE_RATE, HANDSHAKE_BURST = 100, 64  # for all strangers together: HandshakeBudget::kAnybody
PATIENCE = 1  # seconds after which an unauthenticated stream may be displaced: StreamAdmission::kPatience
CLONE_NEWNS, MS_BIND, MS_REC, MS_PRIVATE = 0x00020000, 4096, 16384, 1 << 18
# A self-signed certificate of nobody: agents look at none.
PEM = """-----BEGIN CERTIFICATE-----
MIIBODCB66ADAgECAhRc5HDVV2/QYNSp04sODw9lr8f+vjAFBgMrZXAwETEPMA0G
A1UEAwwGbm9ib2R5MCAXDTI2MTIwMTE3MjUxN1oYDzIxMjYxMTA3MTcyNTE3WjAR
MQ8wDQYDVQQDDAZub2JvZHkwKjAFBgMrZXADIQAJF7NRh5yIm6uW7gDyfPDXF2th
sHwJx2Eu25/hURyVHaNTMFEwHQYDVR0OBBYEFOW3Reoa6F/8x3SFYY2+afikKBlA
MB8GA1UdIwQYMBaAFOW3Reoa6F/8x3SFYY2+afikKBlAMA8GA1UdEwEB/wQFMAMB
Af8wBQYDK2VwA0EAujYH1VXo4QZ3TKhzi331YhptVEIUBxDC9vB52U0Ql4tt4RGW
EX59dzLuXBOEjBHkg8/Dbr5xnQyMu4MxzfeICw==
-----END CERTIFICATE-----
-----BEGIN PRIVATE KEY-----
MC4CAQAwBQYDK2VwBCIEIBdUOLKri1IxfnmsqzlAx8ybC5uTE6b0J5xrD067+8K3
-----END PRIVATE KEY-----
"""


class FakeSeed:
    """Whoever got a seed's address: finishes the handshake, reads the first frame, answers one byte, or nonsense."""

    def __init__(self, host="127.0.0.1"):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        with tempfile.NamedTemporaryFile("w", suffix=".pem") as pem:
            pem.write(PEM)
            pem.flush()
            context.load_cert_chain(pem.name)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        context.set_alpn_protocols([ALPN])
        self.context = context
        self.listener = socket.create_server((host, 0))
        self.port = self.listener.getsockname()[1]
        self.frames, self.answered = [], 0
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self):
        while True:
            try:
                client, _ = self.listener.accept()
            except OSError:
                return
            try:
                client.settimeout(5)
                self._answer(self.context.wrap_socket(client, server_side=True))
            except OSError:
                pass
            finally:
                client.close()

    def _answer(self, stream):
        with stream:
            data = b""
            while len(data) < 4 or len(data) < 4 + struct.unpack("<I", data[:4])[0]:
                more = stream.recv(4096)
                if not more:
                    return
                data += more
            self.frames.append(data[4:])
            turn = self.answered % 13
            self.answered += 1
            if turn < 11:
                stream.sendall(struct.pack("<IB", 1, 1 + turn))  # each reason, and one that does not exist
            else:
                stream.sendall(struct.pack("<I", 1024) + os.urandom(1024) if turn == 11 else os.urandom(64))
            stream.recv(16)

    def close(self):
        self.listener.close()


def client_context():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.set_alpn_protocols([ALPN])
    return context


def gets_in(target, source):
    """A TLS handshake from this address, as a member's join begins with."""
    try:
        with socket.create_connection(target, timeout=20, source_address=(source, 0)) as raw:
            with client_context().wrap_socket(raw):
                return True
    except OSError:
        return False


def tries(target, source, count, pause):
    """Returns how many of `count` handshakes succeed. The agent may end a handshake that outlasts its patience, which
    happens on a busy machine. So such a failure is repeated, while a quicker refusal counts."""
    done = 0
    for _ in range(count):
        for _attempt in range(5):
            begun = time.monotonic()
            is_in = gets_in(target, source)
            if is_in or time.monotonic() - begun < PATIENCE:
                break
        done += is_in
        time.sleep(pause)
    return done


class Strangers(unittest.TestCase):
    def setUp(self):
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)

    def fake_seed(self, host="127.0.0.1"):
        out = FakeSeed(host)
        self.addCleanup(out.close)
        return out

    def two_members(self):
        """n1 on 127.0.0.1, and n2, a member that it knows, on 127.0.0.2."""
        p = self.place
        p.authority()
        p.node("n1", roles=["keymaster"])
        p.node("n2")
        p.start("n1", bootstrap=True)
        wait(lambda: p.ask("n1", "status"), 10)
        p.host = "127.0.0.2"
        p.ports["n1-for-n2"] = p.ports["n1"]
        p.agents["n2"] = p.start("n2", more=["--join", f"127.0.0.1:{p.ports['n1']}"])
        wait(lambda: p.states("n1").get("n2", {}).get("state") == "alive", 10)
        wait(lambda: "127.0.0.2" in str(p.states("n1")["n2"]), 10)  # the address can arrive after the state
        p.host = "127.0.0.1"
        return ("127.0.0.1", p.ports["n1"])

    def test_a_stranger_at_a_seeds_address_reads_nothing_and_ends_nothing(self):
        p = self.place
        p.authority(label="verysecretlabel")
        p.node("n1", roles=["keymaster"])
        p.node("averysecretname")
        fakes = [self.fake_seed() for _ in range(3)]
        for i, fake in enumerate(fakes):
            p.ports[f"fake{i}"] = fake.port
        agent = p.start("averysecretname", join=["fake0", "fake1", "fake2"])
        wait(lambda: all(f.answered >= 3 for f in fakes), 30)
        wait(lambda: sum(f.answered for f in fakes) >= 14, 60)
        self.assertIsNone(agent.poll(), p.log("averysecretname"))
        p.start("n1", bootstrap=True)
        wait(lambda: p.ask("n1", "status"), 10)
        cluster = bytes.fromhex(p.ask("n1", "status")["cluster"])
        sizes = set()
        for fake in fakes:
            for frame in fake.frames:
                sizes.add(len(frame))
                for secret in (b"secret", b"keymaster", b"label", cluster, cluster[:8]):
                    self.assertNotIn(secret, frame)
        self.assertEqual(sizes, {1024})
        self.assertIn("refused by", p.log("averysecretname"))
        p.run("join", p.address("n1"), "--dir", p.path("averysecretname"))
        wait(lambda: p.all_alive(["n1", "averysecretname"]), 10)

    def test_no_mix_of_bad_seeds_ends_a_joiner(self):
        p = self.place
        fake = self.fake_seed()
        p.ports["fake"] = fake.port
        p.authority("foreign", label="other")
        p.node("alien", authority="foreign", roles=["keymaster"])
        p.start("alien", bootstrap=True)
        p.authority()
        p.node("n1", roles=["keymaster"])
        p.node("n2")
        agent = p.start("n2", join=["fake", "alien"])
        wait(lambda: fake.answered >= 2 and "another cluster" in p.log("n2"), 20)
        self.assertIsNone(agent.poll())
        p.start("n1", bootstrap=True)
        wait(lambda: p.ask("n1", "status"), 10)
        p.run("join", p.address("n1"), "--dir", p.path("n2"))
        wait(lambda: p.all_alive(["n1", "n2"]), 20)

    def test_refused_strangers_keep_no_place(self):
        target = self.two_members()
        end = time.monotonic() + 12

        def hold():
            while time.monotonic() < end:
                try:
                    with socket.create_connection(target, timeout=3, source_address=("127.0.0.9", 0)) as raw:
                        with client_context().wrap_socket(raw) as stream:
                            stream.sendall(struct.pack("<I", 8) + b"\xff" * 8)
                            time.sleep(2.2)  # keeps its end open
                except OSError:
                    time.sleep(0.03)

        threads = [threading.Thread(target=hold, daemon=True) for _ in range(64)]
        for thread in threads:
            thread.start()
        time.sleep(1)
        in_time = tries(target, "127.0.0.2", 30, 0.3)
        print(f"known member under refused strangers: {in_time} of 30", flush=True)
        for thread in threads:
            thread.join()
        self.assertEqual(in_time, 30)

    def test_replayed_client_hellos_cost_a_bounded_share(self):
        target = self.two_members()
        incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        session = client_context().wrap_bio(incoming, outgoing)
        with self.assertRaises(ssl.SSLWantReadError):
            session.do_handshake()
        hello = outgoing.read()
        count = {"connections": 0, "flights": 0}
        seconds, stop = 8.0, threading.Event()

        def replay():
            while not stop.is_set():
                with socket.socket() as raw:
                    raw.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                    raw.settimeout(0.5)
                    try:
                        raw.bind(("127.0.0.9", 0))
                        raw.connect(target)
                        raw.send(hello)
                        count["flights"] += bool(raw.recv(2000))
                    except OSError:
                        pass
                count["connections"] += 1

        threads = [threading.Thread(target=replay, daemon=True) for _ in range(4)]
        before, begun = cpu_seconds(self.place.agents["n1"].pid), time.monotonic()
        own = resource.getrusage(resource.RUSAGE_SELF)
        for thread in threads:
            thread.start()
        self.addCleanup(stop.set)
        wait(lambda: int((self.place.ask("n1", "status") or {}).get("driver", {}).get("streams_over_rate", 0)), 60)
        in_time = tries(target, "127.0.0.2", 30, (seconds - 1) / 30)
        used = cpu_seconds(self.place.agents["n1"].pid) - before
        after = resource.getrusage(resource.RUSAGE_SELF)
        stop.set()
        for thread in threads:
            thread.join()
        took = time.monotonic() - begun
        attacker = after.ru_utime + after.ru_stime - own.ru_utime - own.ru_stime
        print(f"replayed hellos: {count['connections'] / took:.0f} connections and {count['flights'] / took:.0f} server "
              f"flights a second; agent {100 * used / took:.0f} % of a core, attacker {100 * attacker / took:.0f} %; known "
              f"member {in_time} of 30", flush=True)
        self.assertEqual(in_time, 30)
        self.assertLessEqual(count["flights"], HANDSHAKE_BURST + HANDSHAKE_RATE * took)


class Names(unittest.TestCase):
    def setUp(self):
        if os.geteuid() != 0:
            self.skipTest("needs a mount namespace of its own")
        self.place = Place(PROGRAM)
        self.addCleanup(self.place.close)

    def with_hosts(self, hosts):
        """For preexec: this process reads another /etc/hosts, which may change, and has no name server."""
        def before():
            nothing = self.place.path("resolv.conf").encode()
            if LIBC.unshare(CLONE_NEWNS) != 0 or LIBC.mount(None, b"/", None, MS_REC | MS_PRIVATE, None) != 0:
                os._exit(99)
            for source, target in ((hosts.encode(), b"/etc/hosts"), (nothing, b"/etc/resolv.conf")):
                if LIBC.mount(source, target, None, MS_BIND, None) != 0:
                    os._exit(99)
        return before

    def test_a_name_is_asked_for_ever_also_once_joined_and_a_failing_one_is_a_warning(self):
        p = self.place
        LIBC.mount.argtypes = [ctypes.c_char_p, ctypes.c_char_p, ctypes.c_char_p, ctypes.c_ulong, ctypes.c_void_p]
        hosts = p.path("hosts")
        with open(hosts, "w", encoding="ascii") as file:
            file.write("127.0.0.1 localhost\n")
        with open(p.path("resolv.conf"), "w", encoding="ascii") as file:
            file.write("nameserver 127.0.0.77\n")
        p.authority()
        p.node("n1", roles=["keymaster"])
        p.node("n2")
        p.start("n1", bootstrap=True)
        late = FakeSeed("127.0.0.5")
        self.addCleanup(late.close)
        names = [f"seed.example:{p.ports['n1']}", f"late.example:{late.port}"]
        agent = p.start("n2", more=[w for n in names for w in ("--join", n)], preexec=self.with_hosts(hosts))
        wait(lambda: "cannot resolve 'seed.example'" in p.log("n2") and "cannot resolve 'late.example'" in p.log("n2"), 40)
        line = next(x for x in p.log("n2").splitlines() if "cannot resolve 'seed.example'" in x)
        self.assertIn("warning", line.lower())
        with open(hosts, "w", encoding="ascii") as file:  # in place: the mount is of this very file
            file.write("127.0.0.1 localhost seed.example\n")
        wait(lambda: p.all_alive(["n1", "n2"]), 20)
        self.assertEqual(late.answered, 0)
        with open(hosts, "w", encoding="ascii") as file:
            file.write("127.0.0.1 localhost seed.example\n127.0.0.5 late.example\n")
        wait(lambda: late.answered > 0, 40)
        seen = late.answered
        time.sleep(2)  # the attempt that was just answered is over by then
        done = p.call("join", names[1], "--dir", p.path("n2"))  # known, and tried at once all the same
        self.assertEqual(done.returncode, 1, done)
        self.assertIn("late.example", done.stdout)
        self.assertIn("failed at", done.stdout)
        wait(lambda: late.answered > seen, 10)
        self.assertIsNone(agent.poll())


if __name__ == "__main__":
    end_well_on_signals()
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
