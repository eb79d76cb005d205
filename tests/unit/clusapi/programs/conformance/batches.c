/* Batches of the registry: writes with conditions, reads, and ports. */
#include "world.h"

static HKEY key;
static HREGBATCH batch;

static LONG add(CLUSTER_REG_COMMAND command, LPCWSTR name, DWORD value)
{
    return ClusterRegBatchAddCommand(batch, command, name, REG_DWORD, &value, sizeof value);
}

static DWORD stored(LPCWSTR name)
{
    DWORD value = 0;

    OK(ResUtilGetDwordValue(key, name, &value, 0));
    return value;
}

static LONG condition(CLUSTER_REG_COMMAND command, LPCWSTR name, DWORD value)
{
    ClusterRegCreateBatch(key, &batch);
    OK(add(command, name, value));
    return ClusterRegCloseBatchEx(batch, 0, NULL);
}

static void writes(void)
{
    INT failed = 7;

    OK(ClusterRegCreateBatch(key, &batch));
    OK(add(CLUSREG_SET_VALUE, L"n", 5));
    OK(ClusterRegCloseBatch(batch, FALSE, NULL));
    IS(0, stored(L"n"));
    GIVES(6, add(CLUSREG_SET_VALUE, L"n", 5));
    ClusterRegCreateBatch(key, &batch);
    GIVES(87, add(CLUSREG_READ_VALUE, L"n", 0));
    add(CLUSREG_SET_VALUE, L"n", 5);
    OK(add(CLUSREG_CREATE_KEY, L"sub", 0));
    add(CLUSREG_SET_VALUE, L"m", 6);
    OK(ClusterRegCloseBatch(batch, TRUE, &failed));
    IS(-1, failed);
    IS(5, stored(L"n"));
    IS(0, stored(L"m"));
    ClusterRegCreateBatch(key, &batch);
    add(CLUSREG_SET_VALUE, L"other", 1);
    add(CLUSREG_CONDITION_IS_EQUAL, L"n", 4);
    GIVES(5986, ClusterRegCloseBatch(batch, TRUE, &failed));
    IS(1, failed);
    IS(0, stored(L"other"));

    HKEY root = GetClusterKey(cluster, KEY_ALL_ACCESS);
    ClusterRegCreateBatch(root, &batch);
    add(CLUSREG_SET_VALUE, L"ParallelMoves", 1);
    GIVES(50, ClusterRegCloseBatch(batch, TRUE, &failed));
    IS(0, failed);
    ClusterRegCloseKey(root);
}

static void conditions(void)
{
    OK(condition(CLUSREG_CONDITION_EXISTS, L"n", 0));
    GIVES(5986, condition(CLUSREG_CONDITION_EXISTS, L"x", 0));
    OK(condition(CLUSREG_CONDITION_NOT_EXISTS, L"x", 0));
    GIVES(5986, condition(CLUSREG_CONDITION_NOT_EXISTS, L"n", 0));
    OK(condition(CLUSREG_CONDITION_IS_EQUAL, L"n", 5));
    OK(condition(CLUSREG_CONDITION_IS_NOT_EQUAL, L"n", 4));
    GIVES(5986, condition(CLUSREG_CONDITION_IS_NOT_EQUAL, L"n", 5));
    OK(condition(CLUSREG_CONDITION_IS_GREATER_THAN, L"n", 4));
    GIVES(5986, condition(CLUSREG_CONDITION_IS_GREATER_THAN, L"n", 5));
    OK(condition(CLUSREG_CONDITION_IS_LESS_THAN, L"n", 256));
    GIVES(5986, condition(CLUSREG_CONDITION_IS_LESS_THAN, L"n", 5));
    OK(condition(CLUSREG_CONDITION_KEY_EXISTS, L"sub", 0));
    GIVES(5986, condition(CLUSREG_CONDITION_KEY_EXISTS, L"x", 0));
    OK(condition(CLUSREG_CONDITION_KEY_NOT_EXISTS, L"x", 0));
    GIVES(5986, condition(CLUSREG_CONDITION_KEY_NOT_EXISTS, L"sub", 0));
}

static void reads(void)
{
    HREGREADBATCH read = NULL;
    HREGREADBATCHREPLY reply = NULL;
    CLUSTER_READ_BATCH_COMMAND c = {0};

    OK(ClusterRegCreateReadBatch(key, &read));
    OK(ClusterRegReadBatchAddCommand(read, L"sub", L"m"));
    OK(ClusterRegReadBatchAddCommand(read, NULL, L"x"));
    OK(ClusterRegCloseReadBatch(read, &reply));
    OK(ClusterRegReadBatchReplyNextCommand(reply, &c));
    IS(CLUSREG_READ_VALUE, c.Command);
    IS(REG_DWORD, c.dwOptions);
    SAYS(L"sub", c.wzSubkeyName);
    SAYS(L"m", c.wzValueName);
    CHECK(c.cbData == sizeof(DWORD) && c.lpData[0] == 6);
    OK(ClusterRegReadBatchReplyNextCommand(reply, &c));
    IS(CLUSREG_READ_ERROR, c.Command);
    IS(2, c.dwOptions);
    GIVES(259, ClusterRegReadBatchReplyNextCommand(reply, &c));
    OK(ClusterRegCloseReadBatchReply(reply));
    ClusterRegCreateReadBatch(key, &read);
    OK(ClusterRegCloseReadBatchEx(read, CLUSREG_DATABASE_ISOLATE_READ, &reply));
    GIVES(259, ClusterRegReadBatchReplyNextCommand(reply, &c));
    ClusterRegCloseReadBatchReply(reply);
}

static void ports(void)
{
    HREGBATCHPORT port = NULL;
    HREGBATCHNOTIFICATION told = NULL;
    CLUSTER_BATCH_COMMAND c = {0};

    OK(ClusterRegCreateBatchNotifyPort(key, &port));
    key_end(key_begin(L"Elsewhere"), L"Elsewhere");
    ClusterRegCreateBatch(key, &batch);
    add(CLUSREG_SET_VALUE, L"n", 9);
    add(CLUSREG_DELETE_KEY, L"sub", 0);
    OK(ClusterRegCloseBatch(batch, TRUE, NULL));
    OK(ClusterRegGetBatchNotification(port, &told));
    OK(ClusterRegBatchReadCommand(told, &c));
    IS(CLUSREG_SET_VALUE, c.Command);
    SAYS(L"n", c.wzName);
    CHECK(c.dwOptions == REG_DWORD && c.cbData == sizeof(DWORD) && c.lpData[0] == 9);
    OK(ClusterRegBatchReadCommand(told, &c));
    IS(CLUSREG_DELETE_KEY, c.Command);
    SAYS(L"sub", c.wzName);
    GIVES(259, ClusterRegBatchReadCommand(told, &c));
    OK(ClusterRegBatchCloseNotification(told));
    OK(ClusterRegCloseBatchNotifyPort(port));
    GIVES(6, ClusterRegGetBatchNotification(port, &told));
}

void batch_checks(void)
{
    key = key_begin(L"Conformance");
    writes();
    conditions();
    reads();
    ports();
    key_end(key, L"Conformance");
}
