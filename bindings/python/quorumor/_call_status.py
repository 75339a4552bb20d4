"""The ways in which a call can end without an answer."""
import enum


class CallStatus(str, enum.Enum):
    """Each status equals its name in the HTTP API, such as "not_sent"."""

    FAILED = "failed"  # the member's handler has failed
    REFUSED = "refused"  # an allow rule of the member forbids the call
    NO_HANDLER = "no_handler"  # nothing at the member takes a call of this name and size
    NOT_SENT = "not_sent"  # the call has not run, so it is safe to repeat
    MAY_HAVE_RUN = "may_have_run"  # a timeout or a closed connection came after the call was sent

    def __str__(self) -> str:
        return str(self.value)
