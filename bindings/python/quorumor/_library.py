"""Declares quorumor/quorumor.h for ctypes, and turns its statuses into exceptions."""
import contextlib
import ctypes
import math
import os
from collections.abc import Iterable
from ctypes import POINTER, c_bool, c_char_p, c_int, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from pathlib import Path
from typing import Any

from ._error_code import ErrorCode

TIMEOUT = 3
NOTICE, EVENT, MESSAGE, QUERY, STATE, VIEW, LOG, OVERFLOW = (1 << bit for bit in range(8))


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
MEMBERS = struct(*pointers(struct(("id name zone state path", c_char_p), ("endpoints", TEXTS), ("tags", PAIRS),
                                  ("generation incarnation", c_uint64), ("self failed superseded", c_bool))))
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
                             ("signers member_roles", TEXTS), ("member_zone", c_char_p)))),
    ("state", POINTER(ONE_STATE)),
    ("view", POINTER(ONE_VIEW)),
    ("log", POINTER(struct(("time_ms", c_int64), ("level kind member message", c_char_p)))),
    ("dropped", c_uint64))

# The parameters of each function. `p` is a handle, a struct or a place for a result; `s` is a text or bytes.
_TYPES = {"p": c_void_p, "s": c_char_p, "z": c_size_t, "u": c_uint32, "i": c_int, "b": c_bool}
_WITH_STATUS = {
    "options_create": "p", "options_set": "pss", "options_set_tag": "pss", "options_accept_pool": "psssz",
    "options_receive": "pu", "start": "pp", "join": "ps", "renew": "p", "leave": "pu", "descriptor": "pp",
    "next": "pip", "reply": "pszb", "get_members": "pp", "get_endpoints": "pp", "get_stats": "pp", "set_tags": "ppz",
    "broadcast": "psszus", "propose": "psszus", "send": "pssszu", "query": "psszupbp", "change_state": "ppz",
    "get_states": "psp", "get_view": "pp", "get_leader": "pssp", "get_owners": "pszzssp", "get_quorum": "pp",
    "get_keys": "pp", "rotate_key": "pup", "ask_lease": "pssp", "release_lease": "pss", "scope_begin": "p",
    "options_set_pool_root": "pss", "get_term": "pp", "succeed": "psz", "options_allow": "pssz", "wait_joined": "pu"}
_WITH_BOOL = {"holds_lease": "pssu"}
_WITHOUT_RESULT = {"free": "p", "options_destroy": "p", "close": "p", "destroy": "p", "scope_cancel": "p",
                   "scope_end": "p"}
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
        raise _last_error(status)


def _last_error(status: int) -> Exception:
    kinds: dict[int, type[Exception]] = {1: UsageError, 4: ClosedError, 5: ForkedError, 6: MemoryError}
    error = kinds.get(status, Error)(decode(c.quorumor_last_error()))
    if isinstance(error, Error):
        with contextlib.suppress(ValueError):  # a newer C library may have more codes
            error.code = ErrorCode(decode(c.quorumor_error_code_name(c.quorumor_last_error_code())))
    return error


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
