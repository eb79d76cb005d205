#include "node/calls/validate/probe.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/memory.h"
#include "base/os/reset_mark.h"
#include "net/resolve.h"
#include "node/checks/root_risks/inputs.h"

enum { THREADS_MAX = 600, SYNCS = 5 };

static void set_probe_error_from_errno(struct probe *p, int error)
{
    char buffer[100];

    snprintf(p->fault, sizeof p->fault, "%s", strerror_r(error, buffer, sizeof buffer));
}

static int compare_times(const void *first, const void *second)
{
    const uint64_t *a = first, *b = second;

    return (*a > *b) - (*a < *b);
}

/* The test file is not unlinked early, because btrfs syncs nothing of a deleted file. */
void measure_disk_sync_time(struct probe *p)
{
    static const char block[4096] = {1};
    char *path = xasprintf("%s/sync-test", p->dir);
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    uint64_t times_ms[SYNCS] = {0};

    if (fd < 0)
        set_probe_error_from_errno(p, errno);
    for (unsigned i = 0, slow = 0; i < SYNCS && slow <= SYNCS / 2 && p->fault[0] == '\0'; i++) {
        uint64_t begun_ms = clock_boot_ms();

        if (pwrite(fd, block, sizeof block, 0) < 0 || fdatasync(fd) != 0)
            set_probe_error_from_errno(p, errno);
        times_ms[i] = clock_boot_ms() - begun_ms;
        slow += times_ms[i] > p->limit_ms;
    }
    qsort(times_ms, SYNCS, sizeof times_ms[0], compare_times);
    p->took_ms = times_ms[SYNCS / 2];
    if (fd >= 0) {
        close(fd);
        unlink(path);
    }
    free(path);
}

void probe_watchdog(struct probe *p)
{
    struct watchdog_list list;

    watchdog_list("", SELF_FENCE_WATCHDOG, p->device, reset_mark_is_set(p->dir), &list);
    if (list.count == 0)
        snprintf(p->fault, sizeof p->fault, "%s", list.why);
}

void check_machine_may_suspend(struct probe *p)
{
    if (machine_may_sleep(""))
        snprintf(p->fault, sizeof p->fault, "sleep.target is not masked");
}

/* Test a TCP connection to `to`, and close it. Returns 0 or an errno. */
static int try_connect(const struct addrinfo *to, unsigned limit_ms)
{
    const struct timeval limit = {limit_ms / 1000, (suseconds_t)(limit_ms % 1000) * 1000};
    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0), error = 0;

    if (fd < 0)
        return errno;
    if (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) != 0 ||
        connect(fd, to->ai_addr, to->ai_addrlen) != 0)
        error = errno == EINPROGRESS ? ETIMEDOUT : errno;
    close(fd);
    return error;
}

/* Bypass the daemon's DNS cache, which would hide a broken resolver. */
void probe_address(struct probe *p)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *list;
    char port[8];

    snprintf(port, sizeof port, "%u", (unsigned)p->address.port);
    int error = getaddrinfo(p->address.host, port, &hints, &list);
    if (error != 0) {
        snprintf(p->fault, sizeof p->fault, "%s", gai_strerror(error));
        return;
    }
    getnameinfo(list->ai_addr, list->ai_addrlen, p->resolved.host, sizeof p->resolved.host, NULL, 0,
                NI_NUMERICHOST);
    p->is_resolved = true;
    for (const struct addrinfo *to = list; to != NULL && p->limit_ms != 0; to = to->ai_next)
        if ((error = try_connect(to, p->limit_ms)) == 0)
            break;
    if (error != 0)
        set_probe_error_from_errno(p, error);
    freeaddrinfo(list);
}

static void probe_unref(struct probe *p)
{
    if (atomic_fetch_sub(&p->holds, 1) != 1)
        return;
    root_inputs_free(p->inputs);
    free(p);
}

static void *probe_thread(void *data)
{
    struct probe *p = data;

    p->run(p);
    probe_unref(p);
    return NULL;
}

struct probe *probe_start(struct probe **list, const struct probe *question)
{
    unsigned running = 0;

    for (const struct probe *other = *list; other != NULL; other = other->next)
        running += !probe_is_done(other);
    if (running >= THREADS_MAX)
        return NULL;
    struct probe *p = xmalloc(sizeof *p);
    *p = *question;
    p->holds = 2;
    p->is_in_use = true;
    p->next = *list;
    if (!resolve_start_thread(probe_thread, p)) {
        free(p);
        return NULL;
    }
    *list = p;
    return p;
}

static void examine_root_inputs(struct probe *p)
{
    root_inputs_examine(p->inputs);
}

struct probe *probe_root_inputs(struct probe **list, struct root_inputs *inputs)
{
    const struct probe question = {.run = examine_root_inputs, .inputs = inputs};
    struct probe *p = inputs != NULL && inputs->first != NULL ? probe_start(list, &question) : NULL;

    if (p == NULL)
        root_inputs_free(inputs);
    return p;
}

bool probe_is_done(const struct probe *p)
{
    return p != NULL && p->holds == 1;
}

void probe_abandon(struct probe *p)
{
    if (p != NULL)
        p->is_in_use = false;
}

unsigned probes_count_hanging(const struct probe *list)
{
    unsigned count = 0;

    for (const struct probe *p = list; p != NULL; p = p->next)
        count += !p->is_in_use && !probe_is_done(p);
    return count;
}

void probes_free_finished(struct probe **list, bool all)
{
    for (struct probe *p; (p = *list) != NULL;) {
        if (all || (!p->is_in_use && probe_is_done(p))) {
            *list = p->next;
            probe_unref(p);
        } else {
            list = &p->next;
        }
    }
}
