#include "node/host/identity/peer_ids.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/memory.h"
#include "consensus/storage/disk_check.h"
#include "node/host/identity/own_id.h"
#include "node/host/peers_file.h"
#include "node/host/small_file.h"

struct known {
    struct peers_file_entry entries[NODES_MAX];
    unsigned count;
};

static bool raft_has_started(const struct config *c)
{
    char *raft = xasprintf("%s/raft", c->data_dir);
    bool begun = disk_has_begun(raft);

    free(raft);
    return begun;
}

static bool config_has_peer(const struct config *c, const char *name)
{
    for (unsigned i = 0; i < c->peer_count; i++)
        if (name_equal(c->peers[i].name, name))
            return true;
    return false;
}

/* Find a configured peer's node id by name, or else by address, since a renamed node keeps its
 * address. Skip a match by address if the configuration still lists that node under its known
 * name. */
static uint32_t find_peer_id(const struct config *c, const struct known *known,
                             const struct config_peer *p)
{
    for (unsigned i = 0; i < known->count; i++)
        if (name_equal(known->entries[i].name, p->name))
            return known->entries[i].id;
    for (unsigned i = 0; i < known->count; i++)
        if (strcmp(known->entries[i].address, p->address) == 0 &&
            !config_has_peer(c, known->entries[i].name))
            return known->entries[i].id;
    return 0;
}

uint32_t peer_ids_load_from_data_dir(struct config *config, char **ret_why)
{
    const struct config_peer *self = config_self(config);
    struct known known;
    struct joined member;

    if (config->join != NULL || !own_id_recall(config->data_dir, &member) || member.id == 0)
        return 0;
    known.count = peers_file_read(config->data_dir, known.entries);
    if (member.count == 0 && known.count == 0 && !raft_has_started(config)) {
        uint32_t code = small_file_remove(config->data_dir, "member");
        if (code != 0)
            *ret_why = xasprintf("cannot remove %s/member: %s", config->data_dir, error_text(code));
        return code;
    }
    /* A node that has never received the cluster state keeps the ids of its configuration file. */
    if (known.count == 0 && self->id == member.id)
        return 0;
    bool names_founders = member.founders == own_id_founders(config);
    for (struct config_peer *p = config->peers; p < config->peers + config->peer_count; p++) {
        if (p == self)
            continue;
        p->founder_id = names_founders ? p->id : 0;
        p->id = find_peer_id(config, &known, p);
    }
    return 0;
}

uint32_t get_claimable_node_id(const struct config_peer *p)
{
    return p->id != 0 ? p->id : p->founder_id;
}
