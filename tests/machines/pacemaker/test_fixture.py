"""The Pacemaker that the other tests compare with is a working cluster."""
import pacemaker


def test_pacemaker_starts_a_resource_where_its_constraint_says():
    with pacemaker.cluster(3) as (n1, n2, _):
        pacemaker.configure(
            n1, resources='<primitive id="one" class="ocf" provider="pacemaker" type="Dummy"/>',
            constraints='<rsc_location id="place" rsc="one" node="n2" score="1"/>')
        assert pacemaker.running(n2) == {"one": {"n2"}}
