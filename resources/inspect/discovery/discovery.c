/* The process `holdfast-monitor discover` of protocol.h. */
#include <pwd.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/driver/standby_question.h"
#include "resources/inspect/discovery/finders.h"
#include "resources/inspect/discovery/health_check.h"
#include "resources/inspect/discovery/known_programs.h"
#include "resources/inspect/discovery/storage.h"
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

static void write_texts(struct sink *out, const char *key, const struct text_set *set)
{
    sink_kv_array(out, key, set->count);
    for (unsigned i = 0; i < set->count; i++)
        sink_str(out, set->items[i]);
}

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
    sink_kv_array_begin(out, "accounts");
    for (unsigned i = 0; i < s->account_count; i++) {
        const struct passwd *user = getpwuid(s->accounts[i].uid);

        if (user == NULL || !text_is_printable(user->pw_name))
            continue;
        sink_map(out, 2);
        sink_kv_str(out, "name", user->pw_name);
        sink_kv_uint(out, "uid", user->pw_uid);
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
    sink_kv_map(out, "check", 3);
    sink_kv_str(out, "kind", check.kind);
    sink_kv_str(out, "value", check.value);
    sink_kv_str(out, "asks", check.asks);
}

static void write_findings(struct subject *s, uint64_t end_ms, struct sink *out)
{
    const struct value *known = known_program_of(s), *details = message_to_value(&s->details, s->a);
    bool is_guest = strcmp(s->type, "vm") == 0;

    sink_kv_str(out, "type", s->type);
    sink_kv_str(out, "name", s->name);
    sink_kv_bool(out, "running", s->is_running);
    sink_str(out, "properties");
    sink_value(out, message_to_value(&s->properties, s->a));
    for (uint32_t i = 0; i < details->len; i++) {
        sink_value(out, &details->pairs[i].key);
        sink_value(out, &details->pairs[i].value);
    }
    if (!is_guest && s->is_running)
        write_check(s, end_ms, out);
    else if (!is_guest)
        subject_gap(s, "The service does not run, so its ports, its open files and a health check "
                       "are not known. Start it, and repeat the command.");
    note_addresses(s, known);
    note_other_directories(s);
    if (value_get(known, "advice") != NULL)
        subject_note(s, "%s", value_text(known, "advice"));
    write_ports(s, out);
    write_data(s, out);
    write_texts(out, "notes", &s->notes);
    write_texts(out, "gaps", &s->gaps);
}

static void discover(struct subject *s, const struct value *input, struct sink *out)
{
    uint64_t end_ms = clock_boot_ms() + LAST_TRIAL_MS;
    struct storage storage = {0};

    find_and_describe(s, value_text(input, "service"));
    if (s->refusal == NULL && value_get_array(input, "directories") != NULL)
        replace_data(s, value_get_array(input, "directories"));
    if (s->refusal == NULL && value_text(input, "storage")[0] != '\0')
        storage = storage_examine(s, value_text(input, "storage"), value_get(input, "devices"));
    if (s->refusal != NULL) {
        sink_kv_str(out, "refusal", s->refusal);
        message_release(&s->properties);
        message_release(&s->details);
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
    struct subject s = {.a = &a, .mentions = {.a = &a}};
    struct message answer;

    if (value_text(input, "dir")[0] == '\0')
        return 2;
    self_offer_to_oom_killer();
    signal(SIGPIPE, SIG_IGN);
    (void)mkdir(value_text(input, "dir"), 0700);
    s.lookup = path_lookup_new(value_text(input, "dir"));
    message_begin_map(&s.properties);
    message_begin_map(&s.details);
    discover(&s, input, message_begin_map(&answer));
    const struct bytes *encoded = message_bytes(&answer);

    (void)file_write_all(STDOUT_FILENO, encoded->data, encoded->len);
    message_release(&answer);
    bytes_release(&s.pids);
    path_lookup_free(s.lookup);
    return 0;
}
