/* Finds the identities of processes, by name. Each identity is looked up and stored once. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_ACCOUNTS_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_ACCOUNTS_H

#include <sys/types.h>

#include "resources/inspect/start_record.h"

/* A zeroed struct is valid. Its accounts last until accounts_release(). */
struct accounts {
    struct known_account *known;
    struct arena arena;
};

/* For a process whose identity is not known: nothing is then claimed about permissions. */
extern const struct record_account account_of_root;

/* Get the present identity of a process; NULL if it is gone. May wait for a directory service. */
const struct record_account *accounts_find_for_process(struct accounts *all, pid_t pid);
/* Get a lasting copy of an account that was read from a record. */
const struct record_account *accounts_keep(struct accounts *all, const struct record_account *read);
void accounts_release(struct accounts *all);

#endif
