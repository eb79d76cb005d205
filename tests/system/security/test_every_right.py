"""Every call of api/calls.def, with every role, over every transport. An operator of certain groups
tries each call on its own group and on another."""

import re
import urllib.parse

import holdfast
import msgpack
import pytest
from callers import Secured, answers, as_user, table
from console import Web
from harness import Refused

pytestmark = pytest.mark.xdist_group("every-right")
DENIED = 5
ROLES = {"none": None, "read": ["--read"], "limited": ["--operate", "--groups", "own,own-set"],
         "operate": ["--operate"], "full": ["--full"]}
RANK = list(ROLES)
UIDS = {role: 4300 + number for number, role in enumerate(ROLES)}
GIDS = {role: 4400 + number for number, role in enumerate(ROLES)}

# The lowest role that may make each call. This is written out, and not read from the table, so that
# whoever adds a call or changes its right has to decide a second time.
LOWEST = {
    "none": "identity.get identity.prove user.join peer.keys peer.tunnel_connect",
    "read": """cluster.status cluster.attention cluster.risk cluster.overview cluster.time
        cluster.get cluster.digest access.list node.list node.get node.metrics fence.agents
        fence.list group.list group.get resource.list resource.get operation.list operation.get
        type.list type.get network.list network.get interface.get attribute.list registry.get
        registry.read events.list events.follow stories.list stories.get why.get history.get
        whatif.run invitation.list guest.list cluster.readiness""",
    "limited": """group.online group.offline group.move group.cancel resource.logs resource.online
        resource.offline resource.restart resource.run resource.maintenance resource.lock
        resource.unlock""",
    "operate": "cluster.maintenance node.pause node.resume group.visit",
    "full": """cluster.validate cluster.probe cluster.set cluster.management cluster.update_level
        cluster.secure access.grant access.deny access.undeny access.remove token.create node.evict
        node.rekey node.set fence.create fence.delete fence.describe fence.level fence.node
        fence.test fence.watchdog disk.test disk.release group.create group.delete group.set
        group.depend group.undepend group.rename resource.predict_guard resource.control
        resource.create resource.delete resource.fail resource.depend resource.undepend
        resource.dependencies resource.move resource.set resource.add_owner resource.remove_owner
        resource.rename network.set network.rename attribute.set attribute.delete registry.write
        invitation.create invitation.revoke guest.get guest.define guest.adopt guest.release
        cluster.set_witness resource.rehearse_take_over group.propose""",
    "full, not on the web": "node.report fence.confirm witness.step",
    "no client": """cluster.survey cluster.recover witness.poll attribute.view identity.assume
        raft.connect peer.hello peer.join peer.found peer.preview peer.mark peer.propose
        peer.barrier peer.ended peer.trouble peer.log peer.agent peer.predict_guard peer.disk_step
        peer.take_over peer.discover peer.visit peer.usage
        peer.type peer.watchdog peer.witness peer.rekey peer.output peer.report peer.control
        peer.unmanaged peer.firewall peer.config_test
        peer.clock peer.validate peer.fence_turn peer.connections
        peer.move_check peer.running_xml peer.specification peer.readiness
        peer.seen peer.unlisted peer.datagram peer.datagram_key peer.reached peer.renew peer.renewed
        peer.digest peer.exposed peer.lacks peer.listed peer.majority_ends peer.guest guest.local
        guest.claim guest.hand_in guest.tunnel peer.tunnel peer.store_step peer.fence_proof""",
}
LOWEST_OF = {call: role for role, calls in LOWEST.items() for call in calls.split()}
NEEDED = {"resource.maintenance": {"on": False}, "resource.lock": {"for_ms": 1000}}


def is_allowed(role, call, group, web=False):
    lowest = LOWEST_OF[call]
    if lowest == "full, not on the web":
        return role == "full" and not web
    if role == "limited" and lowest == "limited":
        return group == "own"
    return lowest in RANK and RANK.index(role) >= RANK.index(lowest)


def attempts():
    """Gives each call with its parameters and its group. A call on a group is made for real. Any
    other has an unknown parameter, which the node refuses after it has checked the right."""
    for row in table():
        if LOWEST_OF[row.method] == "limited":
            for group in "own", "other":
                yield row.method, {"name": group, **NEEDED.get(row.method, {})}, group
        elif row.does != "TELLS":
            yield row.method, {"name": "own", "unknown": 1}, "own"


class OneNode(Secured):
    def begin(self):
        self.dir.chmod(0o755)
        self.found("n1", ["n1"], self.secret())
        self.wait_until_up("n1")
        (self.dir / "n1").chmod(0o755)
        for name in "own", "other":
            self.root("n1", "group.create", name=name)
            self.root("n1", "resource.create", name=name, group=name, type="dummy")
        for name in "own-set", "other-set":
            self.root("n1", "group.create", name=name, properties={"Copies": 1})
            self.root("n1", "resource.create", name=name, group=name, type="dummy")
            self.on("n1", "group", "online", name, "--wait")
        self.keys, self.tokens = {}, {}
        for role, options in ROLES.items():
            self.keys[role] = self.user(f"key-{role}", *(options or []))
            self.tokens[role] = self.ask("n1", "token", "create", role, *(options or []))["token"]
            for name in [f"uid:{UIDS[role]}", f"gid:{GIDS[role]}"] if options else []:
                self.on("n1", "access", "grant", name, *options)
        for name in "key-none", "token:none":
            self.on("n1", "access", "deny", name)

    def socket(self, node):
        return self.dir / node / "api.sock"


@pytest.fixture(scope="module", name="s")
def one_node():
    with OneNode() as s:
        s.begin()
        with Web(s, "n1", anonymous=None) as s.web:
            yield s


def over_rpc(connect):
    def call(s, role, method, params):
        with connect(s, role) as rpc:
            answer, = answers(rpc, [rpc.send(method, **params)])
        return answer.code if isinstance(answer, Refused) else 0
    return call


def over_python(s, role, method, params):
    with as_user(UIDS[role], [4000]):
        try:
            with holdfast.Cluster(s.socket("n1")) as cluster:
                if method == "events.follow":
                    cluster.follow().close()
                else:
                    cluster.call(method, **params)
        except holdfast.Error as error:
            return error.code
    return 0


TRANSPORTS = {
    "user on the socket": over_rpc(lambda s, role: s.local("n1", UIDS[role])),
    "group on the socket": over_rpc(lambda s, role: s.local("n1", 4299, [4000, GIDS[role]])),
    "tls": over_rpc(lambda s, role: s.tcp("n1", s.keys[role])),
    "python": over_python,
}


def test_every_call_has_a_row():
    assert sorted(LOWEST_OF) == sorted(row.method for row in table())


@pytest.mark.parametrize("role", ROLES)
@pytest.mark.parametrize("transport", TRANSPORTS)
def test_a_role_has_the_same_calls_over_each_transport(s, transport, role):
    is_connected = (transport, role) != ("python", "none")  # That client reads when it connects.
    wrong = [(method, group, code) for method, params, group in attempts()
             if ((code := TRANSPORTS[transport](s, role, method, params)) != DENIED)
             != (is_connected and is_allowed(role, method, group))]
    assert not wrong


@pytest.mark.parametrize("role", RANK[1:])
def test_the_dll_needs_full_access_for_each_change(s, role):
    def code_of(method, params):
        body = msgpack.packb(s.tokens[role]) + msgpack.packb([0, 7, method, params])
        answer = s.web.post("/api/v1/rpc", body, headers={"Content-Type": "application/msgpack"})
        error = msgpack.unpackb(answer.body)[2]
        return error["code"] if error else 0

    as_on_windows = role if role == "full" else "read"
    wrong = [(method, group, code) for method, params, group in attempts()
             if LOWEST_OF[method] != "none"
             and ((code := code_of(method, params)) != DENIED)
             != is_allowed(as_on_windows, method, group, web=True)]
    assert not wrong


def sample(schema):
    """A value that the description of a parameter accepts."""
    if "enum" in schema:
        return schema["enum"][0]
    if schema.get("type") == "object":
        return {key: sample(schema["properties"][key]) for key in schema.get("required", [])}
    return {"integer": 1000, "boolean": False, "array": []}.get(schema.get("type"), "missing")


def rest_attempts(s):
    """Gives each route with its call, a request that is well formed, and the request's group."""
    description = s.web.get("/api/v1/openapi.json", headers=bearer(s, "read")).json
    for path, verbs in description["paths"].items():
        for verb, route in verbs.items():
            call = route.get("x-holdfast-call")
            if call is None:
                continue
            content = route.get("requestBody", {}).get("content", {}).get("application/json")
            body = content and ({} if "$ref" in content["schema"] else sample(content["schema"]))
            query = {p["name"]: sample(p["schema"]) for p in route["parameters"]
                     if p.get("in") == "query" and p.get("required")}
            for group in ["own", "other"] if LOWEST_OF[call] == "limited" else ["missing"]:
                name = f"{group}-set" if path.endswith("/rolling-restart") else group
                url = re.sub(r"\{(id|level)\}", "1", path.replace("{name}", name))
                url = re.sub(r"\{\w+\}", "missing", url) + "?" + urllib.parse.urlencode(query)
                yield call, verb.upper(), "/api/v1" + url.removeprefix("/api/v1"), body, group


def bearer(s, role):
    return {"Authorization": f"Bearer {s.tokens[role]}"}


def session(s, role):
    """The headers with which the console calls after a login."""
    answer = s.web.post("/api/v1/session", {"token": s.tokens[role]})
    return {"Cookie": answer.headers["Set-Cookie"].partition(";")[0],
            "Sec-Fetch-Site": "same-origin"}


def test_a_denied_token_gets_nothing_over_rest(s):
    assert s.web.get("/api/v1/groups", headers=bearer(s, "none")).status in (401, 403)


@pytest.mark.parametrize("role", RANK[1:])
@pytest.mark.parametrize("login", [bearer, session])
def test_a_role_has_the_same_calls_over_rest_and_in_the_console(s, login, role):
    headers, wrong, calls = login(s, role), [], set()
    s.on("n1", "group", "online", "other", "--wait")  # A stopped group has nothing to restart.
    for call, verb, url, body, group in rest_attempts(s):
        answer = s.web.request(verb, url, body, headers)
        calls.add(call)
        if (answer.status not in (401, 403)) != is_allowed(role, call, group, web=True):
            wrong.append((verb, url, answer))
    assert not wrong
    assert set(LOWEST["limited"].split() + LOWEST["operate"].split()) <= calls
