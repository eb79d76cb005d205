/* Finds the problems in the cluster's status that need attention, and a remedy for each. */
#include <string.h>

#include "base/clock.h"
#include "base/memory.h"
#include "cli/output.h"

struct finder {
    struct arena *a;
    struct warnings *found;
};

/* Add a warning. `remedy` is NULL if `text` already contains the remedy. */
static void add(const struct finder *f, enum style style, const char *text, const char *remedy)
{
    struct warnings *w = f->found;

    if (w->count == w->size) {
        w->size = 2 * w->size + 16;
        w->items = xrealloc(w->items, w->size * sizeof *w->items);
    }
    w->items[w->count++] = (struct warning){style, text, remedy};
}

/* ---------------------------------------------------------------------- nodes */

/* Add the trouble that the node itself reports; its text contains the remedy. */
static bool find_trouble(const struct finder *f, const struct value *node, const char *name)
{
    enum { TROUBLE_BYTES_MAX = 500 };
    const char *trouble;
    bool is_down = value_is_str(value_get(node, "state"), "Down");

    if (!value_get_str(node, "trouble", TROUBLE_BYTES_MAX, &trouble))
        return false;
    add(f, STYLE_BAD,
        arena_printf(f->a, "node %s%s%s: %s", name, is_down ? " has been Down" : "",
                     is_down ? text_for(f->a, node) : "",
                     text_clean(f->a, trouble, strlen(trouble))),
        NULL);
    return true;
}

static void find_disk(const struct finder *f, const struct value *node, const char *name)
{
    if (node_log_waits(node))
        add(f, STYLE_BAD,
            arena_printf(f->a,
                         "node %s: its log waits for its disk, which is full or too slow: it "
                         "keeps what it runs and is given nothing new",
                         name),
            "free some space in its data folder");
    else if (value_is_true(node, "disk_low"))
        add(f, STYLE_BAD,
            arena_printf(f->a, "node %s: its disk has no room for more of the log", name),
            "free some space in its data folder");
}

/* Warn if the node is short of asynchronous I/O. A node reports this only about itself. */
static void find_aio(const struct finder *f, const struct value *node, const char *name)
{
    const char *wanting;

    if (value_get_str(node, "aio_wanting", 300, &wanting))
        add(f, STYLE_BAD,
            arena_printf(f->a, "node %s: %s", name, text_clean(f->a, wanting, strlen(wanting))),
            NULL);
}

/* Warn if the node's data cannot be used. Returns whether there is such a warning: the advice to
 * start holdfastd there would contradict it. */
static bool find_data(const struct finder *f, const struct value *node, const char *name)
{
    const char *deviant = text_deviant(node), *refused = text_refused(f->a, node);

    if (deviant != NULL)
        add(f, STYLE_BAD, arena_printf(f->a, "node %s %s", name, deviant), deviant_remedy);
    if (refused != NULL)
        add(f, STYLE_BAD, arena_printf(f->a, "node %s: %s", name, refused), NULL);
    return deviant != NULL || refused != NULL;
}

static void find_pause(const struct finder *f, const struct value *node, const char *name)
{
    const char *resume = arena_printf(f->a, "`holdfast node resume %s`", name);
    bool drains = value_is_str(value_get(node, "drain"), "in-progress");
    uint64_t until_ms = 0;

    if (drains && value_is_true(node, "leaving"))
        add(f, STYLE_BUSY,
            arena_printf(f->a, "node %s is stopping, and hands its groups over", name), NULL);
    else if (drains)
        add(f, STYLE_BUSY, arena_printf(f->a, "node %s is being drained", name),
            arena_printf(f->a, "%s ends that", resume));
    if (value_is_str(value_get(node, "drain"), "failed"))
        add(f, STYLE_BAD, arena_printf(f->a, "node %s could not be drained", name),
            arena_printf(f->a, "`holdfast why %s`", name));
    if (value_is_str(value_get(node, "state"), "Paused") && !drains)
        add(f, STYLE_BUSY, arena_printf(f->a, "node %s is paused, and takes no groups", name),
            resume);
    if (value_get_uint(node, "quarantined_until_ms", &until_ms) && until_ms != 0)
        add(f, STYLE_BAD,
            arena_printf(f->a, "node %s is in quarantine, which ends %s", name,
                         text_in(f->a, clock_wall_ms(), until_ms)),
            arena_printf(f->a, "%s ends it now", resume));
}

/* Warn if the node will soon be in quarantine. The remedy says how to prevent that, for tests that
 * cut its power on purpose. */
static void find_departures(const struct finder *f, const struct value *node, const char *name)
{
    const char *text = text_departures(f->a, node);

    if (text != NULL)
        add(f, STYLE_BUSY, arena_printf(f->a, "node %s %s", name, text),
            "find out why; if that is on purpose, `holdfast cluster set QuarantineThreshold=0`");
}

static bool is_down(const struct value *node)
{
    return value_is_str(value_get(node, "state"), "Down");
}

/* Warn if fencing has failed, or if the node must be fenced but has no fence device. For a node
 * that is up, the warning about failed fencing is not urgent: the failure stays on record even
 * after the device is repaired. */
static void find_fencing(const struct finder *f, const struct value *node, const char *name)
{
    bool failed = value_is_str(value_get(node, "fencing"), "failed");

    if (failed && value_is_true(node, "awaits_fencing"))
        add(f, STYLE_BAD,
            arena_printf(f->a, "node %s could not be fenced, and its groups wait for that", name),
            arena_printf(f->a, "see that it is off, then `holdfast fence confirm %s`", name));
    else if (value_is_true(node, "fencing_required") && !value_is_true(node, "fenceable") &&
             !value_is_true(node, "witness"))
        add(f, STYLE_BAD,
            arena_printf(f->a,
                         "node %s has no fence device, and must be fenced before its groups go on",
                         name),
            arena_printf(f->a, "`holdfast fence level %s 1 DEVICE`", name));
    else if (failed && value_is_true(node, "fenceable"))
        add(f, is_down(node) ? STYLE_BAD : STYLE_BUSY,
            arena_printf(f->a, "node %s could not be fenced%s", name,
                         is_down(node) ? ", and its groups do not wait for that" : ""),
            arena_printf(f->a, "`holdfast why %s`; `holdfast fence test %s` asks its devices", name,
                         name));
}

/* Returns whether the node has to join anew, because its data is lost or from a former epoch:
 * groupmgr/commands/replace.c. */
static bool is_vacant(const struct value *node)
{
    return is_down(node) && value_is_str(value_get(node, "disk"), "");
}

static void find_node(const struct finder *f, const struct value *node)
{
    const char *name = text_field(f->a, node, "name");
    bool has_trouble = find_trouble(f, node, name);
    bool told = find_data(f, node, name) || has_trouble;

    if (!has_trouble)
        find_disk(f, node, name);
    find_aio(f, node, name);
    find_pause(f, node, name);
    find_departures(f, node, name);
    find_fencing(f, node, name);
    if (is_vacant(node))
        add(f, STYLE_BAD, arena_printf(f->a, "node %s is to come back with an empty folder", name),
            arena_printf(f->a,
                         "`holdfast node join --replace --wait` there; if it is gone for good, "
                         "`holdfast node evict %s`",
                         name));
    else if (is_down(node) && !told)
        add(f, STYLE_BAD, arena_printf(f->a, "node %s has been Down%s", name, text_for(f->a, node)),
            arena_printf(f->a,
                         "start holdfastd there, and read its log if it ends again; if it runs, "
                         "mend the network to it; if it is gone for good, `holdfast node evict %s`",
                         name));
}

/* Warn of the nodes on which services would go on if all of Holdfast were killed. One line names
 * them all: usually all nodes are concerned, for the same reason. */
static void find_exposed(const struct finder *f, const struct value *nodes)
{
    const char *list = "", *first = NULL;

    for (uint32_t i = 0; nodes != NULL && i < nodes->len; i++) {
        const struct value *node = &nodes->items[i];
        const char *name = text_field(f->a, node, "name");
        if (!text_is_known(text_field(f->a, node, "exposed")))
            continue;
        list = arena_printf(f->a, "%s%s%s", list, first == NULL ? "" : ", ", name);
        first = first == NULL ? name : first;
    }
    if (first != NULL)
        add(f, STYLE_BUSY,
            arena_printf(f->a, "services run on if all of Holdfast is killed on %s", list),
            arena_printf(f->a, "`holdfast why %s` tells the reason and the remedy", first));
}

/* Warn if the loss of one more voter would stop the cluster. `status` also counts the voters that
 * are not in `nodes`; nodes of older versions do not send these numbers. */
static void find_votes(const struct finder *f, const struct value *status,
                       const struct value *nodes)
{
    static const char add_a_third[] = "add a third node, or a witness: `holdfast node invite "
                                      "NAME`, then `holdfast node join` there";
    static const char others_vote_later[] =
        "the others vote once they are up and have caught up, two at a time";
    uint32_t voters = 0, up = 0, count = nodes != NULL ? nodes->len : 0, listed;
    const char *names = "";

    for (uint32_t i = 0; i < count; i++) {
        if (!value_is_str(value_get(&nodes->items[i], "role"), "voter"))
            continue;
        names = arena_printf(f->a, "%s%s%s", names, voters == 0 ? "" : " and ",
                             text_field(f->a, &nodes->items[i], "name"));
        voters++;
        up += !is_down(&nodes->items[i]);
    }
    listed = voters;
    value_get_u32(status, "voters", &voters);
    value_get_u32(status, "voters_up", &up);
    if (count == 1)
        add(f, STYLE_BUSY,
            arena_printf(f->a, "%s is the only node: if it is lost, everything stops", names),
            "add two more: `holdfast node invite NAME`, then `holdfast node join` there");
    else if (voters == 1)
        add(f, STYLE_BUSY,
            arena_printf(f->a, "only %s votes: if it is lost, everything stops", names),
            count == 2 ? add_a_third : others_vote_later);
    else if (voters == 2 && up == 2)
        add(f, STYLE_BUSY,
            arena_printf(f->a, "%s vote: if either is lost, everything stops", names),
            count == 2 ? add_a_third : others_vote_later);
    else if (up == voters / 2 + 1 && up < voters)
        add(f, STYLE_BUSY,
            arena_printf(f->a, "%u of %u voters are up: one more lost and the quorum is lost", up,
                         voters),
            voters > listed ? "start holdfastd on all nodes of `peers`; some that vote have never "
                              "been up, and `holdfast node evict NAME` gives one up"
                            : "bring those back that are Down");
}

/* ----------------------------------------------------------- groups, resources */

static void find_obstacle(const struct finder *f, const struct value *group)
{
    const struct value *obstacle = value_get_map(group, "obstacle");
    const char *name = text_field(f->a, obstacle, "resource");
    const char *owner = text_field(f->a, group, "owner");

    if (obstacle != NULL)
        add(f, STYLE_BAD,
            arena_printf(f->a, "resource %s of group %s is being ended on %s, and %s", name,
                         text_field(f->a, group, "name"), owner,
                         text_field(f->a, obstacle, "text")),
            text_obstacle_remedy(f->a, name, owner));
}

static void find_group(const struct finder *f, const struct value *group)
{
    const char *name = text_field(f->a, group, "name"), *state = text_state(f->a, group, "state");
    const char *wait = text_field(f->a, value_get_map(group, "operation"), "wait_text");
    const char *why = arena_printf(f->a, "`holdfast why %s`", name);
    const char *failovers = text_failovers(f->a, group);
    bool wanted = strcmp(text_persistent(f->a, group), "Online") == 0;
    uint64_t ending_ms = 0;

    find_obstacle(f, group);
    if (value_get_uint(group, "ending_at_ms", &ending_ms) && ending_ms != 0)
        add(f, STYLE_BUSY,
            arena_printf(f->a,
                         "group %s may still run on %s, which is down, and starts nowhere else "
                         "before its TerminateBudget is over, %s",
                         name, text_field(f->a, group, "owner"),
                         text_in(f->a, clock_wall_ms(), ending_ms)),
            why);
    else if (value_is_true(group, "may_still_run"))
        add(f, STYLE_BAD,
            arena_printf(f->a,
                         "group %s may still run on %s, which is down, and starts nowhere else "
                         "before that node is known to be off",
                         name, text_field(f->a, group, "owner")),
            why);
    if (strcmp(state, "Failed") == 0 || (wanted && strcmp(state, "Offline") == 0))
        add(f, STYLE_BAD,
            arena_printf(f->a, "group %s has been %s%s%s", name, state, text_for(f->a, group),
                         wanted ? " and should be Online" : ""),
            why);
    if (failovers != NULL)
        add(f, STYLE_BUSY, arena_printf(f->a, "group %s has had %s", name, failovers),
            arena_printf(f->a,
                         "%s; once the cause is mended, `holdfast group online %s` gives it "
                         "all failovers again",
                         why, name));
    if (strcmp(wait, "-") != 0)
        add(f, STYLE_BUSY, arena_printf(f->a, "group %s: its operation is queued: %s", name, wait),
            why);
}

static void find_maintenance(const struct finder *f, const struct value *names)
{
    enum { NAMED_MAX = 5 };
    const char *list = "";
    uint32_t count = names != NULL ? names->len : 0;

    if (count == 0)
        return;
    for (uint32_t i = 0; i < count && i < NAMED_MAX; i++)
        list = arena_printf(f->a, "%s%s%s", list, i == 0 ? "" : ", ",
                            text_value(f->a, &names->items[i]));
    if (count > NAMED_MAX)
        list = arena_printf(f->a, "%s and %u more", list, count - NAMED_MAX);
    add(f, STYLE_BUSY, arena_printf(f->a, "in maintenance, failures are not acted upon: %s", list),
        arena_printf(f->a, "`holdfast resource maintenance %s off`", count == 1 ? list : "NAME"));
}

/* ---------------------------------------------------------------- the whole */

/* Warn if an upgrade lacks only its last step, the new functional level. */
static void find_level(const struct finder *f, const struct value *status)
{
    uint32_t level, possible;

    if (value_get_u32(status, "level", &level) &&
        value_get_u32(status, "level_possible", &possible) && possible > level)
        add(f, STYLE_BUSY,
            arena_printf(f->a, "functional level %u: all nodes know %u", level, possible),
            "once none is to go back to an older version: `holdfast cluster update-level`");
}

/* Warn of the certificate that `said` tells of, which is that of the node `name`. */
static void find_expiry_of(const struct finder *f, const char *name, const struct value *said)
{
    const uint64_t day_ms = 86400 * UINT64_C(1000), now_ms = clock_wall_ms();
    uint64_t until_ms = value_number(said, "certificate_until_ms");

    if (until_ms == 0 || until_ms > now_ms + 30 * day_ms)
        return;
    add(f, until_ms > now_ms + 7 * day_ms ? STYLE_BUSY : STYLE_BAD,
        arena_printf(f->a, "the certificate of %s %s", text_is_known(name) ? name : "this node",
                     until_ms > now_ms ? arena_printf(f->a, "expires in %s",
                                                      text_duration(f->a, until_ms - now_ms))
                                       : "has expired"),
        "renew its files, then `holdfast node rekey NAME`; if it is down, restart its holdfastd");
}

/* The answering node is not among `nodes` while it has no state. */
static void find_expiry(const struct finder *f, const struct value *status)
{
    const struct value *nodes = value_get_array(status, "nodes");
    const char *self = text_field(f->a, status, "node");

    find_expiry_of(f, self, status);
    for (uint32_t i = 0; nodes != NULL && i < nodes->len; i++) {
        const char *name = text_field(f->a, &nodes->items[i], "name");

        if (strcmp(name, self) != 0)
            find_expiry_of(f, name, &nodes->items[i]);
    }
}

static void find_open(const struct finder *f, const struct value *status)
{
    const char *address = text_field(f->a, status, "open_at");

    if (text_is_known(address))
        add(f, STYLE_BUSY,
            arena_printf(f->a, "the cluster is open: whoever reaches %s may run commands as root",
                         address),
            "`holdfast cluster secure --check`");
}

/* Returns whether `list`, which may be NULL, has an object with the `id` of `node`. */
static bool lists_node(const struct value *list, const struct value *node)
{
    for (uint32_t i = 0; list != NULL && i < list->len; i++)
        if (value_number(&list->items[i], "id") == value_number(node, "id"))
            return true;
    return false;
}

/* Warn of the nodes that refuse the answering node. If there is a quorum, the refusing nodes are at
 * fault, and find_node() reports them. In that case, warn here only of nodes that have never been
 * up. */
static void find_refusals(const struct finder *f, const struct value *status)
{
    const struct value *refusals = value_get_array(status, "refused_by");

    for (uint32_t i = 0; refusals != NULL && i < refusals->len; i++) {
        const struct value *r = &refusals->items[i];

        if (status_quorum_is_lost(status) || !lists_node(value_get_array(status, "nodes"), r))
            add(f, STYLE_BAD,
                arena_printf(f->a, "node %s refuses this node, saying \"%s\"",
                             text_field(f->a, r, "node"), text_field(f->a, r, "text")),
                refused_node_remedy);
    }
}

/* List the voters that do not answer: "n2 (10.0.0.2:7400), n3 (10.0.0.3:7400)". A voter in
 * `refusals` counts as answering. Returns NULL if the voters are not known. */
static const char *find_missing(const struct finder *f, const struct value *survey,
                                const struct value *refusals)
{
    const struct value *members = value_get_array(survey, "members");
    const char *list = "";

    for (uint32_t i = 0; members != NULL && i < members->len; i++) {
        const struct value *m = &members->items[i];
        const char *name = text_field(f->a, m, "name"), *address = text_field(f->a, m, "address");
        if (!value_is_true(m, "dropped") || value_is_true(m, "reached") ||
            !value_is_str(value_get(m, "role"), "voter") || lists_node(refusals, m))
            continue;
        if (strcmp(name, "-") == 0)
            name = arena_printf(f->a, "node %s", text_field(f->a, m, "id"));
        list = arena_printf(f->a, "%s%s%s", list, list[0] == '\0' ? "" : ", ", name);
        if (strcmp(address, "-") != 0)
            list = arena_printf(f->a, "%s (%s)", list, address);
    }
    return members == NULL ? NULL : list;
}

/* Get the remedy for the `missing` voters. `missing` is NULL if their names are not known. The
 * advice to give up their data comes last: they may be about to start. */
static const char *remedy_for_missing(const struct finder *f, const char *missing)
{
    return arena_printf(
        f->a,
        "start holdfastd on %s; if it runs there, mend the network between the nodes; "
        "only if too many are gone for good, see `holdfast cluster recover --help`",
        missing == NULL ? "the others"
                        : arena_printf(f->a, "%s, which %s not answer", missing,
                                       strchr(missing, ',') != NULL ? "do" : "does"));
}

/* Explain the missing quorum. */
static void find_quorum(const struct finder *f, const struct value *status,
                        const struct value *survey)
{
    const struct value *copy = value_get_map(status, "copy");
    const struct value *refusals = value_get_array(status, "refused_by");
    const char *missing = find_missing(f, survey, refusals);
    bool none_missing = missing != NULL && missing[0] == '\0';
    bool refused = refusals != NULL && refusals->len > 0;
    const char *text = "no quorum: nothing can be changed until a majority is up";

    if (copy_is_unread(copy))
        text = value_is_true(copy, "has_data")
                   ? "no quorum yet: the cluster's data is here, and nothing is lost; this node "
                     "goes on when enough of the others are up"
                   : "no quorum yet: this node has no data so far, and waits for the others";
    if (none_missing && !refused) {
        add(f, STYLE_BAD, text, "enough of them answer, and will elect a leader in a moment");
        return;
    }
    add(f, STYLE_BAD, text,
        refused && (missing == NULL || none_missing) ? NULL : remedy_for_missing(f, missing));
    if (copy_is_old(copy) && !copy_is_unread(copy))
        add(f, STYLE_BAD,
            arena_printf(f->a, "what follows is what node %s knew %s; the others may have gone on",
                         text_field(f->a, copy, "node"), copy_age(f->a, copy)),
            NULL);
    if (copy_is_old(copy) && (!copy_is_unread(copy) || copy_runs_services(copy)))
        add(f, STYLE_BAD, copy_services(f->a, copy), NULL);
}

static void find_standstill(const struct finder *f, const struct value *status)
{
    enum { READ_ONLY_BYTES_MAX = 300, COPIES_BYTES_MAX = 600 };
    const char *read_only, *copies;

    if (value_get_str(status, "read_only", READ_ONLY_BYTES_MAX, &read_only))
        add(f, STYLE_BAD,
            arena_printf(f->a, "nothing can be changed: %s",
                         text_clean(f->a, read_only, strlen(read_only))),
            NULL);
    if (value_get_str(status, "copies_differ", COPIES_BYTES_MAX, &copies))
        add(f, STYLE_BAD, text_clean(f->a, copies, strlen(copies)), NULL);
}

void warnings_find(struct warnings *w, struct arena *a, const struct value *status,
                   const struct value *survey)
{
    const struct finder f = {.a = a, .found = w};
    const struct value *nodes = value_get_array(status, "nodes");
    const struct value *groups = value_get_array(status, "groups");

    *w = (struct warnings){0};
    find_level(&f, status);
    find_open(&f, status);
    find_expiry(&f, status);
    find_refusals(&f, status);
    if (status_quorum_is_lost(status))
        find_quorum(&f, status, survey);
    find_standstill(&f, status);
    for (uint32_t i = 0; nodes != NULL && i < nodes->len; i++)
        find_node(&f, &nodes->items[i]);
    if (!status_quorum_is_lost(status))
        find_votes(&f, status, nodes);
    for (uint32_t i = 0; groups != NULL && i < groups->len; i++)
        find_group(&f, &groups->items[i]);
    find_exposed(&f, nodes);
    find_maintenance(&f, value_get_array(status, "maintenance"));
}

void warnings_release(struct warnings *w)
{
    free(w->items);
}

void warnings_print(const struct warnings *w, const struct cli *cli, struct arena *a)
{
    for (unsigned i = 0; i < w->count; i++) {
        const struct warning *one = &w->items[i];
        const char *line = arena_printf(a, "! %s%s%s", one->text, one->remedy == NULL ? "" : ": ",
                                        one->remedy == NULL ? "" : one->remedy);
        fprintf(cli->io->out, "%s\n", style_text(cli, a, one->style, line));
    }
}

json_t *warnings_json(const struct warnings *w)
{
    json_t *list = json_array();

    for (unsigned i = 0; i < w->count; i++) {
        const struct warning *one = &w->items[i];
        json_t *j = json_object();
        json_object_set_new(j, "text", json_from_text(one->text));
        json_object_set_new(j, "remedy",
                            one->remedy == NULL ? json_null() : json_from_text(one->remedy));
        json_object_set_new(j, "urgent", json_boolean(one->style == STYLE_BAD));
        json_array_append_new(list, j);
    }
    return list;
}
