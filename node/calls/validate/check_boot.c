/* Checks that the daemon would start again after a reboot: its configuration file may have changed
 * since it was read, and its unit may be disabled. */
#include <string.h>
#include <sysexits.h>

#include "base/format/shell_quote.h"
#include "net/msgpack.h"
#include "node/calls/validate/fitness.h"
#include "node/calls/validate/inspection.h"
#include "node/host/config/config.h"
#include "node/host/notify.h"
#include "resources/os/subprocess.h"

enum { CHILD_MS = 20000, OUTPUT_BYTES_MAX = 1 << 20 };

struct child_check {
    struct inspection *in;
    struct subprocess *process; /* NULL: the child has exited, or was not started. */
    int status;
    struct bytes input, output;
};

struct boot {
    struct child_check file, unit;
};

static void on_child_exited(int status, void *data)
{
    struct child_check *q = data;

    q->process = NULL;
    q->status = status;
    bytes_release(&q->input);
    inspection_unref(q->in);
}

/* Drop the child's stderr: it may quote a secret from the configuration file. */
static void start_child(struct inspection *in, struct child_check *q, char **args)
{
    const struct subprocess_plan plan = {.args = args,
                                         .input = &q->input,
                                         .timeout_ms = CHILD_MS,
                                         .output = &q->output,
                                         .output_bytes_max = OUTPUT_BYTES_MAX,
                                         .done = on_child_exited,
                                         .data = q};

    q->in = in;
    q->status = SUBPROCESS_TIMED_OUT;
    in->holds++;
    (void)subprocess_start(in->config->loop, &plan, &q->process); /* on_child_exited() follows. */
}

static void *start_reboot_readiness_check(struct inspection *in)
{
    struct boot *b = arena_alloc(in->a, sizeof *b);

    write_config_check_request(in->config->file, inspection_get_cluster_state(in), &b->file.input);
    start_child(
        in, &b->file,
        (char *[]){"/proc/self/exe", "--validate", "--config", in->config->file->path, NULL});
    /* Unlike the daemon, systemctl must not report its status to systemd. */
    if (notify_is_supervised() && !in->is_standing)
        start_child(in, &b->unit,
                    (char *[]){"/usr/bin/env", "-u", "NOTIFY_SOCKET", "systemctl", "is-enabled",
                               "holdfastd.service", NULL});
    return b;
}

static bool poll_reboot_readiness_check(void *state, uint64_t)
{
    const struct boot *b = state;

    return b->file.process == NULL && b->unit.process == NULL;
}

static bool unit_state_is_disabled(const char *state)
{
    return strcmp(state, "disabled\n") == 0 || strcmp(state, "masked\n") == 0 ||
           strcmp(state, "enabled-runtime\n") == 0;
}

/* Add the findings that `holdfastd --validate` has printed. Returns false if they are malformed. */
static bool read_config_findings(struct inspection *in, const struct bytes *output)
{
    const struct value *answer, *list;

    if (msgpack_read(output->data, output->len, in->a, &answer) != 0 ||
        (list = value_get_array(answer, "findings")) == NULL)
        return false;
    for (uint32_t i = 0; i < list->len; i++) {
        struct validation_finding f = finding_read(&list->items[i]);

        f.node = in->node; /* The edited configuration file may rename the node. */
        findings_add(&in->findings, f, "In %s on %s: %s", in->config->file->path, in->node, f.text);
    }
    read_settings_to_compare(&in->agreement, answer, in->a);
    return true;
}

static void finish_reboot_readiness_check(void *state)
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
        inspection_add_fault(
            in, in->config->self,
            arena_printf(in->a, "may not start again, because %s has errors", path));
    } else if (b->file.status != 0 || !read_config_findings(in, &b->file.output) ||
               b->unit.status < 0) {
        findings_add(&in->findings, make_not_checked_finding(in->node, "node", in->node),
                     "Node %s could not check whether it would start again.", in->node);
    }
    /* A disabled unit is only a notice: some operators start a fenced node by hand. */
    bytes_append(&b->unit.output, "", 1);
    if (unit_state_is_disabled((const char *)b->unit.output.data)) {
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

const struct check check_boot = {start_reboot_readiness_check, poll_reboot_readiness_check,
                                 finish_reboot_readiness_check};
