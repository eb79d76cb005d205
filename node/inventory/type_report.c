#include "node/inventory/type_report.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "base/clock.h"
#include "base/memory.h"
#include "node/inventory/installed_types.h"
#include "node/relay/relay.h"
#include "node/replica/replica.h"
#include "resources/schema/types.h"

enum {
    TELL_MS = 2000,
    AGAIN_MS = 1000,  /* Pause after a command that was not applied, or was refused. */
    FOLLOW_MS = 1000, /* Longest wait for another node to say its types first. */
};

struct waiter {
    uint64_t look;
    void (*done)(void *data);
    void *data;
    struct waiter *prev, *next;
};

struct type_report {
    struct replica *replica;
    struct relay *relay;
    struct installed *installed;
    uint32_t self;
    uint64_t incarnation;
    bool telling, closing;
    uint64_t told_index; /* Index of the last command; this copy may not have it yet. */
    uint64_t again_ms;   /* Earliest time for the next command. */
    uint64_t follows_ms; /* When the wait for another node began; 0: it has not. */
    struct waiter *waiters;
    struct type_set driverless; /* The types that every monitor runs. */
    bool has_old_monitor;
};

static void step(struct type_report *c);

static void on_told(uint32_t code, const struct reply *reply, void *data)
{
    struct type_report *c = data;

    c->telling = false;
    if (code == 0)
        c->told_index = reply->index;
    if (code != 0 || reply->code != 0)
        c->again_ms = clock_boot_ms() + AGAIN_MS;
    step(c);
}

static void tell(struct type_report *c, const struct cluster *state, const struct type_set *own)
{
    struct command cmd = {.kind = COMMAND_NODE_TYPES,
                          .node_types = {.node = c->self,
                                         .incarnation = c->incarnation,
                                         .names = {own->names, own->count}}};
    const struct type_set *sets[NODES_MAX];

    for (unsigned i = cluster_type_sets(state, sets); i-- > 0;) {
        if (sets[i]->digest != own->digest)
            continue;
        cmd.node_types.names = (struct name_list){0};
        cmd.node_types.same_as = own->digest;
    }
    c->telling = relay_change(c->relay, &cmd, TELL_MS, on_told, c);
}

/* Return whether to let another node speak first. When all nodes of a cluster come up at once, one
 * of them then puts the names into the log, and the others only refer to them. */
static bool follows_another(struct type_report *c, const struct cluster *state)
{
    const struct type_set *sets[NODES_MAX];
    const struct node *first = cluster_next_node(state, NULL);

    while (first->state == NODE_DOWN || first->witness) /* This node is neither. */
        first = cluster_next_node(state, first);
    if (first->id == c->self || c->waiters != NULL || cluster_type_sets(state, sets) > 0)
        return false;
    if (c->follows_ms == 0)
        c->follows_ms = clock_boot_ms();
    return clock_boot_ms() < c->follows_ms + FOLLOW_MS;
}

/* Get the types that this node can run; NULL: they are not known yet. */
static const struct type_set *own_types(const struct type_report *c)
{
    return c->has_old_monitor ? &c->driverless : installed_types(c->installed);
}

/* Notify the cluster if that is due. Returns whether the cluster is being notified. */
static bool keep_up(struct type_report *c)
{
    const struct cluster *state = replica_cluster(c->replica);
    const struct node *self = cluster_node(state, c->self);
    const struct type_set *own = own_types(c);

    if (c->closing || own == NULL || cluster_level(state) < TYPES_LEVEL || self == NULL ||
        self->witness || self->state == NODE_DOWN || self->incarnation != c->incarnation)
        return false;
    if (c->telling || cluster_index(state) < c->told_index)
        return true;
    if ((self->types != NULL && self->types->digest == own->digest) ||
        clock_boot_ms() < c->again_ms || follows_another(c, state))
        return false;
    tell(c, state, own);
    return c->telling;
}

static void step(struct type_report *c)
{
    if (keep_up(c))
        return;
    while (c->waiters != NULL &&
           (c->closing || c->waiters->look <= installed_looks(c->installed))) {
        struct waiter *w = c->waiters;

        DL_DELETE(c->waiters, w);
        w->done(w->data);
        free(w);
    }
}

static void on_looked(void *data)
{
    step(data);
}

void type_report_on_state(struct type_report *c, uint64_t incarnation)
{
    if (incarnation != c->incarnation) /* A recovery may have set the index back. */
        c->told_index = 0;
    c->incarnation = incarnation;
    step(c);
}

void type_report_on_monitor(struct type_report *c, bool runs_drivers)
{
    c->has_old_monitor = !runs_drivers;
    step(c);
}

void type_report_refresh(struct type_report *c, void (*done)(void *data), void *data)
{
    struct waiter *w;

    if (c->closing) {
        done(data);
        return;
    }
    w = xcalloc(1, sizeof *w);
    *w = (struct waiter){.look = installed_look(c->installed), .done = done, .data = data};
    DL_APPEND(c->waiters, w);
}

struct installed *type_report_installed(const struct type_report *c)
{
    return c->installed;
}

static int by_name(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* The caller frees `names`, but not the names themselves. */
static struct type_set driverless_types(void)
{
    const char **names = xcalloc(type_count(), sizeof *names);
    unsigned count = 0;

    for (unsigned i = 0; i < type_count(); i++)
        if (type_at(i)->driver == NULL)
            names[count++] = type_at(i)->name;
    qsort(names, count, sizeof *names, by_name);
    return (struct type_set){type_names_digest(&(struct name_list){names, count}), names, count};
}

struct type_report *type_report_open(uv_loop_t *loop, struct replica *replica, struct relay *relay,
                                     uint32_t self)
{
    struct type_report *c = xcalloc(1, sizeof *c);

    *c = (struct type_report){.replica = replica, .relay = relay, .self = self};
    c->driverless = driverless_types();
    c->installed = installed_open(loop, on_looked, c);
    return c;
}

void type_report_close(struct type_report *c)
{
    c->closing = true;
    installed_close(c->installed);
    step(c);
}

void type_report_free(struct type_report *c)
{
    installed_free(c->installed);
    free((void *)c->driverless.names);
    free(c);
}
