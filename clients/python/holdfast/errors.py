"""The exceptions of the package."""

from typing import Any

from .codes import TEXTS, Code

# These say nothing about the call itself: another node, or the same one later, may carry it out.
TRANSIENT = frozenset({
    Code.ERROR_NOT_READY, Code.ERROR_CONNECTION_ABORTED, Code.ERROR_TIMEOUT,
    Code.RPC_S_INVALID_BINDING, Code.RPC_S_SERVER_UNAVAILABLE, Code.RPC_S_SERVER_TOO_BUSY,
    Code.RPC_S_CALL_FAILED, Code.RPC_S_CALL_FAILED_DNE, Code.EPT_S_NOT_REGISTERED,
    Code.ERROR_CLUSTER_NODE_NOT_READY, Code.ERROR_CLUSTER_NODE_SHUTTING_DOWN,
    Code.ERROR_CLUSTER_NO_QUORUM})
NAMES = {code.value: code.name for code in Code}


class Error(Exception):
    """A call has failed, with the `code` and `name` of Windows and a `message` for people.

    Programs read `reason`, a fixed word, and `subject`, the name that the error is about, or None.
    """

    def __init__(self, code: int, message: str = "", name: str = "", *, reason: str = "",
                 subject: str | None = None) -> None:
        self.code = int(code)
        self.message = message or TEXTS.get(code, "unknown error")
        self.name = name or NAMES.get(code, "unknown")
        self.reason = reason or self.name.removeprefix("ERROR_").lower().replace("_", "-")
        self.subject = subject
        super().__init__(self.code, self.message, self.name)

    def __str__(self) -> str:
        return f"{self.message} ({self.code} {self.name})"


class Unavailable(Error):
    """No node has served the call in time. Nothing was changed."""


class OutcomeUnknown(Error):
    """A change got no answer in time. It may have been made."""


class OperationFailed(Error):
    """An operation has not ended as it was asked to. `ended` is its group, resource or node."""

    ended: dict[str, Any]
    outcome: str = "failed"  # Or "cancelled", or "aborted".
