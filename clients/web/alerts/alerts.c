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
#include "clients/web/core/file.h"
#include "clients/web/daemon/change_feed.h"

enum {
    POLL_MS_MIN = 50,
    POLL_MS_MAX = 2000,
    LOCK_SPARE_MS = 2000, /* Extra time to hold the alert lock, to record the outcome. */
};

struct alerts {
    const struct web *web;
    pthread_t thread;
    atomic_bool stop;
    sem_t wake;
    atomic_uint_least64_t runs[2]; /* Counts of alert program runs: failed, then successful. */
    /* Only the alert thread uses the members below. */
    struct schedule schedule;
    struct poll_memory memory;
    struct local_ledger own;
    /* The path of an empty file that exists while the node is drained. It preserves
     * `memory.is_drained` over a restart, which a maintenance often includes. */
    char *drained_path;
    bool has_drained_file;
    uint64_t lock_number, lock_since_ms; /* The alert lock's version, and when first seen. */
    uint64_t daemon_losses;
    char *last_warning;
};

/* The state of one iteration of the alert thread: one poll, and at most one alert. */
struct round {
    struct alerts *alerts;
    struct arena arena;
    struct programs programs;
    struct attention_poll poll;
    struct send_lock lock;
    bool has_ledger;
    struct value own_sent, sent; /* Sent alerts by key: those recorded locally, and all. */
};

static void warn_once(struct alerts *a, const char *text)
{
    if (a->last_warning != NULL && strcmp(a->last_warning, text) == 0)
        return;
    log_warn("alerts", "%s", text);
    free(a->last_warning);
    a->last_warning = xstrdup(text);
}

/* ------------------------------------------------------------------ sent alerts */

static void merge_sent_alerts(struct round *r, const struct value *map)
{
    for (uint32_t i = 0; i < map->len; i++)
        tree_put(&r->arena, &r->sent, map->pairs[i].key.str, map->pairs[i].value);
}

static void read_sent_alerts(struct round *r)
{
    struct alerts *a = r->alerts;
    struct value shared = TREE_MAP;
    uint32_t code = ERROR_NOT_READY;

    r->sent = TREE_MAP;
    if (r->poll.is_complete)
        code = sent_alerts_read(a->web->link, &r->arena, &r->lock, &shared);
    r->has_ledger = code == 0;
    if (code == ERROR_INVALID_DATA)
        warn_once(a,
                  "registry key Holdfast\\Alerts is damaged, so every node sends its own alerts: "
                  "delete the key with `holdfast registry delete`");
    if (r->has_ledger && r->lock.number != a->lock_number) {
        a->lock_number = r->lock.number;
        a->lock_since_ms = clock_boot_ms();
    }
    /* Poll for problems again, after reading the cluster's record of sent alerts: an older poll
     * could undo another node's latest alert. While that record is unreadable, handle only
     * node-local alerts. */
    if (r->has_ledger)
        poll_cluster_problems(a->web, &a->memory, &r->arena, &r->poll);
    else if (error_is_transient(code))
        keep_node_local_problems(&r->poll, &r->arena);
    r->own_sent = local_sent_alerts_read(&a->own, &r->arena);
    /* If both this node and the cluster record an alert, use this node's record, since send_alert()
     * updates only that one. */
    merge_sent_alerts(r, &r->own_sent);
    merge_sent_alerts(r, &shared);
}

/* An alert whose problem may be visible only to other nodes is resolved by the node that sent the
 * alert, or by any node once the sender is gone. */
static bool may_resolve_alert(const char *key, bool has_seen, void *data)
{
    struct round *r = data;
    const struct value *sent = value_get(&r->sent, key);
    const char *sender = value_text(sent, "node");

    if (!poll_can_detect_problem(&r->poll, key) ||
        (sent != NULL && alert_problem_has_worsened(&r->poll, sent)))
        return false;
    return has_seen || sent == NULL || strcmp(sender, r->poll.sender.node) == 0 ||
           item_is_same_on_all_nodes(r->alerts->web, sent) ||
           node_is_absent(r->alerts->web, sender);
}

/* ---------------------------------------------------------------------- sending */

static struct value build_due_alert_message(struct round *r, const struct due *due)
{
    const struct sender *t = &r->poll.sender;
    const char *id = due->sent != NULL
                         ? value_text(due->sent, "id")
                         : arena_printf(&r->arena, "%s@%s@%" PRIu64, due->key, t->node, t->time_ms);

    if (due->item != NULL)
        return alert_build_message(&r->arena, t, id, "begins", due->item);
    return alert_build_message(&r->arena, t, id, "ends", due->sent);
}

/* Run the alert programs. Returns the alert's new record, in `storage`; NULL: delete the record. */
static const struct value *deliver_alert(struct round *r, const struct due *due,
                                         const struct value *message, struct value *storage)
{
    struct alerts *a = r->alerts;

    /* Send no "resolved" message for an alert that was never delivered. */
    if (due->item == NULL && value_is_true(due->sent, "failed") &&
        !value_is_true(due->sent, "delivered"))
        return NULL;
    unsigned took = run_alert_programs(&r->programs, message);
    bool is_cut_short = a->stop, delivered = is_cut_short ? took == r->programs.count : took > 0;
    a->runs[true] += took;
    a->runs[false] += r->programs.count - took;
    if (delivered && due->item == NULL)
        return NULL;
    if (delivered) {
        *storage = alert_copy_with_flag(&r->arena, message, "delivered", true);
        return storage;
    }
    schedule_retry_with_backoff(&a->schedule, due->key, clock_boot_ms());
    *storage = alert_copy_with_flag(&r->arena, due->item != NULL ? message : due->sent, "failed",
                                    !is_cut_short);
    return storage;
}

static bool send_lock_is_held(const struct round *r)
{
    return clock_boot_ms() - r->alerts->lock_since_ms < r->lock.hold_ms;
}

/* Send an alert under the cluster's send lock. Returns 0, or why the lock could not be taken. */
static uint32_t send_under_lock(struct round *r, const struct due *due, const struct value *message)
{
    struct daemon_link *link = r->alerts->web->link;
    uint64_t hold_ms = (uint64_t)r->programs.count * r->programs.limit_ms + LOCK_SPARE_MS;
    struct value storage;
    uint32_t code = sent_alerts_write(link, &r->lock, hold_ms, due->key,
                                      due->item != NULL ? message : due->sent);

    /* If recording the outcome fails, the lock expires, and the alert is sent once more. */
    if (code == 0)
        (void)sent_alerts_write(link, &r->lock, 0, due->key,
                                deliver_alert(r, due, message, &storage));
    return code;
}

/* Return whether to record a new alert only on this node, not cluster-wide. One case is a Down node
 * whose daemon runs: other nodes would keep resolving alerts for problems that only it sees. */
static bool alert_must_stay_node_local(const struct round *r, const struct due *due)
{
    const struct web *web = r->alerts->web;

    return !r->has_ledger || alert_is_node_local(due->key) ||
           (!item_is_same_on_all_nodes(web, due->item) && node_is_absent(web, r->poll.sender.node));
}

/* Send the due alert or resolution. Returns whether delivery was attempted. */
static bool send_alert(struct round *r, const struct due *due)
{
    struct value message = build_due_alert_message(r, due), storage;
    bool is_own = value_get(&r->own_sent, due->key) != NULL ||
                  (due->sent == NULL && alert_must_stay_node_local(r, due));

    if (!is_own) {
        if (send_lock_is_held(r))
            return false;
        uint32_t code = send_under_lock(r, due, &message);
        if (code == 0 || code == ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED)
            return code == 0;
        if (due->sent != NULL || error_is_transient(code)) {
            schedule_retry_with_backoff(&r->alerts->schedule, due->key, clock_boot_ms());
            return false;
        }
        /* The cluster has no space to record the alert, so each node sends it separately. */
    }
    local_sent_alerts_write(&r->alerts->own, due->key, deliver_alert(r, due, &message, &storage));
    return true;
}

/* ------------------------------------------------------------------- the thread */

static void begin_alert_round(struct round *r, struct alerts *a)
{
    const struct web_config *config = a->web->config;

    *r = (struct round){.alerts = a};
    r->programs = (struct programs){.limit_ms = config->alert_timeout_ms, .stop = &a->stop};
    find_alert_programs(&r->programs, config->alert_dir, &r->arena);
    if (r->programs.skipped != NULL)
        warn_once(a, r->programs.skipped);
}

static void store_drained_flag(struct alerts *a)
{
    if (a->memory.is_drained == a->has_drained_file)
        return;
    a->has_drained_file = a->memory.is_drained;
    if (a->has_drained_file)
        web_file_store(a->drained_path, &(struct bytes){0});
    else
        unlink(a->drained_path);
}

/* A restarted daemon has lost the reports of other nodes, so an attention item that the daemon no
 * longer lists does not count as resolved. */
static void check_daemon_restart(struct alerts *a)
{
    struct change now = {0};

    if (!change_feed_wait(a->web->changes, 0, &now) || now.losses == a->daemon_losses)
        return;
    a->daemon_losses = now.losses;
    schedule_mark_items_unseen(&a->schedule);
}

/* Returns whether an alert's delivery was attempted; another alert may then be due. */
static bool poll_and_send_alert(struct round *r)
{
    struct alerts *a = r->alerts;
    struct due due;

    if (r->programs.count == 0)
        return false;
    check_daemon_restart(a);
    poll_cluster_problems(a->web, &a->memory, &r->arena, &r->poll);
    read_sent_alerts(r);
    drop_crash_loop_duplicates(&r->poll, &r->sent, &r->arena);
    store_drained_flag(a);
    struct observation observation = {clock_boot_ms(), r->poll.items, r->sent, may_resolve_alert,
                                      r};
    return find_due_alert(&a->schedule, &observation, &due) && send_alert(r, &due);
}

static void sleep_until_next_poll(struct alerts *a)
{
    uint64_t ms = MIN(MAX(a->schedule.delay_ms / 10, POLL_MS_MIN), POLL_MS_MAX);
    struct timespec until = monotonic_deadline_in((unsigned)ms);

    sem_clockwait(&a->wake, CLOCK_MONOTONIC, &until);
}

static void *alert_thread(void *data)
{
    struct alerts *a = data;
    struct expiry_report reported = {0};

    while (!a->stop) {
        struct round r;

        expiry_report(a->web, &reported);
        begin_alert_round(&r, a);
        if (!poll_and_send_alert(&r))
            sleep_until_next_poll(a);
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
    local_sent_alerts_init(&a->own, web->config->data);
    a->memory.is_drained = a->has_drained_file = access(a->drained_path, F_OK) == 0;
    sem_init(&a->wake, 0, 0);
    if (pthread_create(&a->thread, NULL, alert_thread, a) != 0)
        abort(); /* Abort as base/memory.h does: the process has only just started. */
    return a;
}

void alerts_free(struct alerts *a)
{
    a->stop = true;
    sem_post(&a->wake);
    pthread_join(a->thread, NULL);
    sem_destroy(&a->wake);
    schedule_release(&a->schedule);
    poll_state_release(&a->memory);
    local_sent_alerts_release(&a->own);
    free(a->drained_path);
    free(a->last_warning);
    free(a);
}

uint64_t alerts_count_program_runs(const struct alerts *a, bool delivered)
{
    return a->runs[delivered];
}

bool alerts_test(const struct web *web)
{
    struct alerts a = {.web = web};
    struct round r;

    begin_alert_round(&r, &a);
    poll_cluster_problems(web, &a.memory, &r.arena, &r.poll);
    struct value item =
        alert_build_local_node_item(&r.arena, &r.poll.sender, "test", "notice", "A test",
                                    "alert delivery from this node works");
    struct value message = build_due_alert_message(&r, &(struct due){.key = "test", .item = &item});
    if (r.programs.count == 0)
        log_warn("alerts", "there is no alert program in %s", web->config->alert_dir);
    bool good = run_alert_programs(&r.programs, &message) == r.programs.count &&
                r.programs.count > 0 && r.programs.skipped == NULL;
    arena_release(&r.arena);
    poll_state_release(&a.memory);
    free(a.last_warning);
    return good;
}
