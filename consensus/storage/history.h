/* Reads the past that raft's folder still holds: a snapshot, and the entries after it in order.
 * Raft may run meanwhile: this only reads, and starts anew when a file goes away. It blocks, so do
 * not call it on the loop. */
#ifndef HOLDFAST_CONSENSUS_STORAGE_HISTORY_H
#define HOLDFAST_CONSENSUS_STORAGE_HISTORY_H

#include <stddef.h>
#include <stdint.h>

struct history_reader {
    /* Return whether to begin with this state. Called for the newest snapshot first, then for older
     * ones, until this returns true. `state` is what consensus_callbacks.snapshot had written. */
    bool (*snapshot)(uint64_t position, const uint8_t *state, size_t len, void *data);
    /* Called if snapshot() never returned true: begin with an empty state. */
    void (*empty)(void *data);
    /* Called for each command of an entry, in order; `position` as in consensus_callbacks. Returns
     * false once enough has been read. */
    bool (*command)(uint64_t position, uint64_t stamp_ms, const uint8_t *command, size_t len,
                    void *data);
    void *data;
};

/* Returns 0; ERROR_NOT_FOUND if the past that is kept begins later than the reader wants
 * (snapshot() never returned true, and the first entries are gone); ERROR_RETRY if files went away
 * in each attempt; ERROR_FILE_CORRUPT or the code of a failed read. For all codes but 0, *ret_why
 * is a text to free. */
[[nodiscard]] uint32_t history_read(const char *dir, const struct history_reader *reader,
                                    char **ret_why);

#endif
