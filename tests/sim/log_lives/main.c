/* Random lives of a log on real files: writes, cuts and snapshots, by processes that are killed, on
 * a disk on which calls fail that libraft does not check. In every third life, files are deleted
 * instead. The simulation has no such files.
 *
 *     log-lives [--seeds N] [--seconds N] [--from SEED] [--faults PERMILLE]
 *
 * After each life the next process must find what was acknowledged, and nothing that was cut off.
 * Ends with 0 if that holds for all. The directory of a history that fails stays. With --seconds,
 * no history begins after that time. */
#include <getopt.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "tests/sim/log_lives/life.h"

enum { LIVES = 12, SEGMENT_BYTES = 16 * 4096, LIFE_MS = 300 };

static void remove_folder(const char *dir)
{
    pid_t pid = fork();

    if (pid == 0) {
        execlp("rm", "rm", "-rf", dir, NULL);
        _exit(127);
    }
    waitpid(pid, NULL, 0);
}

/* Returns whether all went well. */
static bool live_once(const struct life *life)
{
    int status;
    pid_t pid = fork();

    if (pid == 0)
        life_run(life);
    if (waitpid(pid, &status, 0) != pid)
        return false;
    if (WIFSIGNALED(status))
        return WTERMSIG(status) == SIGKILL;
    return WEXITSTATUS(status) == LIFE_ENDED || WEXITSTATUS(status) == LIFE_GAVE_UP;
}

static bool run(struct known *known, unsigned seed, unsigned faults)
{
    char dir[] = "/tmp/holdfast-log-XXXXXX";

    memset(known, 0, sizeof *known);
    if (mkdtemp(dir) == NULL) {
        perror(dir);
        return false;
    }
    for (unsigned i = 0; i < LIVES; i++) {
        const bool deletes = i % 3 == 1;
        const struct life life = {.dir = dir,
                                  .known = known,
                                  .seed = seed * LIVES + i,
                                  .faults = deletes ? 0 : faults,
                                  .deletes = deletes,
                                  .segment_size = SEGMENT_BYTES,
                                  .ms = 10 + (seed * 7919 + i * 104729) % LIFE_MS};
        if (!live_once(&life)) {
            printf("seed %u FAILED in life %u: %s\n", seed, i, dir);
            return false;
        }
    }
    remove_folder(dir);
    return true;
}

static double now_s(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

int main(int argc, char **argv)
{
    static const struct option options[] = {{"seeds", required_argument, NULL, 'n'},
                                            {"seconds", required_argument, NULL, 'd'},
                                            {"from", required_argument, NULL, 's'},
                                            {"faults", required_argument, NULL, 'f'},
                                            {NULL, 0, NULL, 0}};
    unsigned seeds = 0, seconds = 0, from = 1, faults = 100, played = 0, failed = 0;
    double began_s = now_s();
    uint64_t lives = 0, cuts = 0, snapshots = 0, installed = 0, hit = 0, deleted = 0;
    struct known *known =
        mmap(NULL, sizeof *known, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    int option;

    while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
        unsigned *to = option == 'n'   ? &seeds
                       : option == 'd' ? &seconds
                       : option == 's' ? &from
                                       : &faults;
        if (option == '?')
            return 2;
        *to = (unsigned)strtoul(optarg, NULL, 10);
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (seeds == 0)
        seeds = seconds > 0 ? UINT_MAX : 20;
    for (; played < seeds && (seconds == 0 || now_s() - began_s < seconds); played++) {
        if (!run(known, from + played, faults)) {
            printf("replay: %s --from %u --seeds 1 --faults %u\n", argv[0], from + played, faults);
            failed++;
        }
        lives += known->lives;
        cuts += known->cuts;
        snapshots += known->snapshots;
        installed += known->installed;
        hit += known->faults;
        deleted += known->deleted;
    }
    printf("%u histories of a log, %u failed: %" PRIu64 " lives, %" PRIu64 " cuts, %" PRIu64
           " snapshots, %" PRIu64 " installed, %" PRIu64 " calls failed, %" PRIu64
           " files deleted\n",
           played, failed, lives, cuts, snapshots, installed, hit, deleted);
    return failed != 0;
}
