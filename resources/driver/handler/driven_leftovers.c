/* Cleans up the resources left after a monitor process and its guardians were all killed. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log/log.h"
#include "net/msgpack.h"
#include "resources/driver/handler/driven.h"
#include "resources/driver/handler/driver_program.h"
#include "resources/driver/handler/service_variables.h"
#include "resources/guardian/cleanup/holds.h"

enum { RETRY_S = 1, ROUNDS_PER_WARNING = 60 };

struct leftover {
    struct handler_context context;
    struct guardian_driver driver;
    struct guardian_plan plan;
    struct guardian *guardian;
    unsigned *running;
};

/* Record the old cgroup, so that it is killed before the clean-up. A process in it may still be
 * starting the service, and orphans_kill() misses processes that have cleared their environment. */
static void record_old_cgroup_for_cleanup(int holds, const char *cgroup)
{
    struct hold hold;

    memset(&hold, 0, sizeof hold);
    hold.kind = HOLD_CGROUP;
    if (cgroup[0] == '\0' || strlen(cgroup) >= sizeof hold.path || holds_are_empty(holds))
        return;
    memcpy(hold.path, cgroup, strlen(cgroup) + 1);
    holds_add(holds, &hold);
}

static void init_orphaned_resource(struct leftover *l, const char *path, const char *dir,
                                   struct arena *a)
{
    struct handler_context *c = &l->context;
    struct bytes encoded = BYTES_INIT;
    const struct value *order = NULL;
    const char *program = NULL;

    l->driver = (struct guardian_driver){
        .link_fd = -1, .holds_fd = open(path, O_RDWR | O_CLOEXEC), .holds_file_path = path};
    if (l->driver.holds_fd < 0 && errno != ENOENT) {
        log_error("monitor",
                  "cannot check for resources left running by a previous monitor process: %s: %s",
                  path, strerror(errno));
        log_exit(1);
    }
    if (holds_read_request(l->driver.holds_fd, HOLDS_FIRST_ORDER, &encoded))
        (void)msgpack_read(encoded.data, encoded.len, a, &order);
    bytes_release(&encoded);
    record_old_cgroup_for_cleanup(l->driver.holds_fd, value_text(order, "cgroup"));
    /* The old monitor process's lease is unknown and not renewed, so treat it as expired now. */
    holds_record_lease_expiry(l->driver.holds_fd, clock_boot_ms());
    *c = (struct handler_context){.dir = dir,
                                  .node = value_text(order, "node"),
                                  .group = value_text(order, "group"),
                                  .resource = value_text(order, "resource"),
                                  .id = value_number(order, "id"),
                                  .token = value_number(order, "token"),
                                  .type = type_find(value_text(order, "type"))};
    if (c->type != NULL && c->type->driver != NULL)
        program = driver_program(c->type->driver, a);
    l->plan = (struct guardian_plan){
        .name = c->resource,
        .commands = {[GUARDIAN_MAIN] = "", [GUARDIAN_STOP] = program},
        .directory = "/",
        .environment = build_service_environment(c, (const char *const[]){NULL}, a),
        .id = c->id,
        .log_dir = arena_printf(a, "%s/resources", dir),
        .host_processes = true,
        .only_undo = true,
        .driver = &l->driver,
        .output_mib_s = GUARDIAN_OUTPUT_MIB_S,
    };
}

static void on_cleanup_guardian_gone(void *data)
{
    struct leftover *l = data;

    guardian_free(l->guardian);
    (*l->running)--;
}

/* Start a guardian process for each leftover cleanup file that is not empty, and wait for their
 * exit. Returns how many there were. */
static unsigned run_cleanup_guardians(uv_loop_t *loop, struct guardians *guardians,
                                      struct leftover *all, size_t count, bool warn)
{
    static const struct guardian_events events = {.gone = on_cleanup_guardian_gone};
    unsigned running = 0, started;
    char held[256];

    for (struct leftover *l = all; l < all + count; l++) {
        describe_pending_cleanup(l->driver.holds_fd, held, sizeof held);
        if (held[0] == '\0')
            continue;
        if (warn)
            log_warn("monitor",
                     "%s was left running by a previous monitor process; stopping it first "
                     "(waiting for %s)",
                     l->context.resource, held);
        l->running = &running;
        running++;
        l->guardian = guardian_start(guardians, &l->plan, &events, l);
    }
    started = running;
    while (running > 0)
        uv_run(loop, UV_RUN_ONCE);
    return started;
}

static void clean_up_orphaned_resources(struct leftover *all, size_t count, int lock_fd)
{
    struct guardians *guardians;
    uv_loop_t loop;

    uv_loop_init(&loop);
    if (guardians_open(&loop, lock_fd, NULL, &guardians) != 0) {
        log_error("monitor",
                  "cannot clean up the resources left running by a previous monitor process");
        log_exit(1);
    }
    for (unsigned round = 0;
         run_cleanup_guardians(&loop, guardians, all, count, round % ROUNDS_PER_WARNING == 0) > 0;
         round++) {
        if (round > 0)
            sleep(RETRY_S);
    }
    guardians_close(guardians);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
}

void clean_up_after_previous_monitor(const char *dir, int lock_fd)
{
    char **paths = holds_list_leftover_files(dir);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct leftover *all;
    size_t count = 0;

    while (paths[count] != NULL)
        count++;
    all = arena_alloc(&a, (count + 1) * sizeof *all);
    for (size_t i = 0; i < count; i++)
        init_orphaned_resource(&all[i], paths[i], dir, &a);
    if (count > 0)
        clean_up_orphaned_resources(all, count, lock_fd);
    for (size_t i = 0; i < count; i++) {
        unlink(paths[i]);
        close(all[i].driver.holds_fd);
        free(paths[i]);
    }
    free(paths);
}
