#include "base/secret.h"

#include <assert.h>
#include <ctype.h>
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
        "redfish_uri",
        "retry_on",
        "shell_timeout",
        "ssh",
        "ssl",
        "ssl_insecure",
        "ssl_secure",
        "systems_uri",
        "timeout",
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

/* How programs escape a password that they print. Each of `bytes` gets `prefix` before it. Without
 * a prefix, all is percent-encoded except for letters, digits and `bytes`. */
static const struct escaping {
    const char *bytes, *prefix;
} escapings[] = {
    {"\"\\", "\\"},      /* JSON, C, Go */
    {"\"\\/", "\\"},     /* PHP's JSON */
    {"'\\", "\\"},       /* Python, MySQL */
    {"'", "'\\'"},       /* A shell's trace */
    {"'", "'"},          /* SQL, YAML */
    {"-._~", NULL},      /* URLs */
    {"-._~/", NULL},     /* Python's quote() */
    {"-._~!*'()", NULL}, /* JavaScript's encodeURIComponent() */
};

/* `line` has no NUL. `out` needs room for four times `len`. Returns the length of the result. */
static size_t escape(const struct escaping *e, const char *line, size_t len, char *out)
{
    static const char hex[] = "0123456789ABCDEF";
    size_t at = 0;

    for (size_t i = 0; i < len; i++) {
        unsigned char c = (unsigned char)line[i];
        bool listed = strchr(e->bytes, c) != NULL;

        if (e->prefix == NULL && !listed && !(isascii(c) && isalnum(c))) {
            out[at++] = '%';
            out[at++] = hex[c >> 4];
            out[at++] = hex[c & 15];
            continue;
        }
        for (const char *p = e->prefix; listed && p != NULL && *p != '\0'; p++)
            out[at++] = *p;
        out[at++] = line[i];
    }
    return at;
}

static void line_pieces(const char *line, size_t len,
                        void (*take)(const char *piece, size_t len, void *data), void *data)
{
    size_t size = len < SECRET_PIECE_BYTES_MAX ? len : SECRET_PIECE_BYTES_MAX;

    /* The last piece overlaps the one before. */
    for (size_t at = 0; at < len; at += size)
        take(line + (at + size < len ? at : len - size), size, data);
}

static void escaped_pieces(const char *line, size_t len,
                           void (*take)(const char *piece, size_t len, void *data), void *data)
{
    char escaped[4 * SECRET_ESCAPED_BYTES_MAX];

    for (size_t i = 0; i < sizeof escapings / sizeof escapings[0]; i++) {
        size_t escaped_len = escape(&escapings[i], line, len, escaped);

        if (escaped_len != len)
            line_pieces(escaped, escaped_len, take, data);
    }
}

void secret_pieces(const char *secret, size_t len,
                   void (*take)(const char *piece, size_t len, void *data), void *data)
{
    for (size_t begin = 0, next; begin < len; begin = next + 1) {
        size_t end;

        for (next = begin; next < len && (unsigned char)secret[next] >= ' ';)
            next++;
        for (end = next; end > begin && secret[end - 1] == ' ';)
            end--;
        while (begin < end && secret[begin] == ' ')
            begin++;
        line_pieces(secret + begin, end - begin, take, data);
        if (len <= SECRET_ESCAPED_BYTES_MAX && end - begin >= SECRET_STRUCK_BYTES_MIN)
            escaped_pieces(secret + begin, end - begin, take, data);
    }
}

static void mark_piece(const char *piece, size_t len, void *data)
{
    struct secret_marks *m = data;

    if (len < SECRET_STRUCK_BYTES_MIN && !m->any_length)
        return;
    for (size_t from = 0; m->len - from >= len; from++) {
        const char *found = memmem(m->text + from, m->len - from, piece, len);

        if (found == NULL)
            return;
        from = (size_t)(found - m->text);
        memset(m->marked + from, true, len);
    }
}

void secret_mark(struct secret_marks *m, const char *secret, size_t len)
{
    secret_pieces(secret, len, mark_piece, m);
}

void secret_strike_marked(const struct secret_marks *m, size_t from, size_t to, struct bytes *out)
{
    for (size_t end; from < to; from = end) {
        const bool *change = memchr(m->marked + from, !m->marked[from], to - from);

        end = change != NULL ? (size_t)(change - m->marked) : to;
        if (!m->marked[from])
            bytes_append(out, m->text + from, end - from);
        else if (from == 0 || !m->marked[from - 1])
            bytes_append(out, SECRET_MASK, strlen(SECRET_MASK));
    }
}
