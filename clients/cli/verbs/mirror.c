/* `holdfast mirror create`: checks the nodes, stops the group, and applies the definition of
 * clients/definition/mirror.h. The mirror's first promotion then copies the data.
 *
 * The group is stopped before it gets its mounts, because those end the pin that keeps it with its
 * data. The command stores nothing else, so a repetition finds in the cluster what is left to do.
 */
#include "clients/definition/mirror.h"

#include <sys/param.h>

#include "base/clock.h"
#include "base/copy_report.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/password.h"
#include "base/text.h"
#include "clients/cli/call/call.h"
#include "clients/cli/call/confirm.h"
#include "clients/cli/output/output.h"
#include "clients/cli/routines/routine.h"
#include "clients/cli/verbs/define.h"

constexpr uint64_t PROGRESS_MS = 500;
constexpr int BAR_WIDTH = 25;

/* The results of the checks on both nodes. */
struct survey {
    const char *disks[2]; /* The disks' paths that are the same after a boot. */
    bool has_files[2];
    const char *obstacles, *warnings, *writer; /* Each is null if no node has found any. */
};

struct creation {
    struct connection c; /* This member is first, so that remote.data is the creation. */
    struct cli *cli;
    struct arena *a;
    struct mirror_request q;
    struct value cluster;  /* The exported definition of the whole cluster. */
    uint64_t export_index; /* The export's log index; 0 once the cluster was changed. */
    struct mirror_definition definition;
    bool exists;     /* An earlier run has created the Mirror. */
    bool group_runs; /* Resources of the group may be running. */
    bool has_files;  /* The seed's node had files at the first check. */

    typeof(((struct remote *)nullptr)->call) plain_call;
    uint64_t next_progress_ms;
    const char *shown, *warned; /* The last line of progress, and the last warning. */
};

static int refuse(const struct creation *m, const char *cause)
{
    cli_report(m->cli, make_object_label(m->a, "group", m->q.group), ERROR_INVALID_PARAMETER, cause,
               "");
    return CLI_FAILED;
}

/* Get the index of the node's disk in the request; -1 if it has none. */
static int find_side(const struct creation *m, const char *node)
{
    return name_equal(node, m->q.disks[0].node) ? 0 : name_equal(node, m->q.disks[1].node) ? 1 : -1;
}

/* -------------------------------------------------------------------- checks */

/* Check that both nodes can run groups, and spell their names as the cluster does. */
static int check_nodes(struct creation *m)
{
    const struct value *nodes;
    int status = cli_read(m->cli, "node.list", nullptr, nullptr, &nodes);

    if (status != CLI_DONE)
        return status;
    for (struct mirror_disk *d = m->q.disks; d < m->q.disks + 2; d++) {
        const struct value *node = tree_find_named(nodes, d->node);

        if (node == nullptr || value_is_true(node, "witness") ||
            !value_is_str(value_get(node, "state"), "Up"))
            return refuse(m, arena_printf(m->a,
                                          "%s is no node that is up and can run groups: see "
                                          "`holdfast node list`",
                                          d->node));
        d->node = value_text(node, "name");
    }
    return CLI_DONE;
}

static void append_clause(struct arena *a, const char **text, const char *clause)
{
    *text = *text == nullptr ? clause : arena_printf(a, "%s; %s", *text, clause);
}

static void read_finding(const struct creation *m, const struct value *finding, struct survey *s)
{
    const char *node = value_text(finding, "node"), *text = value_text(finding, "text");
    const char *line = arena_printf(m->a, "on %s, %s", node, text);
    int side = find_side(m, node);

    if (side < 0)
        return;
    if (value_is_str(value_get(finding, "kind"), "obstacle"))
        append_clause(m->a, &s->obstacles, line);
    else if (!value_is_str(value_get(finding, "kind"), "found"))
        append_clause(m->a, &s->warnings, line);
    else if (text_starts_with(text, MIRROR_FOUND_DISK))
        s->disks[side] = text + strlen(MIRROR_FOUND_DISK);
    else if (text_starts_with(text, MIRROR_FOUND_FILES))
        s->has_files[side] = true;
    else if (text_starts_with(text, MIRROR_FOUND_WRITER))
        s->writer = line;
}

/* Have both nodes rehearse the mirror's first start. The rehearsal gets a name of its own, because
 * the nodes would skip it for a mirror that runs. */
static int survey_nodes(struct creation *m, struct survey *ret)
{
    struct value nodes = TREE_ARRAY;
    const struct value *answer;

    for (const struct mirror_disk *d = m->q.disks; d < m->q.disks + 2; d++)
        tree_append(m->a, &nodes, tree_text(d->node));
    struct remote_call call = {
        .method = "resource.rehearse_take_over",
        .params =
            *TREE_OF(TREE_PAIR("name", tree_text(arena_printf(m->a, "%s (new)", m->q.name))),
                     TREE_PAIR("type", tree_text("mirror")), TREE_PAIR("nodes", nodes),
                     TREE_PAIR("properties", mirror_make_properties(m->a, &m->q, &m->cluster)))};

    *ret = (struct survey){};
    if (!m->c.remote.call(&m->c.remote, &call, m->a, &answer))
        return m->c.status;
    VALUE_EACH (finding, value_get(answer, "findings"))
        read_finding(m, finding, ret);
    if (ret->disks[0] != nullptr && ret->disks[1] != nullptr)
        return CLI_DONE;
    return refuse(m, ret->obstacles != nullptr  ? ret->obstacles
                     : ret->warnings != nullptr ? ret->warnings
                                                : "a node has not checked its disk. Try again");
}

/* A StatePath on a node's own disk pins no group, but no other node could start the guest. It is
 * among the resource's data places only if it is on shared storage. */
static int check_state_path(const struct creation *m, const struct value *resource)
{
    const char *path = value_text(value_get(resource, "properties"), "StatePath");

    VALUE_EACH (place, value_get(resource, "data_places"))
        if (value_is_str(value_get(place, "path"), path))
            return CLI_DONE;
    if (path[0] == '\0' || mirror_request_covers(&m->q, path))
        return CLI_DONE;
    return refuse(m, arena_printf(m->a,
                                  "%s could not start on the other node without its StatePath, %s. "
                                  "Name that directory too",
                                  value_text(resource, "name"), path));
}

/* Set *ret to the node that has the group's data: the one that pins it, or else its owner. That is
 * null for a group without resources. */
static int find_data_node(struct creation *m, const char **ret)
{
    const struct value groups = tree_find(&m->cluster, "group");
    const struct value *group, *resource;

    *ret = nullptr;
    if (tree_find(&groups, m->q.group).type == VALUE_NIL)
        return CLI_DONE;
    int status = cli_read(m->cli, "group.get", m->q.group, nullptr, &group);

    if (status != CLI_DONE || value_array_or_empty(group, "resources")->len == 0)
        return status;
    *ret = value_text(group, "owner");
    m->group_runs = !value_is_str(value_get(group, "state"), "Offline");
    VALUE_EACH (item, value_get(group, "resources")) {
        const char *name = value_text(item, "name");

        status = cli_read(m->cli, "resource.get", name, nullptr, &resource);
        if (status == CLI_DONE)
            status = check_state_path(m, resource);
        if (status != CLI_DONE)
            return status;
        VALUE_EACH (place, value_get(resource, "data_places")) {
            const char *path = value_text(place, "path");

            if (value_text(place, "node")[0] == '\0')
                continue;
            *ret = value_text(place, "node");
            if (!mirror_request_covers(&m->q, path))
                return refuse(
                    m, arena_printf(
                           m->a,
                           "%s also has data in %s, which would keep the group on %s. Name that "
                           "directory too, or accept its loss with "
                           "`holdfast resource set %s MayDiffer+=%s`",
                           name, path, *ret, shell_operand(name).text, shell_path(path).text));
        }
    }
    return CLI_DONE;
}

/* Choose the node whose files are copied: the group's, or else the one of --node, or else the only
 * one that has files. */
static int choose_seed(struct creation *m, struct survey *s)
{
    const char *named = m->cli->options[OPTION_NODE], *node;
    int status = find_data_node(m, &node);

    if (status != CLI_DONE)
        return status;
    if (node != nullptr && named != nullptr && !name_equal(node, named))
        return refuse(m, arena_printf(m->a, "the group's data is on %s: leave --node out", node));
    node = node != nullptr ? node : named;
    int side = node != nullptr ? find_side(m, node) : 0;

    if (side < 0)
        return refuse(
            m, arena_printf(m->a, "the data is on %s, so one of the disks must be there", node));
    m->q.seed_node = m->q.disks[side].node;
    status = survey_nodes(m, s);
    if (status != CLI_DONE)
        return status;
    if (node == nullptr && s->has_files[0] && s->has_files[1])
        return refuse(m, "both nodes have files in these directories: choose one with --node");
    if (s->has_files[side] || !s->has_files[!side] || named != nullptr)
        return CLI_DONE;
    if (node != nullptr)
        return refuse(
            m,
            arena_printf(
                m->a,
                "the group is on %s, but only %s has files in these directories. Move it there, or "
                "begin without them by adding --node %s",
                node, m->q.disks[!side].node, node));
    m->q.seed_node = m->q.disks[1].node;
    return survey_nodes(m, s);
}

/* Check the disks and directories, and make the definition. The findings do not count for a mirror
 * that exists, because its driver checks its disks. */
static int check_storage(struct creation *m)
{
    const struct value existing = mirror_find_existing(&m->q, &m->cluster);
    struct survey s;

    m->exists = existing.type != VALUE_NIL;
    m->q.seed_node = value_text(&existing, "SeedNode");
    int status = m->exists ? survey_nodes(m, &s) : choose_seed(m, &s);

    if (status != CLI_DONE)
        return status;
    m->q.disks[0].path = s.disks[0];
    m->q.disks[1].path = s.disks[1];
    const char *fault = mirror_make_definition(m->a, &m->q, &m->cluster, &m->definition);
    const char *writer = m->group_runs ? nullptr : s.writer;

    /* A dry run may precede the stop of a service that the cluster does not manage yet. */
    if (writer != nullptr && cli_has(m->cli, OPTION_DRY_RUN))
        append_clause(m->a, &s.warnings,
                      arena_printf(m->a, "%s, and must be stopped before the copy", writer));
    else if (s.obstacles == nullptr)
        s.obstacles = writer;
    if (fault == nullptr && !m->exists)
        fault = s.obstacles;
    if (fault != nullptr)
        return refuse(m, fault);
    if (s.warnings != nullptr && !m->exists && !cli_has(m->cli, OPTION_JSON))
        fprintf(m->cli->io->err, "! %s\n",
                sanitize_for_terminal(m->a, s.warnings, strlen(s.warnings)));
    m->has_files = s.has_files[find_side(m, m->q.seed_node) == 1];
    return CLI_DONE;
}

/* Check again once the group has stopped: it may have moved, and now no process may be writing. */
static int check_stopped_group(struct creation *m)
{
    const char *node;
    struct survey s;
    int status = find_data_node(m, &node);

    if (status == CLI_DONE)
        status = survey_nodes(m, &s);
    if (status != CLI_DONE)
        return status;
    if (node != nullptr && !name_equal(node, m->q.seed_node))
        return refuse(m, arena_printf(m->a, "the group has moved to %s meanwhile", node));
    if (m->has_files && !s.has_files[find_side(m, m->q.seed_node) == 1])
        return refuse(m, "the directories are empty while the group is stopped: name those that "
                         "are on the node's own disk");
    if (s.obstacles != nullptr || s.writer != nullptr)
        return refuse(m, s.obstacles != nullptr ? s.obstacles : s.writer);
    return CLI_DONE;
}

/* ---------------------------------------------------------------- attributes */

static const char *find_attribute(const struct creation *m, const struct value *list,
                                  const char *prefix, const char *node)
{
    VALUE_EACH (attribute, value_get(list, "attributes"))
        if (name_equal(value_text(attribute, "node"), node) &&
            text_starts_with(value_text(attribute, "name"), prefix) &&
            name_equal(value_text(attribute, "name") + strlen(prefix), m->q.name))
            return value_text(attribute, "value");
    return nullptr;
}

/* A mirror is filled only once. Its copies would hide the newer files of a group that has run
 * without them. */
static int check_not_filled(struct creation *m)
{
    const struct value *list;
    int status = cli_read(m->cli, "attribute.list", nullptr, nullptr, &list);
    const char *record = status == CLI_DONE ? find_attribute(m, list, RECORD_PREFIX, "") : nullptr;

    if (record == nullptr || strstr(record, "seeding=1") != nullptr)
        return status;
    return refuse(
        m,
        arena_printf(
            m->a,
            "the mirror %s has data already, but the group does not mount it, and may have newer "
            "files. To begin again, delete that set, and give blank disks",
            m->q.name));
}

/* The attributes of a deleted mirror would make the new one wait for the old disks. */
static int delete_old_attributes(struct creation *m)
{
    static const char *const prefixes[] = {RECORD_PREFIX, PASSWORD_NAME_PREFIX, OUTDATED_PREFIX,
                                           CONSENT_PREFIX, DISCARD_PREFIX};
    const struct value *list, *answer;
    int status = cli_read(m->cli, "attribute.list", nullptr, nullptr, &list);

    VALUE_EACH (attribute, status == CLI_DONE ? value_get(list, "attributes") : nullptr) {
        for (size_t i = 0; status == CLI_DONE && i < sizeof prefixes / sizeof prefixes[0]; i++) {
            const char *name = value_text(attribute, "name");
            struct call call;

            if (!name_equal(name, arena_printf(m->a, "%s%s", prefixes[i], m->q.name)))
                continue;
            call_init(&call, "attribute.delete", true);
            call_str(&call, "name", name);
            call_str(&call, "node", value_text_or(attribute, "node", SIZE_MAX, nullptr));
            status = cli_call(m->cli, &call, nullptr, m->a, &answer);
        }
    }
    return status;
}

/* ------------------------------------------------------------------ progress */

static const char *format_progress(struct arena *a, const struct value *copy, bool has_bar)
{
    const struct value *report = value_get(copy, "replication");
    int percent = (int)MIN(value_number(report, "progress"), 100);

    if (!field_equals(report, "state", "copying"))
        return field_equals(copy, "role", "promoted") ? "starting the group"
                                                      : "preparing the disks";
    if (!has_bar)
        return arena_printf(a, "copying the data: %d %%", percent / 10 * 10);
    return arena_printf(a, "copying the data [%-*.*s] %d %%", BAR_WIDTH, percent * BAR_WIDTH / 100,
                        "#########################", percent);
}

static void clear_progress(const struct creation *m)
{
    if (m->cli->io->err_is_terminal && m->shown[0] != '\0')
        fputs("\r\033[K", m->cli->io->err);
}

/* Show the progress, and any new warning of the mirror, such as one about a blocked port. */
static void show_progress(struct creation *m)
{
    const struct cli_io *io = m->cli->io;
    const struct value *copy = cli_read_quietly(
        m->cli, "resource.get", arena_printf(m->a, "%s@%s", m->q.name, m->q.seed_node));
    const char *line = format_progress(m->a, copy, io->err_is_terminal);
    const char *warning = format_resource_notice(m->a, copy);

    clear_progress(m);
    if (warning[0] != '\0' && strcmp(warning, m->warned) != 0)
        fprintf(io->err, "! %s\n", warning);
    if (io->err_is_terminal || strcmp(line, m->shown) != 0)
        fprintf(io->err, io->err_is_terminal ? "%s\r" : "%s\n", line);
    fflush(io->err);
    m->shown = line;
    m->warned = warning;
}

/* Make a call of the plan, and first update the progress. The plan polls while it waits. */
static bool call_with_progress(struct remote *r, struct remote_call *call, struct arena *a,
                               const struct value **ret)
{
    struct creation *m = r->data;

    if (clock_boot_ms() >= m->next_progress_ms) {
        show_progress(m);
        m->next_progress_ms = clock_boot_ms() + PROGRESS_MS;
    }
    return m->plain_call(r, call, a, ret);
}

/* ----------------------------------------------------------------- the whole */

static int make_plan(struct creation *m, struct value definition, struct planned *ret)
{
    *ret = (struct planned){.path = m->q.name,
                            .toml.root = definition,
                            .approved_index = m->export_index,
                            .is_for_apply = true};
    return plan_compute_and_simulate(&m->c.remote, ret, false) ? CLI_DONE : m->c.status;
}

static int apply(struct creation *m, struct value definition, bool shows_progress,
                 struct planned *p)
{
    struct remote *r = &m->c.remote;
    int status = make_plan(m, definition, p);

    r->deadline_ms = m->cli->deadline_ms;
    if (status != CLI_DONE || !plan_apply_steps(r, p))
        return m->c.status;
    m->plain_call = r->call;
    m->next_progress_ms = clock_boot_ms() + PROGRESS_MS;
    if (shows_progress && !cli_has(m->cli, OPTION_JSON))
        r->call = call_with_progress;
    status = plan_await_desired_states(r, p) ? CLI_DONE : m->c.status;
    r->call = m->plain_call;
    clear_progress(m);
    return status;
}

/* Start a group that has failed, because a plan would not. */
static int start_if_failed(struct creation *m, const char *name)
{
    const struct value *group = cli_read_quietly(m->cli, "group.get", name);
    struct call call;

    if (!value_is_str(value_get(group, "state"), "Failed"))
        return CLI_DONE;
    call_init(&call, "group.online", true);
    call_str(&call, "name", name);
    return cli_call(m->cli, &call, make_object_label(m->a, "group", name), m->a, &group);
}

static int print_definition(const struct creation *m)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    if (cli_has(m->cli, OPTION_JSON))
        return json_print_value(m->cli, &m->definition.online);
    toml_write(&m->definition.online, &text);
    fwrite(text.data, 1, text.len, m->cli->io->out);
    return CLI_DONE;
}

static int confirm(struct creation *m)
{
    const struct mirror_request *q = &m->q;

    for (uint32_t i = 0; i < q->directories.len; i++)
        progress_print(m->cli, "copy %s from %s", q->directories.pairs[i].value.str, q->seed_node);
    for (const struct mirror_disk *d = q->disks; d < q->disks + 2; d++)
        progress_print(m->cli, "use the disk %s of %s", d->path, d->node);
    return cli_confirm(m->cli, m->definition.stopped.type == VALUE_NIL
                                   ? "Create the group with this mirror?"
                                   : "The group is offline while its data is copied. Go on?");
}

/* Ask for confirmation, stop the group, and delete what an earlier mirror has left. */
static int prepare(struct creation *m)
{
    struct planned p;
    int status = confirm(m);

    if (status == CLI_DONE && m->definition.stopped.type != VALUE_NIL) {
        m->cli->more_advice = arena_printf(
            m->a,
            "The group may be offline: repeat the command, or go on without a mirror by "
            "`holdfast group online %s`",
            shell_operand(m->q.group).text);
        progress_print(m->cli, "stopping the group");
        status = apply(m, m->definition.stopped, false, &p);
        if (status == CLI_DONE && m->definition.adds_storage)
            status = check_stopped_group(m);
    }
    return status == CLI_DONE && !m->exists ? delete_old_attributes(m) : status;
}

int run_mirror_create(struct cli *cli)
{
    struct creation m = {.cli = cli, .a = &cli->arena, .shown = "", .warned = ""};
    const char *fault = mirror_parse_request(m.a, cli->operand, cli->rest, cli->rest_count, &m.q);
    struct planned p;

    if (fault != nullptr)
        return cli_usage(cli, "%s", fault);
    m.q.binds = !cli_has(cli, OPTION_NO_BIND);
    remote_connection_init(&m.c, cli);
    int status = check_nodes(&m);

    if (status == CLI_DONE &&
        !remote_export_definition(&m.c.remote, nullptr, 0, &m.cluster, &m.export_index))
        status = m.c.status;
    if (status == CLI_DONE)
        status = check_storage(&m);
    if (status == CLI_DONE && m.exists && m.definition.adds_storage)
        status = check_not_filled(&m);
    if (status == CLI_DONE && m.definition.changes_group)
        status = make_plan(&m, m.definition.trial, &p);
    if (status != CLI_DONE || cli_has(cli, OPTION_DRY_RUN))
        return status != CLI_DONE ? status : print_definition(&m);
    if (m.definition.changes_group)
        status = prepare(&m);
    if (status != CLI_DONE)
        return status;
    m.export_index = 0;
    cli->more_advice = "Repeat the command to go on. The old files are unchanged";
    status = start_if_failed(&m, m.q.name);
    if (status == CLI_DONE)
        status = start_if_failed(&m, m.q.group);
    if (status == CLI_DONE)
        status = apply(&m, m.definition.online, true, &p);
    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return print_definition(&m);
    progress_print(cli, "group %s: Online, with its data on the mirror %s", m.q.group, m.q.name);
    return CLI_DONE;
}
