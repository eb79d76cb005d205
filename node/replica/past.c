#include "node/replica/past.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/error.h"
#include "base/format/reason.h"
#include "base/memory.h"
#include "consensus/storage/history.h"
#include "net/msgpack.h"
#include "node/replica/history/stories.h"

struct past {
    struct past_moment at;
    uint64_t limit;
    struct cluster *cluster; /* The state as far as the log has been read. */
    struct story_log *story_log; /* Of `cluster`; NULL: not wanted. */
    bool overshot;           /* A command later than the moment was found. */
    uint64_t seen;           /* Index of the last command that was looked at after that one, */
    uint64_t seen_ms;        /* and the time that the cluster had then. */
    uint64_t later;          /* Index of the last one that still belongs to the moment; 0: none. */
    uint64_t rest_ms;        /* For how long the log has rested after `cluster`. */
    bool unreadable;
    uint64_t begins, begins_ms; /* The earliest state that is later than the moment; 0: none. */
};

static bool is_within(const struct past *p, const struct cluster *c)
{
    return cluster_index(c) <= p->at.index && cluster_index(c) <= p->limit &&
           (cluster_index(c) == 0 || cluster_now_ms(c) <= p->at.stamp_ms);
}

static void replace(struct past *p, struct cluster *c)
{
    assert(c != NULL);
    cluster_free(p->cluster);
    p->cluster = c;
    if (p->story_log != NULL) {
        story_log_free(p->story_log);
        p->story_log = story_log_new();
        story_log_on_snapshot(p->story_log, c);
    }
    p->overshot = false;
    p->later = p->rest_ms = 0;
}

static bool on_snapshot(uint64_t, const uint8_t *state, size_t len, void *data)
{
    struct past *p = data;
    struct arena arena = {0};
    const struct value *v;
    struct cluster *c = NULL;

    if (msgpack_read(state, len, &arena, &v) == 0)
        (void)cluster_read(v, &c);
    arena_release(&arena);
    if (c == NULL)
        return false; /* Another version wrote this snapshot, and all older ones. */
    if (!is_within(p, c)) {
        p->begins = cluster_index(c);
        p->begins_ms = cluster_now_ms(c);
        cluster_free(c);
        return false;
    }
    replace(p, c);
    return true;
}

static void on_empty(void *data)
{
    replace(data, cluster_new());
}

/* Keep looking at commands after the first command that is later than the moment. The cluster's
 * time may go back (groupmgr/rules/clock.c): then the last command that belongs to the moment may
 * come after some that do not. */
static bool look_on(struct past *p, uint64_t stamp_ms)
{
    if (p->seen == p->limit || p->seen == p->at.index)
        return false;
    p->seen++;
    if (stamp_ms > p->seen_ms || p->seen_ms - stamp_ms > clock_setback_threshold_ms(p->cluster))
        p->seen_ms = stamp_ms;
    if (p->seen_ms <= p->at.stamp_ms)
        p->later = p->seen;
    return true;
}

static bool apply(struct past *p, uint64_t stamp_ms, const struct value *v, struct arena *arena)
{
    struct command cmd;
    struct reply reply;

    if (value_get(v, "check") != NULL)
        return true; /* A check between replicas is not a command of the state machine. */
    if (command_read(v, arena, &cmd) != 0) {
        p->unreadable = true;
        return false;
    }
    if (cmd.kind == COMMAND_PULSE && cmd.pulse.rest_from_ms == cluster_now_ms(p->cluster))
        p->rest_ms = cmd.pulse.rest_ms;
    if (p->overshot)
        return look_on(p, stamp_ms);
    p->overshot = cluster_index(p->cluster) == p->at.index || stamp_ms > p->at.stamp_ms;
    if (cluster_index(p->cluster) == p->at.index || cluster_index(p->cluster) == p->limit)
        return false;
    if (p->overshot) {
        if (cluster_index(p->cluster) == 0) {
            p->begins = 1;
            p->begins_ms = stamp_ms;
        }
        p->seen = cluster_index(p->cluster);
        p->seen_ms = cluster_now_ms(p->cluster);
        return look_on(p, stamp_ms);
    }
    cluster_apply(p->cluster, stamp_ms, &cmd, &reply);
    p->rest_ms = 0;
    if (p->story_log != NULL)
        story_log_on_command(p->story_log, p->cluster, &cmd);
    return true;
}

static bool on_command(uint64_t, uint64_t stamp_ms, const uint8_t *command, size_t len, void *data)
{
    struct past *p = data;
    [[gnu::cleanup(arena_release)]] struct arena arena = {0};
    const struct value *v;

    p->unreadable = msgpack_read(command, len, &arena, &v) != 0;
    return !p->unreadable && apply(p, stamp_ms, v, &arena);
}

/* Report that the moment is before all that is kept, with the time in the form that `holdfast
 * replay --at` takes. */
static uint32_t too_early(const struct past *p, char **ret_why)
{
    time_t seconds = (time_t)(p->begins_ms / 1000);
    char text[32] = "";
    struct tm utc;

    if (gmtime_r(&seconds, &utc) != NULL)
        strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &utc);
    free(*ret_why);
    snprintf(text + strlen(text), sizeof text - strlen(text), ".%03uZ",
             (unsigned)(p->begins_ms % 1000));
    *ret_why = xasprintf(FORMAT_BEFORE_HISTORY, text, p->begins);
    return ERROR_NOT_FOUND;
}

static uint32_t judge(const struct past *p, char **ret_why)
{
    uint64_t index = cluster_index(p->cluster);

    /* Before the first command there was no cluster; index 0 asks for that empty state. */
    if (index == 0 && p->at.index != 0 && p->begins != 0)
        return too_early(p, ret_why);
    if (p->unreadable) {
        *ret_why =
            xasprintf("the command after index %" PRIu64 " is not readable by this version", index);
        return ERROR_INVALID_DATA;
    }
    if (p->overshot || index == p->at.index)
        return 0;
    if (index < p->limit && p->limit != UINT64_MAX) {
        *ret_why = xasprintf("the Raft log ends at index %" PRIu64 " of %" PRIu64
                             ": it was being written; try again",
                             index, p->limit);
        return ERROR_RETRY;
    }
    if (p->at.index != UINT64_MAX) {
        *ret_why = xasprintf("the last command has index %" PRIu64, index);
        return ERROR_NOT_FOUND;
    }
    return 0; /* The cluster has had no command since. */
}

/* Read the past into `p`. On error its cluster and story log are still to be freed. */
static uint32_t read_into(struct past *p, const char *dir, char **ret_why)
{
    struct history_reader reader = {
        .snapshot = on_snapshot, .empty = on_empty, .command = on_command, .data = p};
    uint32_t code;

    *ret_why = NULL;
    if (p->at.index != UINT64_MAX && p->at.index > p->limit) {
        *ret_why = xasprintf("the last command has index %" PRIu64, p->limit);
        return ERROR_NOT_FOUND;
    }
    code = history_read(dir, &reader, ret_why);
    if (code == 0 && p->later != 0) {
        p->at = (struct past_moment){.index = p->later, .stamp_ms = UINT64_MAX};
        code = history_read(dir, &reader, ret_why);
    }
    if (code == 0)
        return judge(p, ret_why);
    return code == ERROR_NOT_FOUND && p->begins != 0 ? too_early(p, ret_why) : code;
}

void past_pass_rest(struct cluster *past, struct past_moment at, uint64_t from_ms, uint64_t ms)
{
    if (at.stamp_ms != UINT64_MAX && at.stamp_ms > from_ms && cluster_index(past) != at.index)
        cluster_advance_idle_time(past, from_ms,
                                  at.stamp_ms - from_ms < ms ? at.stamp_ms - from_ms : ms);
}

uint32_t past_read(const char *dir, struct past_moment at, uint64_t limit, struct cluster **ret,
                   struct story_log **ret_story_log, char **ret_why)
{
    struct past p = {
        .at = at, .limit = limit, .story_log = ret_story_log != NULL ? story_log_new() : NULL};
    uint32_t code = read_into(&p, dir, ret_why);

    if (code != 0) {
        cluster_free(p.cluster);
        story_log_free(p.story_log);
        return code;
    }
    assert(p.cluster != NULL);
    past_pass_rest(p.cluster, at, cluster_now_ms(p.cluster), p.rest_ms);
    *ret = p.cluster;
    if (ret_story_log != NULL)
        *ret_story_log = p.story_log;
    return 0;
}
