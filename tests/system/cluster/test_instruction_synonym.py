"""The instruction "Virtual Machine Configuration" is another name for "Virtual Machine"."""

from harness import ROOMY_LEASE_MS, Cluster

NAME, SYNONYM = "Virtual Machine", "Virtual Machine Configuration"


def is_in_raft_log(c: Cluster, name: str) -> bool:
    encoded = f"{name}\0".encode("utf-16-le")
    return any(encoded in path.read_bytes() for path in (c.dir / "n1").rglob("open-*"))


def test_the_synonym_is_checked_and_replaced_by_the_called_node() -> None:
    with Cluster(1, lease_ms=ROOMY_LEASE_MS) as c:
        def offline(*instructions: str) -> tuple[bool, str]:
            options = [word for one in instructions for word in ("--set", one)]
            done = c.cli("n1", "group", "offline", "g", *options, check=False)
            return done.returncode == 0, done.stderr

        c.cli("n1", "group", "create", "g")
        c.cli("n1", "resource", "create", "g/guest", "--type", "vm", "Domain=guest")

        assert offline(f"{SYNONYM}=shut-down") == (True, "")
        # The nodes and monitors read the instruction from the log, and know only one name.
        assert is_in_raft_log(c, NAME) and not is_in_raft_log(c, SYNONYM)
        accepted, said = offline(f"{SYNONYM}:sz=shut-down")
        assert not accepted and "must be a DWORD" in said

        assert offline(f"{SYNONYM}=shut-down", f"{NAME}=shut-down") == (True, "")
        accepted, said = offline(f"{SYNONYM}:sz=shut-down", "vm=turn-off")
        assert accepted and f'"{SYNONYM}" is ignored: "vm" has another value' in said
