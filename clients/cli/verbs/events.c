#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "clients/cli/call/call.h"
#include "clients/cli/call/connect.h"
#include "clients/cli/output/output.h"
#include "groupmgr/state/names.h"
#include "net/client/client.h"

/* If --follow has several addresses and gets no event for this long, it checks its node. */
enum { NOTIFICATION_WAIT_MS = 3000 };

/* "2026-01-31 12:00:00.123  group DemoGroup  Online -> Pending on n1  a client asked" */
void show_event(const struct cli *cli, struct arena *a, const struct value *event)
{
    const struct value *by = value_get_map(event, "by");
    FILE *out = cli->io->out;
    uint64_t stamp_ms = value_number(event, "stamp_ms");

    fprintf(out, "%s  %s\n", text_time(a, stamp_ms), text_event(cli, a, event));
    if (cli_has(cli, OPTION_VERBOSE)) {
        fprintf(out, "    Raft log index %s, an entry of the type %s\n",
                text_field(a, event, "index"), text_field(a, event, "command"));
        if (by != NULL)
            fprintf(out, "    requested by %s at index %s\n", text_author(a, by),
                    text_field(a, by, "index"));
        show_candidates(cli, a, value_get_array(event, "candidates"), "    ");
    }
    fflush(out);
}

static uint64_t newest_index(const struct value *events, uint64_t newest)
{
    VALUE_EACH (event, events) {
        uint64_t index = value_number(event, "index");
        newest = index > newest ? index : newest;
    }
    return newest;
}

static bool wants_candidates(const struct cli *cli)
{
    return cli_has(cli, OPTION_VERBOSE) || cli_has(cli, OPTION_JSON);
}

/* Ask for the events after `since`, or for the newest if --since is not given. Nodes take only an
 * index: if `since` is a time, ask for all events. `before` is an event's number, or 0. */
static int list_page(struct cli *cli, const struct moment *since, uint64_t before,
                     const struct value **ret)
{
    const char *limit = cli->options[OPTION_LIMIT];
    struct call call;

    call_init(&call, "events.list", false);
    if (cli_has(cli, OPTION_SINCE) && since->is_index)
        call_uint(&call, "since", since->value);
    if (limit != NULL)
        call_uint(&call, "limit", strtoull(limit, NULL, 10));
    else if (cli_has(cli, OPTION_SINCE)) /* Without a limit, nodes leave out the oldest ones. */
        call_uint(&call, "limit", EVENTS_LIMIT_MAX);
    if (before != 0)
        call_uint(&call, "before", before);
    if (wants_candidates(cli))
        call_true(&call, "candidates");
    if (cli_has(cli, OPTION_STALE))
        call_true(&call, "stale");
    return cli_call(cli, &call, NULL, &cli->arena, ret);
}

static const struct value *joined(struct arena *a, const struct value *first,
                                  const struct value *second)
{
    struct value *both = arena_alloc(a, sizeof *both);
    struct value *items = arena_alloc(a, (first->len + second->len) * sizeof *items);

    for (uint32_t i = 0; i < first->len + second->len; i++)
        items[i] = i < first->len ? first->items[i] : second->items[i - first->len];
    *both = (struct value){.type = VALUE_ARRAY, .len = first->len + second->len, .items = items};
    return both;
}

/* With --since and no --limit, go back page by page until the moment is reached. */
static int list_events(struct cli *cli, const struct moment *since, const struct value **ret)
{
    const struct value *page = NULL;
    int status = list_page(cli, since, 0, &page);

    *ret = page;
    while (status == CLI_DONE && !cli_has(cli, OPTION_LIMIT) && page->type == VALUE_ARRAY &&
           page->len == EVENTS_LIMIT_MAX && value_number(&page->items[0], "number") > 1 &&
           (since->is_index || value_number(&page->items[0], "stamp_ms") >= since->value)) {
        status = list_page(cli, since, value_number(&page->items[0], "number"), &page);
        if (status == CLI_DONE && page->type == VALUE_ARRAY)
            *ret = joined(&cli->arena, page, *ret);
    }
    return status;
}

/* ----------------------------------------------------------------- follow */

/* With --json, print one document per line: a single array for the stream would never end. */
static void follow_show(const struct cli *cli, struct arena *a, const struct value *event)
{
    if (!cli_has(cli, OPTION_JSON)) {
        show_event(cli, a, event);
        return;
    }
    json_print(cli->io->out, JSON_STYLE_COMPACT, event);
    fflush(cli->io->out);
}

/* A node that is back without a quorum cannot tell who may read. That is no reason to give up. */
static bool is_passing(struct cli *, uint32_t code)
{
    return code == ERROR_NOT_READY;
}

static int subscribe(struct cli *cli, uint64_t since)
{
    const struct value *answer;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct call call;

    call_init(&call, "events.follow", false);
    call.explain = is_passing;
    call_uint(&call, "since", since);
    if (wants_candidates(cli))
        call_true(&call, "candidates");
    cli->refused = 0;
    return cli_call(cli, &call, NULL, &a, &answer);
}

/* Get how long to wait for the next notification; 0: --timeout is over. */
static unsigned patience_ms(const struct cli *cli)
{
    uint64_t now_ms = clock_boot_ms();

    if (cli->deadline_ms == 0 || cli->deadline_ms > now_ms + NOTIFICATION_WAIT_MS)
        return NOTIFICATION_WAIT_MS;
    return cli->deadline_ms > now_ms ? (unsigned)(cli->deadline_ms - now_ms) : 0;
}

/* Print events as they arrive. Returns true when the connection breaks or the node must be checked,
 * and false when --timeout is over. All events of one command have the same index, so a new event
 * may have the index of the last one printed. Therefore compare each index with the value that
 * *since had when this function was called. */
static bool follow_connection(struct cli *cli, uint64_t *since)
{
    const uint64_t seen = *since;
    uint32_t code = 0;

    while (code == 0 || (code == ERROR_TIMEOUT && cli->addresses.count == 1)) {
        const struct value *event = NULL;
        const char *method = "";
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        unsigned wait_ms = patience_ms(cli);
        uint64_t index = 0;

        if (wait_ms == 0)
            return false;
        code = client_wait_notification(cli->client, wait_ms, &a, &method, &event);
        if (code == 0 && strcmp(method, "event") == 0) {
            bool has_index = value_get_uint(event, "index", &index);
            if (!has_index || index > seen)
                follow_show(cli, &a, event);
            *since = index > *since ? index : *since;
        }
    }
    cli_disconnect(cli);
    return patience_ms(cli) > 0;
}

/* Connect to a node that has a quorum, if there is one: a node that is cut off accepts
 * events.follow, but has no events to send. Use a read to find the right node: unlike
 * events.follow, a read needs a quorum. */
static void seek_quorum(struct cli *cli)
{
    const struct value *answer;
    bool quiet = cli->quiet;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct call call;

    if (cli->addresses.count == 1 || cli_has(cli, OPTION_STALE))
        return;
    call_init(&call, "events.list", false);
    call_uint(&call, "limit", 1);
    cli->quiet = true;
    cli_call(cli, &call, NULL, &a, &answer);
    cli->quiet = quiet;
}

/* Follow events. If the connection breaks, subscribe again. Keep trying until --timeout is over;
 * without --timeout, keep trying for as long as one call may take. If that fails, return the status
 * of the failed call. */
static int follow(struct cli *cli, uint64_t since)
{
    int status;

    while ((status = subscribe(cli, since)) == CLI_DONE || is_passing(cli, cli->refused)) {
        if (status != CLI_DONE)
            cli_disconnect(cli);
        if (status == CLI_DONE ? !follow_connection(cli, &since) : patience_ms(cli) == 0) {
            cli_report(cli, NULL, ERROR_TIMEOUT,
                       arena_printf(&cli->arena, "followed for %s",
                                    text_duration(&cli->arena, cli->timeout_ms)),
                       "");
            return CLI_TIMED_OUT;
        }
        sleep_ms(100);
        seek_quorum(cli);
    }
    return status;
}

/* Get the events at or after `at_ms`. */
static const struct value *events_from(struct arena *a, const struct value *events, uint64_t at_ms)
{
    struct value *later = arena_alloc(a, sizeof *later);

    *later = *events;
    while (later->type == VALUE_ARRAY && later->len > 0) {
        if (value_number(&later->items[0], "stamp_ms") >= at_ms)
            break;
        later->items++;
        later->len--;
    }
    return later;
}

int run_events(struct cli *cli)
{
    struct moment since = {.is_index = true};
    const struct value *events;
    uint64_t newest;
    int status = cli_has(cli, OPTION_SINCE) ? cli_moment(cli, OPTION_SINCE, &since) : CLI_DONE;

    if (status == CLI_DONE)
        status = list_events(cli, &since, &events);
    if (status != CLI_DONE)
        return status;
    newest = newest_index(events, since.is_index ? since.value : 0);
    if (!since.is_index) {
        uint32_t kept = events->len;
        events = events_from(&cli->arena, events, since.value);
        if (kept >= EVENTS_MAX && events->len == kept && !cli_has(cli, OPTION_LIMIT) &&
            value_number(&events->items[0], "number") != 1)
            fprintf(cli->io->err,
                    "! older events are gone: this node keeps its last %u; `holdfast replay --at "
                    "TIME` shows an earlier state\n",
                    kept);
    }
    if (cli_has(cli, OPTION_JSON) && !cli_has(cli, OPTION_FOLLOW))
        return json_print_value(cli, events);
    for (uint32_t i = 0; events->type == VALUE_ARRAY && i < events->len; i++)
        follow_show(cli, &cli->arena, &events->items[i]);
    return cli_has(cli, OPTION_FOLLOW) ? follow(cli, newest) : CLI_DONE;
}
