/* A model of PostgreSQL: WAL on timelines, streaming, quorum commit and reloads.
 *
 * As in PostgreSQL, a WAL sender counts the position that its standby reports, even if the standby
 * has other WAL up to there. Commits wait only once the checkpointer has read the setting. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "tests/sim/database/wal.h"

enum { STREAM_TIMEOUT_MS = 3000, RETRY_MS = 200, CHECKPOINT_MS = 5000 };

/* ---------------------------------------------------------------------- WAL */

static void append(struct directory *d, bool is_commit)
{
    unsigned record = world.record_count++;

    if (record == RECORDS_MAX)
        fail("the simulation has no room for more WAL");
    world.records[record] =
        (struct wal_record){.timeline = d->timeline,
                            .index = d->length,
                            .previous = d->length > 0 ? d->wal[d->length - 1] : 0,
                            .is_commit = is_commit};
    d->wal[d->length++] = (uint16_t)record;
}

static void exit_for_lack_of_space(struct node *n)
{
    trace(n, "the server exits, because its disk is full");
    n->server = (struct server){0};
}

/* Returns false if the server has exited instead. So do the next two functions. */
static bool write_record(struct node *n, bool is_commit)
{
    if (!wal_has_room(n, n->data.timeline)) {
        exit_for_lack_of_space(n);
        return false;
    }
    append(&n->data, is_commit);
    world.records[world.record_count - 1].writer = n;
    wal_write(n, STATUS_READY);
    return true;
}

static bool write_checkpoint(struct node *n)
{
    if (!write_record(n, false))
        return false;
    world.records[world.record_count - 1].is_checkpoint = true;
    wal_checkpoint(n, n->data.length - 1);
    return true;
}

static bool switch_segment(struct node *n)
{
    while (world.has_archive && n->data.length % SEGMENT_RECORDS != 0)
        if (!write_record(n, false))
            return false;
    return true;
}

const char *position_text(unsigned index)
{
    static char text[24];
    uint64_t position = index * world.record_bytes;

    snprintf(text, sizeof text, "%" PRIX64 "/%" PRIX64, position >> 32, position & UINT32_MAX);
    return text;
}

bool directory_has(const struct directory *d, unsigned record)
{
    unsigned index = world.records[record].index;

    return index < d->length && d->wal[index] == record;
}

void directory_format_history(const struct directory *d, uint64_t timeline,
                              char text[HISTORY_BYTES])
{
    size_t len = 0;

    text[0] = '\0';
    for (unsigned i = 1; i < timeline && timeline <= d->timeline; i++)
        if (d->ends[i] != 0)
            len += (size_t)snprintf(text + len, HISTORY_BYTES - len, "%u\t%s\twhy\n\n", i,
                                    position_text(d->ends[i]));
}

bool node_has_data(const struct node *n)
{
    return n->data.system != 0 && !n->is_marked_rewinding;
}

void postgres_create(struct directory *d)
{
    *d = (struct directory){.system = 7000 + world.record_count, .timeline = 1};
    append(d, false);
    /* No WAL is in segment 0. */
    for (; world.has_archive && d->length <= SEGMENT_RECORDS; d->redo++)
        append(d, false);
}

static void begin_timeline(struct directory *d)
{
    unsigned parent = world.records[d->wal[d->length - 1]].timeline;

    do
        d->timeline++;
    while (repository_fetch((struct file_name){d->timeline, 0}) != NULL);
    if (d->timeline >= TIMELINES_MAX)
        fail("the promotions do not end");
    for (unsigned later = parent; later < TIMELINES_MAX; later++)
        d->ends[later] = later == parent ? d->length : 0;
    d->births[d->timeline] = (uint16_t)world.record_count;
    d->is_standby = false;
}

/* ----------------------------------------------------------------- settings */

struct node *conninfo_node(const char *text)
{
    const char *host = strstr(text, "host=n");

    return host != NULL ? &world.nodes[host[strlen("host=n")] - '1'] : NULL;
}

struct role role_parse(const char *text)
{
    const char *names = strstr(text, "'ANY ");
    struct role r = {.source = conninfo_node(text),
                     .needs_primary = strstr(text, "target_session_attrs=primary") != NULL};

    if (strstr(text, "restores") != NULL)
        r.restored_timeline = (unsigned)strtoul(text + strlen("timeline "), NULL, 10);
    if (names == NULL)
        return r;
    r.quorum = (unsigned)strtoul(names + strlen("'ANY "), NULL, 10);
    snprintf(r.names, sizeof r.names, "%.*s", (int)strcspn(names + 1, "'"), names + 1);
    EACH_NODE (n) {
        const char *name = strstr(names, n->name);

        r.members |= name != NULL ? 1U << n->id : 0;
        r.has_bare_name |= name != NULL && name[strlen(n->name)] == '"';
    }
    return r;
}

static void signal_reader(struct reader *r, uint64_t in_ms)
{
    if (r->reload_ms == 0)
        r->reload_ms = world.now_ms + in_ms;
}

static void reload(struct reader *r, const struct node *n)
{
    if (is_due(r->reload_ms))
        *r = (struct reader){.role = n->role};
}

void postgres_reload(struct node *n)
{
    struct server *s = &n->server;
    uint64_t postmaster_ms = delay_ms(10, 1500);

    signal_reader(&s->session, postmaster_ms);
    signal_reader(&s->startup, postmaster_ms + delay_ms(10, 3000));
    signal_reader(&s->checkpointer, postmaster_ms + between(0, 20));
    EACH_NODE (standby)
        if (postgres_streams(standby, n))
            signal_reader(&standby->server.stream.sender, postmaster_ms + between(0, 20));
}

/* ---------------------------------------------------------------- processes */

static void recover(struct node *n)
{
    const struct reader reader = {.role = n->role};

    n->server = (struct server){.pid = ++world.last_pid,
                                .ready_ms = world.now_ms + 20 + delay_ms(200, 3000),
                                .session = reader,
                                .startup = reader,
                                .checkpointer = reader,
                                .replayed = n->data.length - (unsigned)between(0, 3)};
    wal_check_recovery(n);
    n->server.is_mute = n->data.is_standby && lasts(world.savepoints_ms);
    if (n->server.replayed == 0 || n->server.replayed > n->data.length)
        n->server.replayed = n->data.length;
}

void postgres_start(struct node *n)
{
    trace(n, "the server starts as a %s", n->data.is_standby ? "standby" : "primary");
    recover(n);
    n->server.postmaster_pid = n->server.pid;
    if ((n->data.is_damaged && !n->data.is_standby) || !disk_takes_small_files(n))
        n->server.exit_ms = n->server.ready_ms;
}

void postgres_crash(struct node *n)
{
    const struct server former = n->server;

    recover(n);
    n->server.postmaster_pid = former.postmaster_pid;
    n->server.exit_ms = former.exit_ms;
}

void postgres_shut_down(struct node *n)
{
    if (n->server.pid == 0 || n->server.exit_ms != 0)
        return;
    n->server.exit_ms = world.now_ms + 30 + delay_ms(100, 2000);
    if (!n->server.is_primary)
        postgres_checkpoint(n);
    else if (switch_segment(n))
        write_checkpoint(n);
}

void postgres_checkpoint(struct node *n)
{
    const struct directory *d = &n->data;

    if (!world.has_archive || n->server.pid == 0 || lasts(n->server.ready_ms) ||
        lasts(n->server.disk_hangs_ms))
        return;
    if (n->server.is_primary) {
        write_checkpoint(n);
        return;
    }
    for (unsigned i = n->server.replayed; d->is_standby && i-- > d->redo + 1;)
        if (world.records[d->wal[i]].is_checkpoint) {
            wal_checkpoint(n, i);
            return;
        }
}

bool postgres_back_up(struct node *n)
{
    return !world.has_archive || (switch_segment(n) && write_checkpoint(n) && switch_segment(n));
}

bool postgres_answers(const struct node *n)
{
    const struct server *s = &n->server;

    return s->pid != 0 && s->exit_ms == 0 && !lasts(s->ready_ms) && !lasts(n->paused_ms) &&
           (s->is_primary || (n->data.is_standby && !s->is_mute));
}

static bool reaches(const struct node *from, const struct node *to)
{
    return !lasts(from->cut_ms[to->id]) && !lasts(to->cut_ms[from->id]) && !lasts(to->paused_ms);
}

bool postgres_accepts(const struct node *from, const struct node *to, bool needs_primary)
{
    return from != to && reaches(from, to) && postgres_answers(to) &&
           (to->server.is_primary || !needs_primary);
}

bool postgres_streams(const struct node *n, const struct node *source)
{
    return n->server.stream.source == source && n->server.stream.source_pid == source->server.pid;
}

static void become_primary(struct node *n)
{
    bool is_promotion = n->data.is_standby;

    if (is_promotion && !wal_has_room(n, n->data.timeline + 1)) {
        exit_for_lack_of_space(n);
        return;
    }
    n->server.is_primary = true;
    if (is_promotion) {
        begin_timeline(&n->data);
        write_record(n, false);
        wal_promote(n);
        /* A promotion requests a checkpoint, which may end before the driver's next step. */
        if (world.has_archive && chance(500))
            n->server.next_checkpoint_ms = 0;
    } else if (!write_checkpoint(n)) {
        return;
    }
    n->server.stream.source = NULL;
    n->server.released = n->data.length;
    trace(n, "the server is a primary on timeline %u, with %u records", n->data.timeline,
          n->data.length);
    oracle_on_primary(n);
}

/* ------------------------------------------------------------------ standby */

static void learn_history(struct node *n, const struct directory *from)
{
    struct directory *d = &n->data;
    unsigned former = d->timeline;

    if (from->timeline <= former)
        return;
    d->timeline = from->timeline;
    memcpy(d->ends, from->ends, sizeof d->ends);
    memcpy(d->births, from->births, sizeof d->births);
    wal_write_histories(n, former, STATUS_DONE);
}

/* Returns false if the disk is full. */
static bool copy_record(struct node *n, const struct directory *from)
{
    struct directory *d = &n->data;

    if (!wal_has_room(n, world.records[from->wal[d->length]].timeline))
        return false;
    d->wal[d->length] = from->wal[d->length];
    d->length++;
    wal_write(n, STATUS_DONE);
    if (world.records[d->wal[d->length - 1]].timeline !=
        world.records[d->wal[d->length - 2]].timeline)
        wal_leave_timeline(n);
    return true;
}

/* The source's directory stands for the history file that the standby has fetched. */
static void restore_segment(struct node *n, const struct directory *from)
{
    const struct directory *d = &n->data;
    unsigned segment = d->length / SEGMENT_RECORDS, end = (segment + 1) * SEGMENT_RECORDS;

    if (from->timeline != n->server.startup.role.restored_timeline || from->length < end ||
        !directory_has(from, d->wal[d->length - 1]))
        return;
    const struct file_name name = wal_segment_name(from, segment);
    const struct inode *fetched = repository_fetch(name);

    if (fetched == NULL || !contents_equal(fetched->contents, wal_contents(from, name)))
        return;
    learn_history(n, from);
    while (d->length < end && copy_record(n, from))
        continue;
}

static bool can_send_next(const struct node *source, const struct node *n)
{
    return n->data.length >= source->data.length || wal_has_record(source, n->data.length);
}

static void connect_receiver(struct node *n)
{
    struct server *s = &n->server;
    struct node *source = s->startup.role.source;

    s->retry_ms = world.now_ms + RETRY_MS;
    s->has_received = true;
    if (s->startup.role.restored_timeline != 0)
        restore_segment(n, &source->data);
    if (!postgres_accepts(n, source, s->startup.role.needs_primary) || !can_send_next(source, n) ||
        source->data.system != n->data.system || source->data.timeline < n->data.timeline)
        return;
    trace(n, "connects to %s, with %u records", source->name, n->data.length);
    s->stream = (struct stream){.source = source,
                                .source_pid = source->server.pid,
                                .receiver_pid = ++world.last_pid,
                                .sender = source->server.session,
                                .heard_ms = world.now_ms};
}

static void receive(struct node *n)
{
    struct stream *stream = &n->server.stream;
    const struct directory *from = &stream->source->data;
    struct directory *d = &n->data;

    stream->heard_ms = world.now_ms;
    learn_history(n, from);
    /* A standby opens for logins once it hears that the transaction is over. */
    if (!lasts(world.savepoints_ms) || stream->source_pid != world.savepoints_pid)
        n->server.is_mute = false;
    stream->flushed = d->length;
    if (d->length >= from->length || !directory_has(from, d->wal[d->length - 1]) ||
        !chance(lasts(n->receiver_lags_ms) ? 5 : 500))
        return;
    unsigned end = lasts(n->receiver_lags_ms) ? d->length + 1 : from->length;

    while (d->length < end && stream->source != NULL)
        if (!can_send_next(stream->source, n) || !copy_record(n, from))
            stream->source = NULL;
}

static void tend_standby(struct node *n)
{
    struct server *s = &n->server;
    struct node *source = s->stream.source;

    if (s->replayed < n->data.length && chance(lasts(n->replay_lags_ms) ? 20 : 700))
        s->replayed = lasts(n->replay_lags_ms) ? s->replayed + 1 : n->data.length;
    bool has_replayed = s->replayed == n->data.length;

    /* The startup process looks after the receiver only when it has run out of WAL. */
    if (source != NULL &&
        (!postgres_streams(n, source) || world.now_ms - s->stream.heard_ms > STREAM_TIMEOUT_MS ||
         (has_replayed && s->startup.role.source != source)))
        s->stream.source = source = NULL;
    if (has_replayed && s->is_promoting)
        become_primary(n);
    else if (source != NULL && reaches(n, source))
        receive(n);
    else if (source == NULL && has_replayed && s->startup.role.source != NULL &&
             !lasts(s->retry_ms))
        connect_receiver(n);
}

/* ------------------------------------------------------------------ primary */

/* Get how many senders of `n` count, and have a standby at `length` or further. */
static unsigned count_confirmations(const struct node *n, unsigned length)
{
    unsigned count = 0;

    EACH_NODE (standby) {
        const struct stream *stream = &standby->server.stream;

        count += postgres_streams(standby, n) && stream->flushed >= length &&
                 (stream->sender.role.members & 1U << standby->id) != 0;
    }
    return count;
}

static void tend_primary(struct node *n)
{
    struct server *s = &n->server;

    if (s->exit_ms == 0 && !lasts(s->disk_hangs_ms) && chance(world.load) && !write_record(n, true))
        return;
    repository_run_archiver(n);
    EACH_NODE (standby) {
        struct stream *stream = &standby->server.stream;

        if (!postgres_streams(standby, n))
            continue;
        reload(&stream->sender, n);
        if (stream->flushed > s->confirmed && stream->sender.role.quorum > 0 &&
            count_confirmations(n, stream->flushed) >= stream->sender.role.quorum)
            s->confirmed = stream->flushed;
    }
    /* The stranger is fast, and no other node ever hears of it. */
    if (lasts(world.stranger_ms) && s->checkpointer.role.has_bare_name)
        s->confirmed = n->data.length;
    unsigned end =
        s->checkpointer.role.quorum == 0 ? n->data.length : MIN(s->confirmed, n->data.length);

    for (; s->released < end; s->released++)
        if (world.records[n->data.wal[s->released]].is_commit)
            oracle_on_acknowledgement(n, n->data.wal[s->released]);
}

static void tend(struct node *n)
{
    struct server *s = &n->server;

    if (is_due(s->exit_ms)) {
        trace(n, "the server has exited");
        *s = (struct server){0};
        return;
    }
    reload(&s->session, n);
    reload(&s->startup, n);
    if (!lasts(n->checkpoint_ms))
        reload(&s->checkpointer, n);
    if (world.has_archive && s->exit_ms == 0 && !lasts(s->next_checkpoint_ms) &&
        !lasts(n->checkpoint_ms)) {
        s->next_checkpoint_ms = world.now_ms + between(100, CHECKPOINT_MS);
        postgres_checkpoint(n);
    }
    if (s->pid == 0 || lasts(s->ready_ms))
        return;
    if (s->is_primary)
        tend_primary(n);
    else if (n->data.is_standby)
        tend_standby(n);
    else if (s->exit_ms == 0)
        become_primary(n);
}

void postgres_tick(void)
{
    EACH_NODE (n)
        if (n->server.pid != 0 && !lasts(n->paused_ms))
            tend(n);
}
