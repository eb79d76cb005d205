/* Writes commands for the log and reads them. A command is a map: first the fields that all kinds
 * have, then those of its kind. Fields without a value are left out. */
#include <string.h>

#include "groupmgr/state/access/author.h"
#include "groupmgr/state/fields.h"
#include "groupmgr/state/nodes/network.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/settings/registry_store.h"

enum { COMMAND_VERSION = 1 };

/* ----------------------------------------------------------------- fields */

enum form {
    NUMBER32,
    NUMBER64,
    TRUTH,
    CAUSE,
    TEXT,
    BYTES,
    BLOB,
    PROPERTIES,
    NAMES,
    RENEWALS,
    REPORTS,
    STEPS,
    INTERFACES,
    KEY,
    INVITATION,
    SECRETS
};

/* A field of some kind: its key in the log, and its place in struct command. */
struct field {
    const char *key; /* NULL ends a list. */
    enum form form;
    size_t offset;
};

/* clang-format off */
#define FORM_OF(member)                                                                          \
    _Generic(((struct command *)0)->member, uint32_t: NUMBER32, uint64_t: NUMBER64, bool: TRUTH, \
             const char *: TEXT, struct instructions: BYTES, struct property_list: PROPERTIES,   \
             struct blob: BLOB, struct key_id: KEY, struct invitation_id: INVITATION,            \
             struct invitation_secrets: SECRETS, struct registry_steps: STEPS,                   \
             struct interface_list: INTERFACES,                                                  \
             struct name_list: NAMES, struct renewal_list: RENEWALS, struct report_list: REPORTS)
#define FIELD(key, member) {key, FORM_OF(member), offsetof(struct command, member)}
#define CAUSE_FIELD(key, member) {key, CAUSE, offsetof(struct command, member)}
#define FIELDS(...) (const struct field[]){__VA_ARGS__, {NULL, 0, 0}}

static const struct field settings[] = {
    FIELD("other", settings.group), FIELD("type", settings.type),
    FIELD("properties", settings.properties), FIELD("names", settings.owners),
    FIELD("has_names", settings.has_owners), FIELD("described", settings.described),
    FIELD("persistent", settings.persistent), {NULL, 0, 0}};
static const struct field operate[] = {
    FIELD("other", operate.target), FIELD("flags", operate.flags),
    FIELD("instructions", operate.instructions), {NULL, 0, 0}};
static const struct field attribute[] = {
    FIELD("other", attribute.node), FIELD("expression", attribute.value),
    FIELD("flags", attribute.lifetime), FIELD("node", attribute.writer),
    FIELD("incarnation", attribute.incarnation), FIELD("if_value", attribute.if_value),
    {NULL, 0, 0}};
static const struct field guest_version[] = {
    FIELD("resource", guest.resource), FIELD("node", guest.node), FIELD("base", guest.base),
    FIELD("xml", guest.xml), FIELD("domain", guest.facts.domain), FIELD("uuid", guest.facts.uuid),
    FIELD("names", guest.facts.macs), FIELD("memory_mib", guest.facts.memory_mib), {NULL, 0, 0}};

static const struct field *const fields_of[COMMAND_KIND_END] = {
#define COMMAND(kind, name, handler, double_run, fields, ...) [COMMAND_##kind] = (fields),
#include "groupmgr/state/commands.def"
};
/* clang-format on */

static const size_t fixed_bytes[] = {[KEY] = sizeof(struct key_id),
                                     [INVITATION] = sizeof(struct invitation_id),
                                     [SECRETS] = sizeof(struct invitation_secrets)};

static const struct field *fields_first(enum command_kind kind)
{
    static const struct field none[] = {{NULL, 0, 0}};

    return kind < COMMAND_KIND_END && fields_of[kind] != NULL ? fields_of[kind] : none;
}

/* ---------------------------------------------------------------- writing */

static void renewal_fields(const void *object, struct field_writer *w)
{
    const struct renewal *renewal = object;

    field_uint(w, "node", renewal->node);
    field_uint(w, "incarnation", renewal->incarnation);
    field_uint(w, "seq", renewal->seq);
    field_uint(w, "flags", renewal->flags);
}

static void report_fields(const void *object, struct field_writer *w)
{
    const struct report *report = object;

    field_uint(w, "resource", report->resource);
    field_uint(w, "operation", report->operation);
    field_uint(w, "event", (uint64_t)report->event);
    field_uint(w, "code", report->code);
    field_str(w, "text", report->text);
}

/* Write a list whose items are maps. */
static void maps_write(struct field_writer *w, const char *key, const void *items, unsigned count,
                       size_t size, fields_fn *fields)
{
    if (field_array(w, key, count))
        for (unsigned i = 0; i < count; i++)
            fields_write((const char *)items + i * size, fields, w->s);
}

static void names_write(struct field_writer *w, const char *key, const struct name_list *names)
{
    if (field_array(w, key, names->count))
        for (unsigned i = 0; i < names->count; i++)
            sink_str(w->s, names->items[i] != NULL ? names->items[i] : "");
}

static void member_write(struct field_writer *w, const struct field *f, const void *member)
{
    const struct property_list *properties = member;
    const struct renewal_list *renewals = member;
    const struct report_list *reports = member;
    const struct registry_steps *steps = member;
    const struct interface_list *interfaces = member;
    const struct instructions *bytes = member;
    const struct blob *blob = member;

    switch (f->form) {
    case CAUSE:
    case NUMBER32:
        field_uint(w, f->key, *(const uint32_t *)member);
        break;
    case NUMBER64:
        field_uint(w, f->key, *(const uint64_t *)member);
        break;
    case TRUTH:
        field_bool(w, f->key, *(const bool *)member);
        break;
    case TEXT:
        field_str(w, f->key, *(const char *const *)member);
        break;
    case BYTES:
        field_bin(w, f->key, bytes->data, bytes->len);
        break;
    case BLOB:
        field_bin(w, f->key, blob->data, blob->len);
        break;
    case KEY:
    case INVITATION:
    case SECRETS:
        field_fixed(w, f->key, member, fixed_bytes[f->form]);
        break;
    case PROPERTIES:
        maps_write(w, f->key, properties->items, properties->count, sizeof *properties->items,
                   property_fields);
        break;
    case NAMES:
        names_write(w, f->key, member);
        break;
    case RENEWALS:
        maps_write(w, f->key, renewals->items, renewals->count, sizeof *renewals->items,
                   renewal_fields);
        break;
    case REPORTS:
        maps_write(w, f->key, reports->items, reports->count, sizeof *reports->items,
                   report_fields);
        break;
    case INTERFACES:
        maps_write(w, f->key, interfaces->items, interfaces->count, sizeof *interfaces->items,
                   write_interface_facts);
        break;
    case STEPS:
        maps_write(w, f->key, steps->items, steps->count, sizeof *steps->items,
                   write_registry_step_fields);
        break;
    }
}

static void command_fields(const void *object, struct field_writer *w)
{
    const struct command *cmd = object;

    field_uint(w, "v", COMMAND_VERSION);
    field_uint(w, "kind", (uint64_t)cmd->kind);
    field_uint(w, "client", cmd->client);
    field_uint(w, "seq", cmd->seq);
    field_uint(w, "until_ms", cmd->until_ms);
    field_bool(w, "again", cmd->again);
    field_uint(w, "expect", cmd->expect);
    field_bool(w, "risk_running_twice", cmd->risk_running_twice);
    field_bool(w, "ignore_locked", cmd->ignore_locked);
    field_bool(w, "discard_state", cmd->discard_state);
    author_write(w, &cmd->by);
    field_str(w, "name", cmd->name);
    for (const struct field *f = fields_first(cmd->kind); f->key != NULL; f++)
        member_write(w, f, (const char *)cmd + f->offset);
}

void command_write(const struct command *cmd, struct sink *s)
{
    fields_write(cmd, command_fields, s);
}

/* ---------------------------------------------------------------- reading
 * Check only the form, not the values: cluster_apply() refuses a name of 300
 * bytes. Whatever command_write() can write can be read. */

static bool renewals_read(struct field_reader *r, const char *key, struct arena *a,
                          struct renewal_list *ret)
{
    const struct value *items = read_array(r, key, &ret->count);
    struct renewal *renewals = arena_alloc(a, (ret->count + 1) * sizeof *renewals);

    for (unsigned i = 0; i < ret->count; i++) {
        struct field_reader item;

        fields_begin(&item, &items[i]);
        renewals[i].node = read_u32(&item, "node");
        renewals[i].incarnation = read_uint(&item, "incarnation", UINT64_MAX);
        renewals[i].seq = read_uint(&item, "seq", UINT64_MAX);
        renewals[i].flags = (uint32_t)read_uint(&item, "flags", RENEWAL_FLAGS_ALL);
        if (!fields_end(&item))
            return false;
    }
    ret->items = renewals;
    return true;
}

static bool reports_read(struct field_reader *r, const char *key, struct arena *a,
                         struct report_list *ret)
{
    const struct value *items = read_array(r, key, &ret->count);
    struct report *reports = arena_alloc(a, (ret->count + 1) * sizeof *reports);

    for (unsigned i = 0; i < ret->count; i++) {
        struct field_reader item;

        fields_begin(&item, &items[i]);
        reports[i].resource = read_uint(&item, "resource", UINT64_MAX);
        reports[i].operation = read_uint(&item, "operation", UINT64_MAX);
        reports[i].event = (enum report_event)read_uint(&item, "event", REPORT_EVENT_END - 1);
        reports[i].code = read_u32(&item, "code");
        reports[i].text = read_str(&item, "text");
        if (!fields_end(&item) || reports[i].event == 0)
            return false;
    }
    ret->items = reports;
    return true;
}

static bool properties_read(struct field_reader *r, const char *key, struct arena *a,
                            struct property_list *ret)
{
    const struct value *items = read_array(r, key, &ret->count);
    struct property *properties = arena_alloc(a, (ret->count + 1) * sizeof *properties);

    for (unsigned i = 0; i < ret->count; i++)
        if (!property_read(&items[i], a, &properties[i]))
            return false;
    ret->items = properties;
    return true;
}

static bool names_read(struct field_reader *r, const char *key, struct arena *a,
                       struct name_list *ret)
{
    const struct value *items = read_array(r, key, &ret->count);
    const char **names = arena_alloc(a, (ret->count + 1) * sizeof *names);

    for (unsigned i = 0; i < ret->count; i++) {
        if (items[i].type != VALUE_STR || memchr(items[i].str, '\0', items[i].len) != NULL)
            return false;
        names[i] = items[i].str;
    }
    ret->items = names;
    return true;
}

/* Read a field into its member; false if an item of a list is malformed. */
static bool parse_family_member_type(struct field_reader *r, const struct field *f, struct arena *a,
                                     void *member)
{
    struct instructions *bytes = member;
    struct blob *blob = member;

    switch (f->form) {
    case NUMBER32:
        *(uint32_t *)member = read_u32(r, f->key);
        return true;
    case NUMBER64:
        *(uint64_t *)member = read_uint(r, f->key, UINT64_MAX);
        return true;
    case TRUTH:
        *(bool *)member = read_bool(r, f->key);
        return true;
    case CAUSE:
        *(enum cause *)member = (enum cause)read_uint(r, f->key, CAUSE_COUNT - 1);
        return true;
    case TEXT:
        *(const char **)member = read_str(r, f->key);
        return true;
    case BYTES:
        bytes->data = read_bin(r, f->key, &bytes->len);
        return true;
    case BLOB:
        blob->data = read_bin(r, f->key, &blob->len);
        return true;
    case KEY:
    case INVITATION:
    case SECRETS:
        read_fixed(r, f->key, member, fixed_bytes[f->form]);
        return true;
    case PROPERTIES:
        return properties_read(r, f->key, a, member);
    case NAMES:
        return names_read(r, f->key, a, member);
    case RENEWALS:
        return renewals_read(r, f->key, a, member);
    case REPORTS:
        return reports_read(r, f->key, a, member);
    case INTERFACES:
        return interface_list_read(r, f->key, a, member);
    case STEPS:
        return registry_steps_read(r, f->key, a, member);
    }
    return false;
}

static const struct field *field_of_any_kind(const struct value *key)
{
    for (unsigned kind = 0; kind < COMMAND_KIND_END; kind++)
        for (const struct field *f = fields_first((enum command_kind)kind); f->key != NULL; f++)
            if (value_is_str(key, f->key))
                return f;
    return NULL;
}

static bool has_field(enum command_kind kind, const char *key)
{
    const struct field *f = fields_first(kind);

    while (f->key != NULL && strcmp(f->key, key) != 0)
        f++;
    return f->key != NULL;
}

/* STORED(0.1.0): read and drop the fields that belong to other kinds of command. Logs of the levels
 * 1 and 2 have some fields that their kind does not use. */
static bool foreign_read(struct field_reader *r, enum command_kind kind, struct arena *a)
{
    for (uint32_t i = 0; i < r->map->len; i++) {
        const struct value_pair *pair = &r->map->pairs[i];
        const struct field *f = field_of_any_kind(&pair->key);
        struct command dropped;

        if (f == NULL || has_field(kind, f->key))
            continue;
        if (value_get(r->map, f->key) != &pair->value) /* The key is repeated. */
            return false;
        if (!parse_family_member_type(r, f, a, (char *)&dropped + f->offset))
            return false;
    }
    return true;
}

uint32_t command_read(const struct value *v, struct arena *a, struct command *ret)
{
    struct command cmd = {0};
    struct field_reader r;

    fields_begin(&r, v);
    if (read_uint(&r, "v", UINT64_MAX) != COMMAND_VERSION)
        return ERROR_INVALID_DATA;
#ifdef __SANITIZE_ADDRESS__ /* Lets tests notice a handler that reads another kind's member. */
    memset(&cmd, 0xa5, sizeof cmd);
#endif
    cmd.kind = (enum command_kind)read_uint(&r, "kind", COMMAND_KIND_END - 1);
    cmd.client = read_uint(&r, "client", UINT64_MAX);
    cmd.seq = read_uint(&r, "seq", UINT64_MAX);
    cmd.until_ms = read_uint(&r, "until_ms", UINT64_MAX);
    cmd.again = read_bool(&r, "again");
    cmd.expect = read_uint(&r, "expect", UINT64_MAX);
    cmd.risk_running_twice = read_bool(&r, "risk_running_twice");
    cmd.ignore_locked = read_bool(&r, "ignore_locked");
    cmd.discard_state = read_bool(&r, "discard_state");
    author_read(&r, a, &cmd.by);
    cmd.name = read_str(&r, "name");
    for (const struct field *f = fields_first(cmd.kind); f->key != NULL; f++)
        if (!parse_family_member_type(&r, f, a, (char *)&cmd + f->offset))
            return ERROR_INVALID_DATA;
    if (!r.bad && r.seen < r.map->len && !foreign_read(&r, cmd.kind, a))
        return ERROR_INVALID_DATA;
    if (!fields_end(&r) || cmd.kind == 0)
        return ERROR_INVALID_DATA;
    *ret = cmd;
    return 0;
}

bool command_has_settings(const struct command *cmd)
{
    return fields_first(cmd->kind) == settings;
}

bool command_is_of_access(enum command_kind kind)
{
    return kind >= COMMAND_ACCESS_SET && kind <= COMMAND_CLUSTER_SECURE;
}

/* A command that sets properties takes less time than a command of the same length that starts,
 * stops or checks resources. */
size_t command_work(const struct command *cmd, size_t len)
{
    enum { SETTINGS_SHARE = 16 };
    bool is_light = cmd->kind == COMMAND_GROUP_SET || cmd->kind == COMMAND_RESOURCE_SET ||
                    cmd->kind == COMMAND_GUEST_DEFINE || cmd->kind == COMMAND_GUEST_HAND_IN;

    return is_light ? len / SETTINGS_SHARE : len;
}
