"""The options of a node, and their form for the C library."""
from __future__ import annotations

import contextlib
import ctypes
import dataclasses
import logging
import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal

from . import _library as lib
from ._library import c, check, encode

LOG_LEVELS = {"debug": logging.DEBUG, "info": logging.INFO, "warning": logging.WARNING, "error": logging.ERROR}


@dataclass(frozen=True)
class AcceptedPool:
    """Another cluster whose forwarded events and queries a node accepts. See `quorumor authority show`."""
    name: str
    authority: str
    label: str
    liars: int = 1
    root: str = ""  # the fingerprint of its root: the node then follows it to a new authority


@dataclass(frozen=True)
class Allow:
    """Which members may send what to this node, as an [[allow]] table of an agent."""
    on: Sequence[str]  # such as "user:deploy"
    senders: Sequence[str]  # the table's `from`, such as "role:ops"; empty: nobody
    signers: int = 1


@dataclass(frozen=True)
class Options:
    """How a node starts. Addresses are HOST[:PORT] as for an agent, and port 0 in `bind` picks a free port."""
    directory: str | os.PathLike[str] = ""
    if sys.version_info >= (3, 10):
        _: dataclasses.KW_ONLY
    bind: Sequence[str] = ()  # empty: all addresses
    advertise: str | None = None
    join: Sequence[str] = ()
    bootstrap: bool = False  # start a new cluster; needs the role keymaster
    views: bool = False  # with `bootstrap`: the members agree on views
    preset: Literal["lan", "wan", "local"] = "lan"
    settings: Mapping[str, str | int] = field(default_factory=dict)  # {"probe_interval": "500ms"}
    tags: Mapping[str, str] = field(default_factory=dict)
    passphrase_file: str | os.PathLike[str] = ""
    quorum_events: Sequence[str] = ()
    refused_events: Sequence[str] = ()
    accepted_pools: Sequence[AcceptedPool] = ()
    admin_socket: bool = False  # commands such as `quorumor members` work on this node
    queries: bool = False  # receive Query items; otherwise the node declines queries
    logger: logging.Logger | None = None  # gets the node's log while the program receives items
    voters: bool = False  # with `bootstrap` and `views`: only members with the role "voter" vote
    invitation: str | os.PathLike[str] = ""  # from `quorumor authority invite`; used while there is no credential
    name: str = ""  # under which the invitation admits this node; empty: the host name
    invitation_timeout: float = 60  # how long the start waits for admission
    root: str = ""  # the fingerprint of the root that may replace the authority; empty: the one that it names
    allow: Sequence[Allow] = ()  # the first whose `on` matches decides
    test_cluster: str = ""  # in place of `directory`: this process's nodes with the same text form a throw-away cluster
    calls: bool = False  # receive Call items; otherwise calls of at most 512 bytes count as queries
    ignore_messages: bool = False  # acknowledge and discard messages; otherwise their senders wait for `receive`


def c_rule(rule: Allow) -> tuple[bytes, bytes, int]:
    return encode(",".join(lib.several(rule.on))), encode(",".join(lib.several(rule.senders))), lib.count(rule.signers)


def _named_values(options: Options) -> Iterator[tuple[str, str]]:
    yield "directory", os.fspath(options.directory)
    yield "passphrase_file", os.fspath(options.passphrase_file)
    yield "invitation", os.fspath(options.invitation)
    yield "name", options.name
    yield "test_cluster", options.test_cluster
    yield "root", options.root
    yield "invitation_timeout", f"{lib.milliseconds(options.invitation_timeout)}ms"
    for name in ("bind", "join", "quorum_events", "refused_events"):
        yield from ((name, value) for value in lib.several(getattr(options, name)))
    for name in ("bootstrap", "views", "voters", "preset", "admin_socket"):
        yield name, str(getattr(options, name))
    if options.advertise is not None:
        yield "advertise", options.advertise
    if options.logger is not None:
        least = options.logger.getEffectiveLevel()
        yield "log_level", next((name for name, level in LOG_LEVELS.items() if level >= least), "error")
    yield from ((name, str(value)) for name, value in options.settings.items())


@contextlib.contextmanager
def c_options(options: Options) -> Iterator[ctypes.c_void_p]:
    handle = ctypes.c_void_p()
    check(c.quorumor_options_create(ctypes.byref(handle)))
    try:
        for name, value in _named_values(options):
            check(c.quorumor_options_set(handle, encode(name), encode(value)))
        for key, value in options.tags.items():
            check(c.quorumor_options_set_tag(handle, encode(key), encode(value)))
        for pool in options.accepted_pools:
            check(c.quorumor_options_accept_pool(handle, encode(pool.name), encode(pool.authority), encode(pool.label),
                                                 lib.count(pool.liars)))
            check(c.quorumor_options_set_pool_root(handle, encode(pool.name), encode(pool.root)))
        for rule in options.allow:
            check(c.quorumor_options_allow(handle, *c_rule(rule)))
        kinds = lib.NOTICE | lib.EVENT | lib.STATE | lib.VIEW
        kinds |= (0 if options.ignore_messages else lib.MESSAGE) | (lib.CALL if options.calls else 0)
        kinds |= (lib.QUERY if options.queries else 0) | (lib.LOG if options.logger else 0)
        check(c.quorumor_options_receive(handle, kinds))
        check(c.quorumor_options_expire_calls(handle))
        yield handle
    finally:
        c.quorumor_options_destroy(handle)
