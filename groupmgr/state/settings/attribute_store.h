/* Stores the written attributes (groupmgr/state/placement/attributes.h). A NULL node stands for the
 * cluster. No function here runs a rule. Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_ATTRIBUTE_STORE_H
#define HOLDFAST_GROUPMGR_STATE_ATTRIBUTE_STORE_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/record.h"

const struct attribute *attribute_find(const struct cluster *c, const struct node_record *n,
                                       const char *name, enum attribute_lifetime lifetime);
/* Store a copy of the attribute `a`. The caller ensures that ATTRIBUTES_MAX is not exceeded. */
void attribute_put(struct cluster *c, struct node_record *n, const struct attribute *a);
void attribute_remove(struct cluster *c, struct node_record *n, const char *name,
                      enum attribute_lifetime lifetime);
void attributes_expire(struct cluster *c, struct node_record *n);
/* Remove the permanent attributes that would hide a value of the property Attributes. */
void drop_attributes_hiding_property(struct node_record *n);
const char *attribute_from_node_property(const struct node_record *n, const char *name);
void attribute_store_release(struct attribute_store *store);

/* Get the first of `conditions` that the attributes of node `n` do not meet; NULL: none. */
const char *first_unmet_condition(const struct strings *conditions, const struct node_record *n);

/* Get the digest of all attributes; 0 if no attribute is stored. */
uint64_t attributes_digest(const struct cluster *c);
/* Write and read the field "attributes" of a snapshot. Reading needs the nodes. */
void attributes_write(const struct cluster *c, struct field_writer *w);
bool attributes_read(struct cluster *c, struct field_reader *r);
const char *verify_attributes(const struct cluster *c, enum check_scope scope);

#endif
