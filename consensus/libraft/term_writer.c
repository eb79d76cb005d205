/* Writes Raft's term and vote in a thread.
 *
 * Hazard blocking-term-write: libraft writes both on the loop, which also renews the lease. So an
 * election would cost the lease of each node whose disk is slow or hangs. Therefore a thread
 * writes, and the loop waits only WAIT_MS. After that, raft's term and vote are *unsaved*.
 *
 * Invariant: no other server learns of an unsaved term or vote, and no entry is written under it.
 * Meanwhile raft gets no message and no tick, and what it sends is held back. So a crash looks like
 * one just before the step that changed them. A leader's term is written before raft sees its
 * message, because raft would append entries in the same step. A lone voter's loop waits. */
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/invariant.h"
#include "base/memory.h"
#include "consensus/libraft/guard_private.h"

enum { WAIT_MS = 50, FOREVER = -1 };

struct term_write {
    raft_term term; /* The term to write, which clears the vote; 0: write only `vote`. */
    raft_id vote;
};

struct held_send {
    struct raft_io_send *req;
    raft_io_send_cb cb;
    struct raft_message message;
    struct held_send *next;
    char address[];
};

struct term_writer {
    pthread_t thread;
    int loop_fd, thread_fd; /* A socket pair between the loop and the writer thread. */
    int priority;           /* The thread's nice value: the loop's, so load delays no election. */
    unsigned outstanding;   /* Writes in progress. While nonzero, only the thread may write. */
    int failure;            /* libraft's code of a failed write; 0: none. */
    bool is_unsaved;
    raft_term term;         /* The term on disk after all writes; may be ahead of libraft's. */
    raft_term raft_term;    /* The last term that libraft has set. */
    raft_term saved_term;   /* The last term set by libraft that is known to be on disk. */
    struct held_send *held; /* Messages delayed until the term is on disk; oldest first. */
};

static int write_term_or_vote(const struct guard *g, struct term_write what)
{
    return what.term != 0 ? g->original.set_term(g->io, what.term)
                          : g->original.set_vote(g->io, what.vote);
}

static void *term_writer_thread(void *data)
{
    const struct guard *g = data;
    int fd = g->term_writer->thread_fd;
    struct term_write what;

    setpriority(PRIO_PROCESS, 0, g->term_writer->priority);
    while (TEMP_FAILURE_RETRY(recv(fd, &what, sizeof what, 0)) > 0) {
        int rv = write_term_or_vote(g, what);

        if (TEMP_FAILURE_RETRY(send(fd, &rv, sizeof rv, 0)) < 0)
            abort();
    }
    return NULL;
}

/* Collect the results of the term and vote writes, waiting up to `wait_ms` for each. */
static void collect_term_write_results(struct guard *g, int wait_ms)
{
    struct term_writer *w = g->term_writer;
    struct pollfd ready = {.fd = w->loop_fd, .events = POLLIN};
    int rv;

    while (w->outstanding > 0) {
        if (poll(&ready, 1, wait_ms) > 0 && recv(w->loop_fd, &rv, sizeof rv, 0) > 0) {
            w->outstanding--;
            g->metadata_writes++;
            w->failure = rv != 0 ? rv : w->failure;
        } else if (wait_ms != FOREVER) {
            return;
        }
    }
    /* Retry if the directory had vanished. raft_uv stores a failed write's term with the vote. */
    if (w->failure != 0 && guard_recreate_dir(g))
        w->failure = g->original.set_vote(g->io, g->stored_vote);
    if (w->failure != 0)
        guard_die(g, "writing the Raft term and vote", w->failure);
    INVARIANT(w->term >= w->raft_term);
    w->is_unsaved = false;
    w->saved_term = w->raft_term;
}

/* Have the writer thread store a changed term or vote. Returns how many ms to wait for it. */
static int queue_term_or_vote_write(struct guard *g, struct term_write what)
{
    struct term_writer *w = g->term_writer;

    if ((what.term == 0 || what.term == w->term) && what.vote == g->stored_vote)
        return 0;
    if (TEMP_FAILURE_RETRY(send(w->loop_fd, &what, sizeof what, 0)) < 0)
        guard_die(g, "writing the Raft term and vote", RAFT_IOERR);
    w->term = what.term != 0 ? what.term : w->term;
    g->stored_vote = what.vote;
    return w->outstanding++ == 0 ? WAIT_MS : 0;
}

static void store_term_or_vote(struct guard *g, struct term_write what)
{
    struct term_writer *w = g->term_writer;

    if (w == NULL) {
        int rv = write_term_or_vote(g, what);

        if (rv != 0 && guard_recreate_dir(g))
            rv = write_term_or_vote(g, what);
        if (rv != 0)
            guard_die(g, what.term != 0 ? "writing the Raft term" : "writing the Raft vote", rv);
        g->stored_vote = what.vote;
        g->metadata_writes++;
        return;
    }
    int wait_ms = queue_term_or_vote_write(g, what);

    w->raft_term = what.term != 0 ? what.term : w->raft_term;
    w->is_unsaved = true;
    /* A sole voter becomes leader and commits without any message, so wait for its term write. */
    collect_term_write_results(g, raft_state(g->io->data) == RAFT_LEADER ? FOREVER : wait_ms);
}

int guard_set_term(struct raft_io *io, raft_term term)
{
    store_term_or_vote(guard_of(io), (struct term_write){.term = term});
    return 0;
}

int guard_set_vote(struct raft_io *io, raft_id server_id)
{
    store_term_or_vote(guard_of(io), (struct term_write){.vote = server_id});
    return 0;
}

bool guard_term_is_unsaved(const struct guard *g)
{
    return g->term_writer != NULL && g->term_writer->is_unsaved;
}

bool guard_is_writing_term(const struct guard *g)
{
    return g->term_writer != NULL && g->term_writer->outstanding > 0;
}

raft_term guard_get_saved_term(const struct guard *g)
{
    return guard_term_is_unsaved(g) ? g->term_writer->saved_term : raft_current_term(g->io->data);
}

void guard_wait_for_term_write(struct guard *g)
{
    if (guard_term_is_unsaved(g))
        collect_term_write_results(g, FOREVER);
}

/* Store a leader's newer term before libraft sees its message. That is safe: after a restart, this
 * server would take no part in earlier terms, so it may forget how it voted in them. */
bool guard_save_term_before_message(struct guard *g, const struct raft_message *m)
{
    raft_term term = m->type == RAFT_APPEND_ENTRIES     ? m->append_entries.term
                     : m->type == RAFT_INSTALL_SNAPSHOT ? m->install_snapshot.term
                                                        : 0;

    if (g->term_writer == NULL || term <= raft_current_term(g->io->data))
        return !guard_term_is_unsaved(g);
    if (!guard_is_writing_term(g))
        collect_term_write_results(g,
                                   queue_term_or_vote_write(g, (struct term_write){.term = term}));
    return !guard_is_writing_term(g);
}

bool guard_defer_send_if_term_unsaved(struct guard *g, struct raft_io_send *req,
                                      const struct raft_message *message, raft_io_send_cb cb)
{
    if (!guard_term_is_unsaved(g))
        return false;
    if (message->type != RAFT_REQUEST_VOTE && message->type != RAFT_REQUEST_VOTE_RESULT) {
        cb(req, RAFT_CANCELED); /* Drop the message: Raft's heartbeats recover from the loss. */
        return true;
    }
    size_t size = strlen(message->server_address) + 1;
    struct held_send *h = xcalloc(1, sizeof *h + size), **end = &g->term_writer->held;

    *h = (struct held_send){.req = req, .cb = cb, .message = *message};
    h->message.server_address = memcpy(h->address, message->server_address, size);
    while (*end != NULL)
        end = &(*end)->next;
    *end = h;
    return true;
}

void guard_poll_term_writer(struct guard *g)
{
    struct term_writer *w = g->term_writer;

    if (w == NULL)
        return;
    collect_term_write_results(g, g->closed != NULL ? FOREVER : 0);
    while (!w->is_unsaved && w->held != NULL) {
        struct held_send *h = w->held;

        w->held = h->next;
        int rv = guard_io_send(g->io, h->req, &h->message, h->cb);
        if (rv != 0)
            h->cb(h->req, rv);
        free(h);
    }
}

void guard_start_term_writer(struct guard *g)
{
    struct term_writer *w = g->term_writer = xcalloc(1, sizeof *w);
    int fds[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) != 0)
        guard_die(g, "creating a socket for the Raft term writer", RAFT_IOERR);
    w->loop_fd = fds[0];
    w->thread_fd = fds[1];
    w->priority = getpriority(PRIO_PROCESS, 0);
    w->term = w->raft_term = w->saved_term = raft_current_term(g->io->data);
    if (pthread_create(&w->thread, NULL, term_writer_thread, g) != 0)
        guard_die(g, "starting the Raft term's thread", RAFT_NOMEM);
}

void guard_stop_term_writer(struct guard *g)
{
    struct term_writer *w = g->term_writer;

    if (w == NULL)
        return;
    INVARIANT(w->held == NULL);
    shutdown(w->loop_fd, SHUT_WR);
    pthread_join(w->thread, NULL);
    close(w->loop_fd);
    close(w->thread_fd);
    free(w);
    g->term_writer = NULL;
}
