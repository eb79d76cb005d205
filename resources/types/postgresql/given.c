#include "resources/types/postgresql/given.h"

#include <ctype.h>
#include <strings.h>

#include "resources/schema/describe.h"

size_t given_setting_name_length(const char *text)
{
    size_t len = 0;

    while (isalnum((unsigned char)text[len]) || text[len] == '_' || text[len] == '.')
        len++;
    return len;
}

bool given_setting_is_managed(const char *name, size_t len)
{
    static const char family[] = "recovery_target";
    static const char *const names[] = {
        "config_file",
        "data_directory",
        "fsync",
        "full_page_writes",
        "hba_file",
        "hot_standby",
        "include",
        "include_dir",
        "include_if_exists",
        "port",
        "primary_conninfo",
        "primary_slot_name",
        "restore_command",
        "synchronous_standby_names",
        "wal_log_hints",
        "wal_retrieve_retry_interval",
    };

    for (unsigned i = 0; i < COUNT(names); i++)
        if (strlen(names[i]) == len && strncasecmp(name, names[i], len) == 0)
            return true;
    return strncasecmp(name, family, strlen(family)) == 0;
}

const char *given_check_single_line(const char *text, struct arena *a)
{
    (void)a;
    return strpbrk(text, "\r\n") != NULL ? "each item must be a single line" : NULL;
}

const char *given_check_setting(const char *text, struct arena *a)
{
    size_t len = given_setting_name_length(text);

    if (len == 0 || text[len] != '=')
        return "each item must be NAME=VALUE, with the name of a setting of PostgreSQL";
    if (given_setting_is_managed(text, len))
        return "Holdfast manages that setting itself; leave it out";
    return given_check_single_line(text, a);
}

const char *given_check_database_path(const char *text, struct arena *a)
{
    if (strpbrk(text, "'\\\r\n") != NULL)
        return "the path must have no quote, backslash or line break";
    return type_path_fault(text, a);
}
