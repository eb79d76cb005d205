#include "resources/types/mirror/instance.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "base/file.h"
#include "resources/driver/program.h"

/* Attaching reads the whole bitmap of a large disk, and that is the slowest of the commands. */
constexpr uint32_t COMMAND_MS = 60000;
constexpr size_t ARGUMENTS_MAX = 16;

const char *mirror_text_property(struct mirror *m, const char *name)
{
    return type_get_text(m->d->type, m->properties, name, &m->arena);
}

const char **mirror_list_property(struct mirror *m, const char *name)
{
    return type_get_strings(m->d->type, m->properties, name, &m->arena);
}

uint32_t mirror_number_property(const struct mirror *m, const char *name)
{
    return type_get_dword(m->d->type, m->properties, name);
}

const char *mirror_drbd_name(struct mirror *m)
{
    return mirror_text(m, "holdfast-%u", m->minor);
}

const char *mirror_lasting_file(struct mirror *m, const char *name)
{
    const char *directory = mirror_text(m, "%s/mirrors", m->d->dir);

    if (mkdir(directory, 0700) == 0)
        (void)file_sync(m->d->dir);
    return mirror_text(m, "%s/%s", directory, name);
}

const char *mirror_run_file(struct mirror *m, const char *suffix)
{
    char *directory = ensure_holds_directory();
    const char *path = mirror_text(m, "%s/mirror/%u.%s", directory != nullptr ? directory : "/run",
                                   m->minor, suffix);

    free(directory);
    return path;
}

const char *mirror_run(struct mirror *m, const char *doing, const char *script,
                       const char *const *arguments)
{
    const char *argv[ARGUMENTS_MAX + 1] = {
        "/bin/sh", "-ec", script, "mirror", mirror_text(m, "%u", m->minor), mirror_drbd_name(m)};
    size_t count = 0;
    struct program_result result;

    while (argv[count] != nullptr)
        count++;
    while (*arguments != nullptr && count < ARGUMENTS_MAX)
        argv[count++] = *arguments++;
    program_run(&(struct program){.argv = argv, .limit_ms = COMMAND_MS, .progress = doing},
                &result);
    if (result.status == 0)
        return nullptr;
    const char *said = program_last_line(&result, "", &m->arena);

    return mirror_text(m, "%s has failed: %s", doing,
                       said[0] != '\0' ? said : program_describe_result(&result, &m->arena));
}
