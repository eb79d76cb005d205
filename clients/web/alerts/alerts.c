#include "clients/web/alerts/alerts.h"

#include <inttypes.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "clients/common/tree.h"
#include "clients/web/alerts/current.h"
#include "clients/web/alerts/expiry.h"
#include "clients/web/alerts/notifiers.h"
#include "clients/web/alerts/schedule.h"
#include "clients/web/alerts/sent.h"
#include "clients/web/alerts/sent_local.h"
#include "clients/web/core/config.h"
#include "clients/web/core/deadline.h"
#include "clients/web/core/file.h"
#include "clients/web/daemon/change_feed.h"

enum {
    LOOK_MS_MIN = 50,
    LOOK_MS_MAX = 2000,
    TURN_SPARE_MS = 2000, /* For the lock holder's last write. */
};

struct alerts {
    const struct web *web;
    pthread_t thread;
    atomic_bool stop;
    sem_t wake;
    atomic_uint_least64_t runs[2]; /* Of programs: those that failed, and the others. */
    /* The rest is the thread's. */
    struct schedule schedule;
    struct look_memory memory;
    struct own_ledger own;
    /* An empty file that keeps `memory.is_drained` over a restart: a maintenance often includes
     * one. It exists while the node is drained. */
    char *drained_path;
    bool has_drained_file;
    uint64_t turn_number, turn_since_ms; /* The last lock that was read, and since when. */
    uint64_t daemon_losses;
    char *complaint;                     /* The last one that was logged. */
};

/* One poll, and at most one alert. */
struct round {
    struct alerts *alerts;
    struct arena arena;
    struct programs programs;
    struct look look;
    struct turn turn;
    bool has_ledger;
    struct value own_sent, sent; /* Maps; `sent` has the own ones first, then the ledger's. */
};

/* Log the warning `text`, unless it repeats the last one. */
static void complain(struct alerts *a, const char *text)
{
    if (a->complaint != NULL && strcmp(a->complaint, text) == 0)
        return;
    log_warn("alerts", "%s", text);
    free(a->complaint);
    a->complaint = xstrdup(text);
}

/* ------------------------------------------------------------------ sent alerts */

static void sent_add(struct round *r, const struct value *map)
{
    for (uint32_t i = 0; i < map->len; i++)
        tree_put(&r->arena, &r->sent, map->pairs[i].key.str, map->pairs[i].value);
}

static void read_sent(struct round *r)
{
    struct alerts *a = r->alerts;
    struct value shared = TREE_MAP;
    uint32_t code = ERROR_NOT_READY;

    r->sent = TREE_MAP;
    if (r->look.is_whole)
        code = ledger_read(a->web->link, &r->arena, &r->turn, &shared);
    r->has_ledger = code == 0;
    if (code == ERROR_INVALID_DATA)
        complain(a, "registry key Holdfast\\Alerts is damaged, so every node sends its own alerts: "
                    "delete the key with `holdfast registry delete`");
    if (r->has_ledger && r->turn.number != a->turn_number) {
        a->turn_number = r->turn.number;
        a->turn_since_ms = clock_boot_ms();
    }
    /* The poll must not be older than the ledger, or it would undo what another node has just sent.
     * While the ledger is temporarily unreadable, no shared alert is raised or resolved. */
    if (r->has_ledger)
        look_take(a->web, &a->memory, &r->arena, &r->look);
    else if (error_is_transient(code))
        look_narrow(&r->look, &r->arena);
    r->own_sent = own_ledger_read(&a->own, &r->arena);
    /* For a key in both ledgers the local entry wins: send_alert() changes only that one. */
    sent_add(r, &r->own_sent);
    sent_add(r, &shared);
}

/* An item that only other nodes may be able to see is resolved by the node that sent it, or by any
 * node once the sender is gone. */
static bool may_end(const char *key, bool has_seen, void *data)
{
    struct round *r = data;
    const struct value *sent = value_get(&r->sent, key);
    const char *teller = value_text(sent, "node");

    if (!look_can_miss(&r->look, key) || (sent != NULL && look_has_worse(&r->look, sent)))
        return false;
    return has_seen || sent == NULL || strcmp(teller, r->look.teller.node) == 0 ||
           look_is_common(r->alerts->web, sent) || look_node_is_gone(r->alerts->web, teller);
}

/* ---------------------------------------------------------------------- sending */

static struct value due_message(struct round *r, const struct due *due)
{
    const struct teller *t = &r->look.teller;
    const char *id = due->sent != NULL
                         ? value_text(due->sent, "id")
                         : arena_printf(&r->arena, "%s@%s@%" PRIu64, due->key, t->node, t->time_ms);

    if (due->item != NULL)
        return message_of(&r->arena, t, id, "begins", due->item);
    return message_of(&r->arena, t, id, "ends", due->sent);
}

/* Run the programs. Returns what is to be kept of the alert, in `storage`; NULL: nothing. */
static const struct value *deliver(struct round *r, const struct due *due,
                                   const struct value *message, struct value *room)
{
    struct alerts *a = r->alerts;

    /* A resolution is not needed for an alert that was never delivered. */
    if (due->item == NULL && value_is_true(due->sent, "failed") &&
        !value_is_true(due->sent, "delivered"))
        return NULL;
    unsigned took = programs_notify(&r->programs, message);
    bool is_cut_short = a->stop, delivered = is_cut_short ? took == r->programs.count : took > 0;
    a->runs[true] += took;
    a->runs[false] += r->programs.count - took;
    if (delivered && due->item == NULL)
        return NULL;
    if (delivered) {
        *room = message_marked(&r->arena, message, "delivered", true);
        return room;
    }
    schedule_put_off(&a->schedule, due->key, clock_boot_ms());
    *room =
        message_marked(&r->arena, due->item != NULL ? message : due->sent, "failed", !is_cut_short);
    return room;
}

static bool turn_is_held(const struct round *r)
{
    return clock_boot_ms() - r->alerts->turn_since_ms < r->turn.hold_ms;
}

/* Send an alert under the cluster's send lock. Returns 0, or why the lock could not be taken. */
static uint32_t send_for_all(struct round *r, const struct due *due, const struct value *message)
{
    struct link *link = r->alerts->web->link;
    uint64_t hold_ms = (uint64_t)r->programs.count * r->programs.limit_ms + TURN_SPARE_MS;
    struct value room;
    uint32_t code =
        ledger_write(link, &r->turn, hold_ms, due->key, due->item != NULL ? message : due->sent);

    /* If the second write fails, the lock expires, and the alert is sent once more. */
    if (code == 0)
        ledger_write(link, &r->turn, 0, due->key, deliver(r, due, message, &room));
    return code;
}

/* Return whether an alert that is unsent must stay out of the ledger. A node may be
 * Down although its daemon runs: the others would clear what only it sees, repeatedly. */
static bool begins_as_own(const struct round *r, const struct due *due)
{
    const struct web *web = r->alerts->web;

    return !r->has_ledger || look_is_own(due->key) ||
           (!look_is_common(web, due->item) && look_node_is_gone(web, r->look.teller.node));
}

/* Return whether an alert was tried. */
static bool announce(struct round *r, const struct due *due)
{
    struct value message = due_message(r, due), room;
    bool is_own =
        value_get(&r->own_sent, due->key) != NULL || (due->sent == NULL && begins_as_own(r, due));

    if (!is_own) {
        if (turn_is_held(r))
            return false;
        uint32_t code = send_for_all(r, due, &message);
        if (code == 0 || code == ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED)
            return code == 0;
        if (due->sent != NULL || error_is_transient(code)) {
            schedule_put_off(&r->alerts->schedule, due->key, clock_boot_ms());
            return false;
        }
        /* The disks or the registry are full. That must be sent, if need be by each node. */
    }
    own_ledger_write(&r->alerts->own, due->key, deliver(r, due, &message, &room));
    return true;
}

/* ------------------------------------------------------------------- the thread */

static void round_begin(struct round *r, struct alerts *a)
{
    const struct web_config *config = a->web->config;

    *r = (struct round){.alerts = a};
    r->programs = (struct programs){.limit_ms = config->alert_timeout_ms, .stop = &a->stop};
    programs_find(&r->programs, config->alert_dir, &r->arena);
    if (r->programs.skipped != NULL)
        complain(a, r->programs.skipped);
}

static void keep_drained(struct alerts *a)
{
    if (a->memory.is_drained == a->has_drained_file)
        return;
    a->has_drained_file = a->memory.is_drained;
    if (a->has_drained_file)
        web_file_store(a->drained_path, &(struct bytes){0});
    else
        unlink(a->drained_path);
}

/* A restarted daemon has lost the reports of other nodes. An item that it no longer lists is
 * therefore not resolved. */
static void note_daemon(struct alerts *a)
{
    struct change now = {0};

    if (!changes_wait(a->web->changes, 0, &now) || now.losses == a->daemon_losses)
        return;
    a->daemon_losses = now.losses;
    schedule_forget_sights(&a->schedule);
}

/* Return whether an alert was tried, so that another may be due. */
static bool round_run(struct round *r)
{
    struct alerts *a = r->alerts;
    struct due due;

    if (r->programs.count == 0)
        return false;
    note_daemon(a);
    look_take(a->web, &a->memory, &r->arena, &r->look);
    read_sent(r);
    look_drop_tries(&r->look, &r->sent, &r->arena);
    keep_drained(a);
    struct sight sight = {clock_boot_ms(), r->look.items, r->sent, may_end, r};
    return schedule_next(&a->schedule, &sight, &due) && announce(r, &due);
}

static void rest(struct alerts *a)
{
    uint64_t ms = MIN(MAX(a->schedule.delay_ms / 10, LOOK_MS_MIN), LOOK_MS_MAX);
    struct timespec until = deadline_in((unsigned)ms);

    sem_clockwait(&a->wake, CLOCK_MONOTONIC, &until);
}

static void *work(void *data)
{
    struct alerts *a = data;
    struct expiry_report reported = {0};

    while (!a->stop) {
        struct round r;

        expiry_report(a->web, &reported);
        round_begin(&r, a);
        if (!round_run(&r))
            rest(a);
        arena_release(&r.arena);
    }
    return NULL;
}

struct alerts *alerts_new(const struct web *web)
{
    struct alerts *a = xcalloc(1, sizeof *a);

    a->web = web;
    a->schedule.delay_ms = web->config->alert_delay_ms;
    a->drained_path = xasprintf("%s/drained", web->config->data);
    own_ledger_init(&a->own, web->config->data);
    a->memory.is_drained = a->has_drained_file = access(a->drained_path, F_OK) == 0;
    sem_init(&a->wake, 0, 0);
    if (pthread_create(&a->thread, NULL, work, a) != 0)
        abort(); /* As base/memory.h does: the process has only just started. */
    return a;
}

void alerts_free(struct alerts *a)
{
    a->stop = true;
    sem_post(&a->wake);
    pthread_join(a->thread, NULL);
    sem_destroy(&a->wake);
    schedule_release(&a->schedule);
    look_memory_release(&a->memory);
    own_ledger_release(&a->own);
    free(a->drained_path);
    free(a->complaint);
    free(a);
}

uint64_t alerts_runs(const struct alerts *a, bool delivered)
{
    return a->runs[delivered];
}

bool alerts_test(const struct web *web)
{
    struct alerts a = {.web = web};
    struct round r;

    round_begin(&r, &a);
    look_take(web, &a.memory, &r.arena, &r.look);
    struct value item = message_own_item(&r.arena, &r.look.teller, "test", "notice", "A test",
                                         "alert delivery from this node works");
    struct value message = due_message(&r, &(struct due){.key = "test", .item = &item});
    if (r.programs.count == 0)
        log_warn("alerts", "there is no alert program in %s", web->config->alert_dir);
    bool good = programs_notify(&r.programs, &message) == r.programs.count &&
                r.programs.count > 0 && r.programs.skipped == NULL;
    arena_release(&r.arena);
    look_memory_release(&a.memory);
    free(a.complaint);
    return good;
}
