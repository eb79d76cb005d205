"""REST and the Python client set up and remove the witness of two nodes."""

import holdfast
from console import WebCluster
from described import Described
from pairs import wait_together
from witness_stores import directory


def test_the_witness_is_tried_set_and_removed() -> None:
    with WebCluster(2) as cluster, directory() as store:
        api = Described(cluster.web("n2"))
        wanted = {"kind": "share", "location": store.location}
        api("PUT", "/cluster/witness", {"kind": "disk"}, status=400)
        api("PUT", "/cluster/witness", {**wanted, "location": f"{store.location}/no"}, status=409)

        assert api("PUT", "/cluster/witness?dry_run=true", wanted).json["changed"]
        assert store.names() == [] and api.get("/status").get("tiebreaker") is None
        answer = api("PUT", "/cluster/witness", wanted).json
        assert answer["changed"] and "only for tests" in answer["warnings"][0]
        wait_together(cluster)
        assert not api("PUT", "/cluster/witness", wanted).json["changed"]

        cluster.cli("n1", "group", "create", "disks", "--copies", "all")
        cluster.cli("n1", "resource", "create", "disks/disk", "--type", "mirror",
                    "Disks=n1:/dev/none", "Disks=n2:/dev/none")
        assert "need a witness for a mirror" in api("PUT", "/cluster/witness", {"kind": "none"},
                                                    status=409).text
        assert api("PUT", "/cluster/witness?dry_run=true",
                   {"kind": "none", "replace": True}).json["changed"]
        cluster.cli("n1", "group", "delete", "disks", "--with-resources", "--yes")

        with holdfast.Cluster(cluster.socket("n1")) as client:
            assert client.set_witness("none")["changed"]
            assert not client.set_witness("none")["changed"]
