/* The table of all calls of the API, with the permission that each needs and its parameters. The
 * rows are in calls.def; node/calls/handlers.h has the daemon's handlers for them.
 * docs/internals/tour.md says how to add a call. */
#ifndef HOLDFAST_API_CALLS_H
#define HOLDFAST_API_CALLS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/value.h"
#include "groupmgr/names.h"

/* The permission that a call needs. cluster_access() says who has which (groupmgr/access.h). */
enum right {
    RIGHT_NONE, /* Every caller that can connect. The handler decides what to reveal. */
    RIGHT_READ,
    RIGHT_OPERATE, /* Starts, stops and moves what is defined, and changes no definition. */
    RIGHT_FULL,
    RIGHT_DIRECT, /* Full access, but not through holdfast-web. */
    RIGHT_WEB,    /* The user of holdfast-web, and those of RIGHT_LOCAL. */
    RIGHT_LOCAL,  /* Root and the daemon's user, on the Unix socket. */
    /* Calls between nodes. In a secured cluster, no access that a user has gives any of them. */
    RIGHT_STRANGER, /* A caller that says which node it is, or wants to be. In an open cluster it
                     * needs full access. In a secured one it needs a key that is no user's, and
                     * the handler must check that key: keyring_check_peer(), or an invitation. */
    RIGHT_KNOWN,    /* A node whose peer.hello was accepted. */
    RIGHT_MEMBER,   /* A known node whose build and settings fit: peer_incompatibility(). */
};

enum param_type {
    PARAM_END, /* After the last parameter of a call. */
    PARAM_BOOL,
    PARAM_INTEGER, /* The handler checks its range. */
    PARAM_TEXT,
    PARAM_NAME, /* A string that may be the name of a node, group or resource. */
    PARAM_BYTES,
    PARAM_TEXTS, /* A list of texts. */
    PARAM_LIST,
    PARAM_MAP,
};

struct param {
    const char *name;
    enum param_type type;
    /* UNUSED: the call ignores it. COMPAT(level 2): old clients may send it, and messages do not
     * mention it. */
    enum { OPTIONAL, REQUIRED, UNUSED } need;
};

enum { PARAMS_MAX = 20 };

struct method {
    const char *name;
    enum right right;
    enum { READS, CHANGES, TELLS } does; /* TELLS: it is a notification. */
    struct param params[PARAMS_MAX + 1];
    /* The call becomes a command: it is applied once, and whatif.run can simulate it. */
    bool is_command;
    enum command_kind command;
    bool is_served; /* False: the call exists only as a step of whatif.run. */
    /* The answer is about the caller's own permissions. Users of holdfast-web may ask for it. */
    bool describes_caller;
};

/* Get the row at `index`, or NULL after the last one. */
const struct method *method_at(size_t index);
size_t method_index(const struct method *m);
/* Get the row of a request (of a notification if `tells`), or NULL. */
const struct method *method_find(const char *name, bool tells);
/* Return whether this is a call between nodes. Later versions may send more parameters with it. */
bool method_is_internal(const struct method *m);

/* Parameters that clients may send with every call, even where they have no effect. Ends with
 * PARAM_END. */
extern const struct param common_params[];
const char *param_type_text(enum param_type type); /* "an integer" */

enum { PARAMS_FAULT_BYTES = 400 };

/* Check names and types of `params`, a map or nil. `beside` is one more key that may be there, or
 * NULL. Returns 0, or a code with the reason in `fault`.
 *
 * A parameter that the call does not have is refused, and the message names it. If it were ignored,
 * a typing error would make the call do something that the client does not want. A parameter that
 * is nil counts as missing. */
uint32_t method_check(const struct method *m, const struct value *params, const char *beside,
                      char fault[PARAMS_FAULT_BYTES]);
/* Return whether parameter `key` is present and not nil. */
bool param_is_given(const struct value *params, const char *key);

#endif
