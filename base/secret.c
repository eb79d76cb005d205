#include "base/secret.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"

bool secret_may_show(const char *name)
{
    static const char *const harmless[] = {
        "action",
        "agent",
        "cipher",
        "delay",
        "disable_timeout",
        "inet4_only",
        "inet6_only",
        "ip",
        "ipaddr",
        "ipport",
        "lanplus",
        "login",
        "login_timeout",
        "method",
        "nodename",
        "plug",
        "port",
        "power_timeout",
        "power_wait",
        "quiet",
        "retry_on",
        "shell_timeout",
        "ssh",
        "ssl",
        "ssl_insecure",
        "ssl_secure",
        "uri",
        "username",
        "verbose",
        "zone",
    };

    assert(name != NULL);
    for (size_t i = 0; i < sizeof harmless / sizeof harmless[0]; i++)
        if (name_equal(name, harmless[i]))
            return true;
    return false;
}

void secret_strike(char *text, const char *secret)
{
    size_t len = strlen(secret);

    if (len == 0)
        return;
    for (char *at = strstr(text, secret); at != NULL; at = strstr(at + len, secret))
        memset(at, '*', len);
}

const char *secret_path(const char *value)
{
    static const char prefix[] = "file:";
    const char *path = strncmp(value, prefix, strlen(prefix)) == 0 ? value + strlen(prefix) : "";

    return path[0] == '/' && path[1] != '/' ? path : NULL;
}

bool secret_name_is_valid(const char *name, size_t len)
{
    static const char allowed[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-.";

    return len > 0 && len <= SECRET_NAME_BYTES_MAX && name[0] != '.' &&
           strspn(name, allowed) >= len;
}

/* Each byte of the text is marked once, however often the line overlaps itself. */
static void mark_line(struct secret_marks *m, const char *line, size_t len)
{
    for (size_t from = 0, done = 0; m->len - from >= len;) {
        const char *found = memmem(m->text + from, m->len - from, line, len);
        size_t at;

        if (found == NULL)
            return;
        at = (size_t)(found - m->text);
        for (done = done > at ? done : at; done < at + len; done++)
            m->marked[done] = true;
        from = at + 1;
    }
}

void secret_mark(struct secret_marks *m, const char *secret, size_t len)
{
    for (size_t begin = 0, next; begin < len; begin = next + 1) {
        size_t end;

        for (next = begin; next < len && (unsigned char)secret[next] >= ' ';)
            next++;
        for (end = next; end > begin && secret[end - 1] == ' ';)
            end--;
        while (begin < end && secret[begin] == ' ')
            begin++;
        if (end - begin >= SECRET_STRUCK_BYTES_MIN)
            mark_line(m, secret + begin, end - begin);
    }
}

size_t secret_strike_marked(struct secret_marks *m)
{
    size_t kept = 0, stretch = 0;

    for (size_t i = 0; i < m->len; i++) {
        stretch = m->marked[i] ? stretch + 1 : 0;
        if (stretch == 0)
            m->text[kept++] = m->text[i];
        else if (stretch <= strlen(SECRET_MASK))
            m->text[kept++] = '*';
    }
    return kept;
}
