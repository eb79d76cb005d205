"""The answers that must stay the same when today's programs read the data of a release."""


def answers(ask):
    """What is compared; tests/system/upgrade/record.py asks the same of the programs of then."""
    told = {"cluster": ask("cluster.get")["properties"], "fence": ask("fence.list")["devices"]}
    for kind in ("node", "group", "resource"):
        told[kind] = {o["name"]: ask(f"{kind}.get", name=o["name"])["properties"]
                      for o in ask(f"{kind}.list")}
    told["needs"] = {r["name"]: [r["expression"], r["possible"], r["group"], r["type"]]
                     for r in ask("resource.list")}
    told["wanted"] = {g["name"]: [g["persistent"], g["preferred"]] for g in ask("group.list")}
    return told
