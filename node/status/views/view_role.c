#include "node/status/views/view_role.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/copy_report.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/resources/mirror.h"
#include "groupmgr/state/resources/sets.h"

static bool resource_is_promotable_instance(const struct resource *r)
{
    return r->original != NULL && resource_promotion(r) != NULL;
}

/* Get the text after "KEY=" in the replication status of `r`; "" if there is no such field. */
static const char *find_replication_status_field(const struct cluster *c, const struct resource *r,
                                                 const char *key)
{
    char name[sizeof COPY_REPORT_PREFIX + NAME_BYTES_MAX];

    if (!resource_is_promotable_instance(r) || r->state != RESOURCE_ONLINE)
        return "";
    snprintf(name, sizeof name, COPY_REPORT_PREFIX "%s", r->original->name);
    const char *report = cluster_attribute(c, r->group->owner, name);
    for (const char *at = report; at != NULL && (at = strstr(at, key)) != NULL; at++)
        if ((at == report || at[-1] == ' ') && at[strlen(key)] == '=')
            return at + strlen(key) + 1;
    return "";
}

int64_t get_replication_status_number(const struct cluster *c, const struct resource *r,
                                      const char *key)
{
    int64_t number = instance_has_replication_status(c, r)
                         ? strtoll(find_replication_status_field(c, r, key), NULL, 10)
                         : 0;

    return number > 0 ? number : 0;
}

bool instance_has_replication_status(const struct cluster *c, const struct resource *r)
{
    return find_replication_status_field(c, r, "role")[0] != '\0';
}

static const char *get_reported_word(const struct cluster *c, const struct resource *r,
                                     const char *key, struct arena *a)
{
    const char *field = find_replication_status_field(c, r, key);

    return arena_strndup(a, field, strcspn(field, " "));
}

static bool mirror_state_is_among(const struct cluster *c, const struct resource *r,
                                  const char *states)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};

    return name_is_in_list(get_reported_word(c, r, "state", &a), states);
}

/* The first promotion copies the data to both disks at once. */
bool mirror_copy_lacks_sync(const struct cluster *c, const struct resource *r)
{
    return resource_is_mirror(r) && !mirror_state_is_among(c, r, "in-sync copying");
}

static const char *describe_mirror_copy(const struct cluster *c, const struct resource *r,
                                        struct arena *a)
{
    char *state = arena_strdup(a, get_reported_word(c, r, "state", a));

    for (char *dash = state; (dash = strchr(dash, '-')) != nullptr;)
        *dash = ' ';
    const char *text = arena_printf(a, "%s, %s", get_reported_word(c, r, "role", a), state);

    if (find_replication_status_field(c, r, "progress")[0] != '\0')
        text = arena_printf(a, "%s %" PRId64 "%%", text,
                            get_replication_status_number(c, r, "progress"));
    return standby_can_be_promoted(r) ? arena_printf(a, "%s, can take over", text) : text;
}

/* Get the running copy that would lose the least in a forced promotion; null if none needs one. */
static const struct resource *find_copy_to_force(const struct cluster *c,
                                                 const struct resource *mirror)
{
    const struct resource *best = nullptr;

    for (unsigned i = 0; i < mirror->group->member_count; i++) {
        const struct resource *copy = clone_instance_in_member(mirror, mirror->group->members[i]);

        if (mirror_state_is_among(c, copy, "in-sync copying syncing alone"))
            return nullptr;
        if (mirror_state_is_among(c, copy,
                                  best == nullptr ? "waiting outdated diverged" : "waiting"))
            best = copy;
    }
    return best;
}

const char *explain_wait_for_mirror(const struct cluster *c, const struct group *g, struct arena *a)
{
    for (unsigned i = 0; i < g->resource_count && g->persistent_online; i++) {
        const struct resource *mirror = resource_promoted_by(g->resources[i]);
        const struct resource *copy =
            resource_is_mirror(mirror) ? find_copy_to_force(c, mirror) : nullptr;

        if (copy == nullptr)
            continue;
        const char *node = cluster_node_name(c, copy->group->owner);
        const char *consent = arena_printf(a, CONSENT_PREFIX "%s=yes", mirror->name);

        return arena_printf(
            a,
            "%s waits for the other copy of %s, since the one on %s may lack writes. "
            "If they are permanently lost, run `holdfast attribute set %s`",
            g->name, mirror->name, node, shell_operand_with(consent, "--node", node).text);
    }
    return nullptr;
}

const char *replication_text(const struct cluster *c, const struct resource *r, struct arena *a)
{
    const char *readiness = standby_can_be_promoted(r) ? "can take over" : "cannot take over";
    const char *role = get_reported_word(c, r, "role", a), *text = role;
    int64_t timeline = get_replication_status_number(c, r, "timeline");
    int64_t lag = get_replication_status_number(c, r, "lag_bytes"), mib = lag >> 20;

    if (role[0] != '\0' && r->obstacle != nullptr) /* The report is older than the kill. */
        return "cannot be stopped";
    if (role[0] == '\0')
        return copy_is_standby(r) ? readiness : NULL;
    if (resource_is_mirror(r))
        return describe_mirror_copy(c, r, a);
    if (strcmp(role, "cloning") == 0)
        text = arena_printf(a, "cloning %" PRId64 "%%",
                            get_replication_status_number(c, r, "progress"));
    if (timeline != 0)
        text = arena_printf(a, "%s, timeline %" PRId64, text, timeline);
    if (lag != 0 || strcmp(role, "standby") == 0)
        text = arena_printf(a, "%s, lag %" PRId64 " %s", text, mib ? mib : lag, mib ? "MiB" : "B");
    text = arena_printf(a, "%s%s%s%s", text,
                        get_replication_status_number(c, r, "distant") ? ", asynchronous" : "",
                        get_replication_status_number(c, r, "synchronous") ? ", synchronous" : "",
                        get_replication_status_number(c, r, "waiting") ? ", commits wait" : "");
    if (copy_is_standby(r))
        text = arena_printf(a, "%s, %s", text, readiness);
    if (get_replication_status_number(c, r, "restart") == 0)
        return text;
    return arena_printf(a, "%s; restart pending: `holdfast resource restart --rolling %s`", text,
                        shell_operand(r->original->name).text);
}

bool copy_is_standby(const struct resource *r)
{
    return resource_is_promotable_instance(r) && r->state == RESOURCE_ONLINE &&
           !instance_is_promoted(r);
}

bool standby_can_be_promoted(const struct resource *r)
{
    int64_t score;

    return copy_is_standby(r) && !node_data_is_outdated(r->original, r->group->owner) &&
           promotion_score(r->original, r->group->owner, &score) && score >= 0 &&
           !mirror_copy_lacks_sync(resource_cluster(r), r);
}

unsigned count_other_promotable_instances(const struct resource *copy)
{
    const struct group *set = copy->group->set;
    unsigned count = 0;

    for (unsigned i = 0; i < set->member_count; i++) {
        const struct resource *other = clone_instance_in_member(copy->original, set->members[i]);

        count += other != copy && (instance_is_promoted(other) || standby_can_be_promoted(other));
    }
    return count;
}

const struct resource *find_primary_with_waiting_commits(const struct cluster *c,
                                                         const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *copy = promotion_target_instance(g->resources[i]);

        if (copy != NULL && instance_is_promoted(copy) &&
            get_replication_status_number(c, copy, "waiting"))
            return copy;
    }
    return NULL;
}

static const char *get_promotion_role_name(const struct resource *copy)
{
    if (copy->state == RESOURCE_OFFLINE || copy->state == RESOURCE_FAILED)
        return "stopped";
    return instance_is_promoted(copy) ? "promoted" : "unpromoted";
}

/* A copy that has failed could not withdraw its last score. */
static const char *format_promotion_score(const struct resource *copy, struct arena *a)
{
    int64_t score;

    if (node_data_is_outdated(copy->original, copy->group->owner))
        return "outdated";
    return copy->state != RESOURCE_FAILED &&
                   promotion_score(copy->original, copy->group->owner, &score)
               ? arena_printf(a, "%" PRId64, score)
               : "none";
}

static const char *format_all_promotion_scores(const struct cluster *c,
                                               const struct resource *original, struct arena *a)
{
    const char *text = arena_printf(a, "scores (" SCORE_PREFIX "%s):", original->name);

    for (unsigned i = 0; i < original->group->member_count; i++) {
        const struct group *member = original->group->members[i];

        text = arena_printf(
            a, "%s%s %s %s%s", text, i > 0 ? "," : "", cluster_node(c, member->owner)->name,
            format_promotion_score(clone_instance_in_member(original, member), a),
            instance_is_promoted(clone_instance_in_member(original, member)) ? " (promoted)" : "");
    }
    return text;
}

static const char *describe_awaited_clone_action(const struct resource *r, struct arena *a)
{
    const struct resource *awaited = resource_blocking_clone_step(r);
    struct copy_step step = current_clone_action(r);

    if (awaited == NULL)
        return "waits until the promoted copy is demoted";
    if (step.phase == STEP_ACTION)
        return arena_printf(a, "waits for the %s action of %s", notification_list_name(step.action),
                            awaited->name);
    return arena_printf(a, "waits for %s to handle the notification `%s %s`", awaited->name,
                        step_phase_name(step.phase), notification_list_name(step.action));
}

static const char *describe_promotion_role(const struct cluster *c, const struct resource *r,
                                           struct arena *a)
{
    if (resource_awaits_clone_step(r))
        return describe_awaited_clone_action(r, a);
    const char *more = replication_text(c, r, a);
    if (resource_is_promotable_instance(r))
        return arena_printf(a, "%s, score %s%s%s", get_promotion_role_name(r),
                            format_promotion_score(r, a), more != NULL ? "; " : "",
                            more != NULL ? more : "");
    return format_all_promotion_scores(
        c, resource_promoted_by(r) != NULL ? resource_promoted_by(r) : r, a);
}

static void write_instance_role_fields(const struct cluster *c, const struct resource *r,
                                       struct sink *s)
{
    static const char *const keys[] = {"timeline",    "lag_bytes", "progress",
                                       "synchronous", "waiting",   "restart"};
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_kv_str(s, "role", get_promotion_role_name(r));
    sink_kv_str(s, "score", format_promotion_score(r, &a));
    sink_kv_bool(s, "can_take_over", standby_can_be_promoted(r));
    sink_kv_bool(s, "replicates", standby_replicates(c, r));
    sink_kv_str(s, "replication_text",
                r->state == RESOURCE_FAILED ? "failed" : replication_text(c, r, &a));
    sink_kv_map_begin(s, "replication");
    if (instance_has_replication_status(c, r)) {
        sink_kv_str(s, "role", get_reported_word(c, r, "role", &a));
        if (resource_is_mirror(r))
            sink_kv_str(s, "state", get_reported_word(c, r, "state", &a));
        for (unsigned i = 0; i < COUNT(keys); i++)
            sink_kv_int(s, keys[i], get_replication_status_number(c, r, keys[i]));
    }
    sink_end(s);
}

void view_roles(const struct view *v, const struct group *set, struct sink *s)
{
    sink_kv_array_begin(s, "roles");
    for (unsigned i = 0; i < set->resource_count; i++)
        for (unsigned k = 0; resource_promotion(set->resources[i]) && k < set->member_count; k++) {
            sink_map_begin(s);
            sink_kv_str(s, "name", set->members[k]->resources[i]->name);
            write_instance_role_fields(v->cluster, set->members[k]->resources[i], s);
            sink_end(s);
        }
    sink_end(s);
}

void view_role(const struct view *v, const struct resource *r, struct sink *s)
{
    const struct resource *original = resource_promotion(r) != NULL ? r : resource_promoted_by(r);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (resource_is_promotable_instance(r))
        write_instance_role_fields(v->cluster, r, s);
    else if (original != NULL)
        view_roles(v, original->group, s);
    if (original != NULL || resource_awaits_clone_step(r))
        sink_kv_str(s, "role_text", describe_promotion_role(v->cluster, r, &a));
}

bool standby_is_distant(const struct cluster *c, const struct resource *r)
{
    return get_replication_status_number(c, r, "distant") != 0 &&
           text_starts_with(find_replication_status_field(c, r, "role"), "standby");
}

/* A distant copy gets no score. And ocf:heartbeat:pgsql scores only its synchronous standby. It
 * reports the others in the attribute RESOURCE-status, which each start resets. */
bool standby_replicates(const struct cluster *c, const struct resource *r)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *status =
        cluster_attribute(c, r->group->owner, arena_printf(&a, "%s-status", r->original->name));

    return standby_can_be_promoted(r) || standby_is_distant(c, r) ||
           (status != NULL &&
            (strcmp(status, "HS:potential") == 0 || strcmp(status, "HS:async") == 0));
}
