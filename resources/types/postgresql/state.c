#include "resources/types/postgresql/state.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/digest.h"
#include "base/text.h"

/* A standby name that no node has, so that commits wait forever. */
#define NOBODY "\"no standby yet\""

static const struct field report_fields[] = {
    {"timeline", offsetof(struct copy_report, timeline)},
    {"lag_bytes", offsetof(struct copy_report, lag_bytes)},
    {"progress", offsetof(struct copy_report, progress)},
    {"restart", offsetof(struct copy_report, restart)},
    {"waiting", offsetof(struct copy_report, waiting)},
    {"synchronous", offsetof(struct copy_report, synchronous)},
    {"refused", offsetof(struct copy_report, refused)},
    {"cut_off", offsetof(struct copy_report, is_cut_off)},
    {"system", offsetof(struct copy_report, system)},
    {"lineage", offsetof(struct copy_report, lineage)},
    {"fenced", offsetof(struct copy_report, fenced)},
    {"position", offsetof(struct copy_report, position)},
    {"exact", offsetof(struct copy_report, is_exact)},
    {"closed", offsetof(struct copy_report, is_closed)},
    {"tls", offsetof(struct copy_report, served[SERVED_TLS])},
    {"settings", offsetof(struct copy_report, served[SERVED_SETTINGS])},
    {"access", offsetof(struct copy_report, served[SERVED_ACCESS])},
    {"unlike", offsetof(struct copy_report, is_unlike)},
    {"extensions", offsetof(struct copy_report, extensions)},
    {"lacks_extension", offsetof(struct copy_report, lacks_extension)},
    {"target", offsetof(struct copy_report, has_target)},
    {"distant", offsetof(struct copy_report, distant)},
    {"failover_slots", offsetof(struct copy_report, failover_slots)},
    {"lacks_slots", offsetof(struct copy_report, lacks_slots)},
    {"offers_slots", offsetof(struct copy_report, offers_slots)},
    {"protocol", offsetof(struct copy_report, protocol)},
    {"last_record", offsetof(struct copy_report, last_record)},
    {NULL, 0},
};

static const struct field record_fields[] = {
    {"quorum", offsetof(struct record, standbys.quorum)},
    {"asynchronous", offsetof(struct record, standbys.is_lossy)},
    {"timeline", offsetof(struct record, timeline)},
    {"major", offsetof(struct record, major)},
    {"system", offsetof(struct record, system)},
    {"lineage", offsetof(struct record, lineage)},
    {"epoch", offsetof(struct record, epoch)},
    {"first_timeline", offsetof(struct record, first_timeline)},
    {"restoring", offsetof(struct record, is_restoring)},
    {"handover_timeline", offsetof(struct record, handover.timeline)},
    {"handover_position", offsetof(struct record, handover.position)},
    {"handover_quorum", offsetof(struct record, handover.standbys.quorum)},
    {"handover_asynchronous", offsetof(struct record, handover.standbys.is_lossy)},
    {"former_lineage", offsetof(struct record, former_lineage)},
    {"shared_timeline", offsetof(struct record, shared_timeline)},
    {"forced_timeline", offsetof(struct record, forced_timeline)},
    {"version", offsetof(struct record, version)},
    {NULL, 0},
};

static const char *const role_names[] = {
    [ROLE_UNKNOWN] = "unknown",     [ROLE_EMPTY] = "empty",       [ROLE_CLONING] = "cloning",
    [ROLE_REWINDING] = "rewinding", [ROLE_STARTING] = "starting", [ROLE_DETACHED] = "detached",
    [ROLE_STANDBY] = "standby",     [ROLE_STOPPED] = "stopped",   [ROLE_PRIMARY] = "primary",
    [ROLE_RESTORED] = "restored",
};

/* ------------------------------------------------------------------- words */

const char *attribute_field(const char *text, const char *key)
{
    size_t len = strlen(key);

    for (const char *word = text; *word != '\0'; word += strspn(word, " ")) {
        if (strncmp(word, key, len) == 0 && word[len] == '=')
            return word + len + 1;
        word += strcspn(word, " ");
    }
    return "";
}

const char *attribute_append_numbers(const char *text, const struct field *fields,
                                     const void *object, struct arena *a)
{
    for (const struct field *f = fields; f->key != NULL; f++) {
        uint64_t number = 0;

        memcpy(&number, (const char *)object + f->offset, sizeof number);
        if (number != 0)
            text = arena_printf(a, "%s %s=%" PRIu64, text, f->key, number);
    }
    return text;
}

void attribute_parse_numbers(const char *text, const struct field *fields, void *object)
{
    for (const struct field *f = fields; f->key != NULL; f++) {
        uint64_t number = strtoull(attribute_field(text, f->key), NULL, 10);

        memcpy((char *)object + f->offset, &number, sizeof number);
    }
}

uint64_t wal_position_parse(const char *text)
{
    char *rest = NULL;
    uint64_t high = strtoull(text, &rest, 16);

    return *rest == '/' ? high << 32 | strtoull(rest + 1, NULL, 16) : 0;
}

uint64_t history_fork_position(const char *history, uint64_t timeline)
{
    /* Each history line has a timeline, and the position at which the next timeline forked. */
    for (const char *line = history; *line != '\0'; line += strspn(line, "\n")) {
        char *rest = NULL;

        if (strtoull(line, &rest, 10) == timeline)
            return wal_position_parse(rest);
        line += strcspn(line, "\n");
    }
    return 0;
}

/* ------------------------------------------------------------------ copies */

int copy_find(const struct view *v, const char *node)
{
    for (unsigned i = 0; i < v->count; i++)
        if (name_equal(v->copies[i].node, node))
            return (int)i;
    return -1;
}

const char *format_nodes(const struct view *v, uint64_t members, struct arena *a)
{
    const char *text = "";

    for (unsigned i = 0; i < v->count; i++)
        if ((members & COPY_BIT(i)) != 0)
            text = arena_printf(a, "%s%s%s", text, text[0] != '\0' ? "," : "", v->copies[i].node);
    return text;
}

/* Parse the comma-separated nodes at the start of `list`, and add unknown ones to `v`. */
static bool parse_node_list(struct view *v, const char *list, struct arena *a, uint64_t *ret)
{
    char *rest = arena_strndup(a, list, strcspn(list, " "));

    *ret = 0;
    while (rest != NULL && *rest != '\0') {
        const char *node = strsep(&rest, ",");
        int found = copy_find(v, node);

        if (found < 0 && v->count == COPIES_MAX)
            return false;
        if (found < 0) {
            found = (int)v->count++;
            v->copies[found] = (struct copy){.node = node, .hosts = "", .addresses = ""};
        }
        *ret |= COPY_BIT(found);
    }
    return true;
}

/* ------------------------------------------------------- report and record */

const char *status_format(const struct copy_report *r, struct arena *a)
{
    return attribute_append_numbers(arena_printf(a, "role=%s", role_names[r->role]), report_fields,
                                    r, a);
}

struct copy_report status_parse(const char *text)
{
    const char *role = attribute_field(text, "role");
    size_t len = strcspn(role, " ");
    struct copy_report r = {0};

    attribute_parse_numbers(text, report_fields, &r);
    for (enum copy_role one = ROLE_EMPTY; one <= ROLE_PRIMARY; one++)
        if (strlen(role_names[one]) == len && strncmp(role, role_names[one], len) == 0)
            r.role = one;
    return r;
}

bool served_parts_differ(uint64_t one, uint64_t other)
{
    return one > SERVED_BROKEN && other > SERVED_BROKEN && one != other;
}

const char *served_find_obstacle(const struct copy_report *primary,
                                 const struct copy_report *target)
{
    static const char *const names[] = {[SERVED_TLS] = "its TLS",
                                        [SERVED_SETTINGS] = "its settings",
                                        [SERVED_ACCESS] = "whom it admits"};

    if (target->lacks_extension != 0 && primary->lacks_extension == 0)
        return "its extensions";
    for (enum served_part part = 0; part < SERVED_PARTS; part++)
        if (served_parts_differ(primary->served[part], target->served[part]) ||
            (target->served[part] == SERVED_BROKEN && primary->served[part] != SERVED_BROKEN))
            return names[part];
    return NULL;
}

const char *replication_record_format(const struct view *v, const struct record *r, struct arena *a)
{
    const char *nodes = arena_printf(a, "primary=%s standbys=%s", v->copies[r->primary].node,
                                     format_nodes(v, r->standbys.members, a));

    if (r->handover.standbys.members != 0)
        nodes = arena_printf(a, "%s handover_standbys=%s", nodes,
                             format_nodes(v, r->handover.standbys.members, a));
    return attribute_append_numbers(nodes, record_fields, r, a);
}

bool replication_record_parse(struct view *v, const char *text, struct arena *a)
{
    struct record r = {0};
    uint64_t primary = 0;

    attribute_parse_numbers(text, record_fields, &r);
    if (r.version == 0 || r.system == 0 ||
        !parse_node_list(v, attribute_field(text, "primary"), a, &primary) ||
        !parse_node_list(v, attribute_field(text, "standbys"), a, &r.standbys.members) ||
        !parse_node_list(v, attribute_field(text, "handover_standbys"), a,
                         &r.handover.standbys.members) ||
        __builtin_popcountll(primary) != 1 ||
        r.standbys.quorum > (uint64_t)__builtin_popcountll(r.standbys.members))
        return false;
    r.primary = (unsigned)__builtin_ctzll(primary);
    v->record = r;
    return true;
}

/* ---------------------------------------------------- the server's setting */

const char *standby_name(const struct view *v, unsigned copy, struct arena *a)
{
    const char *node = v->copies[copy].node;
    uint32_t suffix = (uint32_t)(digest_bytes(node, strlen(node)) ^ v->record.system);

    return arena_printf(a, "%.50s-%08" PRIx32, node, suffix); /* A name has at most 63 bytes. */
}

const char *standbys_format(const struct view *v, struct standbys s, struct arena *a)
{
    const char *names = "";

    if (s.quorum == 0)
        return "";
    for (unsigned i = 0; i < v->count; i++)
        if ((s.members & COPY_BIT(i)) != 0)
            names = arena_printf(a, "%s%s\"%s\"", names, names[0] != '\0' ? "," : "",
                                 standby_name(v, i, a));
    return arena_printf(a, "ANY %" PRIu64 " (%s)", s.quorum, s.members != 0 ? names : NOBODY);
}

struct standbys standbys_parse(const struct view *v, const char *text, struct arena *a)
{
    struct standbys s = {0};

    if (strncmp(text, "ANY ", 4) == 0)
        s.quorum = strtoull(text + 4, NULL, 10);
    for (unsigned i = 0; i < v->count; i++)
        if (strstr(text, arena_printf(a, "\"%s\"", standby_name(v, i, a))) != NULL)
            s.members |= COPY_BIT(i);
    return strcmp(text, standbys_format(v, s, a)) == 0 ? s
                                                       : (struct standbys){.members = UINT64_MAX};
}
