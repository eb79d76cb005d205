/* Reads the daemon's answers, and formats their parts. The texts are allocated in `a`, and
 * sanitized for a terminal. Any thread. */
#ifndef HOLDFAST_CLIENTS_COMMON_ANSWERS_H
#define HOLDFAST_CLIENTS_COMMON_ANSWERS_H

#include "clients/common/tree.h"

/* Return whether the map `v` has the string `text` under `key`. */
bool field_equals(const struct value *v, const char *key, const char *text);

/* Format any value for people: "-" for nothing, "yes"/"no", lists joined by commas, bytes in hex.
 * The text is sanitized. */
const char *text_value(struct arena *a, const struct value *v);
/* Get text_value() of the value that map `v` has under `key`. */
const char *text_field(struct arena *a, const struct value *v, const char *key);
/* Like text_field(), with `otherwise` in place of "-". */
const char *text_field_or(struct arena *a, const struct value *v, const char *key,
                          const char *otherwise);
/* Get the state that `v` has under `key`: "Online". For a group, resource or event, the state is
 * "Offline (unconfirmed)" or "Pending (unconfirmed)" if a lost node may still run the object. */
const char *text_state(struct arena *a, const struct value *v, const char *key);
/* Returns whether `text`, from text_value() or text_field(), has a value: it is not "-" or "". */
bool text_is_known(const char *text);
/* Get where a group or resource is: its owner, or the nodes that run its copies. The result can
 * follow "STATE on". */
const char *text_owner(struct arena *a, const struct value *object);

bool object_is_locked(const struct value *object);
/* Get "locked by root: nightly backup (and 1 more lock)"; "" without a lock. If the lock is not of
 * `object` itself, the text begins with the resource or copy: "db is locked by ...". */
const char *text_locked(struct arena *a, const struct value *object);
/* Get text_locked() of a locked group as a sentence, even if the node lists no locks. */
const char *text_group_lock(struct arena *a, const struct value *group);

/* Get the resource whose failed stop made the last operation of `object` fail. `object` is a group
 * or that resource itself. NULL: the last operation did not fail in this way. */
const struct value *find_unstopped_resource(const struct value *object);
/* Get "resource vm could not be stopped, and is still running: no space for its state". */
const char *text_failed_stop(struct arena *a, const struct value *resource);
bool state_is_pending(const char *state);
/* Return whether nothing in the group is pending. A resource may be pending even if the group is
 * Failed. */
bool group_is_settled(struct arena *a, const struct value *group);

/* Find the mode `name`, such as "cluster-stopped", among the `modes` of `answer`; or NULL. */
const struct value *cluster_mode(const struct value *answer, const char *name);
/* Find the mode of a release, or of an unfinished adoption; or NULL. */
const struct value *cluster_management_mode(const struct value *answer);
/* Count the resources of `group` whose `at_cluster_start` is `word`. */
unsigned count_at_cluster_start(const struct value *group, const char *word);

#endif
