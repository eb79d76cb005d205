#include "node/calls/proposal/view.h"

#include <inttypes.h>

#include "node/calls/proposal/definition_text.h"

enum { PORTS_SHOWN_MAX = 8 };

static const char *describe_ports(const struct group_proposal *p)
{
    const char *list = "";
    unsigned count = 0;

    VALUE_EACH (port, value_get(p->found, "ports")) {
        const char *item = arena_printf(p->a, ", %" PRIu64 "/%s", value_number(port, "port"),
                                        value_text(port, "protocol"));

        if (strstr(list, item) == NULL && ++count <= PORTS_SHOWN_MAX)
            list = arena_printf(p->a, "%s%s", list, item);
    }
    if (count == 0)
        return "It listens on no port.";
    return arena_printf(p->a, "It listens on %s%s.", list + strlen(", "),
                        count > PORTS_SHOWN_MAX ? " and further ports" : "");
}

static void write_parts(const struct group_proposal *p, struct sink *s)
{
    for (const struct service_part *part = p->parts + 1; part < p->parts + p->part_count; part++) {
        const char *tie = value_text(part->found, "tie");

        if (tie[0] != '\0')
            sink_str(s, arena_printf(p->a,
                                     "The unit %s belongs to it: %s. `--without %s` leaves "
                                     "it out.",
                                     part->name, tie, part->name));
    }
    if (p->existing != nullptr)
        sink_str(s,
                 arena_printf(p->a, "It joins the group %s, and can use its storage and address.",
                              p->group));
}

static void write_checks(const struct group_proposal *p, struct sink *s)
{
    for (const struct service_part *part = p->parts; part < p->parts + p->part_count; part++)
        if (value_get_map(part->found, "check") != NULL)
            sink_str(s, arena_printf(p->a, "%s passes a health check that %s.",
                                     p->part_count > 1 ? part->name : "It",
                                     value_text(value_get(part->found, "check"), "asks")));
}

static void write_findings(const struct group_proposal *p, struct sink *s)
{
    bool is_running = value_is_true(p->found, "running");

    sink_kv_array_begin(s, "findings");
    sink_str(s, arena_printf(p->a, "The %s %s %s on %s.",
                             p->is_guest       ? "guest"
                             : p->is_container ? "container"
                                               : "unit",
                             p->service, is_running ? "runs" : "is stopped", p->node));
    write_parts(p, s);
    if (is_running && !p->is_guest)
        sink_str(s, describe_ports(p));
    write_checks(p, s);
    VALUE_EACH (data, value_get(p->found, "data"))
        sink_str(s, arena_printf(p->a, "%s counts as %s: %s.", value_text(data, "path"),
                                 value_is_true(data, "shared") ? "data on shared storage" : "data",
                                 value_text(data, "reason")));
    if (value_array_or_empty(p->found, "data")->len == 0)
        sink_str(s, "No data was found.");
    if (!p->is_container && !p->is_guest)
        sink_str(s, "Data that the service did not write while it was watched can be missing here. "
                    "If so, name all its directories with --directories.");
    sink_end(s);
}

static void write_remarks(const struct group_proposal *p, struct sink *s)
{
    sink_kv_array_begin(s, "notes");
    for (unsigned i = 0; i < p->note_count; i++)
        sink_str(s, p->notes[i]);
    VALUE_EACH (note, value_get(p->found, "notes"))
        sink_value(s, note);
    sink_end(s);
    sink_str(s, "gaps");
    sink_value(s, value_array_or_empty(p->found, "gaps"));
}

/* A choice in upper case stands for what the user must fill in. */
static void write_choice(struct sink *s, const char *answer, const char *text)
{
    sink_map(s, 2);
    sink_kv_str(s, "answer", answer);
    sink_kv_str(s, "text", text);
}

static void begin_question(struct sink *s, const char *name, const char *text)
{
    sink_map(s, 3);
    sink_kv_str(s, "name", name);
    sink_kv_str(s, "text", text);
    sink_kv_array_begin(s, "choices");
}

/* Append the paths of `items`, or of their fields `path`, as --directories takes them. */
static const char *append_paths(const char *list, const struct value *items, struct arena *a)
{
    VALUE_EACH (item, items)
        list = arena_printf(a, "%s%s%s", list, list[0] != '\0' ? "," : "",
                            item->type == VALUE_STR ? item->str : value_text(item, "path"));
    return list;
}

static void write_questions(const struct group_proposal *p, struct sink *s)
{
    sink_kv_array_begin(s, "questions");
    if (p->asks_for_homes) {
        const char *data = append_paths("", value_get(p->found, "data"), p->a);

        begin_question(s, "directories",
                       "The service lets users log in, and homes have files. Which directories "
                       "hold its data?");
        write_choice(s, append_paths(data, value_get(p->found, "homes"), p->a),
                     "The homes move with the service");
        write_choice(s, data[0] != '\0' ? data : "none",
                     "The homes stay, and clients do not find their files after a move");
        sink_end(s);
    }
    if (p->home == DATA_UNDECIDED) {
        begin_question(s, "data", "Where is the data to live?");
        write_choice(
            s, "mirror:DISKS",
            "On a blank disk in each of two nodes, such as mirror:n1:/dev/sdb,n2:/dev/sdb");
        write_choice(s, "DEVICE", "On a disk that all nodes can reach");
        write_choice(s, "HOST:/PATH", "On an NFS export");
        write_choice(s, "DIRECTORY", "In a directory of a file system that all nodes mount");
        if (!p->is_guest) {
            write_choice(s, "each", "Each node keeps its own, and none follows a move");
            write_choice(s, "replicated",
                         "The service runs on all nodes, and replicates it itself");
            write_choice(s, "none", "There is no data to keep");
        }
        sink_end(s);
    }
    if (proposal_asks_for_address(p)) {
        begin_question(s, "address", "At which floating IP will clients reach the service?");
        write_choice(s, "ADDRESS", "An unused address in a subnet of the nodes");
        write_choice(s, "none", "The service needs none");
        sink_end(s);
    }
    sink_end(s);
}

static void write_step(const struct group_proposal *p, const struct step *step, struct sink *s)
{
    sink_map(s, 4);
    sink_kv_str(s, "phase", step->phase);
    sink_kv_str(s, "text", step->text);
    sink_kv_array_begin(s, "nodes");
    for (const struct node *n = NULL; (n = cluster_next_node(p->cluster, n)) != NULL;) {
        bool is_here = strcmp(n->name, p->node) == 0;

        if (!n->witness && (step->place == STEP_ON_ALL || is_here == (step->place == STEP_HERE)))
            sink_str(s, n->name);
    }
    sink_end(s);
    sink_kv_array(s, "commands", step->command_count);
    for (unsigned i = 0; i < step->command_count; i++)
        sink_str(s, step->commands[i]);
}

void proposal_write(const struct group_proposal *p, struct sink *s)
{
    bool is_complete =
        !p->asks_for_homes && p->home != DATA_UNDECIDED && !proposal_asks_for_address(p);
    const struct steps *steps = is_complete ? proposal_list_steps(p) : NULL;

    sink_kv_str(s, "node", p->node);
    sink_kv_str(s, "type", p->type);
    sink_kv_str(s, "service", p->service);
    sink_kv_str(s, "group", p->group);
    sink_kv_str(s, "file", p->file);
    sink_kv_bool(s, "group_exists", proposal_extends_group(p));
    sink_kv_array(s, "services", p->part_count);
    for (unsigned i = 0; i < p->part_count; i++)
        sink_str(s, p->parts[i].name);
    sink_kv_bool(s, "is_watched", value_is_true(p->found, "is_watched"));
    write_findings(p, s);
    write_remarks(p, s);
    write_questions(p, s);
    sink_kv_array_begin(s, "directories");
    VALUE_EACH (data, value_get(p->found, "data"))
        sink_str(s, value_text(data, "path"));
    sink_end(s);
    sink_kv_str(s, "definition", is_complete ? proposal_format_definition(p, steps) : NULL);
    sink_kv_array(s, "steps", is_complete ? steps->count : 0);
    for (unsigned i = 0; is_complete && i < steps->count; i++)
        write_step(p, &steps->items[i], s);
}
