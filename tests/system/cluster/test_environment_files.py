"""The operator learns of a doubtful environment file, and no running service fails for it."""

from harness import ROOMY_LEASE_MS, Cluster, wait_for


def start(c, name, path):
    c.cli("n1", "group", "create", name)
    c.cli("n1", "resource", "create", f"{name}/{name}", "--type", "process",
          "CommandLine=exec sleep 1000", "ReadyCommand=true", f"EnvironmentFiles={path}",
          f"CheckCommand=touch {path}.checked", "IsAlivePollInterval=100", "RestartAction=none")
    done = c.cli("n1", "group", "online", name, "--wait")
    return done.stdout + done.stderr


def test_a_doubtful_file_is_a_warning(tmp_path):
    ambiguous, edited = tmp_path / "ambiguous", tmp_path / "edited"
    ambiguous.write_text("A=1\nPORT=5432 # primary\n")
    edited.write_text("A=1\n")
    with Cluster(1, lease_ms=ROOMY_LEASE_MS) as c:
        assert f"{ambiguous}, line 2: the #" in start(c, "db", ambiguous)
        assert "environment file" not in start(c, "web", edited)

        edited.write_text('A="half typed\n')
        wait_for(lambda: "a quote is not closed" in c.cli("n1", "cluster", "status").stdout)
        checked = tmp_path / "edited.checked"
        checked.unlink(missing_ok=True)
        wait_for(checked.exists)
        assert c.json("n1", "resource", "show", "web")["state"] == "Online"
