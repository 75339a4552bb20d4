"""The kinds of errors. quorumor/error_code.h explains each one."""
import enum


class ErrorCode(str, enum.Enum):
    """Each code equals its name in the HTTP API, such as "not_joined"."""

    FAILED = "failed"
    INVALID = "invalid"
    NOT_FOUND = "not_found"
    NOT_JOINED = "not_joined"
    CLOSED = "closed"
    REVOKED = "revoked"
    REFUSED = "refused"
    UNSUPPORTED = "unsupported"
    BUSY = "busy"
    UNAVAILABLE = "unavailable"
    TIMED_OUT = "timed_out"
    INTERRUPTED = "interrupted"
    DISK = "disk"
    CANCELLED = "cancelled"

    def __str__(self) -> str:
        return str(self.value)
