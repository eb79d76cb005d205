/* The file with the bootstrap secret: see net/auth/proof.h. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "net/auth/proof.h"

enum { FILE_BYTES_MAX = 4096 };

/* Container engines put secrets here, readable for all users of the container. The container's
 * operator often cannot change that, so a warning would not help. */
static const char CONTAINER_SECRETS[] = "/run/secrets/";

static bool is_whitespace(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static uint32_t derive_keys_from_secret_text(const char *path, const char *text, size_t len,
                                             struct proof_keys *ret, char **ret_why)
{
    size_t file_len = len;

    while (len > 0 && is_whitespace(text[len - 1]))
        len--;
    for (; len > 0 && is_whitespace(text[0]); len--)
        text++;
    if (len < PROOF_SECRET_CHARS_MIN || file_len > FILE_BYTES_MAX) {
        *ret_why =
            xasprintf("the secret in %s must have %d to %d characters: generate one with `head -c "
                      "32 /dev/urandom | base64`, and copy it to all initial members",
                      path, PROOF_SECRET_CHARS_MIN, FILE_BYTES_MAX);
        return ERROR_INVALID_DATA;
    }
    uint32_t code = proof_derive_keys(text, len, ret);
    if (code != 0)
        *ret_why =
            xasprintf("cannot use the secret in %s: this machine's GnuTLS forbids Ed25519", path);
    return code;
}

uint32_t proof_load_bootstrap_secret(const char *path, struct proof_keys *ret, char **ret_why)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    bool of_container = strncmp(path, CONTAINER_SECRETS, sizeof CONTAINER_SECRETS - 1) == 0;
    char text[FILE_BYTES_MAX + 1];
    struct stat file = {0};
    ssize_t len = fd >= 0 && fstat(fd, &file) == 0 ? read(fd, text, sizeof text) : -1;
    int error = errno;

    *ret_why = NULL;
    if (fd >= 0)
        close(fd);
    if (len < 0) {
        *ret_why = xasprintf("cannot read the secret in %s: %s", path, strerror(error));
        return error_from_errno(error);
    }
    uint32_t code = derive_keys_from_secret_text(path, text, (size_t)len, ret, ret_why);
    explicit_bzero(text, sizeof text);
    if (code != 0 || of_container)
        return code;
    if ((file.st_mode & S_IWOTH) != 0) {
        *ret_why = xasprintf("every user may change the secret in %s: chmod 600 %s", path,
                             shell_path(path).text);
        return ERROR_ACCESS_DENIED;
    }
    if ((file.st_mode & S_IROTH) != 0)
        *ret_why = xasprintf("every user may read the secret in %s: chmod 600 %s", path,
                             shell_path(path).text);
    return 0;
}
