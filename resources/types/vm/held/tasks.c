#include "resources/types/vm/held/tasks.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "resources/schema/quote.h"
#include "resources/types/vm/definition.h"
#include "resources/types/vm/held/stopped_guest.h"
#include "resources/types/vm/launch.h"
#include "resources/types/vm/managed_save.h"

enum { CONNECT_MS = 10000, CONNECT_STEP_MS = 100, BUSY_MS = 5000, BUSY_STEP_MS = 20 };

/* Set `g->connection`. Returns NULL, or why there is none. */
static const char *connect_to_libvirt(struct guest *g, bool *ret_is_absent)
{
    uint64_t until_ms = clock_boot_ms() + CONNECT_MS;
    char error[CONNECTION_ERROR_BYTES];

    *ret_is_absent = false;
    if (g->uri == NULL)
        return "Uri is not the node's own libvirt";
    while ((g->connection = connection_get(CONNECT_STEP_MS)) == NULL) {
        *ret_is_absent = connection_get_error(error);
        if (*ret_is_absent || clock_boot_ms() >= until_ms)
            return arena_printf(&g->driver->call, "%s; start or restart libvirtd", error);
    }
    return NULL;
}

/* ---------------------------------------------------------------------- sync */

/* The driver of a running guest claims the definition itself, and keeps the guest's records. */
static bool sync_beside_driver(struct sync *s)
{
    return strcmp(s->held.defined_on, s->node) != 0 || (sync_hand_in(s, false) && sync_define(s));
}

static bool sync_on_owner(struct guest *g, struct sync *s)
{
    return sync_hand_in(s, false) && sync_claim(s, HELD_CLAIM) && sync_define(s) &&
           stopped_guest_update_records(g, s);
}

static bool sync_on_other_node(struct guest *g, struct sync *s)
{
    bool had_claim = strcmp(s->held.defined_on, s->node) == 0;

    return sync_hand_in(s, true) && stopped_guest_store_before_leaving(g, s) && sync_give_up(s) &&
           stopped_guest_check_lists_are_recorded(g, s, had_claim) && sync_withdraw(s);
}

static bool sync_by_role(struct guest *g, struct sync *s)
{
    if (strcmp(s->held.owner, s->node) != 0)
        return sync_on_other_node(g, s);
    return value_is_true(g->driver->question, "runs_here") ? sync_beside_driver(s)
                                                           : sync_on_owner(g, s);
}

static bool hand_back(struct guest *g, struct sync *s)
{
    if (!sync_on_owner(g, s) || !stopped_guest_hand_back(g, s))
        return false;
    sync_forget(s);
    return true;
}

/* Run `step` with both sides read, again while somebody else is busy. Returns what is wrong. */
static const char *run_sync(struct guest *g, bool (*step)(struct guest *g, struct sync *s))
{
    for (uint64_t until_ms = clock_boot_ms() + BUSY_MS;; poll(NULL, 0, BUSY_STEP_MS)) {
        struct sync s = guest_prepare_sync(g);
        bool is_done = sync_open(&s) && (s.held.version == 0 || step(g, &s));

        sync_close(&s);
        if (is_done)
            return NULL;
        if (s.code != ERROR_BUSY || clock_boot_ms() >= until_ms)
            return s.problem;
    }
}

/* Without libvirtd nobody can edit the copy, so the new owner need not wait for this node. */
static const char *give_up_without_libvirt(const struct guest *g, const char *problem)
{
    struct driver *d = g->driver;
    const struct held_answer answer = held_query_cluster(d->id, &d->call);

    if (answer.code != 0 || strcmp(answer.held.owner, d->node) == 0)
        return problem;
    if (strcmp(answer.held.defined_on, d->node) == 0)
        held_claim(d->id, HELD_GIVE_UP, &d->call);
    return NULL;
}

static const char *run_sync_task(struct guest *g)
{
    struct driver *d = g->driver;
    bool is_absent;
    const char *problem = connect_to_libvirt(g, &is_absent);

    if (problem != NULL)
        return is_absent ? give_up_without_libvirt(g, problem) : problem;
    problem = run_sync(g, sync_by_role);
    return problem != NULL ? problem : sync_describe_lost_edit(d->dir, d->id, &d->call);
}

static const char *run_hand_back_task(struct guest *g)
{
    bool is_absent;
    const char *problem = connect_to_libvirt(g, &is_absent);

    return problem != NULL ? problem : run_sync(g, hand_back);
}

/* -------------------------------------------------------------------- export */

static bool guest_is_active(const struct guest *g)
{
    return g->domain != NULL && virDomainIsActive(g->domain) == 1;
}

/* Get what the guest's next boot on this node would use; NULL: this node has no definition. */
static const char *format_next_boot(struct guest *g, const struct resumption *from)
{
    const struct launch l = launch_read_definition(from);
    const struct xml *domain = launch_compose_definition(&l, NULL);

    if (domain == NULL && guest_is_active(g)) /* The guest was started by `virsh create`. */
        domain = definition_parse(
            virDomainGetXMLDesc(g->domain, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE),
            &g->driver->call);
    if (domain == NULL)
        return NULL;
    /* Keep the author's layout and comments if nothing had to be added. */
    const char *text =
        definition_read_text(driver_text(g->driver, "Domain"), g->domain, &g->driver->call);
    bool is_complete =
        text != NULL && strcmp(xml_print(domain), xml_print(l.devices.definition)) == 0;

    return is_complete ? text : xml_print(domain);
}

static const char *run_export_task(struct guest *g)
{
    char error[CONNECTION_ERROR_BYTES];
    struct resumption from;
    bool is_absent;
    const char *problem = connect_to_libvirt(g, &is_absent);

    if (problem != NULL)
        return problem;
    if (guest_resolve_name(g) != DRIVER_DONE) {
        puts("none");
        return NULL;
    }
    if (!guest_look_up(g, error))
        return arena_printf(&g->driver->call, "%s", error);
    if (managed_save_exists(g))
        return "libvirt has saved the guest's memory, which the cluster could not resume: start "
               "the guest first, or run virsh managedsave-remove";
    resumption_read(g, nullptr, &from);
    const char *xml = format_next_boot(g, &from);

    if (xml == NULL)
        puts("none");
    else
        printf("%s\n%s", guest_is_active(g) ? "running" : "defined", xml);
    return NULL;
}

bool tasks_run(struct guest *g)
{
    struct driver *d = g->driver;
    const char *task = value_text_or(d->question, "task", SIZE_MAX, ""), *problem;

    if (strcmp(task, "sync") == 0)
        problem = run_sync_task(g);
    else if (strcmp(task, "hand-back") == 0)
        problem = run_hand_back_task(g);
    else if (strcmp(task, "export") == 0)
        problem = run_export_task(g);
    else
        return false;
    if (problem != NULL)
        printf("%s%s\n", strcmp(task, "export") == 0 ? "error " : "",
               message_before_quotes(problem, &d->call));
    return true;
}
