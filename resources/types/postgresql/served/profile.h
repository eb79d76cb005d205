/* A profile lists what clients meet at one server, as digests. The copies compare one digest for
 * each part (state.h). The primary also publishes its list, so that a standby can name a
 * difference. Pure. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_PROFILE_H
#define HOLDFAST_RESOURCES_POSTGRESQL_PROFILE_H

#include "resources/types/postgresql/state.h"

enum { PROFILE_TEXT_BYTES_MAX = 1000 }; /* The text must fit into an attribute. */

enum trait_kind {
    TRAIT_TLS = 't',     /* The key is one of the TLS_… below. */
    TRAIT_SETTING = 's', /* The key is the setting's name. */
    TRAIT_RULE = 'r',    /* The key is a line number of pg_hba_file_rules. */
    TRAIT_MAP = 'm',     /* The key is a line number of pg_ident_file_mappings. */
};

#define TLS_OFFERED "offered"
#define TLS_VERSION "version"
#define TLS_ISSUER "issuer"
#define TLS_FLOATING_IP "floating"
#define TLS_CLIENT_CAS "cas"
#define TLS_REVOKED "revoked"

struct trait {
    struct trait *next;
    enum trait_kind kind;
    const char *key;
    uint32_t digest;
};

/* A profile begins zeroed, except for `arena` and `salt`. */
struct profile {
    struct arena *arena; /* Borrowed; has the traits and all results. */
    /* All copies use the same secret text here, so that a digest reveals no private value. */
    const char *salt;
    struct trait *first, *last;
    uint32_t sums[SERVED_PARTS];
    const char *method; /* The method of the last rule. */
    unsigned run;       /* How often the method has changed from one rule to the next. */
};

void profile_add(struct profile *p, enum trait_kind kind, const char *key, const char *value);
/* Add the next rule of pg_hba.conf. The order counts only between rules of different methods. */
void profile_add_rule(struct profile *p, const char *line, const char *rule, const char *method);
/* Get the digest of a part, which is above SERVED_BROKEN. */
uint64_t profile_digest(const struct profile *p, enum served_part part);
/* Format as many traits as PROFILE_TEXT_BYTES_MAX allows. */
const char *profile_format(const struct profile *p);
/* Say how a part of `own` differs from that of the primary on `node`, and what to do. `published`
 * is the primary's profile_format(); the message is less specific if that is empty or cut. */
const char *profile_describe_difference(const struct profile *own, enum served_part part,
                                        const char *published, const char *node);

#endif
