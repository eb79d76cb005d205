"""The importer knows each cluster option of Debian's Pacemaker, and the same default."""
import json
import subprocess
from xml.etree import ElementTree

from hosts import Host
from machines import site
from pacemaker import PACEMAKER
from paths import BIN
from rival_packages import unpack


def imported(options):
    pairs = "".join(f'<nvpair id="{name}" name="{name}" value="{value}"/>'
                    for name, value in options.items())
    cib = f"""<cib><configuration>
        <crm_config><cluster_property_set id="options">{pairs}</cluster_property_set></crm_config>
        <nodes><node id="1" uname="n1"/></nodes>
        <resources><primitive id="app" class="ocf" provider="pacemaker" type="Dummy"/>
                   <primitive id="guests" class="stonith" type="fence_xvm"/></resources>
    </configuration></cib>"""
    result = json.loads(subprocess.run([BIN / "holdfast", "--json", "import", "pacemaker", "-"],
                                       input=cib, text=True, capture_output=True).stdout)
    return result["definition"], {(entry["result"], entry["id"], entry["text"].split(". ")[0])
                                  for entry in result["report"]
                                  if entry.get("id") in options or entry.get("element") == "default"
                                  if entry["result"] != "not needed"}


def test_options_at_their_defaults_mean_what_their_absence_means():
    with site(1) as (machine,):
        unpack(PACEMAKER, Host(machine))
        described = [ElementTree.fromstring(machine.run(f"/usr/lib/pacemaker/pacemaker-{daemon}",
                                                        "metadata"))
                     for daemon in ("schedulerd", "controld", "based")]
    defaults = {parameter.get("name"): parameter.find("content").get("default")
                for daemon in described for parameter in daemon.iter("parameter")
                if parameter.find("content").get("default")}
    assert len(defaults) > 40
    assert imported(defaults) == imported({})
