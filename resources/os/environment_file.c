#include "resources/os/environment_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "resources/os/environment_file_parser.h"

enum { FILE_BYTES_MAX = 1 << 20 };

struct loading {
    const char *path;
    char *problem;
    size_t size;
};

static void on_variable(const char *name, const char *value, void *)
{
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
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    bool loaded = file_load(path, O_NOCTTY, FILE_BYTES_MAX, &text);
    int error = loaded ? EINVAL : errno;

    problem[0] = '\0';
    if (!loaded)
        snprintf(problem, size, "the environment file %.200s cannot be read: %s", path,
                 strerror(error));
    else
        loaded = environment_text_parse((char *)text.data, text.len, &listener);
    errno = error;
    return loaded;
}
