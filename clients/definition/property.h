/* Describes properties to clients. The data comes from the tables of the state machine and the
 * resource types, and for agent-based types from a node. No I/O; any thread. */
#ifndef HOLDFAST_CLIENTS_DEFINITION_PROPERTY_H
#define HOLDFAST_CLIENTS_DEFINITION_PROPERTY_H

#include "base/format/units.h"
#include "base/value.h"

enum setting_kind { SETTING_SZ, SETTING_DWORD, SETTING_MULTI_SZ };

struct type;

struct property_info {
    const char *name;
    enum setting_kind kind;
    bool own; /* The property is specific to a resource type, and absent until set. */
    bool required;
    bool secret;
    bool assignments;        /* MULTI_SZ: each item is NAME=VALUE, and may have several lines. */
    uint32_t min, max;       /* A DWORD's range; values with a keyword may lie outside it. */
    bool is_signed;          /* DWORD: may be negative, down to -max. */
    uint32_t preset;         /* The default of a numeric property. */
    const char *preset_text; /* A description of the default, unless it is a fixed number; or "". */
    struct measure measure;  /* The unit and the keywords of a numeric property. */
    const char *description;
};

/* Get property `position` of `noun`: "cluster", "node", "group", "resource" or "fence"; other nouns
 * have no properties. For a resource, the properties of `type` come first. If `type` is NULL, only
 * the properties common to all resources count. Returns false if `position` is past the last
 * property. */
bool get_property_by_index(const char *noun, const struct type *type, unsigned position,
                           struct property_info *ret);
bool property_find(const char *noun, const struct type *type, const char *name,
                   struct property_info *ret);

/* Call `take` with the name and the short name of each type. */
void for_each_type_name(void (*take)(const char *name, void *data), void *data);

/* Build a resource type in the arena from a reply to type.get. Its strings are sanitized. */
const struct type *parse_type_description(struct arena *a, const struct value *answer);

#endif
