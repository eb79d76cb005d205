/* Warns of nodes that could not take over a group: a standby check has found a prerequisite missing
 * (node/checks/standby.h), a file differs, or a start was refused. A node has one warning of each
 * kind. Also warns of groups that no other node may run, and of nodes whose clock or release has
 * drifted from the others. */
#include <string.h>

#include "base/format/duration.h"
#include "base/format/shell_quote.h"
#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/sets.h"
#include "node/checks/drift.h"
#include "node/checks/evidence.h"
#include "node/checks/files/survey_terms.h"
#include "node/status/warnings/attention_private.h"

bool node_is_failover_target(const struct node *n, const struct resource *r)
{
    return r != NULL && (r->group->owner != n->id || resource_is_spare_copy(r)) &&
           resource_is_desired(r) && resource_possible_on(r, n->id) && !resource_is_unused_on(r, n);
}

static bool is_running_copy_on(const struct node *n, const struct resource *r)
{
    return r != NULL && r->original != NULL && r->group->owner == n->id &&
           r->state == RESOURCE_ONLINE;
}

static bool is_about_files(const struct check_result *defect)
{
    return defect->check >= CHECK_FILES && defect->check <= CHECK_PORTS;
}

/* A failed group gets another warning, which has the missing prerequisite as its cause. Defects of
 * files are shown nevertheless, since a service that lacks a file merely exits. */
static bool defect_is_shown(const struct finder *f, const struct node *n,
                            const struct check_result *defect)
{
    const struct resource *r = cluster_resource(f->facts->cluster, defect->resource);

    if (is_about_files(defect))
        return node_is_failover_target(n, r);
    return is_running_copy_on(n, r) ||
           (node_is_failover_target(n, r) && r->group->state != GROUP_FAILED);
}

/* Return whether another check of the same resource has named the file of `defect`. */
static bool is_named_elsewhere(const struct finder *f, const struct node *n,
                               const struct check_results *all, const struct check_result *defect)
{
    const struct check_result *first = check_results_find(all, n->id, defect->resource);

    return result_spoils_takeover(defect->kind) && is_about_files(defect) &&
           !is_about_files(first) && defect_is_shown(f, n, first) &&
           check_result_is_named_in(defect, first->text);
}

/* Return whether the owner of `r` differs at `path` from the owner of another service. Copies from
 * both would undo each other, or pair one node's key with the other's certificate. */
static bool owners_disagree(const struct finder *f, const struct resource *r, const char *path)
{
    RESULTS_EACH (other, check_record_defects(f->facts->checks))
        if (other->node == r->group->owner && other->kind == RESULT_DIFFERS &&
            strcmp(other->path, path) == 0)
            return true;
    return false;
}

struct attention_defect *attention_add_finding(const struct finder *f, struct attention_defects *l,
                                               const struct resource *r, const struct node *n,
                                               const struct check_result *found)
{
    if (l->items == NULL) /* The last entry takes the defects that are only counted. */
        l->items = arena_alloc(f->a, (ATTENTION_DEFECTS_MAX + 1) * sizeof *l->items);
    struct attention_defect *d = &l->items[l->count];

    if (l->count < ATTENTION_DEFECTS_MAX)
        l->count++;
    else
        l->omitted++;
    *d = (struct attention_defect){
        .resource = r, .node = n->name, .text = arena_strdup(f->a, found->text)};
    if (found->remedy[0] != '\0')
        d->remedy = arena_strdup(f->a, found->remedy);
    l->omitted += found->omitted;
    if (found->path[0] == '\0')
        return d;
    if (found->kind == RESULT_DIFFERS && owners_disagree(f, r, found->path))
        d->remedy = "the owners differ, too, so give all nodes the files of one node";
    d->path = arena_strdup(f->a, found->path);
    d->setting_word = check_result_acceptance(found, f->a);
    d->accept = arena_printf(f->a, "holdfast resource set %s %s",
                             shell_operand(resource_definition(r)->name).text, d->setting_word);
    return d;
}

static enum attention_kind kind_of_defect(enum result_kind kind)
{
    if (result_spoils_takeover(kind))
        return ATTENTION_STANDBY_UNFIT;
    if (kind == RESULT_NO_IMAGE) /* A start may pull the image, so that is only a notice. */
        return ATTENTION_IMAGE_MISSING;
    return kind == RESULT_DIFFERS ? ATTENTION_STANDBY_DIFFERS : ATTENTION_FILES_DIFFER;
}

/* Give the remedy of `same` to the listed defect that names the same file. */
static void lend_remedy(const struct finder *f, struct attention_defects *l,
                        const struct check_result *same)
{
    struct attention_defect *d = l->count > 0 ? &l->items[l->count - 1] : nullptr;

    if (d != nullptr && d->resource->id == same->resource && d->remedy == nullptr &&
        same->remedy[0] != '\0')
        d->remedy = arena_strdup(f->a, same->remedy);
}

/* List the defects of `n` for a warning of that kind, beginning with the first defect of each
 * resource. Returns the one that heads the list; NULL if there is none. */
static const struct check_result *list_defects(const struct finder *f, const struct node *n,
                                               const struct check_results *all,
                                               enum attention_kind kind,
                                               struct attention_defects *defects)
{
    const struct check_result *head = nullptr;

    for (unsigned round = 0; round < 2; round++) {
        uint64_t previous = 0;

        RESULTS_EACH (defect, all) {
            if (defect->node != n->id || kind_of_defect(defect->kind) != kind ||
                !defect_is_shown(f, n, defect))
                continue;
            if (is_named_elsewhere(f, n, all, defect)) {
                lend_remedy(f, defects, defect);
                continue;
            }
            if ((defect->resource != previous) == (round == 0))
                attention_add_finding(
                    f, defects, cluster_resource(f->facts->cluster, defect->resource), n, defect);
            previous = defect->resource;
            head = head != nullptr ? head : defect;
        }
    }
    return head;
}

static const char *format_consequence(const struct finder *f, const struct node *n,
                                      const struct resource *r, enum result_kind kind)
{
    if (is_running_copy_on(n, r))
        return arena_printf(f->a, "node %s runs resource %s, but could not restart it", n->name,
                            r->name);
    return arena_printf(f->a, "node %s %s resource %s of group %s", n->name,
                        kind == RESULT_CANNOT_START ? "could not start"
                        : kind == RESULT_DIFFERS    ? "differs from the owner of"
                                                    : "is not ready to take over",
                        r->name, r->group->name);
}

/* A warning is meant to be fixed, so it offers other ways out only if no remedy is known. */
static const char *format_advice(const struct finder *f, const struct node *n,
                                 const struct attention_defect *d, enum result_kind kind)
{
    const char *advice =
        d->remedy != nullptr
            ? d->remedy
            : arena_printf(f->a, "%s on %s",
                           kind == RESULT_NO_IMAGE ? "pull or load the image" : "fix that",
                           n->name);

    if (kind != RESULT_DIFFERS && d->remedy != nullptr)
        return advice;
    if (is_running_copy_on(n, d->resource))
        return arena_printf(f->a, "%s, and leave the copy running", advice);
    if (kind != RESULT_DIFFERS)
        advice = arena_printf(f->a,
                              "%s; if the resource is not meant to run there, `holdfast resource "
                              "owners %s remove %s`",
                              advice, shell_operand(resource_definition(d->resource)->name).text,
                              shell_operand(n->name).text);
    return d->accept != nullptr ? arena_printf(f->a, "%s; to accept it, `%s`", advice, d->accept)
                                : advice;
}

/* The text has only the first defect. Clients give each further one a line. */
static void warn_of_defects(const struct finder *f, const struct node *n,
                            const struct check_results *all, enum attention_kind kind)
{
    struct attention_defects defects = {0};
    const struct check_result *head = list_defects(f, n, all, kind, &defects);

    if (head == nullptr)
        return;
    struct attention_item *item = attention_add_for_object(f, kind, n->id, n->name);
    struct attention_defect *first = &defects.items[0];

    first->is_in_text = true;
    item->defects = defects;
    item->text = arena_printf(f->a, "%s: %s", format_consequence(f, n, first->resource, head->kind),
                              first->text);
    item->advice = format_advice(f, n, first, head->kind);
}

static void warn_of_same_files(const struct finder *f, const struct node *n)
{
    struct attention_names faults = {0};
    const char *remedy = nullptr;

    RESULTS_EACH (found, check_record_defects(f->facts->checks)) {
        if (found->node != n->id || found->kind != RESULT_NOT_SAME ||
            cluster_resource(f->facts->cluster, found->resource) == NULL)
            continue;
        attention_names_add(&faults, arena_strdup(f->a, found->text));
        if (remedy == nullptr && found->remedy[0] != '\0')
            remedy = arena_strdup(f->a, found->remedy);
    }
    if (faults.count == 0)
        return;
    struct attention_item *item =
        attention_add_for_object(f, ATTENTION_FILES_DIFFER, n->id, n->name);

    item->text = arena_printf(f->a, "on node %s, %s", n->name, attention_format_names(f, &faults));
    item->advice = remedy;
}

/* Get the first resource whose possible owners exclude a node that could otherwise take over `g`;
 * NULL if some other node may run `g`, or the cluster has no other node that runs groups. */
static const struct resource *find_resource_that_pins(const struct cluster *c,
                                                      const struct group *g)
{
    const struct resource *found = NULL;

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        if (n->id == g->owner || n->witness)
            continue;
        if (group_is_allowed_on(g, n))
            return NULL;
        for (unsigned i = 0; found == NULL && i < g->resource_count; i++)
            if (!resource_possible_on(g->resources[i], n->id) &&
                !resource_is_alternative(g->resources[i]))
                found = g->resources[i];
    }
    return found;
}

/* A group that prefers just its only possible owner is meant to stay there. */
static bool group_has_no_standby(const struct finder *f, struct finding *found)
{
    const struct group *g = found->group;

    return g->set == NULL && g->state == GROUP_ONLINE &&
           !(g->preferred_count == 1 && g->preferred[0] == g->owner) &&
           find_resource_that_pins(f->facts->cluster, g) != NULL;
}

static void describe_groups_without_standby(const struct finder *f, const struct fold *fold,
                                            struct attention_item *item)
{
    const struct group *g = fold->oldest.group;
    const char *owner = cluster_node_name(f->facts->cluster, g->owner);
    const char *resource = find_resource_that_pins(f->facts->cluster, g)->name;

    item->text = arena_printf(
        f->a, "%s cannot fail over: the possible owners of %s resources allow no node but %s",
        format_warning_subject(f, fold), warning_covers_one_group(fold) ? "its" : "their", owner);
    item->advice = arena_printf(f->a,
                                "`holdfast resource owners %s add NODE`; if the group is meant to "
                                "stay there, `holdfast group set %s`",
                                shell_operand(resource).text,
                                shell_operand_with(g->name, "--preferred", owner).text);
}

const struct group_rule attention_no_standby_rule = {
    ATTENTION_NO_STANDBY, BY_OWNER, false, group_has_no_standby, describe_groups_without_standby};

static bool node_with_id_is_up(const struct finder *f, uint32_t id)
{
    const struct node *n = cluster_node(f->facts->cluster, id);

    return n != NULL && n->state != NODE_DOWN;
}

static void warn_of_guest_definitions(const struct finder *f, const struct node *n)
{
    const struct check_results *all = check_record_list(f->facts->checks, CHECK_DEFINITIONS);
    struct attention_item *item = NULL;

    for (unsigned i = 0; i < all->count; i++) {
        const struct resource *r = cluster_resource(f->facts->cluster, all->items[i].resource);

        if (all->items[i].node != n->id || r == NULL)
            continue;
        if (item == NULL) {
            item = attention_add_for_object(f, ATTENTION_DEFINITION_UNSYNCED, n->id, n->name);
            item->text = arena_printf(f->a, "on node %s, guest %s: %s", n->name, r->name,
                                      all->items[i].text);
        } else if (strstr(item->text, all->items[i].text) == nullptr && strlen(item->text) < 2000) {
            item->text =
                arena_printf(f->a, "%s. Guest %s: %s", item->text, r->name, all->items[i].text);
        }
        attention_names_add(&item->names, r->name);
    }
}

static void check_clocks(const struct finder *f)
{
    struct attention_item *item = NULL;

    RESULTS_EACH (fault, check_record_list(f->facts->checks, CHECK_CLOCK)) {
        uint32_t against = (uint32_t)fault->resource;

        if (!node_with_id_is_up(f, fault->node) || !node_with_id_is_up(f, against))
            continue;
        const char *name = cluster_node_name(f->facts->cluster, fault->node);

        if (item == NULL) {
            item = attention_add(f, ATTENTION_CLOCK_DIFFERS, NULL);
            item->text = arena_printf(f->a, "the clocks of %s and %s are %s apart", name,
                                      cluster_node_name(f->facts->cluster, against),
                                      text_duration(f->a, fault->value));
        }
        attention_names_add(&item->names, name);
    }
}

static void check_versions(const struct finder *f)
{
    const struct member_facts *all = f->facts->members, *newest = NULL;
    struct attention_names names = {0};

    for (unsigned i = 0; i < f->facts->member_count; i++)
        if (node_with_id_is_up(f, all[i].id) && all[i].version != NULL &&
            (newest == NULL || version_is_older(newest->version, all[i].version)))
            newest = &all[i];
    if (newest == NULL)
        return;
    for (unsigned i = 0; i < f->facts->member_count; i++)
        if (node_with_id_is_up(f, all[i].id) && all[i].version != NULL &&
            version_is_older(all[i].version, newest->version))
            attention_names_add(&names, all[i].name);
    if (names.count == 0)
        return;
    struct attention_item *item = attention_add(f, ATTENTION_VERSION_DIFFERS, NULL);
    item->names = names;
    item->text = arena_printf(f->a, "the release on %s is older than %s on %s",
                              attention_format_names(f, &names), newest->version, newest->name);
}

void attention_check_failover_targets(const struct finder *f)
{
    const struct cluster *c = f->facts->cluster;
    struct check_results lacks =
        evidence_add_refused_starts(check_record_defects(f->facts->checks), c);

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        if (n->state == NODE_DOWN)
            continue;
        warn_of_defects(f, n, &lacks, ATTENTION_STANDBY_UNFIT);
        warn_of_defects(f, n, &lacks, ATTENTION_IMAGE_MISSING);
        warn_of_same_files(f, n);
        warn_of_defects(f, n, &lacks, ATTENTION_STANDBY_DIFFERS);
        attention_check_guest_memory(f, n);
        warn_of_guest_definitions(f, n);
    }
    check_results_release(&lacks);
    attention_check_evidence(f);
    check_clocks(f);
    check_versions(f);
}
