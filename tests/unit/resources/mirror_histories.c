/* Searches histories of a mirror (mirror_world.h) for a broken promise.
 * HOLDFAST_TEST_SEEDS=1000000 makes the search deeper. */
#include <assert.h>
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/resources/mirror_world.h"

constexpr unsigned HISTORIES = 5000;
constexpr unsigned HISTORIES_FOR_A_FLAW = 100000;
constexpr unsigned EVENTS_MAX = 120;
constexpr unsigned TRIES_MAX = 600;
constexpr unsigned DECK_MAX = 512;

struct history {
    bool begins_blank; /* Otherwise it begins with a service on copies that are in sync. */
    unsigned count;
    struct {
        const struct event_type *type;
        int node;
    } events[EVENTS_MAX];
};

static unsigned draw(unsigned short seed[static 3], unsigned limit)
{
    assert(limit > 0);
    return (unsigned)(nrand48(seed) >> 8) % limit;
}

static struct mirror_world begin(enum flaw flaw, bool is_blank)
{
    struct mirror_world w = mirror_world_make(flaw);

    if (!is_blank)
        mirror_world_heal(&w);
    return w;
}

/* Each history has only a few kinds of faults, and its own pace for each kind of event. That finds
 * rare interleavings much sooner than one even mix. */
static unsigned fill_deck(unsigned short seed[static 3], const struct event_type *deck[])
{
    unsigned count = 0;

    for (const struct event_type *e = mirror_events; e < mirror_events + mirror_event_count; e++) {
        unsigned copies = e->weight * (1 + draw(seed, 3));

        if (e->class == EVENT_ROUTINE)
            copies *= 2;
        if (e->class == EVENT_FAULT)
            copies = draw(seed, 3) == 0 ? e->weight : 0;
        while (copies-- > 0)
            deck[count++] = e;
    }
    return count;
}

static void make_history(struct mirror_world *w, unsigned short seed[static 3], struct history *h)
{
    const struct event_type *deck[DECK_MAX];
    unsigned deck_count = fill_deck(seed, deck), length = 1 + draw(seed, EVENTS_MAX);

    for (unsigned i = 0; i < TRIES_MAX && h->count < length; i++) {
        unsigned card = draw(seed, 2 * deck_count);

        h->events[h->count].type = deck[card / 2];
        h->events[h->count].node = (int)(card % 2);
        h->count += mirror_world_try(w, deck[card / 2], (int)(card % 2));
    }
}

enum { ENDING_REPAIR = 2, ENDINGS };

/* Each history has three endings: node 0 or 1 is lost permanently, or all is repaired. */
static const char *try_ending(struct mirror_world w, int ending, FILE *story)
{
    w.story = story;
    if (ending == ENDING_REPAIR)
        mirror_world_heal(&w);
    else
        mirror_world_lose_node(&w, ending);
    return w.broken_promise;
}

static const char *try_endings(const struct mirror_world *w)
{
    for (int ending = 0; ending < ENDINGS; ending++)
        if (try_ending(*w, ending, nullptr) != nullptr)
            return try_ending(*w, ending, w->story);
    return nullptr;
}

static const char *replay(const struct history *h, FILE *story)
{
    struct mirror_world w = begin(FLAW_NONE, h->begins_blank);

    w.story = story;
    for (unsigned i = 0; i < h->count; i++)
        mirror_world_try(&w, h->events[i].type, h->events[i].node);
    if (story != nullptr)
        fputs("The faults end.\n", story);
    return try_endings(&w);
}

static void shorten(struct history *h, const char *promise)
{
    for (unsigned before = 0; before != h->count;) {
        before = h->count;
        for (unsigned i = h->count; i-- > 0;) {
            struct history shorter = *h;

            shorter.count--;
            memmove(&shorter.events[i], &shorter.events[i + 1],
                    (shorter.count - i) * sizeof *h->events);
            if (replay(&shorter, nullptr) == promise)
                *h = shorter;
        }
    }
}

/* Get the first promise that one of `count` histories breaks, and that history; null if none does.
 * With a flaw, only a lost write counts. */
static const char *search(enum flaw flaw, uint64_t count, struct history *ret)
{
    const struct mirror_world beginnings[] = {begin(flaw, false), begin(flaw, true)};

    for (uint64_t number = 0; number < count; number++) {
        uint64_t mixed = (number + 1) * 0x9e3779b97f4a7c15;
        unsigned short seed[] = {(uint16_t)(mixed >> 16), (uint16_t)(mixed >> 32),
                                 (uint16_t)(mixed >> 48)};

        ret->begins_blank = number % 16 == 0;
        ret->count = 0;
        struct mirror_world w = beginnings[ret->begins_blank];

        make_history(&w, seed, ret);
        const char *promise = try_endings(&w);

        if (promise != nullptr && (flaw == FLAW_NONE || promise == mirror_lost_write))
            return promise;
    }
    return nullptr;
}

static void fail_with_story(struct history *h, const char *promise)
{
    shorten(h, promise);
    fputs(h->begins_blank ? "Both disks are blank.\n" : "n1 serves, and n2 is in sync.\n", stderr);
    replay(h, stderr);
    cr_assert_fail("%s", promise);
}

Test(mirror_histories, keep_every_write_and_heal)
{
    const char *count = getenv("HOLDFAST_TEST_SEEDS");
    struct history h;
    const char *promise =
        search(FLAW_NONE, count != nullptr ? strtoull(count, nullptr, 10) : HISTORIES, &h);

    if (promise != nullptr)
        fail_with_story(&h, promise);
}

/* ------------------------------------------------------------ rare histories */

/* Each line of `story` is "n1" or "n2", and the text of an event that can happen then. */
static const char *play_story(enum flaw flaw, const char *const *story, struct history *ret)
{
    struct mirror_world w = begin(flaw, false);

    *ret = (struct history){};
    for (; *story != nullptr; story++) {
        const struct event_type *e = mirror_events;
        int node = (*story)[1] - '1';

        while (strcmp(e->text, *story + strlen("n1 ")) != 0)
            cr_assert(++e < mirror_events + mirror_event_count, "unknown event: %s", *story);
        cr_assert(mirror_world_try(&w, e, node), "this cannot happen: %s", *story);
        ret->events[ret->count].type = e;
        ret->events[ret->count++].node = node;
    }
    return try_endings(&w);
}

static void expect_promises_kept(const char *const *story)
{
    struct history h;
    const char *promise = play_story(FLAW_NONE, story, &h);

    if (promise != nullptr)
        fail_with_story(&h, promise);
}
#define STORY(...) expect_promises_kept((const char *const[]){__VA_ARGS__, nullptr})

#define N2_RETURNS_BEHIND                                                       \
    "n2 loses power", "n2 boots", "n1 runs a round of its driver", "n1 writes", \
        "n2 runs a round of its driver", "n1 runs a round of its driver",       \
        "n1 shakes hands with its peer"

Test(mirror_histories, a_stale_disk_is_not_promoted_if_the_source_fails_before_the_resync)
{
    STORY(N2_RETURNS_BEHIND, "n1 has its disk fail");
}

Test(mirror_histories, a_primary_without_a_disk_does_not_meet_a_stale_peer)
{
    STORY(N2_RETURNS_BEHIND, "n2 gets further with its resync",
          "n1 loses the connection at the very end of a resync",
          "n1 notices that the connection is broken", "n2 notices that the connection is broken",
          "n1 writes", "n1 has its disk fail");
}

Test(mirror_histories, a_mark_stays_while_drbd_has_unsent_blocks)
{
    STORY(N2_RETURNS_BEHIND, "n2 gets further with its resync",
          "n1 loses the connection at the very end of a resync",
          "n1 notices that the connection is broken", "n2 notices that the connection is broken",
          "n1 writes", "n1 shakes hands with its peer", "n1 loses the replication link",
          "n1 notices that the connection is broken", "n2 notices that the connection is broken");
}

Test(mirror_histories, an_interrupted_forced_promotion_leaves_no_stale_disk_unmarked)
{
    STORY("n2 stops gracefully", "n2 runs a round of its driver", "n1 runs a round of its driver",
          "n1 writes", "n1 is told to demote", "n1 runs a round of its driver",
          "n1 stops gracefully", "n1 runs a round of its driver", "n2 gets the consent to a loss",
          "n2 will get no answer to a later request", "n2 will get no answer to a later request",
          "n2 starts its copy", "n2 runs a round of its driver", "n1 starts its copy",
          "n1 runs a round of its driver", "n2 runs a round of its driver");
}

/* ------------------------- controls: the search finds a loss without each rule */

static void expect_lost_write(enum flaw flaw)
{
    struct history h;

    cr_assert_not_null(search(flaw, HISTORIES_FOR_A_FLAW, &h), "the search misses this flaw");
}

Test(mirror_histories, lose_a_write_without_the_freeze)
{
    expect_lost_write(FLAW_NO_FREEZE);
}

Test(mirror_histories, lose_a_write_if_a_mark_needs_no_commit)
{
    expect_lost_write(FLAW_MARK_NEEDS_NO_COMMIT);
}

Test(mirror_histories, lose_a_write_if_an_old_mark_will_do)
{
    expect_lost_write(FLAW_ANY_MARK_WILL_DO);
}

Test(mirror_histories, lose_a_write_if_a_mark_is_removed_before_the_freeze_is_on)
{
    expect_lost_write(FLAW_UNMARKS_WITHOUT_FREEZE);
}

/* This history is too rare for the search. */
Test(mirror_histories, lose_a_write_if_a_removal_names_no_value)
{
    static const char *const story[] = {N2_RETURNS_BEHIND,
                                        "n2 gets further with its resync",
                                        "n2 gets further with its resync",
                                        "n1 will get no answer to a later request",
                                        "n1 runs a round of its driver",
                                        "n1 loses the replication link",
                                        "n1 notices that the connection is broken",
                                        "n1 runs a round of its driver",
                                        "n1 writes",
                                        "n1 has its late request arrive",
                                        nullptr};
    struct history h;

    expect_promises_kept(story);
    cr_assert(play_story(FLAW_REMOVAL_NAMES_NO_VALUE, story, &h) == mirror_lost_write);
}

Test(mirror_histories, lose_a_write_if_a_replaced_node_takes_its_disk_as_it_is)
{
    expect_lost_write(FLAW_TAKES_OLD_COPY);
}

Test(mirror_histories, lose_a_write_if_every_disk_is_trusted)
{
    expect_lost_write(FLAW_TRUSTS_EVERY_DISK);
}

Test(mirror_histories, lose_a_write_if_a_consistent_disk_meets_a_frozen_primary)
{
    expect_lost_write(FLAW_CONNECTS_TO_FROZEN_PRIMARY);
}

Test(mirror_histories, lose_a_write_if_marks_outlast_a_forced_recovery)
{
    expect_lost_write(FLAW_MARKS_OUTLAST_RECOVERY);
}

Test(mirror_histories, lose_a_write_if_marks_outlast_the_disk_of_the_primary)
{
    expect_lost_write(FLAW_MARKS_OUTLAST_PRIMARY_DISK);
}
