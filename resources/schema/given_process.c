#include "resources/schema/given_process.h"

#include <limits.h>
#include <string.h>

#include "resources/schema/rlimits.h"
#include "resources/schema/types.h"

const char *given_check_rlimit(const char *text, struct arena *)
{
    struct rlimit_setting s;
    const char *why = rlimit_parse(text, &s);

    /* The limit cannot exceed fs.nr_open, which is an int. */
    if (why == NULL && s.resource == RLIMIT_NOFILE && s.limit.rlim_max > INT_MAX)
        return "Linux always limits open files: give a number up to fs.nr_open, such as 1048576";
    return why;
}

const char *given_check_environment_file(const char *text, struct arena *a)
{
    return type_path_fault(text + (text[0] == '-'), a);
}

const char *given_check_account(const char *text, struct arena *)
{
    if (strpbrk(text, ":\r\n") != NULL || text[0] == ' ' || text[strlen(text) - 1] == ' ')
        return "give one name, without a colon, a line break or spaces around it";
    return NULL;
}

const char *given_check_literal_path(const char *text, struct arena *a)
{
    if (strchr("~$\"'", text[0]) != NULL)
        return "the path is not expanded: give it in full, without ~, variables or quotes";
    return text[0] == '/' ? type_path_fault(text, a) : NULL;
}
