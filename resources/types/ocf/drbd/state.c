#include "resources/types/ocf/drbd/state.h"

#include <string.h>

#include "base/os/spawn.h"
#include "base/text.h"

/* Get VALUE of the word KEY:VALUE; "" if the line has none. */
static const char *get_line_field(const char *line, const char *key, struct arena *a)
{
    const char *head = arena_printf(a, " %s:", key), *found = strstr(line, head);

    if (found == NULL)
        return "";
    found += strlen(head);
    return arena_strndup(a, found, strcspn(found, " \n"));
}

static bool line_field_equals(const char *line, const char *key, const char *value, struct arena *a)
{
    return strcmp(get_line_field(line, key, a), value) == 0;
}

static bool line_has_object_type(const char *line, const char *object, struct arena *a)
{
    return text_starts_with(line, arena_printf(a, "exists %s ", object));
}

static void parse_peer_volume(struct drbd_state *s, const char *line, struct arena *a)
{
    for (struct drbd_connection *c = s->connections; c < s->connections + s->count; c++) {
        if (!line_field_equals(line, "peer-node-id", c->id, a))
            continue;
        c->volume_count++;
        if (line_field_equals(line, "peer-client", "yes", a))
            continue;
        c->has_disk = true;
        c->has_stale_disk |= !line_field_equals(line, "peer-disk", "UpToDate", a);
        c->has_lost_disk |= line_field_equals(line, "peer-disk", "Diskless", a) ||
                            line_field_equals(line, "peer-disk", "Failed", a);
    }
}

/* drbdsetup lists each connection before that connection's volumes. */
static void parse_events2_line(struct drbd_state *s, const char *line, struct arena *a)
{
    if (line_has_object_type(line, "resource", a))
        s->is_primary = line_field_equals(line, "role", "Primary", a);
    else if (line_has_object_type(line, "device", a))
        s->is_diskless |= line_field_equals(line, "disk", "Diskless", a);
    else if (line_has_object_type(line, "peer-device", a))
        parse_peer_volume(s, line, a);
    else if (line_has_object_type(line, "connection", a) && s->count < DRBD_CONNECTIONS_MAX)
        s->connections[s->count++] = (struct drbd_connection){
            .id = get_line_field(line, "peer-node-id", a),
            .name = get_line_field(line, "conn-name", a),
            .is_primary = line_field_equals(line, "role", "Primary", a),
            .is_connected = line_field_equals(line, "connection", "Connected", a)};
}

void drbd_state_read(struct arena *a, struct drbd_state *ret)
{
    const struct spawn_plan plan = {
        .argv = (const char *const[]){"/bin/sh", "-c", "drbdsetup events2 --now \"$DRBD_RESOURCE\"",
                                      NULL},
        .output = SPAWN_PIPE,
        .output_bytes_max = SIZE_MAX,
        .limit_ms = SPAWN_FOREVER};
    struct spawn s;

    *ret = (struct drbd_state){0};
    for (char *rest = spawn_run(&s, &plan) ? arena_strdup(a, spawn_output(&s)) : NULL;
         rest != NULL;)
        parse_events2_line(ret, strsep(&rest, "\n"), a);
    spawn_release(&s);
    /* Assume that a peer without listed volumes has a stale disk: it is not proven diskless. */
    for (struct drbd_connection *c = ret->connections; c < ret->connections + ret->count; c++)
        if (c->volume_count == 0)
            c->has_disk = c->has_stale_disk = true;
}
