#include "resources/types/ocf/attributes.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/error.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/guardian/orphans.h"
#include "resources/types/ocf/files.h"
#include "resources/types/ocf/tool_call.h"

static bool key_names_this_node(struct attribute_key key)
{
    return key.node != NULL && name_equal(key.node, tool_node_name());
}

static const char *write_or_delete_file(const char *path, const char *text)
{
    if (path == NULL)
        return strerror(errno);
    if (text == NULL)
        return unlink(path) == 0 || errno == ENOENT ? NULL : strerror(errno);
    return file_replace(path, text, strlen(text), (struct file_options){0}) ? NULL
                                                                            : strerror(errno);
}

/* ---------------------------------------------------------- files of this node */

static const char *attribute_dir(bool lasting, struct arena *a)
{
    const char *own = getenv(ORPHANS_VARIABLE);

    if (own != NULL && lasting)
        return arena_printf(a, "%s/ocf-attributes", own);
    return make_node_run_dir("ocf-attributes", a);
}

/* Percent-encode `name` for use as a file name: unsafe characters and a leading dot become %XX. */
static const char *encode_file_name(const char *name, struct arena *a)
{
    const char *encoded = "";

    for (const char *c = name; *c != '\0'; c++) {
        if (strchr(PLAIN_CHARACTERS, *c) != NULL && (c != name || *c != '.'))
            encoded = arena_printf(a, "%s%c", encoded, *c);
        else
            encoded = arena_printf(a, "%s%%%02X", encoded, (unsigned char)*c);
    }
    return encoded;
}

static const char *local_attribute_path(struct attribute_key key, struct arena *a)
{
    const char *dir = attribute_dir(key.lasting, a);

    return dir != NULL ? arena_printf(a, "%s/%s", dir, encode_file_name(key.name, a)) : NULL;
}

static const char *read_local_file(struct attribute_key key, struct arena *a)
{
    const char *path = key_names_this_node(key) ? local_attribute_path(key, a) : NULL;

    return path != NULL ? file_read(path, a) : NULL;
}

static const char *write_local_file(struct attribute_key key, const char *value, struct arena *a)
{
    const char *dir = attribute_dir(key.lasting, a);

    /* In a probe before `cluster adopt`, write nothing but succeed, or the ping agent fails. */
    if (getenv(ORPHANS_VARIABLE) == NULL &&
        strcmp(either(tool_get_meta("name", a), ""), "monitor") == 0)
        return NULL;
    if (dir != NULL)
        mkdir(dir, 0700);
    return write_or_delete_file(local_attribute_path(key, a), value);
}

/* ------------------------------------------------------------- after the lease */

/* Get the file for an attribute that is written after lease expiry. It holds the expiry time, which
 * invalidates it under a later lease, then "=" and the value, unless the write is a deletion. */
static const char *unsent_value_path(struct attribute_key key, struct arena *a)
{
    const char *dir = make_node_run_dir("ocf-unsent", a);
    const char *id = arena_printf(a, "%s\n%d\n%s", either(key.node, ""), key.lasting, key.name);

    return dir != NULL ? arena_printf(a, "%s/%016" PRIx64, dir, digest_bytes(id, strlen(id)))
                       : NULL;
}

static bool read_unsent_value(struct attribute_key key, struct arena *a, const char **ret)
{
    const char *path = unsent_value_path(key, a), *text = path != NULL ? file_read(path, a) : NULL;
    char *rest;

    if (text == NULL || strtoull(text, &rest, 10) != cluster_view_lease_end_ms())
        return false;
    *ret = *rest == '=' ? rest + 1 : NULL;
    return true;
}

/* Only a stop or demote may treat an uncommitted attribute write as a success. pgsql's monitor
 * action, even a probe, marks a standby as stale and then acknowledges commits without it. */
static bool action_may_write_uncommitted(struct attribute_key key, struct arena *a)
{
    const char *action = either(tool_get_meta("name", a), "");

    if (strcmp(action, "monitor") == 0)
        return key_names_this_node(key) &&
               strcmp(either(tool_get_meta("interval", a), ""), "0") == 0;
    if (strcmp(action, "notify") == 0 && key_names_this_node(key))
        action = either(tool_get_meta("notify_operation", a), "");
    return strcmp(action, "demote") == 0 || strcmp(action, "stop") == 0;
}

/* Get the file that lists, one per line, the transient node attributes that the resource has
 * changed after lease expiry. */
static const char *stale_attribute_list_path(struct arena *a)
{
    const char *dir = make_node_run_dir("ocf-stale", a), *id = tool_getenv("OCF_RESOURCE_INSTANCE");

    return dir != NULL ? arena_printf(a, "%s/%016" PRIx64, dir, digest_bytes(id, strlen(id)))
                       : NULL;
}

static void record_stale_attribute(const char *name, struct arena *a)
{
    const char *path = stale_attribute_list_path(a);
    const char *names = either(path != NULL ? file_read(path, a) : NULL, "\n");

    if (strstr(names, arena_printf(a, "\n%s\n", name)) == NULL)
        write_or_delete_file(path, arena_printf(a, "%s%s\n", names, name));
}

struct cluster_view attributes_get_view(struct arena *a)
{
    const struct cluster_view v = cluster_view_get(VIEW_ATTRIBUTES, a);
    const char *path = v.kind == VIEW_CURRENT ? stale_attribute_list_path(a) : NULL, *why;
    const char *names = path != NULL ? file_read(path, a) : NULL;
    struct attribute_change deletion = {.key.node = tool_node_name()};

    if (names == NULL)
        return v;
    for (char *rest = arena_strdup(a, names); rest != NULL;) {
        deletion.key.name = strsep(&rest, "\n");
        if (cluster_view_attribute(&v, deletion.key) != NULL)
            (void)commit_attribute_change(&deletion, a, &why);
    }
    /* Forget the deleted attributes if the lease is valid, or their new values get deleted too. */
    if (cluster_view_lease_end_ms() == 0)
        unlink(path);
    return cluster_view_get(VIEW_ATTRIBUTES, a);
}

static const char *write_unsent_value(struct attribute_key key, const char *value, struct arena *a)
{
    const char *text = arena_printf(a, "%" PRIu64 "%s%s", cluster_view_lease_end_ms(),
                                    value != NULL ? "=" : "", either(value, ""));

    if (!action_may_write_uncommitted(key, a))
        return "this node has lost its lease";
    if (key_names_this_node(key) && !key.lasting)
        record_stale_attribute(key.name, a);
    return write_or_delete_file(unsent_value_path(key, a), text);
}

/* -------------------------------------------------------------- in the cluster */

static bool values_equal(const char *one, const char *other)
{
    return one == NULL || other == NULL ? one == other : strcmp(one, other) == 0;
}

const char *attribute_write(const struct cluster_view *v, struct attribute_key key,
                            const char *value, struct arena *a)
{
    const char *why = NULL;
    uint32_t code = 0;

    if (v->kind == VIEW_NONE)
        return write_local_file(key, value, a);
    if (v->kind != VIEW_AFTER_LEASE && !values_equal(cluster_view_attribute(v, key), value))
        code = commit_attribute_change(&(struct attribute_change){.key = key, .value = value}, a,
                                       &why);
    if (cluster_view_lease_end_ms() != 0)
        return write_unsent_value(key, value, a);
    /* Ignore "node is down": it loses the attribute anyway, and pgsql would retry forever. */
    if (code != 0 && code != ERROR_CLUSTER_NODE_DOWN)
        return why;
    return read_local_file(key, a) != NULL ? write_local_file(key, NULL, a) : NULL;
}

const char *attribute_read(const struct cluster_view *v, struct attribute_key key, struct arena *a)
{
    const char *value;

    if (v->kind == VIEW_NONE)
        return read_local_file(key, a);
    if (v->kind == VIEW_AFTER_LEASE && read_unsent_value(key, a, &value))
        return value;
    value = cluster_view_attribute(v, key);
    if (value != NULL)
        return value;
    value = read_local_file(key, a);
    /* Migrate a local file's value to the cluster now: agents do not rewrite a value once set. */
    if (value != NULL && v->kind == VIEW_CURRENT)
        attribute_write(v, key, value, a);
    return value;
}
