#include "groupmgr/state/settings/property.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/mirror.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/settings/common_property.h"

/* Return whether the text has the length that `p` says and, in a MULTI_SZ, no empty string. */
static bool text_is_sound(const struct property *p)
{
    size_t len = p->text_len;

    if (p->type == PROPERTY_DWORD)
        return true;
    if (p->type != PROPERTY_SZ && p->type != PROPERTY_MULTI_SZ)
        return false;
    if (p->text == NULL)
        return len == 0;
    if (p->text[len] != '\0')
        return false;
    if (p->type == PROPERTY_SZ)
        return strlen(p->text) == len;
    for (size_t at = 0; at < len; at += strlen(p->text + at) + 1)
        if (p->text[at] == '\0')
            return false;
    return len == 0 || p->text[len - 1] == '\0';
}

static bool is_empty(const struct property *p)
{
    return p->type != PROPERTY_DWORD && p->text_len == 0;
}

static uint32_t property_check(const struct property_list *list, unsigned i, struct reply *reply)
{
    const struct property *p = &list->items[i];

    if (!name_is_valid(p->name))
        return refuse(reply, ERROR_INVALID_PARAMETER, "name of property %u", i + 1);
    for (unsigned j = 0; j < i; j++)
        if (name_equal(list->items[j].name, p->name))
            return refuse(reply, ERROR_INVALID_PARAMETER, "%s is set twice", p->name);
    if (!text_is_sound(p))
        return refuse(reply, ERROR_INVALID_PARAMETER, "%s: malformed", p->name);
    if (p->text_len > PROPERTY_BYTES_MAX)
        return refuse(reply, ERROR_INVALID_PARAMETER, "%s: more than %u bytes", p->name,
                      (unsigned)PROPERTY_BYTES_MAX);
    return 0;
}

/* --------------------------------------- objects with common ones only */

uint32_t check_common_properties(const struct cluster *c, enum object_kind object,
                                 const struct property_list *list, struct reply *reply)
{
    for (unsigned i = 0; i < list->count; i++) {
        const struct property *p = &list->items[i];
        const struct common *common;
        uint32_t code = property_check(list, i, reply);

        if (code != 0)
            return code;
        common = common_find(c, object, p->name);
        if (common == NULL)
            return refuse(reply, ERROR_INVALID_PARAMETER, "%s cannot be set here", p->name);
        code = common_check(common, p, reply);
        if (code != 0)
            return code;
    }
    return 0;
}

void set_common_properties(const struct cluster *c, enum object_kind object, void *of,
                           const struct property_list *list)
{
    for (unsigned i = 0; i < list->count; i++)
        common_set(common_find(c, object, list->items[i].name), of, &list->items[i]);
}

/* --------------------------------------------------------------- resources */

static struct property *private_find(const struct resource_record *r, const char *name)
{
    for (unsigned i = 0; r != NULL && i < r->resource.property_count; i++)
        if (name_equal(r->resource.properties[i].name, name))
            return &r->resource.properties[i];
    return NULL;
}

uint32_t resource_properties_check(const struct cluster *c, const struct resource_record *r,
                                   const struct property_list *list, struct reply *reply)
{
    unsigned total = r != NULL ? r->resource.property_count : 0;

    for (unsigned i = 0; i < list->count; i++) {
        const struct property *p = &list->items[i];
        const struct common *common;
        uint32_t code = property_check(list, i, reply);

        if (code != 0)
            return code;
        common = common_find(c, OBJECT_RESOURCE, p->name);
        if (common != NULL) {
            code = common_check(common, p, reply);
            if (code != 0)
                return code;
            continue;
        }
        if (private_find(r, p->name) == NULL)
            total += !is_empty(p);
        else
            total -= is_empty(p);
    }
    if (total > PROPERTIES_PER_RESOURCE_MAX)
        return refuse(reply, ERROR_INVALID_PARAMETER, "more than %u private properties",
                      (unsigned)PROPERTIES_PER_RESOURCE_MAX);
    return 0;
}

void property_release(struct property *p)
{
    free(p->name);
    free(p->text);
}

static void private_remove(struct resource_record *record, struct property *p)
{
    struct resource *r = &record->resource;
    unsigned at = (unsigned)(p - r->properties);

    record->properties_digested = false;
    property_release(p);
    r->property_count--;
    memmove(p, p + 1, (r->property_count - at) * sizeof *p);
}

static void private_set(struct resource_record *r, const struct property *p)
{
    struct resource *res = &r->resource;
    struct property *own = private_find(r, p->name);

    if (is_empty(p)) {
        if (own != NULL)
            private_remove(r, own);
        return;
    }
    r->properties_digested = false;
    if (own == NULL) {
        res->properties =
            xrealloc(res->properties, (res->property_count + 1) * sizeof *res->properties);
        own = &res->properties[res->property_count++];
        memset(own, 0, sizeof *own);
        own->name = xstrdup(p->name);
    }
    free(own->text);
    own->text = NULL;
    own->text_len = 0;
    own->type = p->type;
    own->dword = p->type == PROPERTY_DWORD ? p->dword : 0;
    if (p->type != PROPERTY_DWORD) {
        own->text = xmalloc(p->text_len + 1);
        memcpy(own->text, p->text, p->text_len + 1);
        own->text_len = p->text_len;
    }
}

/* Return whether the handler of `r` reads the property `name` again when `r` stops. */
static bool counts_at_stop(const struct resource *r, const char *name)
{
    static const char *const of_guests[] = {"OfflineAction", "StatePath",        "LiveMigration",
                                            "MigrationUri",  "MigrationDataUri", "TransferTimeout"};

    if (name_equal(name, "StopTimeout"))
        return true;
    if (strcmp(r->type, "Virtual Machine") != 0)
        return false;
    for (size_t i = 0; i < sizeof of_guests / sizeof of_guests[0]; i++)
        if (name_equal(name, of_guests[i]))
            return true;
    return false;
}

/* Return whether the driver reads the property from the cluster while the resource runs. */
static bool is_followed(const struct resource *r, const char *name)
{
    static const char *const of_databases[] = {"Settings",          "Access",
                                               "Replication",       "MaxLag",
                                               "HangTimeout",       "ReplicationOptions",
                                               "AsynchronousNodes", "StatusAddress"};

    if (resource_is_mirror(r))
        return name_is_in_list(name, "Disks Seed SeedNode Network Encryption Port");
    for (size_t i = 0; i < sizeof of_databases / sizeof of_databases[0]; i++)
        if (name_equal(name, of_databases[i]))
            return resource_fences_old_primary(r);
    return false;
}

/* Return whether the property is about checks, which the monitor changes while `r` runs. */
static bool is_of_checks(const struct resource *r, const char *name)
{
    static const char *const names[] = {
        "CheckTcp",      "CheckHttp",       "CheckCommand",        "ReadyTcp",
        "ReadyHttp",     "ReadyCommand",    "ReadyInterval",       "ProbeTimeout",
        "CheckFailures", "RecheckInterval", "IsAlivePollInterval", "LooksAlivePollInterval",
        "CheckUser"};
    bool is_agent = strncmp(r->type, "ocf:", 4) == 0; /* Another spelling is its own parameter. */

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (is_agent ? strcmp(name, names[i]) == 0 : name_equal(name, names[i]))
            return true;
    return false;
}

/* Return whether a new value waits for the next online, when the handler gets the settings. */
static bool waits_for_online(const struct resource *r, const struct common *common,
                             const char *name)
{
    if (is_of_checks(r, name))
        return false;
    if (name_equal(name, "ConfigTestCommand"))
        return false; /* Only the standby checks read it. */
    if (strcmp(r->type, "Virtual Machine") == 0 &&
        name_equal(name, "LinkTimeout")) /* Only the rules read it. */
        return false;
    if (common != NULL)
        return common->for_handler;
    return !counts_at_stop(r, name) && !is_followed(r, name);
}

bool resource_property_needs_restart(const struct cluster *c, const struct resource *r,
                                     const char *name)
{
    return waits_for_online(r, common_find(c, OBJECT_RESOURCE, name), name);
}

bool resource_properties_set(const struct cluster *c, struct resource_record *r,
                             const struct property_list *list)
{
    bool for_handler = false;

    for (unsigned i = 0; i < list->count; i++) {
        const struct property *p = &list->items[i];
        const struct common *common = common_find(c, OBJECT_RESOURCE, p->name);

        for_handler |= waits_for_online(&r->resource, common, p->name);
        if (common != NULL)
            common_set(common, &r->resource, p);
        else
            private_set(r, p);
    }
    return for_handler;
}

void resource_migrate_private_properties(const struct cluster *c, struct resource_record *r)
{
    struct resource *res = &r->resource;

    for (unsigned i = res->property_count; i-- > 0;) {
        const struct common *common = common_find(c, OBJECT_RESOURCE, res->properties[i].name);
        struct reply ignored;

        if (common == NULL)
            continue;
        if (common_check(common, &res->properties[i], &ignored) == 0)
            common_set(common, res, &res->properties[i]);
        private_remove(r, &res->properties[i]);
    }
}
