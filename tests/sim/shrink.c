/* Delta debugging: leave out ever smaller parts while it still fails. A scenario is also made
 * plainer: it loses profile lines and words of calls, and gets round times. */
#include <stdlib.h>
#include <string.h>

#include "tests/sim/choice.h"
#include "tests/sim/history.h"

/* The tries that a scenario gets. A count, unlike a time, gives the same file on every machine. */
enum { TRIES_MAX = 3000 };

struct shrinking {
    struct schedule *s;
    char *failure;
    unsigned tries, successes;
    shrunk_fn *on_shrunk;
    void *data;
};

/* Which steps a pass may leave out: those of one choice, or one of these. */
enum { ACTIONS = CHOICES, ALL_CHOICES, ALL_STEPS };

static bool is_among(const struct step *step, int kind)
{
    if (kind == ACTIONS || kind == ALL_CHOICES)
        return step_is_choice(step->text) == (kind == ALL_CHOICES);
    return kind == ALL_STEPS || step_decides(step->text, (enum choice)kind);
}

static size_t count_steps(const struct schedule *s, int kind)
{
    size_t count = 0;

    for (size_t i = 0; i < s->count; i++)
        count += is_among(&s->steps[i], kind);
    return count;
}

/* Copy `s` without `n` of its steps of `kind`, from number `at` of those on. */
static struct schedule without(const struct schedule *s, int kind, size_t at, size_t n)
{
    struct schedule less = *s;
    size_t seen = 0;

    less.steps = malloc((s->count + 1) * sizeof *s->steps);
    less.size = s->count + 1;
    less.count = 0;
    for (size_t i = 0; i < s->count; i++)
        if (!is_among(&s->steps[i], kind) || seen++ < at || seen > at + n)
            less.steps[less.count++] = s->steps[i];
    return less;
}

static struct schedule copy_of(const struct schedule *s)
{
    return without(s, ALL_STEPS, 0, 0);
}

bool failures_are_alike(const char *a, const char *b)
{
    static const char digits[] = "0123456789abcdef";

    for (;;) {
        a += strspn(a, digits);
        b += strspn(b, digits);
        if (*a != *b)
            return false;
        if (*a == '\0')
            return true;
        a++;
        b++;
    }
}

static bool is_exhausted(const struct shrinking *k)
{
    return k->s->is_scenario && k->tries >= TRIES_MAX;
}

/* Go on with `other` if it fails alike. Takes `other`. */
static bool try_instead(struct shrinking *k, struct schedule other)
{
    char failure[FAILURE_BYTES];

    k->tries++;
    if (is_exhausted(k) || history_try(&other, failure) ||
        !failures_are_alike(failure, k->failure)) {
        schedule_release(&other);
        return false;
    }
    schedule_release(k->s);
    *k->s = other;
    memcpy(k->failure, failure, FAILURE_BYTES);
    k->successes++;
    k->on_shrunk(k->s, failure, k->data);
    return true;
}

/* Try to leave out each run of `n` steps of `kind`. Returns whether one could go. */
static bool drop_runs(struct shrinking *k, int kind, size_t n)
{
    bool any = false;

    for (size_t at = 0; at < count_steps(k->s, kind) && !is_exhausted(k);)
        if (try_instead(k, without(k->s, kind, at, n)))
            any = true;
        else
            at += n;
    return any;
}

/* Try ever shorter runs, until the steps of `kind` are cut into more than `parts_max` parts. */
static void drop_steps(struct shrinking *k, int kind, size_t parts_max)
{
    for (size_t n = count_steps(k->s, kind); n > 0 && count_steps(k->s, kind) / n <= parts_max;
         n = n == 1 ? 0 : (n + 1) / 2)
        drop_runs(k, kind, n);
}

static void drop_choices(struct shrinking *k, size_t parts_max)
{
    size_t count = count_steps(k->s, ALL_CHOICES);

    if (count == 0 || drop_runs(k, ALL_CHOICES, count))
        return;
    for (int choice = 0; choice < CHOICES; choice++)
        drop_steps(k, choice, parts_max);
}

static void simplify_profile(struct shrinking *k)
{
    for (size_t i = 0; i < sizeof(struct profile) / sizeof(unsigned); i++) {
        struct schedule plainer = copy_of(k->s);

        if (profile_reset_number(&plainer.profile, i))
            try_instead(k, plainer);
        else
            schedule_release(&plainer);
    }
}

/* Leave out the arguments of a call, except for its first one, which names the object. A
 * service keeps its CommandLine: without one, the scenario would also fail after the fix. */
static void drop_words(struct shrinking *k, size_t i)
{
    int at = 0;

    sscanf(k->s->steps[i].text, "call %*s %*s %*s%n", &at);
    while (at > 0 && k->s->steps[i].text[at] != '\0') {
        const char *word = k->s->steps[i].text + at;
        size_t len = 1 + strcspn(word + 1, " ");

        if (strncmp(word, " CommandLine:", strlen(" CommandLine:")) == 0) {
            at += (int)len;
            continue;
        }
        struct schedule plainer = copy_of(k->s);

        memcpy(plainer.steps[i].text + at, word + len, strlen(word + len) + 1);
        if (!try_instead(k, plainer))
            at += (int)len;
    }
}

/* An earlier time also keeps a choice in force when the product comes to it a little sooner. */
static void round_time(struct shrinking *k, size_t i)
{
    for (uint64_t unit_ms = 1000; unit_ms > 1 && k->s->steps[i].at_ms % unit_ms != 0;
         unit_ms /= 10) {
        struct schedule plainer = copy_of(k->s);

        plainer.steps[i].at_ms -= plainer.steps[i].at_ms % unit_ms;
        schedule_sort(&plainer);
        if (try_instead(k, plainer))
            return;
    }
}

/* Coarse passes come first, because each step that goes makes all later tries cheaper. Choices
 * outnumber the actions by far, and most of them go with their actions. */
static void shrink_scenario(struct shrinking *k)
{
    unsigned before;

    simplify_profile(k);
    for (size_t parts_max = 1; parts_max < k->s->count; parts_max *= 4) {
        struct schedule tighter = copy_of(k->s);

        schedule_tighten(&tighter);
        try_instead(k, tighter);
        drop_choices(k, (parts_max + 15) / 16);
        drop_steps(k, ACTIONS, 4 * parts_max);
    }
    do {
        before = k->successes;
        drop_choices(k, SIZE_MAX);
        drop_steps(k, ACTIONS, SIZE_MAX);
        simplify_profile(k);
        for (size_t i = 0; i < k->s->count && !is_exhausted(k); i++) {
            drop_words(k, i);
            round_time(k, i);
        }
    } while (k->successes != before);
}

void schedule_shrink(struct schedule *s, char *failure, shrunk_fn *on_shrunk, void *data)
{
    struct shrinking k = {.s = s, .on_shrunk = on_shrunk, .data = data};

    k.failure = failure;
    if (s->is_scenario) {
        shrink_scenario(&k);
        return;
    }
    drop_steps(&k, ALL_STEPS, SIZE_MAX);
    while (drop_runs(&k, ALL_STEPS, 1))
        continue;
}
