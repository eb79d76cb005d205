#include <string.h>

#include "clients/cli/cli.h"

#define WHATIF (OPTION_BIT(STALE) | OPTION_BIT(VERBOSE) | OPTION_BIT(HORIZON))
#define CHANGES (OPTION_BIT(IGNORE_LOCKED) | OPTION_BIT(SET) | OPTION_BIT(WAIT))

static const char export_notes[] =
    "Prints TOML, without defaults, and with secrets masked. With GROUPs, only those.\n"
    "  holdfast export >cluster.toml\n";

static const char definition_notes[] =
    "FILE is a definition such as `holdfast export` writes; - is standard input. What it does not\n"
    "name stays as it is. A property that it leaves out of an object goes back to its default.\n"
    "`plan` changes nothing, and ends with status 5 if there are differences. `apply` goes on\n"
    "where an earlier one was broken off.\n"
    "  holdfast plan cluster.toml\n"
    "  holdfast apply cluster.toml --wait\n";

static const char instruction_notes[] =
    "An instruction tells the resources of one type how to do it. VALUE is a number if it looks\n"
    "like one (2, 0x1f), otherwise text; PROP:sz=VALUE and PROP:dword=VALUE force it. A type may\n"
    "have words for its numbers.\n"
    "  holdfast group offline DemoGroup --set process=kill\n"
    "  holdfast group offline DemoGroup --set \"Virtual Machine=2\" --wait\n";

static const char wait_notes[] =
    "Waits as long as it takes, or for --timeout: then the status is 4. Nodes that do not\n"
    "answer, or have no quorum, are waited for, too.\n";

static const char setting_notes[] =
    "VALUE is a number if it looks like one (2, 0x1f), otherwise text; PROP:sz=VALUE,\n"
    "PROP:dword=VALUE and PROP:multi=VALUE force it. A PROP given more than once is a list.\n"
    "PROP:stdin=TEXT appends standard input to TEXT, for secrets: Secrets:stdin=DB_PASSWORD=\n"
    "Secrets=NAME=VALUE keeps a resource's other secrets; Secrets=NAME= removes one.\n"
    "Choices have words, times may have a unit: RestartAction=failover, PendingTimeout=3min.\n";

static const char create_notes[] =
    "The group must exist. `holdfast type show TYPE` lists the properties of a type. The\n"
    "CommandLine of a process must stay in the foreground: when it ends, the resource has failed.\n"
    "  holdfast resource create DemoGroup/web --type process CommandLine=\"exec myserver\"\n";

static const char get_notes[] =
    "With one PROP only its value is printed; a list, one item a line. Otherwise also whether it\n"
    "was set or is the default, and what it is for. `set` takes values as they are printed here.\n";

static const char pause_notes[] =
    "A paused node receives no groups, and keeps those that it has. With --drain they move away,\n"
    "a few at a time, the most important first; --wait waits until that has ended.\n";

static const char found_notes[] =
    "Run on the machine that is to be the first node; it ends with the command that adds others.\n"
    "NAME is the cluster's (default: the host name with -cluster after it). The address is that "
    "of\n"
    "the device with the default route, and port 7400. --socket is that of the new node.\n"
    "  holdfast cluster create production\n";

static const char join_notes[] =
    "Run on the machine that is to be a member. TOKEN is from `holdfast node invite NAME`; `-`\n"
    "reads it from standard input. In an open cluster HOST:PORT of a node will do. That node "
    "tells\n"
    "the settings for the new file. Without --address, the address is that of the device that\n"
    "reaches this node, with the same port. --socket is that of the new node.\n"
    "  holdfast node join TOKEN --wait\n"
    "With --replace a node comes back empty, under its name: after status 71, with a new disk, or\n"
    "evicted. In an open cluster it needs no HOST:PORT, if its file is still there.\n"
    "  holdfast node join TOKEN --replace --wait\n";

static const char invite_notes[] =
    "Prints the command for the guest, with a token that is good once and is shown only here.\n"
    "It ends an open invitation for NAME, as `holdfast access revoke NAME` does. A user has one\n"
    "key: an existing user gets a new one, and keeps its level unless an option says otherwise.\n";

static const char token_notes[] =
    "Prints the token, which is shown only here. It works on every node until it is revoked:\n"
    "  curl -H \"Authorization: Bearer $TOKEN\" https://n1:7443/api/v1/overview\n";

static const char login_notes[] =
    "TOKEN is from `holdfast user invite NAME`; `-` reads it from standard input. The new key is\n"
    "kept in ~/.config/holdfast/CLUSTER, and used by all commands from then on.\n";

static const char recover_notes[] =
    "Only when a majority of the voters is gone and never comes back: on the node that is left, "
    "or\n"
    "of several on the one with the newest log, as root. It shows what would be lost and asks; "
    "the\n"
    "node is then started again and goes on alone, in a new epoch. All others are left behind, "
    "and\n"
    "come back only empty: holdfast node join --replace. See docs/how-to/recover-quorum.md.\n";

static const char depend_notes[] =
    "OTHER is added to what it needs. An expression, with each name in brackets, replaces it:\n"
    "  holdfast resource depend web --on \"([disk1] and [ip]) or [disk2]\"\n"
    "An empty expression (\"[]\") takes everything away.\n";

static const char owners_notes[] =
    "Without more words, prints them. `set` without nodes allows all nodes again.\n";

static const char why_notes[] =
    "Where it is, since when, by which command and rule; which nodes were considered; what is\n"
    "not as wanted, and why; what is waiting; what comes next.\n";

static const char whatif_notes[] =
    "Nothing is changed: the real rules run on a copy of the state, where every start and stop\n"
    "succeeds at once, unless the properties rule it out.\n";

static const char watch_notes[] =
    "Keys: arrows select, Enter tells why, / finds, Esc goes back, PgUp and PgDn scroll, q ends.\n"
    "Without a terminal, and with --at, the page is printed once. --at takes a time like "
    "`replay`.\n"
    "  holdfast watch --at -10m\n";

static const char replay_notes[] =
    "TIME is 2026-01-31T15:04:05.123, with a Z at its end in UTC and otherwise local; 15:04 or\n"
    "15:04:05, today; or -90s, -10m, -2h, -1d, so long ago. It is found as far back as this node\n"
    "keeps its log.\n"
    "  holdfast replay --at -10m\n";

static const char level_up_notes[] =
    "Without --level, to the highest that all nodes know. It never goes down. `holdfast cluster\n"
    "get` tells the level and the highest possible one, `holdfast node show` what a node knows.\n";

static const char fence_notes[] =
    "`agent` is a program of Debian's package fence-agents, or an absolute path; FenceTimeout,\n"
    "FenceRetries and FenceDelay are ours; all else is given to the agent. One that exists is\n"
    "changed: NAME= takes a parameter away. Passwords are never shown again.\n"
    "  holdfast fence create ipmi-a agent=fence_ipmilan ip=10.0.0.9 username=op password=...\n";

static const char test_notes[] =
    "With --watchdog the machine is reset at once: drain it first, and call this on another node.\n"
    "It ends when the node is back; status 0 if it was reset as soon as SelfFencing relies on.\n"
    "  holdfast node pause n2 --drain --wait && holdfast fence test n2 --watchdog\n";

static const char level_notes[] =
    "All devices of a level must succeed; if one does not, the next level is tried. Without\n"
    "devices the level is removed.\n"
    "  holdfast fence level n1 1 ipmi-a\n"
    "  holdfast fence level n1 2 pdu-left:7,pdu-right:7\n";

static const char access_notes[] =
    "NAME is a user (`holdfast user invite` makes one); uid:1000, gid:27, uid:carol or gid:adm\n"
    "for accounts on a node's own socket; or subject:CN=ops for a certificate of the company's\n"
    "authority, as `holdfast whoami` shows it to its holder. A denial wins over every grant,\n"
    "also through a group, until `access undeny`. Root on a node is never refused.\n";

static const char secure_notes[] =
    "In an open cluster, whoever reaches a node's port may do everything. A secured cluster "
    "serves\n"
    "only the nodes and users that it lists, and root on a node. Services keep running.\n"
    "  holdfast cluster secure --check\n";

static const char registry_notes[] = "KEY is a path with backslashes, in quotes for the shell; '' "
                                     "is the root. Whoever may read the\n"
                                     "cluster can read the registry: it is no place for secrets.\n"
                                     "  holdfast registry set 'Backup\\Jobs' Keep 14 --dword\n";

static const char follow_notes[] =
    "With --follow and --json each event is one line of JSON. --since takes a time like `replay`.\n"
    "  holdfast events --since -10m\n";

const struct command commands[] = {
    {"cluster", "status", "nodes, groups, and what needs care", WORD_NONE, REST_NONE,
     OPTION_BIT(STALE), 0, NULL, run_cluster_status},
    {"cluster", "digest", "digest of this node's copy of the state, to compare nodes", WORD_NONE,
     REST_NONE, 0, 0, NULL, run_cluster_digest},
    {"cluster", "get", "print properties of the cluster", WORD_NONE, REST_NAMES, OPTION_BIT(STALE),
     0, get_notes, run_cluster_get},
    {"cluster", "set", "change properties of the cluster", WORD_NONE, REST_SETTINGS,
     OPTION_BIT(EXPECT), 0, setting_notes, run_cluster_set},
    {"cluster", "create", "make this machine the first node of a new cluster", WORD_NONE,
     REST_NEW_NAME,
     OPTION_BIT(NAME) | OPTION_BIT(ADDRESS) | OPTION_BIT(DATA) | OPTION_BIT(CONFIG) |
         OPTION_BIT(NO_START) | OPTION_BIT(OPEN),
     0, found_notes, run_cluster_create},
    {"cluster", "secure", "refuse every caller that has not been given access", WORD_NONE,
     REST_NONE, OPTION_BIT(CHECK) | OPTION_BIT(OFF), 0, secure_notes, run_cluster_secure},
    {"cluster", "recover", "go on without a majority that is lost for good", WORD_NONE, REST_NONE,
     OPTION_BIT(YES) | OPTION_BIT(FORCE), 0, recover_notes, run_cluster_recover},

    {"cluster", "update-level", "raise the functional level, when all nodes are upgraded",
     WORD_NONE, REST_NONE, OPTION_BIT(LEVEL), 0, level_up_notes, run_cluster_update_level},

    {"node", "list", "all nodes", WORD_NONE, REST_NONE, OPTION_BIT(STALE), 0, NULL, run_node_list},
    {"node", "show", "one node", WORD_NODE, REST_NONE, 0, 0, NULL, run_node_show},
    {"node", "pause", "let a node receive no groups, or drain it", WORD_NODE, REST_NONE,
     OPTION_BIT(DRAIN) | OPTION_BIT(TARGET) | OPTION_BIT(REMAIN) | OPTION_BIT(RETRY) |
         OPTION_BIT(AVOID) | OPTION_BIT(WAIT),
     0, pause_notes, run_node_pause},
    {"node", "resume", "end the pause of a node", WORD_NODE, REST_NONE, OPTION_BIT(FAILBACK), 0,
     NULL, run_node_resume},
    {"node", "evict", "take a node out of the cluster", WORD_NODE, REST_NONE,
     OPTION_BIT(FORCE) | OPTION_BIT(RISK_TWICE), 0, NULL, run_node_evict},
    {"node", "invite", "make a token with which a machine becomes a node", WORD_NEW_GROUP,
     REST_NONE, OPTION_BIT(VALID), 0, invite_notes, run_node_invite},
    {"node", "rekey", "give a node a new key, and end its old one", WORD_NODE, REST_NONE, 0, 0,
     NULL, run_node_rekey},
    {"node", "join", "make this machine a node of a cluster", WORD_NONE, REST_ADDRESSES,
     OPTION_BIT(NAME) | OPTION_BIT(ADDRESS) | OPTION_BIT(DATA) | OPTION_BIT(CONFIG) |
         OPTION_BIT(WITNESS) | OPTION_BIT(REPLACE) | OPTION_BIT(NO_START) | OPTION_BIT(WAIT) |
         OPTION_BIT(TOKEN_FILE),
     0, join_notes, run_node_join},
    {"node", "set", "change properties of a node", WORD_NODE, REST_SETTINGS, OPTION_BIT(EXPECT), 0,
     setting_notes, run_node_set},
    {"node", "get", "print properties of a node", WORD_NODE, REST_NAMES, OPTION_BIT(STALE), 0,
     get_notes, run_node_get},

    {"group", "list", "all groups", WORD_NONE, REST_NONE, OPTION_BIT(STALE), 0, NULL,
     run_group_list},
    {"group", "show", "one group with its resources, in order of start", WORD_GROUP, REST_NONE,
     OPTION_BIT(STALE), 0, NULL, run_group_show},
    {"group", "create", "a new, empty group", WORD_NEW_GROUP, REST_SETTINGS, OPTION_BIT(PREFERRED),
     0, setting_notes, run_group_create},
    {"group", "delete", "remove an empty group", WORD_GROUP, REST_NONE, OPTION_BIT(RISK_TWICE), 0,
     NULL, run_plain_change},
    {"group", "online", "start a group's resources", WORD_GROUP, REST_NONE,
     CHANGES | OPTION_BIT(NODE) | OPTION_BIT(BEST_NODE) | OPTION_BIT(IGNORE_AFFINITY) |
         OPTION_BIT(RISK_TWICE),
     0, instruction_notes, run_group_online},
    {"group", "offline", "stop a group's resources, and keep them stopped", WORD_GROUP, REST_NONE,
     CHANGES, 0, instruction_notes, run_group_offline},
    {"group", "move", "move a group to another node", WORD_GROUP, REST_NONE,
     CHANGES | OPTION_BIT(TO) | OPTION_BIT(QUEUE) | OPTION_BIT(RETURN_ON_ERROR) |
         OPTION_BIT(HIGH_PRIORITY) | OPTION_BIT(IGNORE_AFFINITY) | OPTION_BIT(RISK_TWICE),
     0, instruction_notes, run_group_move},
    {"group", "cancel", "end the operation of a group that is queued or under way", WORD_GROUP,
     REST_NONE, 0, 0, NULL, run_group_cancel},
    {"group", "rename", "give a group another name", WORD_GROUP, REST_ONE_NAME,
     OPTION_BIT(RISK_TWICE), 0, NULL, run_plain_change},
    {"group", "set", "change properties of a group", WORD_GROUP, REST_SETTINGS,
     OPTION_BIT(PREFERRED) | OPTION_BIT(EXPECT), 0, setting_notes, run_group_set},
    {"group", "get", "print properties of a group", WORD_GROUP, REST_NAMES, OPTION_BIT(STALE), 0,
     get_notes, run_group_get},

    {"resource", "list", "all resources", WORD_NONE, REST_NONE,
     OPTION_BIT(STALE) | OPTION_BIT(GROUP), 0, NULL, run_resource_list},
    {"resource", "show", "one resource with its properties", WORD_RESOURCE, REST_NONE,
     OPTION_BIT(STALE), 0, NULL, run_resource_show},
    {"resource", "logs", "what it wrote last, where it runs or ran", WORD_RESOURCE, REST_NONE,
     OPTION_BIT(FOLLOW) | OPTION_BIT(LINES) | OPTION_BIT(NODE) | OPTION_BIT(STALE), 0, NULL,
     run_resource_logs},
    {"resource", "create", "a new resource in a group", WORD_NEW_RESOURCE, REST_SETTINGS,
     OPTION_BIT(TYPE) | OPTION_BIT(RISK_TWICE), OPTION_BIT(TYPE), create_notes,
     run_resource_create},
    {"resource", "delete", "remove a resource, and its logs on all nodes", WORD_RESOURCE, REST_NONE,
     OPTION_BIT(RISK_TWICE), 0, NULL, run_resource_delete},
    {"resource", "online", "start a resource and what it needs", WORD_RESOURCE, REST_NONE,
     CHANGES | OPTION_BIT(BEST_NODE) | OPTION_BIT(IGNORE_AFFINITY) | OPTION_BIT(TEMPORARY) |
         OPTION_BIT(RISK_TWICE),
     0, instruction_notes, run_resource_online},
    {"resource", "offline", "stop a resource and what needs it", WORD_RESOURCE, REST_NONE,
     CHANGES | OPTION_BIT(FORCE) | OPTION_BIT(TEMPORARY), 0, instruction_notes,
     run_resource_offline},
    {"resource", "restart", "stop a resource and start it again", WORD_RESOURCE, REST_NONE,
     CHANGES | OPTION_BIT(RISK_TWICE), 0, instruction_notes, run_resource_restart},
    {"resource", "move", "move it, and all that dependencies connect, to another group",
     WORD_RESOURCE, REST_NONE, OPTION_BIT(TO) | OPTION_BIT(RISK_TWICE), OPTION_BIT(TO), NULL,
     run_resource_move},
    {"resource", "maintenance", "while on, its failures are noted and not acted upon",
     WORD_RESOURCE, REST_SWITCH, 0, 0, NULL, run_resource_maintenance},
    {"resource", "owners", "the nodes on which a resource may run", WORD_RESOURCE, REST_OWNERS,
     OPTION_BIT(STALE), 0, owners_notes, run_resource_owners},
    {"resource", "fail", "treat a resource as failed, to try its failover policy", WORD_RESOURCE,
     REST_NONE, 0, 0, NULL, run_resource_fail},
    {"resource", "rename", "give a resource that is offline another name", WORD_RESOURCE,
     REST_ONE_NAME, OPTION_BIT(RISK_TWICE), 0, NULL, run_resource_rename},
    {"resource", "depend", "make a resource need another", WORD_RESOURCE, REST_NONE, OPTION_BIT(ON),
     OPTION_BIT(ON), depend_notes, run_resource_depend},
    {"resource", "undepend", "make a resource no longer need another", WORD_RESOURCE, REST_NONE,
     OPTION_BIT(ON), OPTION_BIT(ON), NULL, run_resource_undepend},
    {"resource", "set", "change properties of a resource", WORD_RESOURCE, REST_SETTINGS,
     OPTION_BIT(EXPECT) | OPTION_BIT(RISK_TWICE), 0, setting_notes, run_resource_set},
    {"resource", "get", "print properties of a resource", WORD_RESOURCE, REST_NAMES,
     OPTION_BIT(STALE), 0, get_notes, run_resource_get},

    {"operation", "list", "what is under way, and what waits", WORD_NONE, REST_NONE,
     OPTION_BIT(STALE), 0, NULL, run_operation_list},
    {"operation", "show", "one operation", WORD_OPERATION, REST_NONE, OPTION_BIT(STALE), 0, NULL,
     run_operation_show},
    {"operation", "cancel", "end an operation that is queued or under way", WORD_OPERATION,
     REST_NONE, 0, 0, NULL, run_operation_cancel},
    {"operation", "wait", "wait for the end of an operation", WORD_OPERATION, REST_NONE, 0, 0, NULL,
     run_operation_wait},

    {"wait", "group", "until a group is Online, or in the state given", WORD_GROUP, REST_STATE,
     OPTION_BIT(NODE) | OPTION_BIT(NOT_NODE), 0, wait_notes, run_wait_group},
    {"wait", "resource", "until a resource is Online, or in the state given", WORD_RESOURCE,
     REST_STATE, OPTION_BIT(NODE) | OPTION_BIT(NOT_NODE), 0, wait_notes, run_wait_resource},
    {"wait", "node", "until a node is Up, or in the state given", WORD_NODE, REST_STATE, 0, 0,
     wait_notes, run_wait_node},
    {"wait", "nodes", "until all nodes are Up, or in the state given", WORD_NONE, REST_STATE, 0, 0,
     wait_notes, run_wait_nodes},
    {"wait", "idle", "until no operation is under way or waits", WORD_NONE, REST_NONE, 0, 0,
     wait_notes, run_wait_idle},

    {"fence", "create", "set what a fence device is: its agent and parameters", WORD_NEW_GROUP,
     REST_SETTINGS, OPTION_BIT(FORCE), 0, fence_notes, run_fence_create},
    {"fence", "delete", "remove a fence device", WORD_NEW_GROUP, REST_NONE, 0, 0, NULL,
     run_fence_delete},
    {"fence", "level", "NODE LEVEL [DEVICE[:OUTLET],...]: what switches it off", WORD_NODE,
     REST_NAMES, 0, 0, level_notes, run_fence_level},
    {"fence", "list", "fence devices, and where the fencing of each node stands", WORD_NONE,
     REST_NONE, OPTION_BIT(STALE), 0, NULL, run_fence_list},
    {"fence", "test", "ask a node's fence devices for their status", WORD_NODE, REST_NONE,
     OPTION_BIT(WATCHDOG) | OPTION_BIT(FORCE), 0, test_notes, run_fence_test},
    {"fence", "node", "NODE [off|reboot]: have a node fenced now", WORD_NODE, REST_NAMES, 0, 0,
     NULL, run_fence_node},
    {"fence", "confirm", "say that a node is off, having seen it", WORD_NODE, REST_NONE, 0, 0, NULL,
     run_fence_confirm},

    {"access", "list", "who may do what", WORD_NONE, REST_NONE, OPTION_BIT(INVITATIONS), 0, NULL,
     run_access_list},
    {"access", "grant", "let somebody read, or do everything", WORD_ACCESS, REST_NONE,
     OPTION_BIT(READ) | OPTION_BIT(FULL), 0, access_notes, run_access_grant},
    {"access", "deny", "refuse somebody, whatever is granted", WORD_ACCESS, REST_NONE, 0, 0,
     access_notes, run_access_deny},
    {"access", "undeny", "lift a denial; the grant and the key count again", WORD_ACCESS, REST_NONE,
     0, 0, access_notes, run_access_undeny},
    {"access", "remove", "forget a grant or a denial, and a user's key", WORD_ACCESS, REST_NONE, 0,
     0, access_notes, run_access_remove},
    {"access", "revoke", "take back an invitation that was not used", WORD_INVITATION, REST_NONE, 0,
     0, "Give the invited name, or an id from `holdfast access list --invitations`.\n",
     run_access_revoke},

    {"token", "create", "make a token with which a program calls holdfast-web", WORD_NEW_GROUP,
     REST_NONE, OPTION_BIT(READ) | OPTION_BIT(OPERATE) | OPTION_BIT(FULL), 0, token_notes,
     run_token_create},
    {"token", "list", "the tokens for holdfast-web", WORD_NONE, REST_NONE, 0, 0, NULL,
     run_token_list},
    {"token", "revoke", "end a token at once", WORD_NEW_GROUP, REST_NONE, 0, 0, NULL,
     run_token_revoke},

    {"whoami", NULL, "as whom the cluster knows this caller, and what it may do", WORD_NONE,
     REST_NONE, 0, 0, NULL, run_whoami},
    {"user", "invite", "make a token with which somebody logs in", WORD_NEW_GROUP, REST_NONE,
     OPTION_BIT(READ) | OPTION_BIT(FULL) | OPTION_BIT(VALID), 0, invite_notes, run_user_invite},
    {"login", NULL, "become the user that a token invites", WORD_NONE, REST_TOKEN,
     OPTION_BIT(TOKEN_FILE) | OPTION_BIT(FOLDER), 0, login_notes, run_login},
    {"logout", NULL, "remove a login's key from this machine", WORD_NONE, REST_NEW_NAME, 0, 0, NULL,
     run_logout},

    {"network", "list", "the networks that the nodes are in", WORD_NONE, REST_NONE,
     OPTION_BIT(STALE), 0, NULL, run_network_list},
    {"network", "show", "one network with its interfaces", WORD_NETWORK, REST_NONE,
     OPTION_BIT(STALE), 0, NULL, run_network_show},
    {"network", "set", "change properties of a network", WORD_NETWORK, REST_SETTINGS, 0, 0, NULL,
     run_network_set},
    {"network", "rename", "give a network another name", WORD_NETWORK, REST_ONE_NAME, 0, 0, NULL,
     run_plain_change},

    {"registry", "get", "subkeys and values of a key of the cluster registry", WORD_NONE, REST_KEY,
     OPTION_BIT(STALE), 0, registry_notes, run_registry_get},
    {"registry", "set", "store a text or a number, and create its key", WORD_NONE, REST_KEY_VALUE,
     OPTION_BIT(DWORD) | OPTION_BIT(QWORD), 0, registry_notes, run_registry_set},
    {"registry", "delete", "remove a value, or a key with all below it", WORD_NONE, REST_KEY_NAME,
     0, 0, registry_notes, run_registry_delete},

    {"type", "list", "the kinds of resources", WORD_NONE, REST_NONE, 0, 0, NULL, run_type_list},
    {"type", "show", "one kind of resource and its properties", WORD_TYPE, REST_NONE, 0, 0, NULL,
     run_type_show},

    {"export", NULL, "print the definition of the cluster, or of groups", WORD_NONE, REST_GROUPS,
     OPTION_BIT(STALE), 0, export_notes, run_export},
    {"plan", NULL, "what applying a definition would change", WORD_FILE, REST_NONE,
     OPTION_BIT(DELETE) | OPTION_BIT(RISK_TWICE), 0, definition_notes, run_plan},
    {"apply", NULL, "make the cluster as a definition says", WORD_FILE, REST_NONE,
     OPTION_BIT(DELETE) | OPTION_BIT(INDEX) | OPTION_BIT(YES) | OPTION_BIT(WAIT) |
         OPTION_BIT(RISK_TWICE),
     0, definition_notes, run_apply},

    {"watch", NULL, "the whole cluster at one look, live", WORD_NONE, REST_NONE,
     OPTION_BIT(ONCE) | OPTION_BIT(AT), 0, watch_notes, run_watch},

    {"events", NULL, "what happened, oldest first", WORD_NONE, REST_NONE,
     OPTION_BIT(FOLLOW) | OPTION_BIT(SINCE) | OPTION_BIT(LIMIT) | OPTION_BIT(VERBOSE) |
         OPTION_BIT(STALE),
     0, follow_notes, run_events},
    {"stories", NULL, "what happened and why, a story for each cause", WORD_NONE, REST_STORY,
     OPTION_BIT(LIMIT) | OPTION_BIT(STALE), 0, NULL, run_stories},

    {"why", NULL, "why something is where it is and as it is", WORD_ANYTHING, REST_NONE,
     OPTION_BIT(STALE), 0, why_notes, run_why},

    {"replay", NULL, "the state as it was at an index or time", WORD_NONE, REST_NONE,
     OPTION_BIT(AT) | OPTION_BIT(VERBOSE), OPTION_BIT(AT), replay_notes, run_replay},

    {"what-if", "node-down", "what would happen if these nodes died", WORD_NODE, REST_NODES, WHATIF,
     0, whatif_notes, run_whatif_node_down},
    {"what-if", "pause", "what would happen if a node were paused", WORD_NODE, REST_NONE,
     WHATIF | OPTION_BIT(DRAIN) | OPTION_BIT(TARGET) | OPTION_BIT(REMAIN) | OPTION_BIT(RETRY) |
         OPTION_BIT(AVOID),
     0, whatif_notes, run_whatif_pause},
    {"what-if", "resume", "what would happen if a node were resumed", WORD_NODE, REST_NONE,
     WHATIF | OPTION_BIT(FAILBACK), 0, whatif_notes, run_whatif_resume},
    {"what-if", "evict", "what would happen if a node were evicted", WORD_NODE, REST_NONE,
     WHATIF | OPTION_BIT(FORCE), 0, whatif_notes, run_whatif_evict},
    {"what-if", "online", "what would happen if a group were brought online", WORD_GROUP, REST_NONE,
     WHATIF | OPTION_BIT(NODE) | OPTION_BIT(BEST_NODE) | OPTION_BIT(IGNORE_AFFINITY) |
         OPTION_BIT(IGNORE_LOCKED),
     0, whatif_notes, run_whatif_online},
    {"what-if", "offline", "what would happen if a group were taken offline", WORD_GROUP, REST_NONE,
     WHATIF | OPTION_BIT(IGNORE_LOCKED), 0, whatif_notes, run_whatif_offline},
    {"what-if", "move", "what would happen if a group were moved", WORD_GROUP, REST_NODE,
     WHATIF | OPTION_BIT(TO) | OPTION_BIT(QUEUE) | OPTION_BIT(RETURN_ON_ERROR) |
         OPTION_BIT(HIGH_PRIORITY) | OPTION_BIT(IGNORE_AFFINITY) | OPTION_BIT(IGNORE_LOCKED),
     0, whatif_notes, run_whatif_move},
    {"what-if", "fail", "what would happen if a resource failed", WORD_RESOURCE, REST_NONE, WHATIF,
     0, whatif_notes, run_whatif_fail},
    {"what-if", "restart", "what would happen if a resource were restarted", WORD_RESOURCE,
     REST_NONE, WHATIF, 0, whatif_notes, run_whatif_restart},
    {"what-if", "set", "what would happen if properties of a group were changed", WORD_GROUP,
     REST_SETTINGS, WHATIF | OPTION_BIT(PREFERRED), 0, whatif_notes, run_whatif_set},
};
const unsigned command_count = sizeof commands / sizeof commands[0];

static bool same_verb(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

const struct command *command_find(const char *noun, const char *verb)
{
    for (unsigned i = 0; i < command_count; i++) {
        if (strcmp(commands[i].noun, noun) == 0 && same_verb(commands[i].verb, verb))
            return &commands[i];
    }
    return NULL;
}

bool command_noun_exists(const char *noun)
{
    for (unsigned i = 0; i < command_count; i++) {
        if (strcmp(commands[i].noun, noun) == 0)
            return true;
    }
    return false;
}
