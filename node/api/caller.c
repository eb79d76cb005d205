/* Who a caller is, and what the journal says of it. */
#include <stdio.h>

#include "node/api/private.h"
#include "node/api/table.h"

void api_journal(const struct request *r, enum journal_kind kind, const char *outcome)
{
    const struct author *by = &r->caller->author;
    char who[32] = "anonymous";

    if (by->address == NULL)
        snprintf(who, sizeof who, "uid:%u", by->uid);
    journal_note(r->api->journal,
                 &(struct journal_entry){kind, who, by->address, r->method->name, outcome});
}
