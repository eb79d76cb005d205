/* Logs of resources that are gone, with a whole node but its sockets. */
#include "node/services/executor/service_logs.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/memory.h"
#include "world.h"

enum { LOOK_MS = 10000, MORE_MS = 1000 };

static void make_log(const struct world *w, const char *service)
{
    char *path = xasprintf("%s/resources/%s.log", w->dir, service);
    char *link = xasprintf("%s/resources/.%s.log", w->dir, service);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    cr_assert_geq(fd, 0);
    close(fd);
    cr_assert_eq(symlink(service, link), 0);
    free(path);
    free(link);
}

static bool has_log(const struct world *w, const char *service)
{
    char *path = xasprintf("%s/resources/%s.log", w->dir, service);
    bool there = access(path, F_OK) == 0;

    free(path);
    return there;
}

/* The lock of the directory in the place of a disk: who removes the log waits for it. */
Test(service_logs, the_loop_goes_on_while_a_log_cannot_be_removed, .timeout = 120)
{
    struct world w;

    world_setup(&w);
    world_start(&w);
    w.config.data_dir = xstrdup(w.dir);
    w.config.service_log_mib = 1;
    char *folder = xasprintf("%s/resources", w.dir);
    cr_assert_eq(mkdir(folder, 0700), 0);
    make_log(&w, "gone");
    int lock = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cr_assert_eq(flock(lock, LOCK_EX), 0);

    struct log_keeper *k = log_keeper_open(&w.loop, &w.config, w.replica, w.relay);
    uint64_t until_ms = clock_boot_ms() + LOOK_MS + MORE_MS;
    RUN_UNTIL(&w, clock_boot_ms() > until_ms);
    cr_expect(has_log(&w, "gone"));
    close(lock);
    RUN_UNTIL(&w, !has_log(&w, "gone"));

    log_keeper_close(k);
    world_teardown(&w);
    log_keeper_free(k);
    free(folder);
}
