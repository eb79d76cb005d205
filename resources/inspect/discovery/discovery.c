/* The process `holdfast-monitor discover` of protocol.h. */
#include <signal.h>
#include <sys/param.h>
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
#include "resources/inspect/discovery/unit.h"
#include "resources/inspect/discovery/watch.h"
#include "resources/inspect/local_ports.h"
#include "resources/inspect/places.h"
#include "resources/os/process_setup.h"
#include "resources/schema/types.h"

enum { LAST_TRIAL_MS = DISCOVERY_MS - 8000 };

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
    if (s->refusals.count == 0 && !text_is_printable(s->name))
        subject_refuse(s, "the name %s is too long, or not printable", s->name);
}

/* A container's and a guest's directories are fixed by its volumes and disks. */
static void replace_data(struct subject *s, const struct value *directories)
{
    if (strcmp(s->type, "systemd") != 0)
        subject_refuse(s, "--directories is only for a unit");
    struct subject found = *s;

    s->data_count = s->doubtful.count = s->homes.count = 0;
    VALUE_EACH (given, directories) {
        if (value_is_str(given, "none"))
            continue;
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

static struct text_set select_outside_data(const struct subject *s, const struct text_set *paths)
{
    struct text_set outside = {0};

    for (unsigned i = 0; i < paths->count; i++)
        if (!subject_data_contains(s, paths->items[i]))
            text_set_add(&outside, paths->items[i]);
    return outside;
}

static void report_other_directories(struct subject *s)
{
    struct text_set disposable = select_outside_data(s, &s->disposable);
    struct text_set doubtful = select_outside_data(s, &s->doubtful);
    struct text_set homes = select_outside_data(s, &s->homes);

    text_set_write(&homes, "homes", s->answer);
    if (disposable.count > 0)
        subject_note(s, "Logs, caches and runtime files stay on each node: %s.",
                     text_set_join(&disposable, s->a));
    if (doubtful.count > 0)
        subject_gap(s,
                    "These directories are left out, because nothing shows that the service keeps "
                    "data there: %s. If it does, name all its directories with --directories.",
                    text_set_join(&doubtful, s->a));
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
        sink_map(out, 2);
        sink_kv_str(out, "protocol", p->is_udp ? "udp" : "tcp");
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

/* Write what a service has once for each of its units. The trials of each leave time for the rest.
 */
static void write_part(struct subject *s, unsigned index, uint64_t end_ms)
{
    struct subject *part = s->units[index];
    const struct value *known = known_program_of(part);
    bool needs_check = !part->is_managed && strcmp(s->type, "vm") != 0;
    uint64_t now_ms = MIN(clock_boot_ms(), end_ms);

    sink_kv_str(s->answer, "name", part->name);
    if (part->shown != nullptr)
        unit_write(s, part);
    if (needs_check && part->is_running)
        health_check_write(part, now_ms + (end_ms - now_ms) / (s->unit_count - index), s->answer);
    else if (needs_check)
        subject_gap(part, "The service does not run, so its ports, its open files and a health "
                          "check are not known. Start it, and repeat the command.");
    if (value_get(known, "advice") != NULL)
        subject_note(part, "%s", value_text(known, "advice"));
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

static void write_findings(struct subject *s, uint64_t end_ms)
{
    sink_kv_str(s->answer, "type", s->type);
    sink_kv_bool(s->answer, "running", s->is_running);
    if (s->shown != nullptr)
        contents_survey(s);
    write_part(s, 0, end_ms);
    sink_kv_array_begin(s->answer, "others");
    for (unsigned i = 1; i < s->unit_count; i++) {
        sink_map_begin(s->answer);
        write_part(s, i, end_ms);
        sink_end(s->answer);
        if (!s->units[i]->is_managed)
            take_remarks_and_ports(s, s->units[i]);
    }
    sink_end(s->answer);
    note_addresses(s, known_program_of(s));
    report_other_directories(s);
    write_ports(s, s->answer);
    write_data(s, s->answer);
    text_set_write(&s->notes, "notes", s->answer);
    text_set_write(&s->gaps, "gaps", s->answer);
}

/* The watch begins before the trials of checks, so that it sees what the service does for them. */
static void discover(struct subject *s, const struct value *input)
{
    uint64_t end_ms = clock_boot_ms() + LAST_TRIAL_MS;

    watch_finish(s);
    find_and_describe(s, value_text(input, "service"));
    if (s->refusals.count == 0 && value_get_array(input, "directories") != NULL)
        replace_data(s, value_get_array(input, "directories"));
    if (s->refusals.count == 0 && value_text(input, "storage")[0] != '\0')
        storage_write(s, value_text(input, "storage"), value_get(input, "devices"));
    if (s->refusals.count > 0) {
        sink_kv_str(s->answer, "refusal", s->refusals.items[0]);
        return;
    }
    if (value_number(input, "watch_ms") > 0 && s->shown != nullptr && s->is_running) {
        if (watch_start(s))
            sink_kv_bool(s->answer, "is_watched", true);
        else
            subject_gap(s, "The service could not be watched. Try again later.");
    }
    write_findings(s, end_ms);
}

int discovery_main(void)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct value *input = standby_read_check_input(&a);
    struct subject s = {.a = &a,
                        .question = input,
                        .mentions = {.a = &a},
                        .units = {&s},
                        .unit_count = 1,
                        .examined_count = 1};
    struct message answer;

    if (value_text(input, "dir")[0] == '\0')
        return 2;
    self_offer_to_oom_killer();
    signal(SIGPIPE, SIG_IGN);
    (void)mkdir(value_text(input, "dir"), 0700);
    s.lookup = path_lookup_new(value_text(input, "dir"));
    s.answer = message_begin_map(&answer);
    discover(&s, input);
    const struct bytes *encoded = message_bytes(&answer);

    (void)file_write_all(STDOUT_FILENO, encoded->data, encoded->len);
    message_release(&answer);
    for (unsigned i = 0; i < s.examined_count; i++)
        bytes_release(&s.units[i]->pids);
    path_lookup_free(s.lookup);
    return 0;
}
