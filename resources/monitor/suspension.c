#include "resources/monitor/suspension.h"

#include <assert.h>
#include <stdlib.h>
#include <utlist.h>

#include "base/memory.h"
#include "resources/monitor/host_private.h"

/* The resources of one group that are active on this node. */
struct live_group {
    uint64_t id;
    struct entry *members;
    bool is_changed;
    bool is_broken; /* A resource that had to resume before the others was killed. */
    struct live_group *next_changed;
    UT_hash_handle hh;
};

static bool started_in_current_incarnation(const struct host *h, const struct entry *e)
{
    return e->incarnation == lease_incarnation(h->lease);
}

static bool update_suspendability(const struct host *h, const struct live_group *g)
{
    bool can = true;

    for (const struct entry *e = g->members; e != NULL && can; e = e->next)
        can = unit_can_suspend(e->unit) && started_in_current_incarnation(h, e);
    for (const struct entry *e = g->members; e != NULL; e = e->next)
        unit_allow_suspension(e->unit, can);
    return can;
}

static void kill_suspended_group(const struct host *h, const struct live_group *g)
{
    for (const struct entry *e = g->members; e != NULL; e = e->next)
        unit_kill_suspended(e->unit, lease_now_ms(h->lease),
                            "another resource of its group was stopped");
}

static void resume_group(const struct host *h, const struct live_group *g)
{
    bool waits = false;

    for (const struct entry *e = g->members; e != NULL; e = e->next)
        waits |= unit_resumes_first(e->unit) && unit_is_suspended(e->unit);
    for (const struct entry *e = g->members; e != NULL; e = e->next) {
        if (!started_in_current_incarnation(h, e))
            unit_kill_suspended(e->unit, lease_now_ms(h->lease), "the node was declared down");
        else if (!waits || unit_resumes_first(e->unit))
            unit_resume(e->unit);
    }
}

static void reconcile_group(struct host *h, struct live_group *g)
{
    if (g->members == NULL) {
        assert(h->suspension.groups != NULL); /* A group is in the table until it is freed. */
        HASH_DEL(h->suspension.groups, g);
        free(g);
        return;
    }
    bool can = update_suspendability(h, g);

    for (const struct entry *e = g->members; e != NULL; e = e->next)
        unit_report_suspension(e->unit);
    if (g->is_broken || (lease_is_over(h->lease) && !can))
        kill_suspended_group(h, g);
    else if (!lease_is_over(h->lease))
        resume_group(h, g);
    g->is_broken = false;
}

static void reconcile_changed_groups(struct host *h)
{
    for (struct live_group *g; (g = h->suspension.changed) != NULL;) {
        h->suspension.changed = g->next_changed;
        g->is_changed = false;
        reconcile_group(h, g);
    }
}

static void on_suspension_timer(void *data)
{
    struct host *h = data;

    lease_check(h->lease);
    reconcile_changed_groups(h);
    if (lease_is_over(h->lease))
        host_follow_deadlines(h);
}

static void schedule_reconcile(struct host *h, struct live_group *g)
{
    if (g == NULL || g->is_changed)
        return;
    g->is_changed = true;
    LL_PREPEND2(h->suspension.changed, g, next_changed);
    if (!loop_timer_is_pending(&h->suspension.timer))
        loop_timer_start(&h->suspension.timer, on_suspension_timer, 0, 0);
}

static void add_to_group(struct host *h, struct entry *e, uint64_t id)
{
    HASH_FIND(hh, h->suspension.groups, &id, sizeof id, e->group);
    if (e->group == NULL) {
        e->group = xcalloc(1, sizeof *e->group);
        e->group->id = id;
        HASH_ADD(hh, h->suspension.groups, id, sizeof id, e->group);
    }
    DL_APPEND(e->group->members, e);
}

void suspension_update_resource(struct host *h, struct entry *e)
{
    uint64_t id = unit_suspension_settings(e->unit).group;

    if (e->group == NULL || unit_runs_without_lease(e->unit))
        e->incarnation = lease_incarnation(h->lease);
    if (e->group != NULL && e->group->id != id) {
        DL_DELETE(e->group->members, e);
        schedule_reconcile(h, e->group);
        e->group = NULL;
    }
    if (e->group == NULL && id != 0)
        add_to_group(h, e, id);
    if (e->group != NULL && unit_resumes_first(e->unit) && !unit_is_suspended(e->unit))
        e->group->is_broken = true;
    schedule_reconcile(h, e->group);
}

void suspend_groups_on_lease_expiry(struct host *h)
{
    h->suspension.has_expired = true;
    for (struct live_group *g = h->suspension.groups; g != NULL; g = g->hh.next) {
        if (!update_suspendability(h, g))
            continue;
        for (const struct entry *e = g->members; e != NULL; e = e->next)
            unit_suspend(e->unit, lease_now_ms(h->lease) - lease_end_ms(h->lease));
        schedule_reconcile(h, g);
    }
}

void suspension_on_lease(struct host *h)
{
    if (!h->suspension.has_expired)
        return;
    h->suspension.has_expired = lease_is_over(h->lease);
    for (struct live_group *g = h->suspension.groups; g != NULL; g = g->hh.next)
        schedule_reconcile(h, g);
}

uint64_t suspension_kill_time_ms(const struct host *h, const struct entry *e)
{
    if (!unit_is_suspended(e->unit) || !lease_is_over(h->lease))
        return 0;
    return lease_end_ms(h->lease) + unit_suspension_settings(e->unit).limit_ms;
}

void suspension_init(struct host *h)
{
    loop_timer_init(&h->suspension.timer, h->loop, h);
}

void suspension_close(struct host *h)
{
    reconcile_changed_groups(h);
    uv_close((uv_handle_t *)&h->suspension.timer.handle, NULL);
}
