/* Stores the progress of a group's check before a move (groupmgr/state/placement/move_check.h). */
#ifndef HOLDFAST_GROUPMGR_STATE_MOVE_CHECK_STATE_H
#define HOLDFAST_GROUPMGR_STATE_MOVE_CHECK_STATE_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/placement/move_check.h"
#include "groupmgr/state/record.h"

/* Lasts as long as the operation. After it has failed a drain, it lasts until the next move. */
struct move_check {
    uint64_t awaited;      /* Index of the command that asked for the check; 0: it is over. */
    bool has_named_target; /* No other node may be tried. */
    uint32_t *unfit;       /* Ids of the nodes that are ruled out; they may have been evicted. */
    unsigned unfit_count;
    char *reasons; /* Why they are unfit. NULL if there is none, or a target has passed. */
};

static inline bool move_awaits_check(const struct group_record *g)
{
    return g->move_check != NULL && g->move_check->awaited != 0;
}

/* Return whether the operation of `g` is being undone because no target fits. */
bool move_check_has_refused(const struct group_record *g);
/* Make the operation of `g` wait for a check of its present target, or end that wait. */
void move_check_set_awaited(struct group_record *g, bool is_awaited);
void move_check_add_unfit(struct group_record *g, uint32_t node, const char *reason);
void move_check_forget_reasons(struct group_record *g);
/* Get the nodes (node_bit()) that the checks of the last move have ruled out. */
uint64_t move_check_unfit_nodes(const struct group_record *g);
/* Call this when the running operation of `g` ends or is replaced. */
void move_check_on_operation_end(struct group_record *g);
void move_check_free(struct group_record *g);

void move_check_write(const struct group_record *g, struct field_writer *w);
void move_check_read(struct group_record *g, struct field_reader *r);

#endif
