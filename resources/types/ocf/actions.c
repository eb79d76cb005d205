#include "resources/types/ocf/actions.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/driver/program.h"
#include "resources/driver/secrets.h"
#include "resources/schema/describe.h"
#include "resources/schema/quote.h"
#include "resources/types/ocf/drbd_restart.h"
#include "resources/types/ocf/files.h"
#include "resources/types/ocf/roles.h"
#include "resources/types/ocf/tools.h"

#define REASON_PREFIX "ocf-exit-reason:"
#define META "OCF_RESKEY_CRM_meta_"
#define STATE_DIR "/run/resource-agents"

enum { FIXED_VARIABLES_MAX = 40 };

/* ----------------------------------------------------------------- environment */

struct variables {
    const char **all;
    size_t count;
};

static void add_env(struct variables *v, const char *assignment)
{
    v->all[v->count++] = assignment;
}

/* Get the value of OCF_RESOURCE_INSTANCE. Agents put it unquoted into paths and commands, so unsafe
 * characters are replaced, and the resource id then keeps the name unique. */
static const char *build_ocf_instance_name(struct driver *d)
{
    const char *given = d->copy.instance != NULL ? d->copy.instance : d->resource;
    char *name = arena_printf(&d->call, "%s", given);
    bool changed = false;

    for (char *c = name; *(c += strspn(c, PLAIN_CHARACTERS)) != '\0'; changed = true)
        *c = '_';
    return changed ? arena_printf(&d->call, "%.200s-%" PRIu64, name, d->id) : name;
}

/* Get the directory in which agents keep their state until the next reboot (HA_RSCTMP). Create it,
 * since it may be missing on a machine without Pacemaker. */
static const char *ensure_agent_state_dir(struct arena *a)
{
    const char *own = geteuid() != 0 ? make_run_dir("ocf-state", a) : NULL;

    if (own != NULL)
        return own;
    if (mkdir(STATE_DIR, 0755) == 0)
        chmod(STATE_DIR, 0755); /* Agents run parts of their work as other users. */
    return STATE_DIR;
}

static void add_standard_env(struct variables *v, const struct instance *in)
{
    struct arena *a = &in->d->call;
    const char *tools = in->tools != NULL ? in->tools : "/nonexistent", *path = getenv("PATH");

    add_env(v, arena_printf(a, "OCF_ROOT=%s", agent_root()));
    add_env(v, "OCF_RA_VERSION_MAJOR=1");
    add_env(v, "OCF_RA_VERSION_MINOR=1");
    add_env(v, arena_printf(a, "OCF_RESOURCE_INSTANCE=%s", build_ocf_instance_name(in->d)));
    add_env(v, arena_printf(a, "OCF_RESOURCE_PROVIDER=%s", in->agent.provider));
    add_env(v, arena_printf(a, "OCF_RESOURCE_TYPE=%s", in->agent.name));
    add_env(v, "OCF_EXIT_REASON_PREFIX=" REASON_PREFIX);
    add_env(v, "OCF_RESKEY_crm_feature_set=3.16.2"); /* As Pacemaker 2.1.5 sets it. */
    add_env(v, "HA_debug=0");
    add_env(v, "HA_logfacility=none");
    add_env(v, arena_printf(a, "HA_RSCTMP=%s", ensure_agent_state_dir(a)));
    add_env(v, arena_printf(a, "HA_SBIN_DIR=%s", tools));
    add_env(v,
            arena_printf(a, "PATH=%s:%s:/usr/sbin:/sbin", tools, path != NULL ? path : "/usr/bin"));
    /* Agents match the English output of programs, and most of them unset LC_ALL. */
    add_env(v, "LC_ALL=C");
    add_env(v, "LC_MESSAGES=C");
}

static void add_request_env(struct variables *v, const struct instance *in, const struct request *r)
{
    struct arena *a = &in->d->call;

    add_env(v, arena_printf(a, META "name=%s", r->name != NULL ? r->name : action_name(r->action)));
    add_env(v,
            arena_printf(a, META "timeout=%" PRIu32, r->agent_ms != 0 ? r->agent_ms : r->limit_ms));
    add_env(v,
            arena_printf(a, META "interval=%" PRIu32, r->recurring ? in->type.looks_alive_ms : 0));
    add_env(v, arena_printf(a, META "on_node=%s", in->d->node));
    if (r->level != 0)
        add_env(v, arena_printf(a, "OCF_CHECK_LEVEL=%" PRIu32, r->level));
    if (r->recurring && (in->role != ROLE_NONE || in->d->copy.promotable))
        add_env(v, resource_is_promoted(in) ? META "role=Promoted" : META "role=Unpromoted");
}

/* Present the resource as a one-instance promotable clone, in old and new variable names. */
static void add_clone_env(struct variables *v)
{
    static const char *const clone[] = {
        META "promotable=true",       META "clone=0",      META "clone_max=1",
        META "clone_node_max=1",      META "master_max=1", META "master_node_max=1",
        META "promoted_max=1",        META "notify=false", META "promoted_node_max=1",
        META "globally_unique=false",
    };

    for (unsigned i = 0; i < COUNT(clone); i++)
        add_env(v, clone[i]);
}

/* Get a clone instance's CRM_meta variables, as lines. A monitor action gets no notify lists. */
static char *format_clone_meta_lines(const struct instance *in, const struct request *r)
{
    const struct copy_terms *copy = &in->d->copy;
    const char *lists = r->lists != NULL ? r->lists : copy->lists;
    bool notifies = in->metadata.has[ACTION_NOTIFY];

    if (copy->instance == NULL)
        return arena_alloc(&in->d->call, 1);
    return arena_printf(&in->d->call, "%snotify=%s\n%s", copy->meta != NULL ? copy->meta : "",
                        notifies ? "true" : "false",
                        notifies && lists != NULL && r->action != ACTION_MONITOR ? lists : "");
}

/* Add OCF_RESKEY variables only for parameters that are set; the agent knows its defaults. */
static void add_parameter_env(struct variables *v, const struct instance *in)
{
    struct driver *d = in->d;

    for (uint32_t i = 0; i < d->properties->len; i++) {
        const struct value_pair *pair = &d->properties->pairs[i];
        const struct type_property *known = type_find_property(&in->type, pair->key.str);
        const char *name = known != NULL ? known->name : pair->key.str;
        const char *secret = driver_secret(d, name);

        if (type_find_property(d->type, name) != NULL)
            continue;
        if (secret != NULL) /* Agents accept even secrets only in the environment. */
            add_env(v, arena_printf(&d->call, "OCF_RESKEY_%s=%s", name, secret));
        else if (pair->value.type == VALUE_UINT)
            add_env(v, arena_printf(&d->call, "OCF_RESKEY_%s=%" PRIu64, name, pair->value.uint));
        else if (pair->value.type == VALUE_STR && pair->value.len > 0)
            add_env(v, arena_printf(&d->call, "OCF_RESKEY_%s=%s", name, pair->value.str));
    }
}

static const char *const *agent_env(const struct instance *in, const struct request *r)
{
    const char **own = driver_list_property(in->d, "Environment");
    size_t capacity = FIXED_VARIABLES_MAX + (size_t)in->d->properties->len;
    char *lines = format_clone_meta_lines(in, r);
    struct variables v = {0};

    for (const char *c = lines; *c != '\0'; c++)
        capacity += *c == '\n';
    for (const char **entry = own; *entry != NULL; entry++)
        capacity++;
    v.all = arena_alloc(&in->d->call, capacity * sizeof *v.all);
    add_standard_env(&v, in);
    add_request_env(&v, in, r);
    if (in->role != ROLE_NONE)
        add_clone_env(&v);
    for (const char *line = strsep(&lines, "\n"); lines != NULL; line = strsep(&lines, "\n"))
        add_env(&v, arena_printf(&in->d->call, META "%s", line));
    if (in->was_up_to_date) /* A value that the user has set follows, and so wins. */
        add_env(&v, DRBD_RESTART_SCORES);
    add_parameter_env(&v, in);
    for (const char **entry = own; *entry != NULL; entry++)
        add_env(&v, *entry);
    if (in->override != NULL)
        add_env(&v, in->override);
    return v.all;
}

const char *get_agent_parameter(const struct instance *in, const char *name)
{
    const char *prefix = arena_printf(&in->d->call, "OCF_RESKEY_%s=", name), *value = "";

    for (const char *const *entry = agent_env(in, &(struct request){0}); *entry != NULL; entry++)
        if (strncmp(*entry, prefix, strlen(prefix)) == 0)
            value = *entry + strlen(prefix);
    return value;
}

/* -------------------------------------------------------------- exit statuses */

struct meaning {
    int status;
    enum driver_outcome outcome;
    uint32_t code;
    const char *text;
};

static struct meaning interpret_exit_status(const struct program_result *r)
{
    static const struct meaning meanings[] = {
        {OCF_SUCCESS, DRIVER_FAILED, ERROR_RESOURCE_FAILED, "success"},
        {OCF_ERR_GENERIC, DRIVER_FAILED, ERROR_RESOURCE_FAILED, "error"},
        {OCF_ERR_ARGS, DRIVER_NOT_HERE, ERROR_INVALID_PARAMETER, "invalid parameter"},
        {OCF_ERR_UNIMPLEMENTED, DRIVER_NOT_HERE, ERROR_NOT_SUPPORTED, "not implemented"},
        {OCF_ERR_PERM, DRIVER_NOT_HERE, ERROR_ACCESS_DENIED, "not permitted"},
        {OCF_ERR_INSTALLED, DRIVER_NOT_HERE, ERROR_FILE_NOT_FOUND, "not installed"},
        {OCF_ERR_CONFIGURED, DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
         "not configured"},
        {OCF_NOT_RUNNING, DRIVER_FAILED, ERROR_RESOURCE_FAILED, "not running"},
        {OCF_RUNNING_PROMOTED, DRIVER_FAILED, ERROR_RESOURCE_FAILED, "promoted"},
        {OCF_FAILED_PROMOTED, DRIVER_FAILED, ERROR_RESOURCE_FAILED, "promoted and failed"},
        {OCF_DEGRADED, DRIVER_FAILED, ERROR_RESOURCE_FAILED, "degraded"},
        {OCF_DEGRADED_PROMOTED, DRIVER_FAILED, ERROR_RESOURCE_FAILED, "promoted and degraded"},
    };

    for (unsigned i = 0; i < COUNT(meanings); i++)
        if (meanings[i].status == r->status)
            return meanings[i];
    return (struct meaning){.outcome = DRIVER_FAILED,
                            .code = r->timed_out ? ERROR_RESOURCE_CALL_TIMED_OUT
                                                 : ERROR_RESOURCE_FAILED};
}

/* Get the best explanation in the agent's output as the end of a message: its exit reason, else the
 * refusal of one of Pacemaker's tools, else its last line. Only the refusal is Holdfast's own text:
 * agents copy their service's output into exit reasons. */
static const char *describe_exit_reason(const struct program_result *r, struct arena *a)
{
    const char *reason = program_last_line(r, REASON_PREFIX, a);
    const char *refusal = program_last_line(r, TOOLS_REFUSAL_PREFIX, a);

    if (reason[0] == '\0' && refusal[0] != '\0')
        return arena_printf(a, ": %s", refusal);
    return quote_as_suffix(reason[0] != '\0' ? reason : program_last_line(r, "", a), a);
}

static const char *timeout_property_for_action(const struct instance *in, enum action action)
{
    if (action == ACTION_DEMOTE && in->d->copy.promotable)
        return "DemoteTimeout";
    if (action == ACTION_NOTIFY)
        return "NotifyTimeout";
    if (action == ACTION_START || action == ACTION_PROMOTE)
        return "StartTimeout";
    return action == ACTION_STOP || action == ACTION_DEMOTE ? "StopTimeout" : "MonitorTimeout";
}

static const char *format_action_label(const struct instance *in, const struct request *r)
{
    const char *lists = r->lists != NULL ? r->lists : in->d->copy.lists;
    char type[8], operation[8];

    if (r->action != ACTION_NOTIFY || lists == NULL ||
        sscanf(lists, "notify_type=%7s notify_operation=%7s", type, operation) != 2)
        return action_name(r->action);
    return arena_printf(&in->d->call, "notify (%s %s)", type, operation);
}

struct action_result action_run(const struct instance *in, struct request request)
{
    struct arena *a = &in->d->call;
    const char *action = action_name(request.action), *summary;
    const struct program p = {
        .argv = (const char *const[]){in->agent.path, action, NULL},
        .environment = agent_env(in, &request),
        .host_name = driver_text(in->d, "HostName"),
        .limit_ms = request.limit_ms,
        .progress = arena_printf(a, "the agent's %s", format_action_label(in, &request)),
        .within_budget = request.within_budget ? in->d : NULL,
    };
    struct program_result r;
    struct meaning m;

    program_run(&p, &r);
    m = interpret_exit_status(&r);
    summary = arena_printf(a, "%s %s", p.progress, program_describe_result(&r, a));
    if (r.timed_out && !r.overtaken)
        summary = arena_printf(a, "%s (%" PRIu32 " ms; see %s)", summary, p.limit_ms,
                               timeout_property_for_action(in, request.action));
    else if (m.text != NULL)
        summary = arena_printf(a, "%s (%s)", summary, m.text);
    if (!request.recurring && (request.action != ACTION_MONITOR || !driver_in_maintenance()))
        driver_log("%s", summary);
    return (struct action_result){
        .status = r.status,
        .outcome = m.outcome,
        .code = m.code,
        .failed_to_exec = r.error != 0,
        .overtaken = r.overtaken,
        .text = arena_printf(a, "%s%s", summary, describe_exit_reason(&r, a)),
    };
}

int action_exec(const struct instance *in, const char *name, uint32_t time_ms)
{
    /* Send the agent's output to the log, not to the client: it may contain a secret. */
    dup2(STDERR_FILENO, STDOUT_FILENO);
    driver_log("running the agent's %s action for a control code", name);
    return program_exec(&(struct program){
        .argv = (const char *const[]){in->agent.path, name, NULL},
        .environment = agent_env(in, &(struct request){.name = name, .limit_ms = time_ms}),
        .host_name = driver_text(in->d, "HostName"),
    });
}
