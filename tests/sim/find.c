#include "tests/sim/find.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "tests/sim/choice.h"
#include "tests/sim/history.h"

const char *find_path(uint64_t seed)
{
    static char path[PATH_MAX];
    const char *directory = getenv("HOLDFAST_TEST_RESULTS");

    snprintf(path, sizeof path, "%s/find-%" PRIu64 ".txt",
             directory != NULL ? directory : "build/finds", seed);
    for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        mkdir(path, 0777); /* An error shows when the file is written. */
        *slash = '/';
    }
    return path;
}

static bool write_file(const struct schedule *s, const char *failure, const char *path)
{
    char partial[PATH_MAX];

    snprintf(partial, sizeof partial, "%s.partial", path);
    FILE *f = fopen(partial, "w");

    if (f != NULL) {
        fprintf(f, "# It failed with: %.*s\n", (int)strcspn(failure, "\n"), failure);
        schedule_write(s, f);
    }
    if (f != NULL && fclose(f) == 0 && rename(partial, path) == 0)
        return true;
    printf("cannot write %s: %s\n", path, strerror(errno));
    return false;
}

static void on_shrunk(const struct schedule *s, const char *failure, void *path)
{
    write_file(s, failure, path);
}

/* A scenario checks after every command what a seed checks after some. That is slow, and may show
 * another fault first. So the shrinking does without those checks, unless the failure is theirs.
 * Updates `failure`. Returns false if the scenario does not fail. */
static bool choose_checks(struct schedule *s, char *failure)
{
    char seen[FAILURE_BYTES];

    s->skips_sampled_checks = true;
    if (history_try(s, seen) || !failures_are_alike(seen, failure)) {
        s->skips_sampled_checks = false;
        if (history_try(s, seen))
            return false;
    }
    memcpy(failure, seen, FAILURE_BYTES);
    return true;
}

bool find_keep(struct schedule *s, const char *failure, const char *path, const char *options)
{
    char latest[FAILURE_BYTES];

    snprintf(latest, sizeof latest, "%s", failure);
    if (scenarios_are_played() &&
        !((s->is_scenario || schedule_record(s)) && choose_checks(s, latest))) {
        printf("%s is not written: the history cannot be repeated without its seed\n", path);
        return false;
    }
    if (!write_file(s, latest, path))
        return false;
    printf("replay: %s%s --file %s --trace\n", program_invocation_name, options, path);
    schedule_shrink(s, latest, on_shrunk, (void *)path);
    printf("%s has shrunk to %zu steps: %s\n", path, s->count, latest);
    return true;
}
