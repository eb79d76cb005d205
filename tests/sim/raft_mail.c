/* raft's messages between machines as letters, unless profile.wired says otherwise (raft_wire.c):
 * lost, repeated, delayed, out of order. With profile.late
 * those that a cut link or a bad network stops are sent again for as long as a connection
 * has patience, whatever has become of their sender. */
#include <raft.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "consensus/storage/epoch.h"
#include "consensus/transport/transport.h"
#include "node/host/config/config.h"
#include "tests/sim/process.h"
#include "tests/sim/raft_io.h"

struct letter {
    struct raft_message message; /* Its pointers are not used. */
    uint32_t from, to;           /* Machines, */
    raft_id from_id, to_id;      /* and the nodes on them. */
    unsigned life;               /* Of the process that it is for: a connection ends with it. */
    uint64_t sent_ns, booted_ns; /* Then, and when the sender's machine had been switched on. */
    unsigned tries;
    uint32_t epoch;   /* Of its sender, */
    unsigned said_by; /* the life of that process. */
    struct stored_entry *entries;
    unsigned n;
    struct stored_snapshot snapshot; /* INSTALL_SNAPSHOT: data and configuration. */
};

static void letter_free(void *arg)
{
    struct letter *l = arg;

    for (unsigned i = 0; i < l->n; i++)
        free(l->entries[i].data);
    free(l->entries);
    snapshot_release(&l->snapshot);
    free(l);
}

static struct letter *letter_new(const struct raft_message *m, uint32_t from)
{
    struct letter *l = calloc(1, sizeof *l);
    struct raft_buffer conf;

    l->message = *m;
    l->from = from;
    l->to = (uint32_t)atoi(m->server_address + strlen("10.0.0."));
    l->to_id = m->server_id;
    if (m->type == RAFT_APPEND_ENTRIES && m->append_entries.n_entries > 0) {
        const struct raft_append_entries *a = &m->append_entries;
        l->n = a->n_entries;
        l->entries = calloc(l->n, sizeof *l->entries);
        for (unsigned i = 0; i < l->n; i++)
            l->entries[i] = (struct stored_entry){
                .term = a->entries[i].term,
                .type = a->entries[i].type,
                .len = a->entries[i].buf.len,
                .data = copy_of(a->entries[i].buf.base, a->entries[i].buf.len)};
    } else if (m->type == RAFT_INSTALL_SNAPSHOT) {
        const struct raft_install_snapshot *s = &m->install_snapshot;
        if (raft_configuration_encode(&s->conf, &conf) != 0)
            abort();
        l->snapshot.configuration = copy_of(conf.base, conf.len);
        l->snapshot.configuration_len = conf.len;
        raft_free(conf.base);
        l->snapshot.len = s->data.len;
        l->snapshot.data = copy_of(s->data.base, s->data.len);
    }
    return l;
}

static struct letter *letter_copy(const struct letter *l)
{
    struct letter *copy = calloc(1, sizeof *copy);

    *copy = *l;
    copy->entries = calloc(l->n + 1, sizeof *copy->entries);
    for (unsigned i = 0; i < l->n; i++) {
        copy->entries[i] = l->entries[i];
        copy->entries[i].data = copy_of(l->entries[i].data, l->entries[i].len);
    }
    if (l->snapshot.data != NULL) {
        copy->snapshot.data = copy_of(l->snapshot.data, l->snapshot.len);
        copy->snapshot.configuration =
            copy_of(l->snapshot.configuration, l->snapshot.configuration_len);
    }
    return copy;
}

/* Each field of what libraft owns from now on, in the receiver's heap. */
static void letter_open(struct letter *l, struct raft_message *m)
{
    struct raft_buffer conf = {.base = l->snapshot.configuration,
                               .len = l->snapshot.configuration_len};

    *m = l->message;
    m->server_id = l->from_id;
    m->server_address = config_self(machine_of(l->from)->config)->address;
    if (m->type == RAFT_APPEND_ENTRIES) {
        m->append_entries.entries = entries_read(l->entries, l->n);
    } else if (m->type == RAFT_INSTALL_SNAPSHOT) {
        raft_configuration_init(&m->install_snapshot.conf);
        if (raft_configuration_decode(&conf, &m->install_snapshot.conf) != 0)
            abort();
        m->install_snapshot.data.len = l->snapshot.len;
        m->install_snapshot.data.base = raft_malloc(l->snapshot.len);
        memcpy(m->install_snapshot.data.base, l->snapshot.data, l->snapshot.len);
    }
}

static const char *letter_name(const struct letter *l)
{
    static const char *const names[] = {"",     "append",  "appended", "vote?",
                                        "vote", "install", "now!"};

    return names[l->message.type];
}

struct end {
    const char *why;
};

static void outlived(void *arg)
{
    const struct transport_config *c = sim.current->connects;

    if (c != NULL)
        c->outlived(((const struct end *)arg)->why, c->data);
}

/* Here they come without a connection: what consensus/transport/transport.c would have refused when
 * that was to be made. The older of the two is told. */
static bool letter_is_refused(const struct letter *l)
{
    const struct transport_config *c = sim.current->connects;
    struct process *sender = machine_of(l->from)->daemon;
    struct end *end;
    const char *why;

    if (c == NULL || l->epoch == c->epoch)
        return false;
    if (epoch_refusal(l->epoch, c->epoch, &why) != ERROR_CLUSTER_NODE_NOT_MEMBER ||
        sender == NULL || sender->life != l->said_by)
        return true;
    end = malloc(sizeof *end);
    end->why = why;
    event_at(sim.now_ns + MS, sender, outlived, end, free);
    return true;
}

static void letter_arrived(void *arg)
{
    struct letter *l = arg;
    struct port *p = sim.current->port;
    struct raft_message m;

    if (p == NULL || p->recv == NULL || p->id != l->to_id || letter_is_refused(l))
        return;
    trace(3, "raft n%u <- n%u %s", l->to, l->from, letter_name(l));
    letter_open(l, &m);
    message_arrived(&m);
}

static void letter_deliver(void *arg);

/* Send it again later; false if nobody does. */
static bool letter_wait(struct letter *l)
{
    const struct machine *from = machine_of(l->from);
    uint64_t at = sim.now_ns + link_retry_ns(l->tries++);

    if (sim.profile.late == 0 || !from->on || from->booted_ns != l->booted_ns ||
        at > l->sent_ns + 2ULL * sim.profile.election_ms * MS)
        return false;
    event_at(at, NULL, letter_deliver, l, letter_free);
    return true;
}

static void letter_deliver(void *arg)
{
    struct letter *l = arg;
    struct machine *m = machine_of(l->to);

    if (!m->on || m->daemon == NULL || m->daemon->life != l->life)
        return;
    if (link_is_cut(l->from, l->to)) {
        if (letter_wait(l))
            event_keep_arg();
        return;
    }
    event_keep_arg();
    event_at(sim.now_ns, m->daemon, letter_arrived, l, letter_free);
}

static void send_done(void *arg)
{
    struct raft_io_send *req = arg;

    req->cb(req, 0);
}

static void post(struct letter *l)
{
    const struct machine *m = machine_of(l->to);

    l->life = m != NULL && m->daemon != NULL ? m->daemon->life : 0;
    l->sent_ns = sim.now_ns;
    l->booted_ns = machine_of(l->from)->booted_ns;
    if (m == NULL || link_is_cut(l->from, l->to) ||
        (sim.bad_network && rng_chance(&sim.net, sim.profile.lossy_per_mille))) {
        if (m == NULL || !letter_wait(l))
            letter_free(l);
        return;
    }
    event_at(sim.now_ns + link_delay_ns(l->from, l->to), NULL, letter_deliver, l, letter_free);
}

int io_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *m,
            raft_io_send_cb cb)
{
    struct port *p = port_of(io);
    struct letter *l = letter_new(m, p->process->machine->id);

    l->from_id = p->id;
    l->epoch = p->process->connects->epoch;
    l->said_by = p->process->life;
    req->cb = cb;
    if (sim.bad_network && rng_chance(&sim.net, sim.profile.duplicate_per_mille))
        post(letter_copy(l));
    post(l);
    event_at(sim.now_ns + rng_range(&sim.net, 10, 100) * 1000, p->process, send_done, req, NULL);
    return 0;
}
