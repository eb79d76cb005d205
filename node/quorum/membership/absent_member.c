#include "node/quorum/membership/absent_member.h"

#include <string.h>

#include "base/text.h"
#include "consensus/consensus.h"
#include "groupmgr/groupmgr.h"
#include "node/host/config/config.h"

bool initial_member_is_absent(const struct cluster *c, uint32_t id)
{
    return cluster_node(c, id) == NULL && !cluster_departed(c, id, NULL);
}

/* Get the name of initial member `id` from the setting `peers`; NULL if it is not there. Match by a
 * peer's original id (`founder_id`) if known: its current id may belong to a later node of that
 * name, and its address may have been edited. */
static const char *find_configured_name_by_id(const struct config *file, uint32_t id)
{
    for (const struct config_peer *p = file->peers; p < file->peers + file->peer_count; p++)
        if ((p->founder_id != 0 ? p->founder_id : p->id) == id)
            return p->name;
    return NULL;
}

/* Get the node name that the setting `peers` has for `address`. That name is a guess, so it is used
 * for an eviction only if an operator asks. */
static const char *find_configured_name_by_address(const struct config *file, const char *address)
{
    for (unsigned i = 0; i < file->peer_count; i++)
        if (strcmp(file->peers[i].address, address) == 0)
            return file->peers[i].name;
    return NULL;
}

uint32_t absent_member_find(const struct cluster *c, const struct consensus *raft,
                            const struct config *file, const char *text)
{
    struct consensus_server s;

    for (unsigned i = 0; consensus_server_at(raft, i, &s); i++) {
        const char *name = find_configured_name_by_id(file, s.id);

        if (name == NULL)
            name = find_configured_name_by_address(file, s.address);
        if (initial_member_is_absent(c, s.id) &&
            (strcmp(s.address, text) == 0 || (name != NULL && name_equal(name, text))))
            return s.id;
    }
    return 0;
}

bool initial_address_is_taken(const struct cluster *c, const struct consensus *raft,
                              const char *address)
{
    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        if (strcmp(n->address, address) == 0 && !cluster_node_awaits_replacement(c, n->id) &&
            consensus_address(raft, n->id) == NULL)
            return true;
    return false;
}

static bool name_or_address_is_taken(const struct cluster *c, const struct consensus *raft,
                                     const char *address, const char *name)
{
    return (name != NULL && cluster_node_by_name(c, name) != NULL) ||
           initial_address_is_taken(c, raft, address);
}

uint32_t absent_member_find_replaced(const struct cluster *c, const struct consensus *raft,
                                     const struct config *file)
{
    uint32_t self = config_self(file)->id;
    struct consensus_server s;

    for (unsigned i = 0; consensus_server_at(raft, i, &s); i++)
        if (s.id != self && initial_member_is_absent(c, s.id) &&
            name_or_address_is_taken(c, raft, s.address, find_configured_name_by_id(file, s.id)))
            return s.id;
    for (const struct node_keys *k = cluster_next_node_keys(c, NULL); k != NULL;
         k = cluster_next_node_keys(c, k))
        if (consensus_is_leader(raft) && initial_member_is_absent(c, k->node) &&
            consensus_address(raft, k->node) == NULL)
            return k->node;
    return 0;
}
