/* Shared by rollback.c, which gets the others' agreement to the start of this node,
 * rollback_answer.c, which answers the others, and rollback_log_end.c. */
#ifndef HOLDFAST_NODE_MEMBERSHIP_ROLLBACK_PRIVATE_H
#define HOLDFAST_NODE_MEMBERSHIP_ROLLBACK_PRIVATE_H

#include "node/membership/rollback.h"

enum {
    OTHERS_MAX = 2 * 64, /* Servers, and other nodes that say hello. */
    TEXT_BYTES_MAX = 300,
};

enum phase { PHASE_ASKING, PHASE_WRITING, PHASE_TELLING, PHASE_RELEASED, PHASE_FORGOTTEN };

/* Another node that is asked and notified. */
struct other {
    struct rollback *marks;
    uint32_t id;
    bool server, voter; /* Role in the newest configuration that is known. */
    bool asking, hailing, telling; /* Calls under way: "ask", "who", "keep". */
    bool is_silent;               /* Connected, but "who" was not answered in time. */
    bool agrees;                  /* Asked, and has agreed. */
    bool keeps;                   /* Has kept this node's mark, on the present connection. */
    bool is_old;                  /* COMPAT(level 2): has programs that know no marks. */
    uint64_t spoken_ms;           /* When it was last asked or notified. */
    uint64_t hailed_ms;           /* When "who" was last called. */
    uint64_t log_term, log_index; /* Where its log ended when it last answered; 0: not known. */
    struct reach committed;       /* The last entry that it knew to be committed then. */
    struct reach told;            /* This node's reach, as reported on the present connection. */
};

struct refusal {
    uint32_t id; /* 0: this entry is free. */
    char *text;
    uint64_t at_ms;
};

struct rollback {
    struct rollback_config config;
    struct consensus *consensus;
    uv_timer_t timer;
    enum phase phase;
    uint64_t disk;
    uint64_t process; /* Random; distinguishes processes with the same directory. */
    struct mark mark; /* The newest in this directory. */
    char text[48];
    struct other others[OTHERS_MAX];
    unsigned other_count;
    uint64_t configuration; /* Index of the entry that brought the known configuration, */
    struct reach source;    /* and the end of the log that has it. */
    bool self_votes;
    uint64_t began_ms, met_ms;
    uint64_t released_ms; /* When raft was released; 0: not yet. */
    bool explained;
    uv_work_t writing;
    uint32_t write_code;
    struct reach reach; /* How far this node's log reaches. */
    unsigned turn;      /* Place in `others` from which the next non-voter to tell is looked for. */
    struct reach owed;  /* The longest log of the others, if this directory is a copy with a
                         * shorter one; zeros: it is not. */
    struct reach caught_up;   /* End of this log when it was as long as `owed`; or zeros. */
    struct refusal refusals[OTHERS_MAX];
    char *own_fault; /* Fault that this directory's own files show, or NULL. Owned. */
    bool closing;
};

static inline bool reach_is_less(const struct reach *a, const struct reach *b)
{
    return a->term < b->term || (a->term == b->term && a->index < b->index);
}

/* Choose the peers to notify of this node's last log index, skipping those that know it, and return
 * their number. A voter notifies all of them; a non-voter notifies the voters, and the non-voter
 * whose turn it is. */
unsigned marks_choose_hearers(struct rollback *m, struct other *ret[OTHERS_MAX]);
void marks_send_reach(struct rollback *m);

/* Keep this node out of raft: its directory has forgotten something, as `message` says. */
void marks_forget(struct rollback *m, const char *message);

#endif
