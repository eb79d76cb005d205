"""Writes Pacemaker's configuration and status as XML, and imports it."""
import subprocess
from xml.sax.saxutils import quoteattr

from harness import BIN


def xml(tag, id, *children, **attributes):
    text = "".join(f" {k.strip('_').replace('_', '-')}={quoteattr(str(v))}"
                   for k, v in {"id": id, **attributes}.items() if v is not None)
    return f"<{tag}{text}>{''.join(children)}</{tag}>\n"


def pairs(text, tag="instance_attributes", rule="", id=None, **attributes):
    """Each pair's id is its NAME=VALUE."""
    items = (xml("nvpair", p, name=p.partition("=")[0], value=p.partition("=")[2])
             for p in text.split())
    return xml(tag, id, rule, *items, **attributes)


def meta(text, **more):
    return pairs(text, "meta_attributes", **more)


def agent(id, *children, type="Thing"):
    return xml("primitive", id, *children, class_="ocf", provider="test", type=type)


def agents(ids):
    return "".join(map(agent, ids))


def device(id, type, text):
    return xml("primitive", id, pairs(text), class_="stonith", type=type)


def promotable(id, text=""):
    return xml("clone", id + "s", meta("promotable=true " + text), agent(id))


def beside(rsc, other, score="INFINITY", role=None):
    return xml("rsc_colocation", f"{rsc}-with-{other}", rsc=rsc, with_rsc=other, score=score,
               with_rsc_role=role)


def order(first, then, **more):
    return xml("rsc_order", f"{first}-{more.get('first_action', 'then')}-{then}", first=first,
               then=then, **more)


def on(rsc, node, score):
    return xml("rsc_location", f"{rsc}-on-{node}", rsc=rsc, node=node, score=score)


def ruled(rsc, score, *tests, **more):
    parts = (xml("expression", None, **dict(zip(("attribute", "operation", "value", "type"),
                                                t.split())))
             for t in tests)
    return xml("rsc_location", f"{rsc}-rule", xml("rule", None, *parts, score=score, **more),
               rsc=rsc)


def resource_set(ids, **more):
    return xml("resource_set", "set-" + ids, *(xml("resource_ref", i) for i in ids), **more)


def cib(resources, constraints="", options="", more="", status="", lasting=""):
    nodes = "".join(xml("node", i, pairs(f"floor={i} {lasting if i == 2 else ''}"), uname=f"n{i}")
                    for i in (1, 2, 3))
    return (f"<cib><configuration><crm_config>{pairs(options, 'cluster_property_set')}</crm_config>"
            f"<nodes>{nodes}</nodes><resources>{resources}</resources><constraints>{constraints}"
            f"</constraints>{more}</configuration><status>{status}</status></cib>")


def run(data, *options):
    return subprocess.run([BIN / "holdfast", "import", "pacemaker", "-", *options], timeout=300,
                          input=data.encode() if isinstance(data, str) else data,
                          capture_output=True)


def state(node, attributes="", **codes):
    history = (xml("lrm_resource", r,
                   xml("lrm_rsc_op", None, operation="monitor", call_id=9, rc_code=c),
                   xml("lrm_rsc_op", None, operation="stop", call_id=2, rc_code=0))
               for r, c in codes.items())
    return xml("node_state", None, xml("lrm", None, xml("lrm_resources", None, *history)),
               xml("transient_attributes", None, pairs(attributes)), uname=node, in_ccm="true",
               crmd="online")
