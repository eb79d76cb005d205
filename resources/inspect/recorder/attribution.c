/* Decides to which service an event belongs.
 *
 * Invariant: a service gets only the events of its own processes. Those descend from its guardian,
 * or are in a cgroup of its units. An event of a process whose origin is unknown is dropped. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "base/text.h"
#include "resources/inspect/recorder/private.h"

enum { BACKLOG_MAX = 32768, BACKLOG_MS = 5000 };

struct waiting_event {
    struct lineage_process process; /* A copy, without `cgroup`. */
    char *path;
    unsigned use;
};

bool descent_is_of_service(const struct descent *d, const struct service *s)
{
    /* After Online, guardian and driver start only checks, controls and stop commands. */
    unsigned top = s->kind == SERVICE_PROCESS ? DEPTH_OF_CHILD : DEPTH_OF_GRANDCHILD;

    return service_is_below_guardian(s) && !d->is_check && d->depth >= top &&
           (s->online_ms == 0 || d->branch_ms[top] <= s->online_ms);
}

const struct record_account *find_account(struct recording *r, struct lineage_process *p)
{
    if (p->account_batch == r->batch && p->account != NULL)
        return p->account;
    const struct record_account *now =
        p->exited_ms == 0 ? accounts_find_for_process(&r->accounts, p->pid) : NULL;

    if (now == NULL && p->account == NULL && p->was_seen_forking)
        now = accounts_find_for_process(&r->accounts, p->parent);
    if (now != NULL || p->account == NULL)
        p->account = now != NULL ? now : &account_of_root;
    p->account_batch = r->batch;
    return p->account;
}

/* Follow the programs that `p` runs. Returns false while `p` is still a part of Holdfast or of
 * systemd, which prepares to run the service's program. */
static bool is_past_preparation(struct lineage_process *p, const char *path, unsigned use)
{
    if ((use & RECORD_RUN) != 0 && !p->has_run_program) {
        const char *name = strrchr(path, '/') + 1;

        /* Since version 255, systemd prepares in a program of its own. The kernel also reports the
         * dynamic loader of that program as executed. */
        p->is_in_executor = strcmp(name, "systemd-executor") == 0 ||
                            (p->is_in_executor && text_starts_with(name, "ld"));
        p->has_run_program = !p->is_in_executor;
    }
    return p->has_run_program || !p->was_seen_forking;
}

/* Hand over an event of a process below the guardian of `s`. */
static void note_descendant(struct recording *r, struct service *s, struct lineage_process *p,
                            const char *path, unsigned use)
{
    unsigned top = s->kind == SERVICE_PROCESS ? DEPTH_OF_CHILD : DEPTH_OF_GRANDCHILD;

    if (p->descent.depth == top && p->was_seen_forking && !p->has_run_program)
        return;
    if (s->window == WINDOW_STARTING && (use & RECORD_RUN) != 0 &&
        strcmp(strrchr(path, '/'), "/systemctl") == 0) {
        s->has_unseen_systemctl |= !units_add_from_systemctl(&s->units, p->pid);
        if (s->units.count > 0)
            bytes_append(&r->with_units, &s, sizeof(struct service *));
    }
    windows_note(r, s, p, path, use);
}

/* ------------------------------------------------------------------- backlog */

static struct service *find_by_guardian(const struct recording *r, pid_t guardian)
{
    struct service *s;

    HASH_FIND(by_guardian, r->by_guardian, &guardian, sizeof guardian, s);
    return s;
}

static struct waiting_event *backlog_events(const struct recording *r, size_t *ret_count)
{
    *ret_count = r->backlog.len / sizeof(struct waiting_event);
    return (struct waiting_event *)(void *)r->backlog.data;
}

static void clear_backlog(struct recording *r)
{
    size_t count;
    struct waiting_event *all = backlog_events(r, &count);

    for (size_t i = 0; i < count; i++)
        free(all[i].path);
    bytes_release(&r->backlog);
}

static bool lacks_guardian(const struct service *s)
{
    return s->window == WINDOW_STARTING && s->kind != SERVICE_UNIT && s->guardian == 0;
}

static void add_to_backlog(struct recording *r, struct lineage_process *p, const char *path,
                           unsigned use)
{
    if (r->backlog.len >= BACKLOG_MAX * sizeof(struct waiting_event)) {
        for (struct service *s = r->by_id; s != NULL; s = s->by_id.next)
            if (lacks_guardian(s))
                notes_set_gap(&s->notes, "too many files were opened on the node meanwhile");
        clear_backlog(r);
    }
    if (r->backlog.len == 0)
        r->backlog_ms = clock_slewed_ms();
    find_account(r, p);
    struct waiting_event e = {*p, xstrdup(path), use};

    e.process.cgroup = NULL;
    e.process.exited_ms = 1; /* Keeps the account, since the process id may be reused. */
    bytes_append(&r->backlog, &e, sizeof e);
}

static void retry_backlog(struct recording *r)
{
    size_t count, kept = 0;
    struct waiting_event *all = backlog_events(r, &count);

    for (struct waiting_event *e = all; count > 0; e++, count--) {
        struct service *s = find_by_guardian(r, e->process.descent.guardian);

        if (s == NULL) {
            all[kept++] = *e;
            continue;
        }
        if (descent_is_of_service(&e->process.descent, s))
            note_descendant(r, s, &e->process, e->path, e->use);
        free(e->path);
    }
    r->backlog.len = kept * sizeof *all;
}

void attribution_expire_backlog(struct recording *r)
{
    uint64_t now_ms = clock_slewed_ms();

    for (const struct service *s = r->by_id; r->backlog.len > 0 && s != NULL; s = s->by_id.next)
        if (lacks_guardian(s))
            r->backlog_ms = now_ms;
    if (now_ms - r->backlog_ms > BACKLOG_MS)
        clear_backlog(r);
}

void attribution_release(struct recording *r)
{
    clear_backlog(r);
    bytes_release(&r->with_units);
}

/* -------------------------------------------------------------------- events */

static void attribute_by_guardian(struct recording *r, struct lineage_process *p,
                                  struct file_event *e)
{
    struct service *s = find_by_guardian(r, p->descent.guardian);

    if (p->descent.is_check ||
        (s != NULL && (s->window == WINDOW_CLOSED || !descent_is_of_service(&p->descent, s))))
        return;
    const char *path = file_events_find_path(&r->events, e);

    if (path == NULL)
        return;
    is_past_preparation(p, path, e->use);
    if (s != NULL)
        note_descendant(r, s, p, path, e->use);
    else
        add_to_backlog(r, p, path, e->use);
}

static struct service *find_by_cgroup(struct recording *r, struct lineage_process *p)
{
    struct service **all = (struct service **)(void *)r->with_units.data;
    size_t count = r->with_units.len / sizeof(struct service *);
    const char *cgroup = count > 0 ? lineage_find_cgroup(&r->lineage, p) : NULL;

    for (size_t i = 0; i < count; i++)
        if (units_contain(&all[i]->units, cgroup))
            return all[i];
    return NULL;
}

static void attribute_by_cgroup(struct recording *r, struct lineage_process *p,
                                struct file_event *e)
{
    struct service *s = find_by_cgroup(r, p);
    const char *path = s != NULL ? file_events_find_path(&r->events, e) : NULL;

    if (path != NULL && (is_past_preparation(p, path, e->use) || p->parent != 1))
        windows_note(r, s, p, path, e->use);
}

static void list_services_with_units(struct recording *r)
{
    bytes_clear(&r->with_units);
    r->starting_count = 0;
    for (struct service *s = r->by_id; s != NULL; s = s->by_id.next) {
        r->starting_count += s->window == WINDOW_STARTING;
        if (s->window == WINDOW_STARTING && s->kind == SERVICE_UNIT &&
            (s->online_ms == 0 || s->units.count == 0))
            units_add_from_driver(&s->units, r->cgroups_top, r->dir, s->id);
        if (s->window != WINDOW_CLOSED && s->units.count > 0)
            bytes_append(&r->with_units, &s, sizeof(struct service *));
    }
}

void attribute_events(struct recording *r)
{
    bool has_unknown = false;

    r->batch++;
    if (r->events.has_overflowed)
        windows_set_gap(r, "the kernel's queue of events overflowed");
    if (r->events.count > 0)
        list_services_with_units(r);
    if (r->starting_count == 0)
        r->armed_events += r->events.count;
    retry_backlog(r);
    for (struct file_event *e = r->events.batch; e < r->events.batch + r->events.count; e++) {
        struct lineage_process *p = lineage_find(&r->lineage, e->pid);

        if (p == NULL)
            has_unknown = true;
        else if (p->descent.guardian != 0)
            attribute_by_guardian(r, p, e);
        else if (!p->is_guardian && p->pid != 1)
            attribute_by_cgroup(r, p, e);
    }
    bytes_clear(&r->with_units);
    if (r->events.handles_are_refused)
        windows_set_gap(r, "this node may not use open_by_handle_at");
    if (has_unknown && r->lineage.is_incomplete)
        windows_set_gap(r, "some processes exited before they could be identified");
}
