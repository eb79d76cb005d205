/* Choices: what is decided while a history plays, such as whether a start fails or how long a
 * report is on its way.
 *
 * A history with a seed draws them. A *scenario* has no seed: each choice has its usual value,
 * unless a step of the schedule gives another one.
 *
 *     3000 next db start-fails
 *     3000 next n2 log-delay-ms=350
 *
 * Such a step decides the first choice of that name for that subject from its time on. Steps of one
 * time decide successive choices. A step lapses unused when a later one for the same choice is due.
 *
 * Every draw that sim-state makes during a history must be a choice, or a recorded history would
 * take another course. A scenario has no random streams, so any other draw aborts it. */
#ifndef HOLDFAST_SIM_CHOICE_H
#define HOLDFAST_SIM_CHOICE_H

#include <stddef.h>

#include "tests/sim/rng.h"

struct schedule;

enum choice {
#define CHOICE(id, name, usual) CHOICE_##id,
#include "tests/sim/choices.def"
#undef CHOICE
    CHOICES
};

/* Get the value of `choice` for `subject`, a word. Only a history with a seed evaluates `draw`.
 * A negative value survives the conversion back to int64_t. */
#define CHOOSE(choice, subject, draw) \
    choice_make(CHOICE_##choice, subject, choices_are_drawn() ? (uint64_t)(draw) : 0)

uint64_t choice_make(enum choice choice, const char *subject, uint64_t drawn);
bool choices_are_drawn(void);
/* Begin a random stream of the history that plays. A scenario gets one that aborts when used. */
void choices_seed(struct rng *r, uint64_t stream);

/* Call these around a history. choices_begin() calls fail() for a step that it cannot read. */
void choices_begin(const struct schedule *s);
void choices_end(void);

bool step_decides(const char *text, enum choice choice);

/* Play `s`, which has a seed, in a process of its own, and replace it by a scenario that takes the
 * same course. Returns false, and leaves `s` alone, if the history makes too many choices. */
bool schedule_record(struct schedule *s);
/* Do the same with a scenario, and tighten it: leave out the steps that have had no effect, and
 * give each call the time at which its client has come to it. Leaving out one call then no longer
 * shifts all that have waited behind it. The course may differ in rare cases. */
void schedule_tighten(struct schedule *s);
/* A client begins the call of step number `step` of the schedule. */
void choices_on_call(size_t step);

#endif
