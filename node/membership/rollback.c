/* Why a log that is shorter than what it acknowledged is found: a log cannot shrink within a
 * term. The leader records each acknowledgement before counting it. Peers also record each term
 * in which a node voted or campaigned. */
#include "base/text.h"
#include "node/membership/rollback_private.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "consensus/consensus.h"
#include "net/housekeeping.h"
#include "net/rpc/rpc.h"
#include "node/peers/dial_queue.h"
#include "node/peers/peers.h"

enum {
    STEP_MS = 20,          /* Between steps until raft is released. */
    LATE_STEP_MS = 100,    /* Between those steps, and between calls of "who", after EXPLAIN_MS. */
    TELL_MS = 250,         /* Afterwards, between reports of how far this node's log reaches, */
    MEET_MS = 1000,        /* and between searches for nodes that must be sent the mark. */
    CALL_MS = 5000,        /* Longer than the call that the other node may have to make first. */
    EXPLAIN_MS = 3000,     /* If raft is still held after this time, log the reason. */
    PRECEDENCE_MS = 10000, /* Time after the release in which a node with a longer log may lead. */
    ALONE_MS = 3000,       /* Time for other nodes to object to a copy that knows no other voter. */
    REFUSAL_BYTES_MAX = 1200,
};

static uint64_t random_number(void)
{
    uint64_t n;

    if (getrandom(&n, sizeof n, 0) != (ssize_t)sizeof n)
        abort(); /* The kernel has random numbers once it has booted. */
    return n | 1;
}

static void set_mark(struct rollback *m, const struct mark *mark)
{
    m->mark = *mark;
    snprintf(m->text, sizeof m->text, "%" PRIu64 "-%" PRIx64, mark->count, mark->token);
}

void marks_forget(struct rollback *m, const char *message)
{
    if (m->phase == PHASE_FORGOTTEN || m->closing)
        return;
    m->phase = PHASE_FORGOTTEN;
    m->config.forgotten(message, m->config.data);
}

/* ------------------------------------------------------------------ the others */

static bool is_spoken_to(const struct other *o)
{
    return o->asking || o->hailing || o->telling;
}

/* Get a place for one more node. Nodes come and go, each with its own id: if all places are taken,
 * reuse the place of a node that is not a server and has no call under way. */
static struct other *other_place(struct rollback *m)
{
    if (m->other_count < OTHERS_MAX)
        return &m->others[m->other_count++];
    for (unsigned i = 0; i < OTHERS_MAX; i++)
        if (!m->others[i].server && !is_spoken_to(&m->others[i]))
            return &m->others[i];
    return NULL;
}

static struct other *other_of(struct rollback *m, uint32_t id)
{
    for (unsigned i = 0; i < m->other_count; i++)
        if (m->others[i].id == id)
            return &m->others[i];
    struct other *o = id != 0 && id != m->config.self ? other_place(m) : NULL;
    if (o != NULL)
        *o = (struct other){.marks = m, .id = id};
    return o;
}

/* Begin to note a configuration from a log that ends at `end`. Returns false if the one already
 * known is newer. Of two logs, the one that is newer by raft's measure has all that was committed;
 * an older log may end at a higher index, with entries that were never committed. */
static bool begin_configuration(struct rollback *m, uint64_t index, const struct reach *end)
{
    if (reach_is_less(end, &m->source))
        return false;
    m->source = *end;
    m->configuration = index;
    m->self_votes = false;
    for (unsigned i = 0; i < m->other_count; i++)
        m->others[i].server = m->others[i].voter = false;
    return true;
}

static void add_server(struct rollback *m, uint32_t id, bool voter)
{
    struct other *o = other_of(m, id);

    if (id == m->config.self)
        m->self_votes = voter;
    if (o == NULL)
        return;
    o->server = true;
    o->voter = voter;
}

/* Note the newest configuration of this node's log. */
static void look_at_log(struct rollback *m)
{
    struct consensus_server s;
    struct consensus_end end;

    consensus_log_end(m->consensus, &end);
    if (!begin_configuration(m, consensus_configuration(m->consensus),
                             &(struct reach){end.term, end.index}))
        return;
    for (unsigned i = 0; consensus_server_at(m->consensus, i, &s); i++)
        add_server(m, s.id, s.role == CONSENSUS_VOTER);
}

/* Note the configuration that another node has reported, if it is newer. The cluster may have
 * changed it while this node was away, and the servers in its own log may be gone. */
static void look_at_answer(struct other *o, const struct value *result)
{
    const struct value *servers = value_get_array(result, "servers");
    struct rollback *m = o->marks;
    uint64_t index;

    if (servers == NULL || !value_get_uint(result, "conf", &index) || index == 0 ||
        !begin_configuration(m, index, &(struct reach){o->log_term, o->log_index}))
        return;
    VALUE_EACH (server, servers) {
        const char *address;
        uint32_t id;

        if (!value_get_u32(server, "id", &id) ||
            !value_get_str(server, "address", TEXT_BYTES_MAX, &address))
            continue;
        add_server(m, id, value_is_true(server, "voter"));
        if (peers_address(m->config.peers, id) == NULL)
            peers_learn_address(m->config.peers, id, address);
    }
}

/* ----------------------------------------------------------------- 1. and 2. */

static void step(struct rollback *m);

static void sink_claim(const struct rollback *m, struct sink *s, const char *stage)
{
    sink_kv_str(s, "stage", stage);
    sink_kv_uint(s, "disk", m->disk);
    sink_kv_uint(s, "count", m->mark.count);
    sink_kv_uint(s, "token", m->mark.token);
    if (m->config.moves)
        sink_kv_bool(s, "moves", true);
}

/* Evaluate the answer to "ask" or "keep". Returns true if the other node agrees. */
static bool take_answer(struct other *o, uint32_t code, const struct value *result)
{
    const char *refused;

    o->is_old = code == ERROR_INVALID_FUNCTION; /* COMPAT(level 2) */
    if (code != 0)
        return o->is_old;
    if (value_get_str(result, "refused", REFUSAL_BYTES_MAX, &refused)) {
        marks_forget(o->marks, refused);
        return false;
    }
    value_get_uint(result, "log_term", &o->log_term);
    value_get_uint(result, "log_index", &o->log_index);
    value_get_uint(result, "committed_term", &o->committed.term);
    value_get_uint(result, "committed_index", &o->committed.index);
    return true;
}

static void asked(uint32_t code, const char *message, const struct value *result, void *data)
{
    struct other *o = data;
    struct rollback *m = o->marks;

    (void)message;
    o->asking = false;
    /* Ignore an answer that comes after this phase: it may refuse this node because of what the
     * other node has heard of this node since the question. */
    if (m->closing || m->phase != PHASE_ASKING)
        return;
    o->agrees = take_answer(o, code, result);
    if (o->agrees && !o->is_old)
        look_at_answer(o, result);
    step(m);
}

static void hailed(uint32_t code, const char *message, const struct value *result, void *data)
{
    struct other *o = data;

    (void)message;
    (void)result;
    o->hailing = false;
    o->is_silent = code == ERROR_TIMEOUT;
}

/* Call "who", which is answered at once, to see whether the other node is alive. The answer to
 * "ask" may take seconds, since the other node may have to make a call first. A machine that has
 * died meanwhile sends no answer at all. */
static void hail(struct other *o, struct rpc_conn *conn)
{
    struct message params;

    sink_kv_str(message_begin_map(&params), "stage", "who");
    o->hailing = true;
    o->hailed_ms = clock_boot_ms();
    message_call(conn, "peer.mark", &params, o->marks->config.election_ms, hailed, o);
}

static void ask(struct other *o, struct rpc_conn *conn)
{
    struct rollback *m = o->marks;
    struct message params;
    struct consensus_end end;

    consensus_log_end(m->consensus, &end);
    struct sink *s = message_begin_map(&params);
    sink_claim(m, s, "ask");
    sink_kv_uint(s, "term", end.reached);
    sink_kv_uint(s, "index", end.index);
    sink_kv_uint(s, "conf", m->configuration);
    sink_kv_uint(s, "process", m->process);
    o->asking = true;
    o->is_silent = false;
    o->spoken_ms = clock_boot_ms();
    message_call(conn, "peer.mark", &params, CALL_MS, asked, o);
}

/* Compare this node's log with what the other node knows of it, whenever a connection is made: a
 * virtual machine may have been set back while it ran. */
static void look_at_reach(struct rollback *m, const struct value *result)
{
    struct mark_record known = {.disk = m->disk, .mark = m->mark};
    struct consensus_end end;

    if (!value_get_uint(result, "your_term", &known.reach.term) ||
        !value_get_uint(result, "your_index", &known.reach.index))
        return;
    consensus_log_end(m->consensus, &end);
    struct mark_claim claim = {m->disk, m->mark, {end.reached, end.index}};
    char *why = mark_fault(&known, &claim);
    if (why != NULL)
        marks_forget(m, why);
    free(why);
}

static void told(uint32_t code, const char *message, const struct value *result, void *data)
{
    struct other *o = data;

    (void)message;
    o->telling = false;
    if (o->marks->closing)
        return;
    o->keeps = take_answer(o, code, result);
    if (o->keeps && !o->is_old) {
        look_at_answer(o, result);
        look_at_reach(o->marks, result);
    }
    step(o->marks);
}

static void tell(struct other *o, struct rpc_conn *conn)
{
    const struct rollback *m = o->marks;
    struct message params;
    struct mark_record known;
    bool knows = mark_store_get(m->config.store, o->id, &known);
    struct sink *s = message_begin_map(&params);

    if (knows) {
        sink_kv_uint(s, "your_disk", known.disk);
        sink_kv_uint(s, "your_count", known.mark.count);
        sink_kv_uint(s, "your_token", known.mark.token);
    }
    sink_claim(m, s, "keep");
    sink_kv_str(s, "address", m->config.address);
    sink_kv_uint(s, "conf", m->configuration);
    o->telling = true;
    o->spoken_ms = clock_boot_ms();
    message_call(conn, "peer.mark", &params, CALL_MS, told, o);
}

static void write_mark(uv_work_t *work)
{
    struct rollback *m = work->data;

    m->write_code = mark_store_sync(m->config.store);
}

static void mark_written(uv_work_t *work, int status)
{
    struct rollback *m = work->data;

    (void)status;
    if (m->closing || m->phase != PHASE_WRITING) /* This node was closed, or refused, meanwhile. */
        return;
    if (m->write_code != 0)
        log_error("marks",
                  "cannot record this daemon start in the data directory: %s; trying again",
                  error_text(m->write_code));
    m->phase = m->write_code == 0 ? PHASE_TELLING : PHASE_ASKING;
    if (m->write_code == 0)
        step(m);
}

/* Get the longest log of the other voters, as they last reported it. */
static struct reach longest_log(const struct rollback *m, bool only_connected)
{
    struct reach longest = {0};

    for (unsigned i = 0; i < m->other_count; i++) {
        const struct other *o = &m->others[i];
        struct reach end = {o->log_term, o->log_index};
        if (o->voter && reach_is_less(&longest, &end) &&
            (!only_connected || peers_get(m->config.peers, o->id) != NULL))
            longest = end;
    }
    return longest;
}

/* Raise `longest` to what any other node has reported to be committed. A non-voter cannot lead, but
 * it shows that a voter that is away has those entries. */
static void raise_to_committed(const struct rollback *m, struct reach *longest)
{
    for (unsigned i = 0; i < m->other_count; i++)
        if (reach_is_less(longest, &m->others[i].committed))
            *longest = m->others[i].committed;
}

/* Return whether this node's log is shorter than m->owed, the longest log of the others.
 * `*ret_last` gets the index of its last entry. */
static bool is_behind(const struct rollback *m, uint64_t *ret_last)
{
    struct consensus_end end;

    consensus_log_end(m->consensus, &end);
    *ret_last = end.index;
    return reach_is_less(&(struct reach){end.term, end.index}, &m->owed);
}

/* If this directory is a copy and its log is as long as those of all others, it lacks nothing that
 * they have: stop treating it as a copy. Otherwise note the longest of their logs in m->owed. */
static void settle_or_owe(struct rollback *m)
{
    uint64_t last;

    m->owed = (struct reach){0};
    m->caught_up = (struct reach){0};
    if (mark_store_is_copy(m->config.store))
        m->owed = longest_log(m, false);
    if (is_behind(m, &last))
        return;
    m->owed = (struct reach){0};
    mark_store_clear_copy(m->config.store);
}

/* Stop treating this directory as a copy once a leader has sent the entries that it lacked, and
 * they are on the disk. */
static void settle_later(struct rollback *m)
{
    uint64_t last;

    if (m->owed.index == 0 || is_behind(m, &last))
        return;
    if (m->caught_up.index == 0)
        m->caught_up = (struct reach){m->reach.term, last};
    if (m->reach.term != m->caught_up.term) /* A reach counts only in its term. */
        m->caught_up = (struct reach){0};
    if (m->caught_up.index == 0 || m->reach.index < m->caught_up.index)
        return;
    m->owed = (struct reach){0};
    mark_store_clear_copy(m->config.store);
}

static void begin_life(struct rollback *m)
{
    struct mark mark = {.count = m->mark.count + 1, .token = random_number()};

    m->phase = PHASE_WRITING;
    mark_store_put(m->config.store, m->config.self, m->disk, &mark);
    settle_or_owe(m);
    set_mark(m, &mark);
    m->writing.data = m;
    if (uv_queue_work(m->config.loop, &m->writing, write_mark, mark_written) != 0)
        abort(); /* uv_queue_work() fails only without a function to call. */
}

/* ---------------------------------------------------------------- the phases */

struct count {
    unsigned voters, agree, keep;
    unsigned standbys; /* Standbys that have to agree as well. */
    bool owed;         /* A node was reached and has not answered, or is just being reached. */
};

/* Return whether this node is a copy, and one of two voters. While the other voter was away, this
 * node may have made a standby a voter, and continued with that standby. Then only the standby
 * knows of the change. With more than two voters another voter knows of such a change. */
static bool is_copy_of_two(const struct rollback *m, unsigned voters)
{
    return m->self_votes && voters == 2 && mark_store_is_copy(m->config.store);
}

static struct count count_others(const struct rollback *m, uint64_t now)
{
    /* Wait only briefly for nodes that do not answer at all: a restarted daemon must soon renew its
     * lease. */
    bool patient = now - m->began_ms < m->config.election_ms / 4;
    struct count c = {.voters = m->self_votes};

    for (unsigned i = 0; i < m->other_count; i++)
        c.voters += m->others[i].voter;
    bool asks_standbys = is_copy_of_two(m, c.voters);
    for (unsigned i = 0; i < m->other_count; i++) {
        const struct other *o = &m->others[i];
        bool counts = o->voter || (asks_standbys && o->server);
        c.standbys += counts && !o->voter;
        c.agree += counts && o->agrees;
        c.keep += o->voter && (o->keeps || o->is_old);
        c.owed = c.owed || (o->asking && !o->agrees && !o->is_silent) ||
                 (patient && o->server && !o->agrees && peers_is_dialling(m->config.peers, o->id));
    }
    return c;
}

static void explain(struct rollback *m, unsigned agree, unsigned needed, uint64_t now)
{
    if (m->explained || now - m->began_ms < EXPLAIN_MS)
        return;
    m->explained = true;
    log_warn("marks",
             "waiting to rejoin: %u other node%s must confirm that this node's data directory is "
             "not an old copy, and %u did%s",
             needed, plural_s(needed), agree,
             mark_store_is_copy(m->config.store)
                 ? ". All must confirm, because the directory's files were copied"
                 : "");
}

static bool waits_for_longer_log(const struct rollback *m)
{
    return m->phase == PHASE_RELEASED && m->owed.index != 0 && consensus_leader(m->consensus) == 0;
}

static void explain_owed(struct rollback *m, uint64_t now)
{
    if (m->explained || !waits_for_longer_log(m) || now - m->released_ms < PRECEDENCE_MS)
        return;
    m->explained = true;
    log_warn("marks",
             "this node's data directory was copied, and another voter has a longer Raft log "
             "(entry %" PRIu64 ", term %" PRIu64 "): not voting for nodes with a shorter log",
             m->owed.index, m->owed.term);
}

static bool awaits_recovery(const struct rollback *m)
{
    return m->config.salvaged && !m->config.recovers;
}

bool rollback_is_waiting(const struct rollback *m)
{
    return awaits_recovery(m) ||
           (m->explained && (m->phase < PHASE_RELEASED || waits_for_longer_log(m)));
}

static unsigned step_ms(const struct rollback *m, uint64_t now)
{
    return now - m->began_ms < EXPLAIN_MS ? STEP_MS : LATE_STEP_MS;
}

/* Two non-voters need not hurry to meet, except to check a directory that has run before. */
static struct rpc_conn *connection_to(const struct rollback *m, const struct other *o)
{
    if (m->self_votes || o->voter || (m->phase == PHASE_ASKING && m->mark.count > 0))
        return peers_get(m->config.peers, o->id);
    return peers_get_in_turn(m->config.peers, o->id);
}

/* Speak to all other nodes that are connected. Until raft is released, repeat this: the voters may
 * have changed, and this node does not hear of that through raft. */
static void reach_out(struct rollback *m)
{
    uint64_t now = clock_boot_ms();

    for (unsigned i = 0; i < m->other_count && m->phase != PHASE_FORGOTTEN; i++) {
        struct other *o = &m->others[i];
        bool wanted = o->server || m->phase == PHASE_ASKING;
        struct rpc_conn *conn = wanted ? connection_to(m, o) : NULL;
        if (conn == NULL)
            continue;
        bool again = m->phase < PHASE_RELEASED && now - o->spoken_ms >= MEET_MS;
        if (m->phase == PHASE_ASKING && (!o->agrees || again) && !o->asking)
            ask(o, conn);
        if (o->asking && !o->agrees && !o->hailing && now - o->hailed_ms >= step_ms(m, now))
            hail(o, conn);
        if (m->phase >= PHASE_TELLING && (!o->keeps || again) && !o->telling && !o->is_old)
            tell(o, conn);
    }
}

/* Let the connected voter with the longest log lead first: see consensus/guard/longest_log_first.h.
 * This precedence ends after a while, since that voter may be unable to lead. But a node on a
 * copied directory keeps waiting for a leader whose log reaches m->owed. */
static void let_longest_lead(struct rollback *m, uint64_t now)
{
    struct reach longest = {0};

    if (now - m->released_ms < PRECEDENCE_MS) {
        longest = longest_log(m, true);
        raise_to_committed(m, &longest);
    }
    if (reach_is_less(&longest, &m->owed))
        longest = m->owed;
    consensus_let_lead(m->consensus, longest.term, longest.index);
}

static void release(struct rollback *m, uint64_t now)
{
    m->phase = PHASE_RELEASED;
    m->explained = false;
    m->released_ms = now;
    let_longest_lead(m, now);
    log_info("marks", "the data directory is up to date (start number %" PRIu64 ")", m->mark.count);
    peers_tell_address(m->config.peers, !m->config.moves);
    m->config.released(m->config.data);
}

/* Return whether this is a copied directory whose log knows no other voter, and it is too early to
 * go on alone. Voters may have been added since, and they get time to object. */
static bool is_early_alone(const struct rollback *m, const struct mark_votes *v, uint64_t now)
{
    return v->self && v->voters == 1 && v->is_copy && now - m->began_ms < ALONE_MS;
}

/* Stop this node if its own directory shows a fault. The copy of a running node's directory looks
 * like a restored directory, since its files were copied at different moments. The others know
 * whether that node is up, and get some time to say so. */
static void end_by_own_fault(struct rollback *m, const struct count *c, uint64_t now)
{
    if ((c->agree > 0 && !c->owed) || now - m->began_ms >= ALONE_MS)
        marks_forget(m, m->own_fault);
}

/* Go on to the next stage if the present one is complete. */
static void step(struct rollback *m)
{
    uint64_t now = clock_boot_ms();

    if (awaits_recovery(m))
        return;
    if (m->phase == PHASE_ASKING || m->phase == PHASE_TELLING)
        reach_out(m);
    struct count c = count_others(m, now);
    struct mark_votes votes = {c.voters, m->self_votes, mark_store_is_copy(m->config.store)};
    unsigned needed = mark_others_needed(&votes);

    if (m->phase == PHASE_ASKING && m->own_fault != NULL) {
        end_by_own_fault(m, &c, now);
    } else if (m->phase == PHASE_ASKING) {
        if (c.agree >= needed + c.standbys && !c.owed && !is_early_alone(m, &votes, now))
            begin_life(m);
        else
            explain(m, c.agree, needed + c.standbys, now);
    } else if (m->phase == PHASE_TELLING && c.keep >= needed) {
        release(m, now);
    }
}

/* ----------------------------------------------------------------- connections */

uint64_t rollback_origin(const struct rollback *m)
{
    return mark_store_origin(m->config.store);
}

/* Note the cluster's origin, unless one is known: the origin is read from the log again after each
 * start, but the remembered origin takes precedence. */
void rollback_learn_origin(struct rollback *m, uint64_t origin)
{
    if (origin != 0 && rollback_origin(m) == 0)
        mark_store_set_origin(m->config.store, origin);
}

const char *rollback_text(const struct rollback *m)
{
    return m->text;
}

void rollback_on_connected(struct rollback *m, uint32_t id)
{
    struct other *o = other_of(m, id);

    if (o == NULL || m->consensus == NULL || m->closing)
        return;
    o->keeps = o->is_old = false; /* A restart may bring older data or new programs. */
    o->told = (struct reach){0};
    if (m->phase == PHASE_ASKING || m->phase == PHASE_TELLING)
        step(m);
    else if (m->phase == PHASE_RELEASED)
        reach_out(m);
}

/* A node that says hello can be reached, and it may know voters that this node does not. */
void rollback_on_hello(struct rollback *m, uint32_t id)
{
    if (m->phase >= PHASE_RELEASED || m->consensus == NULL || m->closing)
        return;
    (void)other_of(m, id);
    peers_hurry(m->config.peers, id);
    (void)peers_get(m->config.peers, id);
}

/* ------------------------------------------------------------------- lifecycle */

static void on_timer(uv_timer_t *timer)
{
    struct rollback *m = timer->data;
    uint64_t now = clock_boot_ms();

    look_at_log(m);
    if (m->phase < PHASE_RELEASED) {
        step(m);
    } else if (m->phase == PHASE_RELEASED) {
        marks_send_reach(m);
        settle_later(m);
        explain_owed(m, now);
        let_longest_lead(m, now);
        if (now - m->met_ms >= MEET_MS) {
            m->met_ms = now;
            reach_out(m);
        }
    }
    housekeeping_schedule(timer, on_timer, m->phase < PHASE_RELEASED ? step_ms(m, now) : TELL_MS);
}

struct rollback *rollback_open(const struct rollback_config *config)
{
    struct rollback *m = xcalloc(1, sizeof *m);
    struct mark_record own;

    m->config = *config;
    m->disk = digest_bytes(config->disk, strlen(config->disk));
    m->process = random_number();
    uv_timer_init(config->loop, &m->timer);
    m->timer.data = m;
    set_mark(m, &m->mark);
    if (mark_store_get(config->store, config->self, &own) && own.disk == m->disk)
        set_mark(m, &own.mark);
    return m;
}

/* Compare this node's log with its own record in the marks: the log may be older than the rest of
 * the directory. */
static void check_own(struct rollback *m)
{
    struct mark_record own;
    struct consensus_end end;

    consensus_log_end(m->consensus, &end);
    struct mark_claim claim = {m->disk, m->mark, {end.reached, end.index}};
    if (!mark_store_get(m->config.store, m->config.self, &own) || own.disk != m->disk)
        return;
    m->own_fault = mark_fault(&own, &claim);
}

void rollback_start(struct rollback *m, struct consensus *consensus)
{
    m->consensus = consensus;
    m->began_ms = clock_boot_ms();
    peers_tell_address(m->config.peers, false);
    look_at_log(m);
    if (!m->config.salvaged)
        check_own(m);
    if (m->phase == PHASE_ASKING)
        step(m);
    uv_timer_start(&m->timer, on_timer, STEP_MS, 0);
}

void rollback_close(struct rollback *m)
{
    m->closing = true;
    m->consensus = NULL; /* The consensus is closed next. */
    uv_close((uv_handle_t *)&m->timer, NULL);
}

void rollback_free(struct rollback *m)
{
    if (m == NULL)
        return;
    for (unsigned i = 0; i < OTHERS_MAX; i++)
        free(m->refusals[i].text);
    free(m->own_fault);
    free(m);
}
