"""Makes a Python program a member of a quorumor cluster.

    with quorumor.Node(quorumor.Options("web-1", bind=["192.0.2.7:7947"], join=["192.0.2.1:7947"])) as node:
        for item in node:
            print(item)

AsyncNode offers the same for asyncio. Times are in seconds. Everything that other members send is untrusted input.
"""
from ._async_node import AsyncNode
from ._call_status import CallStatus
from ._error_code import ErrorCode
from ._library import CallError, ClosedError, Error, ForkedError, UsageError, library_version
from ._node import Node
from ._notice_kind import NoticeKind
from ._options import AcceptedPool, Allow, Options
from ._values import (Answer, Answers, Call, Event, Item, Keys, Lease, Member, Message, NearMember, Notice, Overflow,
                      Query, Quorum, RoundTrip, State, StateUpdate, Term, View, ViewMember)

__version__ = "0.8.0"
__all__ = ["AcceptedPool", "Allow", "Answer", "Answers", "AsyncNode", "Call", "CallError", "CallStatus", "ClosedError",
           "Error", "ErrorCode", "Event", "ForkedError", "Item", "Keys", "Lease", "Member", "Message", "NearMember",
           "Node", "Notice", "NoticeKind", "Options", "Overflow", "Query", "Quorum", "RoundTrip", "State",
           "StateUpdate", "Term", "UsageError", "View", "ViewMember", "library_version"]
