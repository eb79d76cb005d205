#include "resources/types/systemd/handover.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <systemd/sd-login.h>

#include "resources/types/systemd/runtime_file.h"

#define PREFIX "handover-"

/* Holdfast's stop job waits for all units that are ordered after it. If one of those is a resource,
 * it waits for this ExecStop in turn. So once no other job makes progress, ExecStop stops Holdfast
 * regardless of ordering. Doing that at once would overtake an administrator's shutdown hook. */
static const char unit_text[] =
    "[Unit]\n"
    "Description=Holdfast's handover of its units at a shutdown\n"
    "RefuseManualStop=yes\n"
    "[Service]\n"
    "Type=oneshot\n"
    "RemainAfterExit=yes\n"
    "TimeoutStopSec=infinity\n"
    "ExecStop=/bin/sh -c 'node=$${0#" PREFIX "}; idle=0; \\\n"
    "    list() { systemctl list-jobs --no-legend --full; }; \\\n"
    "    while [ $$idle -lt 5 ] && list | grep -F \" $$node \" | grep -q \" stop  *waiting\"; do "
    "\\\n"
    "        idle=$$((idle + 1)); \\\n"
    "        if list | grep -v \" " PREFIX "\" | grep -q \" stop  *running\"; then idle=0; fi; \\\n"
    "        sleep 0.1; \\\n"
    "    done; \\\n"
    "    if list | grep -F \" $$node \" | grep -q \" stop \"; then \\\n"
    "        systemctl stop --job-mode=ignore-dependencies \"$$node\"; \\\n"
    "    fi' %n\n";

const char *get_holdfast_service_name(struct arena *a)
{
    const char *name = "";
    char *unit = NULL;

    if (sd_pid_get_unit(0, &unit) >= 0 && service_has_suffix(unit, ".service"))
        name = arena_printf(a, "%s", unit);
    free(unit);
    return name;
}

const char *handover_helper_unit_name(struct arena *a)
{
    const char *node = get_holdfast_service_name(a);

    return node[0] != '\0' ? arena_printf(a, PREFIX "%s", node) : "";
}

int handover_start_helper_unit(struct manager *m, struct arena *a)
{
    const char *unit = handover_helper_unit_name(a);
    struct service s;

    if (unit[0] == '\0')
        return 0;
    if (!runtime_file_write(arena_printf(a, RUNTIME_UNITS "/%s", unit), unit_text, a)) {
        snprintf(m->error, sizeof m->error, "cannot write %.150s: %s", unit, strerror(errno));
        return -EIO;
    }
    int rc = service_read(m, unit, a, &s);
    if (rc < 0 || !service_is_down(&s))
        return rc;
    /* An ordinary job would wait for the start of each unit that is ordered before this one. */
    return manager_invoke(m, "StartUnit", "ss", unit, "ignore-dependencies");
}

bool unit_has_shutdown_ordering(const struct service *s, struct arena *a)
{
    const char *unit = handover_helper_unit_name(a);

    for (const char **name = s->before; *name != NULL; name++)
        if (strcmp(*name, unit) == 0)
            return true;
    return unit[0] == '\0';
}

bool holdfast_is_stopping(struct manager *m, struct arena *a)
{
    const char *name = get_holdfast_service_name(a);
    struct service node;

    return name[0] != '\0' && service_read(m, name, a, &node) == 0 && node.job != 0;
}
