/* The table of calls. It is compiled twice: for the daemon, and with CALLS_WITHOUT_HANDLERS for
 * holdfast-web, which needs names, rights and parameters but must not link the daemon's code. */
#include "api/calls.h"

#include <string.h>

#include "node/calls/handlers.h"
#include "node/calls/query.h"
#include "node/commands/build.h"

/* Parameters. */
#define PARAM(key, type, need) \
    {                          \
        key, type, need        \
    }
#define BOOL(key) PARAM(key, PARAM_BOOL, OPTIONAL)
#define INTEGER(key) PARAM(key, PARAM_INTEGER, OPTIONAL)
#define TEXT(key) PARAM(key, PARAM_TEXT, OPTIONAL)
#define NAMED(key) PARAM(key, PARAM_NAME, OPTIONAL)
#define BYTES(key) PARAM(key, PARAM_BYTES, OPTIONAL)
#define TEXTS(key) PARAM(key, PARAM_TEXTS, OPTIONAL)
#define UNUSED_ONE(key) PARAM(key, PARAM_TEXT, UNUSED)
#define NEEDS(type, key) PARAM(key, PARAM_##type, REQUIRED)
#define NAME NEEDS(NAME, "name")
#define PROPERTIES PARAM("properties", PARAM_MAP, OPTIONAL)
#define EXPECT INTEGER("expect")
#define RISK BOOL("risk_running_twice")
#define FLAGS INTEGER("flags"), UNUSED_ONE("instructions")
#define HOW INTEGER("flags"), BYTES("instructions")
#define OPERATION NAME, HOW, UNUSED_ONE("node")
#define PAGE INTEGER("limit"), TEXT("after"), TEXT("detail"), TEXT("prefix")
#define SPEAKER                                                                   \
    TEXT("cluster"), INTEGER("id"), INTEGER("to"), TEXT("disk"), TEXT("address"), \
        INTEGER("epoch"), INTEGER("founders"), INTEGER("origin")
#define CLAIM BYTES("invitation"), BYTES("secret"), BOOL("authority")
#define GUEST CLAIM, BYTES("proof")

/* Handlers. BUILD: the call becomes a command; ANSWER: it reads the state. */
#ifdef CALLS_WITHOUT_HANDLERS
#define HANDLER(function) NULL
#else
#define HANDLER(function) function
#endif
#define BUILD_ONLY(kind, builder) \
    .is_command = true, .command = COMMAND_##kind, .build = HANDLER(build_##builder)
#define BUILD_BY(handler, kind, builder) SERVE(handler), BUILD_ONLY(kind, builder)
#define BUILD(kind, builder) BUILD_BY(change, kind, builder)
#define ANSWER_BY(handler, writer) SERVE(handler), .answer = HANDLER(answer_##writer)
#define ANSWER(writer) ANSWER_BY(query, writer)
#define SERVE(handler) .serve = HANDLER(serve_##handler)
#define HEAR(handler) .serve = HANDLER(hear_##handler)

/* A row with too many parameters overwrites the mark of their end, which does not compile. */
#define CALL(name, right, does, handler, ...)                                              \
    {                                                                                      \
        name, RIGHT_##right, does, {__VA_ARGS__ __VA_OPT__(, )[PARAMS_MAX] = {0}}, handler \
    }

const struct param common_params[] = {
    INTEGER("client"),     INTEGER("seq"), INTEGER("until_ms"),
    INTEGER("timeout_ms"), BOOL("stale"),  {0},
};

static const struct method methods[] = {
    CALL("cluster.status", READ, READS, ANSWER(status)),
    CALL("cluster.attention", READ, READS, ANSWER(attention)),
    CALL("cluster.risk", READ, READS, SERVE(risk)),
    CALL("cluster.overview", READ, READS, ANSWER(overview), TEXT("known")),
    CALL("cluster.time", READ, READS, ANSWER_BY(time, time)),
    CALL("cluster.get", READ, READS, ANSWER(settings)),
    CALL("cluster.set", FULL, CHANGES, BUILD(CLUSTER_SET, cluster_set), PROPERTIES, EXPECT),
    CALL("cluster.update_level", FULL, CHANGES, BUILD(CLUSTER_LEVEL, level), INTEGER("level")),
    CALL("cluster.survey", LOCAL, READS, SERVE(survey)),
    CALL("cluster.recover", LOCAL, CHANGES, SERVE(recover), NEEDS(TEXT, "name"),
         NEEDS(INTEGER, "epoch"), NEEDS(INTEGER, "last_term"), NEEDS(INTEGER, "last_index"),
         BOOL("force")),
    CALL("cluster.digest", READ, READS, SERVE(digest)),

    CALL("identity.get", NONE, READS, SERVE(identity)),
    CALL("identity.assume", WEB, READS, SERVE(assume), NEEDS(TEXT, "kind"), NEEDS(NAME, "address"),
         TEXT("role"), NAMED("name"), INTEGER("uid"), TEXTS("gids"), TEXT("key"), TEXT("subject")),
    CALL("access.list", READ, READS, SERVE(access_list)),
    CALL("access.grant", FULL, CHANGES, BUILD(ACCESS_SET, access_grant), NAME, TEXT("access")),
    CALL("access.deny", FULL, CHANGES, BUILD(ACCESS_SET, access_deny), NAME),
    CALL("access.undeny", FULL, CHANGES, BUILD(ACCESS_SET, access_undeny), NAME),
    CALL("access.remove", FULL, CHANGES, BUILD(ACCESS_SET, access_remove), NAME),
    CALL("token.create", FULL, CHANGES, BUILD(ACCESS_SET, token_create), NAME,
         NEEDS(TEXT, "digest"), TEXT("access")),
    CALL("cluster.secure", FULL, CHANGES, BUILD_BY(secure, CLUSTER_SECURE, secure), BOOL("check"),
         BOOL("off")),

    CALL("node.list", READ, READS, ANSWER(nodes)),
    CALL("node.get", READ, READS, ANSWER(node), NAME),
    CALL("node.metrics", READ, READS, SERVE(metrics), INTEGER("after")),
    CALL("node.pause", OPERATE, CHANGES, BUILD(NODE_PAUSE, pause), NAME, BOOL("drain"),
         NAMED("target"), FLAGS),
    CALL("node.resume", OPERATE, CHANGES, BUILD(NODE_RESUME, resume), NAME, FLAGS),
    CALL("node.evict", FULL, CHANGES, BUILD(NODE_EVICT, evict), NAME, FLAGS, RISK),
    CALL("node.rekey", FULL, CHANGES, SERVE(rekey), NAME, TEXT("replaces")),
    CALL("node.set", FULL, CHANGES, BUILD(NODE_SET, node_set), NAME, PROPERTIES, EXPECT),
    CALL("node.down", FULL, CHANGES, BUILD_ONLY(NODE_DOWN, node_down), NAME),

    CALL("fence.create", FULL, CHANGES, BUILD_BY(fence_create, FENCE_CREATE, fence_create), NAME,
         PROPERTIES, BOOL("force"), EXPECT),
    CALL("fence.delete", FULL, CHANGES, BUILD(FENCE_DELETE, named), NAME, EXPECT),
    CALL("fence.agents", READ, READS, ANSWER_BY(query_here, agents)),
    CALL("fence.level", FULL, CHANGES, BUILD(FENCE_LEVEL, fence_level), NAME,
         NEEDS(INTEGER, "level"), NEEDS(TEXTS, "devices"), EXPECT),
    CALL("fence.node", FULL, CHANGES, BUILD(FENCE_NODE, fence_node), NAME, FLAGS),
    CALL("fence.confirm", DIRECT, CHANGES, BUILD(FENCE_CONFIRM, named), NAME),
    CALL("fence.list", READ, READS, ANSWER(fences)),
    CALL("fence.test", FULL, READS, SERVE(fence_test), NAME),
    CALL("fence.watchdog", FULL, CHANGES, SERVE(fence_watchdog), NAME, BOOL("begin"),
         BOOL("force")),

    CALL("group.list", READ, READS, SERVE(groups), PAGE),
    CALL("group.get", READ, READS, ANSWER(group), NAME),
    CALL("group.create", FULL, CHANGES, BUILD(GROUP_CREATE, group), NAME, TEXTS("preferred"),
         PROPERTIES),
    CALL("group.delete", FULL, CHANGES, BUILD(GROUP_DELETE, named), NAME, EXPECT, RISK),
    CALL("group.online", OPERATE, CHANGES, BUILD(GROUP_ONLINE, placed), NAME, NAMED("node"), HOW,
         RISK),
    CALL("group.offline", OPERATE, CHANGES, BUILD(GROUP_OFFLINE, operation), OPERATION),
    CALL("group.move", OPERATE, CHANGES, BUILD(GROUP_MOVE, placed), NAME, NAMED("node"), HOW, RISK),
    CALL("group.set", FULL, CHANGES, BUILD(GROUP_SET, group), NAME, PROPERTIES, TEXTS("preferred"),
         BOOL("persistent"), EXPECT, RISK),
    CALL("group.cancel", OPERATE, CHANGES, BUILD(GROUP_CANCEL, named), NAME),
    CALL("group.rename", FULL, CHANGES, BUILD(GROUP_RENAME, rename), NAME, NEEDS(NAME, "new_name"),
         EXPECT, RISK),

    CALL("resource.list", READ, READS, SERVE(resources), NAMED("group"), PAGE),
    CALL("resource.get", READ, READS, ANSWER(resource), NAME),
    CALL("resource.logs", OPERATE, READS, SERVE(logs), NAME, INTEGER("lines"), TEXT("node"),
         INTEGER("after"), TEXT("after_node")),
    CALL("resource.control", FULL, CHANGES, SERVE(control), NAME, NEEDS(INTEGER, "code"),
         BYTES("data")),
    CALL("resource.create", FULL, CHANGES,
         BUILD_BY(resource_create, RESOURCE_CREATE, resource_create), NAME, NEEDS(NAME, "group"),
         NEEDS(NAME, "type"), PROPERTIES, EXPECT, RISK),
    CALL("resource.delete", FULL, CHANGES, BUILD(RESOURCE_DELETE, resource_delete), NAME, EXPECT,
         RISK),
    CALL("resource.online", OPERATE, CHANGES, BUILD(RESOURCE_ONLINE, operation), OPERATION, RISK),
    CALL("resource.offline", OPERATE, CHANGES, BUILD(RESOURCE_OFFLINE, operation), OPERATION),
    CALL("resource.restart", OPERATE, CHANGES, BUILD(RESOURCE_RESTART, operation), OPERATION, RISK),
    CALL("resource.fail", FULL, CHANGES, BUILD(RESOURCE_FAIL, named), NAME),
    CALL("resource.depend", FULL, CHANGES, BUILD(RESOURCE_DEPEND, depend), NAME, NEEDS(NAME, "on"),
         EXPECT),
    CALL("resource.undepend", FULL, CHANGES, BUILD(RESOURCE_UNDEPEND, depend), NAME,
         NEEDS(NAME, "on"), EXPECT),
    CALL("resource.dependencies", FULL, CHANGES, BUILD(RESOURCE_DEPENDENCIES, dependencies), NAME,
         TEXT("expression"), EXPECT),
    CALL("resource.move", FULL, CHANGES, BUILD(RESOURCE_MOVE, resource_move), NAME,
         NEEDS(NAME, "group"), EXPECT, RISK),
    CALL("resource.maintenance", OPERATE, CHANGES, BUILD(RESOURCE_MAINTENANCE, maintenance), NAME,
         NEEDS(BOOL, "on")),
    CALL("resource.set", FULL, CHANGES, BUILD_BY(resource_set, RESOURCE_SET, resource_set), NAME,
         PROPERTIES, TEXTS("possible"), BOOL("persistent"), EXPECT, RISK),
    CALL("resource.add_owner", FULL, CHANGES, BUILD(RESOURCE_ADD_OWNER, owner), NAME,
         NEEDS(NAME, "node"), EXPECT),
    CALL("resource.remove_owner", FULL, CHANGES, BUILD(RESOURCE_REMOVE_OWNER, owner), NAME,
         NEEDS(NAME, "node"), EXPECT),
    CALL("resource.rename", FULL, CHANGES, BUILD(RESOURCE_RENAME, rename), NAME,
         NEEDS(NAME, "new_name"), EXPECT, RISK),

    CALL("operation.list", READ, READS, ANSWER(operations), UNUSED_ONE("id")),
    CALL("operation.get", READ, READS, ANSWER(operation), NEEDS(INTEGER, "id"), BOOL("ended")),

    CALL("type.list", READ, READS, ANSWER_BY(query_here, types), UNUSED_ONE("name")),
    CALL("type.get", READ, READS, SERVE(type), NAME),

    CALL("network.list", READ, READS, ANSWER(networks)),
    CALL("network.get", READ, READS, ANSWER(network), NAME),
    CALL("network.set", FULL, CHANGES, BUILD(NETWORK_SET, network_set), NAME, PROPERTIES, EXPECT),
    CALL("network.rename", FULL, CHANGES, BUILD(NETWORK_RENAME, rename), NAME,
         NEEDS(NAME, "new_name"), EXPECT),
    CALL("interface.get", READ, READS, ANSWER(interface), NAME),

    CALL("registry.get", READ, READS, SERVE(registry_get), NEEDS(TEXT, "key"), BOOL("data")),
    CALL("registry.read", READ, READS, SERVE(registry_read), NEEDS(LIST, "reads")),
    CALL("registry.write", FULL, CHANGES, BUILD(REGISTRY_WRITE, registry_write),
         NEEDS(LIST, "steps")),

    CALL("events.list", READ, READS, ANSWER(events), INTEGER("since"), INTEGER("limit"),
         BOOL("candidates"), INTEGER("before")),
    CALL("events.follow", READ, READS, SERVE(follow), INTEGER("since"), INTEGER("after"),
         BOOL("candidates"), BOOL("registry")),

    CALL("stories.list", READ, READS, ANSWER(stories), INTEGER("before"), INTEGER("limit")),
    CALL("stories.get", READ, READS, ANSWER(story), NEEDS(INTEGER, "id")),

    CALL("why.get", READ, READS, ANSWER(why), NAME, TEXT("kind")),

    CALL("history.get", READ, READS, SERVE(past), INTEGER("index"), INTEGER("time_ms"),
         TEXT("detail")),

    CALL("whatif.run", READ, READS, SERVE(whatif), NEEDS(LIST, "steps"), INTEGER("horizon_ms")),

    CALL("invitation.create", FULL, CHANGES, BUILD(INVITATION_CREATE, invitation_create), NAME,
         NEEDS(TEXT, "role"), NEEDS(TEXT, "id"), NEEDS(BYTES, "guest_digest"),
         NEEDS(BYTES, "member_key"), INTEGER("valid_s")),
    CALL("invitation.list", READ, READS, ANSWER(invitations)),
    CALL("invitation.revoke", FULL, CHANGES, BUILD(INVITATION_REVOKE, invitation_revoke),
         NEEDS(TEXT, "id")),
    CALL("identity.prove", NONE, READS, SERVE(prove), CLAIM),
    CALL("user.join", NONE, CHANGES, SERVE(user_join), BYTES("invitation"), BYTES("proof")),

    CALL("raft.connect", STRANGER, READS, SERVE(raft), SPEAKER, TEXT("to_disk"), TEXT("mark"),
         BYTES("vouchers"), INTEGER("wire")),
    CALL("peer.hello", STRANGER, READS, SERVE(hello), SPEAKER, INTEGER("lease_ms"),
         INTEGER("election_ms"), INTEGER("level"), INTEGER("level_min"), TEXT("version"),
         BYTES("vouchers"), INTEGER("keys_epoch"), INTEGER("keys_index"),
         INTEGER("certificate_until_ms")),
    CALL("peer.keys", NONE, READS, SERVE(keys)),
    CALL("peer.join", STRANGER, CHANGES, SERVE(join), TEXT("cluster"), TEXT("name"),
         TEXT("address"), TEXT("disk"), BOOL("witness"), INTEGER("lease_ms"), INTEGER("level"),
         INTEGER("level_min"), BOOL("replace"), TEXT("unfit"), GUEST),
    CALL("peer.found", STRANGER, CHANGES, SERVE(found), GUEST, TEXT("cluster"), INTEGER("founders"),
         INTEGER("id"), INTEGER("to")),
    CALL("peer.preview", STRANGER, READS, SERVE(preview), GUEST, TEXT("name"), TEXT("disk")),
    CALL("peer.mark", KNOWN, CHANGES, SERVE(mark), TEXT("stage"), INTEGER("disk"), INTEGER("count"),
         INTEGER("token"), INTEGER("term"), INTEGER("index"), INTEGER("conf"), INTEGER("process"),
         TEXT("address"), INTEGER("your_disk"), INTEGER("your_count"), INTEGER("your_token")),
    CALL("peer.propose", MEMBER, CHANGES, SERVE(propose), BYTES("command"), BOOL("again"),
         INTEGER("until_ms")),
    CALL("peer.barrier", MEMBER, READS, SERVE(barrier), BOOL("glance")),
    CALL("peer.ended", MEMBER, CHANGES, SERVE(ended), INTEGER("incarnation")),
    CALL("peer.trouble", MEMBER, READS, SERVE(trouble), TEXT("text")),
    CALL("peer.log", MEMBER, READS, SERVE(log_end)),
    CALL("peer.agent", MEMBER, READS, SERVE(agent), NEEDS(TEXT, "agent")),
    CALL("peer.type", MEMBER, READS, SERVE(peer_type), NAME, BOOL("describe")),
    CALL("peer.watchdog", MEMBER, CHANGES, SERVE(watchdog), BOOL("begin"), BOOL("force")),
    CALL("peer.rekey", MEMBER, CHANGES, SERVE(own_rekey), TEXT("replaces")),
    CALL("peer.output", MEMBER, READS, SERVE(output), NAME, INTEGER("lines"), INTEGER("after")),
    CALL("peer.control", MEMBER, CHANGES, SERVE(peer_control), NEEDS(INTEGER, "id"),
         NEEDS(INTEGER, "code"), BYTES("data"), NEEDS(INTEGER, "limit_ms")),
    CALL("peer.seen", MEMBER, READS, SERVE(seen)),
    CALL("peer.unlisted", MEMBER, READS, SERVE(unlisted)),
    CALL("peer.reached", KNOWN, TELLS, HEAR(reached), INTEGER("term"), INTEGER("index")),
    CALL("peer.renew", MEMBER, TELLS, HEAR(renewal), INTEGER("node"), INTEGER("incarnation"),
         INTEGER("seq"), INTEGER("flags")),
    CALL("peer.renewed", MEMBER, TELLS, HEAR(renewed), INTEGER("incarnation"), INTEGER("seq"),
         INTEGER("position"), INTEGER("lease_ms")),
    CALL("peer.digest", MEMBER, TELLS, HEAR(digest), INTEGER("position"), INTEGER("digest")),
    CALL("peer.exposed", MEMBER, TELLS, HEAR(exposed), INTEGER("incarnation"), TEXT("text"),
         BOOL("old_monitor"), TEXT("trouble"), TEXTS("misses")),
    CALL("peer.lacks", MEMBER, TELLS, HEAR(lacks), NEEDS(LIST, "lacks")),
    CALL("peer.listed", MEMBER, TELLS, HEAR(listed), TEXT("keys")),
    CALL("peer.majority_ends", MEMBER, TELLS, HEAR(majority_ends)),
};

const struct method *method_at(size_t index)
{
    return index < sizeof methods / sizeof methods[0] ? &methods[index] : NULL;
}

const struct method *method_find(const char *name, bool tells)
{
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++)
        if (strcmp(methods[i].name, name) == 0 && (methods[i].does == TELLS) == tells)
            return &methods[i];
    return NULL;
}

bool method_is_internal(const struct method *m)
{
    return m->right >= RIGHT_STRANGER || strncmp(m->name, "peer.", 5) == 0;
}
