/* Measures how long it takes to kill many services, as at lease expiry.
 *
 *     ending [ROUNDS]     `make bench-ending`
 *
 * "Killed" is the time from guardians_kill() until the last guardian has reported that it reaped
 * its service. ALLOWANCE_US (resources/monitor/lease.h) must cover that time. "Cleaned up" also
 * includes the guardians' own exits, for which self-fencing waits SELF_FENCING_MARGIN_MS longer.
 * A row that exceeds either limit ends with FAIL.
 *
 * Each service is one `sleep`, so the times are those of the kernel and the guardians. Services run
 * in a PID namespace if / is a shared mount: `unshare --mount --propagation shared` does that. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "resources/guardian/guardian.h"
#include "resources/monitor/lease.h"
#include "resources/monitor/self_fencing.h"
#include "resources/os/realtime.h"

enum { SERVICES_MAX = 500 };

struct crowd {
    struct guardian *guardians[SERVICES_MAX];
    unsigned started, exited, gone;
};

/* The longest times of all rounds. */
struct worst {
    double started_ms, killed_ms, cleaned_up_ms;
};

static double now_ms(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static void on_started(pid_t pid, void *data)
{
    (void)pid;
    ((struct crowd *)data)->started++;
}

static void on_not_started(uint32_t code, const char *text, void *data)
{
    (void)data;
    fprintf(stderr, "a service did not start: %s (%u)\n", text, code);
    exit(1);
}

static void on_exited(int status, void *data)
{
    (void)status;
    ((struct crowd *)data)->exited++;
}

static void on_gone(void *data)
{
    ((struct crowd *)data)->gone++;
}

static void measure(uv_loop_t *loop, struct guardians *all, const char *log, unsigned count,
                    struct worst *worst)
{
    static const struct guardian_events events = {
        .started = on_started, .not_started = on_not_started, .exited = on_exited, .gone = on_gone};
    static const char *const environment[] = {"PATH=/usr/bin:/bin", NULL};
    struct guardian_plan plan = {.commands = {[GUARDIAN_MAIN] = "exec sleep 1000"},
                                 .directory = "/",
                                 .environment = environment,
                                 .log_path = log};
    struct crowd c = {0};
    double began_ms = now_ms();

    for (unsigned i = 0; i < count; i++)
        c.guardians[i] = guardian_start(all, &plan, &events, &c);
    while (c.started < count)
        uv_run(loop, UV_RUN_ONCE);
    worst->started_ms = fmax(worst->started_ms, now_ms() - began_ms);
    began_ms = now_ms();
    guardians_kill(all);
    while (c.exited < count && c.gone < count)
        uv_run(loop, UV_RUN_ONCE);
    worst->killed_ms = fmax(worst->killed_ms, now_ms() - began_ms);
    while (c.gone < count)
        uv_run(loop, UV_RUN_ONCE);
    worst->cleaned_up_ms = fmax(worst->cleaned_up_ms, now_ms() - began_ms);
    for (unsigned i = 0; i < count; i++)
        guardian_free(c.guardians[i]);
}

int main(int argc, char **argv)
{
    static const unsigned counts[] = {1, 50, 100, 200, 300, 500};
    unsigned rounds = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 5;
    char dir[] = "/tmp/holdfast-ending-XXXXXX", log[64], why[400];
    struct guardians *all;
    uv_loop_t loop;

    realtime_enter();
    uv_loop_init(&loop);
    if (guardians_open(&loop, -1, NULL, &all) != 0)
        return 1;
    if (mkdtemp(dir) == NULL)
        return 1;
    snprintf(log, sizeof log, "%s/log", dir);
    if (guardians_use_pid_namespace(all, dir, why, sizeof why))
        printf("in a PID namespace\n");
    else
        printf("in no PID namespace: %s\n", why);
    printf("The worst of %u rounds, in ms:\n", rounds);
    printf("services   killed   each further one   allowance   cleaned up   started\n");
    for (unsigned i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        static double one_ms;
        struct worst worst = {0};

        for (unsigned round = 0; round < rounds; round++)
            measure(&loop, all, log, counts[i], &worst);
        if (i == 0)
            one_ms = worst.killed_ms;
        double allowance_ms = counts[i] * (double)ALLOWANCE_US / 1e3;
        bool is_late = worst.killed_ms - one_ms > allowance_ms ||
                       worst.cleaned_up_ms > allowance_ms + SELF_FENCING_MARGIN_MS;
        printf("%8u %8.1f %18.2f %11.1f %12.1f %9.1f%s\n", counts[i], worst.killed_ms,
               (worst.killed_ms - one_ms) / counts[i], allowance_ms, worst.cleaned_up_ms,
               worst.started_ms, is_late ? "   FAIL" : "");
    }
    guardians_close(all);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
    unlink(log);
    rmdir(dir);
    return 0;
}
