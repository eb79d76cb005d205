/* Finds and describes a systemd unit, and those that belong to it. */
#include "resources/inspect/discovery/unit.h"

#include <fnmatch.h>
#include <pwd.h>

#include "base/array.h"
#include "base/text.h"
#include "resources/inspect/discovery/finders.h"
#include "resources/inspect/discovery/helper.h"
#include "resources/inspect/discovery/known_programs.h"
#include "resources/inspect/discovery/ties.h"
#include "resources/inspect/discovery/unit_data.h"
#include "resources/inspect/discovery/watch.h"
#include "resources/inspect/places.h"
#include "resources/os/host_name.h"

static const char shown_properties[] =
    "--property=Id,LoadState,ActiveState,UnitFileState,ControlGroup,Type,RemainAfterExit,User,"
    "DynamicUser,PAMName,StandardInput,ExecStart,ExecStop,Environment,EnvironmentFiles,"
    "StateDirectory,CacheDirectory,LogsDirectory,ReadWritePaths,ConsistsOf,PartOf,TriggeredBy,"
    "WantedBy,RequiredBy,BoundBy,UpheldBy,Wants,Requires,BindsTo,After,Before,Names,SubState,"
    "InvocationID,FragmentPath,SourcePath,ExecStartEx,MainPID";

static const char packages_script[] = {
#embed "packages.sh" suffix(, 0)
};

/* The time for the ExecStop of a unit that systemd cannot stop by killing it. */
#define STOP_COMMAND_BUDGET "10s"

static const char *show_unit(const char *name, struct arena *a)
{
    int status;
    const char *shown = helper_run(
        (const char *[]){"systemctl", "show", shown_properties, "--", name, NULL}, a, &status);

    return status == 0 ? shown : NULL;
}

static bool field_is(const char *shown, const char *key, const char *value, struct arena *a)
{
    return shown != NULL && strcmp(helper_field(shown, key, a), value) == 0;
}

struct text_set unit_words(const char *shown, const char *keys, struct arena *a)
{
    struct text_set words = {};

    for (char *other_keys = arena_strdup(a, keys); other_keys != nullptr;) {
        char *rest = arena_strdup(a, helper_field(shown, strsep(&other_keys, " "), a));

        for (const char *word; (word = strsep(&rest, " ")) != nullptr;)
            if (word[0] != '\0')
                text_set_add(&words, word);
    }
    return words;
}

static const char *name_of(const char *shown, struct arena *a)
{
    return path_without_suffix(helper_field(shown, "Id", a), a);
}

static bool is_service(const char *unit)
{
    return strcmp(path_suffix(unit), "service") == 0;
}

static bool is_active(const char *shown, struct arena *a)
{
    return field_is(shown, "ActiveState", "active", a) ||
           field_is(shown, "ActiveState", "reloading", a);
}

/* A unit such as dbus serves the machine itself, and so runs on every node. */
static bool is_infrastructure(const char *shown, struct arena *a)
{
    VALUE_EACH (pattern, known_list("infrastructure", a))
        if (fnmatch(pattern->str, name_of(shown, a), 0) == 0)
            return true;
    return false;
}

static bool is_target(const char *shown, struct arena *a)
{
    return strcmp(path_suffix(helper_field(shown, "Id", a)), "target") == 0;
}

/* Get the `shown` of the running services for which a target, or a unit such as Debian's
 * postgresql, only stands. */
static struct text_set list_running_parts(const char *shown, struct arena *a)
{
    struct text_set parts = {}, running = {};

    if (is_target(shown, a))
        parts = unit_words(shown, "ConsistsOf Wants Requires", a);
    else if (field_is(shown, "Type", "oneshot", a) && field_is(shown, "ExecStop", "", a))
        parts = unit_words(shown, "ConsistsOf", a);
    for (unsigned i = 0; i < parts.count; i++) {
        const char *part = is_service(parts.items[i]) ? show_unit(parts.items[i], a) : NULL;

        if (is_active(part, a) && !field_is(part, "Type", "oneshot", a) &&
            !is_infrastructure(part, a))
            text_set_add(&running, part);
    }
    return running;
}

struct sighted systemd_unit_find(const char *, const char *name, struct arena *a)
{
    /* systemctl would take these characters for a pattern or a path. */
    if (strpbrk(name, "*?[/") != NULL)
        return (struct sighted){.outcome = SUBJECT_ABSENT};
    const char *shown = show_unit(name, a);

    if (shown == NULL)
        return (struct sighted){.outcome = SUBJECT_UNREACHABLE};
    if (field_is(shown, "LoadState", "not-found", a))
        return (struct sighted){.outcome = SUBJECT_ABSENT};
    bool runs = is_active(shown, a) || list_running_parts(shown, a).count > 0;

    return (struct sighted){.outcome = runs ? SUBJECT_RUNNING : SUBJECT_STOPPED, .shown = shown};
}

/* The driver has the last word (resources/types/systemd/refusal.h), but it speaks only after the
 * service has been stopped for the hand-over. */
static void refuse_if_unmanageable(struct subject *s)
{
    struct arena *a = s->a;
    const char *shown = s->shown, *id = helper_field(shown, "Id", a);

    if (strcmp(path_suffix(id), "timer") == 0)
        subject_refuse(s, "%s is a timer. Follow docs/how-to/run-a-job-once.md instead", id);
    else if (!is_service(id))
        subject_refuse(s, "%s is not a service. Name the service behind it", id);
    else if (!field_is(shown, "LoadState", "loaded", a))
        subject_refuse(s, "systemd cannot load %s, which is %s. See `systemctl status`", id,
                       helper_field(shown, "LoadState", a));
    else if (name_is_in_list(id, "holdfastd.service"))
        subject_refuse(s, "%s is Holdfast itself", id);
    else if (!text_is_printable(id))
        subject_refuse(s, "the name %s is too long, or not printable", id);
    else if (field_is(shown, "Type", "oneshot", a) &&
             (!field_is(shown, "RemainAfterExit", "yes", a) || field_is(shown, "ExecStop", "", a)))
        subject_refuse(s,
                       "%s has Type=oneshot, and nothing that Holdfast could stop. Name the "
                       "running service behind it, or give it RemainAfterExit=yes and an ExecStop",
                       id);
    else if (!field_is(shown, "PAMName", "", a) &&
             !text_starts_with(helper_field(shown, "PAMName", a), PAM_NAME_PREFIX))
        subject_refuse(s, "%s has PAMName=, which Holdfast cannot manage. Remove that setting", id);
    else if (name_is_in_list(helper_field(shown, "StandardInput", a),
                             "socket tty tty-force tty-fail"))
        subject_refuse(
            s, "%s has StandardInput=, which Holdfast cannot manage. Remove that setting", id);
}

static bool is_unit_of_service(const struct subject *s, const char *id)
{
    for (unsigned i = 0; i < s->unit_count; i++)
        if (field_is(s->units[i]->shown, "Id", id, s->a))
            return true;
    return false;
}

/* Disabling any other unit would take more away than this service, such as a firewall's rules. */
static bool only_stands_for(const char *shown, const struct subject *s)
{
    struct arena *a = s->a;

    if (shown == nullptr ||
        (is_target(shown, a) && !field_is(shown, "UnitFileState", "enabled", a)))
        return false;
    struct text_set parts = list_running_parts(shown, a);

    for (unsigned i = 0; i < parts.count; i++)
        if (!is_unit_of_service(s, helper_field(parts.items[i], "Id", a)))
            return false;
    return is_target(shown, a) ||
           (field_is(shown, "Type", "oneshot", a) && field_is(shown, "ExecStop", "", a) &&
            strstr(helper_field(shown, "ExecStart", a), "/true ; argv[]=") != NULL);
}

/* Holdfast starts only the service, and so only the sockets that the service pulls in. */
static void note_sockets(struct subject *unit)
{
    struct text_set triggers = unit_words(unit->shown, "TriggeredBy", unit->a);
    struct text_set pulled = unit_words(unit->shown, "Wants Requires BindsTo", unit->a);

    for (unsigned i = 0; i < triggers.count; i++)
        if (strcmp(path_suffix(triggers.items[i]), "socket") == 0 &&
            !text_set_has(&pulled, triggers.items[i]))
            subject_gap(unit,
                        "It is not known whether the service listens without %s, which the steps "
                        "disable. If it needs that socket, add Requires=%s to the service on "
                        "every node.",
                        triggers.items[i], triggers.items[i]);
}

/* Its sockets, timers and the unit that stands for it belong to the service. Other units that pull
 * it in are the administrator's decision. */
static void write_starters(struct subject *s, struct subject *unit)
{
    struct text_set own = unit_words(unit->shown, "TriggeredBy", s->a);
    struct text_set others =
        unit_words(unit->shown, "PartOf WantedBy RequiredBy BoundBy UpheldBy", s->a);
    struct text_set wholes = unit_words(unit->shown, "PartOf", s->a);

    for (unsigned i = 0; i < others.count; i++) {
        const char *id = others.items[i], *shown = show_unit(id, s->a);
        bool may_be_whole = text_set_has(&wholes, id) || text_set_has(&s->named, id);

        if (may_be_whole && only_stands_for(shown, s))
            text_set_add(&own, id);
        else if (is_service(id) && !is_unit_of_service(s, id) &&
                 field_is(shown, "UnitFileState", "enabled", s->a))
            subject_note(s,
                         "%s would start %s at boot, and Holdfast then refuses to start it. "
                         "Remove that dependency, or disable that unit on every node.",
                         id, unit->name);
    }
    text_set_add(&own, helper_field(unit->shown, "Id", s->a));
    text_set_write(&own, "starters", s->answer);
}

static void note_declared_directories(struct subject *s, const char *shown)
{
    static const struct {
        const char *setting, *parent;
    } kinds[] = {{"StateDirectory", "/var/lib/"},
                 {"CacheDirectory", "/var/cache/"},
                 {"LogsDirectory", "/var/log/"},
                 {"ReadWritePaths", ""}};

    for (unsigned i = 0; i < COUNT(kinds); i++) {
        struct text_set words = unit_words(shown, kinds[i].setting, s->a);

        for (unsigned w = 0; w < words.count; w++) {
            const char *word = words.items[w] + strspn(words.items[w], "-+");
            const char *path = arena_printf(s->a, "%s%s", kinds[i].parent, word);

            if (path[0] == '/')
                unit_data_note_declared(s, kinds[i].setting, path);
        }
    }
}

/* A server may overwrite its command line and its environment. */
static void note_declared_command(struct subject *s, const char *shown)
{
    static const char *const settings[] = {"ExecStart", "Environment", "EnvironmentFiles"};
    const struct passwd *user = getpwnam(helper_field(shown, "User", s->a));

    if (user != NULL)
        subject_add_account(s, user->pw_uid, user->pw_gid);
    for (unsigned i = 0; i < COUNT(settings); i++)
        mentions_add(&s->mentions, TEXT_COMMAND, "",
                     arena_strdup(s->a, helper_field(shown, settings[i], s->a)), true);
}

/* ------------------------------------------------------------- the node's units */

static const char *unit_file(const struct subject *unit)
{
    const char *init_script = helper_field(unit->shown, "SourcePath", unit->a);

    return init_script[0] != '\0' ? init_script
                                  : helper_field(unit->shown, "FragmentPath", unit->a);
}

/* Get the output of packages.sh. */
static const char *ask_package_manager(struct subject *s)
{
    const char *argv[5 + COUNT(s->units)] = {"/bin/sh", "-c", packages_script, "packages"};
    int status;

    for (unsigned i = 0; i < s->examined_count; i++)
        argv[4 + i] = arena_printf(s->a, "%s:%s", unit_file(s->units[i]),
                                   helper_field(s->units[i]->shown, "MainPID", s->a));
    const char *output = helper_run(argv, s->a, &status);

    if (status != 0)
        subject_gap(s, "The package manager has not answered, so the service's configuration and "
                       "data may be incomplete. Repeat the command.");
    return output;
}

/* Without a package, only the unit's name says where its files may be. */
static void note_package(struct subject *unit, const char *packages)
{
    static const char *const parents[] = {"/etc", "/var/lib", "/srv"};
    const char *package = helper_field(packages, unit_file(unit), unit->a);
    const char *prefix = arena_printf(unit->a, "%s:", unit_file(unit));

    unit->package = package[0] != '\0' ? package : nullptr;
    for (char *rest = arena_strdup(unit->a, packages), *line; (line = strsep(&rest, "\n"));)
        if (text_starts_with(line, prefix))
            text_set_add(&unit->packaged, line + strlen(prefix));
    for (unsigned i = 0; unit->package == nullptr && i < COUNT(parents); i++)
        text_set_add(&unit->packaged, arena_printf(unit->a, "%s/%s", parents[i], unit->name));
}

static void examine_units(struct subject *s)
{
    const char *packages = ask_package_manager(s);
    const struct local_socket *sockets = local_sockets_list(s->a);

    for (unsigned i = 0; i < s->examined_count; i++) {
        struct subject *unit = s->units[i];

        note_package(unit, packages);
        subject_list_processes(unit, helper_field(unit->shown, "ControlGroup", s->a));
        note_declared_command(unit, unit->shown);
        note_declared_directories(unit, unit->shown);
        processes_observe(unit, unit_data_note_used);
        processes_note_sockets(unit, sockets);
        watch_recall(s, unit);
        unit_data_search(unit);
    }
}

/* Return whether the question's `list` has a unit that the properties `keys` of `shown` name. */
static bool is_in_list(const struct subject *s, const char *list, const char *shown,
                       const char *keys)
{
    struct text_set names = unit_words(shown, keys, s->a);

    VALUE_EACH (name, value_get(s->question, list))
        if (name->type == VALUE_STR &&
            (text_set_has(&names, name->str) ||
             text_set_has(&names, arena_printf(s->a, "%s.service", name->str))))
            return true;
    return false;
}

/* The first unit is described in `s` itself. */
static struct subject *unit_new(struct subject *s, const char *shown)
{
    struct subject *unit = s->shown == nullptr ? s : arena_alloc(s->a, sizeof *unit);

    unit->a = unit->mentions.a = s->a;
    unit->lookup = s->lookup;
    unit->shown = shown;
    unit->name = name_of(shown, s->a);
    unit->is_running = is_active(shown, s->a);
    unit->is_one_of_many = strchr(unit->name, '@') != NULL;
    unit->is_managed = is_in_list(s, "managed", shown, "Names");
    unit->is_left_out = is_in_list(s, "without", shown, "Names PartOf");
    unit->is_infrastructure = is_infrastructure(shown, s->a);
    refuse_if_unmanageable(unit);
    return unit;
}

static void add_named_unit(struct subject *s, const char *shown)
{
    struct text_set parts = list_running_parts(shown, s->a);

    text_set_add(&s->named, helper_field(shown, "Id", s->a));
    if (parts.count == 0)
        text_set_add(&parts, shown);
    for (unsigned i = 0; i < parts.count; i++) {
        if (is_unit_of_service(s, helper_field(parts.items[i], "Id", s->a)) ||
            is_in_list(s, "without", parts.items[i], "Names"))
            continue;
        struct subject *unit = unit_new(s, parts.items[i]);

        if (unit->refusals.count > 0)
            subject_refuse(s, "%s", unit->refusals.items[0]);
        else if (s->unit_count == DISCOVERY_UNITS_MAX)
            subject_refuse(s, "a service can have at most %d units", DISCOVERY_UNITS_MAX);
        else
            s->units[s->unit_count++] = unit;
    }
}

static void add_named_units(struct subject *s, const struct sighted *first)
{
    s->unit_count = 0;
    add_named_unit(s, first->shown);
    VALUE_EACH (name, value_get(s->question, "services")) {
        const char *text = name->type == VALUE_STR ? name->str : "";
        struct sighted found = systemd_unit_find("systemd", text, s->a);

        if (found.shown != nullptr)
            add_named_unit(s, found.shown);
        else
            subject_refuse(s, "no unit is named %s", text);
    }
    if (s->unit_count == 0)
        subject_refuse(s, "--without leaves no unit");
}

/* A resolver is the machine's own, unless the user names it. */
static void add_bystander(struct subject *s, const char *shown)
{
    struct subject *unit = unit_new(s, shown);
    struct text_set later = unit_words(shown, "Before", s->a);

    if (unit->refusals.count > 0 || unit->is_infrastructure ||
        text_set_has(&later, "nss-lookup.target") ||
        is_unit_of_service(s, helper_field(shown, "Id", s->a)))
        return;
    if (s->examined_count < COUNT(s->units))
        s->units[s->examined_count++] = unit;
    else
        subject_gap(s,
                    "Only %u of the running units were examined. If the service needs a unit "
                    "that is missing here, name it too.",
                    s->examined_count);
}

static void add_bystanders(struct subject *s)
{
    s->examined_count = s->unit_count;
    for (const char *all = show_unit("*.service", s->a), *end; all != nullptr && *all != '\0';
         all = end + strspn(end, "\n")) {
        end = strstr(all, "\n\n");
        end = end != nullptr ? end : all + strlen(all);
        const char *shown = arena_strndup(s->a, all, (size_t)(end - all));

        if (field_is(shown, "SubState", "running", s->a))
            add_bystander(s, shown);
    }
}

static bool serves_only_this_node(const struct subject *unit)
{
    for (unsigned i = 0; i < unit->port_count; i++)
        if (!noted_port_is_loopback(&unit->ports[i]))
            return false;
    return unit->port_count > 0 || unit->listens_at.count > 0;
}

/* A client may connect to its database only for a request, and by a default that no file names. */
static void note_bystanders(struct subject *s)
{
    for (struct subject **unit = s->units + s->unit_count; unit < s->units + s->examined_count;
         unit++)
        if ((*unit)->data_count > 0 && serves_only_this_node(*unit) && !(*unit)->is_managed &&
            !(*unit)->is_left_out)
            subject_note(s,
                         "%s has data and serves only this node, but the service was not seen to "
                         "use it. If it does, name that unit too.",
                         (*unit)->name);
}

void systemd_unit_describe(struct subject *s, const struct sighted *found)
{
    add_named_units(s, found);
    if (s->refusals.count > 0)
        return;
    add_bystanders(s);
    examine_units(s);
    ties_join_units(s);
    unit_data_merge(s);
    note_bystanders(s);
}

void unit_write(struct subject *s, struct subject *unit)
{
    const char *flags = strstr(helper_field(unit->shown, "ExecStartEx", s->a), " ; flags=");

    sink_kv_map_begin(s->answer, "properties");
    sink_kv_str(s->answer, "ServiceName", unit->name);
    if (field_is(unit->shown, "RemainAfterExit", "yes", s->a))
        sink_kv_str(s->answer, "TerminateBudget", STOP_COMMAND_BUDGET);
    sink_end(s->answer);
    sink_kv_str(s->answer, "package", unit->package);
    sink_kv_str(s->answer, "tie", unit->tie);
    sink_kv_bool(s->answer, "refuses_host_name",
                 flags != nullptr && (strstr(flags, "privileged") != nullptr ||
                                      strstr(flags, "no-setuid") != nullptr));
    sink_kv_bool(s->answer, "managed", unit->is_managed);
    text_set_write(&unit->needs, "needs", s->answer);
    if (unit->is_managed)
        return;
    write_starters(s, unit);
    note_sockets(unit);
}
