/* The cluster of attention_stage.h, with a story log. */
#ifndef HOLDFAST_TESTS_UNIT_NODE_TALE_H
#define HOLDFAST_TESTS_UNIT_NODE_TALE_H

#include "node/replica/history/stories.h"
#include "tests/unit/node/attention_stage.h"

struct tale {
    struct care care;
    struct story_log *story_log;
    struct arena arena;
};

/* Make the groups g0, g1 and so on. The story log takes their events as from a snapshot. */
void tale_setup(struct tale *t, unsigned groups);
void tale_teardown(struct tale *t);
/* Let the story log see the last command, which was neither a pulse nor a node's coming. */
void tale_see(struct tale *t);
/* Declare a node down that was not heard of for 2 s. */
void tale_lose(struct tale *t, uint32_t id);

#endif
