#include "tests/unit/groupmgr/throw.h"

#include <stdio.h>
#include <string.h>

#include "tests/lib/draft_access.h"

uint64_t roll(struct dice *d, uint64_t sides)
{
    d->state ^= d->state >> 12;
    d->state ^= d->state << 25;
    d->state ^= d->state >> 27;
    return d->state * 2685821657736338717u % sides;
}

static unsigned roll_below(void *dice, unsigned count)
{
    return (unsigned)roll(dice, count);
}

static const char *pick(struct dice *d, const char *const *names, unsigned count)
{
    return names[roll(d, count)];
}

static const char *const nodes[] = {"A", "B", "C", "D", "nobody"};
static const char *const groups[] = {"g1", "g2", "G3", "g4", "g5", "none"};
static const char *const resources[] = {"r1", "r2", "r3", "r4",  "r5",  "r6",
                                        "r7", "r8", "r9", "R10", "none"};

#define PICK(d, names) pick(d, names, sizeof(names) / sizeof((names)[0]))

static void throw_node(const struct cluster *c, struct dice *d, struct throw *t)
{
    static const char *const disks[] = {"", "disk", "disk", "disk", "disk", "other"};
    const struct node *n = NULL;

    t->draft.node = (uint32_t)roll(d, 6);
    t->draft.name = t->draft.node >= 1 && t->draft.node <= 4 ? nodes[t->draft.node - 1] : "nobody";
    n = cluster_node(c, t->draft.node);
    t->draft.incarnation = n != NULL && roll(d, 8) > 0 ? n->incarnation : roll(d, 100);
    t->draft.disk = PICK(d, disks);
    t->draft.address = "host:1";
    switch (roll(d, 9)) {
    case 0:
        t->draft.kind = COMMAND_NODE_LEAVING;
        break;
    case 8:
        t->draft.kind = COMMAND_NODE_ENDED;
        t->draft.ms = (uint32_t)roll(d, 5);
        break;
    case 1:
    case 2:
        t->draft.kind = COMMAND_NODE_DOWN;
        t->draft.cause = roll(d, 2) ? CAUSE_NODE_LEASE_EXPIRED : CAUSE_NODE_STOPPED;
        t->draft.node_seq = roll(d, 20);
        break;
    default:
        t->draft.kind = COMMAND_NODE_UP;
        t->draft.level = LEVEL_MAX;
        break;
    }
}

/* Most nodes have the type of most resources, or nothing would run. */
static void throw_types(const struct cluster *c, struct dice *d, struct throw *t)
{
    static const char *const types[] = {"agent", "dummy", "other"};
    static const struct name_list lists[] = {{types, 3},     {types, 3},     {types, 2},
                                             {types + 1, 2}, {types + 2, 1}, {types, 0}};
    const struct node *n = cluster_node(c, (uint32_t)(1 + roll(d, 4)));

    t->draft.kind = COMMAND_NODE_TYPES;
    t->draft.node = n != NULL ? n->id : 0;
    t->draft.incarnation = n != NULL ? n->incarnation - (roll(d, 10) == 0) : 0;
    t->draft.names = lists[roll(d, sizeof lists / sizeof lists[0])];
}

static void throw_pulse(const struct cluster *c, struct dice *d, struct throw *t)
{
    t->draft.kind = COMMAND_PULSE;
    t->draft.renewals.items = t->renewals;
    t->draft.renewals.count = 3;
    for (unsigned i = 0; i < 3; i++) {
        const struct node *n = cluster_node(c, i + 1);

        t->renewals[i].node = i + 1;
        t->renewals[i].incarnation = n != NULL ? n->incarnation : 0;
        t->renewals[i].seq = roll(d, 20);
        t->renewals[i].flags = roll(d, 4) == 0 ? (uint32_t)roll(d, RENEWAL_FLAGS_ALL + 1) : 0;
    }
}

/* Seldom, or there would be nobody left for anything else. */
static bool throw_recovery(const struct cluster *c, struct dice *d, struct throw *t)
{
    if (roll(d, 20) != 0)
        return false;
    t->draft.kind = COMMAND_CLUSTER_RECOVER;
    t->draft.node = (uint32_t)(1 + roll(d, 4));
    t->draft.epoch = cluster_epoch(c) + (uint32_t)roll(d, 3);
    return true;
}

static void throw_node_call(struct dice *d, struct throw *t)
{
    static const enum command_kind calls[] = {COMMAND_NODE_PAUSE, COMMAND_NODE_PAUSE,
                                              COMMAND_NODE_RESUME, COMMAND_NODE_RESUME,
                                              COMMAND_NODE_EVICT};

    t->draft.kind = calls[roll(d, 5)];
    t->draft.name = PICK(d, nodes);
    t->draft.flags = roll(d, 2) == 0 ? (uint32_t)roll(d, 9) : 0;
    t->draft.drain = roll(d, 3) > 0;
    if (roll(d, 4) == 0)
        t->draft.other = PICK(d, nodes);
}

/* What makes nodes and groups wait, go back and start late. */
static void throw_policy(struct dice *d, struct throw *t)
{
    static const char *const of_groups[] = {
        "Priority",          "AutoFailbackType", "AutoFailbackType", "FailbackWindowStart",
        "FailbackWindowEnd", "ColdStartSetting", "ResiliencyPeriod", "GroupStartDelay"};
    static const char *const of_cluster[] = {"QuarantineThreshold",
                                             "QuarantineDuration",
                                             "ParallelMoves",
                                             "DrainOnShutdown",
                                             "IgnorePersistentStateOnStartup",
                                             "ResiliencyDefaultPeriod",
                                             "UtcOffset"};
    uint64_t what = roll(d, 9);

    t->property.type = PROPERTY_DWORD;
    t->property.dword = (uint32_t)roll(d, 3);
    t->draft.properties.items = &t->property;
    t->draft.properties.count = 1;
    if (what == 0) {
        t->draft.kind = COMMAND_CLUSTER_SET;
        t->property.name = (char *)PICK(d, of_cluster);
    } else if (what == 8) {
        t->draft.kind = COMMAND_CLUSTER_LEVEL;
        t->draft.properties.count = 0;
        t->draft.level = (uint32_t)roll(d, LEVEL_MAX + 2);
    } else if (what == 1) {
        t->draft.kind = COMMAND_NODE_SET;
        t->draft.name = PICK(d, nodes);
        t->property.name = "AvoidPlacement";
    } else {
        t->draft.kind = COMMAND_GROUP_SET;
        t->draft.name = PICK(d, groups);
        t->property.name = (char *)PICK(d, of_groups);
        t->names[0] = nodes[roll(d, 2)];
        t->names[1] = nodes[2 + roll(d, 2)];
        t->draft.names.items = t->names;
        t->draft.names.count = 2;
        t->draft.has_names = roll(d, 2) == 0;
    }
}

/* Mostly what an honest owner would say, now and then nonsense. */
static void throw_report(const struct cluster *c, struct dice *d, struct throw *t)
{
    const struct node *n = cluster_node(c, (uint32_t)(1 + roll(d, 4)));

    t->draft.kind = COMMAND_REPORT;
    t->draft.node = n != NULL ? n->id : 0;
    t->draft.incarnation = n != NULL ? n->incarnation - (roll(d, 10) == 0) : 0;
    t->draft.reports.items = t->reports;
    t->draft.reports.count = (unsigned)(1 + roll(d, 6));
    for (unsigned i = 0; i < t->draft.reports.count; i++) {
        const struct resource *r = cluster_resource_by_name(c, PICK(d, resources));
        struct report *report = &t->reports[i];

        report->event = (enum report_event)(1 + roll(d, REPORT_EVENT_END - 1));
        if (roll(d, 6) == 0)
            report->text = "said the handler";
        if (r == NULL)
            continue;
        report->resource = r->id;
        report->operation = r->operation - (roll(d, 10) == 0);
        if (r->state == RESOURCE_ONLINE_PENDING && roll(d, 4) > 0)
            report->event = REPORT_ONLINE;
        if (r->state == RESOURCE_OFFLINE_PENDING && roll(d, 4) > 0)
            report->event = roll(d, 5) == 0 ? REPORT_STAYS_ONLINE : REPORT_OFFLINE;
        if (r->state == RESOURCE_ONLINE && roll(d, 3) > 0)
            report->event = REPORT_UNLOCKED;
    }
}

/* Mostly sound ones, of a few resources: a chain of the letters that stand for
 * names, operators and brackets. */
static void throw_expression(struct dice *d, struct throw *t)
{
    static const char *const shapes[] = {
        "N", "NoN", "NaN", "(NoN)aN", "(NaN)oN", "Na(NoN)", "NoNoN", "(NoN)a(NoN)", "(N", "",
    };
    const char *shape = PICK(d, shapes);
    size_t len = 0;

    for (; *shape != '\0'; shape++) {
        const char *word = *shape == 'a' ? " and " : *shape == 'o' ? " or " : NULL;

        len += (size_t)snprintf(t->expression + len, sizeof t->expression - len,
                                *shape == 'N'  ? "[%s]"
                                : word != NULL ? "%s"
                                               : "%.1s",
                                *shape == 'N'  ? PICK(d, resources)
                                : word != NULL ? word
                                               : shape);
    }
    t->draft.expression = t->expression;
}

static void throw_call(struct dice *d, struct throw *t)
{
    static const enum command_kind group_calls[] = {
        COMMAND_GROUP_ONLINE, COMMAND_GROUP_ONLINE, COMMAND_GROUP_OFFLINE,
        COMMAND_GROUP_MOVE,   COMMAND_GROUP_CREATE, COMMAND_GROUP_DELETE,
        COMMAND_GROUP_SET,    COMMAND_GROUP_CANCEL, COMMAND_GROUP_MOVE,
    };
    static const enum command_kind resource_calls[] = {
        COMMAND_RESOURCE_CREATE,       COMMAND_RESOURCE_CREATE,    COMMAND_RESOURCE_DELETE,
        COMMAND_RESOURCE_ONLINE,       COMMAND_RESOURCE_OFFLINE,   COMMAND_RESOURCE_FAIL,
        COMMAND_RESOURCE_DEPEND,       COMMAND_RESOURCE_DEPEND,    COMMAND_RESOURCE_UNDEPEND,
        COMMAND_RESOURCE_SET,          COMMAND_RESOURCE_RESTART,   COMMAND_RESOURCE_MOVE,
        COMMAND_RESOURCE_MAINTENANCE,  COMMAND_RESOURCE_ADD_OWNER, COMMAND_RESOURCE_REMOVE_OWNER,
        COMMAND_RESOURCE_DEPENDENCIES,
    };
    struct draft *draft = &t->draft;

    if (roll(d, 2) == 0) {
        draft->kind = group_calls[roll(d, sizeof group_calls / sizeof group_calls[0])];
        draft->name = PICK(d, groups);
        if (roll(d, 3) == 0)
            draft->other = PICK(d, nodes);
    } else {
        draft->kind = resource_calls[roll(d, sizeof resource_calls / sizeof *resource_calls)];
        draft->name = PICK(d, resources);
        draft->other =
            draft->kind == COMMAND_RESOURCE_CREATE || draft->kind == COMMAND_RESOURCE_MOVE
                ? PICK(d, groups)
                : PICK(d, resources);
        if (draft->kind == COMMAND_RESOURCE_ADD_OWNER ||
            draft->kind == COMMAND_RESOURCE_REMOVE_OWNER)
            draft->other = PICK(d, nodes);
        draft->type = roll(d, 4) == 0 ? "agent" : "dummy";
        if (draft->kind == COMMAND_RESOURCE_DEPENDENCIES)
            throw_expression(d, t);
    }
    draft->flags = roll(d, 3) == 0 ? (uint32_t)roll(d, 64) : 0;
    if (draft->kind == COMMAND_GROUP_CANCEL)
        draft->flags = 0;
    if (draft->kind == COMMAND_RESOURCE_MAINTENANCE)
        draft->flags = (uint32_t)roll(d, 2);
    if (roll(d, 4) == 0) {
        draft->instructions.data = t->instructions;
        draft->instructions.len = roll(d, sizeof t->instructions);
    }
    t->names[0] = PICK(d, nodes);
    t->names[1] = PICK(d, nodes);
    draft->names.items = t->names;
    draft->names.count = (unsigned)roll(d, 3);
    draft->has_names = roll(d, 2) == 0;
    draft->persistent = roll(d, 2) == 0 ? (uint32_t)roll(d, PERSISTENT_ONLINE + 2) : 0;
    /* Most without one: of a client that is far on already all is refused. */
    draft->client = roll(d, 8) == 0 ? 1 + roll(d, 3) : 0;
    draft->seq = roll(d, 2000);
}

static void throw_property(struct dice *d, struct throw *t)
{
    static const char *const names[] = {"RestartAction",   "RestartThreshold",
                                        "RestartDelay",    "FailoverThreshold",
                                        "Command",         "Other",
                                        "Description",     "RetryPeriodOnFailure",
                                        "RestartPeriod",   "EmbeddedFailureAction",
                                        "TerminateBudget", "TerminateBudget"};
    static char *const texts[] = {"", "1", "2", "some text"};

    t->property.name = (char *)PICK(d, names);
    t->property.type = (enum property_type)roll(d, 2);
    if (t->property.type == PROPERTY_DWORD) {
        t->property.dword = (uint32_t)roll(d, 5);
    } else {
        t->property.text = texts[roll(d, 4)];
        t->property.text_len = strlen(t->property.text);
    }
    t->draft.properties.items = &t->property;
    t->draft.properties.count = 1;
}

/* Whom to be near to or away from, and room: few values, so that they meet. */
static void throw_placement(struct dice *d, struct throw *t)
{
    static const char *const of_groups[] = {
        "AntiAffinityClassNames", "AffinityClassNames", "Needs", "Needs", "Priority",
        "DefaultOwner",           "PreferredSite"};
    static const char *const of_nodes[] = {"Capacities", "Capacities", "Site", "Rack",
                                           "AvoidPlacement"};
    static const char *const of_cluster[] = {
        "ClusterEnforcedAntiAffinity", "MinimumNeverPreemptPriority", "MinimumPreemptorPriority"};
    static char *const texts[] = {"",      "x",        "x,y", "Y", "memory=5", "memory=3,cpu=2",
                                  "cpu=4", "memory=9", "0",   "1", "2000",     "3000"};

    t->draft.kind = (enum command_kind[]){COMMAND_GROUP_SET, COMMAND_GROUP_SET, COMMAND_NODE_SET,
                                          COMMAND_CLUSTER_SET}[roll(d, 4)];
    t->property.type = PROPERTY_SZ;
    t->property.text = texts[roll(d, 12)];
    t->property.text_len = strlen(t->property.text);
    if (t->draft.kind == COMMAND_GROUP_SET)
        t->property.name = (char *)PICK(d, of_groups);
    else if (t->draft.kind == COMMAND_NODE_SET)
        t->property.name = (char *)PICK(d, of_nodes);
    else
        t->property.name = (char *)PICK(d, of_cluster);
    t->draft.name = t->draft.kind == COMMAND_NODE_SET ? PICK(d, nodes) : PICK(d, groups);
    t->draft.properties.items = &t->property;
    t->draft.properties.count = 1;
}

/* The devices are there after a while; then nodes are fenced, by all and by nobody. */
static void throw_fencing(const struct cluster *c, struct dice *d, struct throw *t)
{
    static const char *const devices[] = {"d1", "d2", "d1:7"};
    const struct node *n = cluster_node(c, (uint32_t)(1 + roll(d, 4)));
    struct draft *draft = &t->draft;

    draft->kind = (enum command_kind)(COMMAND_FENCE_CREATE + (unsigned)roll(d, 7));
    draft->name = PICK(d, nodes);
    if (draft->kind == COMMAND_FENCE_CREATE || draft->kind == COMMAND_FENCE_DELETE) {
        static char agent[] = "agent", program[] = "fence_dummy";
        draft->name = devices[roll(d, 2)];
        t->property = (struct property){
            .name = agent, .type = PROPERTY_SZ, .text = program, .text_len = strlen(program)};
        draft->properties.items = &t->property;
        draft->properties.count = 1;
    }
    draft->flags = (uint32_t)roll(d, draft->kind == COMMAND_FENCE_NODE ? 3 : 7);
    draft->level = (uint32_t)roll(d, 4);
    t->names[0] = devices[roll(d, 3)];
    t->names[1] = devices[roll(d, 3)];
    draft->names.items = t->names;
    draft->names.count = (unsigned)roll(d, 3);
    if (n == NULL || draft->kind < COMMAND_FENCE_NODE || roll(d, 3) == 0)
        return;
    if (draft->kind != COMMAND_FENCE_CONFIRM)
        draft->name = NULL;
    draft->node = n->id;
    draft->incarnation = n->incarnation - (roll(d, 8) == 0);
    draft->node_seq = n->renewed_seq;
    draft->attempt = n->fencing.attempt;
    draft->by = (uint32_t)(1 + roll(d, 4));
}

void throw_any(const struct cluster *c, struct dice *d, struct throw *t)
{
    uint64_t what = roll(d, 27);

    memset(t, 0, sizeof *t);
    if (what == 0)
        throw_node(c, d, t);
    else if (what == 1)
        throw_pulse(c, d, t);
    else if (what <= 9)
        throw_report(c, d, t);
    else if (what == 10)
        t->draft.kind = (enum command_kind)roll(d, COMMAND_KIND_END + 1);
    else if (what == 11 && throw_recovery(c, d, t))
        ;
    else if (what == 11)
        throw_node_call(d, t);
    else if (what == 12)
        throw_policy(d, t);
    else if (what == 13)
        throw_placement(d, t);
    else if (what <= 15)
        throw_fencing(c, d, t);
    else if (what == 23)
        throw_types(c, d, t);
    else if (what == 26)
        draft_any_network(&(struct chooser){roll_below, d}, c, &t->network, &t->draft);
    else if (what >= 24)
        draft_any_steps(&(struct chooser){roll_below, d}, c, &t->steps, &t->draft);
    else
        throw_call(d, t);
    if (t->draft.kind == COMMAND_RESOURCE_CREATE || t->draft.kind == COMMAND_RESOURCE_SET ||
        (t->draft.kind == COMMAND_GROUP_SET && what != 12 && what != 13))
        throw_property(d, t);
    t->cmd = draft_command(&t->draft);
    if (t->cmd.kind == COMMAND_RESOURCE_CREATE || t->cmd.kind == COMMAND_RESOURCE_SET)
        t->cmd.settings.described = (struct blob){t->instructions, roll(d, 3)};
}

static void throw_disk_property(struct dice *d, struct throw *t)
{
    static const char *const devices[] = {"/dev/sdb", "/dev/sdc"};
    bool is_device = roll(d, 2) == 0;
    const char *text =
        is_device ? PICK(d, devices) : disk_fencing_name((unsigned)roll(d, DISK_FENCING_COUNT));

    t->property = (struct property){.name = (char *)(is_device ? "Device" : "DiskFencing"),
                                    .text = (char *)text,
                                    .text_len = strlen(text)};
    t->cmd.settings.properties = (struct property_list){&t->property, 1};
}

void throw_with_disks(const struct cluster *c, struct dice *d, struct throw *t)
{
    throw_any(c, d, t);
    if (t->cmd.kind == COMMAND_NODE_TYPES) { /* These lists lack the type. */
        const char *name = PICK(d, resources);
        const struct resource *r = cluster_resource_by_name(c, name);

        t->cmd = (struct command){.kind = COMMAND_DISK_LOCK, .name = name};
        t->cmd.disk_lock.flags = (uint32_t)roll(d, DISK_LOCK_FLAGS_ALL + 2);
        t->cmd.disk_lock.token = r != NULL && r->disk.locked_ms != 0 ? r->disk.lock : 0;
    }
    if (t->cmd.kind == COMMAND_RESOURCE_CREATE && roll(d, 3) > 0)
        t->cmd.settings.type = "Physical Disk";
    if (t->cmd.kind == COMMAND_RESOURCE_CREATE || t->cmd.kind == COMMAND_RESOURCE_SET)
        throw_disk_property(d, t);
    if (t->cmd.kind == COMMAND_REPORT && roll(d, 2) == 0) {
        t->reports[0].event = REPORT_DISK_GUARD;
        t->reports[0].code = (uint32_t)roll(d, DISK_GUARD_COUNT + 1);
    }
    t->cmd.risk_running_twice = roll(d, 4) == 0;
}

/* Let the reporting node finish some of its starts and stops, or report on what it runs. */
static void reports_aim(const struct cluster *c, struct dice *d, struct throw *t)
{
    struct report *report = t->reports, *end = report + t->cmd.report.reports.count;

    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;) {
        for (unsigned i = 0; g->owner == t->cmd.report.node && i < g->resource_count; i++) {
            const struct resource *r = g->resources[i];
            bool pending = r->state >= RESOURCE_ONLINE_PENDING;

            if (report == end || roll(d, 20) >= (pending ? 15 : 1))
                continue;
            report->resource = r->id;
            report->operation = r->operation;
            if (pending && roll(d, 6) > 0)
                report->event =
                    r->state == RESOURCE_ONLINE_PENDING ? REPORT_ONLINE : REPORT_OFFLINE;
            report++;
        }
    }
}

void throw_with_sets(const struct cluster *c, struct dice *d, struct throw *t)
{
    static const uint32_t counts[] = {0, 1, 2, COPIES_ALL};
    struct command *cmd = &t->cmd;

    throw_with_maintenance(c, d, t);
    if (cmd->kind == COMMAND_REGISTRY_WRITE) {
        *cmd = (struct command){.kind = COMMAND_GROUP_ONLINE, .name = PICK(d, groups)};
        if (roll(d, 4) == 0) {
            cmd->kind = roll(d, 3) == 0 ? COMMAND_GROUP_DEPEND : COMMAND_GROUP_UNDEPEND;
            cmd->depend.provider = PICK(d, groups);
            cmd->depend.kind = (uint32_t)roll(d, 4);
        }
    }
    if (cmd->kind == COMMAND_REPORT) {
        reports_aim(c, d, t);
    } else if (cmd->kind == COMMAND_GROUP_CREATE ||
               (cmd->kind == COMMAND_GROUP_SET && roll(d, 3) == 0)) {
        t->property = (struct property){
            .name = (char *)"Copies", .type = PROPERTY_DWORD, .dword = counts[roll(d, 4)]};
        cmd->settings.properties = (struct property_list){&t->property, 1};
    } else if (cmd->name != NULL && strchr("gGr", cmd->name[0]) != NULL && roll(d, 3) == 0 &&
               cmd->kind != COMMAND_RESOURCE_CREATE) {
        snprintf(t->member, sizeof t->member, "%s@%s", cmd->name, PICK(d, nodes));
        cmd->name = t->member;
    }
}

void throw_with_access(const struct cluster *c, struct dice *d, struct throw *t)
{
    const struct chooser chooser = {roll_below, d};

    if (roll(d, 3) == 0) {
        memset(t, 0, sizeof *t);
        draft_any_access(&chooser, &t->draft);
        t->cmd = draft_command(&t->draft);
        return;
    }
    throw_any(c, d, t);
    if (t->cmd.kind != COMMAND_REPORT)
        t->cmd.by = draft_any_author(&chooser);
}

void throw_with_maintenance(const struct cluster *c, struct dice *d, struct throw *t)
{
    throw_any(c, d, t);
    if (roll(d, 50) == 0)
        t->cmd = (struct command){.kind = COMMAND_CLUSTER_MAINTENANCE,
                                  .maintenance.on = !cluster_maintenance(c)->on};
}
