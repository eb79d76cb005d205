#include "resources/driver/standby_config_complaint.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "resources/driver/standby_question.h"
#include "resources/guardian/cleanup/mount_table.h"

#define ENDS_PATH " \t\n\"'`:;,()[]<>="

/* systemd creates a unit's ConfigurationDirectory, too, but no start fills that. */
static bool is_made_by_start(const struct config_test *t, const char *path)
{
    for (const char *const *dir = t->service->managed_directories; dir != NULL && *dir != NULL;
         dir++)
        if (path_is_within(path, *dir) && !path_is_within(*dir, "/etc"))
            return true;
    return path_is_within(path, "/run") || path_is_within(path, "/var/run") ||
           (t->preparation != NULL && strstr(t->preparation, path) != NULL);
}

static bool is_excused_path(const struct config_test *t, const char *path, bool is_missing)
{
    const struct value *q = t->service->question;

    return path_is_on_group_mount(q, path) ||
           path_is_within_any(path, value_get(q, "provider_mounts")) ||
           path_is_within_any(path, value_get(q, "may_be_missing")) ||
           (is_missing && is_made_by_start(t, path));
}

static bool continues_address(char c)
{
    return isxdigit((unsigned char)c) != 0;
}

/* A syntax error may quote a floating IP too, so the complaint must be that it is not assigned. */
static bool is_about_floating_address(const struct value *question, const char *line,
                                      struct arena *a)
{
    if (strcasestr(line, "assign") == NULL && strstr(line, "bind") == NULL)
        return false;
    VALUE_EACH (address, value_get(question, "floating_addresses")) {
        const char *ip = address->type == VALUE_STR ? address->str : "";

        ip = arena_strndup(a, ip, strcspn(ip, "/"));
        for (const char *at = line; ip[0] != '\0' && (at = strcasestr(at, ip)) != NULL; at++)
            if ((at == line || !continues_address(at[-1])) && !continues_address(at[strlen(ip)]))
                return true;
    }
    return false;
}

static struct complaint judge_line(const struct config_test *t, const char *line, struct arena *a)
{
    struct complaint c = {line, is_about_floating_address(t->service->question, line, a), false};

    for (const char *at = line; *at != '\0'; at += strspn(at, ENDS_PATH)) {
        size_t len = strcspn(at, ENDS_PATH);

        if (at[0] == '/' && len > 1) {
            const char *path = arena_strndup(a, at, len - (at[len - 1] == '.'));
            bool is_missing = access(path, F_OK) != 0;

            c.is_excused |= is_excused_path(t, path, is_missing);
            c.names_missing_path |= is_missing;
        }
        at += len;
    }
    return c;
}

static bool names_no_fault(const struct testable_server *server, const char *line, struct arena *a)
{
    const char *texts = server != NULL && server->summaries != NULL ? server->summaries : "";

    for (char *rest = arena_printf(a, "[warn|warning:|%s", texts); rest != NULL;) {
        const char *text = strsep(&rest, "|");

        if (text[0] != '\0' && strcasestr(line, text) != NULL)
            return true;
    }
    return line[strspn(line, " \t")] == '\0';
}

static void merge(struct complaint *all, struct complaint one, struct arena *a)
{
    all->text = all->text != NULL ? arena_printf(a, "%s\n%s", all->text, one.text) : one.text;
    all->names_missing_path |= one.names_missing_path;
}

/* Most tests stop at their first fault, and may need several lines for it. So one excused line
 * excuses the rest, unless the server is known to list independent faults. */
struct complaint config_complaint_read(const struct config_test *t,
                                       const struct testable_server *server, const char *output,
                                       struct arena *a)
{
    struct complaint counted = {0}, excused = {.is_excused = true};

    for (char *rest = arena_strdup(a, output); rest != NULL;) {
        const char *line = strsep(&rest, "\r\n");

        if (!names_no_fault(server, line, a)) {
            const struct complaint one = judge_line(t, line, a);

            merge(one.is_excused ? &excused : &counted, one, a);
        }
    }
    if (excused.text != NULL &&
        (counted.text == NULL || server == NULL || !server->lists_all_faults))
        return excused;
    counted.text = counted.text != NULL ? counted.text : "";
    return counted;
}
