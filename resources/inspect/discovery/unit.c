/* Finds and describes a systemd unit. */
#include <pwd.h>

#include "base/array.h"
#include "base/text.h"
#include "resources/inspect/discovery/finders.h"
#include "resources/inspect/discovery/helper.h"
#include "resources/inspect/discovery/unit_data.h"
#include "resources/inspect/places.h"

static const char shown_properties[] =
    "--property=Id,LoadState,ActiveState,UnitFileState,ControlGroup,Type,RemainAfterExit,User,"
    "DynamicUser,PAMName,StandardInput,ExecStart,ExecStop,Environment,EnvironmentFiles,"
    "StateDirectory,CacheDirectory,LogsDirectory,ReadWritePaths,ConsistsOf,PartOf,TriggeredBy,"
    "WantedBy,RequiredBy,BoundBy,UpheldBy,Wants,Requires,BindsTo";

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

static void add_words(struct text_set *set, const char *shown, const char *key, struct arena *a)
{
    char *rest = arena_strdup(a, helper_field(shown, key, a));

    for (const char *word; (word = strsep(&rest, " ")) != NULL;)
        if (word[0] != '\0')
            text_set_add(set, word);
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

/* Get the running services for which a unit such as Debian's postgresql only stands. */
static struct text_set list_running_parts(const char *shown, struct arena *a)
{
    struct text_set parts = {0}, running = {0};

    if (field_is(shown, "Type", "oneshot", a) && field_is(shown, "ExecStop", "", a))
        add_words(&parts, shown, "ConsistsOf", a);
    for (unsigned i = 0; i < parts.count; i++) {
        const char *part = is_service(parts.items[i]) ? show_unit(parts.items[i], a) : NULL;

        if (is_active(part, a) && !field_is(part, "Type", "oneshot", a))
            text_set_add(&running, parts.items[i]);
    }
    return running;
}

struct sighted systemd_unit_find(const char *type, const char *name, struct arena *a)
{
    /* systemctl would take these characters for a pattern or a path. */
    if (strpbrk(name, "*?[/") != NULL)
        return (struct sighted){.outcome = SUBJECT_ABSENT};
    const char *shown = show_unit(name, a);

    if (shown == NULL)
        return (struct sighted){.outcome = SUBJECT_UNREACHABLE};
    if (field_is(shown, "LoadState", "not-found", a))
        return (struct sighted){.outcome = SUBJECT_ABSENT};
    struct text_set parts = list_running_parts(shown, a);

    if (parts.count == 1)
        return systemd_unit_find(type, parts.items[0], a);
    return (struct sighted){.outcome = is_active(shown, a) ? SUBJECT_RUNNING : SUBJECT_STOPPED,
                            .shown = shown};
}

/* The driver has the last word (resources/types/systemd/refusal.h), but it speaks only after the
 * service has been stopped for the hand-over. */
static void refuse_if_unmanageable(struct subject *s, const char *id, const char *shown)
{
    struct arena *a = s->a;
    struct text_set parts = list_running_parts(shown, a);

    if (strcmp(path_suffix(id), "timer") == 0)
        subject_refuse(s, "%s is a timer. Follow docs/how-to/run-a-job-once.md instead", id);
    else if (!is_service(id))
        subject_refuse(s, "%s is not a service. Name the service behind it", id);
    else if (!field_is(shown, "LoadState", "loaded", a))
        subject_refuse(s, "systemd cannot load %s, which is %s. See `systemctl status`", id,
                       helper_field(shown, "LoadState", a));
    else if (name_is_in_list(id, "holdfastd.service"))
        subject_refuse(s, "%s is Holdfast itself", id);
    else if (parts.count > 1)
        subject_refuse(s, "%s only stands for other units. Name one of these: %s", id,
                       text_set_join(&parts, a));
    else if (field_is(shown, "Type", "oneshot", a) &&
             (!field_is(shown, "RemainAfterExit", "yes", a) || field_is(shown, "ExecStop", "", a)))
        subject_refuse(s,
                       "%s has Type=oneshot, and nothing that Holdfast could stop. Name the "
                       "running service behind it, or give it RemainAfterExit=yes and an ExecStop",
                       id);
    else if (!field_is(shown, "PAMName", "", a))
        subject_refuse(s, "%s has PAMName=, which Holdfast cannot manage. Remove that setting", id);
    else if (name_is_in_list(helper_field(shown, "StandardInput", a),
                             "socket tty tty-force tty-fail"))
        subject_refuse(
            s, "%s has StandardInput=, which Holdfast cannot manage. Remove that setting", id);
}

/* Disabling any other unit would take more away than this service, such as a firewall's rules. */
static bool only_stands_for(const char *shown, const char *id, struct arena *a)
{
    return field_is(shown, "Type", "oneshot", a) && field_is(shown, "ExecStop", "", a) &&
           field_is(shown, "ConsistsOf", id, a) &&
           strstr(helper_field(shown, "ExecStart", a), "/true ; argv[]=") != NULL;
}

/* Holdfast starts only the service, and so only the sockets that the service pulls in. */
static void note_sockets(struct subject *s, const char *shown)
{
    static const char *const pulls[] = {"Wants", "Requires", "BindsTo"};
    struct text_set triggers = {0}, pulled = {0};

    add_words(&triggers, shown, "TriggeredBy", s->a);
    for (unsigned i = 0; i < COUNT(pulls); i++)
        add_words(&pulled, shown, pulls[i], s->a);
    for (unsigned i = 0; i < triggers.count; i++)
        if (strcmp(path_suffix(triggers.items[i]), "socket") == 0 &&
            !text_set_has(&pulled, triggers.items[i]))
            subject_gap(s,
                        "It is not known whether the service listens without %s, which the steps "
                        "disable. If it needs that socket, add Requires=%s to the service on "
                        "every node.",
                        triggers.items[i], triggers.items[i]);
}

/* Its sockets, timers and the unit that stands for it belong to the service. Other units that pull
 * it in are the administrator's decision. */
static void write_starters(struct subject *s, const char *id, const char *shown)
{
    static const char *const pulls[] = {"WantedBy", "RequiredBy", "BoundBy", "UpheldBy"};
    struct text_set own = {0}, wholes = {0}, others = {0};
    struct sink *out = &s->details.msgpack.sink;

    add_words(&own, shown, "TriggeredBy", s->a);
    add_words(&wholes, shown, "PartOf", s->a);
    for (unsigned i = 0; i < wholes.count; i++)
        if (only_stands_for(show_unit(wholes.items[i], s->a), id, s->a))
            text_set_add(&own, wholes.items[i]);
    for (unsigned i = 0; i < COUNT(pulls); i++)
        add_words(&others, shown, pulls[i], s->a);
    sink_kv_array_begin(out, "starters");
    for (unsigned i = 0; i < own.count; i++)
        sink_str(out, own.items[i]);
    sink_str(out, id);
    sink_end(out);
    for (unsigned i = 0; i < others.count; i++)
        if (is_service(others.items[i]) && !text_set_has(&own, others.items[i]) &&
            field_is(show_unit(others.items[i], s->a), "UnitFileState", "enabled", s->a))
            subject_note(s,
                         "%s would start this unit at boot, and Holdfast then refuses to start "
                         "it. Remove that dependency, or disable that unit on every node.",
                         others.items[i]);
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
        struct text_set words = {0};

        add_words(&words, shown, kinds[i].setting, s->a);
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

void systemd_unit_describe(struct subject *s, const struct sighted *found)
{
    const char *shown = found->shown, *id = helper_field(shown, "Id", s->a);
    struct sink *properties = &s->properties.msgpack.sink;

    refuse_if_unmanageable(s, id, shown);
    if (s->refusal != NULL)
        return;
    s->name = path_without_suffix(id, s->a);
    s->is_one_of_many = strchr(id, '@') != NULL;
    sink_kv_str(properties, "ServiceName", s->name);
    if (field_is(shown, "RemainAfterExit", "yes", s->a))
        sink_kv_str(properties, "TerminateBudget", STOP_COMMAND_BUDGET);
    write_starters(s, id, shown);
    note_sockets(s, shown);
    subject_list_processes(s, helper_field(shown, "ControlGroup", s->a));
    note_declared_command(s, shown);
    note_declared_directories(s, shown);
    processes_observe(s, unit_data_note_used);
    unit_data_search(s);
    if (field_is(shown, "DynamicUser", "yes", s->a))
        s->account_count = 0; /* systemd gives the files to whichever UID it has chosen. */
}
