#include "resources/os/environment_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"
#include "resources/os/environment_text.h"

enum { FILE_BYTES_MAX = 1 << 20 };

/* Get the bytes of the file, to free; NULL with errno. */
static char *read_all(const char *path, size_t *ret_len)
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
        *ret_len = len;
        return text;
    }
    free(text);
    errno = error;
    return NULL;
}

struct loading {
    const char *path;
    char *problem;
    size_t size;
};

static void on_variable(const char *name, const char *value, void *data)
{
    (void)data;
    setenv(name, value, strncmp(name, "HOLDFAST_", 9) != 0);
}

static void on_problem(unsigned line, const char *text, bool is_error, void *data)
{
    const struct loading *l = data;

    if (is_error || l->problem[0] == '\0')
        snprintf(l->problem, l->size, "environment file %.150s, line %u: %s", l->path, line, text);
}

bool environment_file_load(const char *path, char *problem, size_t size)
{
    struct loading loading = {path, problem, size};
    const struct environment_listener listener = {on_variable, on_problem, &loading};
    size_t len;
    char *text = read_all(path, &len);
    int error = text == NULL ? errno : EINVAL;

    problem[0] = '\0';
    if (text == NULL)
        snprintf(problem, size, "the environment file %.200s cannot be read: %s", path,
                 strerror(error));
    bool loaded = text != NULL && environment_text_parse(text, len, &listener);
    free(text);
    errno = error;
    return loaded;
}
