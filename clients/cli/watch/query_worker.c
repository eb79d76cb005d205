#include "clients/cli/watch/query_worker.h"

#include <signal.h>
#include <unistd.h>

#include "base/file.h"

bool query_worker_start(struct query_worker *a, struct cli *cli,
                        void (*ask)(struct cli *, int fd, const void *), const void *data)
{
    const struct spawn_plan plan = {.passed = SPAWN_PIPE,
                                    .closes_others = true,
                                    .output_bytes_max = SIZE_MAX,
                                    .parent_death_signal = SIGKILL,
                                    .limit_ms = SPAWN_FOREVER};

    spawn_stop(&a->child);
    if (!spawn_fork(&a->child, &plan))
        return a->child.error == 0;
    ask(cli, SPAWN_PASSED_FD, data);
    _exit(0);
}

/* A message is its length, and then its bytes. */
void query_worker_send(int fd, struct message *m)
{
    const struct bytes *message = message_bytes(m);

    if (!file_write_all(fd, &message->len, sizeof message->len) ||
        !file_write_all(fd, message->data, message->len))
        _exit(0); /* The parent is gone. */
    message_release(m);
}

static bool decode_next_message(struct query_worker *a)
{
    struct bytes *received = &a->child.output;
    size_t len;

    if (received->len < sizeof len)
        return false;
    memcpy(&len, received->data, sizeof len);
    if (received->len - sizeof len < len)
        return false;
    arena_release(&a->arena);
    const char *kept = arena_strndup(&a->arena, (const char *)received->data + sizeof len, len);
    if (msgpack_read((const uint8_t *)kept, len, &a->arena, &a->latest) != 0)
        a->latest = NULL;
    bytes_consume(received, sizeof len + len);
    return true;
}

bool query_worker_read(struct query_worker *a)
{
    bool replaced = false;

    spawn_poll(&a->child, 0);
    while (decode_next_message(a))
        replaced = true;
    return replaced;
}

void query_worker_release(struct query_worker *a)
{
    spawn_stop(&a->child);
    arena_release(&a->arena);
    a->latest = NULL;
}
