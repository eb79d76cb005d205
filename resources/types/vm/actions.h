/* The numbers of OfflineAction and of the instruction "Virtual Machine". Programs written for
 * Windows know them as VM_RESDLL_CONTEXT. */
#ifndef HOLDFAST_RESOURCES_VM_ACTIONS_H
#define HOLDFAST_RESOURCES_VM_ACTIONS_H

enum action {
    ACTION_TURN_OFF,
    ACTION_SAVE,
    ACTION_SHUT_DOWN,
    ACTION_SHUT_DOWN_FORCE,
    ACTION_MIGRATE, /* Only in a move. */
};

#endif
