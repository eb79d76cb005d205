#include "node/peers/raft_address.h"

#include <inttypes.h>
#include <string.h>

#include "base/memory.h"

char *raft_address_add_id_prefix(uint32_t id, const char *address)
{
    return xasprintf("%" PRIu32 "=%s", id, address);
}

const char *raft_address_strip_id_prefix(const char *entered)
{
    size_t digits = entered != NULL ? strspn(entered, "0123456789") : 0;

    return digits > 0 && entered[digits] == '=' ? entered + digits + 1 : entered;
}
