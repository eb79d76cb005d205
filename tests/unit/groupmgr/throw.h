/* Arbitrary commands, sensible and not, of all kinds. */
#ifndef HOLDFAST_TESTS_UNIT_GROUPMGR_THROW_H
#define HOLDFAST_TESTS_UNIT_GROUPMGR_THROW_H

#include "groupmgr/groupmgr.h"
#include "tests/lib/draft_network.h"
#include "tests/lib/draft_registry.h"

struct dice {
    uint64_t state;
};

/* xorshift64*: the seed is the test. */
uint64_t roll(struct dice *d, uint64_t sides);

/* A command and what it points to. */
struct throw
{
    struct draft draft;
    struct command cmd; /* Made of the draft. */
    const char *names[2];
    struct property property;
    struct renewal renewals[3];
    struct report reports[6];
    uint8_t instructions[8];
    char expression[256];
    char member[32];
    struct draft_steps steps;
    struct draft_network network;
};

/* The nodes have the ids 1 to 4 and the names A to D. */
void throw_any(const struct cluster *c, struct dice *d, struct throw *t);
/* As throw_any(), but most resources are disks. */
void throw_with_disks(const struct cluster *c, struct dice *d, struct throw *t);
/* Like throw_any(), and the cluster is often in maintenance. */
void throw_with_maintenance(const struct cluster *c, struct dice *d, struct throw *t);
/* Like throw_with_maintenance(), but most groups are sets, and calls name their members, too. */
void throw_with_sets(const struct cluster *c, struct dice *d, struct throw *t);
/* As throw_any(), with an author; a third of the commands are about access. */
void throw_with_access(const struct cluster *c, struct dice *d, struct throw *t);

#endif
