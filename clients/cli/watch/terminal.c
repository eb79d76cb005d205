#include "clients/cli/watch/terminal.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/memory.h"

/* Switch to the alternate screen, hide the cursor, and stop wrapping. If the terminal draws a
 * character wider than expected, that then spoils one line, and does not scroll the screen. */
#define ENTER_FULL_SCREEN "\033[?1049h\033[?25l\033[?7l"
#define LEAVE_FULL_SCREEN "\033[m\033[?7h\033[?25h\033[?1049l"

enum { COLUMNS_DEFAULT = 80, ROWS_DEFAULT = 24, SIZE_MAX_CELLS = 1000 };

/* Ignore write errors: a terminal that is gone also sends SIGHUP, and closes its input. */
static void send_bytes(const struct terminal *t, const void *data, size_t len)
{
    for (size_t sent = 0; sent < len;) {
        ssize_t n = write(t->out, (const char *)data + sent, len - sent);

        if (n < 0 && errno == EAGAIN)
            poll(&(struct pollfd){.fd = t->out, .events = POLLOUT}, 1, -1);
        else if (n < 0 && errno != EINTR)
            return;
        sent += n > 0 ? (size_t)n : 0;
    }
}

static void free_screen_row_cache(struct terminal *t)
{
    for (unsigned i = 0; t->shown != NULL && i < t->rows; i++)
        bytes_release(&t->shown[i]);
    free(t->shown);
    t->shown = NULL;
}

static unsigned clamp_dimension(unsigned cells, unsigned otherwise)
{
    return cells == 0 ? otherwise : cells < SIZE_MAX_CELLS ? cells : SIZE_MAX_CELLS;
}

void terminal_invalidate_screen(struct terminal *t)
{
    struct winsize size = {0};

    free_screen_row_cache(t);
    (void)ioctl(t->out, TIOCGWINSZ, &size); /* A serial line has no size: use the defaults. */
    t->columns = clamp_dimension(size.ws_col, COLUMNS_DEFAULT);
    t->rows = clamp_dimension(size.ws_row, ROWS_DEFAULT);
}

/* Switch to full screen and unbuffered input. A background job stops here until `fg`. */
static void enter_full_screen(struct terminal *t)
{
    struct termios modes = t->modes_before;

    modes.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
    modes.c_cc[VMIN] = 1;
    modes.c_cc[VTIME] = 0;
    tcsetattr(t->in, TCSANOW, &modes);
    send_bytes(t, ENTER_FULL_SCREEN, strlen(ENTER_FULL_SCREEN));
    terminal_invalidate_screen(t);
}

static void restore_terminal(struct terminal *t)
{
    send_bytes(t, LEAVE_FULL_SCREEN, strlen(LEAVE_FULL_SCREEN));
    tcsetattr(t->in, TCSANOW, &t->modes_before);
    free_screen_row_cache(t);
}

bool terminal_open(struct terminal *t, int in, int out)
{
    static const int taken[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGCONT, SIGWINCH};
    sigset_t set;

    *t = (struct terminal){.in = in, .out = out};
    /* tcdrain() waits until this job is in the foreground; until then the terminal has the shell's
     * settings, which must not be saved. */
    if (tcdrain(in) != 0 || tcgetattr(in, &t->modes_before) != 0)
        return false;
    sigemptyset(&set);
    for (size_t i = 0; i < sizeof taken / sizeof taken[0]; i++)
        sigaddset(&set, taken[i]);
    t->signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    if (t->signals < 0)
        return false;
    sigprocmask(SIG_BLOCK, &set, &t->mask_before);
    enter_full_screen(t);
    return true;
}

void terminal_close(struct terminal *t, int signal)
{
    restore_terminal(t);
    close(t->signals);
    if (signal != 0)
        raise(signal);
    sigprocmask(SIG_SETMASK, &t->mask_before, NULL);
}

static void suspend_process(struct terminal *t)
{
    sigset_t stop;

    restore_terminal(t);
    sigemptyset(&stop);
    sigaddset(&stop, SIGTSTP);
    raise(SIGTSTP);
    sigprocmask(SIG_UNBLOCK, &stop, NULL); /* The process stops here. */
    sigprocmask(SIG_BLOCK, &stop, NULL);
    enter_full_screen(t); /* No SIGCONT comes if SIGTSTP was ignored, as it is without a shell. */
}

int terminal_handle_signal(struct terminal *t)
{
    struct signalfd_siginfo info;

    if (read(t->signals, &info, sizeof info) != sizeof info)
        return 0;
    if (info.ssi_signo == SIGTSTP)
        suspend_process(t);
    else if (info.ssi_signo == SIGCONT) /* A shell may have reset the terminal meanwhile. */
        enter_full_screen(t);
    else if (info.ssi_signo == SIGWINCH)
        terminal_invalidate_screen(t);
    else
        return (int)info.ssi_signo;
    return 0;
}

static bool bytes_are_equal(const struct bytes *a, const struct bytes *b)
{
    return a->len == b->len && memcmp(a->data, b->data, a->len) == 0;
}

/* Overwrite the rows in one write, without clearing them first: that would flicker. */
void terminal_draw_frame(struct terminal *t, const struct sheet *frame, enum paint paint,
                         const char *selected)
{
    [[gnu::cleanup(bytes_release)]] struct bytes out = BYTES_INIT;

    if (t->shown == NULL)
        t->shown = xcalloc(t->rows, sizeof *t->shown);
    for (unsigned i = 0; i < t->rows; i++) {
        const struct line *l = &frame->lines[i];
        const struct span *last = l->count > 0 ? &l->spans[l->count - 1] : NULL;
        struct bytes row = BYTES_INIT;

        bytes_printf(&row, "\033[%u;1H", i + 1);
        line_write(l, paint, selected, &row);
        /* Clear the rest of the row, unless it is full: that would erase its last character. */
        if (last == NULL || last->column + last->width < t->columns)
            bytes_printf(&row, "\033[K");
        if (!bytes_are_equal(&row, &t->shown[i]))
            bytes_append(&out, row.data, row.len);
        bytes_release(&t->shown[i]);
        t->shown[i] = row;
    }
    send_bytes(t, out.data, out.len);
}
