/* Shared by rollback.c, which gets the others' agreement to the start of this node,
 * rollback_answer.c, which answers the others, and rollback_log_end.c. */
#ifndef HOLDFAST_NODE_MEMBERSHIP_ROLLBACK_PRIVATE_H
#define HOLDFAST_NODE_MEMBERSHIP_ROLLBACK_PRIVATE_H

#include "node/membership/rollback.h"

enum {
    OTHERS_MAX = 2 * 64, /* Servers, and other nodes that say hello. */
    TEXT_BYTES_MAX = 300,
};

enum phase { PHASE_ASKING, PHASE_WRITING, PHASE_ANNOUNCING, PHASE_RELEASED, PHASE_EXCLUDED };

/* Another node, which must agree to this node's generation and keep it. */
struct rollback_peer {
    struct rollback *rollback;
    uint32_t id;
    bool server, voter; /* Role in the newest configuration that is known. */
    bool ask_pending, who_pending, keep_pending; /* Calls under way: "ask", "who", "keep". */
    bool is_silent;               /* Connected, but "who" was not answered in time. */
    bool agrees;                  /* Asked, and has agreed. */
    bool keeps;                   /* Has kept this node's generation, on the present connection. */
    bool is_old;                  /* COMPAT(level 2): has programs that know no generations. */
    uint64_t contacted_ms;        /* When it was last asked or notified. */
    uint64_t who_sent_ms;         /* When "who" was last called. */
    uint64_t log_term, log_index; /* Where its log ended when it last answered; 0: not known. */
    struct log_position committed; /* The last entry that it knew to be committed then. */
    struct log_position reported;  /* Own position, as sent on the present connection. */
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
    struct generation generation; /* The newest in this directory. */
    char text[48];
    struct rollback_peer others[OTHERS_MAX];
    unsigned other_count;
    uint64_t configuration; /* Index of the entry that brought the known configuration, */
    struct log_position source; /* and the end of the log that has it. */
    bool self_votes;
    uint64_t began_ms, contacted_ms;
    uint64_t released_ms; /* When raft was released; 0: not yet. */
    bool wait_is_logged;
    uv_work_t writing;
    uint32_t write_code;
    struct log_position position; /* How far this node's log reaches. */
    unsigned next_non_voter;      /* Index in `others` of the next non-voter to notify. */
    /* The longest log of the others, if this directory is a copy with a shorter one; else zeros. */
    struct log_position required;
    struct log_position caught_up; /* End of this log when it reached `required`; or zeros. */
    struct refusal refusals[OTHERS_MAX];
    char *own_fault; /* Fault that this directory's own files show, or NULL. Owned. */
    bool closing;
};

static inline bool log_position_is_less(const struct log_position *a, const struct log_position *b)
{
    return a->term < b->term || (a->term == b->term && a->index < b->index);
}

/* Choose the peers to notify of this node's last log index, skipping those that know it, and return
 * their number. A voter notifies all of them; a non-voter notifies the voters, and the non-voter
 * whose turn it is. */
unsigned rollback_choose_recipients(struct rollback *m, struct rollback_peer *ret[OTHERS_MAX]);
void rollback_send_position(struct rollback *m);

/* Keep this node out of raft: its data directory was rolled back or copied, as `message` says. */
void rollback_exclude_self(struct rollback *m, const char *message);

#endif
