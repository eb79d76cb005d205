/* The places where a resource keeps its data, as its owner has reported them. Pure.
 *
 * Invariant: a resource starts only where its data is. Data on a node's own disk *pins* its group:
 * only that node can run the group, or a node with the same root directory on the same machine.
 * At each start, the owner checks the mount of each place (node/services/executor/data.c).
 *
 * A place does not *count* if the resource's MayDiffer covers it, or if a file system of the group
 * or of a same-node provider has taken its directory. It is forgotten when the resource moves or
 * comes online in spite of it, or when its data is gone. But an accepted place on an own disk
 * follows the resource, and counts again without the acceptance. Copies and promotions pin nothing.
 *
 * A place names no node. Data on an own disk is on the group's owner, since the group cannot leave
 * it, unless that node was evicted or replaced. */
#ifndef HOLDFAST_GROUPMGR_STATE_RESOURCES_DATA_PLACES_H
#define HOLDFAST_GROUPMGR_STATE_RESOURCES_DATA_PLACES_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

/* The first functional level with data places, fitness and `life.root`. */
constexpr uint32_t DATA_PLACES_LEVEL = 8;
/* The most places of each kind that a resource has. Further ones are ignored. */
constexpr unsigned DATA_PLACES_MAX = 16;

enum data_kind : uint32_t {
    DATA_ON_OWN_DISK,
    DATA_ON_MOUNT,       /* The service writes to a mount that other nodes can have, too. */
    DATA_NAMED_ON_MOUNT, /* A property names the path. It counts only as long as one does. */
    DATA_ON_GROUP_MOUNT, /* The mount appears with a start of the group, and so moves with it. */
    DATA_KIND_COUNT
};

/* Each text passes name_is_valid(). */
struct data_place {
    enum data_kind kind;
    char path[NAME_BYTES_MAX + 1];
    char mount_point[NAME_BYTES_MAX + 1];
    char type[NAME_BYTES_MAX + 1];
    char source[NAME_BYTES_MAX + 1];
};

/* Get the `text` of the REPORT_DATA_PLACE for `place`. The caller frees it. */
char *data_place_format(const struct data_place *place);
/* Parse the `code` and `text` of such a report (untrusted; `text` may be null). */
[[nodiscard]] bool data_place_parse(uint32_t code, const char *text, struct data_place *ret);
/* Return whether a report of `place` would add it to the places of `r`. */
bool data_place_is_news(const struct resource *r, const struct data_place *place);
/* Iterate over all places of `r`, or over those that count. Begin with null; null is the end. */
const struct data_place *resource_next_stored_place(const struct resource *r,
                                                    const struct data_place *after);
const struct data_place *resource_next_data_place(const struct resource *r,
                                                  const struct data_place *after);

/* Data that keeps a group on one node. All is borrowed until the next command. */
struct data_pin {
    const struct resource *resource; /* Null: there is no such data. */
    const char *path;
    const char *node; /* The name of the node that has the data. */
    bool is_lost;     /* The node with the data was evicted or replaced. */
};

/* Get the first data of the resource, or of the group's resources, that `n` lacks. */
struct data_pin resource_data_missing_on(const struct resource *r, const struct node *n);
struct data_pin group_data_missing_on(const struct group *g, const struct node *n);
/* Get the first data of `g` that any node but a witness lacks. */
struct data_pin group_data_pin(const struct cluster *c, const struct group *g);
/* Like group_data_pin(), but only if `g` must wait because no node with that data is up. */
struct data_pin group_awaited_data(const struct cluster *c, const struct group *g);
/* Get the name of the node whose own disk has the data of `r`, which must have such a place. */
const char *resource_data_node_name(const struct resource *r);
/* `r` must not be the resource of a set itself. */
bool resource_has_data_on_owner(const struct resource *r);
/* Write a refusal that names the data and the ways out, and return its error code. */
uint32_t refuse_pinned(struct reply *reply, struct data_pin pin);

/* ---------------------------------------------------------- for the rules */

/* Add a copy of `place`, for which data_place_is_news() is true. */
void data_places_add(struct cluster *c, struct resource_record *r, const struct data_place *place);
/* Forget the places of `r` on an own disk that have this `path`. */
void data_places_forget_path(struct cluster *c, struct resource_record *r, const char *path);
/* Call this before `r` comes to the owner `next`. */
void data_places_follow_owner(struct cluster *c, struct resource_record *r,
                              const struct node *next);
/* Call this when `r` has come online. The caller calls digest_touch(). */
void data_places_on_online(struct resource_record *r);
/* Call this before `n` is evicted or replaced. */
void data_places_lose_node(struct cluster *c, const struct node_record *n);
void data_places_free(struct resource_record *r);
void data_places_write(const struct resource_record *r, struct field_writer *w);
void data_places_read(struct field_reader *reader, struct resource_record *r);

#endif
