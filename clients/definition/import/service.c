/* Translates a primitive's agent, parameters and meta attributes. */
#include <sys/param.h>

#include "clients/definition/entry.h"
#include "clients/definition/import/private.h"
#include "groupmgr/state/resources/claim.h"
#include "resources/schema/given_ocf_agents.h"
#include "resources/schema/given_systemd.h"
#include "resources/schema/types.h"

enum { PARAMETERS_MAX = 100 };

static const struct report_rule meta_rules[] = {
    {"clone-max clone-node-max master-max master-node-max promoted-max promoted-node-max "
     "promotable "
     "globally-unique interleave ordered collocated",
     "*", FATE_NOT_NEEDED, "has no effect here"},
    {"notify", "*", FATE_CARRIED, "is on for each agent that has a notify action"},
    {"clone-min", "0 1", FATE_CARRIED, "is always 1"},
    {"clone-min", "*", FATE_DROPPED, "is always 1: dependents start when one copy runs"},
    {"is-managed", FALSE_WORDS, FATE_DROPPED,
     "is off, but Holdfast will manage what it starts. See `holdfast resource maintenance`"},
    {"is-managed", "*", FATE_CARRIED, "is on"},
    {"maintenance", "*", FATE_DROPPED,
     "is on, but Holdfast will manage what it starts. See `holdfast resource maintenance`"},
    {"allow-migrate", "*", FATE_DROPPED,
     "is only for a VirtualDomain. With other agents, a move is a stop and a start"},
    {"multiple-active", "stop_unexpected", FATE_CARRIED, "is Holdfast's default"},
    {"multiple-active", "*", FATE_CHANGED, "stops only the second instance, not the cluster's own"},
    {"requires", "*", FATE_CHANGED,
     "is the same for all resources: quorum, and fencing if FencingRequired is on"},
    {"remote-* container*", "*", FATE_DROPPED, "has no equivalent: Holdfast has no guest nodes"},
    {"description comment", "*", FATE_NOT_NEEDED, "is a comment"},
    {"*", "*", FATE_DROPPED, "is a meta attribute that the importer does not know"},
};

/* translate_ocf_agent_type() and translate_to_systemd_unit() return why the resource cannot be
 * imported, or NULL. */

static const char *translate_ocf_agent_type(struct import *im, struct service *s)
{
    const struct cib_resource *r = s->primitive;

    if (!is_plain_word(r->provider) || !is_plain_word(r->type))
        return TEXT(im, "ocf:%s:%s is not the name of an agent", r->provider, r->type);
    const char *type = TEXT(im, "ocf:%s:%s", r->provider, r->type);
    if (given_why_agent_unsupported(type) != NULL)
        return given_why_agent_unsupported(type);
    if (word_in(r->type, "drbd"))
        report_todo(im, "before you stop Pacemaker, give DRBD `fencing resource-and-stonith` and "
                        "Holdfast's fence-peer handler, or it cannot fail over "
                        "(docs/how-to/nfs-on-drbd.md)");
    table_set(im, &s->table, "type", type);
    return NULL;
}

static const char *translate_to_systemd_unit(struct import *im, struct service *s)
{
    const struct cib_resource *r = s->primitive;
    const char *unit = word_in(r->type, "/etc/init.d/*") ? strrchr(r->type, '/') + 1 : r->type;

    if (r->class[0] == '\0')
        return "it has no class, or its template is missing";
    if (!word_in(r->class, "systemd service lsb upstart"))
        return TEXT(im, "Holdfast cannot run the class %s", r->class);
    if (given_check_unit_name(unit, im->arena) != NULL)
        return TEXT(im, "%s is not the name of a systemd service or timer", unit);
    if (r->promotions.count > 0)
        return "only OCF agents can be promoted";
    if (!name_equal(r->class, "systemd"))
        report(im, r->xml, FATE_CHANGED, "%s:%s runs as the systemd unit of that name", r->class,
               unit);
    table_set(im, &s->table, "type", TEXT(im, "systemd:%s", unit));
    return NULL;
}

/* Use an init script's stop timeout as its TerminateBudget. Without a PID file, systemd does not
 * track the service's process, so only the script can stop it. */
static void set_lsb_terminate_budget(struct import *im, struct service *s)
{
    enum { PACEMAKER_STOP_MS = 20000 };
    uint32_t stop_ms = PACEMAKER_STOP_MS;

    if (!word_in(s->primitive->class, "lsb service"))
        return;
    interval_parse(value_text(&s->table, "StopTimeout"), &stop_ms);
    const char *budget = duration_text(im, stop_ms < BUDGET_MS_MAX ? stop_ms : BUDGET_MS_MAX);
    table_set(im, &s->table, "TerminateBudget", budget);
    report(im, s->primitive->xml, FATE_CHANGED,
           "an init script cannot be killed, so it gets TerminateBudget=%s, and a failover without "
           "fencing waits that long. Remove that if the service has a native unit",
           budget);
}

static const char *why_not_clonable(struct import *im, struct service *s,
                                    const struct list *parameters)
{
    struct property *items = arena_alloc(im->arena, parameters->count * sizeof *items);

    EACH(setting, p, *parameters)
        items[p_at] = (struct property){.name = (char *)p->name,
                                        .type = PROPERTY_SZ,
                                        .text = (char *)p->value,
                                        .text_len = strlen(p->value)};
    const char *why = why_resource_cannot_be_cloned(
        value_text(&s->table, "type"),
        &(struct property_list){.items = items, .count = parameters->count});
    return why != NULL ? TEXT(im, "it cannot have copies: %s", why) : NULL;
}

/* Return whether an agent's parameter cannot be a property, and must go into Environment. */
static bool parameter_needs_environment(const struct service *s, const struct setting *p)
{
    struct property_info info;

    return p->value[0] == '\0' || word_in(p->name, "trace_ra trace_file trace_dir CRM_meta_*") ||
           property_find("resource", type_find("ocf"), p->name, &info) ||
           (!entry_key_is_reserved(ENTRY_RESOURCE, p->name) &&
            (word_in(p->name, "type state needs possible parameters") ||
             tree_find(&s->table, p->name).type != VALUE_NIL));
}

static void translate_parameters(struct import *im, struct service *s,
                                 const struct list *parameters)
{
    struct value reserved = TREE_MAP, environment = TREE_ARRAY;

    EACH(setting, p, *parameters) {
        report_carried_over(im, p->xml);
        if (!is_plain_word(p->name) || p_at >= PARAMETERS_MAX)
            report(im, p->xml, FATE_DROPPED,
                   "its name is invalid, or the resource has over %d parameters", PARAMETERS_MAX);
        else if (word_in(p->name, "target-role is-managed"))
            report(im, p->xml, FATE_DROPPED, "%s belongs among the meta attributes", p->name);
        else if (parameter_needs_environment(s, p))
            add_unique(
                im, &environment,
                TEXT(im, "OCF_RESKEY_%s=%s", p->name, setting_value_or_mask(im, p, s->name)));
        else
            table_set(im, entry_key_is_reserved(ENTRY_RESOURCE, p->name) ? &reserved : &s->table,
                      p->name, setting_value_or_mask(im, p, s->name));
    }
    if (environment.len > 0)
        tree_put(im->arena, &s->table, "Environment", environment);
    if (reserved.len > 0)
        tree_put(im->arena, &s->table, "parameters", reserved);
}

/* Give IPaddr2 a TerminateBudget of 1 s: the default, its stop timeout, delays failovers by 20 s.
 * That is safe if Holdfast can remove the address itself: resources/types/ocf/last_resort.h. */
static void shorten_ip_terminate_budget(struct import *im, struct service *s)
{
    if (strcmp(value_text(&s->table, "type"), "ocf:heartbeat:IPaddr2") == 0 &&
        tree_find(&s->table, "network_namespace").type == VALUE_NIL)
        table_set(im, &s->table, "TerminateBudget", "1s");
}

/* Give pgsqlms 1 s to demote after lease expiry: each failover waits that long. More time would not
 * help: an isolated primary's shutdown waits for its standbys until it is killed. */
static void shorten_demote_budget(struct import *im, struct service *s, struct service *promotion)
{
    if (strcmp(value_text(&s->table, "type"), "ocf:heartbeat:pgsqlms") == 0)
        table_set(im, &promotion->table, "TerminateBudget", "1s");
}

enum { FAILED_STARTS_MAX = 10, HOUR_MS = 3600000 };
#define LONGEST_PERIOD "49d"
#define LONGEST_PERIOD_MS (49ULL * 24 * HOUR_MS)

static void set_restart_limit(struct import *im, struct service *s, int restarts,
                              uint64_t period_ms)
{
    if (tree_find(&s->table, "RestartThreshold").type == VALUE_NIL) /* on-fail comes first. */
        table_put(im, &s->table, "RestartThreshold", tree_number(restarts));
    if (restarts > 0)
        table_set(im, &s->table, "RestartPeriod",
                  period_ms < LONGEST_PERIOD_MS ? duration_text(im, (uint32_t)period_ms)
                                                : LONGEST_PERIOD);
}

static void report_failure_expiry(struct import *im, struct service *s, struct xml *e,
                                  bool counts_longer)
{
    if (counts_longer)
        report(im, e, FATE_CHANGED,
               "failures count for RestartPeriod, which begins with the first one and outlasts "
               "failed starts");
    if (s->group->copies == 0)
        report(im, e, FATE_CHANGED,
               "after one failover for each other node in FailoverPeriod, a failed resource is "
               "first retried on its node. No group moves back when failures expire");
}

/* Set a resource's restart policy. Its operations must have been translated before.
 * Translates migration-threshold, failure-timeout and start-failure-is-fatal.
 *
 * Pacemaker leaves a node after one failed start, but Holdfast counts failed starts as restarts. So
 * a start that always fails must use up RestartThreshold soon, and within one RestartPeriod.
 * Otherwise it would be repeated on that node for ever.
 *
 * FailoverThreshold keeps its default. Without a limit, a service that fails everywhere would move
 * from node to node without a pause, and any other limit also stops the moves of retries. */
static void recovery_translate(struct import *im, struct service *s)
{
    const struct list *meta = &s->primitive->meta;
    int failures = setting_score(im, meta, "migration-threshold", SCORE_INFINITY);
    uint32_t expiry_ms = setting_consume_ms(im, meta, "failure-timeout");
    bool is_fatal = setting_flag(im, &im->options, "start-failure-is-fatal", true);

    if (!setting_flag(im, meta, "critical", true) &&
        tree_find(&s->table, "RestartAction").type == VALUE_NIL)
        table_set(im, &s->table, "RestartAction", "restart");
    s->failures_max = MAX(failures, 0);
    s->failures_expire = expiry_ms > 0;
    failures = failures == 0 ? SCORE_INFINITY : MAX(failures, 1);
    if (is_fatal && failures > FAILED_STARTS_MAX) {
        set_restart_limit(im, s, 1, s->failed_start_ms);
        defaults_apply(im, OF_RESTARTED, meta, s, &s->table);
        if (failures < SCORE_INFINITY)
            report(im, setting_consume(im, meta, "migration-threshold")->xml, FATE_CHANGED,
                   "a failed start would be repeated too often. Instead, restarts have no limit, "
                   "but two failures within RestartPeriod cause a failover");
        return;
    }
    uint64_t period_ms = MAX((uint64_t)(failures - 1) * s->failed_start_ms, expiry_ms);

    set_restart_limit(im, s, failures - 1, expiry_ms > 0 ? period_ms : LONGEST_PERIOD_MS);
    if (expiry_ms == 0 || failures == SCORE_INFINITY)
        return;
    s->expiry_hours = expiry_ms / HOUR_MS + (expiry_ms % HOUR_MS != 0);
    report_failure_expiry(im, s, setting_consume(im, meta, "failure-timeout")->xml,
                          failures > 2 || period_ms > expiry_ms);
}

static void translate_multiple_active(struct import *im, struct service *s)
{
    const struct list *meta = &s->primitive->meta;
    const struct setting *given = setting_find(im, meta, "multiple-active");

    if (given == NULL || !word_in(given->value, "block"))
        return;
    table_set(im, &s->table, "UnmanagedAction", "warn");
    report(im, setting_consume(im, meta, "multiple-active")->xml, FATE_CHANGED,
           "becomes UnmanagedAction=warn. Holdfast goes on "
           "managing its own instance");
}

static void translate_meta(struct import *im, struct service *s)
{
    struct cib_resource *r = s->primitive;
    struct setting *role = setting_consume(im, &r->meta, "target-role");

    s->stickiness = setting_score(im, &r->meta, "resource-stickiness", r->clone != NULL);
    s->priority = setting_score(im, &r->meta, "priority", 0);
    s->is_stopped =
        setting_flag(im, &im->options, "stop-all-resources", false) ||
        (role != NULL &&
         word_in(role->value, s->copy != NULL ? "Stopped " UNPROMOTED_WORDS : "Stopped"));
    defaults_apply(im, OF_RESOURCE, &r->meta, s, &s->table);
    translate_multiple_active(im, s);
    recovery_translate(im, s);
}

static void apply_defaults(struct import *im, struct service *s, bool is_ocf)
{
    struct cib_resource *r = s->primitive;

    if (r->clone != NULL)
        defaults_apply(im, OF_CLONE, &r->clone->meta, s, NULL);
    else
        defaults_apply(im, OF_SINGLE, &r->meta, s, NULL);
    if (r->parent != NULL && word_in(r->parent->xml->name, "group"))
        defaults_apply(im, OF_GROUP, &r->parent->meta, s, NULL);
    if (r->promotions.count > 0)
        defaults_apply(im, OF_PROMOTABLE, &r->meta, s, NULL);
    if (is_ocf && r->clone != NULL)
        defaults_apply(im, OF_CLONED_AGENT, &r->meta, s, NULL);
    if (is_ocf)
        defaults_apply(im, OF_AGENT, NULL, s, &s->table);
}

static void record_live_migration(struct import *im, struct service *s)
{
    const struct list *meta = &s->primitive->meta;

    if (strcmp(value_text(&s->table, "type"), "ocf:heartbeat:VirtualDomain") == 0 &&
        s->primitive->clone == NULL && setting_flag(im, meta, "allow-migrate", false))
        s->migration = setting_find(im, meta, "allow-migrate")->xml;
}

void service_translate(struct import *im, struct service *s, struct service *promotion)
{
    struct cib_resource *r = s->primitive;
    struct list parameters = gather_nvpairs(im, r, "instance_attributes");
    bool is_ocf = name_equal(r->class, "ocf");

    replace_pingd_with_ping(im, r, &parameters);
    const char *obstacle =
        is_ocf ? translate_ocf_agent_type(im, s) : translate_to_systemd_unit(im, s);

    if (obstacle == NULL && r->clone != NULL)
        obstacle = why_not_clonable(im, s, &parameters);
    if (obstacle != NULL) {
        exclude_service_from_import(im, s, obstacle);
        return;
    }
    description_copy(im, r->xml, &s->table);
    EACH(setting, p, parameters)
        report(im, p->xml, FATE_NOT_NEEDED, "a unit takes no parameters");
    if (is_ocf) {
        translate_parameters(im, s, &parameters);
        dampening_read(im, r, &parameters);
    }
    shorten_ip_terminate_budget(im, s);
    record_live_migration(im, s);
    if (promotion != NULL) {
        table_set(im, &promotion->table, "type", "promotion");
        table_set(im, &promotion->table, "Of", s->name);
        shorten_demote_budget(im, s, promotion);
    }
    operations_translate(im, s, promotion);
    set_lsb_terminate_budget(im, s);
    translate_meta(im, s);
    if (promotion != NULL)
        translate_meta(im, promotion);
    apply_defaults(im, s, is_ocf);
    settings_report_unused(im, &r->meta, meta_rules);
    s->utilization = gather_nvpairs(im, r, "utilization");
}
