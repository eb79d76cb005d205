/* Metadata of properties, for help, completion, input and output. The metadata is built into the
 * command, from the same tables that the state machine and the resource types use. A newer node may
 * have more properties, which are then shown and taken as they are. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_PROPERTIES_H
#define HOLDFAST_CLIENTS_CLI_CALL_PROPERTIES_H

#include "clients/cli/call/call.h"
#include "clients/definition/property.h"

/* Returns whether `name` is a number or a list in some resource type. The value of such a property
 * can be parsed only if the type is known. */
bool property_parsing_needs_type(const char *name);
/* Get a hint that says which other objects have the property `name`, which `noun` lacks:
 * "; Priority is a property of groups (`holdfast group set GROUP`)". `verb` is "set" or "get".
 * Returns "" if no other object has it. */
const char *format_misplaced_property_hint(struct arena *a, const char *noun, const char *verb,
                                           const char *name);
/* Get the keywords that the option --set accepts for resources of `type`; NULL: unknown type. */
const struct measure *get_set_option_named_values(const char *type);

/* Get the values allowed after PROP=, for help: "none|restart|failover", "never|TIME", "TEXT". */
const char *property_syntax_text(struct arena *a, const struct property_info *info);
/* Get the property's default value as text; "-" if there is none. */
const char *property_default_text(struct arena *a, const struct property_info *info);

/* ------------------------------------------------------- of one object */

struct property_shown {
    const struct value_pair *pair;
    bool missing;       /* The node's answer lacks the property: `pair` has the default. */
    const char *value;  /* "180000 ms (3 min)" */
    const char *origin; /* "set", "default", "needed", "pending"; "": none of these. */
    const char *description;
};

/* A top-level field of an API reply such as group.get, shown like a property. A list of fields ends
 * with a NULL name. */
struct property_field {
    const char *name, *description;
};

/* List all properties of `object`, an answer to NOUN.get, in cli->arena. Returns their number. */
unsigned properties_collect(struct cli *cli, const char *noun, const struct value *object,
                            const struct property_field *fields, struct property_shown **ret);
void properties_print(const struct cli *cli, struct arena *a, const char *indent,
                      const struct property_shown *list, unsigned count);

/* Print the properties that were changed since the resource was started. Show their old values,
 * which the resource still uses. If there are none, print nothing and return false. */
bool properties_print_pending(struct cli *cli, struct arena *a, const char *indent,
                              const struct value *resource);

/* -------------------------------------------------------- the command line */

/* Get the kind of object, such as "group", whose properties the command reads or sets. */
const char *properties_object_kind(const struct cli *cli);
/* Get the type of the resource that the command line is about; NULL if it is about no resource, or
 * the type is unknown. For an agent or a unit, the result is the generic type, such as ocf. */
const struct type *get_command_resource_type(struct cli *cli);

/* Get the type of `resource`, an answer to resource.get; NULL if it is unknown. For an agent or a
 * unit, the node is asked for its metadata; without any, the result is the generic type. */
const struct type *type_of_resource(struct cli *cli, const struct value *resource);

#endif
