#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "clients/cli/cli.h"
#include "net/auth/join_token.h"

static bool is_set(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0';
}

/* The name of the locale is enough: a terminal speaks UTF-8 even if the locale is not installed on
 * the machine that one has logged in to. */
static bool locale_is_utf8(void)
{
    const char *name = getenv(is_set("LC_ALL")     ? "LC_ALL"
                              : is_set("LC_CTYPE") ? "LC_CTYPE"
                                                   : "LANG");

    return name != NULL && (strcasestr(name, "UTF-8") != NULL || strcasestr(name, "UTF8") != NULL);
}

static unsigned terminal_columns(void)
{
    struct winsize size;
    return ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

/* Take tokens out of the process list: `node join --wait` may run for long. */
static void hide_tokens(struct arena *a, int argc, char *argv[])
{
    struct token token;

    for (int i = 1; i < argc; i++) {
        char *word = argv[i];

        if (token_parse(word, &token) != NULL)
            continue;
        argv[i] = arena_strndup(a, word, strlen(word));
        memset(word, '*', strcspn(word, "@"));
    }
}

int main(int argc, char *argv[])
{
    const char *term = getenv("TERM");
    bool smart = term != NULL && strcmp(term, "dumb") != 0;
    struct cli_io io = {
        .in = stdin,
        .out = stdout,
        .err = stderr,
        .out_is_terminal = smart && isatty(STDOUT_FILENO),
        .err_is_terminal = smart && isatty(STDERR_FILENO),
        .colour = !is_set("NO_COLOR"),
        .ascii = !locale_is_utf8(),
        .columns = terminal_columns(),
        .socket = getenv(is_set("HOLDFAST_SOCKET") ? "HOLDFAST_SOCKET" : "HOLDFAST_NODE_SOCKET"),
        .in_service = is_set("HOLDFAST_NODE_SOCKET") || is_set("HOLDFAST_RESOURCE"),
    };
    [[gnu::cleanup(arena_release)]] struct arena words = {0};

    hide_tokens(&words, argc, argv);
    int status = cli_run(argc, argv, &io);

    /* A full disk behind `holdfast ... > file` must not look like success. */
    if (fflush(stdout) != 0 || ferror(stdout)) {
        fprintf(stderr, "holdfast: standard output: %s\n", strerror(errno));
        return CLI_FAILED;
    }
    return status;
}
