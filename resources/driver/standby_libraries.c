/* Asks the dynamic loader whether it finds the shared libraries of a program. */
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/spawn.h"
#include "base/text.h"
#include "resources/driver/standby_question.h"
#include "resources/driver/standby_service.h"

enum { LOADER_MS = 3000, OUTPUT_BYTES_MAX = 64 << 10, SEGMENTS_MAX = 64, NAME_CHARS_MAX = 100 };
enum { DYNAMIC_ENTRIES_MAX = 1024 };

/* Get the interpreter that a script names, or else `program`. */
static const char *file_to_load(const char *program, struct arena *a)
{
    char head[256];

    if (!file_read_line(program, head, sizeof head) || !text_starts_with(head, "#!"))
        return program;
    const char *word = head + 2 + strspn(head + 2, " \t");
    return arena_strndup(a, word, strcspn(word, " \t"));
}

/* The loader runs the code of a program's audit libraries even with --list. */
static bool may_name_audit_library(int fd, const ElfW(Phdr) * dynamic)
{
    ElfW(Dyn) entry;

    for (unsigned i = 0; i < DYNAMIC_ENTRIES_MAX; i++) {
        if (pread(fd, &entry, sizeof entry, (off_t)(dynamic->p_offset + i * sizeof entry)) !=
                sizeof entry ||
            entry.d_tag == DT_AUDIT || entry.d_tag == DT_DEPAUDIT)
            return true;
        if (entry.d_tag == DT_NULL)
            return false;
    }
    return true;
}

/* Get the loader that a program of this machine's word size names; NULL if it names none, or if the
 * loader would run code for it. */
static const char *read_loader_path(int fd, struct arena *a)
{
    ElfW(Ehdr) file;
    ElfW(Phdr) segment;
    char path[PATH_MAX];
    ssize_t len = 0;

    if (pread(fd, &file, sizeof file, 0) != sizeof file ||
        memcmp(file.e_ident, ELFMAG, SELFMAG) != 0 || file.e_phentsize != sizeof segment)
        return NULL;
    for (unsigned i = 0; i < file.e_phnum && i < SEGMENTS_MAX; i++) {
        if (pread(fd, &segment, sizeof segment, (off_t)(file.e_phoff + i * sizeof segment)) !=
            sizeof segment)
            return NULL;
        if (segment.p_type == PT_DYNAMIC && may_name_audit_library(fd, &segment))
            return NULL;
        if (segment.p_type == PT_INTERP && len == 0)
            len = pread(fd, path, sizeof path, (off_t)segment.p_offset);
    }
    return len > 0 ? arena_strndup(a, path, strnlen(path, (size_t)len)) : NULL;
}

/* Any other loader might not know --list, and might run the program. */
static bool is_system_loader(const char *path)
{
    struct stat file;

    return (text_starts_with(path, "/lib") || text_starts_with(path, "/usr/lib")) &&
           strstr(path, "..") == NULL && text_starts_with(basename(path), "ld-linux") &&
           stat(path, &file) == 0 && file.st_uid == 0 && (file.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

static bool group_may_provide_files(const struct value *question)
{
    return value_array_or_empty(question, "mounts")->len > 0 ||
           value_is_true(question, "follows_group") || dependency_may_create_path(question, NULL);
}

/* Of the service's variables only LD_LIBRARY_PATH is passed on: LD_AUDIT would run code. */
static _Noreturn void exec_loader(const struct standby_service *s, const char *loader,
                                  const char *program, struct arena *a)
{
    standby_load_service_environment(s);
    const char *path = getenv("LD_LIBRARY_PATH");
    char *const environment[] = {path != NULL ? arena_printf(a, "LD_LIBRARY_PATH=%s", path) : NULL,
                                 NULL};

    if ((path != NULL && (s->may_prepare || group_may_provide_files(s->question))) ||
        !standby_become_service_user(s) || !standby_may_run_as(geteuid(), program) ||
        (s->working_directory != NULL && s->working_directory[0] == '/' &&
         chdir(s->working_directory) != 0 && path != NULL))
        _exit(0);
    execle(loader, loader, "--list", program, (char *)NULL, environment);
    _exit(0);
}

static const char *run_loader(const struct standby_service *s, const char *loader,
                              const char *program, struct arena *a)
{
    const struct spawn_plan plan = {.output = SPAWN_PIPE,
                                    .errors = SPAWN_TO_OUTPUT,
                                    .closes_others = true,
                                    .output_bytes_max = OUTPUT_BYTES_MAX,
                                    .limit_ms = LOADER_MS};
    struct spawn child;

    if (spawn_fork(&child, &plan))
        exec_loader(s, loader, program, a);
    spawn_wait(&child, SPAWN_FOREVER);
    const char *text = arena_strdup(a, spawn_output(&child));
    spawn_release(&child);
    return text;
}

/* Get the name that follows `before` in the loader's output; NULL if there is none. */
static const char *name_after(const char *output, const char *before, struct arena *a)
{
    const char *name = strstr(output, before);

    if (name == NULL)
        return NULL;
    name += strlen(before);
    size_t len = strcspn(name, ":' \n");
    return len > 0 && len <= NAME_CHARS_MAX ? arena_strndup(a, name, len) : NULL;
}

static const char *describe_loader_output(const char *output, const char *program, struct arena *a)
{
    const char *library = name_after(output, "error while loading shared libraries: ", a);
    const char *version = name_after(output, ": version `", a);

    if (version != NULL)
        return arena_printf(a, "the program %s needs a library of version %s, which is missing",
                            program, version);
    if (library == NULL || strcmp(library, program) == 0)
        return NULL;
    if (strstr(output, strerror(ENOENT)) != NULL)
        return arena_printf(a, "the program %s needs the library %s, which is missing", program,
                            library);
    if (strstr(output, "file too short") != NULL || strstr(output, "ELF") != NULL)
        return arena_printf(a, "the program %s needs the library %s, which is damaged", program,
                            library);
    return NULL; /* Other errors, such as a lack of memory, may pass. */
}

static bool libraries_may_appear(const struct standby_service *s, const char *program)
{
    for (const char *const *file = s->environment_files; file != NULL && *file != NULL; file++)
        if (dependency_may_create_path(s->question, *file + (**file == '-')))
            return true;
    return !path_is_system_program(program) &&
           (s->may_prepare || group_may_provide_files(s->question));
}

const char *standby_check_libraries(const struct standby_service *s, const char *program,
                                    struct arena *a)
{
    char real[PATH_MAX]; /* The loader takes $ORIGIN from the path that it is given. */
    struct stat file;

    if (!start_check_is_thorough(s->question) || program[0] != '/' || stat(program, &file) != 0 ||
        !S_ISREG(file.st_mode) || realpath(file_to_load(program, a), real) == NULL ||
        libraries_may_appear(s, real) || stat(real, &file) != 0 || !S_ISREG(file.st_mode))
        return NULL;
    int fd = open(real, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return NULL;
    const char *loader = read_loader_path(fd, a);
    close(fd);
    if (loader == NULL || !is_system_loader(loader))
        return NULL;
    return describe_loader_output(run_loader(s, loader, real, a), real, a);
}
