#include "resources/run/environment_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"

#define BLANKS " \t\r"
#define NAME_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789"

enum { FILE_BYTES_MAX = 1 << 20 };

/* Get the file as a text, to free; NULL with errno. */
static char *read_all(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY), error;
    size_t len = 0;
    ssize_t n = 0;
    char *text;

    if (fd < 0)
        return NULL;
    text = xmalloc(FILE_BYTES_MAX + 1);
    while (len <= FILE_BYTES_MAX && (n = read(fd, text + len, FILE_BYTES_MAX + 1 - len)) > 0)
        len += (size_t)n;
    error = n < 0 ? errno : EFBIG;
    close(fd);
    if (n == 0) {
        text[len] = '\0';
        return text;
    }
    free(text);
    errno = error;
    return NULL;
}

/* Take quotes and backslashes out of the value at `value`, in place. Returns the next line. */
static char *unquote(char *value)
{
    char *from = value + strspn(value, BLANKS), *to = value, *end = value;
    char quote = '\0';

    for (; *from != '\0' && (*from != '\n' || quote != '\0'); from++) {
        bool escapes = *from == '\\' && from[1] != '\0' && quote != '\'' &&
                       (quote == '\0' || strchr("\"\\$`\n", from[1]) != NULL);

        if (escapes) {
            if (*++from != '\n')
                *to++ = *from;
        } else if (*from == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*from == '"' || *from == '\'')) {
            quote = *from;
        } else {
            *to++ = *from;
            if (quote == '\0' && strchr(BLANKS, *from) != NULL)
                continue; /* Blanks at the end do not count. */
        }
        end = to;
    }
    from += *from == '\n';
    *end = '\0';
    return from;
}

/* Returns the next line. */
static char *load_line(char *line, const char *path)
{
    char *name = line + strspn(line, BLANKS), *equals, *next;
    size_t len;

    if (strncmp(name, "export ", 7) == 0)
        name += 7 + strspn(name + 7, BLANKS);
    len = *name >= '0' && *name <= '9' ? 0 : strspn(name, NAME_CHARS);
    equals = name + len + strspn(name + len, BLANKS);
    if (len == 0 || *equals != '=') {
        /* The line is not shown: it may hold a secret. */
        if (strchr("#;\n", *name) == NULL)
            dprintf(2, "holdfast: %s: a line that is not NAME=VALUE is skipped\n", path);
        next = strchrnul(name, '\n');
        return next + (*next == '\n');
    }
    name[len] = '\0';
    next = unquote(equals + 1);
    setenv(name, equals + 1, strncmp(name, "HOLDFAST_", 9) != 0);
    return next;
}

bool environment_file_load(const char *path)
{
    char *text = read_all(path);

    if (text == NULL)
        return false;
    for (char *line = text; *line != '\0';)
        line = load_line(line, path);
    free(text);
    return true;
}
