#include "consensus/libraft/resend.h"

#include "consensus/libraft/split_entries.h"

enum { PROBE_BYTES_MAX = PART_BYTES / 16 };

/* Count the first entries of `a` that fit into `bytes_max`; at least one, if there is one. */
static unsigned count_fitting_entries(const struct raft_append_entries *a, uint64_t bytes_max)
{
    uint64_t bytes = 0;
    unsigned n = 0;

    while (n < a->n_entries && (n == 0 || bytes + a->entries[n].buf.len <= bytes_max))
        bytes += a->entries[n++].buf.len;
    return n;
}

/* Get the position of server `id` or, if it has none, of a free place. Returns RESEND_SERVERS_MAX
 * if there is neither. */
static unsigned place_of(const struct resend *r, raft_id id)
{
    unsigned i = 0;

    while (i < RESEND_SERVERS_MAX && r->servers[i].id != id && r->servers[i].id != 0)
        i++;
    return i;
}

void resend_heard(struct resend *r, raft_id id, uint64_t now_ms)
{
    unsigned i = place_of(r, id);

    if (i == RESEND_SERVERS_MAX)
        return;
    r->servers[i].id = id;
    if (now_ms - r->servers[i].heard_ms >= RESEND_SILENT_MS) {
        r->servers[i].times = 0;
        r->servers[i].pause_ms = RESEND_PAUSE_MS;
    }
    r->servers[i].heard_ms = now_ms;
}

uint64_t resend_heard_ms(const struct resend *r, raft_id id)
{
    unsigned i = place_of(r, id);

    return i < RESEND_SERVERS_MAX ? r->servers[i].heard_ms : 0;
}

unsigned resend_entries(struct resend *r, raft_id id, const struct raft_append_entries *a,
                        uint64_t now_ms)
{
    unsigned i = place_of(r, id);

    if (a->n_entries == 0)
        return 0;
    if (i == RESEND_SERVERS_MAX)
        return a->n_entries;
    if (r->servers[i].id == 0 || r->servers[i].term != a->term ||
        r->servers[i].prev != a->prev_log_index) {
        r->servers[i].id = id;
        r->servers[i].term = a->term;
        r->servers[i].prev = a->prev_log_index;
        r->servers[i].times = 1;
        r->servers[i].pause_ms = RESEND_PAUSE_MS;
        r->servers[i].at_ms = now_ms;
        return a->n_entries;
    }
    if (r->servers[i].times < RESEND_FREE) {
        r->servers[i].times++;
        r->servers[i].at_ms = now_ms;
        return a->n_entries;
    }
    if (now_ms - r->servers[i].at_ms < r->servers[i].pause_ms)
        return 0;
    r->servers[i].at_ms = now_ms;
    r->servers[i].pause_ms *= 2;
    if (r->servers[i].pause_ms > RESEND_PAUSE_MS_MAX)
        r->servers[i].pause_ms = RESEND_PAUSE_MS_MAX;
    return count_fitting_entries(a, RESEND_BYTES_MAX);
}

unsigned resend_limit_probe(const struct resend *r, raft_id id, const struct raft_append_entries *a,
                            unsigned election_ms, uint64_t now_ms)
{
    if (place_of(r, id) == RESEND_SERVERS_MAX || now_ms - resend_heard_ms(r, id) < election_ms)
        return a->n_entries;
    if (a->n_entries > 0 && a->entries[0].buf.len > PART_BYTES)
        return 0;
    return count_fitting_entries(a, PROBE_BYTES_MAX);
}
