#include "resources/run/fence_agent.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/secret.h"
#include "resources/run/secrets.h"

enum {
    DRAIN_MS = 1000, /* For the agent's last output to arrive after its end. */
    STREAMS = 3,
    OUTPUT_MAX = 4096, /* If the output is longer, only its end is kept. */
};

struct fence_agent {
    uv_process_t process;
    uv_timer_t timer;
    uv_pipe_t pipes[STREAMS]; /* The agent's standard input, output and error. */
    uv_write_t write;
    uv_shutdown_t shutdown;
    uv_work_t work;         /* Reads the files of secrets. Counted in `open_handles`. */
    struct fence_call call; /* A copy, in the arena of `files`, if there are such files. */
    struct secrets files;   /* The thread's alone while `work` runs. */
    bool spawned;           /* `process` is initialized. */
    struct bytes input;
    char *secrets[FENCE_PARAMETERS_MAX];
    unsigned secret_count;
    char output[OUTPUT_MAX];
    size_t output_len;
    bool is_whole;
    struct bytes whole;
    unsigned open_handles;
    unsigned open_streams; /* Output and error, if not yet at their end. */
    bool asks;             /* The action is status or monitor: exit status 2 means off. */
    bool exited, killed, ending;
    int64_t status;
    int signal;
    fence_agent_done done; /* NULL: cancelled. */
    void *data;
};

const char *fence_outcome_name(enum fence_outcome o)
{
    static const char *const names[] = {"done", "off", "failed", "timeout"};

    return (unsigned)o < sizeof names / sizeof names[0] ? names[o] : "?";
}

/* ------------------------------------------------------------------ the end */

static void wipe_text(char *text)
{
    if (text != NULL)
        explicit_bzero(text, strlen(text));
    free(text);
}

static void agent_free(struct fence_agent *f)
{
    if (f->input.data != NULL)
        explicit_bzero(f->input.data, f->input.len);
    bytes_release(&f->input);
    bytes_release(&f->whole);
    secrets_release(&f->files);
    for (unsigned i = 0; i < f->secret_count; i++)
        wipe_text(f->secrets[i]);
    explicit_bzero(f->output, sizeof f->output);
    free(f);
}

static enum fence_outcome outcome_of(const struct fence_agent *f)
{
    if (f->killed)
        return FENCE_TIMEOUT;
    if (f->signal == 0 && f->status == 0)
        return FENCE_DONE;
    return f->asks && f->signal == 0 && f->status == 2 ? FENCE_OFF : FENCE_FAILED;
}

static int by_length(const void *a, const void *b)
{
    size_t len_a = strlen(*(char *const *)a), len_b = strlen(*(char *const *)b);

    return (len_a < len_b) - (len_a > len_b);
}

/* Get the last line of the agent's output that is not blank, without secrets. The output
 * may hold any bytes. */
static void last_words(struct fence_agent *f, char text[FENCE_TEXT_MAX])
{
    char *end = f->output + f->output_len, *line;
    size_t len;

    for (char *at = f->output; at < end; at++)
        if ((unsigned char)*at < ' ' && *at != '\n')
            *at = ' ';
    while (end > f->output && (end[-1] == '\n' || end[-1] == ' '))
        end--;
    *end = '\0';
    /* Strike out the secrets before the loop below replaces characters that a secret may contain.
     * Begin with the longest secret, since a shorter one may be its prefix. */
    qsort(f->secrets, f->secret_count, sizeof *f->secrets, by_length);
    for (unsigned i = 0; i < f->secret_count; i++)
        secret_strike(f->output, f->secrets[i]);
    for (char *at = f->output; at < end; at++)
        if ((unsigned char)*at >= 0x7f)
            *at = '?';
    line = strrchr(f->output, '\n');
    line = line != NULL ? line + 1 : f->output;
    len = strnlen(line, FENCE_TEXT_MAX - 1);
    memcpy(text, line, len);
    text[len] = '\0';
}

static void let_go(struct fence_agent *f)
{
    char text[FENCE_TEXT_MAX];

    assert(f->open_handles > 0);
    if (--f->open_handles > 0)
        return;
    if (f->done != NULL && f->is_whole) {
        bytes_append(&f->whole, "", 1);
        f->done(outcome_of(f), (const char *)f->whole.data, f->data);
    } else if (f->done != NULL) {
        last_words(f, text);
        f->done(outcome_of(f), text, f->data);
    }
    agent_free(f);
}

static void on_closed(uv_handle_t *handle)
{
    let_go(handle->data);
}

static void end(struct fence_agent *f)
{
    if (f->ending)
        return;
    f->ending = true;
    for (unsigned i = 0; i < STREAMS; i++)
        uv_close((uv_handle_t *)&f->pipes[i], on_closed);
    uv_close((uv_handle_t *)&f->timer, on_closed);
    if (f->spawned)
        uv_close((uv_handle_t *)&f->process, on_closed);
}

/* End the call once the agent has ended and all its output is read. */
static void end_if_over(struct fence_agent *f)
{
    if (f->exited && f->open_streams == 0)
        end(f);
}

/* ------------------------------------------------------------- while it runs */

static void on_drained(uv_timer_t *timer)
{
    end(timer->data);
}

static void kill_all(const struct fence_agent *f)
{
    assert(f->process.pid > 1);
    kill(-f->process.pid, SIGKILL);
}

static void on_timeout(uv_timer_t *timer)
{
    struct fence_agent *f = timer->data;
    fence_agent_done done = f->done;

    f->killed = true;
    if (f->spawned) {
        kill_all(f);
        return;
    }
    /* The thread may hang for ever, so the caller is told without it. */
    f->done = NULL;
    end(f);
    done(FENCE_TIMEOUT, "the file of a secret was not read in time", f->data);
}

static void on_exit_(uv_process_t *process, int64_t status, int signal_number)
{
    struct fence_agent *f = process->data;

    f->exited = true;
    f->status = status;
    f->signal = signal_number;
    /* Processes that the agent left behind are of no use, and may hold the pipes open. */
    kill_all(f);
    if (f->done == NULL)
        end(f);
    else if (!f->ending)
        uv_timer_start(&f->timer, on_drained, DRAIN_MS, 0);
    end_if_over(f);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret)
{
    struct fence_agent *f = handle->data;

    (void)suggested;
    assert(f->output_len < OUTPUT_MAX - 1); /* make_room() keeps this true. */
    *ret = uv_buf_init(f->output + f->output_len, (unsigned)(OUTPUT_MAX - 1 - f->output_len));
}

/* Keep the later half when the output is too long: its end matters most. */
static void make_room(struct fence_agent *f)
{
    size_t half = OUTPUT_MAX / 2;

    if (f->output_len < OUTPUT_MAX - 1)
        return;
    memmove(f->output, f->output + half, f->output_len - half);
    f->output_len -= half;
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct fence_agent *f = stream->data;

    if (n < 0) {
        uv_read_stop(stream);
        f->open_streams--;
        end_if_over(f);
        return;
    }
    assert(buf->base == f->output + f->output_len);
    if (f->is_whole) {
        if (stream == (uv_stream_t *)&f->pipes[1] && f->whole.len + (size_t)n <= FENCE_WHOLE_MAX)
            bytes_append(&f->whole, buf->base, (size_t)n);
        return;
    }
    f->output_len += (size_t)n;
    make_room(f);
}

static void on_shut_down(uv_shutdown_t *shutdown, int status)
{
    (void)shutdown;
    (void)status;
}

static void on_written(uv_write_t *write, int status)
{
    struct fence_agent *f = write->data;

    (void)status; /* An agent that does not read its input fails by itself. */
    if (!f->ending)
        uv_shutdown(&f->shutdown, (uv_stream_t *)&f->pipes[0], on_shut_down);
}

/* --------------------------------------------------------------- the beginning */

/* True if a line of the agent's input can carry the parameter. */
static bool parameter_is_valid(const struct fence_parameter *p)
{
    return p->name[0] != '\0' && strpbrk(p->name, " =\t\r\n#") == NULL &&
           strpbrk(p->value, "\r\n") == NULL;
}

static bool names_file(const struct fence_parameter *p)
{
    return !secret_may_show(p->name) && secret_path(p->value) != NULL;
}

static uint32_t input_write(struct fence_agent *f, const struct fence_call *call)
{
    for (unsigned i = 0; i < call->parameter_count; i++) {
        const struct fence_parameter *p = &call->parameters[i];

        if (!parameter_is_valid(p) || f->secret_count == FENCE_PARAMETERS_MAX)
            return ERROR_INVALID_PARAMETER;
        bytes_printf(&f->input, "%s=%s\n", p->name, p->value);
        if (!secret_may_show(p->name))
            f->secrets[f->secret_count++] = xstrdup(p->value);
    }
    if (call->node != NULL)
        bytes_printf(&f->input, "nodename=%s\n", call->node);
    /* Write the action last: if a parameter is given twice, the agent uses the last value. */
    bytes_printf(&f->input, "action=%s\n", call->action);
    return 0;
}

static int spawn(struct fence_agent *f, uv_loop_t *loop, char *path)
{
    static char setpriv[] = "/usr/bin/setpriv", death[] = "--pdeathsig", how[] = "KILL";
    static char search[] = "PATH=/usr/sbin:/usr/bin:/sbin:/bin", language[] = "LC_ALL=C";
    char *args[] = {setpriv, death, how, path, NULL};
    char *environment[] = {search, language, NULL};
    uv_stdio_container_t stdio[STREAMS];
    uv_process_options_t options = {
        .exit_cb = on_exit_,
        .file = setpriv,
        .args = args,
        .env = environment,
        .cwd = "/",
        .flags = UV_PROCESS_DETACHED,
        .stdio_count = STREAMS,
        .stdio = stdio,
    };

    for (unsigned i = 0; i < STREAMS; i++) {
        stdio[i].flags = UV_CREATE_PIPE | (i == 0 ? UV_READABLE_PIPE : UV_WRITABLE_PIPE);
        stdio[i].data.stream = (uv_stream_t *)&f->pipes[i];
    }
    f->spawned = true;
    f->open_handles++;
    return uv_spawn(loop, &f->process, &options);
}

static void handles_init(struct fence_agent *f, uv_loop_t *loop)
{
    for (unsigned i = 0; i < STREAMS; i++) {
        uv_pipe_init(loop, &f->pipes[i], 0);
        f->pipes[i].data = f;
    }
    uv_timer_init(loop, &f->timer);
    f->timer.data = f;
    f->process.data = f;
    f->write.data = f;
    f->work.data = f;
    f->open_handles = STREAMS + 1;
}

static void begin(struct fence_agent *f)
{
    uv_buf_t buf = uv_buf_init((char *)f->input.data, (unsigned)f->input.len);

    f->open_streams = 2;
    uv_read_start((uv_stream_t *)&f->pipes[1], on_alloc, on_read);
    uv_read_start((uv_stream_t *)&f->pipes[2], on_alloc, on_read);
    uv_write(&f->write, (uv_stream_t *)&f->pipes[0], &buf, 1, on_written);
}

static char *path_of(const char *agent)
{
    return agent[0] == '/' ? xstrdup(agent) : xasprintf("/usr/sbin/%s", agent);
}

bool fence_agent_exists(const char *agent)
{
    char *path = path_of(agent);
    struct stat st;
    bool exists = access(path, X_OK) == 0 && stat(path, &st) == 0 && S_ISREG(st.st_mode);

    free(path);
    return exists;
}

/* ------------------------------------------------------------ secrets in files */

static void on_files_read(uv_work_t *work)
{
    struct fence_agent *f = work->data;
    struct fence_parameter *all = (struct fence_parameter *)(uintptr_t)f->call.parameters;

    for (struct fence_parameter *p = all; p < all + f->call.parameter_count; p++) {
        if (!names_file(p))
            continue;
        if (!secrets_read(&f->files, p->name, p->value))
            return;
        p->value = secrets_text(&f->files, p->name, &f->files.arena);
    }
}

/* Returns why the agent cannot be started, or NULL. */
static const char *start_with_files(struct fence_agent *f)
{
    char *path;
    int rc;

    if (f->files.why[0] != '\0')
        return f->files.why;
    if (input_write(f, &f->call) != 0)
        return "a parameter cannot be given to an agent; the file of a secret must have one line";
    path = path_of(f->call.agent);
    rc = spawn(f, f->timer.loop, path);
    free(path);
    if (rc != 0)
        return uv_strerror(rc);
    begin(f);
    return NULL;
}

static void on_files_done(uv_work_t *work, int status)
{
    struct fence_agent *f = work->data;
    const char *why = f->ending ? NULL : start_with_files(f);

    (void)status;
    if (why != NULL) {
        f->output_len = (size_t)snprintf(f->output, sizeof f->output, "%s", why);
        f->status = 1;
        f->exited = true;
        end(f);
    }
    let_go(f);
}

static void read_files(struct fence_agent *f, const struct fence_call *call)
{
    struct arena *a = &f->files.arena;
    struct fence_parameter *all = arena_alloc(a, call->parameter_count * sizeof *all);

    for (unsigned i = 0; i < call->parameter_count; i++)
        all[i] = (struct fence_parameter){arena_printf(a, "%s", call->parameters[i].name),
                                          arena_printf(a, "%s", call->parameters[i].value)};
    f->call = *call;
    f->call.agent = arena_printf(a, "%s", call->agent);
    f->call.action = arena_printf(a, "%s", call->action);
    f->call.node = call->node != NULL ? arena_printf(a, "%s", call->node) : NULL;
    f->call.parameters = all;
    f->open_handles++;
    if (uv_queue_work(f->timer.loop, &f->work, on_files_read, on_files_done) != 0)
        abort(); /* uv_queue_work() fails only without a function to call. */
}

static bool has_files(const struct fence_call *call)
{
    for (unsigned i = 0; i < call->parameter_count; i++)
        if (names_file(&call->parameters[i]))
            return true;
    return false;
}

/* -------------------------------------------------------------------- the call */

uint32_t fence_agent_start(uv_loop_t *loop, const struct fence_call *call, fence_agent_done done,
                           void *data, struct fence_agent **ret)
{
    char *path = path_of(call->agent);
    struct fence_agent *f = xcalloc(1, sizeof *f);
    uint32_t code = has_files(call) ? 0 : input_write(f, call);
    int rc;

    assert(done != NULL && call->timeout_ms > 0);
    if (code == 0 && call->agent[0] != '/' && strchr(call->agent, '/') != NULL)
        code = ERROR_INVALID_PARAMETER;
    if (code == 0 && access(path, X_OK) != 0)
        code = ERROR_FILE_NOT_FOUND;
    if (code != 0) {
        free(path);
        agent_free(f);
        return code;
    }
    f->asks = strcmp(call->action, "status") == 0 || strcmp(call->action, "monitor") == 0;
    f->data = data;
    f->is_whole = call->whole;
    handles_init(f, loop);
    rc = has_files(call) ? 0 : spawn(f, loop, path);
    free(path);
    if (rc != 0) {
        end(f); /* `done` is not set yet: only the returned code tells the caller. */
        return error_from_errno(-rc);
    }
    f->done = done;
    uv_timer_start(&f->timer, on_timeout, call->timeout_ms, 0);
    if (f->spawned)
        begin(f);
    else
        read_files(f, call);
    *ret = f;
    return 0;
}

void fence_agent_cancel(struct fence_agent *f)
{
    assert(f->done != NULL);
    f->done = NULL;
    if (f->exited || !f->spawned)
        end(f);
    else
        kill_all(f); /* The agent's end is still waited for, so that it is reaped. */
}
