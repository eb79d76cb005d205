#include "clients/web/core/config.h"

#include <errno.h>
#include <ini.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/format/config_text.h"
#include "base/format/scan.h"
#include "base/memory.h"

/* Parses one setting into `field`. Returns NULL, or a description of the valid values. */
typedef const char *(*setter)(const char *value, void *field);

static const char *set_text_option(const char *value, void *field)
{
    char **text = field;

    free(*text);
    *text = xstrdup(value);
    return NULL;
}

static const char *set_path_option(const char *value, void *field)
{
    return value[0] == '/' ? set_text_option(value, field) : "an absolute path";
}

static const char *parse_boolean_setting(const char *value, void *field)
{
    bool *yes = field;

    *yes = strcmp(value, "yes") == 0;
    return *yes || strcmp(value, "no") == 0 ? NULL : "yes or no";
}

static const char *parse_listen_address(const char *value, void *field)
{
    struct address *a = field;

    if (address_parse(value, WEB_PORT, a) != 0 || a->is_unix)
        return "HOST or HOST:PORT";
    return a->host[strspn(a->host, "0123456789")] != '\0'
               ? NULL
               : "HOST or HOST:PORT, such as 0.0.0.0:7443, and not a port alone";
}

static const char *parse_hosts(const char *value, void *field)
{
    return strpbrk(value, "/*") == NULL ? set_text_option(value, field)
                                        : "plain host names, without a scheme or a wildcard";
}

static const char *parse_url(const char *value, void *field)
{
    const char *rest = value;

    if ((scan_text(&rest, "https://") || scan_text(&rest, "http://")) && strcspn(rest, "/") > 0 &&
        strpbrk(rest, " \t?#") == NULL)
        return set_text_option(value, field);
    return "the address of the console, such as https://example.org/ha/";
}

static const char *parse_plain_http_address(const char *value, void *field)
{
    struct address *a = field;

    if (address_parse(value, 0, a) == 0 && !a->is_unix && address_is_loopback(a))
        return NULL;
    return "HOST:PORT on loopback, or passwords would cross the network unencrypted";
}

static const char *parse_role_setting(const char *value, void *field)
{
    return role_parse(value, field) ? NULL : "none, read, operate or full";
}

static const char *set_metrics_access(const char *value, void *field)
{
    bool *open = field;

    *open = strcmp(value, "open") == 0;
    return *open || strcmp(value, "login") == 0 ? NULL : "login or open";
}

static const char *set_log_format(const char *value, void *field)
{
    return log_format_parse(value, field) ? NULL : LOG_FORMAT_NAMES;
}

static const char *parse_recheck_interval(const char *value, void *field)
{
    unsigned long seconds = strtoul(value, NULL, 10);

    *(unsigned *)field = (unsigned)seconds;
    return value[strspn(value, "0123456789")] == '\0' && seconds <= 3600 ? NULL
                                                                         : "0 to 3600 seconds";
}

static const char *parse_alert_severity(const char *value, void *field)
{
    if (strcmp(value, "critical") == 0 || strcmp(value, "warning") == 0 ||
        strcmp(value, "notice") == 0)
        return set_text_option(value, field);
    return "critical, warning or notice";
}

static const char *parse_milliseconds_setting(const char *value, void *field)
{
    uint32_t *ms = field;

    return scan_u32(&value, ms) && *value == '\0' && *ms >= 100 && *ms <= 3600000
               ? NULL
               : "a number of milliseconds from 100 to 3600000";
}

#define FIELD(name) offsetof(struct web_config, name)
static const struct key {
    const char *section, *name;
    setter set;
    size_t field;
    const char *otherwise; /* The default, or NULL. */
} keys[] = {
    {"node", "name", set_text_option, FIELD(node), NULL},
    {"node", "socket", set_path_option, FIELD(socket), "/run/holdfast/api.sock"},
    {"node", "log_format", set_log_format, FIELD(log_format), "text"},
    {"web", "data", set_path_option, FIELD(data), "/var/lib/holdfast-web"},
    {"web", "listen", parse_listen_address, FIELD(listen), "127.0.0.1"},
    {"web", "plain", parse_plain_http_address, FIELD(plain), NULL},
    {"web", "certificate", set_path_option, FIELD(certificate), NULL},
    {"web", "key", set_path_option, FIELD(key), NULL},
    {"web", "hosts", parse_hosts, FIELD(hosts), NULL},
    {"web", "url", parse_url, FIELD(url), NULL},
    {"web", "client_certificates", parse_boolean_setting, FIELD(client_certificates), "no"},
    {"tls", "authority", set_path_option, FIELD(authority), NULL},
    {"web", "login_socket", set_path_option, FIELD(login_socket), "/run/holdfast-web-login.sock"},
    {"web", "recheck_s", parse_recheck_interval, FIELD(recheck_s), "30"},
    {"web", "metrics", set_metrics_access, FIELD(metrics_open), "login"},
    {"web", "anonymous", parse_role_setting, FIELD(anonymous), "none"},
    {"web", "alert_folder", set_path_option, FIELD(alert_dir), "/etc/holdfast/alert.d"},
    {"web", "alert_severity", parse_alert_severity, FIELD(alert_severity), "warning"},
    {"web", "alert_delay_ms", parse_milliseconds_setting, FIELD(alert_delay_ms), "20000"},
    {"web", "alert_timeout_ms", parse_milliseconds_setting, FIELD(alert_timeout_ms), "30000"},
};
enum { KEY_COUNT = sizeof keys / sizeof keys[0] };

struct loading {
    struct web_config *config;
    const char *path;
    FILE *file;
    FILE *errors;
    unsigned line; /* The current line number; 0 once the file is read. */
    unsigned error_count;
    unsigned seen[KEY_COUNT]; /* The line of each key; 0 if it is absent. */
};

__attribute__((format(printf, 2, 3))) static void report_error(struct loading *l,
                                                               const char *format, ...)
{
    va_list args;

    l->error_count++;
    if (l->line > 0)
        fprintf(l->errors, "%s:%u: ", l->path, l->line);
    else
        fprintf(l->errors, "%s: ", l->path);
    va_start(args, format);
    vfprintf(l->errors, format, args);
    va_end(args);
    fputc('\n', l->errors);
}

/* Read one line for inih, without its indentation: inih would take an indented line for one more
 * value of the key above it. */
static char *read_line(char *str, int size, void *user)
{
    struct loading *l = user;
    char *text = NULL;
    size_t text_size = 0;
    bool got = getline(&text, &text_size, l->file) >= 0;

    if (got) {
        l->line++;
        text[strcspn(text, "\r\n")] = '\0';
        if (snprintf(str, (size_t)size, "%s", text + strspn(text, " \t\v\f")) >= size - 1)
            report_error(l, "the line is longer than %d characters", size - 2);
    }
    free(text);
    return got ? str : NULL;
}

static void apply_config_value(struct loading *l, const struct key *k, const char *given)
{
    char *copy = xstrdup(given);
    const char *value = config_text_value(copy);
    const char *must = value[0] == '\0' ? "given" : k->set(value, (char *)l->config + k->field);

    if (must != NULL)
        report_error(l, "%s must be %s", k->name, must);
    free(copy);
}

static int on_config_key(void *user, const char *section, const char *name, const char *value)
{
    struct loading *l = user;

    for (unsigned i = 0; i < KEY_COUNT; i++) {
        if (strcmp(keys[i].section, section) != 0 || strcmp(keys[i].name, name) != 0)
            continue;
        if (l->seen[i] != 0)
            report_error(l, "%s was already given in line %u", name, l->seen[i]);
        l->seen[i] = l->line;
        apply_config_value(l, &keys[i], value);
        return 1;
    }
    if (strcmp(section, "web") == 0)
        report_error(l, "there is no key \"%s\" in section [web]", name);
    return 1;
}

static void check_required_keys(struct loading *l)
{
    const struct web_config *c = l->config;

    if (c->node == NULL)
        report_error(l, "name is missing in section [node]");
    if ((c->certificate == NULL) != (c->key == NULL))
        report_error(l, "%s is missing in section [web]", c->key == NULL ? "key" : "certificate");
}

uint32_t web_config_load(const char *path, FILE *errors, struct web_config *ret)
{
    struct web_config c = {0};
    bool is_input = strcmp(path, "-") == 0;
    struct loading l = {.config = &c, .path = is_input ? "standard input" : path, .errors = errors};

    l.file = is_input ? stdin : fopen(path, "re");
    if (l.file == NULL) {
        int error = errno;

        report_error(&l, "%s%s", strerror(error),
                     error == EACCES ? "; to pass the file in as root: " WEB_AS_SERVICE : "");
        return error_from_errno(error);
    }
    for (unsigned i = 0; i < KEY_COUNT; i++)
        if (keys[i].otherwise != NULL)
            apply_config_value(&l, &keys[i], keys[i].otherwise);
    int bad_line = ini_parse_stream(read_line, &l, on_config_key, &l);
    if (!is_input)
        fclose(l.file);
    l.line = bad_line > 0 ? (unsigned)bad_line : 0;
    if (bad_line > 0)
        report_error(&l, "this is neither [section] nor key = value");
    if (l.error_count == 0)
        check_required_keys(&l);
    if (l.error_count > 0) {
        web_config_release(&c);
        return ERROR_INVALID_DATA;
    }
    *ret = c;
    return 0;
}

void web_config_release(struct web_config *c)
{
    for (unsigned i = 0; i < KEY_COUNT; i++)
        if (keys[i].set == set_text_option || keys[i].set == set_path_option ||
            keys[i].set == parse_alert_severity || keys[i].set == parse_hosts ||
            keys[i].set == parse_url)
            free(*(char **)((char *)c + keys[i].field));
    *c = (struct web_config){0};
}
