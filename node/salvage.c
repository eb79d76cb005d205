#include "node/salvage.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/memory.h"
#include "node/host/config/config.h"
#include "node/host/data_dir.h"
#include "node/host/identity/own_id.h"
#include "node/quorum/membership/recovery.h"
#include "node/salvage_private.h"

enum { KEPT_LINES = 10, LOST_LINES = 1000, FAILED = 1 };

struct salvage {
    const struct config *config;
    struct data_dir *data_dir;
    struct offline_log *log;
    struct replay_node node;
};

/* Print `why` and free it. */
static int print_failure(char *why)
{
    fflush(stdout);
    fprintf(stderr, "holdfastd: %s\n", why);
    free(why);
    return FAILED;
}

static void print_commands_before_truncation(const struct salvage *s, uint64_t cut)
{
    puts("\nThe last commands that stay in the Raft log:");
    salvage_list_log(s->log, offline_log_first_index(s->log), cut - 1, KEPT_LINES);
}

/* Find the first Raft entry to drop: the one that crashes the daemon, or `before` if earlier.
 * `cluster recover` must work on the remaining log. On failure, print why and return 0. */
static uint64_t find_truncation_point(const struct salvage *s, uint64_t before)
{
    uint64_t end = offline_log_last_index(s->log) + 1, cut = before != 0 ? before : end;
    struct replay_result r = salvage_replay(s->log, &s->node, cut - 1);

    if (r.end == REPLAY_ENTRY) {
        printf("Applying entry %" PRIu64 " of the Raft log %s.\n", r.entry, r.how);
        cut = r.entry;
        r = salvage_replay(s->log, &s->node, cut - 1);
    }
    if (r.end == REPLAY_DONE && cut < end)
        return cut;
    if (r.end == REPLAY_DONE || r.end == REPLAY_RECOVERY)
        print_commands_before_truncation(s, cut);
    if (r.end == REPLAY_DONE)
        print_failure(
            xstrdup("no entry of this node's Raft log causes a crash, so nothing was changed. If "
                    "other nodes crash, their logs may be longer: try there. To truncate the log "
                    "anyway, name the first entry to drop with --before ENTRY"));
    else if (r.end == REPLAY_RECOVERY)
        print_failure(
            xasprintf("the recovery from the state before entry %" PRIu64 " %s, so nothing was "
                      "changed. An earlier command has caused this: name its entry with --before "
                      "ENTRY",
                      cut, r.how));
    else if (r.end == REPLAY_SNAPSHOT)
        print_failure(
            xasprintf("reading the snapshot %s, so nothing was changed. Try another node, or "
                      "restore a backup",
                      r.how));
    else if (r.end == REPLAY_ENTRY)
        print_failure(xasprintf("applying entry %" PRIu64
                                " %s, although it worked the first time. Nothing "
                                "was changed. Check this machine's memory, or try another node",
                                r.entry, r.how));
    return 0;
}

static int back_up_and_truncate(const struct salvage *s, uint64_t cut)
{
    char *copy = NULL;

    if (salvage_back_up_data(s->config->data_dir, &copy) != 0)
        return print_failure(copy);
    printf("\nA copy of the data is in %s.\n", copy);
    free(copy);
    uint32_t code = recovery_note_salvage(s->data_dir);
    if (code != 0)
        return print_failure(xasprintf("cannot write to %s: %s. Nothing was dropped",
                                       data_dir_raft_dir(s->data_dir), error_text(code)));
    offline_log_truncate(s->log, cut);
    printf("The Raft log now ends with entry %" PRIu64
           ". Keep holdfastd stopped on all other nodes. Start it on this one, and run `holdfast "
           "cluster recover` here.\n",
           cut - 1);
    return 0;
}

static int salvage_log(const struct salvage *s, struct salvage_request request)
{
    /* Entry 1 is raft's first configuration. */
    uint64_t first = offline_log_first_index(s->log) > 2 ? offline_log_first_index(s->log) : 2;
    uint64_t last = offline_log_last_index(s->log);

    if (request.before != 0 && (request.before < first || request.before > last))
        return print_failure(xasprintf(
            "entry %" PRIu64
            " cannot be dropped: the Raft log after the newest snapshot has the entries %" PRIu64
            " to %" PRIu64,
            request.before, first, last));
    uint64_t cut = find_truncation_point(s, request.before);
    if (cut == 0)
        return FAILED;
    print_commands_before_truncation(s, cut);
    printf("\nThe commands that are lost by dropping the entries %" PRIu64 " to %" PRIu64 ":\n",
           cut, last);
    salvage_list_log(s->log, cut, last, LOST_LINES);
    if (request.confirmed)
        return back_up_and_truncate(s, cut);
    puts("\nNothing was changed. Add --yes to drop these entries.");
    return 0;
}

int salvage_run(const struct config *config, struct salvage_request request)
{
    struct salvage s = {.config = config};
    struct joined joined;
    struct stat st;
    char *why = NULL;

    if (!own_id_recall(config->data_dir, &joined) || joined.id == 0)
        return print_failure(
            xasprintf("%s has no cluster data that this user can read: run --salvage on a "
                      "node of the cluster, as the user of its daemon",
                      config->data_dir));
    uint32_t code = data_dir_open(config->data_dir, &s.data_dir, &why);
    if (code == ERROR_BUSY) {
        free(why);
        return print_failure(xasprintf("holdfastd runs on %s: stop it first", config->data_dir));
    }
    if (code != 0)
        return print_failure(why);
    const char *raft_dir = data_dir_raft_dir(s.data_dir);
    s.node = (struct replay_node){.name = config->node,
                                  .disk = data_dir_disk(s.data_dir),
                                  .id = joined.id,
                                  .epoch = data_dir_epoch(s.data_dir)};
    int status;
    if (stat(raft_dir, &st) == 0 && st.st_uid != geteuid()) {
        status =
            print_failure(xasprintf("%s belongs to user %u, who could not read the new files: run "
                                    "--salvage as that user",
                                    raft_dir, (unsigned)st.st_uid));
    } else if (offline_log_open(raft_dir, &s.log, &why) != 0) {
        status = print_failure(why);
    } else {
        status = salvage_log(&s, request);
        offline_log_close(s.log);
    }
    data_dir_close(s.data_dir);
    return status;
}
