#include "clients/cli/call/suggest.h"

#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "clients/cli/call/candidates.h"
#include "clients/cli/call/properties.h"

/* Get a hint at Holdfast's equivalent of another tool's property `word`, or of its type `word`
 * such as "lsb:nginx", for the end of a message. Both functions return "" for any other word. */
static const char *get_meta_attribute_hint(const char *word)
{
    static const struct {
        const char *name, *text;
    } attributes[] = {
        {"allow-migrate",
         "; OCF agents cannot live-migrate in Holdfast; use the type `vm` with LiveMigration=on"},
        {"migration-threshold", "; a resource's RestartThreshold counts the restarts before its "
                                "group moves, so set it to migration-threshold minus 1"},
        {"resource-stickiness", "; a group stays where it is, unless it has AutoFailbackType=on"},
        {"CheckInterval", "; a resource is checked every IsAlivePollInterval, and a group's "
                          "tracked check runs every TrackInterval"},
        {"maintenance-mode", "; use `holdfast cluster maintenance on`"},
        {"stonith-enabled", "; the cluster's FencingRequired makes failovers wait for fencing"},
        {"target-role",
         "; `holdfast group online` and `holdfast group offline` set the desired state"},
    };

    for (size_t i = 0; i < sizeof attributes / sizeof attributes[0]; i++)
        if (name_equal(word, attributes[i].name))
            return attributes[i].text;
    return "";
}

static const char *get_agent_class_hint(struct arena *a, const char *word)
{
    static const char *const classes[] = {"lsb:", "service:"};

    if (name_is_in_list(word, "ip vip ipaddr floating-ip virtual-ip"))
        return "; did you mean `address`?";
    if (strncmp(word, "stonith:", strlen("stonith:")) == 0)
        return "; fence devices are not resources: see `holdfast fence create --help`";
    for (size_t i = 0; i < sizeof classes / sizeof classes[0]; i++) {
        size_t len = strlen(classes[i]);

        if (strncmp(word, classes[i], len) == 0 && word[len] != '\0')
            return arena_printf(a, "; did you mean `systemd:%s`?", word + len);
    }
    return "";
}

/* Get the name that a node has refused as unknown: the error's subject, or the name in `about`. */
static const char *get_unknown_name_from_error(const char *about, uint32_t code,
                                               const struct reason *r)
{
    if (r->subject[0] != '\0' || about == NULL || code == ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND)
        return r->subject;
    return strchr(about, ' ') == NULL ? about : strchr(about, ' ') + 1;
}

/* Consider a type as a spelling suggestion. "IPaddr2" also matches "ocf:heartbeat:IPaddr2". */
static void consider_type_as_suggestion(const char *candidate, void *nearest)
{
    struct nearest *n = nearest;
    const char *colon = strrchr(candidate, ':');

    if (colon != NULL && n->word[0] != '\0' && name_equal(colon + 1, n->word))
        *n = (struct nearest){.word = n->word, .best = candidate};
    else
        spelling_consider_candidate(candidate, n);
}

static void collect_candidates(const struct candidates *c, uint32_t code, const struct reason *r)
{
    const struct command *command = c->cli->command;

    if (code == ERROR_GROUP_NOT_FOUND)
        candidates_offer_names(c, WORD_GROUP);
    else if (code == ERROR_RESOURCE_NOT_FOUND)
        candidates_offer_names(c, WORD_RESOURCE);
    else if (code == ERROR_CLUSTER_NODE_NOT_FOUND)
        candidates_offer_names(c, WORD_NODE);
    else if (code == ERROR_CLUSTER_NETWORK_NOT_FOUND)
        candidates_offer_names(c, WORD_NETWORK);
    else if (code == ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND)
        candidates_offer_names(c, WORD_TYPE);
    else if (reason_is(r, "unknown-property"))
        candidates_offer_properties(c);
    else if (code == ERROR_NOT_FOUND && command->operand == WORD_ANYTHING)
        candidates_offer_names(c, WORD_ANYTHING);
    else if (reason_is(r, "unknown-fence-agent"))
        candidates_offer_fence_agents(c);
    else if (code == ERROR_NOT_FOUND && strcmp(command->noun, "fence") == 0)
        candidates_offer_fence_devices(c);
}

/* Get a hint on renaming for a user who tried to set the property "name"; otherwise "". */
static const char *get_renaming_hint(const struct cli *cli, const char *word)
{
    static const struct {
        const char *noun, *text;
    } names[] = {
        {"cluster", "; the cluster's name is `[cluster] name` in each node's configuration file; "
                    "for a label, set Description"},
        {"node", "; a node's name is `[node] name` in its configuration file; for a label, set "
                 "Description"},
        {"group", "; `holdfast group rename` renames a group"},
        {"resource", "; `holdfast resource rename` renames a resource"},
    };

    for (size_t i = 0; i < sizeof names / sizeof names[0] && name_equal(word, "name"); i++)
        if (strcmp(cli->command->noun, names[i].noun) == 0)
            return names[i].text;
    return "";
}

/* Get the property of the command's resource type whose name begins with `word`; NULL: none. */
static const char *find_longer_own_property(struct cli *cli, const char *word)
{
    const struct type *type = get_command_resource_type(cli);
    struct property_info info;

    for (unsigned i = 0; type != NULL && get_property_by_index("resource", type, i, &info); i++)
        if (info.own && strlen(info.name) > strlen(word) &&
            strncasecmp(info.name, word, strlen(word)) == 0)
            return info.name;
    return NULL;
}

/* Get a hint if `word`, which was refused as a property, is set in another way; else "". */
static const char *get_unknown_property_hint(struct cli *cli, const char *word)
{
    const char *renaming = get_renaming_hint(cli, word), *alias = get_meta_attribute_hint(word);

    if (alias[0] != '\0' || renaming[0] != '\0')
        return alias[0] != '\0' ? alias : renaming;
    const char *longer = find_longer_own_property(cli, word);

    if (longer != NULL)
        return arena_printf(&cli->arena, "; did you mean `%s`?", longer);
    return format_misplaced_property_hint(&cli->arena, properties_object_kind(cli), "set", word);
}

/* Get a hint if `word` names a resource instead of a group, or the reverse; otherwise "". */
static const char *get_group_or_resource_hint(struct cli *cli, uint32_t code, const char *word)
{
    struct nearest n = {.word = word};
    const struct candidates c = {
        .cli = cli, .prefix = "", .take = spelling_consider_candidate, .data = &n};
    bool is_group = code == ERROR_RESOURCE_NOT_FOUND;

    if (!is_group && code != ERROR_GROUP_NOT_FOUND)
        return "";
    candidates_offer_names(&c, is_group ? WORD_GROUP : WORD_RESOURCE);
    if (n.word[0] != '\0') /* spelling_consider_candidate() empties n.word on an exact match. */
        return "";
    return arena_printf(&cli->arena, "; %s is a %s", word, is_group ? "group" : "resource");
}

const char *suggest_correction_for_error(struct cli *cli, const char *about, uint32_t code,
                                         const struct reason *r)
{
    struct nearest n = {.word = get_unknown_name_from_error(about, code, r)};
    bool is_type = code == ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
    const struct candidates c = {.cli = cli,
                                 .prefix = "",
                                 .take = is_type ? consider_type_as_suggestion
                                                 : spelling_consider_candidate,
                                 .data = &n};
    const char *alias = is_type ? get_agent_class_hint(&cli->arena, n.word) : "";
    uint64_t deadline_ms = cli->deadline_ms;
    unsigned timeout_ms = cli->timeout_ms;
    const char *other_kind;

    if (cli->quiet || cli->command == NULL || n.word[0] == '\0')
        return "";
    if (alias[0] != '\0')
        return alias;
    if (reason_is(r, "unknown-property")) {
        const char *hint = get_unknown_property_hint(cli, n.word);
        if (hint[0] != '\0')
            return hint;
    }
    cli->quiet = true;
    collect_candidates(&c, code, r);
    other_kind = n.word[0] == '\0' ? "" : get_group_or_resource_hint(cli, code, n.word);
    cli->quiet = false;
    cli->deadline_ms = deadline_ms;
    cli->timeout_ms = timeout_ms;
    return other_kind[0] != '\0' ? other_kind : spelling_format_suggestion(&cli->arena, &n);
}
