/* For test_toml.py. Reads documents, one a line in hexadecimal. Prints a line for each: what the
 * writer makes of the reader's tree, in hexadecimal, or "!" and the line of the error. */
#include <stdio.h>
#include <stdlib.h>

#include "clients/definition/toml.h"

static void reprint(const char *hex, size_t len)
{
    struct bytes out = BYTES_INIT;
    struct arena a = {0};
    char *text = arena_alloc(&a, len + 1);
    struct toml_error error;
    struct toml toml;

    for (size_t i = 0; i < len; i++)
        text[i] = (char)strtoul((char[]){hex[2 * i], hex[2 * i + 1], '\0'}, NULL, 16);
    if (toml_read(text, len, &a, &toml, &error))
        toml_write(&toml.root, &out);
    else
        printf("!%u", error.line);
    for (size_t i = 0; i < out.len; i++)
        printf("%02x", out.data[i]);
    putchar('\n');
    bytes_release(&out);
    arena_release(&a);
}

int main(void)
{
    char *line = NULL;
    size_t size = 0;

    for (ssize_t len; (len = getline(&line, &size, stdin)) > 0;)
        reprint(line, (size_t)len / 2);
    free(line);
    return 0;
}
