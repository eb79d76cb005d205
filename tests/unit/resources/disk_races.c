/* All interleavings of the real protocol, command by command, against a disk as SPC-3 describes it.
 *
 * A node's state is the list of answers that it has got. To advance a node, its call is run from
 * the start with those answers, one new command is executed, and the call is abandoned. */
#include <criterion/criterion.h>
#include <setjmp.h>
#include <stdlib.h>
#include <string.h>

#include "resources/os/reservations/reservation.h"
#include "resources/os/reservations/transport.h"

/* Node N has the ports 2N and 2N + 1, and the key N + 2. Node 0 has the disk mounted at first. */
enum { NODES = 4, PORTS = 2 * NODES, ANSWERS_MAX = 80, SEEN_MAX = 1 << 18 };
enum { OLDER_KEY = 1, FIRST_KEY, TAG = 7 };
enum job { IDLE, TAKE, RELEASE, MOUNTED, REFUSED };

struct lun {
    uint8_t keys[PORTS], type, holder;
};

struct answer {
    uint8_t result, type, key, keys; /* `keys` has a bit for each. */
};

struct world {
    struct lun lun;
    uint8_t lost_replies; /* How many more commands may have effect, and yet time out. */
    struct {
        uint8_t job, multipath, count;
        struct answer answers[ANSWERS_MAX];
    } nodes[NODES];
};

struct run {
    struct world *w;
    unsigned node, at, known;
    bool loses_reply;
    jmp_buf pause;
};

static uint8_t holder_of(const struct lun *l)
{
    return l->type != 0 ? l->keys[l->holder] : 0;
}

static bool preempt(struct lun *l, uint8_t port, uint8_t victim, uint8_t type)
{
    bool found = memchr(l->keys, victim, PORTS) != NULL, takes = holder_of(l) == victim;

    for (unsigned i = 0; i < PORTS; i++)
        if (l->keys[i] == victim && !(takes && i == port))
            l->keys[i] = 0;
    if (takes) {
        l->holder = port;
        l->type = type;
    }
    return found;
}

static bool change(struct lun *l, uint8_t port, const struct disk_command *c)
{
    if (c->action != DISK_REGISTER && l->keys[port] != (uint8_t)c->key)
        return false;
    switch (c->action) {
    case DISK_REGISTER:
    case DISK_REPLACE_KEY:
        l->keys[port] = (uint8_t)c->other;
        if (holder_of(l) == 0)
            l->type = l->holder = 0;
        return true;
    case DISK_RESERVE:
        if (l->type == 0) {
            l->holder = port;
            l->type = (uint8_t)c->type;
        }
        return l->holder == port && l->type == c->type;
    case DISK_CLEAR:
        *l = (struct lun){0};
        return true;
    default:
        return preempt(l, port, (uint8_t)c->other, (uint8_t)c->type);
    }
}

static struct answer execute(struct lun *l, uint8_t port, const struct disk_command *c)
{
    struct answer a = {0};

    if (c->action == DISK_READ_HOLDER)
        return (struct answer){.type = l->type, .key = holder_of(l)};
    if (c->action != DISK_READ_KEYS)
        return (struct answer){.result = change(l, port, c) ? DISK_OK : DISK_CONFLICT};
    for (unsigned i = 0; i < PORTS; i++)
        a.keys |= (uint8_t)(1 << l->keys[i] | 1);
    return a;
}

static enum disk_result on_send(struct disk *d, unsigned path, const struct disk_command *c)
{
    struct run *r = d->data;

    if (r->at > r->known)
        longjmp(r->pause, 1);
    if (r->at == ANSWERS_MAX)
        abort();
    struct answer *a = &r->w->nodes[r->node].answers[r->at];
    if (r->at++ == r->known) {
        *a = execute(&r->w->lun, (uint8_t)(2 * r->node + path), c);
        if (r->loses_reply)
            *a = (struct answer){.result = DISK_UNAVAILABLE};
    }
    if (a->result != DISK_OK)
        return a->result;
    if (c->holder != NULL)
        *c->holder = (struct disk_holder){a->type, a->key != 0 ? disk_key(TAG, a->key) : 0};
    for (unsigned key = 1; c->keys != NULL && key < 8; key++)
        if ((a->keys >> key & 1) != 0)
            disk_keys_add(c->keys, disk_key(TAG, key));
    return c->action == DISK_REGISTER && d->multipath && path == 0 ? on_send(d, 1, c) : DISK_OK;
}

static unsigned two_paths(struct disk *d)
{
    (void)d;
    return 2;
}

struct search {
    struct world first;
    uint64_t *seen; /* Hashes of worlds. */
    bool is_lio, offers_registrants;
    unsigned states;
    const char *fault;
};

static void advance(const struct search *s, struct run *r)
{
    static const struct disk_transport transport = {two_paths, on_send};
    struct disk d = {.id = "naa.6001405",
                     .multipath = r->w->nodes[r->node].multipath,
                     .offers_registrants = s->offers_registrants,
                     .transport = &transport,
                     .data = r};

    r->known = r->w->nodes[r->node].count++;
    if (!s->is_lio)
        d.id[0] = '\0';
    if (setjmp(r->pause) != 0)
        return;
    enum job next = IDLE;
    if (r->w->nodes[r->node].job == RELEASE)
        disk_release(&d, s->first.lun.type != 0 ? disk_key(TAG, FIRST_KEY) : 0);
    else
        next =
            disk_take(&d, disk_key(TAG, FIRST_KEY + r->node), NULL) == DISK_OK ? MOUNTED : REFUSED;
    memset(&r->w->nodes[r->node], 0, sizeof r->w->nodes[0]);
    r->w->nodes[r->node].job = (uint8_t)next;
}

static bool can_write(const struct lun *l, unsigned port)
{
    return l->type == 0 || l->holder == port ||
           (l->type == DISK_TYPE_REGISTRANTS && l->keys[port] != 0);
}

static const char *fault_of(const struct search *s, const struct world *w)
{
    unsigned last = NODES - 1;

    for (unsigned later = 1; later < NODES; later++)
        for (unsigned port = 0; w->nodes[later].job == MOUNTED && port < 2 * later; port++)
            if (w->nodes[port / 2].job == MOUNTED && can_write(&w->lun, port))
                return "a former owner can write";
    /* Node 0 has a mount, which an exclusive reservation of another node keeps from writing. */
    if (!can_write(&s->first.lun, 0) && can_write(&w->lun, 0))
        return "the change of type lets a former owner write";
    if (w->nodes[last].job == REFUSED && s->first.lost_replies == 0)
        return "the last owner is refused";
    if (w->nodes[last].job == MOUNTED && s->first.lost_replies == 0 &&
        !(can_write(&w->lun, 2 * last) &&
          can_write(&w->lun, 2 * last + s->first.nodes[last].multipath)))
        return "the last owner cannot write";
    return NULL;
}

static uint64_t mix(uint64_t hash, const void *data, size_t len)
{
    for (const uint8_t *byte = data; len > 0; len--)
        hash = (hash ^ *byte++) * UINT64_C(0x100000001b3);
    return hash ^ hash >> 29;
}

static bool is_new(struct search *s, const struct world *w)
{
    uint64_t hash = mix(UINT64_C(0xcbf29ce484222325), w, offsetof(struct world, nodes));

    for (unsigned i = 0; i < NODES; i++)
        hash = mix(hash, &w->nodes[i], 3 + w->nodes[i].count * sizeof(struct answer));
    size_t at = hash % SEEN_MAX;
    for (; s->seen[at] != 0; at = (at + 1) % SEEN_MAX)
        if (s->seen[at] == hash)
            return false;
    s->seen[at] = hash;
    return true;
}

static void explore(struct search *s, const struct world *w)
{
    if (s->fault != NULL || !is_new(s, w))
        return;
    s->fault = ++s->states < SEEN_MAX / 2 ? fault_of(s, w) : "too many states";
    for (unsigned node = 0; node < NODES; node++) {
        if (w->nodes[node].job != TAKE && w->nodes[node].job != RELEASE)
            continue;
        for (uint8_t lost = 0; lost <= (w->lost_replies > 0); lost++) {
            struct world next = *w;

            next.lost_replies -= lost;
            advance(s, &(struct run){.w = &next, .node = node, .loses_reply = lost});
            explore(s, &next);
        }
    }
}

/* `jobs` has a letter for each of the nodes 1 to 3: take or release, in capitals with multipath.
 * A final L makes the target LIO, and a final 5 gives single paths "registrants only". */
static void check(struct lun lun, const char *jobs, uint8_t lost_replies)
{
    struct search s = {.first = {lun, lost_replies, {{.job = MOUNTED}}},
                       .is_lio = jobs[3] == 'L',
                       .offers_registrants = jobs[3] == '5',
                       .seen = calloc(SEEN_MAX, sizeof *s.seen)};

    for (unsigned i = 1; i < NODES; i++) {
        char job = jobs[i - 1];

        s.first.nodes[i].job = job == '-' ? IDLE : job == 't' || job == 'T' ? TAKE : RELEASE;
        s.first.nodes[i].multipath = job == 'T' || job == 'R';
    }
    explore(&s, &s.first);
    free(s.seen);
    cr_log_info("%s from type %u: %u states", jobs, lun.type, s.states);
    cr_expect(s.fault == NULL, "%s from type %u: %s", jobs, lun.type, s.fault);
}

static void check_from_each_start(const char *jobs, uint8_t lost_replies)
{
    check((struct lun){0}, jobs, lost_replies);
    check((struct lun){{FIRST_KEY}, 0, 0}, jobs, lost_replies);
    check((struct lun){{FIRST_KEY}, DISK_TYPE_EXCLUSIVE, 0}, jobs, lost_replies);
    check((struct lun){{FIRST_KEY, OLDER_KEY}, DISK_TYPE_REGISTRANTS, 0}, jobs, lost_replies);
}

Test(disk_races, the_last_of_three_owners_locks_the_others_out)
{
    check_from_each_start("ttt", 0);
}

Test(disk_races, single_path_and_multipath_nodes_mix_even_if_a_reply_is_lost)
{
    for (uint8_t lost = 0; lost <= 1; lost++) {
        check_from_each_start("-tt", lost);
        check_from_each_start("-tT", lost);
        check_from_each_start("-Tt", lost);
        check_from_each_start("-TT", lost);
    }
    check_from_each_start("-TTL", 0);
}

Test(disk_races, single_paths_lock_each_other_out_as_registrants)
{
    check_from_each_start("-tt5", 0);
    check_from_each_start("-tt5", 1);
    check_from_each_start("-tT5", 0);
    check_from_each_start("-Tt5", 0);
    check_from_each_start("-rt5", 0);
}

/* The holder is the idle node 1, or the last node itself, as after its upgrade. */
Test(disk_races, an_exclusive_reservation_changes_its_type_without_a_gap)
{
    check((struct lun){{OLDER_KEY, [2] = FIRST_KEY + 1}, DISK_TYPE_EXCLUSIVE, 2}, "-tt5", 0);
    check((struct lun){{OLDER_KEY, [2] = FIRST_KEY + 1}, DISK_TYPE_EXCLUSIVE, 2}, "--T", 0);
    check((struct lun){{OLDER_KEY, [6] = FIRST_KEY + 3}, DISK_TYPE_EXCLUSIVE, 6}, "--t5", 0);
}

Test(disk_races, a_paused_release_does_not_open_the_disk_of_a_new_owner)
{
    check_from_each_start("-rt", 0);
    check_from_each_start("-rT", 0);
    check_from_each_start("-Rt", 0);
    check_from_each_start("-RT", 0);
    check_from_each_start("-RTL", 0);
}

/* Port 2 belongs to the idle node 1, and stands for a session of node 2 or 3 that is gone. */
Test(disk_races, a_holder_whose_session_was_reset_takes_the_disk_again)
{
    for (int type = DISK_TYPE_EXCLUSIVE; type <= DISK_TYPE_REGISTRANTS; type += 4)
        for (int key = FIRST_KEY + 2; key <= FIRST_KEY + 3; key++) {
            check((struct lun){{[2] = (uint8_t)key}, (uint8_t)type, 2}, "-tt", 0);
            check((struct lun){{[2] = (uint8_t)key}, (uint8_t)type, 2}, "-TT", 0);
            check((struct lun){{[2] = (uint8_t)key}, (uint8_t)type, 2}, "-tt5", 0);
        }
}
