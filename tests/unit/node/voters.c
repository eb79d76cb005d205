/* Who should vote next: members in words, the change and its reason as text. */
#include "node/quorum/membership/voters.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

enum { MEMBERS_MAX = 12, TEXT_MAX = 160 };

struct cast {
    struct voter_member members[MEMBERS_MAX];
    char words[MEMBERS_MAX][24];
    unsigned count;
};

/* "A! B c C- D-- e@x w Vx": one word for each member, in order of id. A capital is a
 * voter, a small letter a stand-by, '.' a spare, '+' in no configuration; then:
 * '!' leads, '-' is down, '=' is down for longer than the grace period, '*' a witness,
 * 'x' was evicted, '?' seems up but has not answered the roll call, and after '@' the site. */
static void cast_read(struct cast *c, const char *text)
{
    char copy[TEXT_MAX], *rest = copy, *word;

    memset(c, 0, sizeof *c);
    snprintf(copy, sizeof copy, "%s", text);
    while ((word = strsep(&rest, " ")) != NULL) {
        struct voter_member *m = &c->members[c->count];
        char *kept = c->words[c->count], *site;

        snprintf(kept, sizeof c->words[0], "%s", word);
        site = strchr(kept, '@');
        m->site = site != NULL ? site + 1 : "";
        m->rack = "";
        if (site != NULL)
            *site = '\0';
        m->id = ++c->count;
        m->role = kept[0] == '.'                     ? VOTER_SPARE
                  : kept[0] == '+'                   ? VOTER_ABSENT
                  : kept[0] >= 'A' && kept[0] <= 'Z' ? VOTER_VOTER
                                                     : VOTER_STANDBY;
        m->leader = strchr(kept, '!') != NULL;
        m->lost = strchr(kept, '=') != NULL;
        m->up = strchr(kept, '-') == NULL && !m->lost;
        m->witness = strchr(kept, '*') != NULL;
        m->departing = strchr(kept + 1, 'x') != NULL;
        m->leaving = strchr(kept, '>') != NULL;
        m->answered = m->up && strchr(kept, '?') == NULL;
        m->gone = strchr(kept, '~') != NULL;
    }
}

static const char *text_of(const struct voter_change *change, char text[TEXT_MAX])
{
    static const char *const verbs[] = {"nothing", "add", "assign", "remove", "transfer"};
    static const char *const roles[] = {"absent", "spare", "stand-by", "voter"};

    if (change->kind == VOTER_CHANGE_NONE)
        return "nothing";
    snprintf(text, TEXT_MAX, "%s %u%s%s", verbs[change->kind], change->id,
             change->kind == VOTER_CHANGE_ASSIGN ? " " : "",
             change->kind == VOTER_CHANGE_ASSIGN ? roles[change->role] : "");
    return text;
}

struct row {
    const char *members, *next;
};

static void play(const struct row *rows, unsigned count, enum voters_mode mode)
{
    for (unsigned i = 0; i < count; i++) {
        struct cast c;
        char text[TEXT_MAX];

        cast_read(&c, rows[i].members);
        struct voter_change change = voters_next(c.members, c.count, mode);
        cr_expect_str_eq(text_of(&change, text), rows[i].next, "%s: %s, not %s", rows[i].members,
                         text, rows[i].next);
        cr_expect(change.kind == VOTER_CHANGE_NONE ? (change.id == 0) == (change.why == NULL)
                                                   : change.why != NULL);
    }
}
#define PLAY(rows, mode) play((rows), sizeof(rows) / sizeof((rows)[0]), (mode))

Test(voters, are_an_odd_number_of_those_that_are_up)
{
    static const struct row rows[] = {
        {"A!", "nothing"},
        {"A! b", "nothing"},          /* Two voters are worse than one. */
        {"A! b c", "assign 2 voter"}, /* On the way to three. */
        {"A! B c", "assign 3 voter"}, /* There. */
        {"A! b c-", "nothing"},       /* The third could not follow. */
        {"A! B C", "nothing"},
        {"A! B C d", "nothing"},
        {"A! B C d e", "assign 4 voter"},
        {"A! B C- d e", "nothing"},         /* D would be needed at once. */
        {"A! B C D", "assign 4 stand-by"},  /* Four bear no more losses than three. */
        {"A! B C- D", "assign 3 stand-by"}, /* One that is down first. */
        {"A! B", "assign 2 stand-by"},
        {"A B!", "assign 1 stand-by"},     /* Never the leader. */
        {"A! B C D E F G h i", "nothing"}, /* Seven at most. */
        {"A! B C D E F G H", "assign 8 stand-by"},
    };

    PLAY(rows, VOTERS_AUTOMATIC);
}

Test(voters, a_lost_one_is_replaced_after_the_grace_period)
{
    static const struct row rows[] = {
        {"A! B C- d", "nothing"},           /* It may come back. */
        {"A! B C= d", "assign 3 stand-by"}, /* First the lost one, */
        {"A! B c= d", "assign 4 voter"},    /* then the new one. */
        {"A! B C= D", "assign 3 stand-by"},
        {"A! B c= D", "nothing"},
        {"A! B C=", "nothing"}, /* There is no other: fewer would bear no more. */
        {"A! B C= d-", "nothing"},
    };

    PLAY(rows, VOTERS_AUTOMATIC);
}

Test(voters, no_change_costs_the_majority)
{
    static const struct row rows[] = {
        {"A! B-", "nothing"},    /* Without a majority nothing can be changed. */
        {"A! Bx C-", "nothing"}, /* A alone would be one of two. */
        {"A! B Cx-", "remove 3"},    {"A! Bx C", "remove 2"},
        {"A! Bx C- D", "remove 2"},  /* Two of three are left. */
        {"A! Bx Cx- D", "remove 3"}, /* Those that are down go first. */
    };

    PLAY(rows, VOTERS_FIXED);
}

Test(voters, a_change_waits_for_the_answers_of_the_new_majority)
{
    static const struct row rows[] = {
        {"A! Bx C", "begins"},     {"A! Bx? C", "begins"},     {"A! Bx C?", "waits"},
        {"A!? Bx C", "waits"},     {"A! B? C D", "begins"},    {"A! B? C? D", "waits"},
        {"A! b c?", "begins"},     {"A! b? c", "waits"},       {"A! Bx C d?", "waits"},
        {"A! Bx C? d", "begins"},  {"A! B? C? dx", "no vote"}, {"A! B? C? +", "no vote"},
        {"A! B? C? .", "no vote"}, {"A!x B? C?", "no vote"},
    };

    for (unsigned i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct cast c;

        cast_read(&c, rows[i].members);
        struct voter_change change = voters_next(c.members, c.count, VOTERS_AUTOMATIC);
        const char *fate = !voters_are_changed(c.members, c.count, &change)    ? "no vote"
                           : voters_have_answered(c.members, c.count, &change) ? "begins"
                                                                               : "waits";
        cr_expect_str_eq(fate, rows[i].next, "%s: %s", rows[i].members, fate);
    }
}

Test(voters, an_evicted_one_that_must_stay_is_named)
{
    struct cast c;

    cast_read(&c, "A! Bx C-");
    cr_expect_eq(voters_next(c.members, c.count, VOTERS_FIXED).id, 2);
    cast_read(&c, "A! B C-");
    cr_expect_eq(voters_next(c.members, c.count, VOTERS_FIXED).id, 0);
}

Test(voters, who_joins_comes_in_steps_and_who_was_evicted_goes)
{
    static const struct row rows[] = {
        {"A! +", "add 2"},
        {"A! .", "assign 2 stand-by"},
        {"A! + .", "add 2"},
        {"A! bx +", "remove 2"},
        {"A! .x", "remove 2"},
        {"A!x B C", "transfer 1"}, /* Another leader removes it. */
        {"Ax B! C", "remove 1"},
        {"A!x", "nothing"},
        {"A!x Bx C-", "nothing"}, /* B would only hand it back. */
        {"A!x Bx", "remove 2"},
        {"A! +x", "nothing"},
        {"A! b c", "nothing"},       /* Roles are fixed here. */
        {"A!x b", "assign 2 voter"}, /* There is nobody else to lead. */
        {"Ax! B- c", "assign 3 voter"},
    };

    PLAY(rows, VOTERS_FIXED);
}

Test(voters, an_evicted_one_is_replaced_first)
{
    static const struct row rows[] = {
        {"A! Bx C d", "assign 4 voter"}, {"A! Bx C D", "remove 2"},
        {"A! Bx C d-", "remove 2"},      {"A! Bx- C d", "remove 2"},
        {"A! Bx- C D", "remove 2"},      {"A! Bx C- d", "assign 3 stand-by"},
        {"A! Bx c d", "assign 3 voter"}, {"A! Bx c", "remove 2"},
    };

    PLAY(rows, VOTERS_AUTOMATIC);
}

Test(voters, the_last_member_keeps_its_vote_beside_evicted_ones)
{
    static const struct row rows[] = {
        {"A!x Bx C-", "nothing"},
        {"A! Bx C-", "assign 3 stand-by"},
    };

    PLAY(rows, VOTERS_AUTOMATIC);
}

/* An evicted one's folder may be emptied at any time: B must not go while C, evicted as well, only
 * seems to be up, and what is known of D is not certain yet. */
Test(voters, a_new_leader_does_not_remove_whom_it_could_replace)
{
    static const struct row rows[] = {
        {"A! Bx Cx d", "nothing"}, {"A! Bx C d", "nothing"},
        {"A! Bx Cx d +", "add 5"}, {"A! Bx C", "remove 2"}, /* There is nobody. */
        {"A! Bx C D", "remove 2"}, {"A! bx C D", "remove 2"},
    };

    PLAY(rows, VOTERS_HEARSAY);
}

Test(voters, one_that_stops_leaves_the_others_a_majority)
{
    static const struct row rows[] = {
        {"A!> b", "assign 2 voter"},
        {"A!> B", "transfer 1"},
        {"A> B!", "assign 1 stand-by"},
        {"a> B!", "nothing"},
        {"A!> B C", "nothing"},              /* They can do without it. */
        {"A! B> C-", "nothing"},             /* Nobody can take its place. */
        {"A! B> C- d", "assign 3 stand-by"}, /* Or D would be needed at once. */
        {"A! B> c- d", "assign 4 voter"},
        {"A! B> C- D", "assign 2 stand-by"},
        {"A!> b> c-", "nothing"}, /* All stop. */
        {"A!> B> c", "assign 3 voter"},
        {"A!> B> C", "assign 2 stand-by"},
        {"A!> C", "transfer 1"},
        {"A!> B~ C>", "nothing"}, /* One has said goodbye, and may be gone any moment. */
    };

    PLAY(rows, VOTERS_FIXED);
}

Test(voters, are_spread_over_sites)
{
    static const struct row rows[] = {
        {"A!@x b@x c@y", "assign 3 voter"},
        {"A!@x B@x C@x d@y", "assign 4 voter"},    /* A site without a voter: */
        {"A!@x B@x C@x D@y", "assign 3 stand-by"}, /* it replaces one of three. */
        {"A!@x B@x c@x D@y", "nothing"},
        {"A!@x B@y C@z d@x", "nothing"},
        {"A!@x B@y C@y D@z", "assign 3 stand-by"},
        {"A!@x B@x C-@x d@y", "nothing"}, /* Not while a voter is missing. */
    };

    PLAY(rows, VOTERS_AUTOMATIC);
}

Test(voters, a_witness_votes_where_a_node_is_missing)
{
    static const struct row rows[] = {
        {"A! B w*", "assign 3 voter"},
        {"A! B W*", "nothing"},
        {"A! B W* D", "assign 3 stand-by"},
        {"A! w* c d", "assign 3 voter"},
    };

    PLAY(rows, VOTERS_AUTOMATIC);
}

static bool decide(const struct cast *c, unsigned dead)
{
    unsigned up = 0, voters = 0;

    for (unsigned i = 0; i < c->count; i++) {
        voters += c->members[i].role == VOTER_VOTER;
        up += c->members[i].role == VOTER_VOTER && c->members[i].up && i != dead;
    }
    return up > voters / 2;
}

/* The next of all casts of `count` members, of which the first leads. False: that was the last. */
static bool cast_next(struct cast *c, unsigned long *number)
{
    enum { ROLES = 2, HEALTHS = 3, FATES = 3, KINDS = ROLES * HEALTHS * FATES };
    unsigned long rest = (*number)++;

    c->members[0] = (struct voter_member){
        .id = 1, .role = VOTER_VOTER, .up = true, .leader = true, .site = "", .rack = ""};
    for (unsigned i = 1; i < c->count; i++, rest /= KINDS) {
        unsigned kind = (unsigned)(rest % KINDS), health = kind / ROLES % HEALTHS,
                 fate = kind / ROLES / HEALTHS;

        c->members[i] = (struct voter_member){.id = i + 1,
                                              .role = kind % ROLES ? VOTER_VOTER : VOTER_STANDBY,
                                              .up = health == 0,
                                              .lost = health == 1,
                                              .departing = fate == 1,
                                              .leaving = fate == 2,
                                              .site = "",
                                              .rack = ""};
    }
    return rest == 0;
}

static unsigned voters_of(const struct cast *c)
{
    unsigned voters = 0;

    for (unsigned i = 0; i < c->count; i++)
        voters += c->members[i].role == VOTER_VOTER;
    return voters;
}

/* Nobody becomes one whose death costs the others their majority, but for the second of all. */
Test(voters, whoever_is_promoted_is_not_needed_at_once)
{
    for (unsigned count = 2; count <= 5; count++) {
        struct cast c = {.count = count};
        struct voter_change change;

        for (unsigned long number = 0, shown = 0; shown < 3 && cast_next(&c, &number);) {
            while (decide(&c, count) &&
                   (change = voters_next(c.members, count, VOTERS_AUTOMATIC)).kind >=
                       VOTER_CHANGE_ASSIGN &&
                   change.kind != VOTER_CHANGE_TRANSFER) {
                struct voter_member *m = &c.members[change.id - 1];
                m->role = change.kind == VOTER_CHANGE_REMOVE ? VOTER_ABSENT : change.role;
                if (m->role != VOTER_VOTER || voters_of(&c) == 2 || decide(&c, change.id - 1))
                    continue;
                cr_expect(false, "%u members, %lu: %u, %s", count, number, change.id, change.why);
                shown++;
                break;
            }
        }
    }
}

/* A majority that bears a loss comes about again. */
Test(voters, a_dead_one_is_replaced)
{
    static const char *const casts[] = {"A! B C= d", "A! B Cx- d", "A! B C D= E= f g", "A! Bx c d"};

    for (unsigned i = 0; i < sizeof casts / sizeof *casts; i++) {
        struct cast c;
        struct voter_change change;

        cast_read(&c, casts[i]);
        while ((change = voters_next(c.members, c.count, VOTERS_AUTOMATIC)).kind !=
               VOTER_CHANGE_NONE)
            c.members[change.id - 1].role =
                change.kind == VOTER_CHANGE_REMOVE ? VOTER_ABSENT : change.role;
        cr_expect(decide(&c, 1), "%s: B may die in the end", casts[i]);
    }
}

/* Whatever the beginning: after a few changes there is nothing left to do, and on the
 * way those that are up have always been a majority, if they were one at the start. */
Test(voters, changes_come_to_an_end_and_keep_the_majority)
{
    for (unsigned seed = 1; seed <= 20000; seed++) {
        unsigned random = seed * 2654435761u, steps = 0, up = 0, voters = 0;
        struct cast c = {.count = 2 + random % 9};
        static const char *const sites[] = {"", "x", "y"};

        for (unsigned i = 0; i < c.count; i++) {
            random = random * 1103515245u + 12345u;
            c.members[i] = (struct voter_member){.id = i + 1,
                                                 .role = (enum voter_role)(random >> 16 & 3),
                                                 .up = (random >> 18 & 3) != 0,
                                                 .lost = (random >> 18 & 3) == 0,
                                                 .departing = (random >> 20 & 7) == 0,
                                                 .leaving = (random >> 13 & 7) == 0,
                                                 .witness = (random >> 23 & 7) == 0,
                                                 .site = sites[(random >> 26) % 3],
                                                 .rack = ""};
        }
        c.members[0] = (struct voter_member){
            .id = 1, .role = VOTER_VOTER, .up = true, .leader = true, .site = "", .rack = ""};
        for (;; steps++) {
            voters = up = 0;
            for (unsigned i = 0; i < c.count; i++) {
                voters += c.members[i].role == VOTER_VOTER;
                up += c.members[i].role == VOTER_VOTER && c.members[i].up;
            }
            if (up <= voters / 2)
                break;
            struct voter_change change = voters_next(c.members, c.count, VOTERS_AUTOMATIC);
            if (change.kind == VOTER_CHANGE_NONE)
                break;
            cr_assert_lt(steps, 64u, "seed %u does not come to an end", seed);
            struct voter_member *m = &c.members[change.id - 1];
            m->role = change.kind == VOTER_CHANGE_ADD      ? VOTER_SPARE
                      : change.kind == VOTER_CHANGE_REMOVE ? VOTER_ABSENT
                                                           : change.role;
        }
        cr_assert(steps == 0 || up > voters / 2, "seed %u loses its majority", seed);
        cr_assert_eq(c.members[0].role, VOTER_VOTER, "the leader stays");
    }
}
