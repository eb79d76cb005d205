/* Delays writes to the log until a cut of the log has happened.
 *
 * A cut (a truncation, or an installed snapshot that replaces the log) is done by raft_uv on a
 * thread, and raft_uv reports no error of it (hazard unreported-truncate-error). Only the files in
 * the directory show whether it succeeded (segments.h). Until the files show success, writes and
 * further cuts are held. The held calls are then made in their original order.
 *
 *     NONE -> CUT: writes under way end, segments are closed, one is written anew
 *      ^       |
 *      +-------+ the folder shows it; held calls are made, up to the next cut
 *
 * Invariant: the next start loads a log that raft has had in memory. If the node crashes during a
 * cut, acked_cut() still reports that cut at the next start. In that case, all entries in the
 * folder beyond the cut point belong to the old log, no matter which step of the cut failed or was
 * not reached. segments_repair() then makes a valid log from the files. acked_cut() is cleared, on
 * the disk as well, before anything is written after the cut.
 *
 * Once the folder shows that a cut succeeded, only a write can change that, and all writes are held
 * here.
 *
 * Entries and cuts are also held while a full segment is still open although much has been written
 * after it: cut_hold_until_closed().
 *
 * A call for which raft_uv removes files waits for a check of the files, and all calls are held
 * while an open segment that has vanished is written again: keep_files.c.
 *
 * Entries are also held while many are being written: raft_uv gathers the entries that arrive
 * meanwhile in one buffer, and copies that buffer for each call. With 30 MB, this blocked the loop
 * for 0.1 s. Loop thread only; another thread may call cut_look() on a copy. */
#ifndef HOLDFAST_CONSENSUS_STORAGE_CUT_H
#define HOLDFAST_CONSENSUS_STORAGE_CUT_H

#include <stddef.h>
#include <stdint.h>

enum {
    CUT_PATIENCE_MS = 10000,    /* Longest wait for the disk after earlier writes have ended. */
    CUT_WRITING_BYTES = 1 << 20 /* Hold entries while this many bytes are being written. */
};

/* A call that may be held. Embedded in the caller's struct. */
struct cut_call {
    /* Make the call or, if `cancelled`, tell its caller so. Runs once, and may free `call`. */
    void (*go)(struct cut_call *call, bool cancelled);
    bool cuts;    /* The call begins a cut, unless it is cancelled. */
    bool removes; /* raft_uv may remove files for it: a cut, or a snapshot. */
    size_t bytes; /* Size of the entries that it writes. */
    bool gone;
    struct cut_call *next;
};
#define CUT_CALL_OF(p, type) ((type *)((char *)(p)-offsetof(type, call)))

struct cut {         /* Private, except: */
    const char *dir; /* folder of the log; NULL: assume that each cut succeeds; */
    unsigned flying; /* calls under way; */
    unsigned taking; /* own snapshots being written; */
    size_t writing;  /* bytes of entries being written; */
    bool paused;     /* all calls are held; */
    bool needs_check; /* calls that remove files wait for cut_go_on_checked(). */
    uint64_t index;  /* The log must end before this entry; 0: no cut. */
    bool unclosed;   /* Calls are held until full segments are closed. */
    uint64_t looked_ms, waited_ms;
    struct cut_call *held, **held_tail;
};

void cut_init(struct cut *c);
/* Make a call now, or after those that are held. */
void cut_do(struct cut *c, struct cut_call *call);
/* Note that a cut at `index` begins. The go() function of the call that cuts must call this. */
void cut_begin(struct cut *c, uint64_t index);
/* Hold calls until all full segments are closed. raft_uv closes them on a thread, one after the
 * other, and reports no error of it. No later segment may be closed after one that stays open: the
 * next start would find a gap (snapshot.c). An open segment need not mean an error: a disk may
 * write entries quickly but rename files slowly. */
void cut_hold_until_closed(struct cut *c);
/* Check whether the cut, or the closing of full segments, has finished. Call cut_look() at the end
 * of every turn of the loop. */
enum cut_state { CUT_NONE, CUT_UNDER_WAY, CUT_DONE, CUT_FAILED, CUT_UNCLOSED };
enum cut_state cut_look(struct cut *c, uint64_t now_ms);
/* Note that the cut is done, after acked_set_cut() has cleared it on the disk. */
void cut_end(struct cut *c);
/* Make the held calls, up to the next cut. A cut waits for a snapshot that is being taken:
 * otherwise raft_uv would lose the cut (UvBarrier gives the cut a barrier of its own, which is
 * dropped with the segment if another barrier is pending). */
void cut_go_on(struct cut *c);
/* As cut_go_on(), right after a check of the files. If the check has not left them `whole`, a cut
 * is still held: raft_uv crashes if it does not find the segment to cut. */
void cut_go_on_checked(struct cut *c, bool whole);
/* Return whether cut_go_on_checked() would make a call now. */
bool cut_awaits_check(const struct cut *c, bool whole);
/* The log is closed: cancel what is held. */
void cut_cancel(struct cut *c);

#endif
