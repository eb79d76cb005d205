/* The standard process metrics of a Prometheus exporter, for holdfast-web. */
#include <dirent.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/os/process.h"
#include "clients/web/metrics/exposition.h"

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

void add_process_metrics(struct exposition *e)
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
