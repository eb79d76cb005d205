#include "resources/types/systemd/pulled.h"

#include <errno.h>
#include <sys/stat.h>

#include "base/mount_options.h"

/* A walk over systemd's dependencies. Its list begins with the driver's own unit. */
struct walk {
    struct manager *manager;
    struct arena *arena;
    struct pulled first;
    int rc;
};

static void add_units_to_walk(struct walk *w, const char **names, bool is_required)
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

/* Skip active targets and mounts: they lead to all boot units, which are not resources. */
static bool should_follow_dependencies(const struct pulled *p)
{
    return service_has_suffix(p->unit.id, ".service") || !service_is_up(&p->unit);
}

/* Leave only services in the list, and find their resources. False if there is nothing to check. */
static bool match_units_to_resources(struct walk *w, struct driver *d, struct resource_list *roster)
{
    for (struct pulled *p = &w->first; p->next != NULL;) {
        if (service_has_suffix(p->next->unit.id, ".service") &&
            strcmp(p->next->unit.load_state, "loaded") == 0)
            p = p->next;
        else
            p->next = p->next->next;
    }
    if (w->rc < 0 || w->first.next == NULL || !resource_list_fetch(d, w->arena, roster))
        return false;
    for (struct pulled *p = w->first.next; p != NULL; p = p->next)
        p->resource = resource_list_find_by_unit(roster, d, &p->unit, w->arena);
    return true;
}

static bool resource_is_about_to_start(const struct value *resource)
{
    return resource_state_is(resource, "OnlinePending") ||
           value_is_str(value_get(value_get(resource, "recovery"), "step"), "restart");
}

static void deny_start(struct pulled *p, enum pulled_verdict verdict, const char *why)
{
    p->verdict = verdict;
    p->why = why;
}

static void decide_if_unit_may_start(struct walk *w, struct driver *d,
                                     const struct resource_list *roster, struct pulled *p)
{
    const struct value *r = p->resource;
    /* An Online resource may need a start too: systemd may have stopped it with another unit. */
    bool is_due = resource_is_about_to_start(r) ||
                  (resource_state_is(r, "Online") && !value_is_true(r, "maintenance"));

    p->verdict = PULLED_ALLOWED;
    if (service_is_up(&p->unit) && p->unit.job == 0) {
        p->verdict = PULLED_RUNS;
        return;
    }
    if (!resource_field_equals_own(roster, r, "group"))
        deny_start(p,
                   is_due && resource_field_equals_own(roster, r, "owner") ? PULLED_LATER
                                                                           : PULLED_ELSEWHERE,
                   "is in another group: move both resources into one group");
    else if (resource_state_is(r, "OfflinePending"))
        deny_start(p, PULLED_LATER, "is stopping");
    else if (!is_due)
        deny_start(p, PULLED_OFFLINE, "is set to stay offline: bring the whole group online");
    else if (*type_get_strings(d->type, value_get(r, "properties"), "Secrets", w->arena) != NULL)
        deny_start(p, PULLED_LATER, "has Secrets, so it must start first: add a dependency on it");
    else if (*type_get_text(d->type, value_get(r, "properties"), "HostName", w->arena) != '\0')
        deny_start(p, PULLED_LATER, "has HostName, so it must start first: add a dependency on it");
}

static bool resource_is_pulled_in_too(const struct walk *w, const struct value *resource)
{
    for (const struct pulled *p = w->first.next; p != NULL; p = p->next)
        if (p->resource == resource)
            return p->verdict == PULLED_ALLOWED || p->verdict == PULLED_RUNS;
    return false;
}

/* Get a resource that must be online before the unit may start, such as its disk; NULL: none. */
static const char *find_offline_dependency(const struct walk *w, const struct resource_list *roster,
                                           const struct pulled *p)
{
    if (resource_state_is(p->resource, "OnlinePending") &&
        !value_is_true(p->resource, "waits_turn"))
        return NULL;
    VALUE_EACH (name, value_get(p->resource, "providers")) {
        const struct value *provider = resource_list_find_by_name(roster, name->str);

        if (provider != roster->self && !resource_state_is(provider, "Online") &&
            !resource_is_pulled_in_too(w, provider))
            return name->str;
    }
    return NULL;
}

/* Postpone the start of one unit whose resource has an offline dependency; false if none has. */
static bool postpone_unit_lacking_dependency(struct walk *w, const struct resource_list *roster)
{
    for (struct pulled *p = w->first.next; p != NULL; p = p->next) {
        if (p->verdict != PULLED_ALLOWED)
            continue;
        const char *provider = find_offline_dependency(w, roster, p);
        if (provider != NULL) {
            deny_start(p, PULLED_LATER, arena_printf(w->arena, "waits for %s", provider));
            return true;
        }
    }
    return false;
}

static const char *find_pulled_in_disk(const struct walk *w)
{
    struct stat device;

    for (const struct pulled *p = w->first.next; p != NULL; p = p->next)
        if (service_has_suffix(p->unit.id, ".mount") && service_is_down(&p->unit) &&
            !mount_options_are_read_only(p->unit.mount_options) &&
            stat(p->unit.what, &device) == 0 && S_ISBLK(device.st_mode))
            return p->unit.what;
    return NULL;
}

int find_pulled_in_units(struct driver *d, struct manager *m, const struct service *s,
                         struct arena *a, struct pulled **ret, const char **ret_disk)
{
    struct walk w = {.manager = m, .arena = a, .first.unit = *s};
    struct resource_list roster;

    for (unsigned pass = 0; pass < 2; pass++) {
        for (const struct pulled *p = &w.first; p != NULL; p = p->next) {
            if (!should_follow_dependencies(p))
                continue;
            add_units_to_walk(&w, p->unit.required, pass == 0);
            add_units_to_walk(&w, p->unit.binds_to, pass == 0);
            if (pass == 0)
                continue;
            add_units_to_walk(&w, p->unit.wants, false);
            add_units_to_walk(&w, p->unit.upholds, false);
        }
    }
    *ret = NULL;
    *ret_disk = w.rc >= 0 ? find_pulled_in_disk(&w) : NULL;
    if (!match_units_to_resources(&w, d, &roster))
        return w.rc;
    for (struct pulled *p = w.first.next; p != NULL; p = p->next)
        if (p->resource != NULL)
            decide_if_unit_may_start(&w, d, &roster, p);
    while (postpone_unit_lacking_dependency(&w, &roster))
        continue;
    *ret = w.first.next;
    return 0;
}

bool cluster_is_stopping_dependency(struct driver *d, struct manager *m, const struct service *s)
{
    struct walk w = {.manager = m, .arena = &d->call, .first.unit = *s};
    struct resource_list roster;

    for (const struct pulled *p = &w.first; p != NULL; p = p->next) {
        if (!should_follow_dependencies(p))
            continue;
        add_units_to_walk(&w, p->unit.required, true);
        add_units_to_walk(&w, p->unit.binds_to, true);
        add_units_to_walk(&w, p->unit.part_of, true);
    }
    if (!match_units_to_resources(&w, d, &roster))
        return w.rc == -ETIMEDOUT; /* On a timeout, assume a cluster stop until the next poll. */
    for (const struct pulled *p = w.first.next; p != NULL; p = p->next)
        if (p->resource != NULL && (resource_state_is(roster.self, "OfflinePending") ||
                                    resource_state_is(p->resource, "OfflinePending") ||
                                    resource_state_is(p->resource, "OnlinePending")))
            return true;
    return false;
}
