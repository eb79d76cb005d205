/* The queue of a port and its filters, without a cluster. */
#include <criterion/criterion.h>

#include "base/memory.h"
#include "clients/clusapi/notify/queue.h"

static int source, other_source, handle, other_handle;

struct taken {
    DWORD_PTR key;
    uint64_t flag; /* 0: the queue was empty. */
    char name[32];
};

static uint32_t taken_fill(const struct notification *n, void *data)
{
    struct taken *t = data;

    *t = (struct taken){.key = n->key, .flag = n->flag};
    snprintf(t->name, sizeof t->name, "%s", n->name);
    return ERROR_SUCCESS;
}

static struct taken take(struct queue *q)
{
    struct taken t = {0};

    (void)queue_take(q, 0, taken_fill, &t);
    return t;
}

/* Make a queue with one registration; `name` NULL: for all objects of the type. */
static struct queue *queue_for(enum port_version version, CLUSTER_OBJECT_TYPE type, uint64_t id,
                               const char *name, uint64_t filter)
{
    struct queue *q = queue_new(version);

    queue_register(q,
                   &(struct registration){.handle = &handle,
                                          .source = &source,
                                          .topic = {type, id, name != NULL ? name : ""},
                                          .covers_all = name == NULL,
                                          .filter = filter,
                                          .key = 7,
                                          .id = ""},
                   NULL);
    return q;
}

static void offer(struct queue *q, CLUSTER_OBJECT_TYPE type, uint64_t id, const char *name,
                  uint64_t flag)
{
    queue_deliver_to_registrations(
        q, &source, &(struct notice){.topic = {type, id, name}, .flag = flag, .name = name});
}

Test(queue, a_registration_gets_only_its_object_of_its_cluster)
{
    const struct notice foreign = {.topic = {CLUSTER_OBJECT_TYPE_GROUP, 5, "db"},
                                   .flag = CLUSTER_CHANGE_GROUP_STATE_V2};
    struct queue *q =
        queue_for(PORT_V1, CLUSTER_OBJECT_TYPE_GROUP, 5, "db", CLUSTER_CHANGE_GROUP_STATE);

    queue_deliver_to_registrations(q, &other_source, &foreign);
    offer(q, CLUSTER_OBJECT_TYPE_GROUP, 6, "web", CLUSTER_CHANGE_GROUP_STATE_V2);
    offer(q, CLUSTER_OBJECT_TYPE_GROUP, 5, "db", CLUSTER_CHANGE_GROUP_DELETED_V2);
    offer(q, CLUSTER_OBJECT_TYPE_GROUP, 5, "renamed", CLUSTER_CHANGE_GROUP_OWNER_NODE_V2);
    struct taken t = take(q);
    cr_expect(t.key == 7 && t.flag == CLUSTER_CHANGE_GROUP_STATE);
    cr_expect_str_eq(t.name, "renamed");
    cr_expect_eq(take(q).flag, 0);
    handled_release(q);
}

Test(queue, keys_below_count_only_with_the_subtree)
{
    const uint64_t value = CLUSTER_CHANGE_REGISTRY_VALUE_V2;
    struct queue *alone = queue_for(PORT_V2, CLUSTER_OBJECT_TYPE_REGISTRY, 0, "A", value);
    struct queue *all = queue_for(PORT_V2, CLUSTER_OBJECT_TYPE_REGISTRY, 0, "A",
                                  value | CLUSTER_CHANGE_REGISTRY_SUBTREE_V2);

    offer(alone, CLUSTER_OBJECT_TYPE_REGISTRY, 0, "a\\B", value);
    offer(all, CLUSTER_OBJECT_TYPE_REGISTRY, 0, "AB", value);
    offer(all, CLUSTER_OBJECT_TYPE_REGISTRY, 0, "a\\B", value);
    cr_expect_eq(take(alone).flag, 0);
    struct taken t = take(all);
    cr_expect_str_eq(t.name, "B");
    handled_release(alone);
    handled_release(all);
}

Test(queue, a_full_queue_tells_the_loss_last_and_then_goes_on)
{
    enum { OFFERS = 200, BYTES = 1 << 20 };
    void *buffer = xcalloc(1, BYTES);
    const struct notice n = {.topic = {CLUSTER_OBJECT_TYPE_GROUP, 5, "db"},
                             .flag = CLUSTER_CHANGE_GROUP_COMMON_PROPERTY_V2,
                             .buffer = buffer,
                             .buffer_len = BYTES};
    struct queue *q = queue_for(PORT_V2, CLUSTER_OBJECT_TYPE_GROUP, 0, NULL, n.flag);
    unsigned kept = 0;
    uint64_t flag;

    for (unsigned i = 0; i < OFFERS; i++)
        queue_deliver_to_registrations(q, &source, &n);
    queue_register(q,
                   &(struct registration){.handle = &other_handle,
                                          .topic = {CLUSTER_OBJECT_TYPE_GROUP, 6, "web"},
                                          .filter = CLUSTER_CHANGE_GROUP_HANDLE_CLOSE_V2,
                                          .id = ""},
                   NULL);
    queue_forget_handle(q, &other_handle);
    while ((flag = take(q).flag) == n.flag)
        kept++;
    cr_expect(kept > 0 && kept < OFFERS);
    cr_expect_eq(flag, CLUSTER_CHANGE_CLUSTER_LOST_NOTIFICATIONS_V2);
    queue_deliver_to_registrations(q, &source, &n); /* The queue is not empty yet. */
    cr_expect_eq(take(q).flag, CLUSTER_CHANGE_GROUP_HANDLE_CLOSE_V2);
    cr_expect_eq(take(q).flag, n.flag);
    cr_expect_eq(take(q).flag, 0);
    handled_release(q);
    free(buffer);
}

Test(queue, a_loss_is_told_only_where_it_matters)
{
    struct queue *states =
        queue_for(PORT_V1, CLUSTER_OBJECT_TYPE_CLUSTER, 0, NULL, CLUSTER_CHANGE_GROUP_STATE);
    struct queue *values =
        queue_for(PORT_V1, CLUSTER_OBJECT_TYPE_REGISTRY, 0, "A", CLUSTER_CHANGE_REGISTRY_VALUE);
    struct queue *batches =
        queue_for(PORT_OF_BATCHES, CLUSTER_OBJECT_TYPE_REGISTRY, 0, "A", PORT_BATCHES);

    queue_report_loss(states, &source, LOSS_OF_REGISTRY);
    queue_report_loss(batches, &source, LOSS_OF_EVENTS);
    cr_expect(take(states).flag == 0 && take(batches).flag == 0);
    queue_report_loss(states, &source, LOSS_OF_EVENTS);
    queue_report_loss(values, &source, LOSS_OF_REGISTRY);
    queue_report_loss(batches, &source, LOSS_OF_REGISTRY);
    cr_expect_eq(take(states).flag, CLUSTER_CHANGE_CLUSTER_RECONNECT);
    cr_expect_eq(take(values).flag, CLUSTER_CHANGE_CLUSTER_RECONNECT);
    cr_expect_eq(take(batches).flag, CLUSTER_CHANGE_CLUSTER_LOST_NOTIFICATIONS_V2);
    handled_release(states);
    handled_release(values);
    handled_release(batches);
}

Test(queue, closing_a_handle_is_told_and_ends_its_registrations)
{
    struct queue *q = queue_for(PORT_V1, CLUSTER_OBJECT_TYPE_GROUP, 5, "db",
                                CLUSTER_CHANGE_GROUP_STATE | CLUSTER_CHANGE_HANDLE_CLOSE);

    cr_expect_eq(queue_find_handle_close_watch(q, &handle), &source);
    queue_forget_handle(q, &handle);
    offer(q, CLUSTER_OBJECT_TYPE_GROUP, 5, "db", CLUSTER_CHANGE_GROUP_STATE_V2);
    cr_expect_eq(take(q).flag, CLUSTER_CHANGE_HANDLE_CLOSE);
    cr_expect_eq(take(q).flag, 0);
    handled_release(q);
}
