#include "tests/unit/node/tale.h"

void tale_setup(struct tale *t, unsigned groups)
{
    *t = (struct tale){.story_log = story_log_new()};
    care_setup(&t->care);
    for (unsigned i = 0; i < groups; i++)
        care_group(&t->care, arena_printf(&t->arena, "g%u", i), NULL, 0);
    story_log_on_snapshot(t->story_log, t->care.cluster);
}

void tale_teardown(struct tale *t)
{
    story_log_free(t->story_log);
    arena_release(&t->arena);
    care_teardown(&t->care);
}

void tale_see(struct tale *t)
{
    story_log_on_command(t->story_log, t->care.cluster, &(struct command){.kind = COMMAND_TICK});
}

void tale_lose(struct tale *t, uint32_t id)
{
    care_apply(&t->care,
               &(struct command){.kind = COMMAND_NODE_DOWN,
                                 .node_down = {.node = id,
                                               .incarnation = care_node(&t->care, id)->incarnation,
                                               .renewed_seq = UINT64_MAX,
                                               .silent_ms = 2000,
                                               .cause = CAUSE_NODE_LEASE_EXPIRED}});
    tale_see(t);
}
