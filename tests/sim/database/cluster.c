/* The cluster: a log of states, from which each node's replica lags, conditional writes that take
 * their time, and a manager that may promote any copy that has or recently had a score. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "net/msgpack.h"
#include "resources/driver/daemon_call.h"
#include "tests/sim/database/wal.h"

enum { ENTRIES_MAX = 16384, WRITES_MAX = 256 };

/* The attributes of the cluster come before those of a node. */
enum attribute {
    RECORD,
    SECRET,
    REACHED,
    LEDGER,
    NEEDED,
    GAP,
    REPORT,
    SCORE,
    CONSENT,
    ATTRIBUTE_COUNT
};
static const char *const attribute_names[] = {
    "postgresql-db",  "holdfast-secret-db", "wal-reached-db",
    "wal-archive-db", "wal-needed-db",      "accept-archive-gap-db",
    "copy-db",        "master-db",          "accept-loss-db"};

struct member {
    uint64_t incarnation; /* 0: the node is down. */
    bool runs, has_hung, is_promoted;
    const char *attributes[ATTRIBUTE_COUNT]; /* NULL: missing. */
};

static struct state {
    enum replication mode;
    uint64_t epoch;
    const char *attributes[ATTRIBUTE_COUNT];
    struct member members[NODE_COUNT_MAX];
} states[ENTRIES_MAX];
static unsigned last;

static struct write {
    uint64_t due_ms; /* 0: the place is free. */
    const struct node *writer;
    const struct node *owner; /* Of a node's attribute. */
    uint64_t incarnation;
    enum attribute attribute;
    const char *value, *if_value;
    unsigned *committed; /* Gets the index, or UINT_MAX for a refusal. */
} writes[WRITES_MAX];
static unsigned write_count;

static struct member *member(const struct node *n)
{
    return &states[last].members[n->id];
}

/* Append an entry, and get its state. */
static struct state *append(void)
{
    if (last + 1 == ENTRIES_MAX)
        fail("the cluster's log does not stop growing");
    last++;
    states[last] = states[last - 1];
    return &states[last];
}

/* ---------------------------------------------------------------- the writes */

static const char **place_of(const struct write *w)
{
    return w->attribute < REPORT ? &states[last].attributes[w->attribute]
                                 : &member(w->owner)->attributes[w->attribute];
}

static void note_record(const char *text)
{
    static struct view view;
    static struct arena arena;
    const struct record former = world.record;

    view.count = world.count;
    EACH_NODE (n)
        view.copies[n->id].node = n->name;
    if (text == NULL || !replication_record_parse(&view, text, &arena))
        fail("the record cannot be read: %s", text != NULL ? text : "it was deleted");
    world.record = view.record;
    /* No other copy may follow a forced promotion that fails, so the operator repairs this one. */
    if (world.record.timeline == 0)
        world.nodes[world.record.primary].data.is_damaged = false;
    oracle_on_record(&former);
}

static unsigned commit(const struct write *w)
{
    const char *old = *place_of(w) != NULL ? *place_of(w) : "";

    if (w->incarnation != member(w->writer)->incarnation ||
        (w->if_value != NULL && strcmp(old, w->if_value) != 0))
        return UINT_MAX;
    append();
    *place_of(w) = w->value;
    trace(w->writer, "#%u %s: %s", last, attribute_names[w->attribute],
          w->value != NULL ? w->value : "deleted");
    if (w->attribute == RECORD)
        note_record(w->value);
    if (w->attribute == LEDGER)
        oracle_on_ledger();
    if (w->attribute != SCORE && w->attribute != REACHED && w->attribute != LEDGER &&
        w->attribute != NEEDED)
        faults_note_change();
    return last;
}

static void commit_writes(void)
{
    for (unsigned i = 0; i < write_count;) {
        if (!is_due(writes[i].due_ms)) {
            i++;
            continue;
        }
        *writes[i].committed = commit(&writes[i]);
        writes[i] = writes[--write_count];
    }
}

bool cluster_record_may_change(void)
{
    for (unsigned i = 0; i < write_count; i++)
        if (writes[i].attribute == RECORD)
            return true;
    return false;
}

/* ---------------------------------------------------------------- the daemon */

static struct value text_value(const char *text)
{
    return (struct value){.type = VALUE_STR, .len = (uint32_t)strlen(text), .str = text};
}

static struct value number_value(uint64_t number)
{
    return (struct value){.type = VALUE_UINT, .uint = number};
}

static struct value bool_value(bool is_true)
{
    return (struct value){.type = VALUE_BOOL, .boolean = is_true};
}

static struct value map_of(const struct value_pair *pairs, uint32_t count, struct arena *a)
{
    size_t bytes = count * sizeof *pairs;

    return (struct value){
        .type = VALUE_MAP, .len = count, .pairs = memcpy(arena_alloc(a, bytes + 1), pairs, bytes)};
}

static struct value attributes_value(const char *const *attributes, struct arena *a)
{
    struct value_pair pairs[ATTRIBUTE_COUNT];
    uint32_t count = 0;

    for (unsigned i = 0; i < ATTRIBUTE_COUNT; i++)
        if (attributes[i] != NULL)
            pairs[count++] =
                (struct value_pair){text_value(attribute_names[i]), text_value(attributes[i])};
    return map_of(pairs, count, a);
}

static struct value copy_value(const struct node *n, const struct member *m, struct arena *a)
{
    const struct value_pair pairs[] = {
        {text_value("node"), text_value(n->name)},
        {text_value("hosts"), text_value(n->name)},
        {text_value("wanted"), bool_value(true)},
        {text_value("runs"), bool_value(m->runs)},
        {text_value("hung"), bool_value(m->has_hung)},
        {text_value("promoted"), bool_value(m->is_promoted)},
        {text_value("attributes"), attributes_value(m->attributes, a)}};

    return map_of(pairs, COUNT(pairs), a);
}

static struct value view_value(struct node *self, struct arena *a)
{
    const struct state *s = &states[self->applied];
    struct value *copies = arena_alloc(a, world.count * sizeof *copies);

    EACH_NODE (n)
        copies[n->id] = copy_value(n, &s->members[n->id], a);
    const struct value_pair pairs[] = {
        {text_value("index"), number_value(self->applied)},
        {text_value("incarnation"), number_value(self->incarnation)},
        {text_value("epoch"), number_value(s->epoch)},
        {text_value("properties"), number_value(s->mode)},
        {text_value("attributes"), attributes_value(s->attributes, a)},
        {text_value("copies"), {.type = VALUE_ARRAY, .len = world.count, .items = copies}}};

    self->driver.mode = s->mode;
    return map_of(pairs, COUNT(pairs), a);
}

static const char *kept_text(const struct value *params, const char *key)
{
    const char *text = NULL;

    return value_get_str(params, key, SIZE_MAX, &text) ? xstrdup(text) : NULL;
}

/* Returns the index of the write; 0 if it was refused, or is still on its way. */
static unsigned propose(const struct node *n, const struct value *params, uint32_t limit_ms)
{
    unsigned *committed = xcalloc(1, sizeof *committed);
    uint64_t end_ms = world.now_ms + limit_ms;
    struct write w = {.due_ms = world.now_ms +
                                (lasts(n->writes_lag_ms) ? between(0, 5000) : delay_ms(20, 500)),
                      .writer = n,
                      .owner = n,
                      .incarnation = value_number(params, "incarnation"),
                      .value = kept_text(params, "value"),
                      .if_value = kept_text(params, "if_value"),
                      .committed = committed};

    while (!value_is_str(value_get(params, "name"), attribute_names[w.attribute]))
        if (++w.attribute == ATTRIBUTE_COUNT)
            fail("the simulation lacks an attribute that the driver writes");
    EACH_NODE (named)
        if (value_is_str(value_get(params, "node"), named->name))
            w.owner = named;
    if (write_count == WRITES_MAX)
        fail("too many writes are on their way");
    writes[write_count++] = w;
    process_sleep((w.due_ms < end_ms ? w.due_ms : end_ms) - world.now_ms);
    return *committed == UINT_MAX ? 0 : *committed;
}

struct daemon_answer daemon_call(const struct daemon_request *r, struct arena *a)
{
    const struct daemon_answer failure = {.code = RPC_S_CALL_FAILED, .message = ""};
    struct value *result = arena_alloc(a, sizeof *result);
    const struct value *params = NULL;

    process_hesitate();
    if (!world.is_healed && chance(world.lateness / 20))
        return failure;
    if (strcmp(r->method, "attribute.view") == 0) {
        *result = view_value(world.current, a);
        return (struct daemon_answer){.message = "", .result = result};
    }
    if (msgpack_read(r->params->data, r->params->len, a, &params) != 0)
        fail("the parameters of %s cannot be read", r->method);
    unsigned index = propose(world.current, params, r->limit_ms);

    if (index == 0)
        return failure;
    *result = map_of(&(struct value_pair){text_value("index"), number_value(index)}, 1, a);
    return (struct daemon_answer){.message = "", .result = result};
}

/* ------------------------------------------------------- nodes and operator */

void cluster_declare_down(struct node *n)
{
    const char *consent = member(n)->attributes[CONSENT];

    append()->members[n->id] = (struct member){.attributes[CONSENT] = consent};
    trace(n, "#%u is declared down", last);
    n->declared_down_ms = 0;
}

void cluster_admit(struct node *n)
{
    cluster_declare_down(n);
    append()->members[n->id].incarnation = ++n->incarnation;
    n->applied = last;
    n->promotion = PROMOTION_NONE;
    n->has_lease = true;
    trace(n, "#%u is up", last);
}

bool cluster_recover_by_force(void)
{
    const struct state *earlier = &states[last - between(0, last < 200 ? last : 200)];

    if (earlier->attributes[RECORD] == NULL ||
        (earlier->attributes[LEDGER] == NULL && states[last].attributes[LEDGER] != NULL))
        return false;
    EACH_NODE (n)
        cluster_declare_down(n);
    append()->epoch = ++world.epoch;
    memcpy((void *)states[last].attributes, (const void *)earlier->attributes,
           sizeof earlier->attributes);
    EACH_NODE (n)
        member(n)->attributes[CONSENT] = NULL;
    trace(NULL, "#%u is recovered with the record %s", last, earlier->attributes[RECORD]);
    note_record(earlier->attributes[RECORD]);
    return true;
}

void cluster_set_mode(enum replication mode)
{
    static const char *const names[] = {"synchronous", "strict", "asynchronous"};

    append()->mode = world.mode = mode;
    states[last].epoch = world.epoch;
    states[last].attributes[SECRET] = "password";
    trace(NULL, "#%u Replication=%s", last, names[mode]);
}

void cluster_give_consent(const struct node *n)
{
    append()->members[n->id].attributes[CONSENT] = xasprintf("%" PRIu64, world.record.version);
}

void cluster_accept_archive_gap(void)
{
    append()->attributes[GAP] = "yes";
    trace(NULL, "#%u the operator sets %s", last, attribute_names[GAP]);
}

bool cluster_accepts_archive_gap(void)
{
    return states[last].attributes[GAP] != NULL;
}

bool cluster_has_consent(const struct node *n)
{
    const char *consent = member(n)->attributes[CONSENT];

    /* The state before the last entry has the record that the consent must be for. */
    const char *former = states[last - 1].attributes[RECORD];
    const char *version = former != NULL ? strstr(former, " version=") : NULL;

    return consent != NULL && version != NULL &&
           strtoull(consent, NULL, 10) == strtoull(strchr(version, '=') + 1, NULL, 10);
}

/* -------------------------------------------------------------- the manager */

static uint64_t score_in(const struct state *s, const struct node *n)
{
    const char *score = s->members[n->id].attributes[SCORE];

    return score != NULL && member(n)->runs ? strtoull(score, NULL, 10) : 0;
}

bool cluster_has_score(const struct node *n)
{
    return score_in(&states[last], n) != 0;
}

struct node *cluster_promoted(void)
{
    EACH_NODE (n)
        if (member(n)->is_promoted)
            return n;
    return NULL;
}

static void elect(void)
{
    bool is_careless = !world.is_healed && world.lateness != 0 && chance(500);
    const struct state *s = &states[last - (is_careless ? between(0, last < 8 ? last : 8) : 0)];
    struct node *chosen = NULL;
    uint64_t best = 0;

    EACH_NODE (n) {
        uint64_t score = score_in(s, n);
        uint64_t rank = (is_careless ? 0 : 1000 * score) + between(1, 999);

        if (score != 0 && rank > best) {
            best = rank;
            chosen = n;
        }
    }
    if (chosen == NULL)
        return;
    append()->members[chosen->id].is_promoted = true;
    trace(chosen, "#%u gets the promotion", last);
    chosen->promotion =
        chosen->is_online && !chosen->is_stuck ? PROMOTION_STARTING : PROMOTION_OVER;
    chosen->promotion_index = last;
}

/* Exchange reports and orders with a node's monitor. */
static void attend(struct node *n)
{
    const struct member *seen = &states[n->applied].members[n->id];
    bool has_hung = n->has_hung && !n->is_online;

    if (member(n)->runs != n->is_online || member(n)->has_hung != has_hung) {
        append()->members[n->id].runs = n->is_online;
        member(n)->has_hung = has_hung;
        trace(n, "#%u the copy is %s", last, n->is_online ? "online" : "offline");
    }
    if (n->is_stuck && member(n)->attributes[SCORE] != NULL)
        append()->members[n->id].attributes[SCORE] = NULL;
    if (n->promotion == PROMOTION_OVER) {
        append()->members[n->id].is_promoted = false;
        trace(n, "#%u the promotion is offline", last);
        n->promotion = PROMOTION_NONE;
    }
    if (n->promotion == PROMOTION_ONLINE && !cluster_has_score(n) && chance(100))
        n->promotion = PROMOTION_STOPPING;
    if (!process_runs(n) && !seen->runs && !seen->is_promoted && chance(100))
        process_start(n);
}

void cluster_tick(void)
{
    commit_writes();
    EACH_NODE (n) {
        if (!n->has_lease || lasts(n->paused_ms))
            continue;
        if (n->applied < last && chance(lasts(n->replica_lags_ms) ? 10 : 700))
            n->applied = (unsigned)(lasts(n->replica_lags_ms) ? between(n->applied, last) : last);
        if (chance(300))
            attend(n);
    }
    if (chance(50) && cluster_promoted() == NULL)
        elect();
}
