from hosts import Host

from .servers import ADDRESS, Servers

# The address comes after the promotion, and stays until the standbys have the last records.
CONSTRAINTS = """
    <rsc_colocation id="together" rsc="address" with-rsc="servers" with-rsc-role="Promoted"
                    score="INFINITY"/>
    <rsc_order id="up" first="servers" first-action="promote" then="address" then-action="start"
               symmetrical="false"/>
    <rsc_order id="down" first="servers" first-action="demote" then="address" then-action="stop"
               symmetrical="false"/>"""


def pairs(element: str, name: str, values: dict[str, str]) -> str:
    inner = "".join(f'<nvpair id="{name}-{key}" name="{key}" value="{value}"/>'
                    for key, value in values.items())
    return f'<{element} id="{name}">{inner}</{element}>'


def configuration(servers: Servers) -> str:
    provider, agent = servers.agent.split(":")
    nodes = "".join(f'<node id="{number}" uname="{host.name}"/>'
                    for number, host in enumerate(servers.hosts, 1))
    meta = {"promotable": "true", "promoted-max": str(servers.primaries),
            "notify": str(agent != "galera").lower()}
    operations = "".join(f'<op id="op-{name}" name="{name}" interval="0" timeout="120s"/>'
                         for name in ("start", "stop", "promote", "demote"))
    address = f"""<primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
        {pairs("instance_attributes", "ip", {"ip": ADDRESS, "cidr_netmask": "24"})}
        <operations><op id="address-check" name="monitor" interval="10s"/></operations>
    </primitive>"""
    return f"""<configuration>
      <crm_config>{pairs("cluster_property_set", "cib-bootstrap-options",
                         {"stonith-enabled": "false"})}</crm_config>
      <nodes>{nodes}</nodes>
      <resources>
        <clone id="servers">
          {pairs("meta_attributes", "meta", meta)}
          <primitive id="server" class="ocf" provider="{provider}" type="{agent}">
            {pairs("instance_attributes", "with", servers.parameters)}
            <operations>{operations}
              <op id="check-primary" name="monitor" interval="3s" timeout="60s" role="Promoted"/>
              <op id="check-standby" name="monitor" interval="4s" timeout="60s" role="Unpromoted"/>
            </operations>
          </primitive>
        </clone>
        {address if servers.has_address else ""}
      </resources>
      <constraints>{CONSTRAINTS if servers.has_address else ""}</constraints>
      <rsc_defaults>{pairs("meta_attributes", "all", {"resource-stickiness": "10"})}</rsc_defaults>
    </configuration>"""


def import_and_start(servers: Servers) -> str:
    """Gives the name of the group that has the promotion."""
    host = servers.hosts[0]
    host.write("/root/cib.xml", '<cib validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" '
               f'num_updates="0">{configuration(servers)}<status/></cib>')
    host.sh("""holdfast import pacemaker /root/cib.xml >/root/cluster.toml
               sed -i 's/[*]\\{8\\}/secret/' /root/cluster.toml  # The import redacts passwords.
               holdfast apply /root/cluster.toml --yes""")
    group, = {str(r["group"]).partition("@")[0] for r in host.ask("resource", "list")
              if r["type"] == "Promotion"}
    for name in ("servers", group):
        host.holdfast("group", "online", name, "--wait", "--timeout", "280")
    return group


def scores(host: Host) -> dict[str, float]:
    """Of the nodes that have one, under Holdfast."""
    listed = host.ask("attribute", "list") or {"attributes": []}
    return {a["node"]: float(a["value"]) for a in listed["attributes"]
            if a["name"] == "master-server" and a["in_effect"]}


def confirm_off(host: Host) -> None:
    """These machines have no hardware identity, so the node would otherwise rejoin only after the
    TerminateBudget of its copy."""
    other = next(machine for machine in host.machine.site.machines if machine.pid)
    other.run("holdfast", "fence", "confirm", host.name)
