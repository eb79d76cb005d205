/* A claim: the disk, address, guest or unit that a resource names, and that only one node may have.
 * Pure; any thread.
 *
 * The state machine refuses commands by claims (double_run.h). So a new kind of claim, or another
 * way to compare them, needs a new functional level. */
#ifndef HOLDFAST_GROUPMGR_CLAIM_H
#define HOLDFAST_GROUPMGR_CLAIM_H

#include "base/value.h"
#include "groupmgr/command.h"

enum claim_kind { CLAIM_DISK, CLAIM_VOLUME_GROUP, CLAIM_ADDRESS, CLAIM_GUEST, CLAIM_UNIT };

struct claim {
    enum claim_kind kind;
    const char *name; /* As it was given. Borrowed; only `len` bytes count. */
    size_t len;       /* 0: there is no claim. */
    /* The rest is equal for all spellings of one name, such as LABEL=a and /dev/disk/by-label/a. */
    unsigned scheme;
    const char *key;
    size_t key_len;
    uint8_t ipv6[16];
};

/* Get the property by which a resource of `type` claims something; NULL: it has none. */
const char *claim_property(const char *type);
/* Return whether a resource of `type` is a file system, a disk or a volume group. */
bool type_is_storage(const char *type);
bool type_is_guest(const char *type);
/* Return whether the two types are the same, or make the same kind of claim. */
bool claim_types_overlap(const char *type, const char *other);
/* Get the claim of a resource of `type` whose claim_property() is `text`. */
struct claim claim_from_text(const char *type, const char *text);
/* Order claims; 0: they are about the same thing. */
int claim_compare(const struct claim *a, const struct claim *b);
/* Get the warning that `resource` of `group` has the claim, too. */
const char *claim_warning(struct arena *a, const struct claim *claim, const char *resource,
                          const char *group);
/* Get why a resource of `type` with these properties must run on one node only, such as "an address
 * can be on one node only"; NULL: it may be part of a group set. */
const char *reason_against_copies(const char *type, const struct property_list *properties);

#endif
