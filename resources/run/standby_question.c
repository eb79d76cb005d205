#include "resources/run/standby_question.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "net/msgpack.h"
#include "resources/run/hold_mount_table.h"

enum { LINKS_MAX = 40 };

const struct value *standby_read_question(struct arena *a)
{
    struct bytes encoded = BYTES_INIT;
    const struct value *question;
    char piece[4096];

    for (ssize_t n; (n = read(STDIN_FILENO, piece, sizeof piece)) > 0;)
        bytes_append(&encoded, piece, (size_t)n);
    if (encoded.len == 0 || msgpack_read(encoded.data, encoded.len, a, &question) != 0)
        question = NULL;
    bytes_release(&encoded);
    return question;
}

/* Like realpath(), but the path and the targets of its links need not exist. */
static const char *resolve(const char *path, struct arena *a)
{
    char *rest = arena_printf(a, "%s", path), target[PATH_MAX];
    const char *done = "";
    unsigned links = 0;

    while (rest != NULL) {
        const char *name = strsep(&rest, "/"), *next = arena_printf(a, "%s/%s", done, name);
        ssize_t len = links < LINKS_MAX ? readlink(next, target, sizeof target) : -1;
        const char *slash = strrchr(done, '/');

        if (len > 0) {
            links++;
            rest = arena_printf(a, "%.*s/%s", (int)len, target, rest != NULL ? rest : "");
            done = target[0] == '/' ? "" : done;
        } else if (strcmp(name, "..") == 0) {
            done = slash != NULL ? arena_strndup(a, done, (size_t)(slash - done)) : "";
        } else if (name[0] != '\0' && strcmp(name, ".") != 0) {
            done = next;
        }
    }
    return done[0] != '\0' ? done : "/";
}

bool standby_may_be_provided(const struct value *question, const char *path)
{
    const struct value *mounts = value_get_array(question, "mounts");
    bool provided = value_is_true(question, "has_maker");
    struct arena a = {0};

    for (uint32_t i = 0; !provided && path != NULL && mounts != NULL && i < mounts->len; i++)
        provided = mounts->items[i].type == VALUE_STR &&
                   path_is_within(resolve(path, &a), resolve(mounts->items[i].str, &a));
    arena_release(&a);
    return provided;
}
