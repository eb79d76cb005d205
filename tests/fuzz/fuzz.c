#include "tests/fuzz/fuzz.h"

#include <ftw.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log/log.h"

enum { OPEN_FOLDERS_MAX = 8 };

static char folder[64];

void fuzz_quiet(void)
{
    log_open(NULL, "fuzz", (enum log_level)(LOG_ERROR_ + 1));
}

static int remove_inner(const char *path, const struct stat *s, int kind, struct FTW *place)
{
    (void)s;
    (void)kind;
    return place->level > 0 ? remove(path) : 0;
}

static void empty_folder(void)
{
    MUST(nftw(folder, remove_inner, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS) == 0);
}

static void remove_folder(void)
{
    empty_folder();
    rmdir(folder);
}

const char *fuzz_folder(void)
{
    if (folder[0] == '\0') {
        snprintf(folder, sizeof folder, "%s/holdfast-fuzz-XXXXXX",
                 access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
        MUST(mkdtemp(folder) != NULL);
        atexit(remove_folder);
    }
    empty_folder();
    return folder;
}

const char *fuzz_file(const char *name, const void *data, size_t size)
{
    static char path[PATH_MAX];
    char *slash;
    FILE *file;

    MUST(folder[0] != '\0');
    snprintf(path, sizeof path, "%s/%s", folder, name);
    slash = strrchr(path, '/');
    *slash = '\0';
    mkdir(path, 0700);
    *slash = '/';
    file = fopen(path, "wb");
    MUST(file != NULL && (size == 0 || fwrite(data, size, 1, file) == 1) && fclose(file) == 0);
    return path;
}
