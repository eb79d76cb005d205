/* The driver's notices to operators about its copy. The driver has more topics than the monitor
 * keeps, so only the first few warnings are shown, in the order of enum topic. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_NOTICES_H
#define HOLDFAST_RESOURCES_POSTGRESQL_NOTICES_H

#include <stddef.h>

enum topic {
    TOPIC_HEALTH,
    TOPIC_REPLICATION,
    TOPIC_STRANGER,
    TOPIC_ARCHIVE,
    TOPIC_CLIENTS,
    TOPIC_CONFIGURATION,
    TOPIC_ADVICE,
    TOPIC_SOCKETS,
    TOPIC_STATUS_PORT,
    TOPIC_CAPTURE,
    TOPIC_RETENTION,
    TOPIC_RESTART,
    TOPIC_DATA,
    TOPIC_COUNT
};

/* Replace the text of a topic with a copy of `text`; NULL drops it. */
void notice_warn(enum topic topic, const char *text);
void notice_inform(enum topic topic, const char *text);

#endif
