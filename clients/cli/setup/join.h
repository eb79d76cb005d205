/* `holdfast node join`, run on the machine that will become a member. Also `holdfast cluster
 * create` (create.c), which uses the same functions for the file, the folder and the daemon.
 *
 *     read file, folder, cluster -> check -> evict old member, set its data aside
 *                                         -> write file -> start daemon
 *
 * Everything that can be refused is refused before anything is changed. The changes are made in the
 * following order. So if the command crashes or is refused between two steps, it can be run again,
 * and continues where it stopped.
 *
 * 1. The locks of the folder are taken: no daemon and no monitor runs in it, and none can start.
 * 2. The old member of this name is evicted, before the folder is touched. So if the cluster
 *    refuses, nothing has changed. If the command is interrupted after this step, the folder
 *    belongs to an evicted node. If a daemon starts in it, the members tell it that it is evicted.
 *    A guest may evict nobody: it only waits until the old member is down, and the command that
 *    admits the new node takes the old one out.
 * 3. The file `diverged` is written into the folder: no daemon starts while it is there. Then the
 *    folder's content is moved, `diverged` last. So a daemon never starts on a part of its old
 *    data, where it could vote again in a term in which it had voted already.
 * 4. The token, if there is one, is left in the folder for the daemon, which removes it once it has
 *    joined. Then the configuration file is written, whole or not at all.
 * 5. The daemon is started, and asks to join as a new node.
 *
 * One thread. All data is borrowed from the arena of the run, or from `answers`. The owner of the
 * struct releases `answers`. */
#ifndef HOLDFAST_CLIENTS_CLI_SETUP_JOIN_H
#define HOLDFAST_CLIENTS_CLI_SETUP_JOIN_H

#include <sys/types.h>

#include "base/os/spawn.h"
#include "clients/cli/call/call.h"
#include "clients/cli/setup/enroll.h"

enum { SEEDS_MAX = 64, MEMBERS_MAX = 64, PORT_USUAL = 7400 };

struct join {
    struct cli *cli;
    const char *about;     /* "node n4" */
    const char *config;    /* Path of the node's configuration. */
    const char *holdfastd; /* Path of the daemon's program. */

    /* From the configuration, or to be written to it. */
    bool file_exists;
    bool file_joins; /* The file has `join`, not `peers`. */
    const char *name, *data, *socket, *log;
    const char *address;              /* With its role appended: HOST:PORT/witness. */
    const char *listen;               /* Where the node listens; NULL: at `address`. */
    const char *cluster;              /* Its name; NULL until the file or a member has told it. */
    bool founds;                      /* Creates the cluster: there is no other member. */
    const char *seeds[SEEDS_MAX + 1]; /* Addresses of other members. */
    unsigned seed_count;
    const char *secret;   /* Path of the founders' secret; NULL: the file names none. */
    struct tls_files tls; /* From [tls]; NULL: the file has none. */

    /* In a secured cluster the command is a guest, if visit.credential has a kind. */
    struct enrollment enrollment;
    struct token token; /* With PROOF_TOKEN. */

    /* Answers of a member. */
    const char *seed; /* Address of the member that answered. */
    bool is_denied;   /* A member has refused a plain connection: the cluster is secured. */
    const struct value *settings;
    struct arena answers; /* Holds only the last join_read_member(): a wait may be long. */
    const struct value *nodes;
    const struct value *member; /* The node of this name; NULL: none. */

    /* State of the data folder. */
    const char *disk;       /* Id of the data in it; NULL: none. */
    bool begun;             /* The data is a member's: it has an id, or a log. */
    bool rejoins;           /* The old data was set aside, and no new daemon has run yet. */
    bool running;           /* A daemon ran in it when this command began. */
    int lock, monitor_lock; /* Descriptors of the locks held, or -1. */
    const char *set_aside;  /* Folder with its old content; NULL: none. */

    struct spawn child; /* The daemon that this command started. */
    bool has_child;     /* The daemon was started, and its exit has not been reported. */
    bool systemd;
    bool enabled;           /* This command enabled the unit. */
    int64_t log_from;       /* Where this start's log begins: Unix time in s, or file offset. */
    uint64_t unit_asked_ms; /* When systemd was last asked whether the unit has failed. */
    uint64_t seen_ms;       /* When the daemon that ran before this command was last seen. */
    const char *told;       /* The last reported reason why the node is not up; NULL: none. */
    uint64_t told_ms;       /* When that reason was last looked up. */
};

/* Functions that return an int return CLI_DONE, or the exit status after reporting why. */

/* ------------------------------------------------- the configuration file: join_file.c */

/* Find the daemon's program, read the configuration if there is one, and add what the command line
 * says. Fails if the command line contradicts the configuration. */
int join_read_file(struct join *j);
/* Parts of join_read_file(). join_find_file() finds the file and the daemon's program.
 * join_print_file() reads an existing file. join_fill_in() chooses the values for a new file. */
void join_find_file(struct join *j);
int join_print_file(struct join *j);
void join_fill_in(struct join *j);
/* Returns `text` as HOST:PORT, with the usual port if it has none. NULL: it is not an address. */
const char *join_with_port(struct arena *a, const char *text);
/* Write the configuration with `address` and `seeds`; in an existing file, `peers` becomes a
 * comment and all other lines are kept. The daemon checks the new file first. */
int join_write_file(struct join *j);
/* Run the program `argv`, and get its output, in `a`. Returns its exit status; -1: it could not be
 * run. */
int join_run(struct arena *a, char *const argv[], const char **ret_output);

/* ------------------------------------------------------------ the cluster: join_ask.c */

/* Find a member that answers, store its answers in `j`, and find out this node's own address if
 * none is given. From here on the calls of `cli` go to that member. */
int join_ask(struct join *j);
/* Parts of join_ask(). join_ask_one() asks one member; if the member does not answer, it appends
 * the reason to *ret_why. join_check_address() checks that this node can listen at its address. */
bool join_ask_one(struct join *j, const char *seed, const char **ret_why);
int join_check_address(struct join *j);
/* Read `member` again from the cluster. */
int join_read_member(struct join *j);
/* Evict the old member of this name, once it is down. Does nothing if there is none. */
int join_evict(struct join *j);

/* ------------------------------------------------------- a secured cluster: join_enroll.c */

static inline bool join_is_enrolling(const struct join *j)
{
    return j->enrollment.credential.kind != PROOF_NONE;
}
/* Find what to show if the command has no token, or else report how to get one. */
int join_find_credential(struct join *j);
/* The guest's forms of join_ask_one() and join_read_member(). With a token and
 * without a file or --name, the node gets the name that was invited. */
int join_query_cluster_with_credential(struct join *j);
int join_preview(struct join *j);
/* Write the token into the folder; without a token, remove an old one. */
int join_save_token(struct join *j);
void join_remove_token(const struct join *j);

/* ------------------------------------------------------------- the folder: join_folder.c */

/* Read the state of the folder. */
void join_read_folder(struct join *j);
/* Create the folder if it is missing. */
int join_make_folder(struct join *j);
/* Returns whether a daemon runs in the folder. */
bool join_is_running(const struct join *j);
/* Pid of a holdfastd that runs with this configuration and may start a daemon in the folder, or
 * 0. */
pid_t join_supervisor(const struct join *j);
/* Take both locks, waiting for the monitor to end if need be. */
int join_lock_folder(struct join *j);
/* Allow the next daemon to create a cluster in this folder: secured, unless --open is given. */
int join_let_found(struct join *j);
void join_forbid_found(const struct join *j);
/* Move the content of the folder to a new folder in it. Needs both locks. Afterwards the next
 * daemon in the folder can only join an existing cluster, unless this node founds the cluster. */
int join_set_aside(struct join *j);
void join_unlock_folder(struct join *j);

/* ------------------------------------------------------------- the daemon: join_start.c */

/* Returns whether systemd starts the daemon. */
bool join_has_unit(struct join *j);
int join_start(struct join *j);
/* Returns whether the daemon that this command waits for has ended for good, and reports that once.
 * The daemon was started by this command, or ran before it. */
bool join_has_ended(struct join *j);
/* Get the daemon's last log message since join_start() that tells why it is not up; "" if there is
 * none. */
const char *join_last_words(struct join *j);
/* Undo join_start(). */
void join_stop(struct join *j);
/* Wait until the cluster says that the node is up. */
int join_wait(struct join *j);

#endif
