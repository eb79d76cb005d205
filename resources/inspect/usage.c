#include "resources/inspect/usage.h"

#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/os/tree.h"
#include "resources/driver/standby_question.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/inspect/discovery/processes.h"
#include "resources/inspect/local_ports.h"
#include "resources/inspect/places.h"
#include "resources/inspect/recorder/units.h"

constexpr unsigned SEARCH_MS = 2000;

struct usage {
    struct subject subject; /* First, so that the subject is a struct usage. */
    const struct value *input;
    struct mount_table mounts;
    struct text_set held, works_in, named;
    bool has_port[2][UINT16_MAX + 1]; /* The answer has the port already: TCP, UDP. */
    struct sink *answer;
};

static void add_processes(struct usage *u, const char *dir, const struct value *resource)
{
    pid_t guardian = (pid_t)value_number(resource, "guardian");
    char *top = cgroup_mount_point();
    struct units units = {};
    struct tree tree = {};

    units_add_from_driver(&units, top, dir, value_number(resource, "id"));
    units_list_processes(&units, top, &u->subject.pids);
    if (guardian != 0)
        tree_collect(&tree, guardian, nullptr, 0);
    for (size_t i = 0; i < tree.count; i++)
        if (tree.processes[i].below)
            bytes_append(&u->subject.pids, &tree.processes[i].pid, sizeof(pid_t));
    tree_release(&tree);
    units_release(&units);
    free(top);
}

static bool is_data_on_storage(const struct usage *u, const char *path)
{
    bool is_on_storage = path_is_within_any(path, value_get(u->input, "mounts"));

    for (size_t i = 0; i < u->mounts.count; i++)
        is_on_storage |= mount_is_shared_storage(&u->mounts.entries[i]) &&
                         path_is_within(path, u->mounts.entries[i].point);
    return is_on_storage && !place_is_log(path) && !place_is_process_marker(path) &&
           !path_is_within_any(path, value_get(u->input, "may_differ"));
}

static void on_process_path(struct subject *s, const struct process_path *p)
{
    struct usage *u = (struct usage *)s;

    if (p->path == nullptr || !is_data_on_storage(u, p->path) || !text_is_printable(p->path))
        return;
    bool is_whole_volume = p->volume != nullptr && strcmp(p->path, p->volume) == 0;

    if (p->use == RECORD_WORKS_IN || is_whole_volume)
        text_set_add(&u->works_in, p->path);
    else
        text_set_add(&u->held, path_parent(p->path, s->a));
}

/* --------------------------------------------------------------------- ports */

static void write_port(struct usage *u, uint16_t port, bool is_udp, const char *bound)
{
    if (u->has_port[is_udp][port])
        return;
    u->has_port[is_udp][port] = true;
    sink_map(u->answer, 4);
    sink_kv_uint(u->answer, "port", port);
    sink_kv_bool(u->answer, "udp", is_udp);
    sink_kv_str(u->answer, "bound", bound);
    sink_kv_bool(u->answer, "ephemeral", port_is_ephemeral(port));
}

/* Only the record knows the listeners of a unit that a script has started. */
static void write_ports(struct usage *u, const char *records)
{
    struct start_record record;

    sink_kv_array_begin(u->answer, "ports");
    for (const struct noted_port *p = u->subject.ports;
         p < u->subject.ports + u->subject.port_count; p++)
        write_port(u, p->port, p->is_udp, p->address);
    VALUE_EACH (p, value_get(u->input, "ports"))
        write_port(u, (uint16_t)value_number(p, "port"), value_is_true(p, "udp"), "");
    VALUE_EACH (r, value_get(u->input, "resources")) {
        if (!start_record_read(records, value_number(r, "id"), u->subject.a, &record) ||
            record.run != value_number(r, "run"))
            continue;
        for (const struct record_port *p = record.ports; p < record.ports + record.port_count; p++)
            write_port(u, p->port, strcmp(p->protocol, "udp") == 0, "");
    }
    sink_end(u->answer);
}

/* ----------------------------------------------- paths with the node's name */

/* Write the item of `named` for `file`, if `name` is in its path from the offset `from` on. */
static void write_if_named(struct usage *u, const char *file, size_t from, const char *name)
{
    const char *at = text_find_word(file + from, name);
    struct stat s;

    if (at == nullptr || !is_data_on_storage(u, file) || lstat(file, &s) != 0 ||
        !S_ISREG(s.st_mode) || (uint64_t)MAX(s.st_atime, s.st_mtime) < u->subject.started_ms / 1000)
        return;
    const char *path = arena_strndup(u->subject.a, file, (size_t)(strchrnul(at, '/') - file));

    if (text_set_has(&u->named, path) || u->named.count == TEXT_SET_MAX || !text_is_printable(path))
        return;
    text_set_add(&u->named, path);
    sink_map(u->answer, 2);
    sink_kv_str(u->answer, "path", path);
    sink_kv_str(u->answer, "name",
                arena_printf(u->subject.a, "%.*s*%s", (int)(at - file), path,
                             path + (at - file) + strlen(name)));
}

/* The times of the files also show those that a service opens only briefly. */
static void search_named_paths(struct usage *u, const char *mount)
{
    char *roots[] = {arena_strdup(u->subject.a, mount), nullptr}, host[HOST_NAME_MAX + 1] = "";
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT | FTS_XDEV, nullptr);
    uint64_t end_ms = clock_boot_ms() + SEARCH_MS / value_get(u->input, "mounts")->len;

    if (walk == nullptr)
        return;
    gethostname(host, HOST_NAME_MAX);
    *strchrnul(host, '.') = '\0';
    for (const FTSENT *e; clock_boot_ms() < end_ms && (e = fts_read(walk)) != nullptr;) {
        write_if_named(u, e->fts_path, strlen(mount), host);
        write_if_named(u, e->fts_path, strlen(mount), value_text(u->input, "node"));
    }
    fts_close(walk);
}

static void write_data(struct usage *u)
{
    const struct text_set *held = u->held.count > 0 ? &u->held : &u->works_in;

    sink_kv_array(u->answer, "held", held->count);
    for (unsigned i = 0; i < held->count; i++)
        sink_str(u->answer, held->items[i]);
    sink_kv_array_begin(u->answer, "named");
    VALUE_EACH (mount, value_get(u->input, "mounts"))
        if (mount->type == VALUE_STR && u->subject.started_ms != 0)
            search_named_paths(u, mount->str);
    sink_end(u->answer);
}

int usage_main(void)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    struct usage *u = arena_alloc(&a, sizeof *u);
    struct message answer;
    char dir[PATH_MAX];

    u->subject = (struct subject){.a = &a, .mentions = {.a = &a}};
    u->input = standby_read_check_input(&a);
    if (realpath(value_text(u->input, "dir"), dir) == nullptr)
        return 2;
    mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &a, &u->mounts);
    VALUE_EACH (resource, value_get(u->input, "resources"))
        add_processes(u, dir, resource);
    processes_observe(&u->subject, on_process_path);
    u->answer = message_begin_map(&answer);
    write_ports(u, arena_printf(&a, "%s/" OBSERVED_DIRECTORY, dir));
    write_data(u);
    const struct bytes *encoded = message_bytes(&answer);

    (void)file_write_all(STDOUT_FILENO, encoded->data, encoded->len);
    message_release(&answer);
    bytes_release(&u->subject.pids);
    return 0;
}
