/* Affinity and anti-affinity of groups, by node, site and rack. */
#ifndef HOLDFAST_GROUPMGR_STATE_AFFINITY_H
#define HOLDFAST_GROUPMGR_STATE_AFFINITY_H

#include "groupmgr/state/record.h"

/* Set `list` to the affinity classes named in `names`. `table` owns the classes. */
void class_list_set(struct affinity_class **table, struct class_list *list,
                    const struct strings *names);
bool class_list_equals(struct affinity_class **table, const struct class_list *list,
                       const struct strings *names);
void class_list_count(const struct class_list *list, const struct node_record *n, int by);
/* Count the groups on `n`, other than `g`, that have a class in `list`. `list` must be one of the
 * class lists of `g`. A group that has two of these classes counts twice. */
unsigned class_list_count_others(const struct class_list *list, const struct group_record *g,
                                 const struct node_record *n);
bool groups_are_anti_affine(const struct group_record *a, const struct group_record *b);
/* Get the highest Priority among the groups on node `n` that have an anti-affinity class in `list`.
 * A group that is moving to `n` counts as higher than any. */
uint32_t class_list_top_priority(const struct class_list *list, const struct node_record *n);
void update_sites_and_racks(struct cluster *c);
void classes_release(struct affinity_class **table);
const char *verify_affinity_classes(const struct cluster *c);

#endif
