/* Reports what blocks the termination of a resource. Termination has no time limit: until it is
 * over, the resource may still run, so its group can start nowhere else. */
#include <stdlib.h>
#include <string.h>

#include "base/log/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "resources/monitor/unit_private.h"

/* A termination this slow is reported with a generic reason, unless the handler has given one. */
enum { SLOW_STOP_MS = 5000 };

void unit_on_stop_blocked(const char *text, void *data)
{
    struct unit *u = data;
    bool failed = u->state == MONITOR_TERMINATING && u->code != 0 && u->text[0] != '\0';
    char *obstacle =
        failed ? xasprintf("%s (reason for the stop: %s)", text, u->text) : xstrdup(text);
    size_t len = strnlen(obstacle, MONITOR_OBSTACLE_BYTES_MAX);

    while (!utf8_is_valid(obstacle, len))
        len--;
    obstacle[len] = '\0';
    if (len == 0 || (u->obstacle != NULL && strcmp(u->obstacle, obstacle) == 0)) {
        free(obstacle);
        return;
    }
    log_warn("resource", "%s: cannot be stopped yet: %s", u->name, obstacle);
    free(u->obstacle);
    u->obstacle = obstacle;
    u->env->changed(u, u->env->data);
    unit_update_role(u);
}

static void unit_on_slow_stop(void *data)
{
    struct unit *u = data;

    if (u->obstacle != NULL)
        return;
    unit_on_stop_blocked(u->life->promotes != 0 ? "waiting for the promoted copy to be demoted"
                                                : "waiting for the resource's processes to exit",
                         u);
}

void unit_arm_slow_stop_timer(struct unit *u)
{
    loop_timer_start(&u->overdue, unit_on_slow_stop, SLOW_STOP_MS, 0);
}
