#include "node/checks/unmanaged/boot_stops.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/log/log.h"
#include "base/memory.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/resources/unmanaged.h"
#include "node/checks/standby_check.h"
#include "node/host/background_file.h"
#include "node/host/config/config.h"
#include "node/replica/replica.h"
#include "resources/driver/handler/driver_program.h"
#include "resources/guardian/cleanup/start_note.h"
#include "resources/os/foreign_text.h"
#include "resources/os/subprocess.h"
#include "resources/schema/types.h"

#define MAINTENANCE_FILE "maintenance"

enum {
    TICK_MS = 250,
    STATE_WAIT_MS = 3000, /* How long the first stop waits to learn of a maintenance. */
    RETRY_STEP_MS = 1000, /* Each failure lengthens the pause by this much. */
    RETRY_MS_MAX = 30000,
    SLACK_MS = 15000, /* A process's time besides the stop command's own timeout. */
    RUNNING_MAX = 8,
    WHY_BYTES_MAX = 200,
};

/* The values are the contents of MAINTENANCE_FILE. */
static const char MANAGED[] = "", IN_MAINTENANCE[] = "maintenance\n", RELEASED[] = "released\n";

struct boot_stop {
    struct boot_stops *all;
    const char *path, *name, *type;
    uint64_t resource, due_ms;
    uint32_t timeout_ms;
    unsigned failures;
    int outcome; /* The exit status of the last process. */
    struct subprocess *process;
    char why[WHY_BYTES_MAX + 1], output[WHY_BYTES_MAX + 1];
    const char *shown; /* The text in the status: `why`, a static text, or NULL. */
};

struct boot_stops {
    struct standby_config config;
    uv_timer_t timer;
    struct background_file *mode_file;
    const char *mode; /* The last known mode of the cluster. */
    struct boot_stop *stops;
    unsigned count, running;
    uint64_t opened_ms;
    bool is_closing, has_news;
    struct arena arena;
};

static void on_stop_exit(int end, void *data)
{
    struct boot_stop *s = data;
    struct boot_stops *b = s->all;

    s->process = NULL;
    s->outcome = end;
    b->running--;
    if (b->is_closing)
        return;
    s->failures++;
    s->due_ms = uv_now(b->config.loop) + MIN((uint64_t)s->failures * RETRY_STEP_MS, RETRY_MS_MAX);
    if (end == STALE_NOTE_GONE)
        log_info("daemon", "%s: nothing is left of its run before this boot", s->name);
    if (end == STALE_NOTE_GONE || end == STALE_NOTE_SUPERSEDED)
        return;
    s->output[strcspn(s->output, "\n")] = '\0';
    foreign_text_sanitize(s->output, sizeof s->output);
    const char *why = s->output[0] != '\0' ? s->output : "the program that stops it fails or hangs";

    if (strcmp(s->why, why) == 0)
        return;
    log_warn("daemon", "%s: cannot stop what it has started before this boot: %s", s->name, why);
    snprintf(s->why, sizeof s->why, "%s", why);
    b->has_news = true;
}

static void start_stop(struct boot_stop *s)
{
    struct boot_stops *b = s->all;
    const struct type *t = type_find(s->type);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *driver = t != NULL && t->driver != NULL ? driver_program(t->driver, &a) : NULL;
    const struct subprocess_plan plan = {
        .args = (char *[]){arena_strdup(&a, driver != NULL ? driver : b->config.file->monitor),
                           (char[]){START_NOTE_COMMAND}, arena_strdup(&a, s->path), NULL},
        .timeout_ms = MIN(s->timeout_ms, UINT32_MAX - SLACK_MS) + SLACK_MS,
        .text = s->output,
        .text_size = sizeof s->output,
        .done = on_stop_exit,
        .data = s};

    s->output[0] = '\0';
    b->running++;
    subprocess_start(b->config.loop, &plan, &s->process);
}

/* Say why the stop command may not run now; NULL: it may. A deleted resource may have a replacement
 * on this node, whose start the command would undo. */
static const char *find_obstacle(const struct boot_stops *b, const struct boot_stop *s)
{
    bool is_live = replica_is_live(b->config.replica);
    const struct resource *r =
        is_live ? cluster_resource(replica_cluster(b->config.replica), s->resource) : NULL;

    if (is_live && r == NULL)
        return "the resource has been deleted, so its stop command does not run";
    if (b->mode != MANAGED || (r != NULL && r->maintenance))
        return "its stop command waits for the end of the maintenance";
    if (r != NULL && r->unmanaged_action == UNMANAGED_WARN)
        return "its stop command does not run with UnmanagedAction=warn";
    return NULL;
}

/* A start with other settings may write no note that supersedes the stale one. */
static bool runs_here(const struct boot_stops *b, const struct boot_stop *s)
{
    const struct resource *r = cluster_resource(replica_cluster(b->config.replica), s->resource);

    return replica_is_live(b->config.replica) && r != NULL &&
           resource_is_active_on_node(r, b->config.self);
}

static const char *text_to_show(const struct boot_stops *b, const struct boot_stop *s)
{
    if (s->outcome == STALE_NOTE_GONE || s->outcome == STALE_NOTE_SUPERSEDED ||
        b->mode == RELEASED || runs_here(b, s))
        return NULL;
    const char *obstacle = find_obstacle(b, s);

    return obstacle != NULL ? obstacle : s->why;
}

static void publish(struct boot_stops *b)
{
    struct check_results own = {0};
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    for (const struct boot_stop *s = b->stops; s < b->stops + b->count; s++)
        if (s->shown != NULL)
            check_results_add(&own, b->config.self, s->resource,
                              arena_printf(&a, "%.100s\n%s\n%.180s", s->name, s->shown, s->path));
    check_record_put(b->config.record, CHECK_BOOT_STOPS, 0, &own, false);
    check_results_release(&own);
    b->has_news = false;
}

static void on_tick(uv_timer_t *timer)
{
    struct boot_stops *b = timer->data;
    uint64_t now_ms = uv_now(timer->loop);
    bool may_begin = replica_is_live(b->config.replica) || now_ms >= b->opened_ms + STATE_WAIT_MS;
    bool is_done = true;

    boot_stops_on_state_change(b);
    for (struct boot_stop *s = b->stops; s < b->stops + b->count; s++) {
        const char *text = text_to_show(b, s);

        b->has_news |= text != s->shown;
        s->shown = text;
        is_done &= s->outcome == STALE_NOTE_GONE;
        if (may_begin && s->outcome != STALE_NOTE_GONE && s->process == NULL &&
            now_ms >= s->due_ms && b->running < RUNNING_MAX && find_obstacle(b, s) == NULL &&
            !runs_here(b, s))
            start_stop(s);
    }
    if (b->has_news)
        publish(b);
    if (is_done)
        uv_timer_stop(timer);
}

void boot_stops_on_state_change(struct boot_stops *b)
{
    if (b->is_closing || !replica_is_live(b->config.replica))
        return;
    const struct cluster *c = replica_cluster(b->config.replica);
    const char *mode = cluster_management(c) != MANAGEMENT_MANAGED ? RELEASED
                       : cluster_in_maintenance(c)                 ? IN_MAINTENANCE
                                                                   : MANAGED;

    if (mode != b->mode)
        background_file_write(b->mode_file, mode);
    b->mode = mode;
}

static const char *read_mode(const char *dir)
{
    char *text = background_file_read(dir, MAINTENANCE_FILE);
    const char *mode = text[0] == RELEASED[0]         ? RELEASED
                       : text[0] == IN_MAINTENANCE[0] ? IN_MAINTENANCE
                                                      : MANAGED;

    free(text);
    return mode;
}

static void read_stale_notes(struct boot_stops *b)
{
    const char **paths = start_note_list_stale(b->config.file->data_dir, &b->arena);

    while (paths[b->count] != NULL)
        b->count++;
    b->stops = arena_alloc(&b->arena, (b->count + (size_t)1) * sizeof *b->stops);
    for (unsigned i = 0; i < b->count; i++) {
        const struct value *note = start_note_read(paths[i], &b->arena);

        b->stops[i] = (struct boot_stop){.all = b,
                                         .path = paths[i],
                                         .name = value_text(note, "resource"),
                                         .type = value_text(note, "type"),
                                         .resource = strtoull(basename(paths[i]), NULL, 10),
                                         .timeout_ms = (uint32_t)value_number(note, "timeout_ms"),
                                         .outcome = STALE_NOTE_FAILED,
                                         .why = "its stop command has not finished"};
        log_info("daemon", "%s: was not stopped before this boot, so its stop command is due",
                 b->stops[i].name);
    }
}

struct boot_stops *boot_stops_open(const struct standby_config *config)
{
    struct boot_stops *b = xmalloc(sizeof *b);
    const char *dir = config->file->data_dir;

    *b = (struct boot_stops){.config = *config,
                             .mode_file = background_file_open(dir, MAINTENANCE_FILE, true),
                             .mode = read_mode(dir),
                             .opened_ms = uv_now(config->loop)};
    read_stale_notes(b);
    uv_timer_init(config->loop, &b->timer);
    b->timer.data = b;
    if (b->count > 0)
        uv_timer_start(&b->timer, on_tick, 0, TICK_MS);
    return b;
}

void boot_stops_close(struct boot_stops *b)
{
    b->is_closing = true;
    uv_close((uv_handle_t *)&b->timer, NULL);
    for (const struct boot_stop *s = b->stops; s < b->stops + b->count; s++)
        if (s->process != NULL)
            subprocess_kill(s->process);
}

void boot_stops_free(struct boot_stops *b)
{
    background_file_close(b->mode_file);
    arena_release(&b->arena);
    free(b);
}
