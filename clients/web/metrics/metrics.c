#include "clients/web/metrics/metrics.h"

#include <dirent.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/file.h"
#include "base/os/process.h"
#include "clients/web/alerts/alerts.h"
#include "clients/web/core/config.h"
#include "clients/web/daemon/daemon_client.h"
#include "clients/web/login/login.h"
#include "clients/web/metrics/exposition.h"

/* Timeouts for querying the daemon, well within Prometheus's default scrape timeout of 10 s. */
enum { SCRAPE_MS = 3000, RECHECK_MS = 1000 };

struct scrape {
    struct exchange *x;
    struct exposition exposition;
    struct client *client;
    uint64_t end_ms;
    const char *message; /* The last error's text, in the request's arena. */
};

/* Fetch and add the page of metrics that begins after the group `*after`, and advance `*after`; to
 * 0 after the last page. Returns ERROR_RETRY if quorum was lost since the first page. */
static uint32_t add_metrics_page(struct scrape *s, uint64_t *after)
{
    uint64_t now_ms = clock_boot_ms();
    [[gnu::cleanup(arena_release)]] struct arena arena = {0};
    const struct value *answer;
    const char *message = "";

    if (now_ms >= s->end_ms)
        return ERROR_TIMEOUT;
    uint32_t code =
        request_call(s->client, "node.metrics", TREE_OF(TREE_PAIR("after", tree_uint(*after))),
                     (unsigned)(s->end_ms - now_ms), &arena, &answer, &message);
    if (code != 0) {
        s->message = arena_printf(s->x->arena, "%s", message);
    } else if (*after != 0 && !value_is_true(answer, "current")) {
        code = ERROR_RETRY;
    } else {
        if (*after == 0)
            add_node_metrics(&s->exposition, answer);
        add_group_metrics(&s->exposition, answer);
        *after = value_number(answer, "next");
    }
    return code;
}

/* Add all of the daemon's metrics or none: with a partial list, the missing groups would seem to
 * have been deleted. */
static uint32_t add_daemon_samples(struct scrape *s)
{
    uint64_t after = 0;
    uint32_t code;

    do
        code = add_metrics_page(s, &after);
    while (code == 0 && after != 0);
    if (code != 0)
        exposition_release(&s->exposition);
    return code;
}

/* Return whether the daemon answers a small call. A scrape that has run out of time may have spent
 * it waiting for memory behind large answers (clients/web/http/memory_limit.h), which is no fault
 * of the daemon. */
static bool daemon_is_responsive(struct exchange *x)
{
    const struct value *answer;
    const char *message;

    uint32_t code = daemon_link_call(x->web->link, NULL, "node.metrics",
                                     TREE_OF(TREE_PAIR("after", tree_uint(UINT64_MAX))), RECHECK_MS,
                                     x->arena, &answer, &message);
    return code == 0;
}

static bool error_means_daemon_is_down(uint32_t code)
{
    return code == RPC_S_SERVER_UNAVAILABLE || code == RPC_S_CALL_FAILED || code == ERROR_TIMEOUT ||
           code == ERROR_NOT_READY;
}

static void add_web_samples(struct exposition *e, const struct web *web)
{
    exposition_add(e, METRIC_WEB_INFO, LABELS("node", web->config->node), 1);
    for (enum login_result i = 0; i < LOGIN_RESULT_COUNT; i++)
        exposition_add(e, METRIC_LOGINS, LABELS("result", login_result_name(i)),
                       (double)login_count_by_result(web->login, i));
    exposition_add(e, METRIC_ALERT_RUNS, LABELS("result", "delivered"),
                   (double)alerts_count_program_runs(web->alerts, true));
    exposition_add(e, METRIC_ALERT_RUNS, LABELS("result", "failed"),
                   (double)alerts_count_program_runs(web->alerts, false));
}

/* Get when the machine was booted, in seconds since 1970; 0: not known. The kernel's own figure is
 * the same in each scrape, unlike a difference of two clocks. */
static double boot_time(void)
{
    char line[256];

    return file_find_line("/proc/stat", "btime ", line, sizeof line) ? strtod(line, NULL) : 0;
}

static void add_descriptor_samples(struct exposition *e)
{
    DIR *dir = opendir("/proc/self/fd");
    struct rlimit limit;
    int count = -1; /* Do not count the descriptor of `dir` itself. */

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
        exposition_add(e, METRIC_MAX_FDS, NULL, (double)limit.rlim_cur);
    if (dir == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;)
        count += entry->d_name[0] != '.';
    closedir(dir);
    exposition_add(e, METRIC_OPEN_FDS, NULL, count);
}

/* Add the standard process metrics of a Prometheus exporter. Those that /proc does not report are
 * left out. */
static void add_process_metrics(struct exposition *e)
{
    struct process_stat stat;
    double boot = boot_time();

    exposition_add(e, METRIC_CPU, NULL, (double)clock_cpu_ms() / 1000);
    add_descriptor_samples(e);
    if (!process_read_stat_file("/proc/self/stat", &stat))
        return;
    exposition_add(e, METRIC_VIRTUAL, NULL, (double)stat.virtual_bytes);
    exposition_add(e, METRIC_RESIDENT, NULL,
                   (double)stat.resident_pages * (double)sysconf(_SC_PAGESIZE));
    if (boot > 0)
        exposition_add(e, METRIC_START, NULL,
                       boot + (double)stat.start_ticks / (double)sysconf(_SC_CLK_TCK));
}

void metrics_handle(struct exchange *x)
{
    struct scrape s = {.x = x, .end_ms = clock_boot_ms() + SCRAPE_MS};
    struct bytes text = BYTES_INIT;

    if (!(x->web->config->metrics_open || login_require_role(x, ROLE_READ)) || !http_require_get(x))
        return;
    uint32_t code = daemon_link_open(x->web->link, NULL, x->arena, &s.client, &s.message);
    if (code == 0) {
        do
            code = add_daemon_samples(&s);
        while (code == ERROR_RETRY);
        client_close(s.client);
    }
    if (code == ERROR_TIMEOUT && daemon_is_responsive(x)) {
        code = RPC_S_SERVER_TOO_BUSY;
        s.message = "the metrics could not be gathered in time";
    }
    if (code != 0 && !error_means_daemon_is_down(code)) {
        http_answer_error(x, code, s.message);
        return;
    }
    exposition_add(&s.exposition, METRIC_DAEMON_UP, NULL, code == 0);
    if (code != 0)
        exposition_add(&s.exposition, METRIC_QUORUM, NULL, 0);
    add_web_samples(&s.exposition, x->web);
    add_process_metrics(&s.exposition);
    exposition_finish(&s.exposition, &text);
    http_answer_bytes(x, 200, EXPOSITION_TYPE, &text);
}
