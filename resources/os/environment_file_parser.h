/* Parses the text of an environment file. Pure; any thread.
 *
 * The rules are those of systemd's EnvironmentFile: lines of NAME=VALUE, comment lines that begin
 * with # or ;, quotes only where they begin the value, backslashes as in the shell, and nothing is
 * expanded. Beyond that, "export", byte order marks and CR LF are accepted everywhere. A value that
 * begins with a quote is read to its end as the shell does, so 'it'\''s' works, and a comment may
 * follow. */
#ifndef HOLDFAST_RESOURCES_OS_ENVIRONMENT_FILE_PARSER_H
#define HOLDFAST_RESOURCES_OS_ENVIRONMENT_FILE_PARSER_H

#include <stddef.h>

struct environment_listener {
    /* `name` and `value` are borrowed for the call. */
    void (*variable)(const char *name, const char *value, void *data);
    /* Called for an ambiguous line or an error. `text` is static, and gives cause and remedy. It
     * never quotes the file, which may hold secrets. */
    void (*problem)(unsigned line, const char *text, bool is_error, void *data);
    void *data;
};

/* Returns false at the first error: a line that would swallow other variables, or a text that is
 * not in an 8-bit encoding. The variables above it have been passed on by then. */
bool environment_text_parse(const char *text, size_t len, const struct environment_listener *l);

#endif
