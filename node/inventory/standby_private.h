/* Shared by standby.c (what is checked when), standby_check.c (one check) and standby_peers.c (the
 * exchange of results). */
#ifndef HOLDFAST_NODE_INVENTORY_STANDBY_PRIVATE_H
#define HOLDFAST_NODE_INVENTORY_STANDBY_PRIVATE_H

#include "groupmgr/groupmgr.h"
#include "node/inventory/standby.h"

enum {
    LACK_BYTES_MAX = 500,
    LACKS_PER_NODE_MAX = 100, /* A node publishes no more; the next show when these are fixed. */
    PREDICTIONS_PER_NODE_MAX = 256,
    REQUESTS_MAX = 8,
};

struct standby {
    struct standby_config config;
    uv_timer_t timer;
    bool closing;
    struct subject *subjects; /* By id. */
    uint64_t next_group;      /* Where the pass over the groups goes on; 0: it begins again. */
    uint64_t pass;
    unsigned running;
    bool changed; /* The subjects have other lacks than `lacks` says. */
    struct lacks lacks, predictions;
    struct requested {               /* Checks of standby_predict(). */
        struct standby_check *check; /* NULL: this entry is free. */
        standby_predicted done;
        void *data;
    } requested[REQUESTS_MAX];
    uint64_t send_at_ms; /* 0: this node has nothing to repeat. */
    struct heard {
        uint32_t node; /* 0: this entry is free. */
        uint64_t at_ms;
    } heard[NODES_MAX];
};

/* standby_check.c */

struct standby_check;
/* `lack` is "" if the resource could start, and NULL if the check has failed. With a lack,
 * `disk` has an unknown guard, and the lack as its reason. */
typedef void (*standby_check_done)(const char *lack, const struct disk_report *disk, void *data);
/* Return whether the type of `r` may lack anything on a node that has the type. */
bool standby_check_applies(const struct resource *r);
/* Start a check of `r`. `done` is called once, later. */
struct standby_check *standby_check_start(const struct standby_config *config,
                                          const struct resource *r, standby_check_done done,
                                          void *data);
/* Like standby_check_start(), for a map that standby_write_question() has written. */
struct standby_check *standby_check_ask(const struct standby_config *config,
                                        const struct value *question, standby_check_done done,
                                        void *data);
void standby_check_kill(struct standby_check *k);

/* standby_peers.c */

/* Send this node's lacks if they have `changed`, or are due to be repeated. Forget those that
 * their node has ceased to repeat. */
void standby_exchange(struct standby *s, bool changed);

#endif
