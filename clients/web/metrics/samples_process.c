/* The metrics that every exporter has of its own process. */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "clients/web/metrics/samples.h"

/* Fields of /proc/PID/stat, as proc(5) counts them. */
enum { STAT_AFTER_NAME = 3, STAT_START_TICKS = 22, STAT_VIRTUAL_BYTES = 23, STAT_PAGES = 24 };

/* Read the fields up to STAT_PAGES. Those that are no numbers become 0. */
static bool read_stat(double ret[STAT_PAGES + 1])
{
    char line[1024];
    FILE *file = fopen("/proc/self/stat", "re");

    if (file == NULL)
        return false;
    const char *at = fgets(line, sizeof line, file) != NULL ? strrchr(line, ')') : NULL;
    fclose(file);
    for (unsigned field = STAT_AFTER_NAME; field <= STAT_PAGES; field++) {
        at = at != NULL ? strchr(at + 1, ' ') : NULL;
        if (at == NULL)
            return false;
        ret[field] = strtod(at, NULL);
    }
    return true;
}

/* Get when the machine was booted, in seconds since 1970; 0: not known. The kernel's own figure is
 * the same in each scrape, unlike a difference of two clocks. */
static double boot_time(void)
{
    char line[256];

    return file_find_line("/proc/stat", "btime ", line, sizeof line) ? strtod(line, NULL) : 0;
}

static void add_files(struct exposition *e)
{
    DIR *dir = opendir("/proc/self/fd");
    struct rlimit limit;
    int count = -1; /* `dir` itself is one. */

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
        exposition_add(e, METRIC_MAX_FDS, NULL, (double)limit.rlim_cur);
    if (dir == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;)
        count += entry->d_name[0] != '.';
    closedir(dir);
    exposition_add(e, METRIC_OPEN_FDS, NULL, count);
}

void samples_of_process(struct exposition *e)
{
    double stat[STAT_PAGES + 1], boot = boot_time();

    exposition_add(e, METRIC_CPU, NULL, (double)clock_cpu_ms() / 1000);
    add_files(e);
    if (!read_stat(stat))
        return;
    exposition_add(e, METRIC_VIRTUAL, NULL, stat[STAT_VIRTUAL_BYTES]);
    exposition_add(e, METRIC_RESIDENT, NULL, stat[STAT_PAGES] * (double)sysconf(_SC_PAGESIZE));
    if (boot > 0)
        exposition_add(e, METRIC_START, NULL,
                       boot + stat[STAT_START_TICKS] / (double)sysconf(_SC_CLK_TCK));
}
