#include "clients/cli/aliases.h"

#include <string.h>

/* Verbs of other tools (`foreign`), and the verbs of this command that do the same (`own`). If a
 * verb has several rows, take the first row whose `own` is a verb of the noun. */
static const struct {
    const char *foreign, *own;
} aliases[] = {
    {"start", "online"},    {"enable", "online"}, {"up", "online"},      {"stop", "offline"},
    {"disable", "offline"}, {"down", "offline"},  {"status", "show"},    {"info", "show"},
    {"describe", "show"},   {"ls", "list"},       {"rm", "delete"},      {"remove", "delete"},
    {"remove", "evict"},    {"delete", "evict"},  {"leave", "evict"},    {"add", "create"},
    {"add", "join"},        {"create", "join"},   {"new", "create"},     {"init", "create"},
    {"log", "logs"},        {"migrate", "move"},  {"relocate", "move"},  {"failover", "move"},
    {"drain", "pause"},     {"standby", "pause"}, {"unpause", "resume"}, {"unstandby", "resume"},
    {"edit", "set"},        {"configure", "set"}, {"modify", "set"},     {"abort", "cancel"},
    {"online", "resume"},   {"add", "invite"},    {"create", "invite"},  {"delete", "remove"},
    {"rm", "remove"},       {"allow", "grant"},   {"block", "deny"},     {"unblock", "undeny"},
};

struct found {
    const char *list; /* "`holdfast group online` or `holdfast resource online`" */
    unsigned count;
    bool drains; /* The typed verb moves groups away, which a pause alone does not. */
};

static void collect_matching_commands(struct arena *a, const char *noun, const char *verb,
                                      struct found *f)
{
    enum { NAMED_MAX = 3 };

    for (unsigned i = 0; i < command_count; i++) {
        const struct command *c = &commands[i];

        /* If the noun was left out, skip `what-if` and `wait`. Their verbs repeat the verbs or
         * nouns of other commands, and the user means those other commands. */
        if (c->verb == NULL || strcmp(c->verb, verb) != 0 ||
            (noun != NULL ? strcmp(c->noun, noun) != 0
                          : strcmp(c->noun, "what-if") == 0 || strcmp(c->noun, "wait") == 0))
            continue;
        /* `holdfast stop web` is about one service, and must not lead to stopping all. */
        if (noun == NULL && (c->run == run_cluster_stop || c->run == run_cluster_start))
            continue;
        if (f->count++ < NAMED_MAX)
            f->list = arena_printf(a, "%s%s`holdfast %s %s%s`", f->list, f->count > 1 ? " or " : "",
                                   c->noun, c->verb, f->drains ? " --drain" : "");
    }
}

const char *alias_suggestion(struct arena *a, const char *noun, const char *word)
{
    struct found f = {.list = "",
                      .drains = strcmp(word, "drain") == 0 || strcmp(word, "standby") == 0};

    if (strcmp(word, "cleanup") == 0)
        return "; `holdfast group online GROUP` clears failures and starts the failed resources";
    if (strcmp(word, "ban") == 0)
        return "; `holdfast resource owners RESOURCE remove NODE` keeps its group off a node";
    if (noun != NULL && strcmp(noun, "user") == 0) /* Users are entries of the list of access. */
        noun = strcmp(word, "add") == 0 || strcmp(word, "create") == 0 ? noun : "access";
    collect_matching_commands(a, noun, word, &f);
    for (size_t i = 0; i < sizeof aliases / sizeof aliases[0] && f.count == 0; i++)
        if (strcmp(aliases[i].foreign, word) == 0)
            collect_matching_commands(a, noun, aliases[i].own, &f);
    return f.count == 0 ? "" : arena_printf(a, "; did you mean %s?", f.list);
}
