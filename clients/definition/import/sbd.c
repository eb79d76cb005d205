/* Translates SBD. Its watchdog becomes SelfFencing on every resource. Its disk becomes a witness
 * disk, which only a cluster of two nodes needs. */
#include <sys/param.h>

#include "clients/definition/import/private.h"

#define WATCHDOG_OPTION "stonith-watchdog-timeout fencing-watchdog-timeout"

/* Twice the default SBD_WATCHDOG_TIMEOUT: what Pacemaker and a disk's msgwait allow for a reset. */
enum { USUAL_WAIT_MS = 10000 };

bool sbd_is_agent(const char *agent)
{
    return word_in(agent, "*sbd fence_watchdog");
}

void sbd_read_option(struct import *im)
{
    struct setting *option = setting_find(im, &im->options, WATCHDOG_OPTION);
    uint32_t ms = USUAL_WAIT_MS; /* Used if the option is negative ("use SBD's own timeout"). */

    if (option == NULL || (interval_parse(option->value, &ms) && ms == 0))
        return;
    im->sbd_wait_ms = MIN(MAX(ms, (uint32_t)USUAL_WAIT_MS), (uint32_t)BUDGET_MS_MAX);
    report(im, setting_consume(im, &im->options, WATCHDOG_OPTION)->xml, FATE_CHANGED,
           "each resource has SelfFencing and a TerminateBudget of %s. A node without quorum is "
           "reset only if a resource does not stop in that time",
           duration_text(im, im->sbd_wait_ms));
}

void sbd_read_device(struct import *im, struct cib_resource *r, const struct list *parameters)
{
    const struct setting *disks = setting_find(im, parameters, "devices sbd_device");

    im->sbd_wait_ms = MAX(im->sbd_wait_ms, (uint32_t)USUAL_WAIT_MS);
    report_children_not_needed(im, r->xml, "a watchdog replaces SBD");
    report(im, r->xml, FATE_CHANGED,
           "each resource has SelfFencing instead: a node that loses its lease stops its "
           "resources, or its watchdog resets it. Nothing is written to SBD's disks");
    if (im->nodes.count != 2 || !word_in(r->type, "*sbd"))
        return;
    im->has_witness_disk = true;
    report_todo(im, TEXT(im,
                         "in place of SBD's disk%s%s, give the two nodes a witness disk: "
                         "`holdfast cluster witness --disk DEVICE`. That formats the disk, so "
                         "use another one while sbd runs (docs/how-to/two-nodes.md)",
                         disks != NULL ? " " : "", disks != NULL ? disks->value : ""));
}

/* Turn on SelfFencing for each resource, and raise its TerminateBudget (after lease expiry) to
 * SBD's wait for a node reset. Skip promoted roles: their clone instances have the setting. */
void apply_sbd_as_self_fencing(struct import *im)
{
    if (im->sbd_wait_ms == 0)
        return;
    EACH(service, s, im->services) {
        uint32_t budget_ms = 0;

        if (s->copy != NULL)
            continue;
        interval_parse(value_text(&s->table, "TerminateBudget"), &budget_ms);
        table_set(im, &s->table, "SelfFencing", "on");
        table_set(im, &s->table, "TerminateBudget",
                  duration_text(im, MAX(budget_ms, im->sbd_wait_ms)));
    }
    report_todo(im, "as under SBD, a failover does not need a fence device to succeed, so "
                    "FencingRequired is off: set SelfFencing on each resource that you add");
    report_todo(im, "before the hand-over, give each node `self = watchdog`, or no resource starts "
                    "(docs/how-to/fencing.md). Disable sbd along with Corosync, because it holds "
                    "the watchdog");
}
