#include "resources/types/process/standby.h"

#include <stdio.h>

#include "resources/driver/standby_question.h"
#include "resources/schema/quote.h"
#include "resources/schema/types.h"

struct inquiry {
    const struct value *question, *properties;
    const struct type *type;
    struct arena a;
};

static const char *get_text_property(struct inquiry *q, const char *name)
{
    return type_get_text(q->type, q->properties, name, &q->a);
}

static const char *find_missing_account(struct inquiry *q)
{
    return standby_check_account(get_text_property(q, "User"), get_text_property(q, "Group"),
                                 &q->a);
}

/* An optional environment file begins with "-", so it is not an absolute path and is skipped. */
static const char *find_missing_file(struct inquiry *q)
{
    const char **file = type_get_strings(q->type, q->properties, "EnvironmentFiles", &q->a);
    const char *lack = standby_check_file_exists(q->question, "the directory",
                                                 get_text_property(q, "CurrentDirectory"), &q->a);

    for (; lack == NULL && *file != NULL; file++)
        lack = standby_check_file_exists(q->question, "the environment file", *file, &q->a);
    return lack != NULL ? lack : standby_check_secret_files(q->question, &q->a);
}

/* The test's result has a quote only in a check that an administrator has asked for. */
static const char *test_configuration(struct inquiry *q)
{
    const char *doubt = standby_test_shell_command(q->question, "CommandLine", &q->a);
    char *revealed = doubt != NULL ? arena_strdup(&q->a, doubt) : NULL;

    if (revealed != NULL)
        message_reveal_quotes(revealed);
    return revealed;
}

int process_could_start(void)
{
    struct inquiry q = {.type = type_find("process")};

    q.question = standby_read_check_input(&q.a);
    if (q.question == NULL || !value_is_str(value_get(q.question, "type"), q.type->name)) {
        arena_release(&q.a);
        return 2;
    }
    q.properties = value_get_map(q.question, "properties");
    const char *lack = find_missing_account(&q);
    lack = lack != NULL ? lack : standby_check_host_name(get_text_property(&q, "HostName"));
    lack = lack != NULL ? lack : find_missing_file(&q);
    lack = lack != NULL ? lack : standby_check_shell_command(q.question, "CommandLine", &q.a);
    lack = lack != NULL ? lack : test_configuration(&q);
    lack = check_health_command_programs(q.question, lack, &q.a);
    if (lack != NULL)
        puts(lack);
    arena_release(&q.a);
    return 0;
}
