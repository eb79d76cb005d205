#include "consensus/offline_log.h"

#include <assert.h>
#include <raft/uv.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/error.h"
#include "base/memory.h"
#include "consensus/consensus_private.h"
#include "consensus/libraft/guard.h"
#include "consensus/storage/image.h"

enum { POLL_US = 1000 };

struct offline_log {
    uv_loop_t loop;
    struct raft_uv_transport transport;
    struct raft_io io;
    struct acked *acked;
    struct guard *guard;
    struct raft_snapshot *snapshot; /* The newest snapshot; NULL: none. */
    struct raft_entry *entries;
    raft_index start; /* Index of entries[0]. */
    size_t count;
};

static void on_fatal(const char *message, void *data) __attribute__((noreturn));
static void on_fatal(const char *message, void *)
{
    fprintf(stderr, "holdfastd: %s\n", message);
    exit(1);
}

static int null_transport_init(struct raft_uv_transport *, raft_id, const char *)
{
    return 0;
}

static void null_transport_close(struct raft_uv_transport *t, raft_uv_transport_close_cb cb)
{
    cb(t);
}

static int load_log(struct offline_log *l, const char *dir)
{
    raft_term term;
    raft_id vote;

    uv_loop_init(&l->loop);
    l->transport = (struct raft_uv_transport){
        .version = 1, .init = null_transport_init, .close = null_transport_close};
    int rv = raft_uv_init(&l->io, &l->loop, dir, &l->transport);
    if (rv != 0)
        return rv;
    raft_uv_set_auto_recovery(&l->io, false);
    l->guard = guard_open(&l->io, l->acked, on_fatal, NULL);
    guard_set_dir(l->guard, dir);
    rv = l->io.init(&l->io, 1, "");
    return rv != 0
               ? rv
               : l->io.load(&l->io, &term, &vote, &l->snapshot, &l->start, &l->entries, &l->count);
}

uint32_t offline_log_open(const char *dir, struct offline_log **ret, char **ret_why)
{
    struct offline_log *l = xcalloc(1, sizeof *l);
    uint32_t code = consensus_open_dir(dir, &l->acked, ret_why);

    if (code != 0) {
        acked_close(l->acked);
        free(l);
        return code;
    }
    int rv = load_log(l, dir);
    if (rv != 0) { /* Leak `l`, which the guard still uses: the caller exits. */
        *ret_why = xasprintf("%s: %s: %s", dir, raft_strerror(rv), l->io.errmsg);
        return rv == RAFT_CORRUPT ? ERROR_FILE_CORRUPT : ERROR_OPEN_FAILED;
    }
    *ret = l;
    return 0;
}

static void on_closed(struct raft_io *) {}

void offline_log_close(struct offline_log *l)
{
    l->io.close(&l->io, on_closed);
    uv_run(&l->loop, UV_RUN_DEFAULT);
    uv_loop_close(&l->loop);
    raft_uv_close(&l->io);
    guard_close(l->guard);
    acked_close(l->acked);
    guard_free_snapshot(l->snapshot);
    for (size_t i = 0; i < l->count; i++)
        raft_free(l->entries[i].buf.base);
    raft_free(l->entries);
    free(l);
}

bool offline_log_get_snapshot(const struct offline_log *l, uint64_t *ret_position,
                              const uint8_t **ret_state, size_t *ret_len)
{
    if (l->snapshot == NULL)
        return false;
    const struct raft_buffer *image = &l->snapshot->bufs[0];
    if (!image_open(image->base, image->len, ret_position, ret_state, ret_len))
        on_fatal("a snapshot's checksum does not match its data", NULL);
    return true;
}

uint64_t offline_log_first_index(const struct offline_log *l)
{
    return l->snapshot != NULL ? l->snapshot->index + 1 : 1;
}

uint64_t offline_log_last_index(const struct offline_log *l)
{
    return l->start + l->count - 1;
}

bool offline_log_entry(const struct offline_log *l, uint64_t index, const void **ret_data,
                       size_t *ret_len)
{
    assert(index >= l->start && index <= offline_log_last_index(l));
    const struct raft_entry *e = &l->entries[index - l->start];

    *ret_data = e->buf.base;
    *ret_len = e->buf.len;
    return e->type == RAFT_COMMAND;
}

void offline_log_truncate(struct offline_log *l, uint64_t index)
{
    assert(index >= offline_log_first_index(l) && index <= offline_log_last_index(l));
    l->io.truncate(&l->io, index);
    while (acked_cut(l->acked) != 0) {
        usleep(POLL_US);
        uv_run(&l->loop, UV_RUN_NOWAIT);
        guard_watch_cut(l->guard);
    }
}
