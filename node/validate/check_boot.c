/* Checks that the daemon would start again after a reboot: its configuration file may have changed
 * since it was read, and its unit may be disabled. */
#include <string.h>
#include <sysexits.h>

#include "base/format/shell_quote.h"
#include "net/msgpack.h"
#include "node/config/config.h"
#include "node/host/notify.h"
#include "node/validate/fitness.h"
#include "node/validate/inspection.h"
#include "resources/os/subprocess.h"

enum { CHILD_MS = 20000, OUTPUT_BYTES_MAX = 1 << 20 };

struct child_check {
    struct inspection *in;
    struct subprocess *process; /* NULL: it has exited, or was not needed. */
    int status;
    struct bytes input, output;
};

struct boot {
    struct child_check file, unit;
};

/* Errors are not kept, since they may quote a secret from the file. */
static void on_printed(bool is_error, const char *text, size_t len, void *data)
{
    struct child_check *q = data;

    if (!is_error && q->output.len < OUTPUT_BYTES_MAX)
        bytes_append(&q->output, text, len);
}

static void on_child_exited(int status, void *data)
{
    struct child_check *q = data;

    q->process = NULL;
    q->status = status;
    bytes_release(&q->input);
    inspection_drop(q->in);
}

static void start_child(struct inspection *in, struct child_check *q, char **args)
{
    const struct subprocess_plan plan = {.args = args,
                                         .input = &q->input,
                                         .timeout_ms = CHILD_MS,
                                         .printed = on_printed,
                                         .done = on_child_exited,
                                         .data = q};

    q->in = in;
    q->status = SUBPROCESS_TIMED_OUT;
    in->holds++;
    (void)subprocess_start(in->config->loop, &plan, &q->process); /* on_child_exited() follows. */
}

static void *boot_check_start(struct inspection *in)
{
    struct boot *b = arena_alloc(in->a, sizeof *b);

    fitness_write_request(in->config->file, inspection_state(in), &b->file.input);
    start_child(
        in, &b->file,
        (char *[]){"/proc/self/exe", "--validate", "--config", in->config->file->path, NULL});
    /* Unlike the daemon, systemctl must not report its status to systemd. */
    if (notify_is_supervised())
        start_child(in, &b->unit,
                    (char *[]){"/usr/bin/env", "-u", "NOTIFY_SOCKET", "systemctl", "is-enabled",
                               "holdfastd.service", NULL});
    return b;
}

static bool boot_check_poll(void *state, uint64_t elapsed_ms)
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

/* Returns false if the answer is malformed. */
static bool read_config_findings(struct inspection *in, const struct bytes *output)
{
    const struct value *answer, *list;

    if (msgpack_read(output->data, output->len, in->a, &answer) != 0 ||
        (list = value_get_array(answer, "findings")) == NULL)
        return false;
    for (uint32_t i = 0; i < list->len; i++) {
        struct validation_finding f = finding_read(&list->items[i]);

        f.node = in->node; /* The file may give the node another name. */
        findings_add(&in->findings, f, "In %s on %s: %s", in->config->file->path, in->node, f.text);
    }
    agreement_read(&in->agreement, answer, in->a);
    return true;
}

static void boot_check_finish(void *state)
{
    struct boot *b = state;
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
    } else if (b->file.status != 0 || !read_config_findings(in, &b->file.output) ||
               b->unit.status < 0) {
        findings_add(&in->findings, finding_not_checked(in->node, "node", in->node),
                     "Node %s could not check whether it would start again.", in->node);
    }
    /* Some operators want to inspect a fenced machine before it rejoins. */
    bytes_append(&b->unit.output, "", 1);
    if (is_disabled((const char *)b->unit.output.data)) {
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
    bytes_release(&b->file.output);
    bytes_release(&b->unit.output);
}

const struct check check_boot = {boot_check_start, boot_check_poll, boot_check_finish};
