#include "base/os/script_flaw.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"

enum { HEAD_BYTES = 256 }; /* The kernel reads only this much of a #! line. */

static const char *diagnose_shebang_line(char *line)
{
    /* Perl parses the options of its #! line itself, and treats CR as a space. */
    if (strchr(line, '\r') != NULL && strstr(line, "perl -") == NULL)
        return "has Windows line endings (CR LF); convert it with dos2unix";
    if (strncmp(line, "\uFEFF#!", strlen("\uFEFF#!")) == 0)
        return "has a byte order mark before its #!; save it as UTF-8 without one";
    if (strncmp(line, "#!", 2) != 0)
        return NULL;
    char *interpreter = line + 2 + strspn(line + 2, " \t");

    interpreter[strcspn(interpreter, " \t")] = '\0';
    if (interpreter[0] != '\0' && access(interpreter, F_OK) != 0 && errno == ENOENT)
        return "names an interpreter after #! that this machine lacks; install it, or correct the "
               "line";
    return NULL;
}

const char *script_flaw(const char *path)
{
    char head[HEAD_BYTES + 1];
    struct stat file;

    if (strchr(path, '/') == NULL || stat(path, &file) != 0 || !S_ISREG(file.st_mode))
        return NULL;
    ssize_t len = file_read_prefix(path, head, sizeof head);
    if (len < 2)
        return NULL;
    if (memcmp(head, "\xFF\xFE", 2) == 0 || memcmp(head, "\xFE\xFF", 2) == 0)
        return "is in UTF-16; save it as UTF-8";
    if (memchr(head, '\0', (size_t)len) != NULL)
        return NULL; /* A file with NUL bytes is a binary, not a script. */
    head[strcspn(head, "\n")] = '\0';
    return diagnose_shebang_line(head);
}
