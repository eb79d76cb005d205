#include "resources/os/file_hashes.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/digest.h"
#include "base/file.h"

/* Only regular files are opened: opening a device may have an effect, such as arming a watchdog. */
static void print_hash(const char *path)
{
    [[gnu::cleanup(bytes_release)]] struct bytes file = BYTES_INIT;
    struct stat st;
    bool is_found = stat(path, &st) == 0;

    if (!is_found && (errno == ENOENT || errno == ENOTDIR))
        printf("%-*c", FILE_HASH_CHARS, FILE_HASH_MISSING);
    else if (is_found && S_ISREG(st.st_mode) &&
             file_load(path, O_NONBLOCK, (size_t)FILE_HASHED_MIB_MAX << 20, &file))
        printf("%0*" PRIx64, FILE_HASH_CHARS, digest_bytes(file.data, file.len));
    else
        printf("%-*c", FILE_HASH_CHARS, FILE_HASH_UNREADABLE);
    fflush(stdout); /* The next file may hang. */
}

int file_hashes_main(void)
{
    char *path = NULL;
    size_t capacity = 0;

    while (getdelim(&path, &capacity, '\0', stdin) > 0)
        print_hash(path);
    free(path);
    return 0;
}
