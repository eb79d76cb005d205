#include "clients/cli/watch/query_worker.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"

enum { READ_BYTES = 1 << 16 };

/* Kill the worker process; its last message, `latest`, stays valid. */
static void query_worker_stop(struct query_worker *a)
{
    if (a->pid == 0)
        return;
    kill(a->pid, SIGKILL);
    while (waitpid(a->pid, NULL, 0) < 0 && errno == EINTR)
        ;
    close(a->fd);
    a->pid = 0;
    bytes_clear(&a->received);
}

bool query_worker_start(struct query_worker *a, struct cli *cli,
                        void (*ask)(struct cli *, int fd, const void *), const void *data)
{
    pid_t parent = getpid();
    int ends[2];

    query_worker_stop(a);
    if (pipe2(ends, O_CLOEXEC) != 0)
        return false;
    pid_t pid = fork();
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        close(ends[0]);
        if (getppid() == parent)
            ask(cli, ends[1], data);
        _exit(0);
    }
    close(ends[1]);
    if (pid < 0) {
        close(ends[0]);
        return false;
    }
    a->pid = pid;
    a->fd = ends[0];
    return true;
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
    size_t len;

    if (a->received.len < sizeof len)
        return false;
    memcpy(&len, a->received.data, sizeof len);
    if (a->received.len - sizeof len < len)
        return false;
    arena_release(&a->arena);
    const char *kept = arena_strndup(&a->arena, (const char *)a->received.data + sizeof len, len);
    if (msgpack_read((const uint8_t *)kept, len, &a->arena, &a->latest) != 0)
        a->latest = NULL;
    bytes_consume(&a->received, sizeof len + len);
    return true;
}

bool query_worker_read(struct query_worker *a)
{
    ssize_t n = read(a->fd, bytes_reserve(&a->received, READ_BYTES), READ_BYTES);
    bool replaced = false;

    if (n == 0 || (n < 0 && errno != EINTR))
        query_worker_stop(a);
    a->received.len += n > 0 ? (size_t)n : 0;
    while (decode_next_message(a))
        replaced = true;
    return replaced;
}

void query_worker_release(struct query_worker *a)
{
    query_worker_stop(a);
    bytes_release(&a->received);
    arena_release(&a->arena);
    a->latest = NULL;
}
