#include "node/quorum/fencing/fence_agent.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/format/escapes.h"
#include "base/memory.h"
#include "base/os/script_flaw.h"
#include "base/secret.h"
#include "node/quorum/fencing/agent_secrets.h"
#include "resources/os/subprocess.h"

enum { OUTPUT_MAX = 4096 }; /* If the output is longer, only its end is kept. */

struct fence_agent {
    uv_loop_t *loop;
    struct agent_secrets *files; /* Set while the files of secrets are read; then `errand` is. */
    struct subprocess *errand;
    const char *flaw; /* The result of script_flaw(), or NULL. */
    struct bytes input;
    char *secrets[FENCE_PARAMETERS_MAX];
    unsigned secret_count;
    char output[OUTPUT_MAX];
    size_t output_len;
    bool is_cut; /* The beginning of the output was dropped. */
    bool is_whole;
    struct bytes whole;
    bool asks;             /* The action is status or monitor: exit status 2 means off. */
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
    for (unsigned i = 0; i < f->secret_count; i++)
        wipe_text(f->secrets[i]);
    explicit_bzero(f->output, sizeof f->output);
    free(f);
}

static enum fence_outcome outcome_of(const struct fence_agent *f, int end)
{
    if (end == SUBPROCESS_TIMED_OUT)
        return FENCE_TIMEOUT;
    if (end == 0)
        return FENCE_DONE;
    return f->asks && end == 2 ? FENCE_OFF : FENCE_FAILED;
}

/* Append the agent's output without secrets, and a NUL. A device may have a very short password. */
static void strike_secrets(const struct fence_agent *f, struct bytes *out)
{
    bool marked[OUTPUT_MAX] = {0};
    struct secret_marks m = {
        .text = f->output, .len = f->output_len, .marked = marked, .any_length = true};

    for (unsigned i = 0; i < f->secret_count; i++)
        secret_mark(&m, f->secrets[i], strlen(f->secrets[i]));
    secret_strike_marked(&m, f->is_cut ? SECRET_PIECE_BYTES_MAX : 0, m.len, out);
    bytes_append(out, "", 1);
}

/* End the text at the last line before `end` that is not blank, and get that line. */
static char *last_line(char *text, char *end)
{
    while (end > text && (end[-1] == '\n' || end[-1] == ' '))
        end--;
    *end = '\0';
    char *line = strrchr(text, '\n');

    return line != NULL ? line + 1 : text;
}

/* Get the last line of the agent's output that is not blank, without secrets. The output
 * may hold any bytes. */
static void last_words(const struct fence_agent *f, char text[FENCE_TEXT_MAX])
{
    [[gnu::cleanup(bytes_release)]] struct bytes struck = BYTES_INIT;

    strike_secrets(f, &struck); /* First: a secret may have characters that are replaced below. */
    char *output = (char *)struck.data, *end = output + escapes_strip(output, struck.len - 1);
    for (char *at = output; at < end; at++)
        if ((unsigned char)*at >= 0x7f)
            *at = '?';
        else if (*at < ' ' && *at != '\n')
            *at = ' ';
    char *line = last_line(output, end);

    /* The library of fence-agents prints this after the reason for a failure. */
    if (line != output && strstr(line, "Please use '-h' for usage") != NULL)
        line = last_line(output, line);
    snprintf(text, FENCE_TEXT_MAX, "%s", line);
}

static void on_done(int end, void *data)
{
    struct fence_agent *f = data;
    char text[FENCE_TEXT_MAX];

    /* A shell exits with 2 for a syntax error, which must not pass for "the power is off". */
    if (f->done != NULL && f->flaw != NULL && end != 0) {
        snprintf(text, sizeof text, "the agent %s", f->flaw);
        f->done(FENCE_FAILED, text, f->data);
    } else if (f->done != NULL && f->is_whole) {
        bytes_append(&f->whole, "", 1);
        f->done(outcome_of(f, end), (const char *)f->whole.data, f->data);
    } else if (f->done != NULL) {
        last_words(f, text);
        f->done(outcome_of(f, end), text, f->data);
    }
    agent_free(f);
}

/* ------------------------------------------------------------- while it runs */

/* Keep the later half when the output is too long: its end matters most. */
static void make_room(struct fence_agent *f)
{
    size_t half = OUTPUT_MAX / 2;

    if (f->output_len < OUTPUT_MAX - 1)
        return;
    memmove(f->output, f->output + half, f->output_len - half);
    f->output_len -= half;
    f->is_cut = true;
}

static void on_printed(bool is_error, const char *text, size_t len, void *data)
{
    struct fence_agent *f = data;

    if (f->is_whole) {
        if (!is_error && f->whole.len + len <= FENCE_WHOLE_MAX)
            bytes_append(&f->whole, text, len);
        return;
    }
    for (size_t i = 0; i < len; i++) {
        f->output[f->output_len++] = text[i];
        make_room(f);
    }
}

/* --------------------------------------------------------------- the beginning */

/* True if a line of the agent's input can carry the parameter. */
static bool parameter_is_valid(const struct fence_parameter *p)
{
    return p->name[0] != '\0' && strpbrk(p->name, " =\t\r\n#") == NULL &&
           strpbrk(p->value, "\r\n") == NULL;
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

static int spawn(struct fence_agent *f, char *path, unsigned timeout_ms)
{
    static char setpriv[] = "/usr/bin/setpriv", death[] = "--pdeathsig", how[] = "KILL";
    static char search[] = "PATH=/usr/sbin:/usr/bin:/sbin:/bin", language[] = "LC_ALL=C";
    /* Most agents are in Python, whose warnings about their source would pass for last words. */
    static char quiet[] = "PYTHONWARNINGS=ignore";
    struct subprocess_plan plan = {.args = (char *[]){setpriv, death, how, path, NULL},
                                   .environment = (char *[]){search, language, quiet, NULL},
                                   .input = &f->input,
                                   .timeout_ms = timeout_ms,
                                   .printed = on_printed,
                                   .done = on_done,
                                   .data = f};

    return subprocess_start(f->loop, &plan, &f->errand);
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

/* Start the agent. On an error `f` is freed, now or later, and its `done` is not called. */
static uint32_t run(struct fence_agent *f, const struct fence_call *call)
{
    uint32_t code = input_write(f, call);

    if (code != 0) {
        agent_free(f);
        return code;
    }
    char *path = path_of(call->agent);
    f->flaw = script_flaw(path);
    int rc = spawn(f, path, call->timeout_ms);
    free(path);
    if (rc == 0)
        return 0;
    f->done = NULL;
    return error_from_errno(-rc);
}

static void on_files_read(const struct fence_call *call, enum fence_outcome outcome,
                          const char *why, void *data)
{
    struct fence_agent *f = data;
    fence_agent_done done = f->done;
    void *caller = f->data;
    uint32_t code;

    f->files = NULL;
    if (call == NULL) {
        agent_free(f);
        done(outcome, why, caller);
    } else if ((code = run(f, call)) == ERROR_INVALID_PARAMETER)
        done(FENCE_FAILED,
             "a parameter cannot be passed to the fence agent; a secret file must have one line",
             caller);
    else if (code != 0)
        done(FENCE_FAILED, error_text(code), caller);
}

static uint32_t agent_fault(const char *agent)
{
    char *path = path_of(agent);
    uint32_t code = access(path, X_OK) == 0 ? 0 : ERROR_FILE_NOT_FOUND;

    free(path);
    return agent[0] != '/' && strchr(agent, '/') != NULL ? ERROR_INVALID_PARAMETER : code;
}

uint32_t fence_agent_start(uv_loop_t *loop, const struct fence_call *call, fence_agent_done done,
                           void *data, struct fence_agent **ret)
{
    uint32_t code = agent_fault(call->agent);

    assert(done != NULL && call->timeout_ms > 0);
    if (code != 0)
        return code;
    struct fence_agent *f = xcalloc(1, sizeof *f);
    f->loop = loop;
    f->asks = strcmp(call->action, "status") == 0 || strcmp(call->action, "monitor") == 0;
    f->is_whole = call->whole;
    f->done = done;
    f->data = data;
    if (fence_call_uses_secret_files(call))
        f->files = agent_secrets_read(loop, call, on_files_read, f);
    else if ((code = run(f, call)) != 0)
        return code;
    *ret = f;
    return 0;
}

void fence_agent_cancel(struct fence_agent *f)
{
    assert(f->done != NULL);
    f->done = NULL;
    if (f->files == NULL) {
        subprocess_kill(f->errand);
        return;
    }
    agent_secrets_cancel(f->files);
    agent_free(f);
}
