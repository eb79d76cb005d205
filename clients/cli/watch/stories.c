/* `holdfast stories`: prints summaries of the events, grouped by their cause. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/format/scan.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "clients/cli/watch/page_private.h"

enum { STORIES_SHOWN = 20 };

static void print_event_summary(const struct cli *cli, struct arena *a, const struct value *story)
{
    const struct value *effects = value_array_or_empty(story, "effects");
    const struct value *events = value_array_or_empty(story, "events");
    uint64_t id = value_number(story, "id"), count = value_number(story, "count");
    FILE *out = cli->io->out;

    fprintf(out, "%s  %s %s  (story %" PRIu64 ")\n", text_time(a, value_number(story, "latest_ms")),
            badge_symbol(status_badge_of(story)), text_field(a, story, "title"), id);
    if (value_text(story, "text")[0] != '\0')
        fprintf(out, "    %s\n", text_field(a, story, "text"));
    VALUE_EACH (effect, effects)
        fprintf(out, "    %s %s  %s\n", badge_symbol(status_badge_of(effect)),
                text_field(a, effect, "group"), text_field(a, effect, "text"));
    if (count > effects->len)
        fprintf(out, "    and %" PRIu64 " more: `holdfast stories %" PRIu64 "`\n",
                count - effects->len, id);
    if (events->len > 0)
        fprintf(out, "\nIts %sevents\n", value_is_true(story, "more_events") ? "first " : "");
    VALUE_EACH (event, events)
        show_event(cli, a, event);
}

static void print_event_summaries(struct cli *cli, const struct value *answer)
{
    if (answer->type != VALUE_ARRAY)
        print_event_summary(cli, &cli->arena, answer);
    for (uint32_t i = answer->type == VALUE_ARRAY ? answer->len : 0; i-- > 0;)
        print_event_summary(cli, &cli->arena, &answer->items[i]);
}

int run_stories_command(struct cli *cli)
{
    const char *limit = cli->options[OPTION_LIMIT];
    const char *word = cli->rest_count > 0 ? cli->rest[0] : NULL;
    struct call call;
    uint64_t id = 0;

    if (cli->rest_count > 1)
        return cli_usage(cli, "unexpected argument `%s` after `%s`", cli->rest[1], cli->rest[0]);
    if (word != NULL && (!scan_u64(&word, &id) || *word != '\0'))
        return cli_usage(cli, "`%s` is not a story id; `holdfast stories` lists them",
                         cli->rest[0]);
    call_init(&call, word != NULL ? "stories.get" : "stories.list", false);
    if (word != NULL)
        call_uint(&call, "id", id);
    else
        call_uint(&call, "limit", limit != NULL ? strtoull(limit, NULL, 10) : STORIES_SHOWN);
    return cli_show(cli, &call, NULL, print_event_summaries);
}
