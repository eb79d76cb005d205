/* Serves cluster.readiness and peer.readiness: node/status/views/readiness_view.h. */
#include "base/error.h"
#include "net/message.h"
#include "node/calls/handlers.h"
#include "node/calls/server/ask_all_nodes.h"
#include "node/calls/server/server.h"
#include "node/checks/standby.h"
#include "node/host/config/self_fencing.h"
#include "node/status/views/readiness_view.h"

static const struct group *find_group(const struct api *a, const char *name)
{
    return name != NULL ? cluster_group_by_name(api_cluster(a), name) : NULL;
}

static uint32_t check_group_exists(const struct api *a, const char *name)
{
    return name == NULL || find_group(a, name) != NULL ? 0 : ERROR_GROUP_NOT_FOUND;
}

static void write_question(const struct api *a, const char *name, struct sink *s)
{
    const struct view v = api_view(a, api_cluster(a));

    readiness_write_question(&v, find_group(a, name), s);
}

static void write_own_checks(const struct api *a, const struct value *question, struct sink *s)
{
    readiness_write_own(standby_record(a->config.standby), config_requests_watchdog(a->config.file),
                        question, s);
}

static void write_readiness(const struct api *a, const struct ask_all_result *all, struct sink *s)
{
    const struct view v = api_view(a, api_cluster(a));
    struct readiness_reply replies[NODES_MAX];

    for (unsigned i = 0; i < all->count; i++)
        replies[i] = (struct readiness_reply){all->answers[i].node, all->answers[i].result};
    view_readiness(&v, find_group(a, all->name), all->question, replies, all->count, s);
}

void serve_readiness(const struct request *r)
{
    static const struct ask_all_plan plan = {.method = "peer.readiness",
                                             .write_own = write_own_checks,
                                             .write_answer = write_readiness,
                                             .write_question = write_question,
                                             .check_name = check_group_exists};

    ask_all_nodes(r, &plan);
}

void serve_own_readiness(const struct request *r)
{
    struct message result;

    write_own_checks(r->api, r->params, message_begin(&result));
    message_reply(r->rpc, &result);
}
