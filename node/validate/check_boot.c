/* Checks that the daemon would start again after a reboot: its configuration file may have changed
 * since it was read, and its unit may be disabled. */
#include <string.h>
#include <sysexits.h>

#include "base/format/shell_quote.h"
#include "node/config/config.h"
#include "node/host/notify.h"
#include "node/validate/inspection.h"
#include "resources/os/subprocess.h"

enum { QUESTION_MS = 20000 };

struct question {
    struct inspection *in;
    struct subprocess *process; /* NULL: it has exited, or was not needed. */
    int status;
    char output[32];
};

struct boot {
    struct question file, unit;
};

/* Errors are not kept, since they may quote a secret from the file. */
static void on_printed(bool is_error, const char *text, size_t len, void *data)
{
    struct question *q = data;
    size_t used = strlen(q->output);

    if (!is_error && used + len < sizeof q->output)
        memcpy(q->output + used, text, len);
}

static void on_done(int status, void *data)
{
    struct question *q = data;

    q->process = NULL;
    q->status = status;
    inspection_drop(q->in);
}

static void ask(struct inspection *in, struct question *q, char **args)
{
    const struct subprocess_plan plan = {
        .args = args, .timeout_ms = QUESTION_MS, .printed = on_printed, .done = on_done, .data = q};

    *q = (struct question){.in = in, .status = SUBPROCESS_TIMED_OUT};
    in->holds++;
    (void)subprocess_start(in->config->loop, &plan, &q->process); /* on_done() follows. */
}

static void *begin(struct inspection *in)
{
    struct boot *b = arena_alloc(in->a, sizeof *b);

    ask(in, &b->file,
        (char *[]){"/proc/self/exe", "--check", "--config", in->config->file->path, NULL});
    /* Unlike the daemon, systemctl must not report its status to systemd. */
    if (notify_is_supervised())
        ask(in, &b->unit,
            (char *[]){"/usr/bin/env", "-u", "NOTIFY_SOCKET", "systemctl", "is-enabled",
                       "holdfastd.service", NULL});
    return b;
}

static bool step(void *state, uint64_t elapsed_ms)
{
    const struct boot *b = state;

    (void)elapsed_ms;
    return b->file.process == NULL && b->unit.process == NULL;
}

static bool is_disabled(const char *state)
{
    return strcmp(state, "disabled\n") == 0 || strcmp(state, "masked\n") == 0 ||
           strcmp(state, "enabled-runtime\n") == 0;
}

static void end(void *state)
{
    const struct boot *b = state;
    struct inspection *in = b->file.in;
    const char *path = in->config->file->path;
    struct validation_finding f = {
        .severity = SEVERITY_WARNING, .node = in->node, .object = "node", .subject = in->node};

    if (b->file.status == EX_CONFIG) {
        f.reason = "config-invalid";
        f.fix = arena_printf(in->a, "Correct what `holdfastd --check --config %s` reports on %s.",
                             shell_operand(path).text, in->node);
        findings_add(&in->findings, f, "Node %s may not start again, because %s has errors.",
                     in->node, path);
    } else if (b->file.status != 0 || b->unit.status < 0) {
        findings_add(&in->findings, finding_not_checked(in->node, "node", in->node),
                     "Node %s could not check whether it would start again.", in->node);
    }
    /* Some operators want to inspect a fenced machine before it rejoins. */
    if (is_disabled(b->unit.output)) {
        f.reason = "not-enabled";
        f.severity = SEVERITY_NOTICE;
        f.fix = arena_printf(
            in->a, "Unless that is intended, run `systemctl enable holdfastd` on %s.", in->node);
        findings_add(&in->findings, f,
                     "Node %s would stay down after a reboot: its unit is not enabled.", in->node);
    }
    if (b->file.process != NULL)
        subprocess_kill(b->file.process);
    if (b->unit.process != NULL)
        subprocess_kill(b->unit.process);
}

const struct check check_boot = {begin, step, end};
