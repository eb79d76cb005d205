/* The child's output is its CPU time, and then the forecasts in the order of their nodes. Each is a
 * struct forecast, followed by the names that it points to. Parent and child are one program. */
#include "node/calls/server/forecast_child.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/memory.h"

enum {
    LISTS = 1 + FATE_COUNT, /* Of groups, in one forecast. */
    NAMES_MAX = LISTS * FORECAST_NAMES_MAX * 2,
    FORECAST_BYTES_MAX = sizeof(struct forecast) + (size_t)NAMES_MAX * (NAME_BYTES_MAX + 1),
};

struct task {
    struct cluster *cluster;
    const struct check_results *lacks;
    uint32_t node;
};

uint64_t forecasts_list_nodes(struct forecasts *f, const struct cluster *c)
{
    uint64_t needed = 0;

    f->of = arena_alloc(&f->arena, NODES_MAX * sizeof *f->of);
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        if (n->state == NODE_DOWN)
            continue;
        needed |= (uint64_t)forecast_is_needed(n) << f->count;
        f->of[f->count++] = (struct forecast){.node = n->id};
    }
    return needed;
}

/* Get the addresses of the pointers to names in `f`. Returns their number. */
static unsigned find_names(struct forecast *f, const char **ret[NAMES_MAX])
{
    unsigned count = 0;

    for (unsigned i = 0; i < LISTS; i++) {
        struct fated *list = i < FATE_COUNT ? &f->fates[i] : &f->held;

        for (unsigned k = 0; k < MIN(list->count, FORECAST_NAMES_MAX); k++) {
            ret[count++] = &list->first[k].name;
            if (list->first[k].to != NULL)
                ret[count++] = &list->first[k].to;
        }
    }
    return count;
}

/* ------------------------------------------------------------ in the children */

static void write_forecast(struct bytes *out, void *data)
{
    const struct task *task = data;
    const char **names[NAMES_MAX];
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct forecast f;

    forecast_make(task->cluster, task->lacks, task->node, &a, &f);
    bytes_append(out, &f, sizeof f);
    for (unsigned i = 0, count = find_names(&f, names); i < count; i++)
        bytes_append(out, *names[i], strlen(*names[i]) + 1);
}

static uint64_t cpu_us(int who)
{
    struct rusage used;

    getrusage(who, &used);
    return (uint64_t)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000000 +
           (uint64_t)(used.ru_utime.tv_usec + used.ru_stime.tv_usec);
}

static void write_all_forecasts(struct bytes *out, void *data)
{
    struct task *task = data;
    uint64_t cpu_ms = 0;

    bytes_append(out, &cpu_ms, sizeof cpu_ms);
    for (const struct node *n = NULL; (n = cluster_next_node(task->cluster, n)) != NULL;) {
        const uint8_t *forecast;
        size_t len;

        if (!forecast_is_needed(n))
            continue;
        task->node = n->id;
        struct fork_snapshot *child = fork_snapshot_begin(FORECAST_BYTES_MAX, write_forecast, task);

        if (child == NULL || !fork_snapshot_wait(child, &forecast, &len))
            _exit(EXIT_FAILURE);
        bytes_append(out, forecast, len);
        fork_snapshot_free(child);
    }
    cpu_ms = (cpu_us(RUSAGE_SELF) + cpu_us(RUSAGE_CHILDREN)) / 1000;
    memcpy(out->data, &cpu_ms, sizeof cpu_ms);
}

/* -------------------------------------------------------------- in the parent */

struct fork_snapshot *forecast_child_begin(struct cluster *c, const struct check_results *lacks)
{
    return fork_snapshot_begin(sizeof(uint64_t) + (size_t)NODES_MAX * FORECAST_BYTES_MAX,
                               write_all_forecasts, &(struct task){.cluster = c, .lacks = lacks});
}

/* Read the forecast at `from` into its place in `all`. Returns where the next one begins. */
static const uint8_t *read_forecast(const uint8_t *from, struct forecasts *all)
{
    const char **names[NAMES_MAX];
    struct forecast f;

    memcpy(&f, from, sizeof f);
    from += sizeof f;
    for (unsigned i = 0, count = find_names(&f, names); i < count; i++) {
        *names[i] = arena_printf(&all->arena, "%s", (const char *)from);
        from += strlen(*names[i]) + 1;
    }
    for (unsigned i = 0; i < all->count; i++)
        if (all->of[i].node == f.node)
            all->of[i] = f;
    return from;
}

bool forecast_child_wait(struct fork_snapshot *child, struct forecasts *f, uint64_t *ret_cpu_ms)
{
    const uint8_t *output;
    size_t len;

    if (!fork_snapshot_wait(child, &output, &len))
        return false;
    memcpy(ret_cpu_ms, output, sizeof *ret_cpu_ms);
    for (const uint8_t *at = output + sizeof *ret_cpu_ms; at < output + len;)
        at = read_forecast(at, f);
    return true;
}
