"""Groups for tests to run, and readers for the journals that their services write."""

from harness import IO_PENDING, wait_for

# A beat every 20 ms: time in ns, node, pid.
BEAT = 'while :; do echo "$(date +%s%N) $HOLDFAST_NODE $$" >>{path}; sleep 0.02; done'


def beats(path):
    lines = path.read_text().splitlines() if path.exists() else []
    # One that was cut short has fewer words.
    return [(int(w[0]), w[1], int(w[2])) for w in map(str.split, lines) if len(w) == 3]


def strays(all_beats, former):
    """Beats of the former owner after another node began."""
    began = next((t for t, n, _ in all_beats if n != former), None)
    return [t for t, n, _ in all_beats if n == former and began is not None and t > began]


def make_beating(client, journal):
    assert client.change("group.create", name="g") == 0
    assert client.change("resource.create", name="beat", group="g", type="process",
                         properties={"CommandLine": BEAT.format(path=journal)}) == 0
    assert client.change("group.online", name="g") == IO_PENDING
    client.wait_group("g", "Online")
    wait_for(lambda: beats(journal))


def journal_command(path):
    """A service that writes a line when it starts and one when it is told to stop."""
    return (f"echo start $$ >>{path}; trap 'echo stop $$ >>{path}; exit 0' TERM; "
            "while :; do sleep 1 & wait; done")


def make_service(client, group, journal):
    assert client.change("group.create", name=group) == 0
    assert client.change("resource.create", name=f"{group}-svc", group=group, type="process",
                         properties={"CommandLine": journal_command(journal)}) == 0
    assert client.change("group.online", name=group) == IO_PENDING
    client.wait_group(group, "Online")


def make_groups(client, *names):
    for name in names:
        assert client.change("group.create", name=name) == 0
        assert client.change("resource.create", name=f"{name}-r", group=name, type="dummy") == 0
        client.change("group.online", name=name)
        client.wait_group(name, "Online")
