#include "groupmgr/state/resources/guest_use.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

const struct guest_use *resource_guest_use(const struct resource *r)
{
    return resource_record(r)->guest_use;
}

bool guest_use_equals(const struct resource *r, uint32_t memory_mib, const char *links)
{
    const struct guest_use *use = resource_guest_use(r);

    return use != NULL && use->memory_mib == memory_mib &&
           strcmp(use->links, links != NULL ? links : "") == 0;
}

bool cluster_has_guest_links(const struct cluster *c)
{
    return c->linked_guest_count > 0;
}

void guest_use_set(struct cluster *c, struct resource_record *r, uint32_t memory_mib,
                   const char *links)
{
    size_t len = links != NULL ? strlen(links) : 0;

    c->linked_guest_count -= r->guest_use != NULL && r->guest_use->links[0] != '\0';
    free(r->guest_use);
    r->guest_use = NULL;
    if (memory_mib == 0)
        return;
    r->guest_use = xcalloc(1, sizeof *r->guest_use + len + 1);
    r->guest_use->memory_mib = memory_mib;
    if (len > 0)
        memcpy(r->guest_use->links, links, len);
    c->linked_guest_count += len > 0;
}

void guest_use_write(const struct resource_record *r, struct field_writer *w)
{
    if (r->guest_use == NULL)
        return;
    field_uint(w, "guest_memory", r->guest_use->memory_mib);
    field_str(w, "guest_links", r->guest_use->links[0] != '\0' ? r->guest_use->links : NULL);
}

void guest_use_read(struct field_reader *reader, struct resource_record *r)
{
    uint32_t memory_mib = read_u32(reader, "guest_memory");

    guest_use_set(resource_cluster(&r->resource), r, memory_mib, read_str(reader, "guest_links"));
}
