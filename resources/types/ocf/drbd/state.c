#include "resources/types/ocf/drbd/state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Get VALUE of the word KEY:VALUE; "" if the line has none. */
static const char *field(const char *line, const char *key, struct arena *a)
{
    const char *head = arena_printf(a, " %s:", key), *found = strstr(line, head);

    if (found == NULL)
        return "";
    found += strlen(head);
    return arena_strndup(a, found, strcspn(found, " \n"));
}

static bool field_is(const char *line, const char *key, const char *value, struct arena *a)
{
    return strcmp(field(line, key, a), value) == 0;
}

static bool line_is_about(const char *line, const char *object, struct arena *a)
{
    const char *head = arena_printf(a, "exists %s ", object);

    return strncmp(line, head, strlen(head)) == 0;
}

static void read_volume(struct drbd_state *s, const char *line, struct arena *a)
{
    for (struct drbd_connection *c = s->connections; c < s->connections + s->count; c++) {
        if (!field_is(line, "peer-node-id", c->id, a))
            continue;
        c->volume_count++;
        if (field_is(line, "peer-client", "yes", a))
            continue;
        c->has_disk = true;
        c->has_stale_disk |= !field_is(line, "peer-disk", "UpToDate", a);
        c->has_lost_disk |=
            field_is(line, "peer-disk", "Diskless", a) || field_is(line, "peer-disk", "Failed", a);
    }
}

/* A connection is listed before its volumes. */
static void read_line(struct drbd_state *s, const char *line, struct arena *a)
{
    if (line_is_about(line, "resource", a))
        s->is_primary = field_is(line, "role", "Primary", a);
    else if (line_is_about(line, "device", a))
        s->is_diskless |= field_is(line, "disk", "Diskless", a);
    else if (line_is_about(line, "peer-device", a))
        read_volume(s, line, a);
    else if (line_is_about(line, "connection", a) && s->count < DRBD_CONNECTIONS_MAX)
        s->connections[s->count++] =
            (struct drbd_connection){.id = field(line, "peer-node-id", a),
                                     .name = field(line, "conn-name", a),
                                     .is_primary = field_is(line, "role", "Primary", a),
                                     .is_connected = field_is(line, "connection", "Connected", a)};
}

void drbd_state_read(struct arena *a, struct drbd_state *ret)
{
    /* NOLINTNEXTLINE(cert-env33-c): a constant. */
    FILE *lines = popen("drbdsetup events2 --now \"$DRBD_RESOURCE\"", "re");
    char *line = NULL;
    size_t size = 0;

    *ret = (struct drbd_state){0};
    if (lines == NULL)
        return;
    while (getline(&line, &size, lines) > 0)
        read_line(ret, line, a);
    free(line);
    if (pclose(lines) != 0)
        *ret = (struct drbd_state){0};
    /* A peer without volumes is not known to be a tiebreaker. */
    for (struct drbd_connection *c = ret->connections; c < ret->connections + ret->count; c++)
        if (c->volume_count == 0)
            c->has_disk = c->has_stale_disk = true;
}
