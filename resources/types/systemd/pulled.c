#include "resources/types/systemd/pulled.h"

#include <errno.h>

/* A walk over systemd's dependencies. Its list begins with the driver's own unit. */
struct walk {
    struct manager *manager;
    struct arena *arena;
    struct pulled first;
    int rc;
};

static void add_units(struct walk *w, const char **names, bool is_required)
{
    for (; w->rc >= 0 && *names != NULL; names++) {
        struct pulled *p = &w->first;

        while (strcmp(p->unit.id, *names) != 0 && p->next != NULL)
            p = p->next;
        if (strcmp(p->unit.id, *names) == 0 || service_has_suffix(*names, ".slice"))
            continue;
        p->next = arena_alloc(w->arena, sizeof *p);
        p->next->is_required = is_required;
        w->rc = service_read(w->manager, *names, w->arena, &p->next->unit);
    }
}

/* Active targets and mounts would lead to all units of the boot, which are no resources. */
static bool should_follow_dependencies(const struct pulled *p)
{
    return service_has_suffix(p->unit.id, ".service") || !service_is_up(&p->unit);
}

/* Leave only services in the list, and find their resources. False if there is nothing to check. */
static bool find_resources(struct walk *w, struct driver *d, struct roster *roster)
{
    for (struct pulled *p = &w->first; p->next != NULL;) {
        if (service_has_suffix(p->next->unit.id, ".service") &&
            strcmp(p->next->unit.load_state, "loaded") == 0)
            p = p->next;
        else
            p->next = p->next->next;
    }
    if (w->rc < 0 || w->first.next == NULL || !roster_read(d, w->arena, roster))
        return false;
    for (struct pulled *p = w->first.next; p != NULL; p = p->next)
        p->resource = roster_find_unit(roster, d, &p->unit, w->arena);
    return true;
}

static bool will_start(const struct value *resource)
{
    return roster_state_is(resource, "OnlinePending") ||
           value_is_str(value_get(value_get(resource, "recovery"), "step"), "restart");
}

static void forbid(struct pulled *p, enum pulled_verdict verdict, const char *why)
{
    p->verdict = verdict;
    p->why = why;
}

static void decide_verdict(struct walk *w, struct driver *d, const struct roster *roster,
                           struct pulled *p)
{
    const struct value *r = p->resource;
    /* A unit that another one has taken down with it is still Online. */
    bool is_due =
        will_start(r) || (roster_state_is(r, "Online") && !value_is_true(r, "maintenance"));

    p->verdict = PULLED_ALLOWED;
    if (service_is_up(&p->unit) && p->unit.job == 0) {
        p->verdict = PULLED_RUNS;
        return;
    }
    if (!roster_same_field(roster, r, "group"))
        forbid(p, is_due && roster_same_field(roster, r, "owner") ? PULLED_LATER : PULLED_ELSEWHERE,
               "is in another group: move both resources into one group");
    else if (roster_state_is(r, "OfflinePending"))
        forbid(p, PULLED_LATER, "is stopping");
    else if (!is_due)
        forbid(p, PULLED_OFFLINE, "is set to stay offline: bring the whole group online");
    else if (*type_get_strings(d->type, value_get(r, "properties"), "Secrets", w->arena) != NULL)
        forbid(p, PULLED_LATER, "has Secrets, so it must start first: add a dependency on it");
}

static bool starts_along(const struct walk *w, const struct value *resource)
{
    for (const struct pulled *p = w->first.next; p != NULL; p = p->next)
        if (p->resource == resource)
            return p->verdict == PULLED_ALLOWED || p->verdict == PULLED_RUNS;
    return false;
}

/* Get a resource that must be online before the unit may start, such as its disk; NULL: none. */
static const char *missing_provider(const struct walk *w, const struct roster *roster,
                                    const struct pulled *p)
{
    if (roster_state_is(p->resource, "OnlinePending") && !value_is_true(p->resource, "waits_turn"))
        return NULL;
    VALUE_EACH (name, value_get(p->resource, "providers")) {
        const struct value *provider = roster_find(roster, name->str);

        if (provider != roster->self && !roster_state_is(provider, "Online") &&
            !starts_along(w, provider))
            return name->str;
    }
    return NULL;
}

/* Postpone one unit that lacks a provider; false if none does. */
static bool postpone_one(struct walk *w, const struct roster *roster)
{
    for (struct pulled *p = w->first.next; p != NULL; p = p->next) {
        if (p->verdict != PULLED_ALLOWED)
            continue;
        const char *provider = missing_provider(w, roster, p);
        if (provider != NULL) {
            forbid(p, PULLED_LATER, arena_printf(w->arena, "waits for %s", provider));
            return true;
        }
    }
    return false;
}

int pulled_find(struct driver *d, struct manager *m, const struct service *s, struct arena *a,
                struct pulled **ret)
{
    struct walk w = {.manager = m, .arena = a, .first.unit = *s};
    struct roster roster;

    for (unsigned pass = 0; pass < 2; pass++) {
        for (const struct pulled *p = &w.first; p != NULL; p = p->next) {
            if (!should_follow_dependencies(p))
                continue;
            add_units(&w, p->unit.required, pass == 0);
            add_units(&w, p->unit.binds_to, pass == 0);
            if (pass == 0)
                continue;
            add_units(&w, p->unit.wants, false);
            add_units(&w, p->unit.upholds, false);
        }
    }
    *ret = NULL;
    if (!find_resources(&w, d, &roster))
        return w.rc;
    for (struct pulled *p = w.first.next; p != NULL; p = p->next)
        if (p->resource != NULL)
            decide_verdict(&w, d, &roster, p);
    while (postpone_one(&w, &roster))
        continue;
    *ret = w.first.next;
    return 0;
}

bool pulled_down_by_cluster(struct driver *d, struct manager *m, const struct service *s)
{
    struct walk w = {.manager = m, .arena = &d->call, .first.unit = *s};
    struct roster roster;

    for (const struct pulled *p = &w.first; p != NULL; p = p->next) {
        if (!should_follow_dependencies(p))
            continue;
        add_units(&w, p->unit.required, true);
        add_units(&w, p->unit.binds_to, true);
        add_units(&w, p->unit.part_of, true);
    }
    if (!find_resources(&w, d, &roster))
        return w.rc == -ETIMEDOUT; /* The next poll decides. */
    for (const struct pulled *p = w.first.next; p != NULL; p = p->next)
        if (p->resource != NULL && (roster_state_is(roster.self, "OfflinePending") ||
                                    roster_state_is(p->resource, "OfflinePending") ||
                                    roster_state_is(p->resource, "OnlinePending")))
            return true;
    return false;
}
