"""Types in docs/how-to/secrets.md."""
from pathlib import Path

from harness import ROOMY_LEASE_MS, Cluster
from typed_pages import Page, local_shell
from waiting import wait_for


def test_the_service_gets_its_secrets_and_no_command_shows_them(tmp_path: Path) -> None:
    for name in "tls.key", "password.txt", "new-password.txt":
        (tmp_path / name).write_text(f"content-of-{name}\n")
    with Cluster(1, lease_ms=ROOMY_LEASE_MS) as cluster, \
            Page("how-to/secrets.md", replaced={"/etc/shop": f"{tmp_path}/shop"}) as page:
        shell, log = local_shell(cluster.socket("n1"), tmp_path), "n1/resources/app.log"
        said = [page.type(shell, words) for words in ("install", "group create", "group online")]
        said += [page.type(shell, "resource logs", repeat=True), page.type(shell, "resource get")]
        assert "password: content-of-password.txt" in (cluster.dir / log).read_text()

        said.append(page.type(shell, "new-password.txt"))
        wait_for(lambda: "files: db tls.key\npassword: content-of-new-password.txt"
                 in (cluster.dir / log).read_text(), "the service has the new password")
        assert "content-of" not in "".join(said)
