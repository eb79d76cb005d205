#include "node/checks/unmanaged/unmanaged.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/text.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/sets.h"

bool resource_is_active(const struct resource *r)
{
    return r->state != RESOURCE_OFFLINE && r->state != RESOURCE_FAILED;
}

static bool is_guest(const struct resource *r)
{
    return strcmp(r->type, "Virtual Machine") == 0;
}

static bool is_postgresql(const struct resource *r)
{
    return strcmp(r->type, "PostgreSQL") == 0;
}

static bool may_run_on(const struct resource *r, const struct node *n)
{
    return group_is_allowed_on(r->group, n) && !resource_is_unused_on(r, n);
}

bool unmanaged_is_probed(const struct resource *r)
{
    return strcmp(r->type, "Generic Script") == 0 || text_starts_with(r->type, "ocf:");
}

bool unmanaged_is_sought_on(const struct resource *r, const struct node *n)
{
    if (r == NULL || n->state == NODE_DOWN || n->witness || group_is_set(r->group))
        return false;
    /* The copies of a set run side by side, so each node checks only its own. */
    if (r->group->owner == n->id ? resource_is_active(r) : r->group->set != NULL)
        return false;
    /* A guest is the same on any node. Other nodes than the possible owners may use the name of a
     * unit or a mount point for a service of their own. */
    if (is_guest(r))
        return true;
    return (strcmp(r->type, "Generic Service") == 0 || strcmp(r->type, "IP Address") == 0 ||
            strcmp(r->type, "File System") == 0 || is_postgresql(r) || unmanaged_is_probed(r)) &&
           may_run_on(r, n);
}

bool unmanaged_node_may_probe(const struct cluster *c, const struct node *n)
{
    bool has_other = false;

    for (const struct node *other = NULL; (other = cluster_next_node(c, other)) != NULL;) {
        if (other == n || other->witness)
            continue;
        if (other->life.boot == n->life.boot)
            return false;
        has_other = true;
    }
    return has_other;
}

bool unmanaged_can_be_taken_over(const struct resource *r, const struct node *n)
{
    return !is_postgresql(r) && may_run_on(r, n);
}

bool unmanaged_finding_is_outdated(const struct check_result *finding, const struct resource *r)
{
    return strtoull(finding->text, NULL, 10) != r->operation;
}

char *unmanaged_format_finding(uint64_t operation, uint32_t node, const char *note)
{
    return xasprintf("%" PRIu64 " %" PRIx32 "%s%s", operation, node, note != NULL ? " " : "",
                     note != NULL ? note : "");
}

const char *unmanaged_finding_note(const struct check_result *finding)
{
    const char *instance = strchr(finding->text, ' ');
    const char *note = instance != NULL ? strchr(instance + 1, ' ') : NULL;

    return note != NULL ? note + 1 : NULL;
}

static const char *instance_on(const struct check_results *findings, const struct resource *r,
                               const struct node *n)
{
    const struct check_result *found = check_results_find(findings, n->id, r->id);

    return found != NULL ? strchr(found->text, ' ') : NULL;
}

static void add_place(struct unmanaged_places *places, const struct check_results *findings,
                      const struct resource *r, const struct node *n)
{
    const char *instance = instance_on(findings, r, n);

    if (instance == NULL || !unmanaged_is_sought_on(r, n))
        return;
    for (unsigned i = 0; i < places->count; i++)
        if (strcmp(instance, instance_on(findings, r, places->nodes[i])) == 0)
            return;
    places->nodes[places->count++] = n;
}

void unmanaged_find_places(const struct cluster *c, const struct check_results *findings,
                           const struct resource *r, uint32_t preferred,
                           struct unmanaged_places *ret)
{
    ret->count = 0;
    if (cluster_node(c, preferred) != NULL)
        add_place(ret, findings, r, cluster_node(c, preferred));
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        add_place(ret, findings, r, n);
}
