#!/usr/bin/env python3
"""An authority whose key is in a PKCS#11 token, with SoftHSM in a temporary directory.

    hardware_keys.py PATH_TO_QUORUMOR

Exits with 77 if SoftHSM is not installed. Every URI names its module, so the test never opens a real token.
"""
import contextlib
import ctypes
import os
import pathlib
import shutil
import subprocess
import sys
import unittest
from unittest import mock

import cli_offline
from agents import Place, wait

MODULE = "/usr/lib/softhsm/libsofthsm2.so"
PIN = "pin-471108"
CLASS, TOKEN, LABEL, VALUE, ID, SENSITIVE, SIGN = 0, 1, 3, 0x11, 0x102, 0x103, 0x108
EXTRACTABLE, NEVER_EXTRACTABLE, EC_PARAMS, ALWAYS_AUTHENTICATE = 0x162, 0x164, 0x180, 0x202
ED25519, ED448, P256 = b"\x13\x0cedwards25519", bytes.fromhex("06032b6571"), bytes.fromhex("06082a8648ce3d030107")
YES, NO = b"\1", b"\0"
Long = ctypes.c_ulong


class Attribute(ctypes.Structure):
    """CK_ATTRIBUTE. CK_MECHANISM has the same layout."""
    _fields_ = [("type", Long), ("value", ctypes.c_char_p), ("size", Long)]


def template(values):
    return (Attribute * len(values))(*[(kind, value, len(value)) for kind, value in values.items()]), Long(len(values))


@contextlib.contextmanager
def session():
    """Another tool's session with the only token. Yields a function that calls PKCS#11 and returns its result."""
    module, slots, handle = ctypes.CDLL(MODULE), (Long * 8)(), Long()
    assert module.C_Initialize(None) == 0
    try:
        assert module.C_GetSlotList(1, slots, ctypes.byref(Long(8))) == 0
        assert module.C_OpenSession(Long(slots[0]), Long(6), None, None, ctypes.byref(handle)) == 0
        assert module.C_Login(handle, Long(1), PIN.encode(), Long(len(PIN))) == 0
        yield lambda name, *arguments: getattr(module, name)(handle, *arguments)
    finally:
        module.C_Finalize(None)


def generate(public, private, curve=ED25519):
    mechanism = Attribute(0x1040 if curve == P256 else 0x1055)
    with session() as call:
        assert call("C_GenerateKeyPair", ctypes.byref(mechanism), *template({TOKEN: YES, EC_PARAMS: curve, **public}),
                    *template({TOKEN: YES, SIGN: YES, SENSITIVE: YES, **private}),
                    ctypes.byref(Long()), ctypes.byref(Long())) == 0


class Tokens(cli_offline.Offline):
    def setUp(self):
        super().setUp()
        (self.at / "tokens").mkdir()
        (self.at / "softhsm.conf").write_text(f"directories.tokendir = {self.at}/tokens\nlog.level = ERROR\n")
        environment = mock.patch.dict(os.environ, SOFTHSM2_CONF=str(self.at / "softhsm.conf"), REAL_MODULE=MODULE)
        environment.start()
        self.addCleanup(environment.stop)
        self.secret("pin", PIN + "\n")
        self.make_token("first")

    def make_token(self, name):
        subprocess.run(["softhsm2-util", "--module", MODULE, "--init-token", "--free", "--label", name, "--pin", PIN,
                        "--so-pin", "12345678"], check=True, capture_output=True)

    def uri(self, path="token=first;object=k", module=MODULE, pin=True):
        return f"pkcs11:{path}?module-path={module}" + (f"&pin-source=file:{self.at}/pin" if pin else "")

    def faulty_module(self):
        source = pathlib.Path(__file__).with_name("faulty_token.c")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", self.at / "faulty.so", source, "-ldl"], check=True)
        return self.at / "faulty.so"

    def files(self):
        """The content of every file but SoftHSM's and the locks."""
        return {path: path.read_bytes() for path in self.at.rglob("*")
                if path.is_file() and path.name != "lock" and self.at / "tokens" not in path.parents}


def init(uri, out="auth"):
    return ["authority", "init", "--label", "l", "--out", out, "--key", uri]


ENABLE = ["authority", "enable", "event-rate-200", "--authority", "auth", "--out", "order"]


class Commands(Tokens):
    def test_a_generated_key_cannot_be_extracted(self):
        made = self.ok(*init(self.uri(pin=False)), "--passphrase-file", "pin")
        self.assertEqual(made.err, "")
        with session() as call:
            key, found = Long(), Long()
            call("C_FindObjectsInit", *template({CLASS: bytes(Long(3)), LABEL: b"k", NEVER_EXTRACTABLE: YES}))
            call("C_FindObjects", ctypes.byref(key), Long(1), ctypes.byref(found))
            self.assertEqual(found.value, 1)
            self.assertEqual(call("C_GetAttributeValue", key, *template({VALUE: bytes(64)})), 0x11)  # it is sensitive
        self.fails(1, "needs a PIN", *ENABLE)
        self.secret("wrong", "not-the-pin\n")
        self.fails(1, "the PIN does not open", *ENABLE, "--passphrase-file", "wrong")
        self.ok(*ENABLE, "--passphrase-file", "-", input=PIN + "\n")
        self.assertEqual([path.name for path, content in self.files().items() if PIN.encode() in content], ["pin"])

    def test_every_command(self):
        made = self.json(*init(self.uri()))
        self.assertEqual((made["key_uri"], made["sealed"]), (self.uri(), False))
        authority = ["--authority", "auth"]
        for name in ("n1", "n2"):
            self.node(name)
            self.admit(name, "--dir", name, "--role", "keymaster")
        self.admit("n2", "--request", self.node("heir")["request"], "--replace", "replaced", "--out", "bundle")
        self.ok("node", "install", "--dir", "heir", "bundle")
        self.ok("authority", "renew", "--all", *authority, "--out", "renewals")
        self.ok("authority", "invite", *authority, "--introduce", "127.0.0.1:1", "--keymaster", "n1", "--out", "line")
        invitation = self.json("authority", "invitations", *authority)["invitations"][0]["id"]
        self.ok("authority", "close", invitation, "--keep-none", *authority, "--out", "closed")
        self.ok("authority", "start-views", "n1", *authority, "--out", "era")
        self.ok("authority", "force-leave", "n2", "--generation", "1", *authority, "--out", "left")
        self.ok("authority", "revoke", "n2", "--reason", "test", *authority, "--out", "revoked")
        self.ok(*ENABLE)
        for file in ("replaced", "left", "revoked", "order"):
            self.ok("decode", file)

        self.assertIn("stays in its token", self.ok("authority", "backup", *authority, "--out", "backup").out)
        self.ok("authority", "restore", "--from", "backup", "--out", "restored")
        self.ok("authority", "init", "--from", "auth", "--label", "other", "--out", "other", "--passphrase-file", "pin")
        for copy in ("restored", "other"):
            self.assertEqual(self.json("authority", "show", "--authority", copy)["key"], made["key"])
            self.node(copy + "-node")
            self.admit("n3", "--dir", copy + "-node", authority=copy)

    def test_standbys(self):
        self.ok(*init(self.uri()))
        self.make_token("second")
        endorse = ["authority", "endorse", "--authority", "auth", "--out"]
        self.fails(1, "already an authority", *endorse, "same", "--out-key", self.uri())
        for name, more in (("file", []), ("beside", ["--out-key", self.uri("token=first;object=standby")]),
                           ("apart", ["--out-key", self.uri("token=second;id=%01")])):
            self.assertEqual("key_uri" in self.json(*endorse, name, *more), bool(more))
            self.assertTrue(self.json(*endorse, name, *more)["refreshed"])
            self.node(name + "-node")
            self.admit("n1", "--dir", name + "-node", authority=name)
        self.fails(1, "keeps its key", *endorse, "apart", "--out-key", self.uri())
        self.assertFalse(self.json(*init(self.uri()))["created"])

    def test_keys_of_other_tools(self):
        generate({ID: b"\1", LABEL: b"public"}, {ID: b"\1", LABEL: b"card", ALWAYS_AUTHENTICATE: YES})
        self.assertIn("already holds", self.ok(*init(self.uri("object=card;type=private"))).err)
        self.ok(*ENABLE)
        generate({LABEL: b"loose"}, {LABEL: b"loose", EXTRACTABLE: YES})
        self.assertIn("can be extracted", self.ok(*init(self.uri("object=loose"), "loose")).err)
        for label, curve in (("p256", P256), ("ed448", ED448)):
            generate({LABEL: label.encode()}, {LABEL: label.encode()}, curve)
            self.fails(1, "not an Ed25519 key", *init(self.uri("object=" + label), "refused"))
        generate({LABEL: b"one"}, {LABEL: b"two"})
        self.fails(1, "without a private key", *init(self.uri("object=one"), "refused"))
        self.fails(1, "exactly one public key", *init(self.uri("object=two"), "refused"))
        generate({LABEL: b"two"}, {LABEL: b"one"})
        self.fails(1, "invalid signature", *init(self.uri("object=one"), "refused"))
        self.assertEqual(list((self.at / "refused").iterdir()), [])

    def test_a_token_that_wants_the_name_of_the_curve(self):
        self.ok(*init(self.uri(module=self.faulty_module())), env={**os.environ, "CURVE_BY_NAME": "1"})
        self.ok(*ENABLE)

    def test_a_new_key_must_sign_its_longest_message(self):
        module = self.faulty_module()
        small, large = ({**os.environ, "MESSAGE_MAX": size} for size in ("256", "1024"))
        keygen = ["root", "keygen", "--out", "root.pub", "--key", self.uri("object=root", module)]
        self.fails(1, "signs short messages", *keygen, env=small)
        self.ok(*keygen, env=large)
        self.fails(1, "signs short messages", *init(self.uri(module=module)), env=large)
        self.ok(*init(self.uri(module=module)))

    def test_no_key_is_both_a_root_key_and_an_authority(self):
        endorse = ["authority", "endorse", "--authority", "auth", "--out", "standby", "--out-key"]
        root, standby = self.uri("object=root"), self.uri("object=standby")
        self.ok(*init(self.uri()))
        self.ok("root", "keygen", "--key", root, "--out", "root.pub")
        self.assertFalse(self.json("root", "keygen", "--key", root, "--out", "root.pub")["created"])
        self.fails(1, "has the role root", *endorse, root)
        self.fails(1, "has the role root", *init(root, "other"))
        # A card that stores no data objects does not know the role, but the authority knows its root.
        card, no_data = self.uri("object=card", self.faulty_module()), {**os.environ, "NO_DATA": "1"}
        self.ok("root", "keygen", "--key", card, "--out", "card.pub", env=no_data)
        self.ok("authority", "root", "--threshold", "1", "card.pub", "--authority", "auth", "--out", "order")
        self.fails(1, "a root key cannot be an authority's key", *endorse, card, env=no_data)
        self.ok(*endorse, standby)
        for uri in (self.uri(), standby):
            self.fails(1, "has the role authority", "root", "keygen", "--key", uri, "--out", "refused.pub")

    def test_wrong_uris(self):
        self.make_token("second")
        for code, says, uri in [(2, "PKCS#11 URI, such as", "key.pem"),
                                (2, "pin-source", self.uri(pin=False) + "&pin-value=" + PIN),
                                (2, "in quotes", self.uri("token=first")),
                                (2, "unknown attribute", self.uri("tokn=first;object=k")),
                                (2, "%20", self.uri("token=first;object=my key")),
                                (2, "absolute path", self.uri(pin=False) + "&pin-source=pin"),
                                (1, "cannot load", self.uri(module=self.at / "absent.so")),
                                (1, "no token matches", self.uri("token=third;object=k")),
                                (1, "2 tokens match", self.uri("object=k"))]:
            with self.subTest(uri):
                self.assertNotIn(PIN, self.fails(code, says, *init(uri)).err)
        self.fails(2, "--key excludes", *init(self.uri()), "--from", "other")
        self.ok(*init(self.uri()))

    def test_a_missing_or_another_token(self):
        self.ok(*init(self.uri()))
        (self.at / "tokens").rename(self.at / "removed")
        (self.at / "tokens").mkdir()
        self.fails(1, "no token matches", *ENABLE)
        self.ok("authority", "show", "--authority", "auth")
        self.ok("authority", "backup", "--authority", "auth", "--out", "backup")
        self.make_token("first")
        self.fails(1, "has no private key", *ENABLE)
        self.ok(*init(self.uri(), "stranger"))
        self.fails(1, "holds another key", *ENABLE)
        self.assertFalse((self.at / "order").exists())

    def test_a_fault_writes_nothing(self):
        self.ok(*init(self.uri(module=self.faulty_module())))
        for name in ("n1", "n2"):
            self.node(name)
            self.admit(name, "--dir", name, "--role", "keymaster")
        before = self.files()
        for fault, says in (("REMOVED_AT", "cannot sign with"), ("WRONG_AT", "invalid signature")):
            for number, words in ((0, ["revoke", "n2", "--reason", "test"]), (0, ["endorse"]), (1, ["renew", "--all"]),
                                  (1, ["start-views", "n1"])):
                with self.subTest(fault=fault, words=words):
                    self.fails(1, says, "authority", *words, "--authority", "auth", "--out", words[0],
                               env={**os.environ, fault: str(number)})
                    self.assertEqual(self.files(), before)

    def test_only_a_uri_needs_p11_kit(self):
        (self.at / "libp11-kit.so.0").touch()
        with mock.patch.dict(os.environ, LD_LIBRARY_PATH=str(self.at)):
            self.fails(1, "install the package libp11-kit0", *init(self.uri()))
            self.authority()
            self.ok(*ENABLE)

    def test_a_cluster(self):
        place = Place(cli_offline.PROGRAM)
        self.addCleanup(place.close)
        authority = ["--authority", place.path("authority")]
        first = ["init", "--dir", place.path("n1"), "--name", "n1", *authority, "--key"]
        for _ in range(2):
            self.ok(*first, self.uri())
        self.fails(1, "keeps its key", *first, self.uri("token=first;object=other"))
        place.node("n2")
        (self.at / "n1.toml").write_text("[bootstrap]\nepoch_interval_min = '1s'\n")
        with mock.patch.dict(os.environ, LD_DEBUG="files"):
            place.start("n1", bootstrap=True, more=["--config", self.at / "n1.toml"])
        wait(lambda: place.ask("n1", "status"), 30)
        place.start("n2", join=["n1"])
        wait(lambda: place.all_alive(["n1", "n2"]), 30)
        self.ok("evict", "n2", "--reason", "test", *authority, "--dir", place.path("n1"))
        self.assertEqual(place.states("n1")["n2"]["state"], "evicted")
        self.assertIn("file=libc.so", place.log("n1"))
        self.assertNotIn("libp11-kit", place.log("n1"))


if __name__ == "__main__":
    if not shutil.which("softhsm2-util") or not os.path.exists(MODULE):
        print("skipped: SoftHSM is not installed; run `scripts/prepare --with-softhsm`")
        sys.exit(77)
    cli_offline.PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
