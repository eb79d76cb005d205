/* The driver's notices to operators about its copy. They are shown in the order of enum topic. The
 * monitor has room for 800 bytes, so if they need more, they take turns: none stays hidden. The
 * first warning is shown in each turn that has room for it. Turns advance with the calls below. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_NOTICES_H
#define HOLDFAST_RESOURCES_POSTGRESQL_NOTICES_H

#include <stddef.h>

enum topic {
    TOPIC_HEALTH,
    TOPIC_REPLICATION,
    TOPIC_STRANGER,
    TOPIC_ARCHIVE,
    TOPIC_EXTENSIONS,
    TOPIC_SERVED,
    TOPIC_CLIENTS,
    TOPIC_CONFIGURATION,
    TOPIC_COMMITS,
    TOPIC_ADVICE,
    TOPIC_SOCKETS,
    TOPIC_SLOTS,
    TOPIC_STATUS_PORT,
    TOPIC_CAPTURE,
    TOPIC_RETENTION,
    TOPIC_LOST_SLOT,
    TOPIC_RESTART,
    TOPIC_CHECKPOINT,
    TOPIC_DATA,
    TOPIC_COUNT
};

enum { NOTICE_LIST_MAX = 16 };

/* Replace the text of a topic with a copy of `text`; NULL drops it. */
void notice_warn(enum topic topic, const char *text);
void notice_inform(enum topic topic, const char *text);
/* Like notice_warn(), for several warnings. Those beyond NOTICE_LIST_MAX are left out. */
void notice_warn_of_each(enum topic topic, const char *const *texts, size_t count);

#endif
