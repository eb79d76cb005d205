/* Runs nsupdate beside the driver, which must stay free to stop at once. The key reaches nsupdate
 * through a file in memory. Its output is neither logged nor quoted: it prints a key that it cannot
 * parse. */
#ifndef HOLDFAST_RESOURCES_TYPES_NAME_NSUPDATE_H
#define HOLDFAST_RESOURCES_TYPES_NAME_NSUPDATE_H

#include "base/os/spawn.h"
#include "base/value.h"

#define NSUPDATE_MISSING \
    "the program nsupdate is missing: install bind9-dnsutils (Debian) or bind-utils (RHEL)"
#define NSUPDATE_NO_ANSWER                                                                        \
    "the DNS server does not answer: check DnsServers, the server, and the firewall for UDP and " \
    "TCP"

/* One run of nsupdate. Zeroed: none is running. */
struct nsupdate {
    struct spawn child; /* Its `pid` is 0 unless nsupdate is running. */
    bool is_signed;
};

bool nsupdate_is_installed(struct arena *a);
/* Start nsupdate with `script`. `secrets` are the items of Secrets; a file among them is read each
 * time, so a corrected key needs no restart. The run may take `limit_ms`. Returns false with errno.
 */
bool nsupdate_start(struct nsupdate *n, const char *script, const char *const *secrets,
                    uint32_t limit_ms);
/* Return whether nsupdate has exited or timed out. Then *ret_error is NULL after a success, or else
 * a message with cause and remedy, allocated in the arena. */
bool nsupdate_has_exited(struct nsupdate *n, struct arena *a, const char **ret_error);
/* Block until nsupdate has exited or timed out. Returns the error as above. */
const char *nsupdate_wait(struct nsupdate *n, struct arena *a);
void nsupdate_kill(struct nsupdate *n);

#endif
