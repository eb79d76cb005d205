#include "tests/sim/choice.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "tests/sim/history.h"

enum { SUBJECT_BYTES = 40, RECORDED_MAX = 1 << 20 };

static const struct {
    const char *name;
    int64_t usual;
} choices[CHOICES] = {
#define CHOICE(id, name, usual) {name, usual},
#include "tests/sim/choices.def"
#undef CHOICE
};

struct decision {
    uint64_t at_ms;
    enum choice choice;
    char subject[SUBJECT_BYTES];
    int64_t value;
    struct decision *next; /* Of the same choice, by time. */
};

static bool is_scenario;
static struct decision *given, *unused[CHOICES];

/* Shared with the process that plays, so that it outlasts a crash there. NULL: nobody records. */
static struct recording {
    size_t count;
    struct decision made[RECORDED_MAX];
    uint64_t began_ns[RECORDED_MAX]; /* By step: when its call began; 0: never. */
} *recording;

bool choices_are_drawn(void)
{
    return !is_scenario;
}

void choices_seed(struct rng *r, uint64_t stream)
{
    *r = (struct rng){0};
    if (!is_scenario)
        rng_seed(r, sim.seed, stream);
}

/* ------------------------------------------------------------------- a scenario */

static bool decision_parse(const char *text, struct decision *d)
{
    char name[32];
    int used = 0;

    d->value = 1;
    if (sscanf(text, "next %39s %31[^= ]%n=%" SCNd64 "%n", d->subject, name, &used, &d->value,
               &used) < 2 ||
        text[used] != '\0')
        return false;
    for (d->choice = 0; d->choice < CHOICES; d->choice++)
        if (strcmp(choices[d->choice].name, name) == 0)
            return true;
    return false;
}

bool step_decides(const char *text, enum choice choice)
{
    const char *word = strrchr(text, ' '), *name = choices[choice].name;

    return step_is_choice(text) && strcspn(word + 1, "=") == strlen(name) &&
           strncmp(word + 1, name, strlen(name)) == 0;
}

void choices_begin(const struct schedule *s)
{
    is_scenario = s->is_scenario;
    given = calloc(s->count + 1, sizeof *given);
    for (size_t i = s->count; i-- > 0;) {
        struct decision *d = &given[i];

        if (!step_is_choice(s->steps[i].text))
            continue;
        if (!is_scenario || !decision_parse(s->steps[i].text, d)) {
            fail("%s: %s", is_scenario ? "no such choice" : "only a scenario decides choices",
                 s->steps[i].text);
            return;
        }
        d->at_ms = s->steps[i].at_ms;
        d->next = unused[d->choice];
        unused[d->choice] = d;
    }
}

void choices_end(void)
{
    memset(unused, 0, sizeof unused);
    free(given);
    given = NULL;
}

/* Take the first of the latest steps that are due, and drop the earlier ones. */
static int64_t take_given(enum choice choice, const char *subject)
{
    const struct decision *taken = NULL;

    for (struct decision **link = &unused[choice], *d;
         (d = *link) != NULL && d->at_ms <= sim.now_ns / MS;) {
        if (strcmp(d->subject, subject) != 0 || (taken != NULL && taken->at_ms == d->at_ms)) {
            link = &d->next;
            continue;
        }
        taken = d;
        *link = d->next;
    }
    return taken != NULL ? taken->value : choices[choice].usual;
}

uint64_t choice_make(enum choice choice, const char *subject, uint64_t drawn)
{
    uint64_t value = is_scenario ? (uint64_t)take_given(choice, subject) : drawn;

    if (recording != NULL && recording->count < RECORDED_MAX) {
        struct decision *d = &recording->made[recording->count++];

        *d = (struct decision){.at_ms = sim.now_ns / MS, .choice = choice, .value = (int64_t)value};
        snprintf(d->subject, sizeof d->subject, "%s", subject);
    }
    return value;
}

/* -------------------------------------------------------------------- recording */

/* A usual value needs a step only to keep an unusual one of the same millisecond from its place. */
static bool needs_step(const struct decision *d)
{
    const struct decision *end = recording->made + recording->count;

    for (const struct decision *o = d; o < end && o->at_ms == d->at_ms; o++)
        if (o->choice == d->choice && o->value != choices[o->choice].usual &&
            strcmp(o->subject, d->subject) == 0)
            return true;
    return false;
}

static void add_step(struct schedule *s, const struct decision *d)
{
    const char *name = choices[d->choice].name;

    if (d->value == 1 && choices[d->choice].usual == 0)
        schedule_add(s, d->at_ms, "next %s %s", d->subject, name);
    else
        schedule_add(s, d->at_ms, "next %s %s=%" PRId64, d->subject, name, d->value);
}

void choices_on_call(size_t step)
{
    if (recording != NULL && step < RECORDED_MAX && recording->began_ns[step] == 0)
        recording->began_ns[step] = sim.now_ns;
}

/* Returns false if the recording is incomplete. Call recording_end() in any case. */
static bool record(const struct schedule *s)
{
    char failure[FAILURE_BYTES];

    recording = mmap(NULL, sizeof *recording, PROT_READ | PROT_WRITE,
                     MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (recording == MAP_FAILED)
        abort();
    history_try(s, failure);
    return recording->count < RECORDED_MAX && s->count <= RECORDED_MAX;
}

static void recording_end(void)
{
    munmap(recording, sizeof *recording);
    recording = NULL;
}

static void add_recorded_choices(struct schedule *s)
{
    for (size_t i = 0; i < recording->count; i++)
        if (needs_step(&recording->made[i]))
            add_step(s, &recording->made[i]);
    schedule_sort(s);
}

bool schedule_record(struct schedule *s)
{
    bool is_complete = record(s);

    if (is_complete) {
        add_recorded_choices(s);
        s->is_scenario = true;
        s->seed = 0;
    }
    recording_end();
    return is_complete;
}

void schedule_tighten(struct schedule *s)
{
    size_t kept = 0;

    if (record(s)) {
        for (size_t i = 0; i < s->count; i++) {
            struct step step = s->steps[i];
            bool is_call = strncmp(step.text, "call ", strlen("call ")) == 0;
            uint64_t began_ms = recording->began_ns[i] / MS;

            if (is_call)
                step.at_ms = began_ms < DURATION_MS ? began_ms : DURATION_MS;
            if (is_call ? began_ms != 0 : !step_is_choice(step.text))
                s->steps[kept++] = step;
        }
        s->count = kept;
        add_recorded_choices(s);
    }
    recording_end();
}
