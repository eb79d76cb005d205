/* A login's list of the cluster's nodes, and its file `nodes`. For net/client/login*.c.
 *
 * The file has one fact a line, a word and its value; docs/reference/security.md shows one. Readers
 * take no lock, because the file is replaced whole. Writers lock the directory and read the file
 * again.
 *
 * Invariant: whatever processes write at once, the file's index never goes back, and no address
 * that one of them has noted as reached is lost, up to LOGIN_VALUES_MAX.
 *
 * All functions block. Any thread. */
#ifndef HOLDFAST_NET_CLIENT_LOGIN_FILE_H
#define HOLDFAST_NET_CLIENT_LOGIN_FILE_H

#include <stdint.h>

#include "base/key_id.h"
#include "base/value.h"
#include "net/address.h"
#include "net/tls/tls.h"

enum { LOGIN_VALUES_MAX = 256 }; /* Per keyword of the `nodes` file; the oldest are dropped. */

enum login_fact {
    LOGIN_NODE,           /* The name of a node. */
    LOGIN_KEY,            /* A key of a node, as key_id_text() writes it. */
    LOGIN_CLIENT_ADDRESS, /* Where clients reach a node. */
    LOGIN_ADDRESS,        /* Where the other nodes reach a node. */
    LOGIN_REACHED,        /* An address that once answered; kept after its node leaves. */
    LOGIN_FACTS
};

struct login_values {
    const char **items;
    unsigned count;
};

/* A user's saved login to one cluster. All of its data is allocated in `arena`. */
struct login {
    struct arena *arena;
    struct login *next; /* Next login in the list from logins_find(). */
    const char *folder;
    const char *cluster; /* The cluster's name; "": not known. */
    const char *user;    /* The user name of the login's key in the cluster; "": not known. */
    uint64_t index;      /* The command index of the cluster state that the node list is from. */
    struct login_values facts[LOGIN_FACTS];
    bool has_authority;
    uint64_t age_s; /* Seconds since the node list was last refreshed. */
};

struct login *login_new(struct arena *a, const char *dir_path);
/* Read the login in `dir_path`; NULL: the directory has none that this user may read. */
struct login *login_read(struct arena *a, const char *dir_path);
/* Read all saved logins, sorted by name: first the user's, then the system's. NULL: none. */
struct login *logins_find(struct arena *a);
/* Find a directory of the machine's logins that this user may not read; NULL: there is none. */
const char *logins_find_unreadable(struct arena *a);
/* Get the directory in which the user's new logins are made; NULL: the user has no home. */
const char *logins_get_user_directory(struct arena *a);
struct tls_files login_get_key_paths(const struct login *l);

bool login_has_value(const struct login *l, enum login_fact fact, const char *word);
bool login_has_key(const struct login *l, const struct key_id *key);
bool login_has_address(const struct login *l, const char *address);
/* Return whether an identity.get `answer` has a signature chain from a key in `l` to `key`. */
bool login_has_endorsement(struct login *l, const struct value *answer, const struct key_id *key);
/* Return whether two saved logins share a node key, and so belong to the same cluster. */
bool login_shares_key(const struct login *a, const struct login *b);
/* Get the addresses at which to try the login's nodes, the most promising first; may be none. */
void login_list_addresses(const struct login *l, struct address_list *ret);
void login_add_value(struct login *l, enum login_fact fact, const char *word);
/* Replace the login's nodes by those in the untrusted `answer` of identity.get. Returns false, and
 * changes nothing, if it lists no key or is older than the login's list. */
bool login_set_nodes(struct login *l, const struct value *answer);

/* Replace the file `nodes`, without merging its former contents. Returns 0 or an errno. */
int login_write(const struct login *l);
/* Record in the login's `nodes` file that `address` was reached, and store the node list of
 * `answer` (may be NULL) unless the file's is newer. A read-only login is left unchanged. */
void login_update(const struct login *l, const char *address, const struct value *answer);

#endif
