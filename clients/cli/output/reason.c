/* Puts causes, commands and candidates into words, so that all commands print them alike. */
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "clients/cli/output/accounts.h"
#include "clients/cli/output/output.h"

/* Get `between` and then `text`; "" if `text` is empty or "-". */
static const char *text_if_known(struct arena *a, const char *between, const char *text)
{
    return text[0] == '\0' || strcmp(text, "-") == 0 ? "" : arena_printf(a, "%s%s", between, text);
}

const char *text_event(const struct cli *cli, struct arena *a, const struct value *event)
{
    const char *from = text_field(a, event, "from"), *to = text_field(a, event, "to");
    const char *shown = text_state(a, event, "to");
    const char *cause = text_field(a, event, "cause_text");
    const char *object =
        arena_printf(a, "%s %s", text_field(a, event, "object"), text_field(a, event, "name"));
    const char *node = "";
    const char *by = text_if_known(
        a, "  by ", account_text(cli, a, text_field(a, value_get_map(event, "by"), "name")));

    if (strcmp(cause, "-") == 0)
        cause = text_field(a, event, "cause");
    if (strcmp(to, "?") == 0) /* An event of the cluster itself has no states. */
        return arena_printf(a, "%s  %s%s%s", object, cause,
                            text_if_known(a, ": ", text_field(a, event, "text")), by);
    if (!value_is_str(value_get(event, "object"), "node") &&
        !value_is_str(value_get(event, "object"),
                      "interface")) /* An interface's name has the node. */
        node = text_field(a, event, "node");
    return arena_printf(
        a, "%s  %s%s%s%s%s%s", object, strcmp(from, to) != 0 ? arena_printf(a, "%s -> ", from) : "",
        style_text(cli, a, style_of_state(shown), shown), text_if_known(a, " on ", node),
        text_if_known(a, "  ", cause), text_if_known(a, "  ", text_failure(a, event)), by);
}

const char *text_author_kind(struct arena *a, const struct value *by)
{
    if (value_is_str(value_get(by, "kind"), "root") && !value_is_str(value_get(by, "name"), "root"))
        return "the daemon's user";
    return text_field(a, by, "kind");
}

const char *text_author(struct arena *a, const struct value *by)
{
    const char *name = text_field(a, by, "name"), *kind = text_author_kind(a, by);
    const char *node = text_field(a, by, "node"), *address = text_field(a, by, "address");

    if (strcmp(kind, "root") == 0 || strcmp(kind, "unix") == 0)
        return arena_printf(a, "local user %s%s", name, text_if_known(a, " on ", node));
    if (strcmp(kind, "plain") == 0)
        kind = "not authenticated";
    else if (!value_is_str(value_get(by, "kind"), "root"))
        kind = arena_printf(a, "%s login", kind);
    return arena_printf(a, "%s (%s%s%s)", name, kind, text_if_known(a, ", from ", address),
                        text_if_known(a, ", connected to ", node));
}

const char *text_command(struct arena *a, const struct value *why)
{
    if (why == NULL || why->type != VALUE_MAP)
        return "";
    uint64_t stamp_ms = value_number(why, "stamp_ms");
    return arena_printf(a, "recorded at %s, %s (Raft log index %s)", text_time(a, stamp_ms),
                        text_ago(a, clock_wall_ms(), stamp_ms), text_field(a, why, "index"));
}

const char *text_in(struct arena *a, uint64_t now_ms, uint64_t at_ms)
{
    return arena_printf(a, "in %s, at %s", text_duration(a, at_ms > now_ms ? at_ms - now_ms : 0),
                        text_time(a, at_ms));
}

const char *text_departures(struct arena *a, const struct value *node)
{
    uint32_t count = 0, left = 0;
    uint64_t until_ms = value_number(node, "quarantined_until_ms");

    if (until_ms != 0 || !value_get_u32(node, "departures", &count) || count == 0)
        return NULL;
    if (!value_get_u32(node, "departures_left", &left) || left > 1)
        return NULL;
    return arena_printf(a,
                        "went down unexpectedly %u time%s within an hour: %s it will be "
                        "quarantined, and groups will avoid it for a while",
                        count, plural_s(count),
                        left == 0 ? "when it comes up again" : "after the next time");
}

const char deviant_remedy[] =
    "if the node does not rejoin automatically, run `holdfast node join --replace` there";

const char *text_deviant(const struct value *node)
{
    return value_is_true(node, "deviant")
               ? "exited because its replica of the cluster state diverged from the majority's"
               : NULL;
}

const char *text_refused(struct arena *a, const struct value *node)
{
    enum { REFUSED_BYTES_MAX = 2000 };
    const char *refused;

    return value_get_str(node, "refused", REFUSED_BYTES_MAX, &refused)
               ? arena_printf(a, "holdfastd refused to start on the node's data directory: %s",
                              sanitize_for_terminal(a, refused, strlen(refused)))
               : NULL;
}

const char *text_failovers(struct arena *a, const struct value *group)
{
    const struct value *used = value_get_map(group, "failovers_used_up");
    uint32_t count = 0;

    if (used == NULL)
        return NULL;
    value_get_u32(used, "count", &count);
    uint64_t since_ms = value_number(used, "since_ms");
    uint64_t until_ms = value_number(used, "until_ms");
    return arena_printf(a,
                        "%u failover%s since %s, as many as FailoverThreshold allows: if it fails "
                        "again before %s and restarts do not help, it stays on its node",
                        count, plural_s(count), text_time(a, since_ms), text_time(a, until_ms));
}

/* ----------------------------------------------------------------- candidates */

/* Returns whether the candidate's rule compares numbers, `value` and `best`. They mean nothing for
 * the other rules. */
static bool rule_counts(const struct value *candidate)
{
    static const char *const rules[] = {"anti-affinity", "anti-affinity-rack", "anti-affinity-site",
                                        "affinity",      "more-loaded",        "less-preferred",
                                        "more-active",   "lower-score",        "memory"};

    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++)
        if (value_is_str(value_get(candidate, "rule"), rules[i]))
            return true;
    return false;
}

const char *text_candidate(struct arena *a, const struct value *candidate)
{
    const char *text = text_field(a, candidate, "text");

    if (!rule_counts(candidate))
        return text;
    return arena_printf(a, "%s (%s against %s)", text, text_field(a, candidate, "value"),
                        text_field(a, candidate, "best"));
}

static bool is_chosen(const struct value *candidate)
{
    return value_is_str(value_get(candidate, "rule"), "chosen");
}

void show_candidates(const struct cli *cli, struct arena *a, const struct value *candidates,
                     const char *indent)
{
    unsigned width = 0;

    for (uint32_t i = 0; candidates != NULL && i < candidates->len; i++) {
        unsigned w = text_width(text_field(a, &candidates->items[i], "node"));
        width = w > width ? w : width;
    }
    for (int chosen = 1; candidates != NULL && chosen >= 0; chosen--) {
        for (uint32_t i = 0; i < candidates->len; i++) {
            const struct value *c = &candidates->items[i];
            const char *node = text_field(a, c, "node");
            /* A node that has been evicted since then has no name. */
            if (text_has_value(node) && is_chosen(c) == (chosen == 1))
                fprintf(cli->io->out, "%s%s%*s  %s\n", indent, node,
                        (int)(width - text_width(node)), "", text_candidate(a, c));
        }
    }
}
