#include "resources/schema/given_container.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>

#include "base/bytes.h"

enum { DOCKER_MEMORY_MIB_MIN = 6 };

/* ------------------------------------------------------------------- command */

/* Read the word at `*at` into `word`, and move on. False if a quote is not closed. */
static bool read_shell_word(const char **at, struct bytes *word)
{
    const char *c = *at;
    char quote = '\0';

    for (; *c != '\0' && (quote != '\0' || !isspace((unsigned char)*c)); c++) {
        if (*c == quote)
            quote = '\0';
        else if (quote == '\0' && (*c == '"' || *c == '\''))
            quote = *c;
        else if (*c == '\\' && c[1] != '\0' &&
                 (quote == '\0' || (quote == '"' && strchr("\"\\$`", c[1]) != NULL)))
            bytes_append(word, ++c, 1);
        else
            bytes_append(word, c, 1);
    }
    *at = c;
    return quote == '\0';
}

const char **given_split_command(const char *text, struct arena *a)
{
    const char **words = arena_alloc(a, (strlen(text) / 2 + 2) * sizeof *words), **next = words;
    [[gnu::cleanup(bytes_release)]] struct bytes word = BYTES_INIT;
    bool closed = true;

    while (*text != '\0') {
        if (isspace((unsigned char)*text)) {
            text++;
            continue;
        }
        bytes_clear(&word);
        closed = read_shell_word(&text, &word);
        bytes_append(&word, "", 1);
        *next++ = arena_printf(a, "%s", (const char *)word.data);
    }
    return closed ? words : NULL;
}

const char *given_check_command(const char *text, struct arena *a)
{
    return given_split_command(text, a) == NULL ? "the command has a quote that is not closed"
                                                : NULL;
}

/* --------------------------------------------------------------------- ports */

/* Cut `text` at its last `separator`, and return what followed; NULL if it has none. */
static char *split_at_last(char *text, char separator)
{
    char *at = strrchr(text, separator);

    if (at != NULL)
        *at++ = '\0';
    return at;
}

static unsigned parse_port(const char *text)
{
    char *end;
    unsigned long port = strtoul(text, &end, 10);

    return isdigit((unsigned char)text[0]) && *end == '\0' && port <= UINT16_MAX ? (unsigned)port
                                                                                 : 0;
}

/* Read PORT or FIRST-LAST. Returns the number of ports, or 0 if `text` is neither. */
static unsigned parse_port_range(char *text, unsigned *ret_first)
{
    const char *end = split_at_last(text, '-');
    unsigned first = parse_port(text), last = end != NULL ? parse_port(end) : first;

    if (first == 0 || last < first)
        return 0;
    *ret_first = first;
    return last - first + 1;
}

static bool is_protocol(const char *text)
{
    return strcasecmp(text, "tcp") == 0 || strcasecmp(text, "udp") == 0 ||
           strcasecmp(text, "sctp") == 0;
}

const char *given_parse_ports(const char *text, struct arena *a, struct given_ports *ret)
{
    char *rest = arena_printf(a, "%s", text);
    const char *protocol = split_at_last(rest, '/');
    char *inside = split_at_last(rest, ':'), *outside = split_at_last(rest, ':');
    struct given_ports ports = {.address = "", .protocol = protocol != NULL ? protocol : "tcp"};
    unsigned inside_count = inside != NULL ? parse_port_range(inside, &ports.inside) : 0;
    struct in6_addr unused;

    ports.count = parse_port_range(outside != NULL ? outside : rest, &ports.outside);
    if (ports.count == 0 || inside_count == 0 || !is_protocol(ports.protocol))
        return "expected [ADDRESS:]OUTSIDE:INSIDE[/udp], with ports from 1 to 65535 or ranges such "
               "as 8000-8010";
    if (ports.count != inside_count)
        return "the host and container port ranges must have the same size";
    if (outside != NULL && rest[0] != '\0') {
        if (rest[0] == '[')
            split_at_last(++rest, ']');
        if (inet_pton(strchr(rest, ':') != NULL ? AF_INET6 : AF_INET, rest, &unused) != 1)
            return "give an IPv4 or IPv6 address before the ports, or none";
        ports.address = rest;
    }
    *ret = ports;
    return NULL;
}

const char *given_check_ports(const char *text, struct arena *a)
{
    return given_parse_ports(text, a, &(struct given_ports){0});
}

/* ---------------------------------------------------------- other properties */

const char *given_check_volume(const char *text, struct arena *)
{
    size_t len = strcspn(text, ":");

    if (len == 0 || text[len] != ':' || text[len + 1] != '/')
        return "expected SOURCE:TARGET[:OPTIONS] with an absolute TARGET";
    if (text[0] != '/' && !isalnum((unsigned char)text[0]))
        return "give an absolute path or the name of a volume as SOURCE";
    return NULL;
}

const char *given_check_container_name(const char *text, struct arena *)
{
    const char *name = text + (text[0] == '/'); /* Docker shows names with a slash. */
    bool valid = isalnum((unsigned char)name[0]) != 0;

    for (const char *c = name; *c != '\0'; c++)
        valid &= isalnum((unsigned char)*c) || strchr("_.-", *c) != NULL;
    return valid ? NULL : "give a letter or digit, followed by letters, digits and _ . -";
}

const char *given_check_image(const char *text, struct arena *)
{
    const char *slash = strrchr(text, '/');
    bool valid = strpbrk(text, " \t\r\n") == NULL && strncmp(text, "http://", 7) != 0 &&
                 strncmp(text, "https://", 8) != 0;

    for (const char *c = slash != NULL ? slash : text; strchr(":@", *c) == NULL; c++)
        valid &= !isupper((unsigned char)*c);
    return valid ? NULL : "expected [REGISTRY/]NAME[:TAG], with NAME in lower case";
}

const char *given_check_socket(const char *text, struct arena *a)
{
    struct sockaddr_un address;

    return strlen(text) >= sizeof address.sun_path ? "the path is too long for a socket"
                                                   : type_path_fault(text, a);
}

const char *given_check_docker(const struct type *t, const struct value *properties,
                               struct arena *a)
{
    uint32_t mib = type_get_dword(t, properties, "MemoryLimit");

    if (mib == 0 || mib >= DOCKER_MEMORY_MIB_MIN)
        return NULL;
    return arena_printf(a, "MemoryLimit is in MiB, and Docker needs at least %d",
                        DOCKER_MEMORY_MIB_MIN);
}
