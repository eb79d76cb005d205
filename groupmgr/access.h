/* Access: the keys of nodes, the permissions of users, and invitations. Included by
 * groupmgr.h. docs/reference/security.md has the reasons.
 *
 * A cluster is open or secured. In an open cluster, a caller on TCP without a key may do
 * everything, and each local user may read. In a secured cluster, a caller has only what the list
 * of entries grants. In both, a denial wins over every grant, a listed user has its own level, and
 * the key of a node has full access.
 *
 * A web user is a caller of holdfast-web. It has the higher of its role and its grants, and a
 * denial wins. An open cluster adds only that each account may read. */
#ifndef HOLDFAST_GROUPMGR_ACCESS_H
#define HOLDFAST_GROUPMGR_ACCESS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/key_id.h"

struct cluster;

enum {
    ACCESS_ENTRIES_MAX = 1024,
    INVITATIONS_MAX = 256,
    INVITATION_VALID_S = 3 * 3600, /* Unless the inviter says otherwise. */
    INVITATION_VALID_S_MAX = 30 * 86400,
    USER_NAME_BYTES_MAX = 64,
    AUTHOR_GIDS_MAX = 1024, /* A command of an author beyond one of these two limits is refused. */
    AUTHOR_SUBJECT_BYTES_MAX = 1024,
    NODE_KEYS_MAX = 2, /* A node has two keys while it changes its key. */
};

/* Each level includes those before it. Only web users can have ACCESS_OPERATE. */
enum access { ACCESS_NONE, ACCESS_READ, ACCESS_OPERATE, ACCESS_FULL };

/* Values of the cluster's property JoinSecret: what the cluster secret admits. */
enum join_secret { JOIN_SECRET_FOUNDING, JOIN_SECRET_ALWAYS };

/* ------------------------------------------------------------------ authors */

enum author_kind {
    AUTHOR_CLUSTER, /* The cluster itself; also every command of a level below ACCESS_LEVEL. */
    AUTHOR_ROOT,    /* Root or the daemon's user, on a member's Unix socket. Never refused. */
    AUTHOR_UNIX,    /* Another user on a member's Unix socket. */
    AUTHOR_KEY,     /* A caller on TLS, with or without a key. */
    AUTHOR_PLAIN,   /* A caller on TCP without TLS. */
    AUTHOR_GUEST,   /* A caller that has proved an invitation or the cluster secret. */
    AUTHOR_WEB,     /* The user of holdfast-web, for itself: reads, and writes the registry. */
    /* Web users, as holdfast-web has authenticated them. */
    AUTHOR_ACCOUNT,     /* By the password of an account. */
    AUTHOR_TOKEN,       /* By a token; `key` is its digest. */
    AUTHOR_CERTIFICATE, /* By a client certificate. */
    AUTHOR_ANONYMOUS,   /* Not at all. */
    AUTHOR_KIND_END
};
const char *author_kind_name(enum author_kind kind); /* "root", "unix", "key", ... */

/* A caller, as the node that it called has authenticated it. Pointers are borrowed. */
struct author {
    enum author_kind kind;
    uint32_t node;        /* The node that was called. */
    const char *address;  /* From where the caller came; NULL: through the Unix socket. */
    uint32_t uid;         /* AUTHOR_ROOT, AUTHOR_UNIX, AUTHOR_WEB, AUTHOR_ACCOUNT. */
    const uint32_t *gids; /* AUTHOR_UNIX, AUTHOR_ACCOUNT. */
    unsigned gid_count;
    struct key_id key;   /* AUTHOR_KEY, AUTHOR_GUEST, AUTHOR_TOKEN, AUTHOR_CERTIFICATE. */
    const char *subject; /* Subject of `key`, as certified by a CA; else NULL. */
    /* Only of web users. */
    const char *account; /* AUTHOR_ACCOUNT: its name. */
    enum access role;    /* Given by holdfast-web, beside what the list grants. */
    bool operates;       /* In a command: the call needs only ACCESS_OPERATE. */
};

static inline bool author_is_web_user(const struct author *who)
{
    return who->kind >= AUTHOR_ACCOUNT;
}

/* Return whether the access of `who` is independent of the access list. */
bool author_bypasses_access_list(const struct author *who);

/* Get what `who` may do. cluster_apply() asks the same of each command's author, so a call that is
 * in flight when its caller loses the permission is refused with ERROR_ACCESS_DENIED. */
enum access cluster_access(const struct cluster *c, const struct author *who);
enum access cluster_access_if_secured(const struct cluster *c, const struct author *who);
/* Return whether an entry denies `who` all access, even to lock its own resource. */
bool author_is_denied(const struct cluster *c, const struct author *who);

/* In an authorship, a guest's name is followed by this text, its inviter and ")". */
#define AUTHOR_INVITED_BY " (invited by "

struct author_text {
    char text[256];
};
/* Get the name under which `who` is shown and can be granted access: "ops", "uid:1000",
 * "subject:CN=ops", "token:ci". Names that are only shown: "root", "cluster", "node:n1",
 * "anonymous", "web:alice" (an account), "service:web", and the beginning of an unlisted key. */
struct author_text author_name(const struct cluster *c, const struct author *who);
/* Get the message that explains to `who` why it lacks the access `needed`, and how to get it. */
struct author_text author_refusal(const struct cluster *c, const struct author *who,
                                  enum access needed);

/* ------------------------------------------------------------------ entries */

struct access_entry {
    char *name;        /* "ops" (a user), "uid:1000", "gid:27", "subject:CN=ops", "token:ci". */
    struct key_id key; /* Of a user; the digest of a token. */
    enum access granted;
    bool denied;
    char *by; /* The name of the author who made the grant or the invitation; or NULL. */
};

/* A grant sets the level, up or down. A grant to a denied name is refused: only ACCESS_UNDENY,
 * which keeps the grant and the key, and ACCESS_REMOVE lift a denial. */
enum access_change {
    ACCESS_GRANT_READ = 1,
    ACCESS_GRANT_FULL,
    ACCESS_DENY,
    ACCESS_REMOVE,
    ACCESS_UNDENY,
    ACCESS_CREATE_TOKEN,
};

bool cluster_is_secured(const struct cluster *c);
/* Return whether an administrator has ever opened the cluster again. From then on the cluster's own
 * COMMAND_CLUSTER_SECURE is refused. */
bool cluster_was_opened(const struct cluster *c);
/* Walk the entries by name. Start with NULL; NULL is the end. They are the items of one array. */
const struct access_entry *cluster_next_access_entry(const struct cluster *c,
                                                     const struct access_entry *after);
/* Find an access entry by name; NULL: there is none. */
const struct access_entry *cluster_access_entry(const struct cluster *c, const char *name);
const struct access_entry *cluster_user_with_key(const struct cluster *c, const struct key_id *key);
/* Call `visit` for each entry that names `who`: its key, subject, uid, or one of its groups. */
typedef void (*access_entry_callback)(const struct access_entry *e, void *data);
void cluster_for_each_author_entry(const struct cluster *c, const struct author *who,
                                   access_entry_callback visit, void *data);
/* Get the index of the last command that changed an entry, a key of a node, or whether the cluster
 * is secured; 0: none has. As in a fencing token, the number of recoveries is in the high bits. */
uint64_t cluster_access_index(const struct cluster *c);

/* ------------------------------------------------------------ keys of nodes */

/* The keys of a server of the raft configuration. An initial member has keys before it is first up.
 * The command that evicts a node removes its keys. No key is listed twice, for nodes or for
 * users. */
struct node_keys {
    uint32_t node;
    struct key_id keys[NODE_KEYS_MAX]; /* keys[1] is none, except during a change of key. */
};

const struct node_keys *cluster_node_keys(const struct cluster *c, uint32_t node); /* Or NULL. */
/* Walk by node id. Start with NULL; NULL is the end. */
const struct node_keys *cluster_next_node_keys(const struct cluster *c,
                                               const struct node_keys *after);

/* -------------------------------------------------------------- invitations */

enum invitation_role { INVITE_NODE = 1, INVITE_READER, INVITE_ADMINISTRATOR };

struct invitation_id {
    uint8_t bytes[16]; /* All zero: none. */
};
bool invitation_id_is_none(const struct invitation_id *id);

/* The state's part of a token (net/auth/proof.h). It is not enough to join with. */
struct invitation_secrets {
    uint8_t guest_digest[32]; /* Digest of what the guest must show. */
    uint8_t member_key[32];   /* With this, a member proves to the guest that it is one. */
};

struct invitation {
    struct invitation_id id;
    char *name; /* The only name that the guest may have. */
    enum invitation_role role;
    struct invitation_secrets secrets;
    uint64_t until_ms;     /* On the clock of cluster_call_ms(). */
    struct key_id used_by; /* Only this key may use it again: its answer may have been lost. */
    struct author by;      /* The inviter. Losing full access revokes the invitation. */
    char *by_name;         /* The inviter's name at that time: its key may be unlisted by now. */
};

/* A name has at most one open invitation as a user, and one as a node: a new one revokes the old
 * one. Used and expired invitations are kept for a while, so that a refusal can say which it is. */
const struct invitation *cluster_invitation(const struct cluster *c,
                                            const struct invitation_id *id); /* Or NULL. */
/* Walk in order of creation. Start with NULL; NULL is the end. */
const struct invitation *cluster_next_invitation(const struct cluster *c,
                                                 const struct invitation *after);

#endif
