"""The kinds of notices. quorumor/notices.h explains each one."""
import enum


class NoticeKind(str, enum.Enum):
    """Each kind is also its string: it compares, hashes and prints as "failed" does."""
    ALIVE = "alive"
    SUSPECT = "suspect"
    UNREACHABLE = "unreachable"
    DEAD = "dead"
    LEFT = "left"
    EVICTED = "evicted"
    FAILED = "failed"
    RECOVERED = "recovered"
    FORGOTTEN = "forgotten"
    CLONED = "cloned"
    UPDATED = "updated"
    CHECKS = "checks"
    JOINED = "joined"
    JOIN_FAILED = "join_failed"
    JOIN_REFUSED = "join_refused"
    SEED_REFUSED = "seed_refused"
    PEER_REFUSED = "peer_refused"
    REFUTED = "refuted"
    RENEWED = "renewed"
    EPOCH_BEGAN = "epoch_began"
    EPOCH_RETIRED = "epoch_retired"
    ECLIPSED = "eclipsed"
    UNDELIVERABLE = "undeliverable"
    AUTHORITY_ENDORSED = "authority_endorsed"
    FOREIGN_CHAIN = "foreign_chain"
    CHAIN_ADOPTED = "chain_adopted"
    ADDRESS_CONFLICT = "address_conflict"
    CLOCK_WARNING = "clock_warning"
    CLONE_ALARM = "clone_alarm"
    REVOKED = "revoked"
    LEAVE_DONE = "leave_done"
    VIEW_ALARM = "view_alarm"
    ADMISSION = "admission"
    ADMISSION_REFUSED = "admission_refused"
    ADMISSION_ALARM = "admission_alarm"
    TERM = "term"
    TERM_ALARM = "term_alarm"
    POOL_TERM = "pool_term"
    POOL_ALARM = "pool_alarm"
    NOTE = "note"
    ERROR = "error"
    STOPPED = "stopped"
    ACCESS_REFUSED = "access_refused"
    SIGNERS_AWAITED = "signers_awaited"
    ROTATION_OVERDUE = "rotation_overdue"
    MISSED = "missed"

    def __str__(self) -> str:
        return str.__str__(self)

    @classmethod
    def _missing_(cls, value: object) -> "NoticeKind | None":
        """A newer C library may report kinds that are not listed here."""
        if not isinstance(value, str):
            return None
        unlisted = str.__new__(cls, value)
        unlisted._name_, unlisted._value_ = value.upper(), value
        return unlisted
