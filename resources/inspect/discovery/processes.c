#include "resources/inspect/discovery/processes.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/os/process.h"
#include "base/text.h"
#include "resources/inspect/places.h"
#include "resources/inspect/process_mounts.h"
#include "resources/inspect/recorder/file_events.h"
#include "resources/inspect/recorder/open_files.h"

enum { PROCESSES_MAX = 128, OTHER_PROCESSES_MAX = 8192, ARGUMENTS_BYTES = 16384 };

struct observation {
    struct subject *s;
    void (*on_path)(struct subject *s, const struct process_path *p);
    struct mount_table node, process;
};

static const char *proc_file(struct subject *s, pid_t pid, const char *name)
{
    return arena_printf(s->a, "/proc/%d/%s", (int)pid, name);
}

/* ---------------------------------------------------------- mount namespaces */

static void translate_path(const char *path, unsigned use, void *data)
{
    const struct observation *o = data;

    o->s->uses_pam |= text_starts_with(path_name(path), "libpam.so");
    if (o->on_path == NULL || (use & RECORD_READ) != 0)
        return;
    struct process_path p = {.own = arena_strdup(o->s->a, path), .use = use};
    const struct mount_entry *m = mount_table_containing(&o->process, path);
    const char *source = m != NULL ? process_mount_on_node(m, &o->node, o->s->a) : NULL;

    if (m == NULL) { /* A process in a chroot has no entry for its root. */
        p.path = p.own;
    } else if (m->point[1] != '\0' || !process_has_own_root(&o->process, &o->node)) {
        if (source == NULL)
            return;
        p.path = path_rebase(path, m->point, source, o->s->a);
        p.volume = strcmp(source, m->point) != 0 || process_has_own_root(&o->process, &o->node)
                       ? source
                       : NULL;
    }
    o->on_path(o->s, &p);
}

/* ----------------------------------------------------------------- a process */

static void note_start_time(struct subject *s, pid_t pid)
{
    struct process_stat stat;

    if (!process_stat(pid, &stat))
        return;
    uint64_t started_ms = clock_wall_ms() - clock_slewed_ms() +
                          stat.start_ticks * 1000 / (uint64_t)sysconf(_SC_CLK_TCK);

    if (s->started_ms == 0 || started_ms < s->started_ms)
        s->started_ms = started_ms;
}

/* The real ids, because the effective ones of a server may change with each request. */
static void note_account(struct subject *s, pid_t pid)
{
    char uid[128], gid[128];
    const char *status = proc_file(s, pid, "status");

    if (file_find_line(status, "Uid:", uid, sizeof uid) &&
        file_find_line(status, "Gid:", gid, sizeof gid))
        subject_add_account(s, (uid_t)strtoul(uid, NULL, 10), (gid_t)strtoul(gid, NULL, 10));
}

static void note_mentions(struct subject *s, pid_t pid, const char *file)
{
    char *text = arena_alloc(s->a, ARGUMENTS_BYTES);
    ssize_t len = file_read_prefix(proc_file(s, pid, file), text, ARGUMENTS_BYTES);

    for (ssize_t i = 0; i < len; i++)
        if (text[i] == '\0')
            text[i] = ' ';
    mentions_add(&s->mentions, TEXT_COMMAND, "", text, false);
}

static void observe_process(struct observation *o, pid_t pid, struct open_files_visit *visit)
{
    struct subject *s = o->s;
    char program[PATH_MAX];
    bool is_deleted;

    if (!read_file_link(AT_FDCWD, proc_file(s, pid, "exe"), program, &is_deleted))
        return;
    bool is_new = !text_set_has(&s->programs, path_name(program));

    text_set_add(&s->programs, arena_strdup(s->a, path_name(program)));
    note_start_time(s, pid);
    o->process = (struct mount_table){0};
    if (!file_is_same(proc_file(s, pid, "ns/mnt"), "/proc/self/ns/mnt"))
        mount_table_read(AT_FDCWD, proc_file(s, pid, "mountinfo"), s->a, &o->process);
    open_files_visit(pid, visit);
    if (process_has_own_root(&o->process, &o->node)) {
        s->is_one_of_many = true;
        for (size_t i = 0; i < o->process.count; i++)
            if (!o->process.entries[i].read_only && o->process.entries[i].point[1] != '\0')
                translate_path(o->process.entries[i].point, RECORD_WRITE, o);
        return;
    }
    note_account(s, pid);
    if (is_new) {
        note_mentions(s, pid, "cmdline");
        note_mentions(s, pid, "environ");
    }
}

void processes_observe(struct subject *s,
                       void (*on_path)(struct subject *s, const struct process_path *p))
{
    struct observation o = {.s = s, .on_path = on_path};
    struct open_files_visit visit = {
        .is_thorough = true, .sees_written_mappings = true, .on_path = translate_path, .data = &o};
    struct listeners listeners = {0};

    mount_table_read(AT_FDCWD, "/proc/self/mountinfo", s->a, &o.node);
    for (size_t i = 0; i < pids_count(&s->pids) && i < PROCESSES_MAX; i++)
        observe_process(&o, pids_get(&s->pids, i), &visit);
    s->port_count += listeners_select(&listeners, &visit.sockets, s->ports + s->port_count,
                                      RECORD_PORTS_MAX - s->port_count);
    listeners_release(&listeners);
    bytes_release(&visit.sockets);
    if (s->is_running && s->programs.count == 0)
        subject_gap(s, "No process of the service could be examined, so its ports and files may "
                       "be incomplete.");
}

static void ignore_path(const char *, unsigned, void *) {}

void processes_note_sockets(struct subject *s, const struct local_socket *sockets)
{
    struct open_files_visit visit = {.on_path = ignore_path};

    for (size_t i = 0; i < pids_count(&s->pids) && i < PROCESSES_MAX; i++)
        open_files_visit(pids_get(&s->pids, i), &visit);
    size_t count = visit.sockets.len / sizeof(uint64_t);

    if (count == 0)
        return;
    qsort(visit.sockets.data, count, sizeof(uint64_t), compare_u64);
    for (; sockets != nullptr; sockets = sockets->next)
        if (bsearch(&sockets->inode, visit.sockets.data, count, sizeof(uint64_t), compare_u64))
            text_set_add(sockets->is_listener ? &s->listens_at : &s->connects_to,
                         sockets->endpoint);
    bytes_release(&visit.sockets);
}

/* ------------------------------------------------------------ other processes */

struct writer_search {
    struct subject *s;
    pid_t pid;
};

static void note_other_writer(const char *path, unsigned use, void *data)
{
    const struct writer_search *w = data;
    char name[32];

    for (struct data_directory *d = w->s->data; d < w->s->data + w->s->data_count; d++)
        if (use == RECORD_WRITE && d->other_writer == NULL && path_is_within(path, d->path) &&
            file_is_same(proc_file(w->s, w->pid, "root"), "/") &&
            file_read_line(proc_file(w->s, w->pid, "comm"), name, sizeof name))
            d->other_writer = arena_printf(w->s->a, "%s (process %d)", name, (int)w->pid);
}

static bool belongs_to_service(const struct subject *s, pid_t pid)
{
    for (size_t i = 0; i < pids_count(&s->pids); i++)
        if (pids_get(&s->pids, i) == pid)
            return true;
    return false;
}

void processes_find_other_writers(struct subject *s)
{
    struct writer_search w = {.s = s};
    struct open_files_visit visit = {.on_path = note_other_writer, .data = &w};

    for (const struct directory_entry *e =
             found_path_list(path_lookup(s->lookup, "/proc"), OTHER_PROCESSES_MAX, s->a);
         e != NULL && e->name != NULL; e++) {
        w.pid = (pid_t)strtol(e->name, NULL, 10);
        if (w.pid > 1 && !belongs_to_service(s, w.pid))
            open_files_visit(w.pid, &visit);
    }
    bytes_release(&visit.sockets);
}
