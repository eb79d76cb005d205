/* Implements _getch() and _kbhit(), which read single keys from standard input. */
#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <conio.h>

static int waiting = EOF; /* A key that _kbhit() has read. */

/* Read a byte within `wait_ms` (-1: no limit); EOF if there is none. A terminal hands over single
 * keys only during this call. Ctrl-C is a key then, as on Windows: a signal that terminated the
 * program would leave the terminal without its echo. */
static int read_keystroke(int wait_ms)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    struct termios former = {0};
    BOOL is_terminal = tcgetattr(STDIN_FILENO, &former) == 0;
    struct termios single = former;
    unsigned char key = 0;
    int ready;

    single.c_lflag &= ~(tcflag_t)(ICANON | ECHO | ISIG);
    single.c_cc[VMIN] = 1;
    single.c_cc[VTIME] = 0;
    if (is_terminal)
        tcsetattr(STDIN_FILENO, TCSANOW, &single);
    while ((ready = poll(&input, 1, wait_ms)) < 0 && errno == EINTR)
        ;
    BOOL has_key = ready > 0 && read(STDIN_FILENO, &key, 1) == 1;
    if (is_terminal)
        tcsetattr(STDIN_FILENO, TCSANOW, &former);
    if (!has_key)
        return EOF;
    return key == '\n' ? '\r' : key;
}

int _getch(void)
{
    int key = waiting;

    waiting = EOF;
    fflush(stdout); /* Flush stdout, which may still hold a prompt. */
    return key != EOF ? key : read_keystroke(-1);
}

int _kbhit(void)
{
    if (waiting == EOF)
        waiting = read_keystroke(0);
    return waiting != EOF;
}
