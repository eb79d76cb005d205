/* The lists of access.h as the state keeps them: entries, keys of nodes, invitations. The functions
 * here store what they are given; commands/access.c and commands/invitation.c check it first.
 * Private to groupmgr.
 *
 * Invariants (access_fault() checks them):
 * - no key is listed twice;
 * - no evicted or vacant node has a key;
 * - the creator of each unused invitation has full access, and called a node that is still a
 *   member, unless no member is up;
 * - below ACCESS_LEVEL all lists are empty, and the cluster is open. */
#ifndef HOLDFAST_GROUPMGR_STATE_ACCESS_LIST_H
#define HOLDFAST_GROUPMGR_STATE_ACCESS_LIST_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

/* The kernel shows this number for each user or group that a container does not map. */
enum { UNMAPPED_ID = 65534 };

enum entry_form { ENTRY_INVALID, ENTRY_USER, ENTRY_UID, ENTRY_GID, ENTRY_SUBJECT, ENTRY_TOKEN };
/* Return what `name` (NULL is fine) names. *ret_number is written for ENTRY_UID and ENTRY_GID. */
enum entry_form entry_form_from_name(const char *name, uint32_t *ret_number);

struct access_entry *entry_find(const struct cluster *c, const char *name);
struct access_entry *entry_with_key(const struct cluster *c, const struct key_id *key);
/* Insert an entry that grants nothing. Pointers to other entries become invalid. */
struct access_entry *entry_insert(struct cluster *c, const char *name);
void entry_set_by(struct access_entry *e, const char *name); /* Copies `name`, which may be NULL. */
void entry_remove(struct cluster *c, struct access_entry *e);

uint32_t node_with_key(const struct cluster *c, const struct key_id *key); /* 0: none. */
void node_keys_set(struct cluster *c, const struct node_keys *keys);
/* Return whether node `id` was evicted, or has given up its data directory. */
bool node_is_gone(const struct cluster *c, uint32_t id);
/* Remove the keys of node `id`, which is gone, and the invitations that were made through it. */
void access_forget_node(struct cluster *c, uint32_t id);
/* Remove all invitations, and the keys of all nodes but `self`. */
void access_keep_only_node(struct cluster *c, uint32_t self);

struct invitation *invitation_find(const struct cluster *c, const struct invitation_id *id);
/* Append a copy of `i`. Pointers to other invitations become invalid. */
void invitation_insert(struct cluster *c, const struct invitation *i);
void invitation_remove(struct cluster *c, struct invitation *i);
/* Return whether calls through an evicted node are accepted, because no member is up. That node
 * then leads, and may have the only replica: a member can come back only by its invitation. */
bool access_allows_evicted_nodes(const struct cluster *c);
/* Return whether `who` may have unused invitations. */
bool author_may_invite(const struct cluster *c, const struct author *who);
/* Remove the unused invitations whose creators may no longer invite. */
void invitations_revoke_unauthorized(struct cluster *c);

/* Get what cluster_access_index() is after a change by the present command. A recovery may take the
 * log's index back, and signed endorsements and logins rely on this number: so it is built like a
 * fencing token. */
uint64_t access_index_now(const struct cluster *c);
/* Note that an entry, a key of a node or `secured` has changed. Removes the unused invitations of
 * creators that have lost their permission by the change. */
void access_changed(struct cluster *c);
/* Record an event of the cluster, with a text. */
void access_event(struct cluster *c, enum cause cause, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void access_release(struct cluster *c);

/* access_snapshot.c: the field "access" of a snapshot. Its digest is 0 while there is none. */
void access_write(const struct cluster *c, struct field_writer *w);
bool access_read(struct cluster *c, struct field_reader *r);
uint64_t access_digest(struct cluster *c);
/* Get what is wrong with the lists; NULL: nothing. */
const char *access_fault(const struct cluster *c);

#endif
