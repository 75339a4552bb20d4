"""Declares quorumor/quorumor.h for ctypes, and turns its statuses into exceptions."""
from __future__ import annotations

import contextlib
import ctypes
import math
import os
from collections.abc import Iterable
from ctypes import POINTER, c_bool, c_char_p, c_int, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from pathlib import Path
from typing import Any

from ._call_status import CallStatus
from ._error_code import ErrorCode

TIMEOUT, CLOSED = 3, 4
NOTICE, EVENT, MESSAGE, QUERY, STATE, VIEW, LOG, OVERFLOW, CALL = (1 << bit for bit in range(9))


class Error(Exception):
    """An operation has failed. The message is one line that says what to do."""

    code = ErrorCode.FAILED


class UsageError(Error, ValueError):
    """An argument or an option can never work."""

    code = ErrorCode.INVALID


class ClosedError(Error):
    """The node is closed."""

    code = ErrorCode.CLOSED


class ForkedError(Error):
    """The node belongs to the parent of this process."""


class CallError(Error):
    """A call was not answered. `status` says whether it may have run."""

    status = CallStatus.MAY_HAVE_RUN
    payload = b""  # what a failed handler said


def struct(*groups: tuple[str, Any]) -> Any:
    """A ctypes structure. Each group has the names of consecutive fields, and their type."""
    fields = [(name, kind) for names, kind in groups for name in names.split()]
    return type("Struct", (ctypes.Structure,), {"_fields_": fields})


def pointers(element: Any) -> list[tuple[str, Any]]:
    return [("count", c_size_t), ("items", POINTER(POINTER(element)))]


TEXTS = struct(("count", c_size_t), ("items", POINTER(c_char_p)))
PAIR = struct(("key", c_char_p), ("value", POINTER(ctypes.c_char)), ("size", c_size_t))
PAIRS = struct(("count", c_size_t), ("items", POINTER(PAIR)))
FILTER = struct(("names", TEXTS), ("tags", PAIRS), ("zone", c_char_p))
RULE = struct(("on senders", c_char_p), ("signers", c_size_t))
MEMBER = struct(("id name zone state path", c_char_p), ("endpoints", TEXTS), ("tags", PAIRS),
                ("generation incarnation", c_uint64), ("self failed superseded", c_bool),
                ("roles checks_passing checks_failing", TEXTS))
MEMBERS = struct(*pointers(MEMBER))
ROUND_TRIP = struct(("time_us", c_uint64), ("known measured", c_bool))
NEAR_MEMBERS = struct(*pointers(struct(("member", POINTER(MEMBER)), ("round_trip", POINTER(ROUND_TRIP)))))
ANSWERS = struct(*pointers(struct(("member pool", c_char_p), ("payload", c_void_p), ("size", c_size_t),
                                  ("failed truncated", c_bool))), ("missing", TEXTS))
ONE_STATE = struct(("member id", c_char_p), ("values", PAIRS))
STATES = struct(*pointers(ONE_STATE))
ONE_VIEW = struct(("token", c_uint64),
                  *pointers(struct(("id name zone", c_char_p), ("roles", TEXTS), ("self voter", c_bool))))
QUORUM = struct(("reason", c_char_p), ("voters voters_reachable voters_needed", c_size_t), ("enabled in_touch", c_bool))
LEASE = struct(("leader reason", c_char_p), ("token until_ms wait_ms", c_uint64), ("held", c_bool))
KEYS = struct(("epoch retired_through rotation_allowed_in_ms", c_uint64), ("alive holders", c_size_t),
              ("laggards", TEXTS), ("keymaster", c_bool))
TERM = struct(("authority root", c_char_p), ("number", c_uint32))
STATS = struct(("names", TEXTS), ("values", POINTER(c_uint64)))
ITEM = struct(
    ("kind", c_uint32),
    ("notice", POINTER(struct(("time_ms", c_int64), ("kind member id reason endpoint cause", c_char_p),
                              ("accusers", TEXTS)))),
    ("event", POINTER(struct(("sent_ms", c_int64), ("name member id zone origin_pool gateway", c_char_p),
                             ("payload", c_void_p), ("size", c_size_t), ("generation sequence", c_uint64),
                             ("signers member_roles", TEXTS), ("member_zone", c_char_p), ("is_call", c_bool),
                             ("deadline_ms", c_int64)))),
    ("state", POINTER(ONE_STATE)),
    ("view", POINTER(ONE_VIEW)),
    ("log", POINTER(struct(("time_ms", c_int64), ("level kind member message", c_char_p)))),
    ("dropped", c_uint64))
CALL_RESULT = struct(("status code", c_int), ("reason status_name", c_char_p), ("payload", c_void_p),
                     ("size", c_size_t))
OUTCOME = struct(("operation", c_uint64), ("context", c_void_p), ("status code", c_int), ("error", c_char_p),
                 ("call", POINTER(CALL_RESULT)), ("answers", POINTER(ANSWERS)), ("lease", POINTER(LEASE)),
                 ("epoch", c_uint64))

# The parameters of each function. `p` is a handle, a struct or a place for a result; `s` is a text or bytes.
_TYPES = {"p": c_void_p, "s": c_char_p, "z": c_size_t, "u": c_uint32, "q": c_uint64, "i": c_int, "b": c_bool}
_WITH_STATUS = {
    "options_create": "p", "options_set": "pss", "options_set_tag": "pss", "options_accept_pool": "psssz",
    "options_set_pool_root": "pss", "options_allow": "pssz", "options_receive": "pu", "scope_begin": "p", "start": "pp",
    "options_expire_calls": "p", "next_unconfirmed": "pip", "confirm": "pp",
    "join": "ps", "descriptor": "pp", "reply": "pszb", "set_tags": "ppz", "set_allow": "ppz",
    "broadcast": "psszus", "propose": "psszus", "release_lease": "pss",
    "get_members": "pp", "get_endpoints": "pp", "get_stats": "pp", "get_round_trip": "pssp", "get_nearest": "psp",
    "get_states": "psp", "get_view": "pp", "get_leader": "pssp", "get_owners": "pszzssp", "get_quorum": "pp",
    "get_keys": "pp", "get_term": "pp", "next_outcome": "pqip", "outcome_descriptor": "pp",
    "begin_call": "pssszuppp", "begin_send": "pssszuppp", "begin_query": "psszupbppp", "begin_change_state": "ppzppp",
    "begin_ask_lease": "pssppp", "begin_rotate_key": "puppp", "begin_succeed": "pszppp", "begin_renew": "pppp",
    "begin_wait_joined": "puppp", "begin_leave": "puppp"}
_WITH_BOOL = {"holds_lease": "pssu"}
_WITHOUT_RESULT = {"free": "p", "options_destroy": "p", "close": "p", "destroy": "p", "scope_cancel": "p",
                   "scope_end": "p", "cancel": "pq"}
_WITH_TEXT = {"version": "", "last_error": "", "error_code_name": "i"}
_WITH_CODE = {"last_error_code": ""}


def _load() -> ctypes.CDLL:
    name = "libquorumor-c.so.0"
    bundled = Path(__file__).with_name(name)
    try:
        library = ctypes.CDLL(os.environ.get("QUORUMOR_LIBRARY") or (str(bundled) if bundled.exists() else name))
    except OSError as error:
        raise ImportError(f"{error}; install the package libquorumor-c0, which quorumor's scripts/package builds, "
                          f"or set QUORUMOR_LIBRARY to {name}") from None
    for functions, returned in ((_WITH_STATUS, c_int), (_WITH_BOOL, c_bool), (_WITHOUT_RESULT, None),
                                (_WITH_TEXT, c_char_p), (_WITH_CODE, c_int)):
        for function, letters in functions.items():
            try:
                declared = getattr(library, "quorumor_" + function)
            except AttributeError as error:
                raise ImportError(f"{error}; the C library is older than this package, so upgrade it") from None
            declared.argtypes = [_TYPES[letter] for letter in letters]
            declared.restype = returned
    return library


c = _load()


def library_version() -> str:
    """The version of the loaded C library."""
    return decode(c.quorumor_version())


def check(status: int) -> None:
    """Call it on the thread that got the status."""
    if status != 0:
        raise to_error(status, c.quorumor_last_error_code(), c.quorumor_last_error())


def to_error(status: int, code: int, text: bytes) -> Exception:
    kinds: dict[int, type[Exception]] = {1: UsageError, CLOSED: ClosedError, 5: ForkedError, 6: MemoryError}
    error = kinds.get(status, Error)(decode(text))
    if isinstance(error, Error):
        error.code = to_code(code)
    return error


def to_code(code: int) -> ErrorCode:
    with contextlib.suppress(ValueError):  # a newer C library may have more codes
        return ErrorCode(decode(c.quorumor_error_code_name(code)))
    return ErrorCode.FAILED


def decode(text: bytes) -> str:
    return text.decode(errors="replace")


def encode(text: str) -> bytes:
    if not isinstance(text, str):
        raise TypeError(f"expected str, not {type(text).__name__}")
    if "\0" in text:
        raise UsageError(f"{text[:64]!r} contains a NUL character; remove it")
    return text.encode(errors="surrogateescape")


def encode_optional(text: str | None) -> bytes | None:
    return None if text is None else encode(text)


def to_bytes(data: bytes | str) -> bytes:
    if isinstance(data, str):
        return data.encode()
    return data if type(data) is bytes else bytes(memoryview(data))  # bytes(5) would be five zeros


def several(texts: Iterable[str] | str) -> list[str]:
    """A single text counts as a list of one, and not as its characters."""
    return [texts] if isinstance(texts, str) else list(texts)


def milliseconds(seconds: float) -> int:
    """ctypes would silently wrap a number that does not fit."""
    if not 0 <= seconds <= 3600:
        raise UsageError(f"{seconds} seconds is out of range; give 0 to 3600")
    return math.ceil(seconds * 1000)


def count(number: int) -> int:
    if not 0 <= number < 1 << 32:
        raise UsageError(f"{number} is out of range; give 0 to {(1 << 32) - 1}")
    return number


def pair_array(pairs: Iterable[tuple[str, bytes | str | None]]) -> Any:
    """The array keeps the keys and values alive."""
    values = [(encode(key), None if value is None else to_bytes(value)) for key, value in pairs]
    array = (PAIR * len(values))()
    for entry, (key, value) in zip(array, values):
        entry.key = key
        if value is not None:
            entry.value, entry.size = ctypes.create_string_buffer(value), len(value)
    return array
