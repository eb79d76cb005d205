/* Asks the cluster which words are valid at a position of the command line, for shell completion
 * and for "did you mean" suggestions. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_CANDIDATES_H
#define HOLDFAST_CLIENTS_CLI_CALL_CANDIDATES_H

#include "base/format/units.h"
#include "clients/cli/cli.h"

/* A search for the words that are valid on the command line; `take` is called for each. All calls
 * to the cluster together take at most half a second; without an answer there are no words. The
 * caller sets cli->quiet to suppress errors. The words stay valid until the command exits. */
struct candidates {
    struct cli *cli;
    const char *prefix; /* Words without this prefix may be skipped; "" asks for all. */
    void (*take)(const char *word, void *data);
    void *data;
};

/* Offer the names of all cluster objects of `kind`, if any, as completions or suggestions. */
void candidates_offer_names(const struct candidates *c, enum word_kind kind);
void candidates_offer_guests(const struct candidates *c);
void candidates_offer_fence_devices(const struct candidates *c);
void candidates_offer_fence_agents(const struct candidates *c);
/* Offer the subkeys' paths of the registry key that c->prefix names up to its last backslash. */
void candidates_offer_registry_keys(const struct candidates *c);
void candidates_offer_registry_values(const struct candidates *c, const char *key);
/* Find the properties of the object that the command line is about. If the object does not exist
 * yet, find the properties that it will have. */
void candidates_offer_properties(const struct candidates *c);
/* Get the names, such as "never", that this property takes in place of numbers; NULL: none. */
const struct measure *candidates_get_named_values(const struct candidates *c, const char *property);

#endif
