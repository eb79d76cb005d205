/* Opens and closes the windows during which a service's events are noted, and stores its record. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/memory.h"
#include "base/os/tree.h"
#include "base/text.h"
#include "resources/inspect/recorder/private.h"

enum {
    START_QUIET_MS = 5000,   /* A start is over when nothing new was loaded for this long, */
    AFTER_ONLINE_MS = 60000, /* and at the latest this long after Online. */
    START_MS = 600000,
    ARMED_MS = 600000,
    ARMED_EVENTS_MAX = 1000000,
    RELOAD_QUIET_MS = 3000,
    RELOAD_MS = 20000,
    RELOAD_PATHS_MAX = 300,
    VISIT_MS = 60000,
    VISITED_PROCESSES_MAX = 32,
    SLICE_MS = 10, /* Visits pause after this time, so that the queues are read meanwhile. */
    PAUSE_MS = 40,
    OPEN_TICK_MS = 250,
    VISIT_SLACK_MS = 5000, /* Visits that are due this soon are made together. */
};

#define NEVER UINT64_MAX

static void enter_window(struct service *s, enum window window)
{
    s->window = window;
    s->opened_ms = s->last_new_ms = clock_slewed_ms();
}

/* ------------------------------------------------------------------ services */

static struct service *find_service(const struct recording *r, uint64_t id)
{
    struct service *s;

    HASH_FIND(by_id, r->by_id, &id, sizeof id, s);
    return s;
}

static void set_guardian(struct recording *r, struct service *s, pid_t guardian)
{
    if (guardian == s->guardian)
        return;
    if (s->guardian != 0)
        HASH_DELETE(by_guardian, r->by_guardian, s);
    s->guardian = guardian;
    if (guardian != 0)
        HASH_ADD(by_guardian, r->by_guardian, guardian, sizeof s->guardian, s);
}

static void forget_changed_path(struct service *s, unsigned i)
{
    free(s->changed[i].path);
    s->changed_count--;
    memmove(&s->changed[i], &s->changed[i + 1], (s->changed_count - i) * sizeof s->changed[0]);
}

static void remove_service(struct recording *r, struct service *s)
{
    set_guardian(r, s, 0);
    HASH_DELETE(by_id, r->by_id, s);
    while (s->changed_count > 0)
        forget_changed_path(s, 0);
    units_release(&s->units);
    notes_release(&s->notes);
    arena_release(&s->arena);
    free(s->gap_unless_stored);
    free(s);
}

static struct service *add_service(struct recording *r, uint64_t id, const struct value *message)
{
    struct service *s = xcalloc(1, sizeof *s);
    const struct value *defines = value_array_or_empty(message, "defines");

    s->id = id;
    s->start = value_number(message, "start");
    s->kind = (enum service_kind)value_number(message, "kind");
    s->notes.started_ms = value_number(message, "started_ms");
    if (defines->len > 0)
        s->defines = *value_copy(&s->arena, defines);
    s->needs_thorough_visit = s->needs_unit_files = true;
    if (value_is_true(message, "is_watched"))
        enter_window(s, WINDOW_STARTING);
    else
        s->gap_unless_stored = xstrdup(value_text(message, "gap"));
    HASH_ADD(by_id, r->by_id, id, sizeof s->id, s);
    return s;
}

void windows_apply_message(struct recording *r, const struct value *message)
{
    uint64_t id = value_number(message, "id"), run = value_number(message, "run");
    struct service *s = find_service(r, id);

    if (s != NULL && s->start != value_number(message, "start")) {
        remove_service(r, s);
        s = NULL;
    }
    if (run == 0)
        return;
    if (s == NULL)
        s = add_service(r, id, message);
    if (s->run != run) {
        s->run = run;
        s->notes.has_changed = true;
        s->visit_ms = 0;
    }
    s->online_ms = value_number(message, "online_ms");
    set_guardian(r, s, (pid_t)value_number(message, "guardian"));
    if (value_is_true(message, "is_watched"))
        notes_set_gap(&s->notes, value_text(message, "gap"));
}

void windows_release(struct recording *r)
{
    struct service *s, *next;

    HASH_ITER(by_id, r->by_id, s, next)
    remove_service(r, s);
}

void windows_set_gap(struct recording *r, const char *clause)
{
    for (struct service *s = r->by_id; s != NULL; s = s->by_id.next)
        if (s->window == WINDOW_STARTING || s->window == WINDOW_RELOADING)
            notes_set_gap(&s->notes, clause);
}

/* -------------------------------------------------------------------- noting */

/* Return whether `path` belongs to Holdfast, the kernel, systemd or a container engine. */
static bool is_machinery(const struct recording *r, const char *path)
{
    static const char *const prefixes[] = {"/proc/",
                                           "/sys/",
                                           "/dev/",
                                           "/memfd:",
                                           "/run/holdfast",
                                           "/run/systemd/",
                                           "/run/credentials/",
                                           "/run/containers/",
                                           "/var/lib/docker/",
                                           "/var/lib/containers/"};

    for (unsigned i = 0; i < COUNT(prefixes); i++)
        if (text_starts_with(path, prefixes[i]))
            return true;
    return path_is_within(path, r->dir) || strstr(path, "/systemd-private-") != NULL;
}

static struct changed_path *find_changed(struct service *s, const char *path)
{
    for (unsigned i = 0; i < s->changed_count; i++)
        if (strcmp(s->changed[i].path, path) == 0)
            return &s->changed[i];
    return NULL;
}

/* A reload is made by the process that opens the changed file, and by the programs that it runs.
 * The other processes go on serving clients. */
static bool is_part_of_reload(struct service *s, struct lineage_process *p, const char *path,
                              unsigned use)
{
    struct changed_path *changed = (use & RECORD_WRITE) == 0 ? find_changed(s, path) : NULL;

    if (changed != NULL) {
        changed->is_opened = true;
        p->reloads = s->id;
        if (s->window == WINDOW_ARMED) {
            enter_window(s, WINDOW_RELOADING);
            s->reloaded = 0;
        }
    }
    return s->window == WINDOW_RELOADING && s->reloaded < RELOAD_PATHS_MAX &&
           (p->reloads == s->id || (p->has_run_program && p->forked_ms >= s->opened_ms));
}

void windows_note(struct recording *r, struct service *s, struct lineage_process *p,
                  const char *path, unsigned use)
{
    if (s->window == WINDOW_CLOSED || is_machinery(r, path) ||
        (s->window != WINDOW_STARTING && !is_part_of_reload(s, p, path, use)))
        return;
    /* Servers fork workers, which run no program of their own. */
    bool is_worker = s->window == WINDOW_STARTING && s->online_ms != 0 && p->was_seen_forking &&
                     !p->has_run_program;

    if (!notes_add(&s->notes, path, use, find_account(r, p),
                   is_worker ? SEEN_WORKING : SEEN_LOADING))
        return;
    s->reloaded++;
    if (!is_worker && (use & RECORD_WRITE) == 0)
        s->last_new_ms = clock_slewed_ms();
}

/* ------------------------------------------------------------------- changes */

/* All armed windows share one budget of events for each ARMED_MS. Otherwise a file that changes all
 * the time would keep the queues on permanently, which slows all processes of a busy node. */
static bool may_arm(struct recording *r)
{
    uint64_t now_ms = clock_slewed_ms();

    if (now_ms >= r->budget_ends_ms) {
        r->budget_ends_ms = now_ms + ARMED_MS;
        r->armed_events = 0;
    }
    return r->armed_events < ARMED_EVENTS_MAX;
}

static void arm(struct recording *r, struct service *s, const char *path)
{
    if (!may_arm(r))
        return;
    if (find_changed(s, path) == NULL) {
        if (s->changed_count == CHANGED_PATHS_MAX)
            forget_changed_path(s, 0);
        s->changed[s->changed_count++] = (struct changed_path){.path = xstrdup(path)};
    }
    find_changed(s, path)->is_opened = false;
    if (s->window != WINDOW_RELOADING)
        enter_window(s, WINDOW_ARMED);
    r->was_armed = true;
}

static bool is_reloadable(const struct service *s, const char *path)
{
    const struct noted_path *p = notes_find(&s->notes, path);

    return p != NULL && path_may_be_reloaded(p);
}

/* Return whether a new file in `dir` may succeed one that the service has loaded, as a renewed
 * certificate does. Directories such as /etc and /tmp get new files for many other reasons. */
static bool may_be_successor(const struct service *s, const char *dir)
{
    size_t len = strlen(dir);
    bool has_loaded = false;

    if (strchr(dir + 1, '/') == NULL)
        return false;
    for (const struct noted_path *p = s->notes.paths; p != NULL; p = p->hh.next) {
        if (strncmp(p->path, dir, len) != 0 || strrchr(p->path, '/') != p->path + len)
            continue;
        if ((p->use & RECORD_WRITE) != 0)
            return false;
        has_loaded |= path_may_be_reloaded(p);
    }
    return has_loaded;
}

void windows_on_change(const char *dir, const char *path, enum change what, void *data)
{
    struct recording *r = data;

    for (struct service *s = r->by_id; s != NULL; s = s->by_id.next) {
        const struct changed_path *changed = find_changed(s, path);

        if (s->window == WINDOW_STARTING)
            continue;
        if (what == CHANGE_REMOVED && changed != NULL) /* Editors use temporary files. */
            forget_changed_path(s, (unsigned)(changed - s->changed));
        bool is_listed = is_reloadable(s, dir);

        if (what == CHANGE_CREATED && is_listed)
            arm(r, s, dir);
        if (what != CHANGE_REMOVED &&
            (is_reloadable(s, path) ||
             (what == CHANGE_CREATED && !is_listed && may_be_successor(s, dir))))
            arm(r, s, path);
    }
}

/* -------------------------------------------------------------------- visits */

/* The data that the visits of one slice share. */
struct round {
    struct recording *recording;
    struct listeners listeners;
    struct mount_table mounts;
    struct arena arena;
    struct service *service;
    const struct record_account *account;
};

static const struct mount_table *round_mounts(struct round *round)
{
    if (round->mounts.count == 0)
        mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &round->arena, &round->mounts);
    return &round->mounts;
}

static const struct mount_entry *mount_of(const struct mount_table *t, const char *path)
{
    const struct mount_entry *found = NULL;

    for (const struct mount_entry *m = t->entries; m < t->entries + t->count; m++)
        if (path_is_within(path, m->point) &&
            (found == NULL || strlen(m->point) >= strlen(found->point)))
            found = m;
    return found;
}

/* Set a gap if the service reads from a file system that is not watched. The cluster's own do not
 * count: they move with the service. */
static void check_is_watched(struct round *round, const char *path)
{
    const struct recording *r = round->recording;
    const struct mount_table *t = round_mounts(round);
    const struct mount_entry *m = mount_of(t, path), *root = mount_of(t, "/");
    const char *skipped = (const char *)r->cluster_mounts.data;

    if (m == NULL || root == NULL || m->device == root->device)
        return;
    for (size_t at = 0; at < r->cluster_mounts.len; at += strlen(skipped + at) + 1)
        if (path_is_within(path, skipped + at))
            return;
    for (unsigned i = 0; i < r->events.mount_count; i++)
        if (mount_of(t, r->events.mounts[i].point)->device == m->device)
            return;
    notes_set_gap(&round->service->notes,
                  arena_printf(&round->arena,
                               "below %.200s, only the files that it keeps open are "
                               "seen",
                               m->point));
}

static void on_open_file(const char *path, unsigned use, void *data)
{
    struct round *round = data;
    const struct noted_path *known = notes_find(&round->service->notes, path);

    /* An open directory looks like an open file in /proc. */
    if (is_machinery(round->recording, path) || (known != NULL && use == RECORD_READ))
        return;
    if (notes_add(&round->service->notes, path, use, round->account, SEEN_OPEN) &&
        use != RECORD_WRITE && round->recording->events.mounts_are_known)
        check_is_watched(round, path);
}

static void list_processes(struct recording *r, struct service *s, struct bytes *pids)
{
    struct tree tree = {0};

    if (s->kind == SERVICE_UNIT)
        units_add_from_driver(&s->units, r->cgroups_top, r->dir, s->id);
    else if (s->guardian != 0)
        tree_collect(&tree, s->guardian, NULL, 0);
    for (size_t i = 0; i < tree.count && pids->len < VISITED_PROCESSES_MAX * sizeof(pid_t); i++) {
        const struct lineage_process *p =
            tree.processes[i].below ? lineage_find(&r->lineage, tree.processes[i].pid) : NULL;

        if (p != NULL && p->descent.guardian == s->guardian &&
            descent_is_of_service(&p->descent, s))
            bytes_append(pids, &p->pid, sizeof p->pid);
    }
    tree_release(&tree);
    units_list_processes(&s->units, r->cgroups_top, pids);
}

static void visit_processes(struct round *round, struct service *s)
{
    struct recording *r = round->recording;
    struct open_files_visit visit = {
        .is_thorough = s->needs_thorough_visit, .on_path = on_open_file, .data = round};
    struct noted_port ports[4 * RECORD_PORTS_MAX];
    [[gnu::cleanup(bytes_release)]] struct bytes list = BYTES_INIT;

    list_processes(r, s, &list);
    const pid_t *pids = (const pid_t *)(void *)list.data;

    round->service = s;
    for (size_t i = 0; i < MIN(list.len / sizeof *pids, VISITED_PROCESSES_MAX); i++) {
        if ((round->account = accounts_find_for_process(&r->accounts, pids[i])) == NULL)
            continue;
        if (visit.is_thorough)
            notes_add_worker(&s->notes, round->account);
        open_files_visit(pids[i], &visit);
    }
    notes_set_ports(&s->notes, ports,
                    listeners_select(&round->listeners, &visit.sockets, ports, COUNT(ports)));
    if (list.len == 0 && s->has_unseen_systemctl)
        notes_set_gap(&s->notes, "it ran systemctl, and what that started was not followed");
    bytes_release(&visit.sockets);
}

static void note_definition(struct round *round, struct service *s, const char *path)
{
    char *real = path_is_on_local_mounts(round_mounts(round), path) ? realpath(path, NULL) : NULL;

    if (real != NULL && !is_machinery(round->recording, real))
        notes_add(&s->notes, real, RECORD_DEFINES, &account_of_root, SEEN_LOADING);
    free(real);
}

static struct service *find_queried(const struct recording *r)
{
    struct service *s = find_service(r, r->queried_id);

    return s != NULL && s->start == r->queried_start ? s : NULL;
}

static void on_unit_file(const char *path, void *data)
{
    struct round round = {.recording = data};

    if (find_queried(data) != NULL)
        note_definition(&round, find_queried(data), path);
    arena_release(&round.arena);
}

static void on_unit_files_done(bool has_answered, void *data)
{
    struct service *s = find_queried(data);

    if (s == NULL)
        return;
    s->needs_unit_files = false;
    if (!has_answered)
        notes_set_gap(&s->notes, "systemd did not name the unit's files");
}

/* Returns false while the record has to wait for systemd's answer. */
static bool has_unit_files(struct recording *r, struct service *s)
{
    if (s->kind == SERVICE_UNIT && s->units.count == 0)
        units_add_from_driver(&s->units, r->cgroups_top, r->dir, s->id);
    if (!s->needs_unit_files || s->units.count == 0)
        return true;
    if (r->query.process == NULL) {
        r->queried_id = s->id;
        r->queried_start = s->start;
        r->query = (struct unit_files_query){
            .on_path = on_unit_file, .done = on_unit_files_done, .data = r};
        units_query_files(&s->units, &r->loop, &r->query);
    }
    return false;
}

static void report_record(const struct service *s, bool is_stored)
{
    printf("%s %" PRIu64 " %" PRIu64 "\n", is_stored ? "wrote" : "lost", s->id, s->start);
}

static void continue_stored_record(struct round *round, struct service *s)
{
    struct recording *r = round->recording;

    if (notes_load(&s->notes, r->records_dir, s->id, s->run, &r->accounts)) {
        s->needs_thorough_visit = s->needs_unit_files = false;
        changes_watch(&r->changes, &s->notes, round_mounts(round));
        report_record(s, true);
    } else {
        notes_set_gap(&s->notes, s->gap_unless_stored);
    }
    free(s->gap_unless_stored);
    s->gap_unless_stored = NULL;
}

static void visit_service(struct round *round, struct service *s)
{
    struct recording *r = round->recording;

    if (s->gap_unless_stored != NULL)
        continue_stored_record(round, s);
    if (!has_unit_files(r, s))
        return;
    VALUE_EACH (path, &s->defines)
        if (path->type == VALUE_STR)
            note_definition(round, s, path->str);
    s->defines = (struct value){0};
    visit_processes(round, s);
    if (s->needs_thorough_visit)
        changes_watch(&r->changes, &s->notes, round_mounts(round));
    s->needs_thorough_visit = false;
    s->visit_ms = clock_slewed_ms() + VISIT_MS;
    if (s->notes.has_changed)
        report_record(s, notes_store(&s->notes, r->records_dir, s->id, s->run));
}

/* ------------------------------------------------------------------- closing */

static void end_reload(struct service *s)
{
    for (unsigned i = s->changed_count; i-- > 0;)
        if (s->changed[i].is_opened)
            forget_changed_path(s, i);
    enter_window(s, WINDOW_ARMED);
    s->needs_thorough_visit = s->needs_unit_files = true;
    s->visit_ms = 0;
}

static void close_window_if_due(const struct recording *r, struct service *s, uint64_t now_ms)
{
    /* Unread events may show that the service is still loading. */
    if (r->events.is_cut)
        s->last_new_ms = now_ms;
    switch (s->window) {
    case WINDOW_STARTING:
        if (s->online_ms == 0 && now_ms >= s->opened_ms + START_MS) {
            notes_set_gap(&s->notes, "only the first ten minutes of its start were watched");
            enter_window(s, WINDOW_CLOSED);
        } else if (s->online_ms != 0 &&
                   now_ms >= MIN(MAX(s->online_ms, s->last_new_ms) + START_QUIET_MS,
                                 MAX(s->online_ms, s->opened_ms) + AFTER_ONLINE_MS)) {
            enter_window(s, WINDOW_CLOSED);
        }
        break;
    case WINDOW_RELOADING:
        if (now_ms >= MIN(s->last_new_ms + RELOAD_QUIET_MS, s->opened_ms + RELOAD_MS))
            end_reload(s);
        break;
    case WINDOW_ARMED:
        if (s->changed_count > 0 && now_ms < s->opened_ms + ARMED_MS &&
            r->armed_events < ARMED_EVENTS_MAX)
            break;
        while (s->changed_count > 0)
            forget_changed_path(s, 0);
        enter_window(s, WINDOW_CLOSED);
        break;
    case WINDOW_CLOSED:
        break;
    }
}

uint64_t windows_advance(struct recording *r, bool *ret_is_open)
{
    uint64_t now_ms = clock_slewed_ms(), next_ms = NEVER;
    struct round round = {.recording = r};

    *ret_is_open = false;
    for (struct service *s = r->by_id; s != NULL; s = s->by_id.next) {
        close_window_if_due(r, s, now_ms);
        *ret_is_open |= s->window != WINDOW_CLOSED;
        if (s->window == WINDOW_STARTING || s->online_ms == 0)
            continue;
        if (s->visit_ms <= now_ms + VISIT_SLACK_MS && clock_slewed_ms() < now_ms + SLICE_MS)
            visit_service(&round, s);
        next_ms = MIN(next_ms, s->visit_ms);
    }
    listeners_release(&round.listeners);
    arena_release(&round.arena);
    if (*ret_is_open)
        next_ms = MIN(next_ms, now_ms + OPEN_TICK_MS);
    return MAX(next_ms, clock_slewed_ms() + PAUSE_MS);
}
