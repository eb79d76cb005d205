/* The table of options. commands.c says which command takes which. */
#include <string.h>

#include "clients/cli/cli.h"

const struct option_spec option_specs[OPTION_COUNT] = {
    [OPTION_SOCKET] =
        {"socket", "PATH",
         "Connect to this Unix socket. Default: $HOLDFAST_SOCKET, or else /run/holdfast/api.sock.",
         WORD_FILE, true},
    [OPTION_CONNECT] = {"connect", "HOST:PORT",
                        "Connect over TCP (default port 7400). Also takes a comma-separated list "
                        "of nodes, or login:NAME.",
                        WORD_NONE, true},
    [OPTION_JSON] = {"json", NULL, "Print JSON. Errors are JSON too, on standard error.", WORD_NONE,
                     true},
    [OPTION_TIMEOUT] = {"timeout", "TIME",
                        "Give up after TIME, such as 90 or 2min. Default: 30s, or no limit when "
                        "waiting or following.",
                        WORD_NONE, true},
    [OPTION_HELP] = {"help", NULL, "Show help for the command.", WORD_NONE, true},
    [OPTION_VERSION] = {"version", NULL, "Show the version.", WORD_NONE, true},
    [OPTION_STALE] = {"stale", NULL,
                      "Read the node's own replica of the cluster state. Works without quorum, but "
                      "may be outdated.",
                      WORD_NONE, false},
    [OPTION_IGNORE_LOCKED] = {"ignore-locked", NULL,
                              "Proceed even if a resource has locked itself against interruption.",
                              WORD_NONE, false},
    [OPTION_SET] =
        {"set", "PROP=VALUE",
         "Pass the instruction VALUE to the resources of type PROP, for this operation only.",
         WORD_TYPE, false},
    [OPTION_WAIT] = {"wait", NULL, NULL, WORD_NONE, false},
    [OPTION_NODE] = {"node", "NODE", NULL, WORD_NODE, false},
    [OPTION_NOT_NODE] = {"not-node", "NODE", "Also wait until the group's owner is not NODE.",
                         WORD_NODE, false},
    [OPTION_TO] = {"to", "NODE", NULL, WORD_NODE, false},
    [OPTION_PREFERRED] = {"preferred", "N1,N2",
                          "Set the group's preferred nodes, best first. \"\" clears the list.",
                          WORD_NODE, false},
    [OPTION_TYPE] = {"type", "TYPE", "Use this resource type. See `holdfast type list`.", WORD_TYPE,
                     false},
    [OPTION_ON] = {"on", "OTHER", NULL, WORD_RESOURCE, false},
    [OPTION_GROUP] = {"group", "NAME", "List only the resources of this group.", WORD_GROUP, false},
    [OPTION_FOLLOW] = {"follow", NULL, NULL, WORD_NONE, false},
    [OPTION_SINCE] = {"since", "INDEX|TIME",
                      "Show only events after this command index, or from this time on.", WORD_NONE,
                      false},
    [OPTION_LIMIT] = {"limit", "N", NULL, WORD_NONE, false},
    [OPTION_VERBOSE] = {"verbose", NULL, NULL, WORD_NONE, false},
    [OPTION_BEST_NODE] = {"best-node", NULL, NULL, WORD_NONE, false},
    [OPTION_QUEUE] = {"queue", NULL, "Queue the move if it cannot start now.", WORD_NONE, false},
    [OPTION_RETURN_ON_ERROR] =
        {"return-on-error", NULL,
         "Move the group back if it fails on the target before it is Online. A process needs a "
         "ReadyCommand, or another readiness check.",
         WORD_NONE, false},
    [OPTION_HIGH_PRIORITY] = {"high-priority", NULL,
                              "Put the move ahead of other queued operations.", WORD_NONE, false},
    [OPTION_IGNORE_AFFINITY] = {"ignore-affinity", NULL,
                                "Allow a node that the group's anti-affinity would exclude.",
                                WORD_NONE, false},
    [OPTION_FORCE] = {"force", NULL, NULL, WORD_NONE, false},
    [OPTION_TEMPORARY] = {"temporary", NULL, NULL, WORD_NONE, false},
    [OPTION_DRAIN] = {"drain", NULL, "Also move the node's groups to other nodes.", WORD_NONE,
                      false},
    [OPTION_TARGET] = {"target", "NODE",
                       "With --drain, move the groups to NODE if it can host them.", WORD_NODE,
                       false},
    [OPTION_REMAIN] = {"remain", NULL,
                       "With --drain, leave locked groups in place, and move back groups that fail "
                       "on their target.",
                       WORD_NONE, false},
    [OPTION_RETRY] = {"retry", NULL,
                      "With --drain, retry a failed drain when nodes, locks or capacity change.",
                      WORD_NONE, false},
    [OPTION_AVOID] =
        {"avoid", NULL,
         "Instead of pausing the node, place groups on it only as a last resort. Not with --drain.",
         WORD_NONE, false},
    [OPTION_FAILBACK] = {"failback", "none|now|policy",
                         "Choose which groups move back: none (the default), all drained groups "
                         "(now), or groups with AutoFailbackType that prefer the node (policy).",
                         WORD_NONE, false},
    [OPTION_HORIZON] = {"horizon", "TIME",
                        "Simulate this much time, such as 90 or 2h. Default: 600s.", WORD_NONE,
                        false},
    [OPTION_READ] = {"read", NULL, NULL, WORD_NONE, false},
    [OPTION_OPERATE] = {"operate", NULL, "Let the token read, start, stop, move and pause.",
                        WORD_NONE, false},
    [OPTION_FULL] = {"full", NULL,
                     "Grant full access, which includes running commands as root on all nodes.",
                     WORD_NONE, false},
    [OPTION_INVITATIONS] = {"invitations", NULL, "List invitations instead of permissions.",
                            WORD_NONE, false},
    [OPTION_CHECK] = {"check", NULL, "Only list the clients and nodes that would be refused.",
                      WORD_NONE, false},
    [OPTION_OFF] = {"off", NULL, "Allow unauthenticated clients again. Requires root on a node.",
                    WORD_NONE, false},
    [OPTION_YES] = {"yes", NULL, NULL, WORD_NONE, false},
    [OPTION_LINES] = {"lines", "N", "Show the last N lines. Default: 20.", WORD_NONE, false},
    [OPTION_WATCHDOG] = {"watchdog", NULL,
                         "Test the watchdog instead: let it reset the node, and measure the delay.",
                         WORD_NONE, false},
    [OPTION_DWORD] = {"dword", NULL, "Store VALUE as a 32-bit number.", WORD_NONE, false},
    [OPTION_QWORD] = {"qword", NULL, "Store VALUE as a 64-bit number.", WORD_NONE, false},
    [OPTION_DELETE] = {"delete", NULL, NULL, WORD_NONE, false},
    [OPTION_ONCE] = {"once", NULL, "Print the overview once and exit.", WORD_NONE, false},
    [OPTION_INDEX] = {"index", "N",
                      "Refuse if an object in the file has changed since `plan` printed index N.",
                      WORD_NONE, false},
    [OPTION_EXPECT] = {"expect", "N",
                       "Refuse unless the object's changed_index, which `get` shows, is still N.",
                       WORD_NONE, false},
    [OPTION_RISK_TWICE] = {"risk-running-twice", NULL, NULL, WORD_NONE, false},
    [OPTION_DISK] = {"disk", "DEVICE", "Keep the third vote on this shared disk.", WORD_FILE,
                     false},
    [OPTION_PORT] = {"port", "N", "Let the witness listen on this TCP port. Default: 7402.",
                     WORD_NONE, false},
    [OPTION_REMOVE] = {"remove", NULL, "Remove the witness, and release its disk.", WORD_NONE,
                       false},
    [OPTION_AT] = {"at", "INDEX|TIME", NULL, WORD_NONE, false},
    [OPTION_NAME] = {"name", "NAME", "Set the new node's name. Default: the host name.", WORD_NONE,
                     false},
    [OPTION_ADDRESS] = {"address", "HOST:PORT", NULL, WORD_NONE, false},
    [OPTION_DATA] = {"data", "DIR", "Use this data directory. Default: /var/lib/holdfast.",
                     WORD_FILE, false},
    [OPTION_CONFIG] = {"config", "FILE",
                       "Use this configuration file. Default: /etc/holdfast/holdfast.conf.",
                       WORD_FILE, false},
    [OPTION_LEVEL] = {"level", "N",
                      "Raise to level N. Default: the highest that all nodes support.", WORD_NONE,
                      false},
    [OPTION_NETWORKS] = {"networks", "SUBNETS",
                         "Once the node is up, also use these subnets for cluster traffic. "
                         "Separate them with commas, or say `all`.",
                         WORD_NONE, false},
    [OPTION_WITNESS] = {"witness", NULL, "Join as a witness, which votes but runs no groups.",
                        WORD_NONE, false},
    [OPTION_REPLACE] = {"replace", NULL,
                        "Replace the member of the same name. Old local data is moved aside.",
                        WORD_NONE, false},
    [OPTION_OPEN] = {"open", NULL,
                     "Disable authentication: anyone who can reach a node has full access.",
                     WORD_NONE, false},
    [OPTION_VALID] = {"valid", "TIME",
                      "Let the token expire after TIME, such as 10min or 2d. Default: 3h.",
                      WORD_NONE, false},
    [OPTION_TOKEN_FILE] = {"token-file", "FILE", "Read the invitation token from FILE.", WORD_FILE,
                           false},
    [OPTION_FOLDER] = {"folder", "DIR",
                       "Save the login in DIR, such as /etc/holdfast/clusters/NAME.", WORD_FILE,
                       false},
    [OPTION_NO_START] = {"no-start", NULL, "Write the configuration, but do not start holdfastd.",
                         WORD_NONE, false},
};

#define OR_FAIL " Exit with 1 if that fails."
#define DATA_AT_RISK " A service can then run on two nodes and destroy shared data."

/* The help of options whose meaning depends on the command. */
static const struct {
    enum option_id id;
    const char *commands; /* Separated by commas. A noun alone stands for all its verbs. */
    const char *help;
} command_helps[] = {
    {OPTION_SOCKET, "cluster create,node join", "Use PATH as the new node's Unix socket."},
    {OPTION_FORCE, "cluster witness", "Format the disk even if it is not empty. Its data is lost."},
    {OPTION_REPLACE, "cluster witness", "Replace the present witness, even if its disk is lost."},
    {OPTION_WAIT, "group online", "Wait until the group is Online." OR_FAIL},
    {OPTION_WAIT, "group offline", "Wait until the group is Offline." OR_FAIL},
    {OPTION_WAIT, "group move", "Wait until the group has moved." OR_FAIL},
    {OPTION_WAIT, "resource online", "Wait until the resource is Online." OR_FAIL},
    {OPTION_WAIT, "resource offline", "Wait until the resource is Offline." OR_FAIL},
    {OPTION_WAIT, "resource restart",
     "Wait until the resource and its dependents are back." OR_FAIL},
    {OPTION_WAIT, "node pause", "With --drain, wait until the groups have moved." OR_FAIL},
    {OPTION_WAIT, "node join", "Wait until the new node is Up."},
    {OPTION_WAIT, "apply", "Wait until all resources are in their defined state." OR_FAIL},
    {OPTION_NODE, "group online,what-if online", "Move the group to NODE and start it there."},
    {OPTION_NODE, "resource logs", "Read the log on NODE, not on the resource's current node."},
    {OPTION_NODE, "wait group,wait resource", "Also wait until the group's owner is NODE."},
    {OPTION_TO, "group move,what-if move", "Move the group to NODE. Default: the best other node."},
    {OPTION_TO, "resource move", "Move the resource into GROUP."},
    {OPTION_ON, "resource depend",
     "Depend on OTHER: a resource of the same group, or an expression."},
    {OPTION_ON, "resource undepend", "Remove the dependency on resource OTHER."},
    {OPTION_FOLLOW, "resource logs", "Keep printing new log lines."},
    {OPTION_FOLLOW, "events", "Keep printing new events."},
    {OPTION_LIMIT, "events", "Show only the last N events."},
    {OPTION_LIMIT, "stories", "Show only the last N stories (events grouped by cause)."},
    {OPTION_VERBOSE, "events,replay",
     "Also show each event's command, author and candidate nodes."},
    {OPTION_VERBOSE, "what-if", "Also show the candidate nodes for each placement."},
    {OPTION_BEST_NODE, "group online,what-if online",
     "Start the group on the best node, which may not be its current owner."},
    {OPTION_BEST_NODE, "resource online", "First move the resource's group to the best node."},
    {OPTION_FORCE, "node evict,what-if evict",
     "Evict the node even if it owns groups. Refused while the node is up and runs a group."},
    {OPTION_FORCE, "resource offline",
     "Terminate the resource and its dependents without a graceful stop."},
    {OPTION_FORCE, "cluster recover",
     "Recover here even if another node has a newer Raft log. Its newer changes are lost."},
    {OPTION_NODE, "disk release",
     "Find the disk on NODE. Default: the resource's owner, or for a device the contacted node."},
    {OPTION_FORCE, "disk release",
     "Also remove the keys of another cluster or program, whose data is then unprotected."},
    {OPTION_FORCE, "fence create", "Accept a fence agent that is not installed on any node."},
    {OPTION_FORCE, "fence test",
     "With --watchdog, reset the node even if it runs resources or quorum would be lost."},
    {OPTION_NODE, "attribute list", "List only the attributes of NODE."},
    {OPTION_NODE, "attribute set,attribute delete", "Change NODE's attribute, not the cluster's."},
    {OPTION_TEMPORARY, "attribute set,attribute delete",
     "Use the lifetime `reboot`: the value lasts until the node goes down."},
    {OPTION_TEMPORARY, "resource online", "Start the resource without changing its desired state."},
    {OPTION_TEMPORARY, "resource offline", "Stop the resource without changing its desired state."},
    {OPTION_AT, "watch", "Print the overview as it was at this command index or time."},
    {OPTION_AT, "replay", "Show the cluster state at this command index or time."},
    {OPTION_ADDRESS, "cluster create",
     "Set the address that other nodes connect to. Default: that of the interface with the default "
     "route, port 7400."},
    {OPTION_ADDRESS, "node join",
     "Set the address that other nodes connect to. Default: that of the interface that reaches the "
     "contacted member, with that member's port."},
    {OPTION_READ, "access grant,token create", "Grant read-only access (the default)."},
    {OPTION_READ, "user invite", "Grant read-only access (the default for a new user)."},
    {OPTION_YES, "cluster recover",
     "Recover without asking for the cluster's name as confirmation."},
    {OPTION_YES, "apply", "Apply the changes without asking for confirmation."},
    {OPTION_DELETE, "plan", "Include the deletions that `apply --delete` would make."},
    {OPTION_DELETE, "apply",
     "Also delete objects declared \"absent\", and resources that the file omits from its groups."},
    {OPTION_RISK_TWICE, "node evict",
     "Evict the node even if its resources may still run." DATA_AT_RISK},
    {OPTION_RISK_TWICE, "group delete,resource delete",
     "Delete even if a resource may still run on a lost node." DATA_AT_RISK},
    {OPTION_RISK_TWICE, "group rename,resource rename",
     "Rename even if a resource may still run on a lost node." DATA_AT_RISK},
    {OPTION_RISK_TWICE, "group online,group move,resource online,resource restart",
     "Start even if a lost node may still use the same disk, address, VM or unit." DATA_AT_RISK},
    {OPTION_RISK_TWICE, "resource create,resource set",
     "Configure a disk, address, VM or unit even if a lost node may still use it." DATA_AT_RISK},
    {OPTION_RISK_TWICE, "resource move",
     "Move the resource even if it may still run on a lost node." DATA_AT_RISK},
    {OPTION_RISK_TWICE, "plan", "Plan as for `apply --risk-running-twice`."},
    {OPTION_RISK_TWICE, "apply",
     "Apply even if affected resources may still run on a lost node." DATA_AT_RISK},
};

static bool lists_command(const char *list, const struct command *c)
{
    char name[64];

    snprintf(name, sizeof name, "%s %s", c->noun, c->verb == NULL ? "" : c->verb);
    while (*list != '\0') {
        size_t len = strcspn(list, ",");

        if (strncmp(name, list, len) == 0 && (name[len] == '\0' || name[len] == ' '))
            return true;
        list += len + (list[len] == ',');
    }
    return false;
}

const char *option_help(const struct command *c, enum option_id id)
{
    for (size_t i = 0; c != NULL && i < sizeof command_helps / sizeof command_helps[0]; i++)
        if (command_helps[i].id == id && lists_command(command_helps[i].commands, c))
            return command_helps[i].help;
    return option_specs[id].help;
}
