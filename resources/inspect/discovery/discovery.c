/* The process `holdfast-monitor discover` of protocol.h. */
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/driver/standby_question.h"
#include "resources/inspect/discovery/contents.h"
#include "resources/inspect/discovery/finders.h"
#include "resources/inspect/discovery/health_check.h"
#include "resources/inspect/discovery/known_programs.h"
#include "resources/inspect/discovery/storage.h"
#include "resources/inspect/discovery/watch.h"
#include "resources/inspect/identity.h"
#include "resources/inspect/local_ports.h"
#include "resources/inspect/places.h"
#include "resources/os/process_setup.h"
#include "resources/schema/types.h"

enum { LAST_TRIAL_MS = DISCOVERY_MS - 8000 };
/* A distribution fixes the ids below the first of these, and people have those from the second. */
enum { ID_FIRST_ALLOCATED = 100, ID_FIRST_PERSON = 1000, ID_LAST_PERSON = 60000 };

static const struct finder {
    const char *type, *manager;
    struct sighted (*find)(const char *type, const char *name, struct arena *a);
    void (*describe)(struct subject *s, const struct sighted *found);
} finders[] = {
    {"systemd", "systemd", systemd_unit_find, systemd_unit_describe},
    {"docker", "Docker", container_find, container_describe},
    {"podman", "podman.socket", container_find, container_describe},
    {"vm", "libvirt", domain_find, domain_describe},
};

/* ------------------------------------------------------------ finding the service */

/* Take TYPE: off the front of `*name`, and return the finder of that type; else NULL. */
static const struct finder *take_type(const char **name)
{
    for (const struct finder *f = finders; f < finders + COUNT(finders); f++) {
        if (text_starts_with(*name, f->type) && (*name)[strlen(f->type)] == ':') {
            *name += strlen(f->type) + 1;
            return f;
        }
    }
    return NULL;
}

/* The search ends at the first service that runs, because a question may start the daemon that it
 * is put to. */
static void find_and_describe(struct subject *s, const char *name)
{
    const struct finder *only = take_type(&name), *chosen = NULL;
    struct sighted best = {.outcome = SUBJECT_UNREACHABLE};
    struct text_set silent = {0};

    for (const struct finder *f = finders; f < finders + COUNT(finders); f++) {
        if ((only != NULL && f != only) || best.outcome == SUBJECT_RUNNING || name[0] == '\0')
            continue;
        struct sighted found = f->find(f->type, name, s->a);

        if (found.outcome == SUBJECT_UNREACHABLE)
            text_set_add(&silent, f->manager);
        if (found.outcome > best.outcome) {
            best = found;
            chosen = f;
        }
    }
    if (chosen == NULL) {
        subject_refuse(s, "no unit, container or guest is named %s%s%s", name,
                       silent.count > 0 ? ". These are not installed, or do not answer: " : "",
                       text_set_join(&silent, s->a));
        return;
    }
    s->type = chosen->type;
    s->is_running = best.outcome == SUBJECT_RUNNING;
    if (chosen != finders && value_array_or_empty(s->question, "services")->len > 0)
        subject_refuse(s, "%s is no unit, and only units can be named together", name);
    chosen->describe(s, &best);
    if (s->refusal == NULL && !text_is_printable(s->name))
        subject_refuse(s, "the name %s is too long, or not printable", s->name);
}

/* A container's and a guest's directories are fixed by its volumes and disks. */
static void replace_data(struct subject *s, const struct value *directories)
{
    if (strcmp(s->type, "systemd") != 0)
        subject_refuse(s, "--directories is only for a unit");
    struct subject found = *s;

    s->data_count = s->doubtful.count = 0;
    VALUE_EACH (given, directories) {
        const char *path = given->type == VALUE_STR && given->str[0] == '/' ? given->str : "/";
        const struct found_path *f = path_lookup(s->lookup, path);

        if (f->kind != PATH_DIRECTORY || place_is_standard_directory(f->path))
            subject_refuse(s, "--directories needs the absolute paths of directories that exist, "
                              "and that belong to the service alone");
        else
            subject_add_data(s, (struct data_directory){.path = f->path,
                                                        .reason = "you have named it",
                                                        .is_shared = f->mount->is_shared});
    }
    for (unsigned i = 0; i < found.data_count; i++)
        if (!found.data[i].is_guess && !subject_data_contains(s, found.data[i].path))
            subject_note(s, "%s is not among the directories that you have named, although %s.",
                         found.data[i].path, found.data[i].reason);
}

/* --------------------------------------------------------------------- notes */

static const char *join_outside_data(struct subject *s, const struct text_set *paths)
{
    struct text_set outside = {0};

    for (unsigned i = 0; i < paths->count; i++)
        if (!subject_data_contains(s, paths->items[i]))
            text_set_add(&outside, paths->items[i]);
    return outside.count > 0 ? text_set_join(&outside, s->a) : NULL;
}

static void note_other_directories(struct subject *s)
{
    const char *disposable = join_outside_data(s, &s->disposable);
    const char *doubtful = join_outside_data(s, &s->doubtful);

    if (disposable != NULL)
        subject_note(s, "Logs, caches and runtime files stay on each node: %s.", disposable);
    if (doubtful != NULL)
        subject_gap(s,
                    "These directories are left out, because nothing shows that the service keeps "
                    "data there: %s. If it does, name all its directories with --directories.",
                    doubtful);
}

/* A floating IP is of no use to a service that does not listen on it. */
static void note_addresses(struct subject *s, const struct value *known)
{
    const char *setting = value_text_or(known, "listen", SIZE_MAX, "its configuration");
    const char *own = NULL;

    for (const struct noted_port *p = s->ports; p < s->ports + s->port_count; p++) {
        if (name_is_in_list(p->address, "0.0.0.0 ::"))
            return;
        if (!address_is_on_every_node(p->address) && strcmp(p->address, "::1") != 0 &&
            !text_starts_with(p->address, "fe80:"))
            own = p->address;
    }
    if (own != NULL)
        subject_gap(s,
                    "The service listens on single addresses, such as %s. It is not known whether "
                    "it will listen on a floating IP: check %s.",
                    own, setting);
    else if (s->port_count > 0)
        subject_note(s,
                     "The service listens only on the loopback address, so no client could reach "
                     "it at a floating IP. To allow that, change %s on every node.",
                     setting);
}

/* -------------------------------------------------------------------- answer */

static void write_ports(const struct subject *s, struct sink *out)
{
    sink_kv_array(out, "ports", s->port_count);
    for (const struct noted_port *p = s->ports; p < s->ports + s->port_count; p++) {
        sink_map(out, 3);
        sink_kv_str(out, "protocol", p->is_udp ? "udp" : "tcp");
        sink_kv_str(out, "address", p->address);
        sink_kv_uint(out, "port", p->port);
    }
}

static void write_data(const struct subject *s, struct sink *out)
{
    sink_kv_array(out, "data", s->data_count);
    for (const struct data_directory *d = s->data; d < s->data + s->data_count; d++) {
        sink_map(out, 5);
        sink_kv_str(out, "path", d->path);
        sink_kv_str(out, "reason", d->reason);
        sink_kv_str(out, "target", d->target);
        sink_kv_bool(out, "shared", d->is_shared);
        sink_kv_bool(out, "in_layer", d->is_in_layer);
    }
}

/* systemd gives the files of a DynamicUser to whichever high id it has chosen. */
static bool id_may_differ(unsigned id)
{
    return id >= ID_FIRST_ALLOCATED && id <= ID_LAST_PERSON;
}

static void write_account(struct sink *out, const char *name, const char *id_key, unsigned id,
                          const char *declaration)
{
    if (!id_may_differ(id) || !text_is_printable(declaration))
        return;
    sink_map(out, 3);
    sink_kv_str(out, "name", name);
    sink_kv_uint(out, id_key, id);
    sink_kv_str(out, "declaration", id < ID_FIRST_PERSON ? declaration : nullptr);
}

static void write_accounts(struct subject *s, struct sink *out)
{
    sink_kv_array_begin(out, "accounts");
    for (unsigned i = 0; i < s->owning_users.count; i++) {
        const struct passwd *user = getpwnam(s->owning_users.items[i]);

        if (user == nullptr)
            continue;
        const char *group = identity_group_name(user->pw_gid);

        text_set_add(&s->owning_groups, group);
        write_account(out, user->pw_name, "uid", user->pw_uid,
                      arena_printf(s->a, "u %s %u:%s - %s %s", user->pw_name, user->pw_uid, group,
                                   user->pw_dir, user->pw_shell));
    }
    sink_end(out);
    sink_kv_array_begin(out, "groups");
    for (unsigned i = 0; i < s->owning_groups.count; i++) {
        const struct group *group = getgrnam(s->owning_groups.items[i]);

        if (group != nullptr)
            write_account(out, group->gr_name, "gid", group->gr_gid,
                          arena_printf(s->a, "g %s %u", group->gr_name, group->gr_gid));
    }
    sink_end(out);
}

static void write_storage(const struct storage *storage, struct sink *out)
{
    sink_kv_map(out, "storage", 4);
    sink_kv_str(out, "kind", storage->kind);
    sink_kv_str(out, "filesystem", storage->filesystem);
    sink_kv_str(out, "mounted_at", storage->mounted_at);
    sink_kv_str(out, "used_as", storage->used_as);
}

static void write_check(struct subject *s, uint64_t end_ms, struct sink *out)
{
    struct health_check check = health_check_choose(s, end_ms);

    if (check.kind == NULL)
        return;
    sink_kv_map(out, "check", 4);
    sink_kv_str(out, "connects", check.connects);
    sink_kv_str(out, "kind", check.kind);
    sink_kv_str(out, "value", check.value);
    sink_kv_str(out, "asks", check.asks);
}

/* Write what a service has once for each of its units. */
static void write_unit(struct subject *s, bool has_checks, uint64_t end_ms, struct sink *out)
{
    const struct value *known = known_program_of(s), *details = message_to_value(&s->details, s->a);

    sink_kv_str(out, "name", s->name);
    sink_str(out, "properties");
    sink_value(out, message_to_value(&s->properties, s->a));
    for (uint32_t i = 0; i < details->len; i++) {
        sink_value(out, &details->pairs[i].key);
        sink_value(out, &details->pairs[i].value);
    }
    if (has_checks && s->is_running)
        write_check(s, end_ms, out);
    else if (has_checks)
        subject_gap(s, "The service does not run, so its ports, its open files and a health check "
                       "are not known. Start it, and repeat the command.");
    if (value_get(known, "advice") != NULL)
        subject_note(s, "%s", value_text(known, "advice"));
}

static void take_remarks_and_ports(struct subject *s, const struct subject *unit)
{
    for (unsigned i = 0; i < unit->notes.count; i++)
        subject_note(s, "%s: %s", unit->name, unit->notes.items[i]);
    for (unsigned i = 0; i < unit->gaps.count; i++)
        subject_gap(s, "%s: %s", unit->name, unit->gaps.items[i]);
    for (unsigned i = 0; i < unit->port_count && s->port_count < RECORD_PORTS_MAX; i++)
        s->ports[s->port_count++] = unit->ports[i];
}

/* The trials of each unit leave time for those of the rest. */
static uint64_t share_time(uint64_t end_ms, unsigned units_left)
{
    uint64_t now_ms = clock_boot_ms();

    return now_ms < end_ms ? now_ms + (end_ms - now_ms) / units_left : end_ms;
}

static void write_units(struct subject *s, uint64_t end_ms, struct sink *out)
{
    write_unit(s, strcmp(s->type, "vm") != 0, share_time(end_ms, s->unit_count), out);
    sink_kv_array_begin(out, "others");
    for (unsigned i = 1; i < s->unit_count; i++) {
        struct subject *unit = s->units[i];

        sink_map_begin(out);
        write_unit(unit, !unit->is_managed, share_time(end_ms, s->unit_count - i), out);
        sink_end(out);
        if (!unit->is_managed)
            take_remarks_and_ports(s, unit);
    }
    sink_end(out);
}

static void write_findings(struct subject *s, uint64_t end_ms, struct sink *out)
{
    sink_kv_str(out, "type", s->type);
    sink_kv_bool(out, "running", s->is_running);
    if (s->shown != nullptr)
        contents_survey(s);
    if (s->bears_host_name != nullptr) {
        sink_kv_str(out, "host_name", s->host_name);
        sink_kv_str(out, "bears_host_name", s->bears_host_name->path);
    }
    write_units(s, end_ms, out);
    note_addresses(s, known_program_of(s));
    note_other_directories(s);
    write_ports(s, out);
    write_data(s, out);
    write_accounts(s, out);
    text_set_write(&s->notes, "notes", out);
    text_set_write(&s->gaps, "gaps", out);
}

static void discover(struct subject *s, const struct value *input, struct sink *out)
{
    const char *dir = value_text(input, "dir"), *service = value_text(input, "service");
    bool wants_watch = value_number(input, "watch_ms") > 0;
    uint64_t end_ms = clock_boot_ms() + LAST_TRIAL_MS;
    struct storage storage = {0};

    if (!wants_watch)
        watch_finish(dir, service, s->a);
    bool is_watched = wants_watch && watch_await(dir, service, s->a);

    find_and_describe(s, service);
    if (s->refusal == NULL && value_get_array(input, "directories") != NULL)
        replace_data(s, value_get_array(input, "directories"));
    if (s->refusal == NULL && value_text(input, "storage")[0] != '\0')
        storage = storage_examine(s, value_text(input, "storage"), value_get(input, "devices"));
    if (is_watched && (s->refusal != NULL || s->shown == nullptr || !s->is_running))
        watch_finish(dir, service, s->a);
    else if (wants_watch && !is_watched)
        subject_gap(s, "The service could not be watched. Try again later.");
    else
        sink_kv_bool(out, "is_watched", is_watched);
    if (s->refusal != NULL) {
        sink_kv_str(out, "refusal", s->refusal);
        return;
    }
    if (storage.kind != NULL)
        write_storage(&storage, out);
    write_findings(s, end_ms, out);
}

int discovery_main(void)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct value *input = standby_read_check_input(&a);
    struct subject s = {
        .a = &a, .question = input, .mentions = {.a = &a}, .units = {&s}, .unit_count = 1};
    struct message answer;

    if (value_text(input, "dir")[0] == '\0')
        return 2;
    self_offer_to_oom_killer();
    signal(SIGPIPE, SIG_IGN);
    (void)mkdir(value_text(input, "dir"), 0700);
    if (value_is_true(input, "watch")) {
        watch_run(value_text(input, "dir"), value_text(input, "service"), &a);
        return 0;
    }
    s.lookup = path_lookup_new(value_text(input, "dir"));
    message_begin_map(&s.properties);
    message_begin_map(&s.details);
    discover(&s, input, message_begin_map(&answer));
    const struct bytes *encoded = message_bytes(&answer);

    (void)file_write_all(STDOUT_FILENO, encoded->data, encoded->len);
    message_release(&answer);
    for (unsigned i = 0; i == 0 || i < s.unit_count; i++) {
        message_release(&s.units[i]->properties);
        message_release(&s.units[i]->details);
        bytes_release(&s.units[i]->pids);
    }
    path_lookup_free(s.lookup);
    return 0;
}
