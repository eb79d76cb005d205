/* Removes secrets from texts and trees. A secret is found by its value, by its fingerprint
 * (resources/os/logs/secrets.h) or by its form (patterns.h), also within base64 and hexadecimal.
 * Every secret is searched for in every text, whichever resource it belongs to. */
#ifndef HOLDFAST_NODE_CALLS_REPORT_REDACTOR_H
#define HOLDFAST_NODE_CALLS_REPORT_REDACTOR_H

#include "resources/os/logs/secrets.h"

/* A zeroed struct knows no secret. */
struct redactor {
    struct secrets added; /* New secrets that have not been moved to `sets` yet. */
    struct log_secrets *sets;
    size_t set_count;
    bool shows_arguments; /* Show property values, except variables and recognized secrets. */
};

void redactor_release(struct redactor *r);
void redactor_add_secret(struct redactor *r, const char *secret, size_t len);
/* Add a value that may be a secret, unless it is so short that it is likely to be a common word. */
void redactor_add_possible_secret(struct redactor *r, const char *value, size_t len);
/* Register the secrets that patterns.h finds in `text`: a log may repeat them without context. */
void redactor_add_pattern_matches(struct redactor *r, const char *text);
/* Load the fingerprints of the secrets in the service log at `path`. Returns 0 or an errno. */
int redactor_add_fingerprints(struct redactor *r, const char *path);

void redact_text(struct redactor *r, struct bytes *text);
/* Write `tree` with its strings redacted. Binary data, the values of Environment and values of keys
 * like "password" are masked whole. Properties, and so all of a cluster definition, show only what
 * properties.h allows. The keys of maps are not redacted. */
void redact_tree(struct redactor *r, const struct value *tree, bool is_definition,
                 struct sink *out);

#endif
