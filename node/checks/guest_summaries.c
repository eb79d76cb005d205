#include "node/checks/guest_summaries.h"

#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/format/scan.h"
#include "base/memory.h"
#include "groupmgr/state/indexes.h"
#include "groupmgr/state/nodes/networks.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/held_guest.h"
#include "net/msgpack.h"
#include "node/host/config/config.h"
#include "node/replica/replica.h"
#include "node/services/executor/stop_timeouts.h"
#include "resources/driver/handler/driver_program.h"
#include "resources/os/subprocess.h"
#include "resources/schema/types.h"

enum { GUESTS_MAX = 500 };

struct summaries_process {
    struct subprocess *process;
    struct bytes input, output;
    uint32_t self;
    summaries_done done;
    void *data;
};

static bool needs_summary(const struct resource *r)
{
    return strcmp(r->type, GUEST_TYPE) == 0 && resource_held_guest(r) == NULL;
}

static void write_guest(const struct resource *r, uint32_t self, struct sink *s)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct value properties = make_property_map(NULL, r, &a);

    sink_map(s, 5);
    sink_kv_uint(s, "id", r->id);
    sink_kv_str(s, "domain", resource_text_property(r, "Domain"));
    sink_kv_str(s, "uri", type_get_text(type_find(r->type), &properties, "Uri", &a));
    sink_kv_bool(s, "is_owner", r->group->owner == self);
    sink_kv_bool(s, "runs_here", r->group->owner == self && r->state == RESOURCE_ONLINE);
}

/* Returns the number of guests. */
static unsigned write_input(const struct cluster *c, const struct node *self, bool is_periodic,
                            struct bytes *out)
{
    const struct resource_span guests = cluster_resources_of_type(c, GUEST_TYPE);
    struct msgpack_sink m;
    unsigned count = 0;

    msgpack_sink_init(&m, out);
    sink_map(&m.sink, 3);
    sink_kv_str(&m.sink, "node", self->name);
    sink_kv_bool(&m.sink, "settle", is_periodic);
    sink_kv_array_begin(&m.sink, "guests");
    for (unsigned i = 0; i < guests.count && count < GUESTS_MAX; i++) {
        const struct resource *r = guests.items[i];

        if (!needs_summary(r) || !group_is_allowed_on(r->group, self) ||
            resource_is_unused_on(r, self))
            continue;
        write_guest(r, self->id, &m.sink);
        count++;
    }
    sink_end(&m.sink);
    return count;
}

static void on_process_exit(int end, void *data)
{
    struct summaries_process *run = data;
    struct check_results found = {0};

    bytes_append(&run->output, "", 1);
    for (char *line = (char *)run->output.data, *next; (next = strchr(line, '\n')) != NULL;
         line = next + 1) {
        const char *at = line;
        uint64_t id;

        *next = '\0';
        if (scan_u64(&at, &id) && scan_text(&at, " "))
            check_results_add(&found, run->self, id, at);
    }
    check_results_sort(&found);
    run->done(&found, end == 0, run->data);
    check_results_release(&found);
    bytes_release(&run->input);
    bytes_release(&run->output);
    free(run);
}

struct summaries_process *summaries_start(const struct standby_config *config, bool is_periodic,
                                          summaries_done done, void *data)
{
    const struct cluster *c = replica_cluster(config->replica);
    const struct node *self = cluster_node(c, config->self);
    struct summaries_process *run = NULL;
    struct bytes input = BYTES_INIT;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *driver =
        self != NULL && !self->witness && write_input(c, self, is_periodic, &input) > 0
            ? driver_program(type_find(GUEST_TYPE)->driver, &a)
            : NULL;

    if (driver != NULL) {
        run = xmalloc(sizeof *run);
        *run = (struct summaries_process){
            .input = input, .self = self->id, .done = done, .data = data};
        const struct subprocess_plan plan = {
            .args = (char *[]){arena_strdup(&a, driver), (char[]){"summarize"}, NULL},
            .input = &run->input,
            .timeout_ms = check_table[CHECK_GUESTS].limit_ms,
            .output = &run->output,
            .output_bytes_max = (size_t)GUESTS_MAX * GUEST_SUMMARY_BYTES_MAX,
            .done = on_process_exit,
            .data = run};

        subprocess_start(config->loop, &plan, &run->process);
    } else {
        bytes_release(&input);
    }
    return run;
}

void summaries_kill(struct summaries_process *run)
{
    subprocess_kill(run->process);
}

static void kill_summaries(void *run)
{
    summaries_kill(run);
}

static void on_summarized(const struct check_results *summaries, bool is_whole, void *data)
{
    if (is_whole || summaries->count > 0) /* A hung libvirtd has repaired nothing. */
        check_job_record(data, CHECK_GUESTS, summaries);
    check_job_finish(data);
}

void summaries_run(struct check_job *job, const struct resource *)
{
    job->kill = kill_summaries;
    job->process = summaries_start(check_job_config(job), true, on_summarized, job);
    if (job->process == NULL)
        on_summarized(&(struct check_results){0}, true, job);
}

static bool scan_number(const char **at, uint64_t *ret)
{
    return scan_hex(at, ret) && scan_text(at, " ");
}

bool summaries_find(const struct check_results *summaries, uint32_t node, const struct resource *r,
                    struct guest_summary *ret)
{
    const char *at = needs_summary(r) ? check_results_find_text(summaries, node, r->id) : NULL;
    const char *domain = at != NULL ? resource_text_property(r, "Domain") : "";
    struct guest_summary found;
    uint64_t source;

    if (at == NULL || !scan_number(&at, &source) ||
        source != digest_bytes(domain, strlen(domain)) || !scan_number(&at, &found.version))
        return false;
    for (enum guest_part part = 0; part < GUEST_PARTS; part++)
        if (!scan_number(&at, &found.digests[part]))
            return false;
    found.identity = at;
    at += strspn(at, "0123456789abcdef-:,");
    if (!scan_text(&at, ". "))
        return false;
    found.problem = at;
    *ret = found;
    return true;
}
