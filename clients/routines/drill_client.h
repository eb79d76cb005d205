/* The drill as a client of one group: it compares the group's ports and data after each move with
 * those before the first one. Texts are in the routine's arena. The functions block.
 *
 * A service may choose a port at random, or open its data only on demand. So where the new node
 * differs from the first run, the fresh start after the move back decides: what the service does
 * there again, it should have done on the new node. */
#ifndef HOLDFAST_CLIENTS_ROUTINES_DRILL_CLIENT_H
#define HOLDFAST_CLIENTS_ROUTINES_DRILL_CLIENT_H

#include "clients/routines/routine.h"

enum drill_stage { DRILL_BEFORE, DRILL_AWAY, DRILL_BACK };

/* The caller sets `group`, and zeroes the rest. */
struct drill_client {
    const char *group;
    const struct value *visits[DRILL_BACK + 1]; /* The last answer to group.visit; NULL: none. */
    bool has_used_data;                         /* The new owner has used the former one's data. */
    struct setback fault;                       /* The first one. */
};

/* Keep this fault, unless the group has one. */
void drill_client_fail(struct drill_client *c, const char *reason, const char *text);
/* Test the ports and data of the group, which has run since `since_ms` of clock_boot_ms(). After a
 * move, this waits for a service that is slow to open them. */
void drill_client_visit(struct drill_client *c, struct routine *r, enum drill_stage stage,
                        uint64_t since_ms);
/* Get the names of the ports that have answered before the first move, or else of the others. */
struct value drill_client_ports(const struct drill_client *c, struct arena *a, bool are_tested);

#endif
