/* Promotes, demotes and notifies a clone instance through its driver (resources/schema/copy.h). The
 * instance counts as promoted while it has the cleanup record HOLD_ROLE. The monitor adds that
 * record before it requests the promote, and only a driver removes it.
 *
 * A promote action that is cut short may take effect later, after a probe has said "not promoted".
 * So it is never repeated: the instance fails; its processes are killed before the next probe. */

#include "base/error.h"
#include "resources/driver/handler/driven_private.h"
#include "resources/driver/handler/driver_order.h"
#include "resources/guardian/cleanup/holds.h"

bool driven_is_promoted(const struct handler *h)
{
    return h->context->copy.promotable && holds_find(h->driver.holds_fd, HOLD_ROLE, NULL);
}

bool driven_takes_notifications(const struct handler *h)
{
    return h->listens;
}

void driven_run_copy_action(struct handler *h, enum copy_action action,
                            const struct copy_terms *terms)
{
    static const enum driver_verb verbs[] = {[COPY_PROMOTE] = DRIVER_PROMOTE,
                                             [COPY_DEMOTE] = DRIVER_DEMOTE,
                                             [COPY_NOTIFY] = DRIVER_NOTIFY};
    int fd = h->driver.holds_fd;
    struct copy_terms own = *terms;
    struct hold hold;

    if (driven_is_failed_or_killing(h))
        return;
    /* Run promote even on a manually promoted instance: its agent must record the primary. */
    if (holds_find(fd, HOLD_ROLE, &hold) && hold.role.is_granted == 0)
        own.keeps_role = false;
    h->action = verbs[action];
    /* If the request cannot be written, the driver refuses any action but a demote. */
    h->order = driver_write_action_request(fd, h->stop_order, &own) ? h->stop_order : 0;
    h->order_code = h->order == 0 && terms->instruction != 0 ? ERROR_DISK_FULL : 0;
    h->order_lack = "the copy was demoted without its stop instruction: /run is full";
    if (action == COPY_PROMOTE && h->context->copy.promotable)
        holds_record_promoted_role(fd, terms->budget_ms, true);
    driven_send_next_call(h);
}

void driven_on_action_done(struct handler *h, const struct driver_message *m)
{
    const struct handler_events *events = h->context->events;
    uint32_t code = m->code != 0 ? m->code : ERROR_RESOURCE_FAILED;
    bool is_demoted = h->action == DRIVER_DEMOTE && m->value == DRIVER_DONE;

    h->action = 0;
    if (is_demoted && h->order_code != 0)
        events->demote_deviated(h->order_code, h->order_lack, h->context->data);
    else if (is_demoted && m->code != 0)
        events->demote_deviated(m->code, m->text, h->context->data);
    if (m->value == DRIVER_DONE || m->value == DRIVER_FAILED || m->value == DRIVER_STAYS_ONLINE)
        events->acted(m->value == DRIVER_DONE ? 0 : code, m->text, h->context->data);
    else if (m->value == DRIVER_ENDED)
        driven_fail(h, HANDLER_ENDED, 0, m->text);
    else if (m->value == DRIVER_NOT_HERE)
        driven_fail(h, HANDLER_CANNOT_ONLINE_HERE, code, m->text);
    else
        driven_fail(h, HANDLER_FAILED, code, m->text);
}
