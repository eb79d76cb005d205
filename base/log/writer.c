#include "base/log/writer.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/log/file.h"
#include "base/log/line.h"
#include "base/os/spawn.h"

enum { PIPE_BYTES = 1 << 20, BUFFER_BYTES = 1 << 16, POLL_MS = 1, RETRY_MS = 1000 };

static const uint64_t ms_ns = 1000000;

/* Asks the writer to reopen its file. No log line has this byte, because control characters in
 * lines become spaces. The request is a byte and not a line, because the pipe may also carry
 * standard error of other programs. Their output may come in pieces, and may not end with a
 * newline. */
static const char reopen_byte = '\x01';

/* Byte counters in memory shared by the log writer process and all processes that log. */
struct log_writer_count {
    _Atomic uint64_t passed, written; /* Bytes sent to the writer; bytes it has written or lost. */
};

struct file {
    const char *path, *who; /* The log file's path and the node's name; each may be NULL. */
    struct log_loss loss;
};

/* ------------------------------------------------------------------- the writer */

static void write_to_file(struct file *file, const char *text, size_t len)
{
    log_file_write(STDOUT_FILENO, file->who, &file->loss, text, len, true);
}

static void log_writer_error(struct file *file, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static void log_writer_error(struct file *file, const char *format, ...)
{
    const struct log_head head = {LOG_ERROR_, file->who, "log", NULL};
    char line[LOG_LINE_BYTES];
    va_list args;

    va_start(args, format);
    write_to_file(file, line, log_line_format(line, &head, format, args));
    va_end(args);
}

static void reopen_file(struct file *file)
{
    if (file->path == NULL)
        return;
    int fd = open(file->path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
    if (fd < 0) {
        log_writer_error(file, "cannot reopen %s; still logging to the old file: %s", file->path,
                         strerror(errno));
        return;
    }
    dup2(fd, STDOUT_FILENO);
    dup2(fd, STDERR_FILENO);
    close(fd);
    file->loss.cut = false;
}

/* Write only the whole lines of `text`, so that no output of another process gets into the middle
 * of a line. Returns how many bytes were used up. */
static size_t write_whole_lines(const char *text, size_t len, struct file *file)
{
    size_t used = 0;

    for (;;) {
        const char *request = memchr(text + used, reopen_byte, len - used);
        if (request == NULL)
            break;
        size_t end = (size_t)(request - text);
        write_to_file(file, text + used, end - used);
        reopen_file(file);
        used = end + 1;
    }
    const char *newline = memrchr(text + used, '\n', len - used);
    size_t end = newline != NULL ? (size_t)(newline - text) + 1 : used;
    if (end == 0 && len == BUFFER_BYTES)
        end = len;
    write_to_file(file, text + used, end - used);
    return end;
}

/* Read more log lines from the pipe. While waiting, keep trying to report lost lines in the log
 * file, because the next line may come much later. */
static ssize_t read_from_log_pipe(struct file *file, char *buffer, size_t size)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};

    while (file->loss.lines > 0 && poll(&input, 1, RETRY_MS) == 0)
        log_file_report_loss(STDOUT_FILENO, file->who, &file->loss);
    return read(STDIN_FILENO, buffer, size);
}

static void run_writer(struct file *file, struct log_writer_count *count) __attribute__((noreturn));
static void run_writer(struct file *file, struct log_writer_count *count)
{
    static char buffer[BUFFER_BYTES];
    size_t len = 0;
    ssize_t n;

    while ((n = read_from_log_pipe(file, buffer + len, sizeof buffer - len)) != 0) {
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            break;
        len += (size_t)n;
        size_t used = write_whole_lines(buffer, len, file);
        memmove(buffer, buffer + used, len - used);
        len -= used;
        atomic_fetch_add(&count->written, used);
    }
    write_to_file(file, buffer, len);
    log_file_report_loss(STDOUT_FILENO, file->who, &file->loss);
    _exit(0);
}

/* Become the writer process. It ignores signals that go to a whole group of processes, such as
 * Ctrl-C: the writer must still write the lines that the other processes log while they exit. */
static _Noreturn void become_log_writer_process(struct file *file, struct log_writer_count *count)
{
    static const int ignored[] = {SIGHUP, SIGINT, SIGTERM, SIGPIPE, SIGUSR1, SIGUSR2};

    for (size_t i = 0; i < COUNT(ignored); i++)
        signal(ignored[i], SIG_IGN);
    prctl(PR_SET_NAME, "hf-log");
    run_writer(file, count);
}

/* ----------------------------------------------------------- processes that log */

/* Start the writer so that it is not a child of this process. If it were a child, this process
 * would have to reap it, or would mistake it for a process that a service has left behind. */
static bool fork_detached_writer(int from, int to, struct file *file,
                                 struct log_writer_count *count)
{
    const struct spawn_plan plan = {.input = spawn_fd(from),
                                    .output = spawn_fd(to),
                                    .errors = SPAWN_TO_OUTPUT,
                                    .closes_others = true,
                                    .directory = "/",
                                    .is_detached = true,
                                    .limit_ms = SPAWN_FOREVER};
    struct spawn child;

    if (spawn_fork(&child, &plan))
        become_log_writer_process(file, count);
    return spawn_wait(&child, SPAWN_FOREVER) && child.status == 0;
}

bool log_writer_start(struct log_writer *w, int fd, const char *path, const char *who)
{
    struct file file = {.path = path, .who = who};
    int ends[2];
    struct log_writer_count *count =
        mmap(NULL, sizeof *count, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    *w = (struct log_writer){.pipe = -1};
    if (count == MAP_FAILED)
        return false;
    if (pipe2(ends, O_CLOEXEC) != 0)
        goto unmap;
    fcntl(ends[1], F_SETPIPE_SZ, PIPE_BYTES); /* If refused, the pipe keeps its 64 KiB. */
    if (!fork_detached_writer(ends[0], fd, &file, count))
        goto close_pipe;
    close(ends[0]);
    fcntl(ends[1], F_SETFL, O_NONBLOCK);
    *w = (struct log_writer){.pipe = ends[1], .count = count};
    return true;

close_pipe:
    close(ends[0]);
    close(ends[1]);
unmap:
    munmap(count, sizeof *count);
    return false;
}

/* Wait for space in the log pipe, at most LOG_WRITER_WAIT_MS in total per LOG_WRITER_PERIOD_MS. */
static bool wait_for_pipe_space(struct log_writer *w)
{
    struct pollfd writable = {.fd = w->pipe, .events = POLLOUT};
    uint64_t begin_ns = clock_boot_ns();

    if (begin_ns - w->period_ns >= LOG_WRITER_PERIOD_MS * ms_ns) {
        w->period_ns = begin_ns;
        w->waited_ns = 0;
    }
    int left_ms = LOG_WRITER_WAIT_MS - (int)(w->waited_ns / ms_ns);
    bool has_space = left_ms > 0 && poll(&writable, 1, left_ms) > 0;

    w->waited_ns += clock_boot_ns() - begin_ns;
    return has_space;
}

/* Send at most PIPE_BUF bytes to the log writer process, so that the write is atomic. */
static bool send_chunk(struct log_writer *w, const char *text, size_t len)
{
    for (;;) {
        ssize_t n = write(w->pipe, text, len);
        if (n == (ssize_t)len) {
            atomic_fetch_add(&w->count->passed, len);
            w->stuck = false;
            return true;
        }
        if (n < 0 && errno == EINTR)
            continue;
        if (w->stuck || errno != EAGAIN || !wait_for_pipe_space(w))
            break;
    }
    w->stuck = true;
    return false;
}

size_t log_writer_send(struct log_writer *w, const char *lines, size_t len)
{
    size_t passed = 0;

    if (w->reopen_due && !send_chunk(w, &reopen_byte, 1))
        return 0;
    w->reopen_due = false;
    while (passed < len) {
        size_t piece = len - passed;
        if (piece > PIPE_BUF) {
            const char *end = memrchr(lines + passed, '\n', PIPE_BUF);
            piece = end != NULL ? (size_t)(end - lines) + 1 - passed : PIPE_BUF;
        }
        if (!send_chunk(w, lines + passed, piece))
            break;
        passed += piece;
    }
    return passed;
}

void log_writer_reopen(struct log_writer *w)
{
    /* If the pipe is full, log_writer_send() sends the request before the next lines. */
    w->reopen_due = !send_chunk(w, &reopen_byte, 1);
}

void log_writer_wait(const struct log_writer *w, unsigned ms)
{
    uint64_t until = clock_boot_ms() + ms;

    while (atomic_load(&w->count->written) < atomic_load(&w->count->passed) &&
           clock_boot_ms() < until)
        poll(NULL, 0, POLL_MS);
}

void log_writer_close(struct log_writer *w)
{
    close(w->pipe);
    munmap(w->count, sizeof *w->count);
    *w = (struct log_writer){.pipe = -1};
}
