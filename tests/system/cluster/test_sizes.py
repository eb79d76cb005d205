"""What holds at any size, on small clusters: lists in pages and pieces, limits told by name,
and tests/bench/bench-sizes, which builds the large one."""

import contextlib
import subprocess

import pytest

import harness
import machines
import optimized

GROUPS, EACH = 30, 5


@pytest.fixture(scope="module")
def cluster():
    with harness.Cluster(1) as made:
        with contextlib.closing(made.rpc("n1")) as rpc:
            for g in range(GROUPS):
                rpc.call("group.create", name=f"group-{g}")
                for r in range(EACH):
                    rpc.call("resource.create", name=f"res-{g}-{r}", group=f"group-{g}",
                             type="dummy", properties={"Description": "x"})
        yield made


def pages(rpc, method, **params):
    """All pages, the last of which has no next one."""
    got = [rpc.call(method, **params)]
    while got[-1]["next"]:
        got.append(rpc.call(method, after=got[-1]["next"], **params))
    return [p["items"] for p in got]


def test_pages_together_are_the_whole_list(cluster):
    with contextlib.closing(cluster.rpc("n1")) as rpc:
        for method in ("group.list", "resource.list"):
            whole = rpc.call(method)
            for limit in (1, 7, 10, 1000):
                got = pages(rpc, method, limit=limit)
                assert sum(got, []) == whole
                assert all(len(p) <= limit for p in got)
        of_one = rpc.call("resource.list", group="group-3")
        assert [r["name"] for r in of_one] == [f"res-3-{r}" for r in range(EACH)]
        assert sum(pages(rpc, "resource.list", group="group-3", limit=2), []) == of_one


def test_a_page_goes_on_behind_a_group_that_has_gone(cluster):
    with contextlib.closing(cluster.rpc("n1")) as rpc:
        names = [f"short-{i}" for i in range(4)]
        for name in names:
            rpc.call("group.create", name=name)
        first = rpc.call("group.list", limit=GROUPS + 2)
        rpc.call("group.delete", name=names[1])
        rest = rpc.call("group.list", limit=1000, after=first["next"])
        assert [g["name"] for g in rest["items"]] == names[2:]
        for name in (names[0], *names[2:]):
            rpc.call("group.delete", name=name)


def test_a_page_goes_on_behind_a_resource_that_has_gone(cluster):
    with contextlib.closing(cluster.rpc("n1")) as rpc:
        rpc.call("group.create", name="short")
        for r in range(3):
            rpc.call("resource.create", name=f"short-{r}", group="short", type="dummy")
        first = rpc.call("resource.list", group="short", limit=2)
        rpc.call("resource.delete", name="short-0")
        rest = rpc.call("resource.list", group="short", limit=2, after=first["next"])
        assert [r["name"] for r in rest["items"]] == ["short-2"]
        for r in (1, 2):
            rpc.call("resource.delete", name=f"short-{r}")
        rpc.call("group.delete", name="short")


def test_a_caller_may_ask_for_less(cluster):
    with contextlib.closing(cluster.rpc("n1")) as rpc:
        state = rpc.call("resource.list", detail="state")
        assert "properties" not in state[0] and state[0]["state"] == "Offline"
        assert rpc.call("resource.list")[0]["properties"]["Description"] == "x"
        names = rpc.call("resource.list", detail="name", prefix="RES-2-")
        assert [sorted(n) for n in names] == [["group", "id", "name"]] * EACH
        for wrong in ({"detail": "some"}, {"limit": 0}, {"after": "1.0"},
                      {"limit": 1, "after": "x"}):
            with pytest.raises(harness.Refused) as e:
                rpc.call("group.list", **wrong)
            assert e.value.code == 87


def test_the_command_shows_and_completes_all(cluster):
    lines = cluster.cli("n1", "resource", "list").stdout.splitlines()
    assert len(lines) == 1 + GROUPS * EACH
    assert len(cluster.json("n1", "resource", "list")) == GROUPS * EACH


@pytest.mark.skipif(optimized.is_lacking(), reason=optimized.WHY_NOT)
def test_a_small_cluster_passes_the_large_ones_check():
    lease = ["--lease-ms", str(harness.ROOMY_LEASE_MS)] if harness.ROOMY_LEASE_MS else []
    real = ["--real-every", "0" if machines.why_not() else "50"]  # Floating IPs need a namespace.
    done = subprocess.run([harness.TOP / "tests/bench/bench-sizes", "--groups", "100", "--few",
                           "40", "--resources", "3", "--mode", harness.MODE, *lease, *real],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
