/* Random histories of a replicated PostgreSQL (world.h).
 *
 *     database [--seeds N] [--seconds N] [--from SEED] [--until-failure] [--trace]
 *              [--only archive] [--reach-every-excuse]
 *
 * With --seconds, no history begins after that time. With --only, the other seeds are skipped,
 * and the exemptions to be reached are those of the archive. Exits with 0 if the oracles
 * (oracle*.c) are content with all of them. */
#include <getopt.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "tests/sim/database/wal.h"
#include "tests/sim/excuse.h"

enum { BOOT_MS = 100000, FAULTS_MS = 30000, SETTLE_MS = 120000 };
/* Few seeds have an archive, because their histories last longer, and cost several times as much.
 */
enum { ARCHIVE_EVERY = 20, ARCHIVE_FIRST = 8, ARCHIVE_STRETCH = 3 };

struct world world;

void trace(const struct node *n, const char *format, ...)
{
    va_list args;

    if (!world.traces)
        return;
    printf("[%6" PRIu64 "] %s ", world.now_ms - BOOT_MS, n != NULL ? n->name : "--");
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    putchar('\n');
}

void fail(const char *format, ...)
{
    va_list args;

    printf("seed %" PRIu64 " FAILED: ", world.seed);
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    putchar('\n');
    _exit(1);
}

bool chance(unsigned per_mille)
{
    return rng_chance(&world.rng, per_mille);
}

uint64_t between(uint64_t low, uint64_t high)
{
    return rng_range(&world.rng, low, high);
}

uint64_t delay_ms(uint64_t usual_ms, uint64_t late_ms)
{
    return between(0, !world.is_healed && chance(world.lateness) ? late_ms : usual_ms);
}

bool lasts(uint64_t until_ms)
{
    return world.now_ms < until_ms;
}

bool is_due(uint64_t at_ms)
{
    return at_ms != 0 && world.now_ms >= at_ms;
}

static bool has_archive(uint64_t seed)
{
    return seed % ARCHIVE_EVERY == ARCHIVE_FIRST;
}

static void set_up(uint64_t seed)
{
    static const unsigned counts[] = {2, 3, 3, 3, 4, 5};
    static const enum replication modes[] = {REPLICATION_SYNCHRONOUS, REPLICATION_SYNCHRONOUS,
                                             REPLICATION_SYNCHRONOUS, REPLICATION_STRICT,
                                             REPLICATION_STRICT,      REPLICATION_ASYNCHRONOUS};

    world.seed = seed;
    world.has_archive = has_archive(seed);
    /* Large records give the disks real sizes. */
    world.record_bytes = world.has_archive ? 64 << 20 : 64;
    world.load = 100;
    world.epoch = 1;
    world.now_ms = BOOT_MS;
    rng_seed(&world.rng, seed, 0);
    world.count = counts[between(0, 5)];
    cluster_set_mode(modes[between(0, 5)]);
    EACH_NODE (n) {
        n->id = (unsigned)(n - world.nodes);
        n->name[0] = 'n';
        n->name[1] = (char)('1' + n->id);
        n->boots_ms = world.now_ms + (chance(200) ? between(0, 3000) : 0);
    }
    if (world.has_archive)
        repository_choose();
    if (chance(300)) { /* The cluster takes over a database. */
        struct node *n = &world.nodes[between(0, world.count - 1)];

        postgres_create(&n->data);
        wal_install(n);
    }
    faults_choose();
}

static void tick(void)
{
    world.now_ms += TICK_MS;
    postgres_tick();
    cluster_tick();
    faults_tick();
    repository_tick();
    tools_tick();
    processes_tick();
    oracle_archive_tick();
}

static void play(uint64_t seed)
{
    const char *complaint = NULL;
    uint64_t stretch = has_archive(seed) ? ARCHIVE_STRETCH : 1;

    set_up(seed);
    while (lasts(BOOT_MS + stretch * FAULTS_MS))
        tick();
    trace(NULL, "no further faults");
    world.is_healed = true;
    while ((complaint = oracle_complaint()) != NULL &&
           lasts(BOOT_MS + stretch * (FAULTS_MS + SETTLE_MS)))
        tick();
    if (complaint != NULL)
        fail("after the healing, %s", complaint);
}

/* Returns whether the history has passed. */
static bool play_apart(uint64_t seed, uint64_t *shared_commits)
{
    int status = 0;
    pid_t pid = fork();

    if (pid == 0) {
        play(seed);
        *shared_commits += oracle_commit_count();
        excuses_submit();
        _exit(0);
    }
    if (pid < 0 || waitpid(pid, &status, 0) != pid) {
        perror("database");
        exit(2);
    }
    if (WIFSIGNALED(status))
        printf("seed %" PRIu64 " FAILED: %s\n", seed, strsignal(WTERMSIG(status)));
    return status == 0;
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
                                            {"until-failure", no_argument, NULL, 'u'},
                                            {"reach-every-excuse", no_argument, NULL, 'r'},
                                            {"only", required_argument, NULL, 'o'},
                                            {"trace", no_argument, NULL, 't'},
                                            {NULL, 0, NULL, 0}};
    uint64_t *commits =
        mmap(NULL, sizeof *commits, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    double began_s = now_s();
    uint64_t seeds = 0, seconds = 0, from = 1, played = 0, failed = 0;
    bool stops = false, reaches_every_excuse = false, needs_archive = false;

    for (int option; (option = getopt_long(argc, argv, "", options, NULL)) != -1;) {
        if (option == '?' || (option == 'o' && strcmp(optarg, "archive") != 0))
            return 2;
        if (option == 'n' || option == 'd' || option == 's')
            *(option == 'n'   ? &seeds
              : option == 'd' ? &seconds
                              : &from) = strtoull(optarg, NULL, 10);
        needs_archive |= option == 'o';
        stops |= option == 'u';
        reaches_every_excuse |= option == 'r';
        world.traces |= option == 't';
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    excuses_share();
    if (seeds == 0)
        seeds = seconds > 0 ? UINT64_MAX : 1;
    for (uint64_t seed = from; seed - from < seeds && !(stops && failed > 0) &&
                               (seconds == 0 || now_s() - began_s < (double)seconds);
         seed++) {
        if (needs_archive && !has_archive(seed))
            continue;
        played++;
        if (play_apart(seed, commits))
            continue;
        printf("replay: %s --from %" PRIu64 " --trace\n", argv[0], seed);
        failed++;
    }
    excuses_print();
    bool is_complete =
        !reaches_every_excuse ||
        (needs_archive ? excuses_are_reached(EXCUSES_OF_ARCHIVES, EXCUSES)
                       : excuses_are_reached(EXCUSES_OF_CLUSTERS, EXCUSES_OF_ARCHIVES));

    printf("%" PRIu64 " histories of a database from seed %" PRIu64 ", %" PRIu64 " failed: %" PRIu64
           " acknowledged commits\n",
           played, from, failed, *commits);
    return failed != 0 || !is_complete;
}
