#include "resources/driver/handler/control_command.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/error.h"
#include "base/memory.h"
#include "resources/os/foreign_text.h"

/* Each control command has its own descriptors: a process left behind by an earlier command can
 * neither read the next input nor write into the next output. */
struct control_run {
    uv_poll_t poll;
    int fd; /* The reading end of the program's standard output. */
    struct bytes output;
    struct control_command *command;
    const struct handler_context *context;
    struct guardian *guardian;
};

/* ---------------------------------------------------------------- the answer */

/* Parse and skip an error code at the start of a control command's output; 0 if there is none.
 * Leave a transient code as text: clients would mistake it for a cluster error, and retry. */
static uint32_t parse_error_code(const char **message)
{
    size_t digits = strspn(*message, "0123456789");
    unsigned long long code = strtoull(*message, NULL, 10);

    if (digits == 0 || code == 0 || code > UINT32_MAX || error_is_transient((uint32_t)code) ||
        ((*message)[digits] != ' ' && (*message)[digits] != '\0'))
        return 0;
    *message += digits + strspn(*message + digits, " ");
    return (uint32_t)code;
}

struct control_answer control_answer_from_exit_status(int wait_status, const struct bytes *output,
                                                      char text[CONTROL_TEXT_BYTES_MAX])
{
    char output_text[CONTROL_TEXT_BYTES_MAX - 64] = "";
    const char *message = output_text;
    size_t len = output->len < sizeof output_text ? output->len : sizeof output_text - 1;
    uint32_t code;

    if (wait_status == GUARDIAN_NOT_RUN)
        return control_refusal(ERROR_NOT_READY, "the program for the control code was not started");
    if (wait_status == 0)
        return (struct control_answer){.output = output->data, .len = output->len};
    if (WIFEXITED(wait_status) && WEXITSTATUS(wait_status) == CONTROL_STATUS_UNKNOWN)
        return (struct control_answer){.code = ERROR_INVALID_FUNCTION,
                                       .text = "the resource does not support this control code"};
    if (len > 0)
        memcpy(output_text, output->data, len);
    foreign_text_sanitize(output_text, sizeof output_text);
    for (len = strlen(output_text); len > 0 && output_text[len - 1] == ' ';)
        output_text[--len] = '\0';
    code = WIFEXITED(wait_status) ? parse_error_code(&message) : 0;
    if (code != 0)
        snprintf(text, CONTROL_TEXT_BYTES_MAX, "%s", message);
    else if (WIFEXITED(wait_status))
        snprintf(text, CONTROL_TEXT_BYTES_MAX, "the control command exited with status %d%s%s",
                 WEXITSTATUS(wait_status), len > 0 ? ": " : "", output_text);
    else
        snprintf(text, CONTROL_TEXT_BYTES_MAX, "the control command was killed by signal %d",
                 WTERMSIG(wait_status));
    return (struct control_answer){.code = code != 0 ? code : ERROR_GEN_FAILURE, .text = text};
}

/* ------------------------------------------------------------------- the run */

static void on_closed(uv_handle_t *handle)
{
    struct control_run *run = handle->data;

    close(run->fd);
    bytes_release(&run->output);
    free(run);
}

/* The struct control_run is freed only in a later loop iteration. */
static void close_control_run(struct control_run *run)
{
    run->command->run = NULL;
    uv_close((uv_handle_t *)&run->poll, on_closed);
}

void control_command_cancel(struct control_command *c, struct guardian *g)
{
    if (g != NULL)
        guardian_kill_control_command(g);
    close_control_run(c->run);
}

/* Read the control command's output. If it is too long, reply with an error and return false. */
static bool read_output(struct control_run *run)
{
    static const struct control_answer too_long = {
        .code = ERROR_INVALID_DATA,
        .text = "the control command wrote more than 64 KiB, and was killed"};
    size_t space = CONTROL_BYTES_MAX + 1 - run->output.len;
    ssize_t n = read(run->fd, bytes_reserve(&run->output, space), space);

    if (n == 0)
        uv_poll_stop(&run->poll);
    if (n > 0)
        run->output.len += (size_t)n;
    if (run->output.len <= CONTROL_BYTES_MAX)
        return true;
    control_command_cancel(run->command, run->guardian);
    run->context->events->controlled(&too_long, run->context->data);
    return false;
}

static void on_readable(uv_poll_t *poll, int, int)
{
    read_output(poll->data);
}

/* The reply does not wait for end of file on the output pipe: a daemon may have inherited it. */
void control_command_on_exit(struct control_command *c, int wait_status)
{
    struct control_run *run = c->run;
    char text[CONTROL_TEXT_BYTES_MAX];
    struct control_answer answer;

    if (run == NULL || !read_output(run))
        return;
    answer = control_answer_from_exit_status(wait_status, &run->output, text);
    close_control_run(run);
    run->context->events->controlled(&answer, run->context->data);
}

/* Make a file in memory that holds the input: unlike a pipe, it needs no reader. -1 with errno. */
static int create_input_memfd(const struct control *control)
{
    int fd = memfd_create("control", MFD_CLOEXEC | MFD_ALLOW_SEALING);

    if (fd < 0)
        return -1;
    if (pwrite(fd, control->input, control->len, 0) == (ssize_t)control->len &&
        fcntl(fd, F_ADD_SEALS, F_SEAL_GROW | F_SEAL_WRITE) == 0)
        return fd;
    close(fd);
    errno = ENOMEM;
    return -1;
}

/* Send the control to the guardian process. Returns the output pipe, or -1 and an error in *ret. */
static int send_control_to_guardian(struct guardian *g, const struct control *control,
                                    struct control_answer *ret)
{
    int input = create_input_memfd(control), output[2];

    if (input < 0 || pipe2(output, O_CLOEXEC) != 0) {
        *ret = control_refusal(error_from_errno(errno),
                               "the monitor cannot pass the input data to the control command");
        if (input >= 0)
            close(input);
        return -1;
    }
    fchmod(output[1], 0622); /* Let a command that runs as another user open /dev/stdout. */
    if (!guardian_control(
            g, &(struct guardian_control){control->code, control->until_ms, input, output[1]})) {
        *ret = control_refusal(RPC_S_SERVER_TOO_BUSY,
                               "the resource's guardian process is busy; try again");
        close(output[0]);
        output[0] = -1;
    }
    close(output[1]);
    close(input);
    return output[0];
}

bool control_command_start(struct control_command *c, const struct handler_context *context,
                           struct guardian *g, const struct control *control,
                           struct control_answer *ret)
{
    int fd = send_control_to_guardian(g, control, ret);

    if (fd < 0)
        return true;
    c->run = xcalloc(1, sizeof *c->run);
    *c->run = (struct control_run){.fd = fd, .command = c, .context = context, .guardian = g};
    uv_poll_init(context->loop, &c->run->poll, fd); /* Makes the descriptor non-blocking. */
    c->run->poll.data = c->run;
    uv_poll_start(&c->run->poll, UV_READABLE, on_readable);
    return false;
}
