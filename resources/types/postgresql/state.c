#include "resources/types/postgresql/state.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/text.h"

/* A standby name that no node has, so that commits wait forever. */
#define NOBODY "\"no standby yet\""

struct field {
    const char *key; /* NULL marks the end of a list of fields. */
    size_t offset;   /* Offset of the field's uint64_t in its struct. */
};

static const struct field report_fields[] = {
    {"timeline", offsetof(struct copy_report, timeline)},
    {"lag_bytes", offsetof(struct copy_report, lag_bytes)},
    {"progress", offsetof(struct copy_report, progress)},
    {"restart", offsetof(struct copy_report, restart)},
    {"waiting", offsetof(struct copy_report, waiting)},
    {"synchronous", offsetof(struct copy_report, synchronous)},
    {"refused", offsetof(struct copy_report, refused)},
    {"system", offsetof(struct copy_report, system)},
    {"lineage", offsetof(struct copy_report, lineage)},
    {"fenced", offsetof(struct copy_report, fenced)},
    {"position", offsetof(struct copy_report, position)},
    {"exact", offsetof(struct copy_report, is_exact)},
    {NULL, 0},
};

static const struct field record_fields[] = {
    {"quorum", offsetof(struct record, standbys.quorum)},
    {"asynchronous", offsetof(struct record, standbys.is_lossy)},
    {"timeline", offsetof(struct record, timeline)},
    {"major", offsetof(struct record, major)},
    {"system", offsetof(struct record, system)},
    {"lineage", offsetof(struct record, lineage)},
    {"version", offsetof(struct record, version)},
    {NULL, 0},
};

static const char *const role_names[] = {
    [ROLE_UNKNOWN] = "unknown",     [ROLE_EMPTY] = "empty",       [ROLE_CLONING] = "cloning",
    [ROLE_REWINDING] = "rewinding", [ROLE_STARTING] = "starting", [ROLE_DETACHED] = "detached",
    [ROLE_STANDBY] = "standby",     [ROLE_STOPPED] = "stopped",   [ROLE_PRIMARY] = "primary",
};

/* ------------------------------------------------------------------- words */

/* Get what follows "KEY=" in `text`, up to the end of the text; "" if the key is missing. */
static const char *value_after_key(const char *text, const char *key)
{
    size_t len = strlen(key);

    for (const char *word = text; *word != '\0'; word += strspn(word, " ")) {
        if (strncmp(word, key, len) == 0 && word[len] == '=')
            return word + len + 1;
        word += strcspn(word, " ");
    }
    return "";
}

static const char *append_fields(const char *text, const struct field *fields, const void *object,
                                 struct arena *a)
{
    for (const struct field *f = fields; f->key != NULL; f++) {
        uint64_t number = 0;

        memcpy(&number, (const char *)object + f->offset, sizeof number);
        if (number != 0)
            text = arena_printf(a, "%s %s=%" PRIu64, text, f->key, number);
    }
    return text;
}

static void parse_numeric_fields(const char *text, const struct field *fields, void *object)
{
    for (const struct field *f = fields; f->key != NULL; f++) {
        uint64_t number = strtoull(value_after_key(text, f->key), NULL, 10);

        memcpy((char *)object + f->offset, &number, sizeof number);
    }
}

uint64_t wal_position_parse(const char *text)
{
    char *rest = NULL;
    uint64_t high = strtoull(text, &rest, 16);

    return *rest == '/' ? high << 32 | strtoull(rest + 1, NULL, 16) : 0;
}

/* ------------------------------------------------------------------ copies */

int copy_find(const struct view *v, const char *node)
{
    for (unsigned i = 0; i < v->count; i++)
        if (name_equal(v->copies[i].node, node))
            return (int)i;
    return -1;
}

const char *format_nodes(const struct view *v, uint64_t members, const char *quote, struct arena *a)
{
    const char *text = "";

    for (unsigned i = 0; i < v->count; i++)
        if ((members & COPY_BIT(i)) != 0)
            text = arena_printf(a, "%s%s%s%s%s", text, text[0] != '\0' ? "," : "", quote,
                                v->copies[i].node, quote);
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
            v->copies[found] = (struct copy){.node = node, .hosts = ""};
        }
        *ret |= COPY_BIT(found);
    }
    return true;
}

/* ------------------------------------------------------- report and record */

const char *status_format(const struct copy_report *r, struct arena *a)
{
    return append_fields(arena_printf(a, "role=%s", role_names[r->role]), report_fields, r, a);
}

struct copy_report status_parse(const char *text)
{
    const char *role = value_after_key(text, "role");
    size_t len = strcspn(role, " ");
    struct copy_report r = {0};

    parse_numeric_fields(text, report_fields, &r);
    for (enum copy_role one = ROLE_EMPTY; one <= ROLE_PRIMARY; one++)
        if (strlen(role_names[one]) == len && strncmp(role, role_names[one], len) == 0)
            r.role = one;
    return r;
}

const char *replication_record_format(const struct view *v, const struct record *r, struct arena *a)
{
    const char *nodes = arena_printf(a, "primary=%s standbys=%s", v->copies[r->primary].node,
                                     format_nodes(v, r->standbys.members, "", a));

    return append_fields(nodes, record_fields, r, a);
}

bool replication_record_parse(struct view *v, const char *text, struct arena *a)
{
    struct record r = {0};
    uint64_t primary = 0;

    parse_numeric_fields(text, record_fields, &r);
    if (r.version == 0 || r.system == 0 ||
        !parse_node_list(v, value_after_key(text, "primary"), a, &primary) ||
        !parse_node_list(v, value_after_key(text, "standbys"), a, &r.standbys.members) ||
        __builtin_popcountll(primary) != 1 ||
        r.standbys.quorum > (uint64_t)__builtin_popcountll(r.standbys.members))
        return false;
    r.primary = (unsigned)__builtin_ctzll(primary);
    v->record = r;
    return true;
}

/* ---------------------------------------------------- the server's setting */

const char *standbys_format(const struct view *v, struct standbys s, struct arena *a)
{
    if (s.quorum == 0)
        return "";
    return arena_printf(a, "ANY %" PRIu64 " (%s)", s.quorum,
                        s.members != 0 ? format_nodes(v, s.members, "\"", a) : NOBODY);
}

struct standbys standbys_parse(const struct view *v, const char *text, struct arena *a)
{
    struct standbys s = {0};

    if (strncmp(text, "ANY ", 4) == 0)
        s.quorum = strtoull(text + 4, NULL, 10);
    for (unsigned i = 0; i < v->count; i++)
        if (strstr(text, arena_printf(a, "\"%s\"", v->copies[i].node)) != NULL)
            s.members |= COPY_BIT(i);
    return strcmp(text, standbys_format(v, s, a)) == 0 ? s
                                                       : (struct standbys){.members = UINT64_MAX};
}
