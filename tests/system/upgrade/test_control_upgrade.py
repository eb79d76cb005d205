"""Controls while a daemon or a monitor is of the last release."""

import contextlib

import pytest
from harness import Client, Refused
from mixed import NEW, Mixed, only_level_2


@only_level_2
def test_an_old_owner_or_monitor_is_named_and_its_resource_is_left_alone():
    def refusal():
        with pytest.raises(Refused) as refused:
            client.ask("resource.control", name="r", code=0x01200004)
        assert refused.value.code == 5075
        return str(refused.value)

    with Mixed() as c, contextlib.closing(Client(c, "n2")) as client:
        for name in ("n2", "n3"):
            c.restart(name, NEW)
        client.change("group.create", name="g")
        client.change("resource.create", name="r", group="g", type="dummy")
        client.change("group.online", name="g", node="n1")
        client.wait_group("g", "Online")
        assert "n1, runs an older Holdfast" in refusal()
        c.take_over("n1", NEW)
        client.wait_group("g", "Online")
        assert "monitor on the owner node is older" in refusal()
        assert client.group("g")["state"] == "Online"
