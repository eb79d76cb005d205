/* Parses the reason code of an event, for event summaries and API answers. */
#ifndef HOLDFAST_NODE_REPLICA_HISTORY_EVENT_REASON_H
#define HOLDFAST_NODE_REPLICA_HISTORY_EVENT_REASON_H

#include "base/format/reason.h"
#include "groupmgr/groupmgr.h"

static inline struct reason event_reason(const struct event *e)
{
    bool ends_stop =
        e->object == OBJECT_RESOURCE && e->from == RESOURCE_OFFLINE_PENDING && e->to != e->from;

    return reason_of_event(cause_name(e->cause), ends_stop ? "stop" : object_kind_name(e->object),
                           e->text);
}

#endif
