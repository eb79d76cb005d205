/* File systems that two nodes could write to at once.
 *
 * A lease expires a mount only if its node gets a processor in time. A paused machine writes first,
 * and learns of its lost lease later. Its watchdog stands still with it, and the cluster does not
 * know which nodes are virtual machines. So only FencingRequired counts as a guard. */
#include "groupmgr/claim.h"
#include "node/explain/attention_private.h"
#include "resources/schema/filesystem_kinds.h"

/* The types that mount a file system, with the names of their properties. */
static const struct mounter {
    const char *type, *kind, *options;
    const char *device; /* Required for a mount. Agents may get theirs by Environment. */
} mounters[] = {
    {"File System", "Type", "Options", "Device"},
    {"ocf:heartbeat:Filesystem", "fstype", "options", NULL},
    {"ocf:heartbeat:ZFS", "", "", NULL},
};

typedef const char *text_fn(const struct resource *r, const char *name);

static const char *text_in_force(const struct resource *r, const char *name)
{
    for (unsigned i = 0; i < r->in_force_count; i++)
        if (name_equal(r->in_force[i].name, name) && r->in_force[i].type == PROPERTY_SZ)
            return r->in_force[i].text;
    return resource_private_text(r, name);
}

static bool mounts_writable(const struct resource *r, const struct mounter *m, text_fn *text)
{
    return (m->device == NULL || text(r, m->device)[0] != '\0') &&
           mount_needs_guard(text(r, m->kind), text(r, m->options));
}

/* Return whether `r` writes to storage that other nodes may reach, now or from its next start. */
static bool writes_to_disk(const struct resource *r)
{
    for (size_t i = 0; i < sizeof mounters / sizeof mounters[0]; i++)
        if (strcmp(r->type, mounters[i].type) == 0)
            return mounts_writable(r, &mounters[i], resource_private_text) ||
                   mounts_writable(r, &mounters[i], text_in_force);
    return false;
}

static bool may_own(const struct group *g, const struct node *n)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (!resource_possible_on(g->resources[i], n->id))
            return false;
    return !n->witness;
}

/* Return whether `g` could leave a lost node that is not known to be off. */
static bool fails_over_unfenced(const struct cluster *c, const struct group *g)
{
    unsigned hosts = 0;
    bool unfenced = false;

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        if (n->id != g->owner && !may_own(g, n))
            continue;
        unfenced |= n->fencing_required == 0;
        if (++hosts > 1 && unfenced)
            return true;
    }
    return false;
}

static void add_unguarded(const struct cluster *c, const struct group *g,
                          struct attention_names *names)
{
    unsigned i = 0;

    while (i < g->resource_count && !writes_to_disk(g->resources[i]))
        i++;
    if (i == g->resource_count || !fails_over_unfenced(c, g))
        return;
    for (; i < g->resource_count; i++)
        if (writes_to_disk(g->resources[i]))
            attention_names_add(names, g->resources[i]->name);
}

void attention_of_disks(const struct finder *f)
{
    const struct cluster *c = f->facts->cluster;
    struct attention_names names = {0};

    if (cluster_settings(c)->fencing_required != 0)
        return;
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        add_unguarded(c, g, &names);
    if (names.count == 0)
        return;
    struct attention_item *item = attention_add(f, ATTENTION_DISK_UNGUARDED, NULL);
    item->names = names;
    item->text =
        arena_printf(f->a,
                     "file system%s %s can fail over without fencing: a node that was frozen or "
                     "paused would write at the same time as the new owner, and destroy data",
                     plural_s(names.count), attention_names_text(f, &names));
    item->advice = "`holdfast cluster set FencingRequired=on`; the groups of a lost node then wait "
                   "until it is fenced, is back, or you confirm that it is off";
}
