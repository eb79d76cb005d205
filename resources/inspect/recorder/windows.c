/* Opens and closes the windows during which a service's events are noted, and stores its record. */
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
    units_release(&s->containers);
    written_data_release(&s->written);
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
    writes_begin(r, s, message);
    if (service_kind_has_record(s->kind) && value_is_true(message, "is_watched"))
        enter_window(s, WINDOW_STARTING);
    else if (service_kind_has_record(s->kind))
        s->gap_unless_stored = xstrdup(value_text(message, "gap"));
    HASH_ADD(by_id, r->by_id, id, sizeof s->id, s);
    return s;
}

static void end_service(struct recording *r, struct service *s)
{
    writes_end(s);
    printf("ended %" PRIu64 "\n", s->id);
    remove_service(r, s);
}

void windows_remove_ended(struct recording *r)
{
    struct service *s, *next;

    HASH_ITER(by_id, r->by_id, s, next)
    if (s->has_ended)
        end_service(r, s);
    r->end_count = 0;
}

void windows_apply_message(struct recording *r, const struct value *message)
{
    uint64_t id = value_number(message, "id"), run = value_number(message, "run");
    struct service *s = find_service(r, id);

    if (run == 0 && s != NULL) {
        s->has_ended = true;
        r->end_count++;
        return;
    }
    if (s != NULL && (s->has_ended || s->start != value_number(message, "start"))) {
        end_service(r, s);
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
    if (!service_is_below_guardian(s))
        units_add_from_driver(&s->units, r->cgroups_top, r->dir, s->id);
    set_guardian(r, s, (pid_t)value_number(message, "guardian"));
    if (s->written.ready_ms == 0 && s->online_ms != 0)
        writes_on_online(r, s);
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
    struct arena arena;
    struct service *service;
    const struct record_account *account;
};

/* Set a gap if the service reads from a file system that is not watched. The cluster's own do not
 * count: they move with the service. */
static void check_is_watched(struct round *round, const char *path)
{
    const struct mount_table *t = &round->recording->mounts;
    const struct mount_entry *m = mount_table_containing(t, path);

    if (m == NULL || m->role != MOUNT_FOREIGN || file_events_cover(&round->recording->events, t, m))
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
        use != RECORD_WRITE)
        check_is_watched(round, path);
}

void windows_list_processes(struct recording *r, struct service *s, struct bytes *pids)
{
    struct tree tree = {0};

    if (!service_is_below_guardian(s))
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

    windows_list_processes(r, s, &list);
    round->service = s;
    for (size_t i = 0; i < MIN(pids_count(&list), VISITED_PROCESSES_MAX); i++) {
        round->account = accounts_find_for_process(&r->accounts, pids_get(&list, i));
        if (round->account == NULL)
            continue;
        if (visit.is_thorough)
            notes_add_worker(&s->notes, round->account);
        open_files_visit(pids_get(&list, i), &visit);
    }
    notes_set_ports(&s->notes, ports,
                    listeners_select(&round->listeners, &visit.sockets, ports, COUNT(ports)));
    if (list.len == 0 && s->has_unseen_systemctl)
        notes_set_gap(&s->notes, "it ran systemctl, and what that started was not followed");
    bytes_release(&visit.sockets);
}

static void note_definition(struct round *round, struct service *s, const char *path)
{
    char *real =
        path_is_on_local_mounts(&round->recording->mounts, path) ? realpath(path, NULL) : NULL;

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
        changes_watch(&r->changes, &s->notes, &r->mounts);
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
        changes_watch(&r->changes, &s->notes, &r->mounts);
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
    if (r->has_unread_opens)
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
        bool may_visit = clock_slewed_ms() < now_ms + SLICE_MS;

        if (s->window != WINDOW_STARTING && s->online_ms != 0 && service_kind_has_record(s->kind)) {
            if (s->visit_ms <= now_ms + VISIT_SLACK_MS && may_visit)
                visit_service(&round, s);
            next_ms = MIN(next_ms, s->visit_ms);
        }
        uint64_t writes_ms = writes_advance(r, s, may_visit);

        next_ms = MIN(next_ms, writes_ms);
    }
    listeners_release(&round.listeners);
    arena_release(&round.arena);
    if (*ret_is_open)
        next_ms = MIN(next_ms, now_ms + OPEN_TICK_MS);
    return MAX(next_ms, clock_slewed_ms() + PAUSE_MS);
}
