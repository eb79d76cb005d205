/* Registry batches: of writes, of reads, and of the changes that a notification port reports. */
#include <pthread.h>

#include "base/memory.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/notify/port.h"
#include "clients/clusapi/registry/view.h"
#include "clients/clusapi/wide.h"
#include "net/msgpack.h"

struct command {
    CLUSTER_REG_COMMAND kind;
    struct key_step step;
};

struct batch {
    struct handled handled;
    struct object *key;    /* The batch's registry key, retained; NULL in a notification. */
    pthread_mutex_t mutex; /* Protects all that follows. */
    struct arena arena;
    struct bytes commands; /* struct command[] */
    const char *current;   /* The key for value commands; NULL after a CLUSREG_DELETE_KEY. */
    unsigned handed_out;
};

static const struct {
    const char *does;
    enum { OF_KEY, OF_VALUE, WITH_DATA } form;
} forms[CLUSREG_LAST_COMMAND] = {
    [CLUSREG_SET_VALUE] = {"set", WITH_DATA},
    [CLUSREG_CREATE_KEY] = {"create-key", OF_KEY},
    [CLUSREG_DELETE_KEY] = {"delete-key", OF_KEY},
    [CLUSREG_DELETE_VALUE] = {"delete", OF_VALUE},
    [CLUSREG_CONDITION_EXISTS] = {"exists", OF_VALUE},
    [CLUSREG_CONDITION_NOT_EXISTS] = {"absent", OF_VALUE},
    [CLUSREG_CONDITION_IS_EQUAL] = {"equal", WITH_DATA},
    [CLUSREG_CONDITION_IS_NOT_EQUAL] = {"unequal", WITH_DATA},
    [CLUSREG_CONDITION_IS_GREATER_THAN] = {"greater", WITH_DATA},
    [CLUSREG_CONDITION_IS_LESS_THAN] = {"less", WITH_DATA},
    [CLUSREG_CONDITION_KEY_EXISTS] = {"key-exists", OF_KEY},
    [CLUSREG_CONDITION_KEY_NOT_EXISTS] = {"key-absent", OF_KEY},
};

static void batch_free(struct handled *h)
{
    struct batch *b = (struct batch *)h;

    handled_release(b->key);
    pthread_mutex_destroy(&b->mutex);
    arena_release(&b->arena);
    bytes_release(&b->commands);
    free(b);
}

/* Create a registry batch, taking over the reference to `key`. The caller releases the batch. */
static struct batch *batch_new(enum handle_kind kind, struct object *key)
{
    struct batch *b = xmalloc(sizeof *b);

    *b = (struct batch){.handled = {.kind = kind, .free = batch_free, .references = 1},
                        .key = key,
                        .mutex = PTHREAD_MUTEX_INITIALIZER,
                        .current = key != NULL ? key->name : ""};
    return b;
}

/* Create an API handle for the registry batch; the handle takes over the caller's reference. */
static void *batch_to_handle(struct batch *b)
{
    void *handle = handle_new(&b->handled);

    handled_release(b);
    return handle;
}

static struct batch *batch_lock(struct batch *b)
{
    if (b != NULL)
        pthread_mutex_lock(&b->mutex);
    return b;
}

static LONG batch_unlock(struct batch *b, uint32_t code)
{
    pthread_mutex_unlock(&b->mutex);
    handled_release(b);
    return (LONG)code;
}

static unsigned command_count(const struct batch *b)
{
    return (unsigned)(b->commands.len / sizeof(struct command));
}

static struct command *command_at(const struct batch *b, unsigned i)
{
    return (struct command *)(void *)b->commands.data + i;
}

static void command_add(struct batch *b, CLUSTER_REG_COMMAND kind, struct key_step step)
{
    bytes_append(&b->commands, &(struct command){kind, step}, sizeof(struct command));
}

static struct key_step *copy_steps(struct batch *b)
{
    struct key_step *steps = arena_alloc(&b->arena, (command_count(b) + 1) * sizeof *steps);

    for (unsigned i = 0; i < command_count(b); i++)
        steps[i] = command_at(b, i)->step;
    return steps;
}

/* ---------------------------------------------------------------- changes */

LONG WINAPI ClusterRegCreateBatch(HKEY hKey, HREGBATCH *pHREGBATCH)
{
    struct object *key = NULL;
    uint32_t code = pHREGBATCH != NULL ? object_get_for_change(hKey, HANDLE_KEY, &key)
                                       : ERROR_INVALID_PARAMETER;

    if (code == ERROR_SUCCESS)
        *pHREGBATCH = batch_to_handle(batch_new(HANDLE_BATCH, key));
    return (LONG)code;
}

LONG WINAPI ClusterRegBatchAddCommand(HREGBATCH hRegBatch, CLUSTER_REG_COMMAND dwCommand,
                                      LPCWSTR wzName, DWORD dwOptions, VOID CONST *lpData,
                                      DWORD cbData)
{
    struct batch *b = batch_lock(handle_get(hRegBatch, HANDLE_BATCH));

    if (b == NULL)
        return ERROR_INVALID_HANDLE;
    if ((unsigned)dwCommand >= ARRAYSIZE(forms) || forms[dwCommand].does == NULL ||
        (forms[dwCommand].form != OF_KEY && b->current == NULL))
        return batch_unlock(b, ERROR_INVALID_PARAMETER);
    struct key_step step = {.does = forms[dwCommand].does, .key = b->current};
    uint32_t code =
        forms[dwCommand].form == OF_KEY
            ? make_key_path(b->key, wzName, &b->arena, &step.key)
            : key_value_from_arguments(wzName, dwOptions, lpData, cbData, &b->arena, &step.value);
    if (code == ERROR_SUCCESS && dwCommand == CLUSREG_DELETE_KEY && key_is_built_in(step.key))
        code = ERROR_ACCESS_DENIED;
    if (code != ERROR_SUCCESS)
        return batch_unlock(b, code);
    if (forms[dwCommand].form == OF_VALUE)
        step.value.data = NULL;
    if (dwCommand == CLUSREG_CREATE_KEY || dwCommand == CLUSREG_DELETE_KEY)
        b->current = dwCommand == CLUSREG_CREATE_KEY ? step.key : NULL;
    command_add(b, dwCommand, step);
    return batch_unlock(b, ERROR_SUCCESS);
}

/* Write the batch only if its registry key still exists: the writes would recreate the key. */
static uint32_t batch_write(struct batch *b, int *ret_failed)
{
    unsigned count = command_count(b), conditions = !key_is_built_in(b->key->name);
    struct key_step *steps = arena_alloc(&b->arena, (conditions + count) * sizeof *steps);

    steps[0] = (struct key_step){.does = "key-exists", .key = b->key->name};
    memcpy(steps + conditions, copy_steps(b), count * sizeof *steps);
    uint32_t code = store_write(b->key->session, steps, conditions + count, ret_failed);
    if (*ret_failed < 0)
        return code;
    *ret_failed -= (int)conditions;
    return *ret_failed < 0 ? ERROR_KEY_DELETED : code;
}

static uint32_t batch_commit(struct batch *b, int *ret_failed)
{
    const struct key_step *steps = copy_steps(b);

    /* An object's property needs a separate command, so it cannot be part of an atomic batch. */
    for (unsigned i = 0; i < command_count(b); i++) {
        bool is_property = false;
        uint32_t code = check_step_targets_property(b->key->session, &steps[i], &is_property);

        if (code != ERROR_SUCCESS || is_property) {
            *ret_failed = (int)i;
            return code != ERROR_SUCCESS ? code : ERROR_NOT_SUPPORTED;
        }
    }
    return command_count(b) > 0 ? batch_write(b, ret_failed) : ERROR_SUCCESS;
}

LONG WINAPI ClusterRegCloseBatch(HREGBATCH hRegBatch, BOOL bCommit, INT *failedCommandNumber)
{
    struct batch *b = batch_lock(handle_take(hRegBatch, HANDLE_BATCH));
    int failed = -1;
    LONG code = b != NULL ? batch_unlock(b, bCommit ? batch_commit(b, &failed) : ERROR_SUCCESS)
                          : ERROR_INVALID_HANDLE;

    if (failedCommandNumber != NULL)
        *failedCommandNumber = failed;
    return code;
}

LONG WINAPI ClusterRegCloseBatchEx(HREGBATCH hRegBatch, DWORD flags, INT *failedCommandNumber)
{
    (void)flags; /* Ignored: every write is replicated to all nodes anyway. */
    return ClusterRegCloseBatch(hRegBatch, TRUE, failedCommandNumber);
}

/* ------------------------------------------------------------------ reads */

LONG WINAPI ClusterRegCreateReadBatch(HKEY hKey, HREGREADBATCH *phRegReadBatch)
{
    if (phRegReadBatch == NULL)
        return ERROR_INVALID_PARAMETER;
    struct object *key = handle_get(hKey, HANDLE_KEY);
    if (key == NULL)
        return ERROR_INVALID_HANDLE;
    *phRegReadBatch = batch_to_handle(batch_new(HANDLE_READ_BATCH, key));
    return ERROR_SUCCESS;
}

LONG WINAPI ClusterRegReadBatchAddCommand(HREGREADBATCH hRegReadBatch, LPCWSTR wzSubkeyName,
                                          LPCWSTR wzValueName)
{
    struct batch *b = batch_lock(handle_get(hRegReadBatch, HANDLE_READ_BATCH));
    struct key_step read = {0};

    if (b == NULL)
        return ERROR_INVALID_HANDLE;
    uint32_t code = make_key_path(b->key, wzSubkeyName, &b->arena, &read.key);
    if (code == ERROR_SUCCESS)
        code = key_value_from_arguments(wzValueName, REG_NONE, NULL, 0, &b->arena, &read.value);
    if (code == ERROR_SUCCESS)
        command_add(b, CLUSREG_READ_VALUE, read);
    return batch_unlock(b, code);
}

LONG WINAPI ClusterRegCloseReadBatch(HREGREADBATCH hRegReadBatch,
                                     HREGREADBATCHREPLY *phRegReadBatchReply)
{
    struct batch *b = batch_lock(handle_take(hRegReadBatch, HANDLE_READ_BATCH));

    if (b == NULL)
        return ERROR_INVALID_HANDLE;
    if (phRegReadBatchReply == NULL)
        return batch_unlock(b, ERROR_INVALID_PARAMETER);
    struct key_step *reads = copy_steps(b);
    uint32_t code = key_read(b->key->session, reads, command_count(b), &b->arena);
    if (code == ERROR_SUCCESS) {
        struct batch *reply = batch_new(HANDLE_READ_REPLY, handled_retain(b->key));

        for (unsigned i = 0; i < command_count(b); i++)
            command_add(reply,
                        reads[i].value.data != NULL ? CLUSREG_READ_VALUE : CLUSREG_READ_ERROR,
                        reads[i]);
        reply->arena = b->arena;
        b->arena = (struct arena){0};
        *phRegReadBatchReply = batch_to_handle(reply);
    }
    return batch_unlock(b, code);
}

LONG WINAPI ClusterRegCloseReadBatchEx(HREGREADBATCH hRegReadBatch, DWORD flags,
                                       HREGREADBATCHREPLY *phRegReadBatchReply)
{
    (void)flags; /* Ignored: every read is isolated anyway. */
    return ClusterRegCloseReadBatch(hRegReadBatch, phRegReadBatchReply);
}

LONG WINAPI ClusterRegReadBatchReplyNextCommand(HREGREADBATCHREPLY hRegReadBatchReply,
                                                CLUSTER_READ_BATCH_COMMAND *pBatchCommand)
{
    struct batch *b = batch_lock(handle_get(hRegReadBatchReply, HANDLE_READ_REPLY));

    if (b == NULL)
        return ERROR_INVALID_HANDLE;
    if (pBatchCommand == NULL || b->handed_out == command_count(b))
        return batch_unlock(b,
                            pBatchCommand == NULL ? ERROR_INVALID_PARAMETER : ERROR_NO_MORE_ITEMS);
    const struct command *c = command_at(b, b->handed_out++);
    *pBatchCommand = (CLUSTER_READ_BATCH_COMMAND){
        .Command = c->kind,
        .dwOptions = c->kind == CLUSREG_READ_VALUE ? c->step.value.type : ERROR_FILE_NOT_FOUND,
        .wzSubkeyName = wide_from_utf8(key_path_below(c->step.key, b->key->name), &b->arena),
        .wzValueName = wide_from_utf8(c->step.value.name, &b->arena),
        .lpData = c->step.value.data,
        .cbData = (DWORD)c->step.value.len};
    return batch_unlock(b, ERROR_SUCCESS);
}

LONG WINAPI ClusterRegCloseReadBatchReply(HREGREADBATCHREPLY hRegReadBatchReply)
{
    return handle_close(hRegReadBatchReply, HANDLE_READ_REPLY) ? 0 : ERROR_INVALID_HANDLE;
}

/* ---------------------------------------------------------- notifications */

/* Add a change that the cluster has reported, if it is at or below the key `watched`. */
static void add_reported_change(struct batch *b, const struct value *change, const char *watched)
{
    struct key_step step = {.key = key_path_below(value_text(change, "key"), watched)};
    CLUSTER_REG_COMMAND kind = CLUSREG_SET_VALUE;

    while (kind <= CLUSREG_DELETE_VALUE && !text_field_is(change, "do", forms[kind].does))
        kind++;
    if (kind == CLUSREG_DELETE_KEY && key_path_below(watched, value_text(change, "key")) != NULL)
        step.key = ""; /* Deleting a parent key deletes the watched key, too. */
    if (step.key == NULL || kind > CLUSREG_DELETE_VALUE)
        return;
    if (forms[kind].form != OF_KEY) {
        if (b->current == NULL || strcmp(b->current, step.key) != 0)
            command_add(b, CLUSREG_CREATE_KEY, step);
        step.value.name = value_text(change, "value");
    }
    if (forms[kind].form == WITH_DATA)
        key_value_decode(change, &b->arena, &step.value);
    b->current = kind != CLUSREG_DELETE_KEY ? step.key : NULL;
    command_add(b, kind, step);
}

static uint32_t decode_notification(const struct notification *n, void *data)
{
    struct batch **ret = data;
    const struct value *changes = NULL;

    if (n->flag != PORT_BATCHES)
        return ERROR_SUCCESS;
    *ret = batch_new(HANDLE_BATCH_NOTIFICATION, NULL);
    (void)msgpack_read(n->buffer.data, n->buffer.len, &(*ret)->arena, &changes);
    VALUE_EACH (change, changes)
        add_reported_change(*ret, change, n->name);
    return ERROR_SUCCESS;
}

LONG WINAPI ClusterRegGetBatchNotification(HREGBATCHPORT hBatchNotify,
                                           HREGBATCHNOTIFICATION *phBatchNotification)
{
    if (phBatchNotification == NULL)
        return ERROR_INVALID_PARAMETER;
    for (;;) {
        struct batch *b = NULL;
        uint32_t code = port_read(hBatchNotify, PORT_OF_BATCHES, INFINITE, decode_notification, &b);

        if (code != ERROR_SUCCESS || b == NULL)
            return code != ERROR_SUCCESS ? (LONG)code : ERROR_RETRY;
        if (command_count(b) > 0) {
            *phBatchNotification = batch_to_handle(b);
            return ERROR_SUCCESS;
        }
        handled_release(b);
    }
}

LONG WINAPI ClusterRegBatchReadCommand(HREGBATCHNOTIFICATION hBatchNotification,
                                       CLUSTER_BATCH_COMMAND *pBatchCommand)
{
    struct batch *b = batch_lock(handle_get(hBatchNotification, HANDLE_BATCH_NOTIFICATION));

    if (b == NULL)
        return ERROR_INVALID_HANDLE;
    if (pBatchCommand == NULL || b->handed_out == command_count(b))
        return batch_unlock(b,
                            pBatchCommand == NULL ? ERROR_INVALID_PARAMETER : ERROR_NO_MORE_ITEMS);
    const struct command *c = command_at(b, b->handed_out++);
    const struct key_value *v = &c->step.value;
    *pBatchCommand = (CLUSTER_BATCH_COMMAND){
        .Command = c->kind,
        .dwOptions = v->type,
        .wzName = wide_from_utf8(v->name != NULL ? v->name : c->step.key, &b->arena),
        .lpData = v->data,
        .cbData = (DWORD)v->len};
    return batch_unlock(b, ERROR_SUCCESS);
}

LONG WINAPI ClusterRegBatchCloseNotification(HREGBATCHNOTIFICATION hBatchNotification)
{
    return handle_close(hBatchNotification, HANDLE_BATCH_NOTIFICATION) ? 0 : ERROR_INVALID_HANDLE;
}
