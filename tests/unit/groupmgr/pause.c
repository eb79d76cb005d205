/* What calls that pause and resume answer. The scenarios pause-*.txt have the rules. */
#include "tests/unit/groupmgr/world.h"

static const struct refusal {
    const char *before[4];
    const char *words;
    uint32_t code;
} refusals[] = {
    {{0}, "pause Z", ERROR_CLUSTER_NODE_NOT_FOUND},
    {{0}, "pause Z flags 8", ERROR_INVALID_PARAMETER},
    {{0}, "pause A flags 0x80000000", ERROR_INVALID_PARAMETER},
    {{0}, "pause A drain flags 2", ERROR_INVALID_PARAMETER},
    {{"down A"}, "pause A", ERROR_CLUSTER_NODE_DOWN},
    {{0}, "pause A drain to Z", ERROR_CLUSTER_NODE_NOT_FOUND},
    {{0}, "pause A drain to A", ERROR_INVALID_TARGET_HANDLE},
    {{"down B"}, "pause A drain to B", ERROR_HOST_NODE_NOT_AVAILABLE},
    {{"leaving B"}, "pause A drain to B", ERROR_HOST_NODE_NOT_AVAILABLE},
    {{"pause B"}, "pause A drain to B", ERROR_SHARING_PAUSED},
    {{"pause A drain"}, "pause A drain", ERROR_CLUSTER_NODE_DRAIN_IN_PROGRESS},
    {{"pause A drain"}, "pause A", 0},
    {{"pause A"}, "pause A", 0},
    {{"pause A"}, "pause A drain", ERROR_IO_PENDING},
    {{"pause B", "pause C"}, "pause A drain", ERROR_CLUSTER_NODE_DOWN},
    {{"pause B", "down C"}, "pause A", 0},
    {{0}, "pause B drain", 0},
    {{0}, "resume A flags 3", ERROR_INVALID_PARAMETER},
    {{0}, "resume Z", ERROR_CLUSTER_NODE_NOT_FOUND},
    {{0}, "resume Z flags 3", ERROR_INVALID_PARAMETER},
    {{"pause A", "down A"}, "resume A", ERROR_CLUSTER_NODE_DOWN},
    {{0}, "resume A", ERROR_CLUSTER_NODE_NOT_PAUSED},
    {{"pause A"}, "resume A", 0},
    {{"pause A"}, "resume A flags 2", 0},
    {{"pause A flags 2"}, "resume A", 0},
    {{"pause A", "resume A"}, "resume A", ERROR_CLUSTER_NODE_NOT_PAUSED},
};

Test(pause, codes_of_pause_and_resume)
{
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        struct world w;
        uint64_t digest;
        uint32_t code;

        world_setup_online(&w, "A B C; db: app");
        for (unsigned j = 0; j < 4 && refusals[i].before[j] != NULL; j++)
            world_do(&w, "%s", refusals[i].before[j]);
        digest = cluster_objects_digest(w.cluster);
        code = world_do(&w, "%s", refusals[i].words);
        cr_assert_eq(code, refusals[i].code, "%s: %u", refusals[i].words, code);
        if (code != 0 && code != ERROR_IO_PENDING)
            cr_assert_eq(cluster_objects_digest(w.cluster), digest, "%s", refusals[i].words);
        world_teardown(&w);
    }
}
