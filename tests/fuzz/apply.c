/* A fuzz target for the state machine: the input is read as a story of valid
 * commands, told by clients, nodes and time, to a cluster of four nodes. After
 * each of them everything between the objects must hold, a refusal must have
 * changed nothing, and a copy that learns the same commands from the log, and
 * is now and then read back from a snapshot, must be its equal.
 *
 * If the input begins with STACK_PREFIX, g1 is a set, the other groups depend on it, and clients
 * take locks. The prefix keeps the meaning of the inputs that were found without these. */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/error.h"
#include "groupmgr/groupmgr.h"
#include "groupmgr/state/resources/sets.h"
#include "net/msgpack.h"
#include "tests/fuzz/fuzz.h"
#include "tests/lib/draft_network.h"
#include "tests/lib/draft_registry.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define STACK_PREFIX "stack"

enum { STEPS_MAX = 400, NODES = 4, REPORTS = 4, PROPERTIES = 2 };

/* ---------------------------------------------------------------- the input */

struct input {
    const uint8_t *data;
    size_t left;
    struct author caller; /* Of the calls of clients, until a step names another one. */
    bool has_stack;
};

/* The next byte, 0 when all is read. */
static unsigned take(struct input *in)
{
    if (in->left == 0)
        return 0;
    in->left--;
    return *in->data++;
}

#define PICK(in, table) ((table)[take(in) % COUNT(table)])

static const char *const nodes[] = {"A", "B", "C", "D", "E"};
static const char *const groups[] = {"g1", "g2", "G3", "g4", "none"};
static const char *const resources[] = {"r1", "r2", "r3", "r4", "R5", "r6", "r7", "r8", "none"};
static const char *const expressions[] = {
    "",
    "[r1]",
    "[r1] and [r2]",
    "[r1] or [r2]",
    "([r1] and [r2]) or [r3]",
    "([r4] or [r2]) and ([r3] or [r1])",
    "[r2] or ([r3] and ([r4] or [r1]))",
    "[r1",
};
static const uint32_t numbers[] = {0, 1, 2, 3, 5, 10, 22, 23, 100, 1000, 3000, UINT32_MAX};
static const char *const lists[] = {"", "x", "x,y", "memory=2", "memory=5,cpu=1", "cpu=0"};
static const uint64_t waits_ms[] = {0,    0,     0,      0,       1,        100,
                                    500,  1000,  5000,   60000,   900000,   3600000,
                                    7200, 86400, 250000, 1800000, 86400000, 12};

/* A command and what it points to. */
struct step {
    struct draft_steps steps;
    struct draft_network network;
    struct draft draft;
    struct command cmd; /* Made of the draft. */
    const char *names[3];
    char member[16]; /* The name of a member or copy. */
    struct property properties[PROPERTIES];
    struct report reports[REPORTS];
    struct renewal renewals[NODES];
    uint8_t instructions[8];
};

/* -------------------------------------------------------------------- steps */

/* Get the name of a resource. For an original that is mostly the name of a copy. */
static const char *pick_resource(const struct cluster *c, struct input *in)
{
    const char *name = PICK(in, resources);
    const struct resource *r = in->has_stack ? cluster_resource_by_name(c, name) : NULL;
    const struct resource *copy = r != NULL && group_is_set(r->group)
                                      ? clone_instance_on_node(r, take(in) % (NODES + 1))
                                      : NULL;

    return copy != NULL ? copy->name : name;
}

static void step_properties(struct input *in, struct step *s, enum object_kind object)
{
    unsigned total = 0;

    while (common_property(object, total) != NULL)
        total++;
    s->draft.properties.items = s->properties;
    s->draft.properties.count = take(in) % (PROPERTIES + 1);
    for (unsigned i = 0; i < s->draft.properties.count; i++) {
        const struct common_property *common = common_property(object, take(in) % total);
        struct property *p = &s->properties[i];

        p->name = (char *)common->name;
        p->type = common->type == PROPERTY_DWORD ? PROPERTY_DWORD : PROPERTY_SZ;
        if (p->type == PROPERTY_DWORD) {
            p->dword = PICK(in, numbers);
        } else {
            p->text = (char *)PICK(in, lists);
            p->text_len = strlen(p->text);
        }
        if (object == OBJECT_RESOURCE && take(in) % 4 == 0)
            p->name = (char *)"Private";
    }
}

static void step_node(const struct cluster *c, struct input *in, struct step *s)
{
    const struct node *n;

    s->draft.node = 1 + take(in) % COUNT(nodes);
    s->draft.name = nodes[s->draft.node - 1];
    s->draft.address = "host:1";
    s->draft.disk = take(in) % 16 == 0 ? "other" : "disk";
    n = cluster_node(c, s->draft.node);
    s->draft.incarnation = n != NULL ? n->incarnation - (take(in) % 16 == 0) : 0;
    s->draft.node_seq = n != NULL ? n->renewed_seq - (take(in) % 8 == 0) : 0;
    s->draft.ms = take(in) * 100;
    s->draft.cause = take(in) % 2 == 0 ? CAUSE_NODE_LEASE_EXPIRED : CAUSE_NODE_STOPPED;
}

static void step_pulse(const struct cluster *c, struct input *in, struct step *s)
{
    s->draft.renewals.items = s->renewals;
    s->draft.renewals.count = NODES;
    for (unsigned i = 0; i < NODES; i++) {
        const struct node *n = cluster_node(c, i + 1);

        s->renewals[i].node = i + 1;
        s->renewals[i].incarnation = n != NULL ? n->incarnation : 0;
        unsigned whim = n != NULL ? take(in) : 0;
        s->renewals[i].seq = n != NULL ? n->renewed_seq + whim % 3 : 0;
        s->renewals[i].flags = whim >= 224 ? RENEWAL_BEHIND : whim >= 192 ? RENEWAL_TELL : 0;
    }
}

/* What the owner of `r` would say if it did as it is told, or one of the other
 * things that it might say. */
static enum report_event report_event(struct input *in, const struct resource *r)
{
    unsigned whim = take(in);

    if (whim >= 192)
        return (enum report_event)(1 + whim % (REPORT_EVENT_END - 1));
    if (r->state == RESOURCE_ONLINE_PENDING)
        return REPORT_ONLINE;
    if (r->state == RESOURCE_OFFLINE_PENDING)
        return REPORT_OFFLINE;
    return whim % 2 == 0 ? REPORT_UNLOCKED : REPORT_LOCKED;
}

static void step_report(const struct cluster *c, struct input *in, struct step *s)
{
    const struct resource *first = cluster_resource_by_name(c, pick_resource(c, in));
    const struct node *n = cluster_node(c, first != NULL ? first->group->owner : 1);

    s->draft.node = n != NULL ? n->id : 1;
    s->draft.incarnation = n != NULL ? n->incarnation - (take(in) % 32 == 0) : 0;
    s->draft.reports.items = s->reports;
    s->draft.reports.count = 1 + take(in) % REPORTS;
    for (unsigned i = 0; i < s->draft.reports.count; i++) {
        const struct resource *r =
            i == 0 ? first : cluster_resource_by_name(c, pick_resource(c, in));
        struct report *report = &s->reports[i];

        report->event = REPORT_FAILED;
        if (r == NULL)
            continue;
        report->resource = r->id;
        report->operation = r->operation - (take(in) % 32 == 0);
        report->event = report_event(in, r);
        if (report->event == REPORT_STAYS_ONLINE && r->operation % 2 == 0)
            report->code = ERROR_CLUSTER_RESOURCE_LOCKED_STATUS;
        report->text = take(in) % 8 == 0 ? "says the handler" : NULL;
    }
}

static void step_call(struct input *in, struct step *s)
{
    struct draft *draft = &s->draft;
    bool about_group = draft->kind == COMMAND_GROUP_CREATE || draft->kind == COMMAND_GROUP_DELETE ||
                       draft->kind == COMMAND_GROUP_ONLINE ||
                       draft->kind == COMMAND_GROUP_OFFLINE || draft->kind == COMMAND_GROUP_MOVE ||
                       draft->kind == COMMAND_GROUP_SET || draft->kind == COMMAND_GROUP_CANCEL;
    bool about_node = draft->kind == COMMAND_NODE_SET || draft->kind == COMMAND_NODE_PAUSE ||
                      draft->kind == COMMAND_NODE_RESUME || draft->kind == COMMAND_NODE_EVICT;

    draft->name = about_group  ? PICK(in, groups)
                  : about_node ? PICK(in, nodes)
                               : PICK(in, resources);
    if (in->has_stack && !about_node && take(in) % 4 == 0) {
        snprintf(s->member, sizeof s->member, "%s@%s", draft->name, PICK(in, nodes));
        draft->name = s->member;
    }
    switch (draft->kind) {
    case COMMAND_RESOURCE_CREATE:
    case COMMAND_GROUP_DEPEND:
    case COMMAND_GROUP_UNDEPEND:
    case COMMAND_RESOURCE_MOVE:
        draft->other = PICK(in, groups);
        break;
    case COMMAND_RESOURCE_DEPEND:
    case COMMAND_RESOURCE_UNDEPEND:
        draft->other = PICK(in, resources);
        break;
    default:
        draft->other = take(in) % 2 == 0 ? NULL : PICK(in, nodes);
    }
    draft->author = in->caller;
    draft->type = "dummy";
    draft->expression = PICK(in, expressions);
    draft->flags = take(in) % 4 == 0 ? take(in) % 0x42 : 0;
    if (in->has_stack && draft->kind == COMMAND_NODE_PAUSE && draft->flags >= 0x20)
        draft->flags = NODE_PAUSE_WAIT_FOR_LOCKS | draft->flags % 8;
    draft->drain = take(in) % 2 == 0;
    draft->instructions.data = s->instructions;
    draft->instructions.len = take(in) % sizeof s->instructions;
    for (unsigned i = 0; i < COUNT(s->names); i++)
        s->names[i] = PICK(in, nodes);
    draft->names.items = s->names;
    draft->names.count = take(in) % (unsigned)(COUNT(s->names) + 1);
    draft->has_names = take(in) % 4 == 0;
    draft->client = take(in) % 3;
    draft->seq = take(in);
    step_properties(in, s,
                    about_group                          ? OBJECT_GROUP
                    : about_node                         ? OBJECT_NODE
                    : draft->kind == COMMAND_CLUSTER_SET ? OBJECT_CLUSTER
                                                         : OBJECT_RESOURCE);
    if (draft->kind != COMMAND_GROUP_CREATE && draft->kind != COMMAND_GROUP_SET &&
        draft->kind != COMMAND_RESOURCE_CREATE && draft->kind != COMMAND_RESOURCE_SET &&
        draft->kind != COMMAND_NODE_SET && draft->kind != COMMAND_CLUSTER_SET)
        draft->properties.count = 0;
}

static unsigned take_below(void *in, unsigned count)
{
    return take(in) % count;
}

static void step_access(struct input *in, struct step *s)
{
    const struct chooser chooser = {take_below, in};

    draft_any_access(&chooser, &s->draft);
    if (s->draft.author.kind != AUTHOR_GUEST)
        in->caller = s->draft.author;
    s->cmd = draft_command(&s->draft);
}

/* The id is often that of the resource's first lock, so that renewals and releases succeed. */
static void step_lock(const struct cluster *c, struct input *in, struct step *s)
{
    struct draft *draft = &s->draft;

    draft->kind = take(in) % 4 == 0 ? COMMAND_RESOURCE_UNLOCK : COMMAND_RESOURCE_LOCK;
    draft->name = pick_resource(c, in);
    draft->other = PICK(in, lists);
    draft->ms = PICK(in, numbers);
    draft->flags = take(in) % 4 == 0;
    draft->author = in->caller;
    const struct resource *r = cluster_resource_by_name(c, draft->name);
    unsigned whim = take(in) % 8;

    if (draft->flags != 0)
        draft->author = (struct author){
            .kind = AUTHOR_UNIX, .uid = 1000, .node = r != NULL && whim < 7 ? r->group->owner : 1};
    draft->attempt = whim < 2 && r != NULL && r->lock_count > 0 ? r->locks[0].id : whim == 2;
    draft->flags |= draft->ms % 16 * DRAFT_LOCK_RUNNING * (whim % 2); /* Purposes and failures. */
    s->cmd = draft_command(draft);
}

static void step_any(const struct cluster *c, struct input *in, struct step *s)
{
    static const char *const types[] = {"dummy", "other"};
    unsigned kind = take(in);

    memset(s, 0, sizeof *s);
    if (kind >= 224) {
        step_access(in, s);
        return;
    }
    if (kind >= 208) {
        const struct chooser chooser = {take_below, in};

        if (kind >= 216)
            draft_any_steps(&chooser, c, &s->steps, &s->draft);
        else
            draft_any_network(&chooser, c, &s->network, &s->draft);
        s->cmd = draft_command(&s->draft);
        return;
    }
    if (kind >= 192 && in->has_stack) {
        step_lock(c, in, s);
        return;
    }
    /* Reports are what most of the log is. */
    s->draft.kind =
        kind >= 128 ? COMMAND_REPORT : (enum command_kind)(1 + kind % (COMMAND_ACCESS_SET - 1));
    switch (s->draft.kind) {
    case COMMAND_NODE_UP:
    case COMMAND_NODE_DOWN:
    case COMMAND_NODE_LEAVING:
    case COMMAND_NODE_ENDED:
        step_node(c, in, s);
        s->draft.level = take(in) % 8 == 0 ? LEVEL_MAX - 1 : LEVEL_MAX;
        break;
    case COMMAND_NODE_TYPES:
        step_node(c, in, s);
        s->draft.names = (struct name_list){types + take(in) % 2, 1};
        break;
    case COMMAND_PULSE:
        step_pulse(c, in, s);
        break;
    case COMMAND_REPORT:
        step_report(c, in, s);
        break;
    case COMMAND_TICK:
        break;
    case COMMAND_CLUSTER_INIT:
        s->draft.name = "other";
        s->draft.level = take(in) % (LEVEL_MAX + 1);
        break;
    case COMMAND_CLUSTER_LEVEL:
        s->draft.level = take(in) % (LEVEL_MAX + 2);
        break;
    default:
        step_call(in, s);
        s->draft.persistent = kind >= 64 ? kind % (PERSISTENT_ONLINE + 1) : 0;
    }
    s->cmd = draft_command(&s->draft);
}

/* --------------------------------------------------------------------- play */

static void encode(const struct command *cmd, struct bytes *out)
{
    struct msgpack_sink sink;

    bytes_clear(out);
    msgpack_sink_init(&sink, out);
    command_write(cmd, &sink.sink);
}

/* The command as it comes out of the log. */
static void apply_from_log(struct cluster *c, uint64_t now_ms, const struct command *cmd,
                           struct reply *ret)
{
    struct bytes encoded = BYTES_INIT;
    struct arena a = {0};
    const struct value *tree;
    struct command again;

    encode(cmd, &encoded);
    MUST(msgpack_read(encoded.data, encoded.len, &a, &tree) == 0);
    MUST(command_read(tree, &a, &again) == 0);
    cluster_apply(c, now_ms, &again, ret);
    arena_release(&a);
    bytes_release(&encoded);
}

static struct cluster *restored(struct cluster *c)
{
    struct bytes image = BYTES_INIT;
    struct msgpack_sink sink;
    struct arena a = {0};
    const struct value *tree;
    struct cluster *again = NULL;

    msgpack_sink_init(&sink, &image);
    cluster_write(c, &sink.sink);
    MUST(msgpack_read(image.data, image.len, &a, &tree) == 0);
    MUST(cluster_read(tree, &again) == 0);
    arena_release(&a);
    bytes_release(&image);
    cluster_free(c);
    return again;
}

struct pair {
    struct cluster *one, *two;
    uint64_t now_ms;
};

static void apply_both(struct pair *p, const struct command *cmd)
{
    struct reply first, second;
    uint64_t before;
    bool accepted;

    /* What falls due is not a refused command's doing: first let time pass. */
    cluster_apply(p->one, p->now_ms, &(struct command){.kind = COMMAND_TICK}, &first);
    cluster_apply(p->two, p->now_ms, &(struct command){.kind = COMMAND_TICK}, &second);
    MUST(cluster_next_deadline(p->one) > p->now_ms);
    before = cluster_objects_digest(p->one);
    cluster_apply(p->one, p->now_ms, cmd, &first);
    apply_from_log(p->two, p->now_ms, cmd, &second);
    cluster_check(p->one);
    accepted = first.code == 0 || first.code == ERROR_IO_PENDING ||
               first.code == ERROR_CLUSTER_GROUP_QUEUED ||
               first.code == ERROR_RESOURCE_PROPERTIES_STORED;
    MUST(accepted || cluster_objects_digest(p->one) == before);
    MUST(first.code == second.code && strcmp(first.detail, second.detail) == 0);
    MUST(cluster_digest(p->one) == cluster_digest(p->two));
    MUST(cluster_next_deadline(p->one) == cluster_next_deadline(p->two));
}

static void stack_up(struct pair *p)
{
    for (unsigned i = 1; i < 3; i++)
        apply_both(p, &(struct command){.kind = COMMAND_GROUP_DEPEND,
                                        .name = groups[i],
                                        .depend = {.provider = groups[i - 1],
                                                   .kind = i == 1 ? GROUP_DEPENDENCY_SAME_NODE
                                                                  : GROUP_DEPENDENCY_ANY_NODE}});
    for (unsigned i = 0; i < 3; i++)
        apply_both(p, &(struct command){.kind = COMMAND_GROUP_ONLINE, .name = groups[i]});
    MUST(cluster_group_by_name(p->one, "g1@A") != NULL);
}

static void set_up(struct pair *p, bool has_stack)
{
    static char copies_name[] = "Copies";
    const struct property copies = {.name = copies_name, .type = PROPERTY_DWORD, .dword = 2};
    struct command init = {
        .kind = COMMAND_CLUSTER_INIT, .name = "fuzz", .cluster.level = LEVEL_MAX};

    p->one = cluster_new();
    p->two = cluster_new();
    p->now_ms = 1700000000000;
    apply_both(p, &init);
    for (uint32_t i = 0; i < NODES; i++) {
        struct command up = {
            .kind = COMMAND_NODE_UP,
            .name = nodes[i],
            .node_up = {
                .levels.max = LEVEL_MAX, .node = i + 1, .address = "host:1", .disk = "disk"}};
        apply_both(p, &up);
    }
    for (unsigned i = 0; i < 3; i++) {
        struct command create = {.kind = COMMAND_GROUP_CREATE, .name = groups[i]};

        if (has_stack && i == 0)
            create.settings.properties = (struct property_list){&copies, 1};
        apply_both(p, &create);
    }
    for (unsigned i = 0; i < 7; i++) {
        struct command add = {.kind = COMMAND_RESOURCE_CREATE,
                              .name = resources[i],
                              .settings = {.group = groups[i < 4 ? 0 : i - 4], .type = "dummy"}};
        apply_both(p, &add);
    }
    if (has_stack)
        stack_up(p);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input in = {.data = data, .left = size};
    struct pair p;
    struct step s;

    in.has_stack =
        size >= strlen(STACK_PREFIX) && memcmp(data, STACK_PREFIX, strlen(STACK_PREFIX)) == 0;
    set_up(&p, in.has_stack);
    for (unsigned i = 0; i < STEPS_MAX && in.left > 0; i++) {
        unsigned time = take(&in);

        p.now_ms += waits_ms[time % COUNT(waits_ms)];
        step_any(p.one, &in, &s);
        apply_both(&p, &s.cmd);
        if (time >= 240)
            p.two = restored(p.two);
    }
    p.two = restored(p.two);
    MUST(cluster_digest(p.one) == cluster_digest(p.two));
    cluster_free(p.one);
    cluster_free(p.two);
    return 0;
}
