#include "groupmgr/state/resources/guest_store.h"

#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/type_index.h"

/* ---------------------------------------------------------------- reading */

const struct held_guest *resource_held_guest(const struct resource *r)
{
    return resource_record(r)->held;
}

const struct guest_version *held_guest_newest(const struct held_guest *h)
{
    return &h->versions[h->version_count - 1];
}

const struct guest_version *held_guest_version(const struct held_guest *h, uint64_t number)
{
    for (unsigned i = 0; i < h->version_count; i++)
        if (h->versions[i].number == number)
            return &h->versions[i];
    return NULL;
}

uint64_t resource_definition_version(const struct resource *r)
{
    const struct held_guest *h = resource_held_guest(r);

    return h != NULL ? held_guest_newest(h)->number : 0;
}

bool resource_is_released_guest(const struct resource *r)
{
    return resource_held_guest(r) != NULL && resource_held_guest(r)->is_released;
}

const struct resource *cluster_next_held_guest(const struct cluster *c,
                                               const struct resource *after)
{
    const struct resource_span guests =
        after != NULL ? type_index_after(c, after) : cluster_resources_of_type(c, GUEST_TYPE);

    for (unsigned i = 0; i < guests.count; i++)
        if (resource_held_guest(guests.items[i]) != NULL)
            return guests.items[i];
    return NULL;
}

/* --------------------------------------------------------------- changing */

/* Return whether `text` looks like `pattern`, in which 'x' is a lower-case hexadecimal digit. */
static bool has_pattern(const char *text, const char *pattern)
{
    if (text == NULL || strlen(text) != strlen(pattern))
        return false;
    for (; *text != '\0'; text++, pattern++)
        if (*pattern == 'x' ? strchr("0123456789abcdef", *text) == NULL : *text != *pattern)
            return false;
    return true;
}

uint32_t guest_facts_check(const struct guest_facts *facts, struct reply *reply)
{
    if (!name_is_valid(facts->domain) || strchr(facts->domain, '/') != NULL)
        return refuse(reply, ERROR_INVALID_PARAMETER,
                      "the domain needs a <name> of at most %u bytes, without slashes or control "
                      "characters",
                      (unsigned)NAME_BYTES_MAX);
    if (!has_pattern(facts->uuid, "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"))
        return refuse(reply, ERROR_INVALID_PARAMETER,
                      "the domain needs a <uuid> of 32 hexadecimal digits");
    if (facts->macs.count > GUEST_MACS_MAX)
        return refuse(reply, ERROR_INVALID_PARAMETER,
                      "the domain has %u MAC addresses, and %u is the limit", facts->macs.count,
                      (unsigned)GUEST_MACS_MAX);
    for (unsigned i = 0; i < facts->macs.count; i++)
        if (!has_pattern(facts->macs.items[i], "xx:xx:xx:xx:xx:xx"))
            return refuse(reply, ERROR_INVALID_PARAMETER, "MAC address %u is malformed", i + 1);
    return 0;
}

static void store_facts(struct held_guest *h, const struct guest_facts *facts)
{
    free(h->domain);
    h->domain = xstrdup(facts->domain);
    memcpy(h->uuid, facts->uuid, sizeof h->uuid);
    h->mac_count = facts->macs.count;
    h->macs = xrealloc(h->macs, (h->mac_count + 1) * sizeof *h->macs);
    for (unsigned i = 0; i < h->mac_count; i++)
        memcpy(h->macs[i], facts->macs.items[i], sizeof *h->macs);
    h->memory_mib = facts->memory_mib;
}

static size_t history_bytes(const struct held_guest *h)
{
    size_t bytes = 0;

    for (unsigned i = 0; i < h->version_count; i++)
        bytes += strlen(h->versions[i].xml);
    return bytes;
}

static void drop_oldest_version(struct held_guest *h)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not follow memmove(). */
    free(h->versions[0].by);
    free(h->versions[0].xml);
    h->version_count--;
    memmove(h->versions, h->versions + 1, h->version_count * sizeof *h->versions);
}

static void note_change(struct cluster *c, struct resource_record *r)
{
    r->held->digest = 0;
    digest_touch(c, &r->tracked);
}

void guest_add_version(struct cluster *c, struct resource_record *r, const char *xml,
                       const struct guest_facts *facts, const char *by)
{
    uint64_t number = resource_definition_version(&r->resource) + 1;

    if (r->held == NULL)
        r->held = xcalloc(1, sizeof *r->held);
    struct held_guest *h = r->held;

    while (h->version_count == GUEST_VERSIONS_MAX ||
           history_bytes(h) + strlen(xml) > GUEST_HISTORY_BYTES_MAX)
        drop_oldest_version(h);
    h->versions[h->version_count++] =
        (struct guest_version){number, c->now_ms, xstrdup(by), xstrdup(xml)};
    store_facts(h, facts);
    account_follow_guests(c, group_record(r->resource.group));
    note_change(c, r);
}

void guest_set_defined_on(struct cluster *c, struct resource_record *r, uint32_t node)
{
    r->held->defined_on = node;
    r->held->claimed_index = node != 0 ? c->index : 0;
    note_change(c, r);
}

void guest_set_storage(struct cluster *c, struct resource_record *r, const char *xml)
{
    free(r->held->storage);
    r->held->storage = xstrdup(xml);
    r->held->path_cache.version = 0;
    note_change(c, r);
}

void guest_set_released(struct cluster *c, struct resource_record *r, bool is_released)
{
    if (is_released == resource_is_released_guest(&r->resource))
        return;
    r->held->is_released = is_released;
    note_change(c, r);
}

void guest_forget_node(struct cluster *c, struct resource_record *r, uint32_t node)
{
    if (r->held != NULL && r->held->defined_on == node)
        guest_set_defined_on(c, r, 0);
}

void held_guest_free(struct held_guest *h)
{
    if (h == NULL)
        return;
    for (unsigned i = 0; i < h->version_count; i++) {
        free(h->versions[i].by);
        free(h->versions[i].xml);
    }
    free(h->domain);
    free(h->macs);
    free(h->storage);
    arena_release(&h->path_cache.arena);
    free(h);
}

/* -------------------------------------------------------------- snapshots */

static void version_fields(const void *object, struct field_writer *w)
{
    const struct guest_version *v = object;

    field_uint(w, "number", v->number);
    field_uint(w, "ms", v->time_ms);
    field_str(w, "by", v->by);
    field_str(w, "xml", v->xml);
}

static void guest_fields(const void *object, struct field_writer *w)
{
    const struct held_guest *h = object;

    if (field_array(w, "versions", h->version_count))
        for (unsigned i = 0; i < h->version_count; i++)
            fields_write(&h->versions[i], version_fields, w->s);
    field_str(w, "domain", h->domain);
    field_str(w, "uuid", h->uuid);
    if (field_array(w, "macs", h->mac_count))
        for (unsigned i = 0; i < h->mac_count; i++)
            sink_str(w->s, h->macs[i]);
    field_uint(w, "memory_mib", h->memory_mib);
    field_uint(w, "defined_on", h->defined_on);
    field_uint(w, "claimed", h->claimed_index);
    field_bool(w, "released", h->is_released);
    field_str(w, "storage", h->storage);
}

uint64_t held_guest_digest(struct held_guest *h)
{
    struct digest_sink d;

    if (h->digest == 0) {
        digest_sink_begin(&d);
        fields_write(h, guest_fields, &d.sink);
        h->digest = digest_sink_end(&d);
    }
    return h->digest;
}

struct held_guest held_guest_without_xml(const struct held_guest *h)
{
    struct held_guest bare = *h;

    for (unsigned i = 0; i < bare.version_count; i++)
        bare.versions[i].xml = (char *)"";
    bare.storage = nullptr;
    return bare;
}

void held_guest_write(const struct held_guest *h, struct field_writer *w)
{
    if (field_object(w, "guest", h != NULL))
        fields_write(h, guest_fields, w->s);
}

static bool read_version(const struct value *item, struct held_guest *h)
{
    struct field_reader r;

    fields_begin(&r, item);
    uint64_t number = read_uint(&r, "number", INT64_MAX), time_ms = read_uint(&r, "ms", UINT64_MAX);
    const char *by = read_str(&r, "by"), *xml = read_str(&r, "xml");

    if (!fields_end(&r) || number == 0 || by == NULL || xml == NULL ||
        strlen(xml) > GUEST_XML_BYTES_MAX || h->version_count == GUEST_VERSIONS_MAX ||
        (h->version_count > 0 && number != held_guest_newest(h)->number + 1))
        return false;
    h->versions[h->version_count++] =
        (struct guest_version){number, time_ms, xstrdup(by), xstrdup(xml)};
    return true;
}

static bool read_facts(struct field_reader *r, struct held_guest *h)
{
    const char *macs[GUEST_MACS_MAX];
    struct guest_facts facts = {.macs.items = macs};

    facts.domain = read_str(r, "domain");
    facts.uuid = read_str(r, "uuid");
    const struct value *items = read_array(r, "macs", &facts.macs.count);
    for (unsigned i = 0; i < facts.macs.count && i < GUEST_MACS_MAX; i++)
        macs[i] = items[i].type == VALUE_STR ? items[i].str : NULL;
    facts.memory_mib = read_u32(r, "memory_mib");
    if (guest_facts_check(&facts, &(struct reply){0}) != 0)
        return false;
    store_facts(h, &facts);
    return true;
}

void held_guest_read(struct field_reader *reader, struct resource_record *record)
{
    const struct cluster *c = resource_cluster(&record->resource);
    const struct value *v = read_object(reader, "guest");
    struct field_reader r;
    uint32_t count;

    if (v == NULL)
        return;
    struct held_guest *h = xcalloc(1, sizeof *h);

    fields_begin(&r, v);
    const struct value *versions = read_array(&r, "versions", &count);
    bool is_sound = count > 0;

    for (unsigned i = 0; is_sound && i < count; i++)
        is_sound = read_version(&versions[i], h);
    is_sound = is_sound && read_facts(&r, h);
    h->defined_on = read_u32(&r, "defined_on");
    h->claimed_index = read_uint(&r, "claimed", c->index);
    h->is_released = read_bool(&r, "released");
    h->storage = xstrdup(read_str(&r, "storage"));
    if (is_sound && fields_end(&r) && (h->defined_on == 0 || find_node(c, h->defined_on) != NULL)) {
        record->held = h;
        return;
    }
    held_guest_free(h);
    reader->bad = true;
}
