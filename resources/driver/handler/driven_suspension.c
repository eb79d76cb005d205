/* Suspends a resource that has a driver. The guardian process freezes it, and kills the driver. So
 * no call of a driver spans a suspension, and none times out because of one. */
#include <stdlib.h>

#include "base/memory.h"
#include "resources/driver/handler/driven_private.h"

struct suspendability driven_suspendability(const struct handler *h)
{
    if (h->context->cgroup == NULL)
        return (struct suspendability){SUSPEND_NEVER, HANDLER_NO_FREEZER};
    /* In maintenance, the administrator may have started processes that a freeze would miss. */
    if (h->context->unwatched || h->maintenance_failure != NULL)
        return (struct suspendability){SUSPEND_NEVER, "it is in maintenance"};
    return (struct suspendability){h->rating, h->rating_why};
}

void driven_on_suspendability_report(struct handler *h, const struct driver_message *m)
{
    h->rating = m->value <= SUSPEND_BY_DEFAULT ? (enum suspend_rating)m->value : SUSPEND_NEVER;
    free(h->rating_why);
    h->rating_why = m->text[0] != '\0' ? xstrdup(m->text) : NULL;
    h->context->events->suspension(SUSPENSION_RATED, "", h->context->data);
}

void driven_allow_suspension(struct handler *h, uint32_t limit_ms)
{
    if (h->guardian != NULL)
        guardian_allow_suspension(h->guardian, limit_ms);
}

void driven_suspend(struct handler *h)
{
    guardian_suspend(h->guardian);
    driven_stop_timers(h);
    h->frozen = true;
    h->check = 0;
}

void driven_resume(struct handler *h)
{
    guardian_resume(h->guardian);
}

void driven_on_suspension_event(enum suspension_news news, const char *text, void *data)
{
    struct handler *h = data;

    if (news != SUSPENSION_RESUMED) {
        h->context->events->suspension(news, text, h->context->data);
    } else if (!driven_is_failed_or_killing(h)) {
        h->frozen = h->replacing = false;
        driven_discard_driver(h);
        driven_start_driver(h);
    }
}
