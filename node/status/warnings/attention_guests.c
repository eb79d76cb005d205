/* Warns of faults in the definitions of guests, from the nodes' summaries of them
 * (node/checks/guest_summaries.h). There is one warning of each kind. It describes the first
 * fault, and names all resources that have one. */
#include <stdlib.h>
#include <string.h>

#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "groupmgr/state/resources/held_guest.h"
#include "node/checks/guest_paths.h"
#include "node/checks/guest_summaries.h"
#include "node/checks/holders.h"
#include "node/status/warnings/attention_private.h"

struct faults {
    struct attention_names names;
    unsigned described; /* How many of `names` the text mentions. */
    const char *text, *advice;
};

static bool find_summary(const struct finder *f, const struct node *n, const struct resource *r,
                         struct guest_summary *ret)
{
    return n != NULL && n->state != NODE_DOWN && resource_possible_on(r, n->id) &&
           summaries_find(f->facts->guests, n->id, r, ret);
}

/* --------------------------------------------------------- differing copies */

/* Name the first part in which two copies differ; NULL: none. */
static const char *find_difference(const struct guest_summary *a, const struct guest_summary *b)
{
    static const char *const names[GUEST_PARTS] = {
        [GUEST_PART_DISKS] = "the disks",     [GUEST_PART_INTERFACES] = "the network interfaces",
        [GUEST_PART_DEVICES] = "the devices", [GUEST_PART_MEMORY] = "the memory",
        [GUEST_PART_CPU] = "the CPUs",        [GUEST_PART_BOOT] = "the way it boots",
        [GUEST_PART_UUID] = "the UUID",       [GUEST_PART_ALL] = "a setting"};

    for (enum guest_part part = 0; a->version != 0 && b->version != 0 && part < GUEST_PARTS; part++)
        if (a->digests[part] != b->digests[part] &&
            (part != GUEST_PART_ALL || a->version == b->version))
            return names[part];
    return NULL;
}

static void compare_copies(const struct finder *f, const struct resource *r, struct faults *faults)
{
    const struct cluster *c = f->facts->cluster;
    const struct node *nodes[NODES_MAX];
    struct guest_summary copies[NODES_MAX];
    unsigned count = 0;

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        if (!find_summary(f, n, r, &copies[count]))
            continue;
        for (unsigned i = 0; i < count; i++) {
            const char *part = find_difference(&copies[i], &copies[count]);

            if (part == NULL)
                continue;
            attention_names_add(&faults->names, r->name);
            if (faults->text != NULL)
                return;
            faults->text =
                arena_printf(f->a, "the definitions of guest %s on %s and %s differ in %s", r->name,
                             nodes[i]->name, n->name, part);
            faults->advice = arena_printf(
                f->a, "make them equal, or let the cluster hold one: `holdfast guest adopt %s`",
                shell_operand(r->name).text);
            return;
        }
        nodes[count++] = n;
    }
}

/* ------------------------------------------------------ invalid definitions */

static void check_owners_copy(const struct finder *f, const struct resource *r,
                              struct faults *faults)
{
    const struct node *owner = cluster_node(f->facts->cluster, r->group->owner);
    struct guest_summary copy;

    if (!find_summary(f, owner, r, &copy) || copy.problem[0] == '\0')
        return;
    attention_names_add(&faults->names, r->name);
    if (faults->text != NULL)
        return;
    faults->text = arena_printf(f->a, "guest %s could not boot on its owner %s: %s", r->name,
                                owner->name, copy.problem);
    faults->advice = "correct the definition before the guest next boots";
}

/* ------------------------------------------------------------------- clones */

struct claim {
    const char *id; /* A UUID, a MAC address or a path. */
    const struct resource *by;
    const struct guest_path *path; /* NULL: `id` is no path. */
};

struct claims {
    struct claim *items;
    unsigned count, capacity;
};

static struct claim *add_claim(struct claims *l, const char *id, const struct resource *r)
{
    if (l->count == l->capacity) {
        l->capacity = 2 * l->capacity + 16;
        l->items = xrealloc(l->items, l->capacity * sizeof *l->items);
    }
    l->items[l->count] = (struct claim){.id = id, .by = r};
    return &l->items[l->count++];
}

static void collect_claims(const struct finder *f, const struct resource *r, struct claims *l)
{
    const struct held_guest *held = resource_held_guest(r);
    struct guest_summary copy;

    if (held != NULL)
        add_claim(l, held->uuid, r);
    for (unsigned i = 0; held != NULL && i < held->mac_count; i++)
        add_claim(l, held->macs[i], r);
    for (const struct guest_path *p = guest_paths_of(r); p != nullptr; p = p->next)
        add_claim(l, p->name, r)->path = p;
    for (const struct node *n = NULL; (n = cluster_next_node(f->facts->cluster, n)) != NULL;) {
        if (!find_summary(f, n, r, &copy))
            continue;
        for (const char *at = copy.identity, *end; *(end = at + strcspn(at, ",.")) == ',';
             at = end + 1)
            add_claim(l, arena_strndup(f->a, at, (size_t)(end - at)), r);
    }
}

/* UUIDs come before MAC addresses, because they matter more. The writers of a path come first. */
static int compare_claims(const void *first, const void *second)
{
    const struct claim *a = first, *b = second;
    int order = (int)strlen(b->id) - (int)strlen(a->id);

    order = order != 0 ? order : strcmp(a->id, b->id);
    if (order == 0 && a->path != nullptr && b->path != nullptr)
        order = (int)a->path->use - (int)b->path->use;
    return order != 0 ? order : (a->by->id > b->by->id) - (a->by->id < b->by->id);
}

static void describe_clones(const struct finder *f, const struct claim *a, const struct claim *b,
                            struct faults *faults)
{
    bool is_uuid = strlen(a->id) == GUEST_UUID_CHARS;

    faults->described = 2;
    if (a->path != nullptr) {
        faults->text = arena_printf(f->a, "guests %s and %s both use %s, and one writes to it",
                                    a->by->name, b->by->name, a->id);
        faults->advice = "give each its own, or mark a shared disk as <shareable/> in both; until "
                         "then, neither starts while the other runs";
        return;
    }
    faults->text = arena_printf(f->a, "guests %s and %s have the same %s", a->by->name, b->by->name,
                                is_uuid ? "UUID, so libvirt cannot run them on one node"
                                        : arena_printf(f->a, "MAC address, %s", a->id));
    faults->advice = is_uuid ? "shut one of them down, and give it another UUID"
                             : "give one of them another MAC address";
}

static void add_clone_once(const struct resource *r, struct claims *named, struct faults *faults)
{
    for (unsigned i = 0; i < named->count; i++)
        if (named->items[i].by == r)
            return;
    add_claim(named, NULL, r);
    attention_names_add(&faults->names, r->name);
}

static void find_clones(const struct finder *f, struct claims *l, struct faults *faults)
{
    struct claims named = {0};

    if (l->count > 1)
        qsort(l->items, l->count, sizeof *l->items, compare_claims);
    for (unsigned i = 1; i < l->count; i++) {
        const struct claim *a = &l->items[i - 1], *b = &l->items[i];

        if (a->by == b->by || strcmp(a->id, b->id) != 0)
            continue;
        if (a->path != nullptr && b->path != nullptr &&
            (!path_uses_conflict(a->path->use, b->path->use) ||
             !groups_share_possible_owner(f->facts->cluster, a->by->group, b->by->group, nullptr)))
            continue;
        if (faults->text == NULL)
            describe_clones(f, a, b, faults);
        add_clone_once(a->by, &named, faults);
        add_clone_once(b->by, &named, faults);
    }
    free(named.items);
}

/* -------------------------------------------------------------- all of them */

static void add_warning(const struct finder *f, enum attention_kind kind,
                        const struct faults *faults)
{
    if (faults->names.count == 0)
        return;
    struct attention_item *item = attention_add(f, kind, NULL);

    item->names = faults->names;
    item->text = faults->names.count == faults->described
                     ? faults->text
                     : arena_printf(f->a, "%s (affected: %s)", faults->text,
                                    attention_format_names(f, &faults->names));
    item->advice = faults->advice;
}

void attention_check_guests(const struct finder *f)
{
    const struct cluster *c = f->facts->cluster;
    struct faults differing = {.described = 1}, invalid = {.described = 1}, cloned = {0};
    struct claims claims = {0};

    if (f->facts->guests == NULL ||
        (f->facts->guests->count == 0 && cluster_next_held_guest(c, nullptr) == nullptr))
        return;
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;) {
        for (unsigned i = 0; i < g->resource_count; i++) {
            const struct resource *r = g->resources[i];

            if (strcmp(r->type, GUEST_TYPE) != 0)
                continue;
            compare_copies(f, r, &differing);
            check_owners_copy(f, r, &invalid);
            collect_claims(f, r, &claims);
        }
    }
    find_clones(f, &claims, &cloned);
    free(claims.items);
    add_warning(f, ATTENTION_DEFINITION_INVALID, &invalid);
    add_warning(f, ATTENTION_DEFINITIONS_DIFFER, &differing);
    add_warning(f, ATTENTION_GUESTS_COLLIDE, &cloned);
}
