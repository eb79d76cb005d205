/* Commands for held guests, as a daemon builds them from its replica. */
#ifndef HOLDFAST_TESTS_LIB_DRAFT_GUEST_H
#define HOLDFAST_TESTS_LIB_DRAFT_GUEST_H

#include <stdio.h>

#include "groupmgr/state/resources/held_guest.h"

/* The memory of a command. Numbers stand for the UUID and the MAC address. */
struct guest_draft {
    char domain[NAME_BYTES_MAX + 1], uuid[GUEST_UUID_CHARS + 1], mac[GUEST_MAC_CHARS + 1];
    const char *macs[1];
};

static inline void guest_draft_set_uuid(struct guest_draft *d, uint32_t number)
{
    snprintf(d->uuid, sizeof d->uuid, "%08x-0000-4000-8000-000000000000", number);
}

static inline void guest_draft_set_mac(struct guest_draft *d, uint32_t number)
{
    snprintf(d->mac, sizeof d->mac, "52:54:00:00:%02x:%02x", number >> 8 & 0xff, number & 0xff);
}

static inline bool command_is_of_guest(enum command_kind kind)
{
    return kind >= COMMAND_GUEST_DEFINE && kind <= COMMAND_GUEST_RELEASE;
}

/* Fill in `cmd`, which has its kind and name, so that it builds on the newest version, comes from
 * the owner, and changes only the text. It borrows from `d` and `xml`. */
static inline void guest_draft_fill(struct guest_draft *d, const struct cluster *c, const char *xml,
                                    struct command *cmd)
{
    const struct resource *r = cluster_resource_by_name(c, cmd->name);

    memset(&cmd->guest, 0, sizeof cmd->guest);
    if (r == NULL)
        return;
    cmd->guest.resource = r->id;
    cmd->guest.node = r->group->owner;
    if (cmd->kind == COMMAND_GUEST_CLAIM)
        return;
    cmd->guest.base = resource_definition_version(r);
    if (cmd->kind == COMMAND_GUEST_RELEASE)
        return;
    const char *domain = resource_text_property(r, "Domain");

    snprintf(d->domain, sizeof d->domain, "%s",
             domain[0] != '\0' && domain[0] != '/' ? domain : r->name);
    guest_draft_set_uuid(d, (uint32_t)r->id);
    guest_draft_set_mac(d, (uint32_t)r->id);
    d->macs[0] = d->mac;
    cmd->guest.xml = xml;
    cmd->guest.facts = (struct guest_facts){d->domain, d->uuid, {d->macs, 1}, 512};
}

#endif
