#include "consensus/libraft/split_entries.h"

#include <stdlib.h>

#include "base/memory.h"

struct part {
    struct raft_io_send req;
    struct parts *all;
};

struct parts {
    struct raft_io_send *user;
    raft_io_send_cb cb;
    unsigned waiting; /* Sends still in progress, plus 1 while split_entries_send() runs. */
    int status;       /* The first error; 0: none. */
};

static unsigned count_entries_that_fit(const struct raft_append_entries *a, unsigned first)
{
    size_t bytes = a->entries[first].buf.len;
    unsigned end = first + 1;

    while (end < a->n_entries && bytes + a->entries[end].buf.len <= PART_BYTES)
        bytes += a->entries[end++].buf.len;
    return end - first;
}

static void count_finished_part(struct parts *p, int status)
{
    if (p->status == 0)
        p->status = status;
    if (--p->waiting > 0)
        return;
    p->cb(p->user, p->status);
    free(p);
}

static void on_part_sent(struct raft_io_send *req, int status)
{
    struct part *part = req->data;
    struct parts *all = part->all;

    free(part);
    count_finished_part(all, status);
}

static int send_message_part(raft_send_function send, struct raft_io *io, struct parts *all,
                             const struct raft_message *m)
{
    struct part *part = xcalloc(1, sizeof *part);

    part->all = all;
    part->req.data = part;
    all->waiting++;
    int rv = send(io, &part->req, m, on_part_sent);
    if (rv != 0) {
        all->waiting--;
        free(part);
    }
    return rv;
}

int split_entries_send(raft_send_function send, struct raft_io *io, struct raft_io_send *req,
                       const struct raft_message *message, raft_io_send_cb cb)
{
    const struct raft_append_entries *a = &message->append_entries;
    unsigned sent = a->n_entries > 0 ? count_entries_that_fit(a, 0) : 0;
    struct raft_message part = *message;

    if (sent == a->n_entries)
        return send(io, req, message, cb);
    struct parts *all = xcalloc(1, sizeof *all);
    *all = (struct parts){.user = req, .cb = cb, .waiting = 1};
    part.append_entries.n_entries = sent;
    int rv = send_message_part(send, io, all, &part);
    if (rv != 0) { /* If the first part fails, the whole send fails. */
        free(all);
        return rv;
    }
    for (; rv == 0 && sent < a->n_entries; sent += part.append_entries.n_entries) {
        part.append_entries.prev_log_index = a->prev_log_index + sent;
        part.append_entries.prev_log_term = a->entries[sent - 1].term;
        part.append_entries.entries = &a->entries[sent];
        part.append_entries.n_entries = count_entries_that_fit(a, sent);
        rv = send_message_part(send, io, all, &part);
    }
    count_finished_part(all, rv);
    return 0;
}
