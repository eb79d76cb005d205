/* The line that stands for the record of `holdfast cluster stop`. */
#include <endian.h>
#include <inttypes.h>
#include <stdio.h>

#include "groupmgr/state/cluster_stop.h"
#include "tests/scenarios/act.h"

static void record(struct stage *s, const char *word, const struct group *g, uint64_t number)
{
    uint64_t index = htole64(number);
    char name[40];

    snprintf(name, sizeof name, "%s %" PRIu64, word, (uint64_t)g->id);
    const struct registry_step step = {.verb = REGISTRY_SET,
                                       .key = CLUSTER_STOP_KEY,
                                       .value = name,
                                       .data = (const uint8_t *)&index,
                                       .len = sizeof index};
    stage_apply(s, &(struct command){.kind = COMMAND_REGISTRY_WRITE, .registry.steps = {&step, 1}});
}

bool act_cluster_stop(struct stage *s, struct words *w)
{
    if (!words_take(w, "stop-recorded"))
        return false;
    while (!words_done(w)) {
        const struct group *g = cluster_group_by_name(s->cluster, words_next(w));

        if (g == NULL)
            stage_alarm(s, "no such group");
        record(s, "group", g, 0);
        record(s, "seen", g, g->wanted_index);
    }
    return true;
}
