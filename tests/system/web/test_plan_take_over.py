"""What a plan over REST says about a start that no dry run can predict."""
from typing import Any

from console import Web
from harness import Cluster

PLAN = "/api/v1/definition/plan"


def promoted(copy: dict[str, str]) -> dict[str, Any]:
    return {"group": {
        "servers": {"copies": "all", "state": "online", "resource": {"server": copy}},
        "db": {"state": "online", "resource": {"primary": {"type": "promotion", "Of": "server"}}}}}


def test_an_obstacle_blocks_the_plan_and_a_reader_is_told_what_is_unchecked(cluster: Cluster,
                                                                            web: Web) -> None:
    tree = promoted({"type": "postgresql", "User": "nobody-at-all"})
    plan = web.post(PLAN, tree).json
    finding, = plan["take_over"]
    assert (finding["kind"], finding["nodes"]) == ("obstacle", list(cluster.names))
    assert {group["state"] for group in plan["groups"]} == {"Blocked"}
    with Web(cluster, "n1", anonymous="read") as reader:
        finding, = reader.post(PLAN, tree).json["take_over"]
    assert finding["kind"] == "unchecked" and "full access" in finding["text"]
