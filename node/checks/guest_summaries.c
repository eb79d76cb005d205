#include "node/checks/guest_summaries.h"

#include <string.h>

#include "base/digest.h"
#include "base/format/scan.h"
#include "groupmgr/state/indexes.h"
#include "groupmgr/state/nodes/networks.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/held_guest.h"
#include "node/checks/check_process.h"
#include "node/services/executor/stop_timeouts.h"
#include "resources/driver/handler/driver_program.h"
#include "resources/schema/types.h"

enum { GUESTS_MAX = 500 };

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
static unsigned write_input(const struct check_job *job, struct sink *s)
{
    const struct node *self = cluster_node(check_job_cluster(job), check_job_config(job)->self);
    const struct resource_span guests =
        cluster_resources_of_type(check_job_cluster(job), GUEST_TYPE);
    unsigned count = 0;

    sink_kv_str(s, "node", self->name);
    sink_kv_bool(s, "settle", !job->is_answering);
    sink_kv_array_begin(s, "guests");
    for (unsigned i = 0; i < guests.count && count < GUESTS_MAX; i++) {
        if (!needs_summary(guests.items[i]) || !node_may_run_resource(self, guests.items[i]))
            continue;
        write_guest(guests.items[i], self->id, s);
        count++;
    }
    sink_end(s);
    return count;
}

static void on_summarized(bool is_whole, char *output, size_t, void *data)
{
    [[gnu::cleanup(check_results_release)]] struct check_results found = {};
    struct check_job *job = data;

    for (char *line = output, *next; (next = strchr(line, '\n')) != NULL; line = next + 1) {
        const char *at = line;
        uint64_t id;

        *next = '\0';
        if (scan_u64(&at, &id) && scan_text(&at, " "))
            check_results_add(&found, 0, id, at);
    }
    job->has_failed = !is_whole;
    if (is_whole || found.count > 0) /* A hung libvirtd has repaired nothing. */
        check_job_record(job, CHECK_GUESTS, &found);
    check_job_finish(job);
}

void summaries_run(struct check_job *job, const struct resource *)
{
    const struct check_program program = {
        type_find(GUEST_TYPE)->driver, "summarize", check_table[CHECK_GUESTS].limit_ms,
        (size_t)GUESTS_MAX * GUEST_SUMMARY_BYTES_MAX, on_summarized};
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    struct message input;

    if (write_input(job, message_begin_map(&input)) > 0 &&
        driver_program(program.driver, &a) != NULL) {
        check_process_start(job->standby, program, &input, job);
        return;
    }
    message_release(&input);
    on_summarized(true, (char[]){""}, 0, job);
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
