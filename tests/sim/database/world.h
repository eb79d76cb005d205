/* A replicated PostgreSQL of two to five copies, on a virtual clock.
 *
 * The real driver runs on each node, with its rules, its texts and its order of steps. Only the
 * files that touch the machine are replaced:
 *
 *   process.c    the monitor, and resources/driver/
 *   cluster.c    the daemon: attributes, lagging replicas, and the choice of the primary's node
 *   server.c     server.h, sql.h and settings.h of the driver, over the model in postgres.c
 *   directory.c  directory.h
 *   repairs.c    rewind.h, kept_files.h and timelines.h
 *   tool.c       tool.h
 *   wal_files.c  backups/wal_files.h, over disk.h
 *
 * Each twentieth history has an archive. Only then is the WAL in files (wal.h), which are removed
 * or fill the disks.
 *
 * Not covered: passwords, the user's settings, hangs of standbys or of drivers, restored disks,
 * slots other than Holdfast's own, .partial files, and commands that lose files. Each history has a
 * process of its own, so nothing is freed. */
#ifndef HOLDFAST_SIM_DATABASE_WORLD_H
#define HOLDFAST_SIM_DATABASE_WORLD_H

#include "resources/schema/describe.h"
#include "resources/types/postgresql/instance.h"
#include "tests/sim/rng.h"

enum {
    NODE_COUNT_MAX = 5,
    RECORDS_MAX = 8192,
    TIMELINES_MAX = 64,
    HISTORY_BYTES = TIMELINES_MAX * 32,
    PROGRAMS_MAX = 8,
    TICK_MS = 10,
};

/* A record of WAL. Its number is its position in `world.records`. */
struct wal_record {
    unsigned timeline;
    unsigned index; /* In each WAL that has it. */
    unsigned era;   /* See oracle.c. */
    unsigned previous;
    const struct node *writer;
    bool is_commit, is_acknowledged, is_checkpoint;
    bool is_set_aside; /* A directory that a clone has replaced has it. */
};

struct directory {
    uint64_t system; /* 0: the directory is empty. */
    uint64_t lineage;
    bool is_standby;
    bool is_damaged; /* A server that starts in it as the primary exits. */
    /* The newest history file, and the length of the WAL at which it says that each earlier
     * timeline was left; 0: that one is no ancestor. */
    unsigned timeline, ends[TIMELINES_MAX];
    uint16_t births[TIMELINES_MAX]; /* The first record of each of those timelines. */
    unsigned length;
    unsigned redo; /* The index of the checkpoint at which a recovery begins. */
    uint16_t wal[RECORDS_MAX];
};

/* The replication slot of retention.h. */
struct slot {
    bool exists;
    unsigned held; /* An index of the WAL; 0: the slot is lost. */
};

/* What the driver's other files of settings say. */
struct wal_settings {
    bool holds_archive, never_recycles, knows_command;
    uint64_t slot_bytes_max; /* 0: there is no bound. */
};

/* What role.conf says. */
struct role {
    struct node *source; /* Of primary_conninfo; NULL: none. */
    bool needs_primary;
    unsigned quorum, members; /* Of synchronous_standby_names. */
    bool has_bare_name;       /* That setting lists a node's name without a suffix. */
    char names[128];
    unsigned restored_timeline; /* The standby fetches it with restore_command; 0: it does not. */
    struct wal_settings wal;
};

/* Each process of a server reads role.conf at a time of its own. */
struct reader {
    struct role role;
    uint64_t reload_ms; /* 0: no signal is pending. */
};

/* A standby's WAL receiver, and the WAL sender that serves it. */
struct stream {
    struct node *source; /* NULL: there is no receiver. */
    pid_t source_pid, receiver_pid;
    struct reader sender;
    unsigned flushed; /* As the sender knows it. */
    uint64_t heard_ms;
};

struct server {
    pid_t postmaster_pid;
    pid_t pid; /* Of the startup process, and so new after a crash; 0: no server runs. */
    bool is_primary, is_promoting;
    uint64_t ready_ms; /* It refuses connections until then. */
    uint64_t exit_ms;  /* The end of a shutdown; 0: there is none. */
    struct reader session, startup, checkpointer;
    /* Of a primary, as lengths of the WAL. */
    unsigned confirmed, released;
    /* Of a standby. */
    unsigned replayed;
    bool has_received;
    bool is_mute; /* It refuses logins, but streams. */
    struct stream stream;
    uint64_t retry_ms;
    uint64_t next_checkpoint_ms;
    uint64_t disk_hangs_ms; /* Until then, a primary writes nothing, and cannot be killed. */
};

/* The order that the node has for the promotion. */
enum promotion {
    PROMOTION_NONE,
    PROMOTION_STARTING,
    PROMOTION_ONLINE,
    PROMOTION_STOPPING,
    PROMOTION_OVER, /* The cluster does not know that yet. */
};

/* A program that a driver has started. */
struct program {
    pid_t pid; /* 0: the place is free. */
    const char *name;
    struct node *source;
    uint64_t end_ms;
    bool has_failed, has_ended;
    /* Of a shell: the commands that it runs; NULL: none. */
    const char *archive_command, *restore_command;
    const struct inode *input;
    bool has_fetched_input; /* After a failure, restore_command has returned the same file. */
};

struct node {
    unsigned id;
    char name[4];

    /* The disk. */
    struct directory data, new_data;
    char role_text[512];
    struct role role;
    struct slot slot;
    bool is_marked_rewinding, is_marked_starting;
    /* What has become of the last pg_rewind. */
    bool is_rewound, is_half_rewound, lacks_wal_to_rewind;

    /* The machine. Each time is 0 if nothing is planned. */
    bool has_power, has_lease;
    uint64_t declared_down_ms, dies_ms, boots_ms;
    uint64_t incarnation;
    unsigned applied; /* The index of its replica. */
    struct server server;

    /* The monitor. */
    bool is_online, must_stop;
    bool is_stuck;  /* The copy has been killed, but its server does not exit. */
    bool has_hung;  /* The copy has failed by a timeout, and has not been online since. */
    unsigned holds; /* A bit for each enum hold_kind. */
    enum promotion promotion;
    unsigned promotion_index; /* The node learns of the promotion with this entry. */
    char archive_warning[1024];

    /* What the replaced files of the driver remember. It goes with the driver. */
    struct {
        pid_t server_pid;
        bool is_recovering;
        uint64_t answered_ms;
        uint64_t commit_ms; /* When a trial commit began to hang; 0: none has. */
        enum replication mode;
        struct program programs[PROGRAMS_MAX];
        uint64_t
            tools_lineage; /* Of the record that the driver knew at its last archive_command. */
    } driver;

    /* Each trouble lasts until its time. */
    uint64_t paused_ms, replica_lags_ms, writes_lag_ms, receiver_lags_ms, replay_lags_ms;
    uint64_t checkpoint_ms, cut_ms[NODE_COUNT_MAX];
};

struct world {
    uint64_t seed, now_ms;
    struct rng rng;
    bool traces, is_healed;
    bool has_archive, has_restore_command, refuses_duplicates;
    bool has_lost_files; /* A file was removed or overwritten since the oracle has looked. */
    uint64_t record_bytes;
    unsigned load;     /* In how many of a thousand ticks a primary commits. */
    unsigned lateness; /* How often in a thousand something is late. */
    struct node nodes[NODE_COUNT_MAX];
    unsigned count;
    struct node *current; /* Its driver runs; NULL: none does. */
    struct record record; /* As committed. */
    uint64_t epoch;
    uint64_t stranger_ms; /* Until then, a standby outside the set goes by each node's name. */
    /* The primary with this pid has a transaction with many savepoints open, until that time. */
    pid_t savepoints_pid;
    uint64_t savepoints_ms;
    enum replication mode;
    struct wal_record records[RECORDS_MAX];
    unsigned record_count;
    pid_t last_pid;
};
extern struct world world;

#define EACH_NODE(n) for (struct node * (n) = world.nodes; (n) < world.nodes + world.count; (n)++)

/* ------------------------------------------------------------------- main.c */

void trace(const struct node *n, const char *format, ...) __attribute__((format(printf, 2, 3)));
void fail(const char *format, ...) __attribute__((format(printf, 1, 2), noreturn));
bool chance(unsigned per_mille);
uint64_t between(uint64_t low, uint64_t high);
/* Get a time up to `usual_ms`; until the healing, now and then one up to `late_ms`. */
uint64_t delay_ms(uint64_t usual_ms, uint64_t late_ms);
bool lasts(uint64_t until_ms);
bool is_due(uint64_t at_ms);

/* ---------------------------------------------------------------- process.c */

/* Let each driver run until it waits. */
void processes_tick(void);
/* Start a driver. One that runs is killed between any two of its steps. */
void process_start(struct node *n);
/* Kill the copy with all that it has started, as the guardian does. A server whose disk hangs
 * stays, and even commits for a moment when the disk is back. */
void process_kill_copy(struct node *n);
bool process_runs(const struct node *n);
/* For the running driver: wait, or now and then lose the processor. */
void process_sleep(uint64_t ms);
void process_hesitate(void);

/* ---------------------------------------------------------------- cluster.c */

void cluster_tick(void);
void cluster_admit(struct node *n);
void cluster_declare_down(struct node *n);
/* Go back to an earlier state, in a new epoch. Returns false if there is none with a record. */
bool cluster_recover_by_force(void);
void cluster_set_mode(enum replication mode);
void cluster_give_consent(const struct node *n);
void cluster_accept_archive_gap(void);
bool cluster_accepts_archive_gap(void);
bool cluster_has_consent(const struct node *n);
bool cluster_has_score(const struct node *n);
/* Return whether a write of the record is on its way. */
bool cluster_record_may_change(void);
/* Get the node that has the promotion; NULL: none. */
struct node *cluster_promoted(void);

/* --------------------------------------------------------------- postgres.c */

void postgres_tick(void);
void postgres_create(struct directory *d);
void postgres_start(struct node *n);
void postgres_reload(struct node *n);
/* Do a checkpoint or a restartpoint now. */
void postgres_checkpoint(struct node *n);
/* Do what a primary does for a base backup. Returns false if it has run out of space. */
bool postgres_back_up(struct node *n);
void postgres_shut_down(struct node *n);
/* A backend has crashed, so the postmaster ends all processes, and recovers. */
void postgres_crash(struct node *n);
bool postgres_answers(const struct node *n);
/* Return whether `from` can open a connection to the server of `to`. */
bool postgres_accepts(const struct node *from, const struct node *to, bool needs_primary);
/* Return whether the WAL sender for `n` runs on `source`. */
bool postgres_streams(const struct node *n, const struct node *source);
struct role role_parse(const char *text);
/* Get the node that a connection string names; NULL: none. */
struct node *conninfo_node(const char *text);
bool directory_has(const struct directory *d, unsigned record);
void directory_format_history(const struct directory *d, uint64_t timeline,
                              char text[HISTORY_BYTES]);
bool node_has_data(const struct node *n);

/* Format an index of the WAL as a position. The text lasts until the next call. */
const char *position_text(unsigned index);

/* ------------------------------------------------------------------- tool.c */

/* Let the commands in the background take effect, whether or not their driver looks. */
void tools_tick(void);

/* -------------------------------------------------------------- wal_files.c */

/* Get the contents of the file that a command of the node's driver names; NULL: there is none. */
const struct inode *wal_files_open_path(const struct node *n, const char *path);

/* ----------------------------------------------------------------- faults.c */

void faults_choose(void);
void faults_tick(void);
/* Something has changed in the cluster, which is a bad moment for the next fault. */
void faults_note_change(void);
/* Cut the power of these nodes for long, and leave the others alone. */
void faults_strike(unsigned nodes);

/* ----------------------------------------------------------------- oracle.c */

void oracle_on_record(const struct record *former);
void oracle_on_acknowledgement(const struct node *n, unsigned record);
void oracle_on_primary(const struct node *n);
void oracle_on_rewind(const struct node *n, const struct directory *source);
/* A clone begins, while its driver sees `record`. */
void oracle_on_clone(const struct node *n, const struct record *record);
void oracle_on_creation(const struct node *n);
/* Return whether the record is from before a forced recovery. */
bool oracle_record_is_outdated(void);
/* Return whether the promise covers the loss of this node's data now. */
bool oracle_covers_loss(const struct node *n);
/* Get what is not well yet after the healing; NULL if all is. */
const char *oracle_complaint(void);
unsigned oracle_commit_count(void);

#endif
