#include "node/services/driver_query.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/memory.h"
#include "groupmgr/groupmgr.h"
#include "resources/os/subprocess.h"

enum { OUTPUT, ERRORS, STREAMS };
enum { OUTPUT_BYTES_MAX = NODE_TYPES_MAX * (NAME_BYTES_MAX + 1) };

struct driver_query {
    struct subprocess *process;
    struct bytes printed[STREAMS];
    char why[300]; /* The first error; "": none so far. */
    int status;
    driver_answer done;
    void *data;
};

static void set_error_from_stderr(struct driver_query *q)
{
    const struct bytes *b = &q->printed[ERRORS];
    size_t end = b->len, begin, len = 0;

    while (end > 0 && b->data[end - 1] == '\n')
        end--;
    for (begin = end; begin > 0 && b->data[begin - 1] != '\n';)
        begin--;
    for (size_t i = begin; i < end && len < sizeof q->why - 1; i++)
        q->why[len++] = (char)(b->data[i] >= ' ' && b->data[i] < 0x7f ? b->data[i] : '?');
    if (len > 0)
        q->why[len] = '\0';
}

static void record_first_error(struct driver_query *q, const char *why)
{
    if (q->why[0] == '\0')
        snprintf(q->why, sizeof q->why, "%s", why);
}

static void on_driver_query_exit(int end, void *data)
{
    struct driver_query *q = data;

    q->status = end;
    if (end == SUBPROCESS_TIMED_OUT)
        record_first_error(q, "the type's driver did not answer in time");
    else if (end != 0)
        record_first_error(q, "the type's driver has failed");
    if (q->why[0] != '\0')
        set_error_from_stderr(q);
    q->done(&q->printed[OUTPUT], q->why[0] != '\0' ? q->why : NULL, q->data);
    for (unsigned i = 0; i < STREAMS; i++)
        bytes_release(&q->printed[i]);
    free(q);
}

static void on_driver_query_output(bool is_error, const char *text, size_t len, void *data)
{
    struct driver_query *q = data;
    struct bytes *printed = &q->printed[is_error ? ERRORS : OUTPUT];

    bytes_append(printed, text, len);
    if (printed->len <= OUTPUT_BYTES_MAX)
        return;
    record_first_error(q, "the output of the type's driver is too long");
    subprocess_kill(q->process);
}

struct driver_query *driver_query_start(uv_loop_t *loop, const char *program, const char *verb,
                                        const char *name, unsigned limit_ms, driver_answer done,
                                        void *data)
{
    struct driver_query *q = xcalloc(1, sizeof *q);
    struct subprocess_plan plan = {
        .args = (char *[]){(char *)program, (char *)verb, (char *)name, NULL},
        .timeout_ms = limit_ms,
        .printed = on_driver_query_output,
        .done = on_driver_query_exit,
        .data = q};

    q->done = done;
    q->data = data;
    int rc = subprocess_start(loop, &plan, &q->process);
    if (rc != 0)
        snprintf(q->why, sizeof q->why, "the type's driver cannot be run: %s", uv_strerror(rc));
    return q;
}

int driver_query_status(const struct driver_query *q)
{
    return q->status;
}

void driver_query_abort(struct driver_query *q)
{
    record_first_error(q, "the node is stopping");
    subprocess_kill(q->process);
}
