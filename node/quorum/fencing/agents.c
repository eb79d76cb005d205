#include "node/quorum/fencing/agents.h"

#include <assert.h>
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/value.h"
#include "node/quorum/fencing/agent_metadata.h"

enum { ANSWER_MS = 15000, AGAIN_MS = 60000 };

struct agent {
    char *name;
    bool has_answered;
    uint64_t asked_ms; /* When the last query finished. */
    struct fence_metadata metadata;
    struct agent *next;
};

struct query {
    struct fence_agents *agents;
    char *name;
    struct fence_agent *run;
    fence_agents_checked done; /* NULL: no caller waits. */
    void *data;
    struct query *next, **at;
};

struct fence_agents {
    uv_loop_t *loop;
    struct agent *known;
    struct query *queries;
    bool closing;
};

static struct agent *agent_find(const struct fence_agents *a, const char *name)
{
    struct agent *g = a->known;

    while (g != NULL && strcmp(g->name, name) != 0)
        g = g->next;
    return g;
}

static bool metadata_query_is_running(const struct fence_agents *a, const char *name)
{
    const struct query *q = a->queries;

    while (q != NULL && strcmp(q->name, name) != 0)
        q = q->next;
    return q != NULL;
}

/* Cache a fence agent's metadata. If `text` is NULL, the agent has failed to print any, and the
 * cached metadata stays valid. */
static const struct agent *store_metadata(struct fence_agents *a, const char *name,
                                          const char *text)
{
    struct agent *g = agent_find(a, name);

    if (g == NULL) {
        g = xcalloc(1, sizeof *g);
        g->name = xstrdup(name);
        g->next = a->known;
        a->known = g;
    }
    g->asked_ms = clock_boot_ms();
    if (text == NULL)
        return g;
    g->has_answered = true;
    fence_metadata_read(text, &g->metadata);
    return g;
}

static void report_agent_usability(const struct agent *g, const char *metadata,
                                   fence_agents_checked done, void *data)
{
    char why[300];

    if (!g->metadata.on_target && !g->metadata.lacks_status) {
        done(0, metadata, data);
        return;
    }
    snprintf(
        why, sizeof why,
        "%.100s cannot be used: its metadata says that %s. Use an agent that switches the power",
        g->name,
        g->metadata.on_target
            ? "it must run on the node that is fenced (on_target), which a lost node cannot do"
            : "it has no action `status`, so it cannot confirm that a node is off");
    done(ERROR_NOT_SUPPORTED, why, data);
}

static void query_free(struct query *q)
{
    *q->at = q->next;
    if (q->next != NULL)
        q->next->at = q->at;
    free(q->name);
    free(q);
}

static void on_metadata(enum fence_outcome outcome, const char *text, void *data)
{
    struct query *q = data;
    const char *metadata = outcome == FENCE_DONE ? text : NULL;
    const struct agent *g = store_metadata(q->agents, q->name, metadata);
    fence_agents_checked done = q->done;
    void *waiting = q->data;

    query_free(q);
    if (done != NULL)
        report_agent_usability(g, metadata, done, waiting);
}

static void query_metadata(struct fence_agents *a, const char *name, fence_agents_checked done,
                           void *data)
{
    struct fence_call call = {
        .agent = name, .action = "metadata", .timeout_ms = ANSWER_MS, .whole = true};
    struct query *q = xcalloc(1, sizeof *q);

    *q = (struct query){.agents = a, .name = xstrdup(name), .done = done, .data = data};
    q->next = a->queries;
    q->at = &a->queries;
    if (q->next != NULL)
        q->next->at = &q->next;
    a->queries = q;
    if (fence_agent_start(a->loop, &call, on_metadata, q, &q->run) != 0)
        on_metadata(FENCE_FAILED, "", q);
}

void fence_agents_check(struct fence_agents *a, const char *agent, fence_agents_checked done,
                        void *data)
{
    if (a->closing)
        done(ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL, data);
    else if (!fence_agent_exists(agent))
        done(ERROR_FILE_NOT_FOUND, NULL, data);
    else
        query_metadata(a, agent, done, data);
}

static int entry_is_fence_agent(const struct dirent *entry)
{
    return strncmp(entry->d_name, "fence_", 6) == 0;
}

/* List the fence agents in /usr/sbin. Returns their number; 0 or -1 if there are none. */
static int scan_installed_agents(struct dirent ***ret)
{
    *ret = NULL;
    return scandir("/usr/sbin", ret, entry_is_fence_agent, alphasort);
}

bool fence_agents_are_installed(void)
{
    struct dirent **entries;
    int count = scan_installed_agents(&entries);

    for (int i = 0; i < count; i++)
        free(entries[i]);
    free(entries);
    return count > 0;
}

void fence_agents_list(struct sink *s)
{
    struct dirent **entries;
    int count = scan_installed_agents(&entries);

    sink_array(s, count > 0 ? (uint32_t)count : 0);
    for (int i = 0; i < count; i++) {
        sink_map(s, 1);
        sink_kv_str(s, "name", entries[i]->d_name);
        free(entries[i]);
    }
    free(entries);
}

static bool agent_needs_metadata_query(const struct agent *g)
{
    return g == NULL || (!g->has_answered && clock_boot_ms() > g->asked_ms + AGAIN_MS);
}

static bool has_explicit_timeout(const struct fence_device *d)
{
    for (unsigned i = 0; i < d->value_count; i++)
        if (name_equal(d->values[i].name, "FenceTimeout"))
            return true;
    return false;
}

void fence_agents_prefetch_metadata(struct fence_agents *a, const struct fence_device *d)
{
    const char *name = fence_device_agent(d);

    if (a->queries == NULL && !a->closing && !has_explicit_timeout(d) &&
        agent_needs_metadata_query(agent_find(a, name)))
        query_metadata(a, name, NULL, NULL);
}

bool fence_agents_get_is_fabric(struct fence_agents *a, const struct fence_device *d, bool *ret)
{
    const char *name = fence_device_agent(d);

    if (agent_find(a, name) == NULL && !metadata_query_is_running(a, name) && !a->closing)
        query_metadata(a, name, NULL, NULL);
    const struct agent *g = agent_find(a, name);

    if (g != NULL)
        *ret = g->metadata.is_fabric;
    return g != NULL;
}

unsigned fence_agents_get_timeout_ms(struct fence_agents *a, const struct fence_device *d,
                                     const char *action, const struct fence_parameter *parameters,
                                     unsigned count)
{
    const char *name = fence_device_agent(d);
    unsigned preset_ms = fence_device_number(d, "FenceTimeout");
    const struct agent *g;

    if (has_explicit_timeout(d))
        return preset_ms;
    if (agent_find(a, name) == NULL && !metadata_query_is_running(a, name) && !a->closing)
        query_metadata(a, name, NULL, NULL);
    g = agent_find(a, name);
    if (g == NULL)
        return a->closing ? preset_ms : 0;
    return compute_fence_agent_timeout_ms(&g->metadata.times, action, parameters, count, preset_ms);
}

struct fence_agents *fence_agents_open(uv_loop_t *loop)
{
    struct fence_agents *a = xcalloc(1, sizeof *a);

    a->loop = loop;
    return a;
}

void fence_agents_close(struct fence_agents *a)
{
    a->closing = true;
    while (a->queries != NULL) {
        struct query *q = a->queries;

        a->queries = q->next;
        fence_agent_cancel(q->run);
        if (q->done != NULL)
            q->done(ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL, q->data);
        free(q->name);
        free(q);
    }
}

void fence_agents_free(struct fence_agents *a)
{
    assert(a->queries == NULL);
    while (a->known != NULL) {
        struct agent *g = a->known;

        a->known = g->next;
        free(g->name);
        free(g);
    }
    free(a);
}
