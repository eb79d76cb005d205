/* The table of REST endpoints. A new API call gets a row here, or one in `unrouted_calls`. */
#include "clients/web/rest/request.h"

#define ROW(method, at, operation, name, text, ...) \
    {.verb = method, .path = at, .id = operation, .call = name, .summary = text, __VA_ARGS__}
#define GET(path, id, call, summary, ...) ROW("GET", path, id, call, summary, .answer = __VA_ARGS__)
/* A read-only endpoint that uses POST, because its parameters need a body. */
#define ASK(path, id, call, summary, ...) \
    ROW("POST", path, id, call, summary, .answer = __VA_ARGS__)
#define CHANGE(verb, path, id, call, summary, ...) \
    ROW(verb, path, id, call, summary, .answer = "Change", __VA_ARGS__)
#define POST(...) CHANGE("POST", __VA_ARGS__)
#define PATCH(...) CHANGE("PATCH", __VA_ARGS__)
#define PUT(...) CHANGE("PUT", __VA_ARGS__)
#define DELETE(...) CHANGE("DELETE", __VA_ARGS__)
/* A PUT endpoint that creates an object, or updates it to match the body, through the planner. */
#define MAKE(path, id, call, summary, ...)                \
    ROW("PUT", path, id, call, summary, .answer = "Made", \
        .traits = ENDPOINT_CREATES | ENDPOINT_OPERATES | ENDPOINT_TAGGED, __VA_ARGS__)

/* An endpoint that runs several API calls; `call` is the one that needs the most permission. */
#define ROUTINE(path, id, call, summary, handler, options)                        \
    ROW("POST", path, id, call, summary, .answer = "Routine", .serve = (handler), \
        .body = (options), .traits = ENDPOINT_OPTIONAL_BODY)

#define ROLL(path, id, summary, handler, options)                                       \
    ROW("POST", path, id, "cluster.set", summary, .answer = "Roll", .serve = (handler), \
        .body = (options), .traits = ENDPOINT_OPTIONAL_BODY)

#define TAGGED .traits = ENDPOINT_TAGGED
#define CREATES .traits = ENDPOINT_CREATES
#define OPERATES .traits = ENDPOINT_OPERATES
#define OPTION(type, name) .options = {{name, PARAM_##type, OPTIONAL}}
#define OVERRIDES                                 \
    {"risk_running_twice", PARAM_BOOL, OPTIONAL}, \
    {                                             \
        "ignore_locked", PARAM_BOOL, OPTIONAL     \
    }
#define PLAN_OPTIONS \
    .options = {     \
        {"delete", PARAM_BOOL, OPTIONAL}, {"discard_state", PARAM_BOOL, OPTIONAL}, OVERRIDES}

static const struct endpoint endpoints[] = {
    GET("/status", "getStatus", "cluster.status", "The cluster, its nodes and groups", "Status"),
    GET("/attention", "getAttention", "cluster.attention", "Current problems", "Attention"),
    GET("/overview", "getOverview", "cluster.overview", "The console's overview", "Overview",
        .serve = rest_read_overview, OPTION(TEXT, "at")),
    GET("/risk", "getRisk", "cluster.risk", "The effect of losing each node", "Risk"),
    GET("/readiness", "getReadiness", "cluster.readiness", "The takeover checks' results",
        "Readiness", .hides = "name"),
    ASK("/validate", "validateCluster", "cluster.validate", "Check all nodes", "Validation"),
    GET("/stories", "listStories", "stories.list", "Event summaries, newest first", "[Story]"),
    GET("/stories/{id}", "getStory", "stories.get", "A story: one cause with all its effects",
        "Story"),
    GET("/why/{kind}/{name}", "getWhy", "why.get", "Explain a group, resource or node",
        "Explanation"),
    GET("/history", "getHistory", "history.get", "The state at an earlier time", "History",
        .serve = rest_read_history, OPTION(TEXT, "at"), .hides = "detail"),
    ASK("/whatif", "rehearse", "whatif.run", "Simulate calls (dry run)", "Rehearsal"),
    GET("/events", "listEvents", "events.list", "List or stream events", "[Event]",
        .serve = rest_serve_events, .traits = ENDPOINT_STREAMS),
    GET("/operations", "listOperations", "operation.list", "Current operations", "[Operation]"),
    GET("/operations/{id}", "getOperation", "operation.get", "An operation or its outcome",
        "Operation", .serve = rest_serve_operation, OPTION(TEXT, "wait"), .hides = "ended"),

    GET("/cluster", "getCluster", "cluster.get", "The settings of the cluster", "Cluster", TAGGED),
    PATCH("/cluster", "setCluster", "cluster.set", "Set properties of the cluster"),
    POST("/cluster/maintenance", "maintainCluster", "cluster.maintenance",
         "Suspend or resume recovery in the whole cluster"),
    ROUTINE("/cluster/stop", "stopCluster", "cluster.set",
            "Stop all groups, and remember which were online", rest_stop_cluster, "StopOptions"),
    ROUTINE("/cluster/start", "startCluster", "cluster.set", "Start what the stop has stopped",
            rest_start_cluster, "StartOptions"),
    ROUTINE("/cluster/release", "releaseCluster", "cluster.set",
            "Stop managing all services, and leave them running", rest_release_cluster, NULL),
    ROUTINE("/cluster/adopt", "adoptCluster", "cluster.set", "Take running services over",
            rest_adopt_cluster, NULL),
    GET("/cluster/roll", "getRoll", "cluster.status", "The progress of the roll", "Roll",
        .serve = rest_read_roll),
    ROLL("/cluster/roll", "beginRoll", "Begin a roll, and drain its first node", rest_begin_roll,
         "RollOptions"),
    ROLL("/cluster/roll/continue", "continueRoll",
         "Continue the roll, until its next node is drained", rest_continue_roll,
         "RollContinuation"),
    ROLL("/cluster/roll/abort", "abortRoll", "Give the roll up", rest_abort_roll, "RollAbort"),
    ROW("PUT", "/cluster/witness", "setWitness", "cluster.set_witness",
        "Set up, replace or remove a share, a bucket or fencing as the witness",
        .answer = "WitnessChange", .serve = rest_change_or_check, .hides = "check_only"),
    POST("/cluster/update-level", "updateLevel", "cluster.update_level",
         "Raise the functional level"),

    GET("/definition", "getDefinition", "cluster.get", "Export the configuration", "Definition",
        .serve = rest_read_definition,
        .options = {{"group", PARAM_TEXT, OPTIONAL}, {"node", PARAM_TEXT, OPTIONAL}},
        .traits = ENDPOINT_TAGGED | ENDPOINT_TOML),
    ASK("/definition/plan", "planDefinition", "whatif.run", "Preview applying a definition", "Made",
        .serve = rest_plan_or_apply, .body = "Definition", PLAN_OPTIONS, .traits = ENDPOINT_TOML),
    ASK("/definition/propose", "proposeDefinition", "group.propose",
        "Propose a group for a unit, container or guest of a node", "Proposal"),
    ROW("PUT", "/definition", "applyDefinition", "cluster.set", "Apply a definition",
        .answer = "Made", .serve = rest_plan_or_apply, .body = "Definition", PLAN_OPTIONS,
        .traits = ENDPOINT_OPERATES | ENDPOINT_TAGGED | ENDPOINT_TOML),

    GET("/nodes", "listNodes", "node.list", "All nodes", "[Node]"),
    GET("/nodes/{name}", "getNode", "node.get", "A node", "Node", TAGGED),
    PATCH("/nodes/{name}", "setNode", "node.set", "Set properties of a node"),
    POST("/nodes/{name}/pause", "pauseNode", "node.pause", "Pause or drain a node", OPERATES),
    POST("/nodes/{name}/resume", "resumeNode", "node.resume", "Resume a paused node"),
    ROUTINE("/nodes/{name}/drill", "drillNode", "node.pause",
            "Move a node's groups away and back, and measure their downtime", rest_run_drill,
            "DrillOptions"),
    GET("/nodes/{name}/drill", "getDrill", "node.get",
        "The progress or result of this server's last drill", "Routine", .serve = rest_read_drill),
    ROUTINE("/nodes/{name}/drill/cancel", "cancelDrill", "node.pause",
            "Interrupt the drill that this server runs", rest_cancel_drill, "DrillCancellation"),
    /* Hide risk_running_twice: it would act like fence.confirm, which REST does not offer. */
    POST("/nodes/{name}/evict", "evictNode", "node.evict", "Remove a node from the cluster",
         .hides = "risk_running_twice"),
    POST("/nodes/{name}/fence", "fenceNode", "fence.node", "Power off or reboot a node"),
    ASK("/nodes/{name}/fence-test", "testFencing", "fence.test", "Test a node's fence devices",
        "[map]"),
    PUT("/nodes/{name}/fence-levels/{level}", "setFenceLevel", "fence.level",
        "Set the devices of a fence level"),

    GET("/groups", "listGroups", "group.list", "A page of groups", "GroupPage",
        .serve = rest_read_page),
    POST("/groups", "createGroup", "group.create", "Create a group", CREATES),
    GET("/groups/{name}", "getGroup", "group.get", "A group with its resources", "Group", TAGGED),
    GET("/groups/{name}/settings", "getGroupSettings", "group.get",
        "A group's settings, without defaults", "GroupSettings", .serve = rest_read_settings,
        TAGGED),
    GET("/groups/{name}/readiness", "getGroupReadiness", "cluster.readiness",
        "The results of a group's takeover checks", "Readiness"),
    MAKE("/groups/{name}", "putGroup", "group.create", "Create or update a group",
         .serve = rest_put_group, .body = "GroupSettings", PLAN_OPTIONS),
    PATCH("/groups/{name}", "setGroup", "group.set", "Change some settings of a group"),
    DELETE("/groups/{name}", "deleteGroup", "group.delete", "Delete an empty group"),
    POST("/groups/{name}/online", "onlineGroup", "group.online", "Start a group", OPERATES),
    POST("/groups/{name}/offline", "offlineGroup", "group.offline", "Stop a group", OPERATES),
    ROUTINE("/groups/{name}/restart", "restartGroup", "resource.restart",
            "Restart a group in place", rest_restart_group, "RestartOptions"),
    POST("/groups/{name}/move", "moveGroup", "group.move", "Move a group", OPERATES),
    ROUTINE("/groups/{name}/drill", "drillGroup", "group.visit",
            "Move a group away and back, and test it as a client", rest_run_drill, "DrillOptions"),
    GET("/groups/{name}/drill", "getGroupDrill", "group.get",
        "The progress or result of this server's last drill", "Routine", .serve = rest_read_drill),
    ROUTINE("/groups/{name}/drill/cancel", "cancelGroupDrill", "group.visit",
            "Interrupt the drill that this server runs", rest_cancel_drill, "DrillCancellation"),
    POST("/groups/{name}/cancel", "cancelGroup", "group.cancel", "Cancel a group's operation",
         OPERATES),
    POST("/groups/{name}/rename", "renameGroup", "group.rename", "Rename a group"),
    POST("/groups/{name}/dependencies", "addGroupDependency", "group.depend",
         "Add a dependency on another group"),
    DELETE("/groups/{name}/dependencies/{on}", "removeGroupDependency", "group.undepend",
           "Remove a dependency on another group"),

    GET("/resources", "listResources", "resource.list", "A page of resources", "ResourcePage",
        .serve = rest_read_page),
    POST("/resources", "createResource", "resource.create", "Create a resource", CREATES),
    GET("/resources/{name}", "getResource", "resource.get", "A resource", "Resource", TAGGED),
    GET("/resources/{name}/settings", "getResourceSettings", "resource.get",
        "A resource's settings, without defaults", "ResourceSettings", .serve = rest_read_settings,
        TAGGED),
    GET("/resources/{name}/logs", "getLogs", "resource.logs", "A resource's service log", "Output"),
    MAKE("/resources/{name}", "putResource", "resource.create", "Create or update a resource",
         .serve = rest_put_resource, .body = "ResourceSettings", .options = {OVERRIDES}),
    PATCH("/resources/{name}", "setResource", "resource.set", "Change some settings of a resource"),
    DELETE("/resources/{name}", "deleteResource", "resource.delete", "Delete a resource"),
    ASK("/resources/{name}/disk-test", "testDisk", "disk.test",
        "Prove that a resource's disk refuses former owners", "DiskTest", .serve = rest_serve_read),
    ASK("/disk-release", "releaseDisk", "disk.release", "Remove a disk's reservation",
        "DiskRelease", .serve = rest_serve_read),
    GET("/guests", "listGuests", "guest.list", "The guests that the cluster holds", "GuestList"),
    GET("/guests/{name}", "getGuest", "guest.get", "The definition of a guest", "GuestDefinition"),
    GET("/guests/{name}/diff", "compareGuestVersions", "guest.get",
        "The differences of two versions", "GuestDiff", .serve = rest_compare_guest_versions,
        .options = {{"from", PARAM_INTEGER, OPTIONAL}, {"to", PARAM_INTEGER, OPTIONAL}},
        .hides = "version"),
    ROW("PUT", "/guests/{name}", "defineGuest", "guest.define", "Change the definition of a guest",
        .answer = "GuestChange", .serve = rest_change_or_check, .hides = "check_only"),
    ASK("/guests/{name}/adopt", "adoptGuest", "guest.adopt", "Hand a guest over to the cluster",
        "GuestAdoption", .serve = rest_change_or_check),
    ASK("/guests/{name}/release", "releaseGuest", "guest.release", "Hand a guest back to libvirt",
        "GuestRelease", .serve = rest_change_or_check),
    POST("/resources/{name}/online", "onlineResource", "resource.online", "Start a resource",
         OPERATES),
    POST("/resources/{name}/offline", "offlineResource", "resource.offline", "Stop a resource",
         OPERATES),
    POST("/resources/{name}/restart", "restartResource", "resource.restart", "Restart a resource",
         OPERATES),
    ROUTINE("/resources/{name}/rolling-restart", "restartCopiesInTurn", "resource.restart",
            "Restart the copies of a set's resource one at a time", rest_restart_copies_in_turn,
            "RestartOptions"),
    POST("/resources/{name}/fail", "failResource", "resource.fail", "Treat a resource as failed"),
    POST("/resources/{name}/run", "runResource", "resource.run", "Run the job of a timer now"),
    POST("/resources/{name}/maintenance", "maintainResource", "resource.maintenance",
         "Begin or end the maintenance of a resource"),
    POST("/resources/{name}/lock", "lockResource", "resource.lock",
         "Keep a resource running or stopped, or renew a lock"),
    POST("/resources/{name}/unlock", "unlockResource", "resource.unlock",
         "Release one lock of a resource, or all"),
    POST("/resources/{name}/move", "moveResource", "resource.move",
         "Put a resource into another group"),
    POST("/resources/{name}/rename", "renameResource", "resource.rename", "Rename a resource"),
    PUT("/resources/{name}/dependencies", "setDependencies", "resource.dependencies",
        "Replace a resource's dependencies"),
    POST("/resources/{name}/dependencies", "addDependency", "resource.depend", "Add a dependency"),
    DELETE("/resources/{name}/dependencies/{on}", "removeDependency", "resource.undepend",
           "Remove a dependency"),
    POST("/resources/{name}/owners", "addOwner", "resource.add_owner", "Add a possible owner"),
    DELETE("/resources/{name}/owners/{node}", "removeOwner", "resource.remove_owner",
           "Remove a possible owner"),

    GET("/types", "listTypes", "type.list", "The types of resources", "[Type]"),
    GET("/types/{name}", "getType", "type.get", "A type and its properties", "Type"),
    GET("/group-properties", "listGroupProperties", "cluster.get", "The properties of groups",
        "[Property]", .serve = rest_read_group_properties),
    GET("/node-properties", "listNodeProperties", "cluster.get", "The properties of nodes",
        "[Property]", .serve = rest_read_node_properties),

    GET("/networks", "listNetworks", "network.list", "All networks", "[Network]"),
    GET("/networks/{name}", "getNetwork", "network.get", "A network", "Network"),
    PATCH("/networks/{name}", "setNetwork", "network.set", "Set properties of a network"),
    POST("/networks/{name}/rename", "renameNetwork", "network.rename", "Rename a network"),
    GET("/interfaces/{name}", "getInterface", "interface.get", "An interface", "Interface"),

    GET("/attributes", "listAttributes", "attribute.list", "All attributes", "Attributes"),
    PUT("/attributes/{name}", "setAttribute", "attribute.set", "Set an attribute"),
    DELETE("/attributes/{name}", "deleteAttribute", "attribute.delete", "Delete an attribute"),

    GET("/fencing", "getFencing", "fence.list", "Fence devices, and the levels of nodes", "map"),
    GET("/fencing/agents", "listFenceAgents", "fence.agents", "This node's fence agents", "[map]"),
    ASK("/fencing/describe", "describeFenceAgent", "fence.describe", "A fence agent's metadata",
        "map"),
    PUT("/fencing/devices/{name}", "setFenceDevice", "fence.create",
        "Create a fence device, or change it"),
    DELETE("/fencing/devices/{name}", "deleteFenceDevice", "fence.delete", "Delete a fence device"),

    GET("/registry", "getRegistryKey", "registry.get", "A key of the registry", "RegistryKey"),
    ASK("/registry/read", "readRegistry", "registry.read", "Read values atomically",
        "[RegistryValue?]"),
    POST("/registry/write", "writeRegistry", "registry.write", "Change the registry"),

    GET("/identity", "getIdentity", "identity.get", "Identify the caller and the cluster", "map"),
    GET("/access", "listAccess", "access.list", "List permissions", "map",
        .serve = rest_read_access),
    PUT("/access/{name}", "grantAccess", "access.grant", "Grant a permission",
        .serve = rest_change_access),
    DELETE("/access/{name}", "removeAccess", "access.remove", "Remove an entry",
           .serve = rest_change_access),
    POST("/access/{name}/deny", "denyAccess", "access.deny", "Block a user",
         .serve = rest_change_access),
    POST("/access/{name}/undeny", "undenyAccess", "access.undeny", "Unblock a user",
         .serve = rest_change_access),
    POST("/tokens", "createToken", "token.create",
         "Add an API token (hft_ and 40 random hexadecimal digits) by its SHA-256"),
    ROW("POST", "/invitations", "inviteUser", "invitation.create", "Invite a user", .answer = "map",
        .serve = rest_invite_user, .body = "UserInvitation"),
    GET("/invitations", "listInvitations", "invitation.list", "All invitations", "[map]"),
    DELETE("/invitations/{id}", "revokeInvitation", "invitation.revoke", "Revoke an invitation"),
};

const struct unrouted unrouted_calls[] = {
    {"cluster.survey", "is part of quorum recovery, which requires local access"},
    {"cluster.recover", "abandons the other nodes, and requires local access"},
    {"cluster.secure", "can lock clients out: `holdfast cluster secure` checks first"},
    {"cluster.management", "is a step of POST /cluster/release and /cluster/adopt"},
    {"cluster.probe", "is a part of the dry run of POST /cluster/adopt"},
    {"cluster.time", "supports retries, for which REST has Idempotency-Key"},
    {"cluster.digest", "compares replicas, for tests"},
    {"fence.confirm", "a false confirmation can cause split brain: use `holdfast fence confirm`"},
    {"fence.watchdog", "resets a machine, in a test that `holdfast fence` runs"},
    {"witness.step", "formats a disk, as a part of `holdfast cluster witness`"},
    {"attribute.view", "is for a process of the node itself"},
    {"guest.tunnel", "is for a process of the node itself"},
    {"witness.poll", "is for a process of the node itself"},
    {"guest.local", "is for a process of the node itself"},
    {"guest.claim", "is for a process of the node itself"},
    {"guest.hand_in", "is for a process of the node itself"},
    {"node.report", "is a part of `holdfast report`"},
    {"node.rekey", "rotates the key that identifies a node, and has no dry run"},
    {"node.down", "is only a step of POST /whatif"},
    {"resource.rehearse_take_over", "is part of the answers to plans"},
    {"resource.predict_guard", "is part of the answers to plans and creations"},
    {"resource.control", "carries the binary control codes of the C API, and has no dry run"},
    {"events.follow", "is GET /events with Accept: text/event-stream"},
    {"node.metrics", "is GET /metrics, outside of /api"},
    {"identity.assume", "is used by holdfast-web to act for a web user"},
    {"identity.prove", "belongs to joining, and needs the caller's own TLS key"},
    {"user.join", "belongs to joining, and needs the caller's own TLS key"},
    {0},
};

const struct endpoint *endpoint_by_index(size_t index)
{
    return index < sizeof endpoints / sizeof endpoints[0] ? &endpoints[index] : NULL;
}
