#include "tests/bench/tool.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/memory.h"

void die(const char *format, ...)
{
    va_list args;

    fprintf(stderr, "%s: ", program_invocation_short_name);
    va_start(args, format);
    vfprintf(stderr, format, args);
    va_end(args);
    fputc('\n', stderr);
    exit(1);
}

struct tls_key *key_in(const char *folder)
{
    char *key_path = xasprintf("%s/key.pem", folder);
    char *certificate_path = xasprintf("%s/cert.pem", folder);
    struct tls_key *key;
    char *why;

    if (tls_key_load(&(struct tls_files){key_path, certificate_path, NULL}, &key, &why) != 0)
        die("%s", why);
    free(certificate_path);
    free(key_path);
    return key;
}
