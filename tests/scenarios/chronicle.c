/* Holds the story log (node/replica/history/) against the state after each command of each
 * scenario: its stories must miss no trouble, and must end when the trouble does. */
#include "node/replica/history/stories.h"

#include "node/replica/history/text.h"
#include "tests/scenarios/stage.h"

static bool is_as_wanted(const struct group *g)
{
    return g->operation.kind == OPERATION_NONE &&
           (g->state == GROUP_ONLINE || (g->state == GROUP_OFFLINE && !g->persistent_online));
}

static void check_story(struct stage *s, const struct story *story, struct arena *a)
{
    const char *title = describe_event_summary(story, a).title;

    if (story->incomplete || (story->older != NULL && story->older->id >= story->id))
        stage_alarm(s, "the story \"%s\" is incomplete or out of order", title);
    for (unsigned i = 0; i < story->effect_count; i++) {
        const struct effect *effect = story->effects[i];
        const struct group *g = cluster_group(s->cluster, effect->group);
        const char *text = describe_affected_group(effect, "open", a);

        if (effect->open && (g == NULL || is_as_wanted(g)))
            stage_alarm(s, "the story \"%s\" still misses %s: %s", title, effect->name, text);
    }
}

/* Get the effect on `g` that has begun last. */
static const struct effect *last_effect(const struct stage *s, const struct group *g)
{
    const struct effect *last = NULL;

    for (const struct story *story = story_log_newest(s->story_log); story; story = story->older)
        for (unsigned i = 0; i < story->effect_count; i++) {
            const struct effect *effect = story->effects[i];

            if (effect->group == g->id && !effect->taken_over && !effect->left_behind &&
                (last == NULL || effect->index > last->index))
                last = effect;
        }
    return last;
}

static void check_group(struct stage *s, const struct group *g)
{
    const struct effect *last = last_effect(s, g);
    const char *owner = cluster_node_name(s->cluster, g->owner);

    if ((g->state == GROUP_PENDING || g->state == GROUP_FAILED) && (last == NULL || !last->open))
        stage_alarm(s, "no story tells that %s is %s", g->name, group_state_name(g->state));
    if (g->placement.from != 0 && (last == NULL || strcasecmp(last->to, owner) != 0))
        stage_alarm(s, "no story tells that %s has gone to %s", g->name, owner);
}

void stage_check_chronicle(struct stage *s, const struct command *cmd)
{
    const struct group *g = NULL;
    struct arena a = {0};

    story_log_on_command(s->story_log, s->cluster, cmd);
    if (cluster_change_count(s->cluster) == 0)
        return;
    for (const struct story *story = story_log_newest(s->story_log); story; story = story->older)
        check_story(s, story, &a);
    while ((g = cluster_next_group(s->cluster, g)) != NULL)
        check_group(s, g);
    arena_release(&a);
}
