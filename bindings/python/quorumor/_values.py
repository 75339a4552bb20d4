"""What a node reports, and the conversion from the C structs. Times are seconds since 1970, as from time.time()."""
from __future__ import annotations

import ctypes
import functools
import operator
from dataclasses import dataclass, field
from typing import Any, Union

from . import _library as lib
from ._library import c, check, decode
from ._notice_kind import NoticeKind


@dataclass(frozen=True)
class Member:
    name: str
    id: str
    zone: str
    state: str  # alive, unconfirmed, suspect, unreachable, dead, left or evicted
    path: str  # direct, punched, relayed, tcp or none; empty for this node
    endpoints: list[str]
    tags: dict[str, str]
    generation: int
    incarnation: int
    is_self: bool
    failed: bool  # stop using this member; this needs no quorum, so `state` may still be alive
    superseded: bool = False  # another member holds this name
    # The authority has signed `name`, `zone` and these roles. A member chooses its own `tags`, so do not trust them.
    roles: list[str] = field(default_factory=list)
    checks: dict[str, bool] = field(default_factory=dict)  # its own report of its health checks: True if one passes


@dataclass(frozen=True)
class RoundTrip:
    """The time for a datagram to go from one member to another and back."""
    time: float  # seconds
    measured: bool  # by this node's own probes; otherwise it is estimated from network coordinates


@dataclass(frozen=True)
class NearMember:
    member: Member
    round_trip: RoundTrip | None  # None: no figure yet


@dataclass(frozen=True)
class Notice:
    """A change or a problem."""
    kind: NoticeKind
    member: str
    id: str
    reason: str
    endpoint: str
    cause: str
    accusers: list[str]
    time: float


@dataclass(frozen=True)
class _Signed:
    name: str
    payload: bytes
    member: str  # the sender
    id: str
    zone: str  # the only zone that gets it; empty: all
    origin_pool: str  # empty unless it comes from another cluster
    gateway: str
    signers: list[str]  # of an event that needed a quorum
    generation: int
    sequence: int
    sent: float  # by the sender's clock
    member_roles: list[str] = field(default_factory=list)  # from the sender's credential
    member_zone: str = ""


@dataclass(frozen=True)
class Event(_Signed):
    """An event from any member, including this node."""


@dataclass(frozen=True)
class Message(_Signed):
    """A message to this node alone."""


@dataclass(frozen=True)
class Query(_Signed):
    """A member's question. Reply on any thread. Only the first reply counts, and a dropped query fails."""
    is_call: bool = False  # it comes from `call`, and only to this node
    _item: Any = field(default=None, repr=False, compare=False)
    deadline: float | None = None  # of a call: when its caller stops waiting, as from time.time()

    def answer(self, payload: bytes | str) -> None:
        self._reply(lib.to_bytes(payload), False)

    def fail(self, payload: bytes | str = b"") -> None:
        self._reply(lib.to_bytes(payload), True)

    def decline(self) -> None:
        """Says that this node does not answer queries of this name."""
        self._reply(None, False)

    def _reply(self, payload: bytes | None, failed: bool) -> None:
        check(c.quorumor_reply(self._item.pointer, payload, len(payload or b""), failed))


@dataclass(frozen=True)
class Call(Query):
    """A call to this node, of any size.

    It counts against its caller's limits until you reply to it or drop it, or about 1 s after the caller has given up.
    """


@dataclass(frozen=True)
class Answer:
    member: str
    payload: bytes | None  # None: the member does not answer this query
    failed: bool
    truncated: bool
    pool: str


@dataclass(frozen=True)
class Answers:
    answers: list[Answer]
    missing: list[str]  # the members that did not answer in time


@dataclass(frozen=True)
class State:
    member: str
    id: str
    values: dict[str, bytes]


@dataclass(frozen=True)
class StateUpdate:
    member: str
    id: str
    changes: dict[str, bytes | None]  # None: the key is deleted


@dataclass(frozen=True)
class ViewMember:
    name: str
    id: str
    zone: str
    roles: list[str]
    is_self: bool
    voter: bool


@dataclass(frozen=True)
class View:
    """An agreed view, or some of its members."""
    token: int  # the fencing token, which rises with every view
    members: list[ViewMember]


@dataclass(frozen=True)
class Quorum:
    enabled: bool  # the cluster has agreed views
    in_touch: bool  # this node reaches a quorum of the voters
    voters: int
    voters_reachable: int
    voters_needed: int
    reason: str


@dataclass(frozen=True)
class Lease:
    """The result of `ask_lease`, true if it is held. No two honest members hold the lease of one scope at once."""
    held: bool
    until: float  # if held: when it ends, as from time.clock_gettime(time.CLOCK_BOOTTIME)
    token: int  # send it with each write: a process can be paused between its check and its write
    leader: str  # the name of the member that leads
    wait: float  # seconds; above 0 if this node leads, but its predecessor's lease may last this long
    reason: str  # why the lease is not held

    def __bool__(self) -> bool:
        return self.held


@dataclass(frozen=True)
class Keys:
    epoch: int
    retired_through: int
    alive: int
    holders: int  # live members that hold `epoch`
    laggards: list[str]
    keymaster: bool
    rotation_allowed_in: float  # seconds


@dataclass(frozen=True)
class Term:
    """The time in which one authority rules the cluster."""
    number: int
    authority: str  # its public key
    root: str  # the fingerprint of the root that this node obeys; empty: it has none


@dataclass(frozen=True)
class Overflow:
    """The program has received too slowly, and items were dropped here. Read members, states and the view again.

    Events, messages and calls are never dropped here.
    """
    dropped: int


Item = Union[Notice, Event, Message, Query, Call, StateUpdate, View, Overflow]


class Result:
    """Owns a result of the C library, and frees it when this object is collected."""

    _free: Any = tuple  # does nothing, in case the constructor is interrupted

    def __init__(self, struct: Any) -> None:
        self.pointer = ctypes.POINTER(struct)()
        self._free = functools.partial(c.quorumor_free, self.pointer)

    # This runs no Python code, because Python would ignore a KeyboardInterrupt that is raised in a finalizer.
    __del__ = property(operator.attrgetter("_free"))


def _elements(raw: Any) -> list[Any]:
    return [pointer.contents for pointer in raw.items[:raw.count]]


def _pairs(raw: Any) -> dict[str, Any]:
    return {decode(pair.key): ctypes.string_at(pair.value, pair.size) if pair.value else None
            for pair in raw.items[:raw.count]}


def to_texts(raw: Any) -> list[str]:
    return [decode(text) for text in raw.items[:raw.count]]


def _to_member(m: Any) -> Member:
    checks = dict.fromkeys(to_texts(m.checks_passing), True) | dict.fromkeys(to_texts(m.checks_failing), False)
    return Member(decode(m.name), decode(m.id), decode(m.zone), decode(m.state), decode(m.path), to_texts(m.endpoints),
                  {key: decode(value) for key, value in _pairs(m.tags).items()}, m.generation, m.incarnation, m.self,
                  m.failed, m.superseded, to_texts(m.roles), checks)


def to_members(raw: Any) -> list[Member]:
    return [_to_member(member) for member in _elements(raw)]


def to_round_trip(raw: Any) -> RoundTrip | None:
    return RoundTrip(raw.time_us / 1e6, raw.measured) if raw.known else None


def to_near_members(raw: Any) -> list[NearMember]:
    return [NearMember(_to_member(n.member.contents), to_round_trip(n.round_trip.contents)) for n in _elements(raw)]


def to_stats(raw: Any) -> dict[str, int]:
    return dict(zip(to_texts(raw.names), raw.values[:raw.names.count]))


def to_answers(raw: Any) -> Answers:
    return Answers([Answer(decode(a.member), ctypes.string_at(a.payload, a.size) if a.payload else None, a.failed,
                           a.truncated, decode(a.pool)) for a in _elements(raw)], to_texts(raw.missing))


def to_states(raw: Any) -> list[State]:
    return [State(decode(state.member), decode(state.id), _pairs(state.values)) for state in _elements(raw)]


def to_view(raw: Any) -> View:
    return View(raw.token, [ViewMember(decode(m.name), decode(m.id), decode(m.zone), to_texts(m.roles), m.self, m.voter)
                            for m in _elements(raw)])


def to_quorum(raw: Any) -> Quorum:
    return Quorum(raw.enabled, raw.in_touch, raw.voters, raw.voters_reachable, raw.voters_needed, decode(raw.reason))


def to_lease(raw: Any) -> Lease:
    return Lease(raw.held, raw.until_ms / 1000, raw.token, decode(raw.leader), raw.wait_ms / 1000, decode(raw.reason))


def to_keys(raw: Any) -> Keys:
    return Keys(raw.epoch, raw.retired_through, raw.alive, raw.holders, to_texts(raw.laggards), raw.keymaster,
                raw.rotation_allowed_in_ms / 1000)


def to_term(raw: Any) -> Term:
    return Term(raw.number, decode(raw.authority), decode(raw.root))


def to_item(result: Result) -> Item:
    """Requires: it is not a log entry."""
    raw = result.pointer.contents
    if raw.kind == lib.NOTICE:
        n = raw.notice.contents
        return Notice(NoticeKind(decode(n.kind)), decode(n.member), decode(n.id), decode(n.reason), decode(n.endpoint),
                      decode(n.cause), to_texts(n.accusers), n.time_ms / 1000)
    if raw.kind == lib.STATE:
        state = raw.state.contents
        return StateUpdate(decode(state.member), decode(state.id), _pairs(state.values))
    if raw.kind == lib.VIEW:
        return to_view(raw.view.contents)
    if raw.kind == lib.OVERFLOW:
        return Overflow(raw.dropped)
    e = raw.event.contents
    fields = (decode(e.name), ctypes.string_at(e.payload, e.size), decode(e.member), decode(e.id), decode(e.zone),
              decode(e.origin_pool), decode(e.gateway), to_texts(e.signers), e.generation, e.sequence, e.sent_ms / 1000,
              to_texts(e.member_roles), decode(e.member_zone))
    deadline = e.deadline_ms / 1000 if e.is_call else None
    if raw.kind == lib.QUERY:
        return Query(*fields, e.is_call, result, deadline)
    if raw.kind == lib.CALL:
        return Call(*fields, e.is_call, result, deadline)
    if raw.kind == lib.EVENT:
        return Event(*fields)
    return Message(*fields)
