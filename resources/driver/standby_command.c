/* Checks, before any start, that this node has the programs for a resource's shell commands. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "resources/driver/standby_config_test.h"
#include "resources/driver/standby_question.h"
#include "resources/driver/standby_service.h"
#include "resources/schema/types.h"

struct command_check {
    const struct value *question, *properties;
    const struct type *type;
    struct arena *a;
    const char *property; /* The property with the command. */
};

static bool has_property(const struct command_check *q, const char *name)
{
    return type_find_property(q->type, name) != NULL && type_has(q->type, q->properties, name);
}

static const char *property_text(struct command_check *q, const char *name)
{
    if (type_find_property(q->type, name) == NULL)
        return "";
    return type_get_text(q->type, q->properties, name, q->a);
}

/* Get the service's PATH; NULL if it is not known. */
static const char *service_search_path(struct command_check *q)
{
    const char *path = getenv("PATH");

    if (has_property(q, "EnvironmentFiles"))
        return NULL;
    if (!has_property(q, "Environment") || q->type->is_container)
        return path;
    for (const char **v = type_get_strings(q->type, q->properties, "Environment", q->a); *v != NULL;
         v++)
        path = strncmp(*v, "PATH=", 5) == 0 ? *v + 5 : path;
    return path;
}

static const char *const *property_strings(struct command_check *q, const char *name)
{
    return has_property(q, name) ? type_get_strings(q->type, q->properties, name, q->a) : NULL;
}

/* The commands of a container's checks run outside the container. */
static struct standby_service describe_service(struct command_check *q)
{
    bool is_check = name_is_in_list(q->property, "CheckCommand ReadyCommand");
    const char *checker = is_check ? property_text(q, "CheckUser") : "";

    if (q->type->is_container)
        return (struct standby_service){.question = q->question, .user = checker, .group = ""};
    return (struct standby_service){.question = q->question,
                                    .user = checker[0] != '\0' ? checker : property_text(q, "User"),
                                    .group = checker[0] != '\0' ? "" : property_text(q, "Group"),
                                    .environment = property_strings(q, "Environment"),
                                    .environment_files = property_strings(q, "EnvironmentFiles"),
                                    .working_directory = property_text(q, "CurrentDirectory")};
}

static const char *check_user_may_execute(struct command_check *q, const char *path)
{
    const struct standby_service service = describe_service(q);

    return standby_check_exec_permission(q->question, path, service.user, service.group, q->a);
}

static const char *check_libraries(struct command_check *q, const char *path)
{
    const struct standby_service service = describe_service(q);

    return standby_check_libraries(&service, path, q->a);
}

static const char *check_program_is_in_path(struct command_check *q, const char *name)
{
    static const char shell_words[] =
        " . : alias builtin case cd command eval exec exit export for if read return set source "
        "time trap type ulimit umask unset until wait while ";
    const char *path = service_search_path(q), *denied = NULL;

    if (path == NULL || strstr(shell_words, arena_printf(q->a, " %s ", name)) != NULL)
        return NULL;
    for (char *rest = arena_printf(q->a, "%s", path); rest != NULL;) {
        const char *directory = strsep(&rest, ":");
        const char *file = arena_printf(q->a, "%s/%s", directory, name);

        if (directory[0] == '/' && standby_check_file_exists(q->question, "", file, q->a) != NULL)
            continue;
        denied = check_user_may_execute(q, file); /* If denied, search on, as a shell does. */
        if (denied == NULL)
            return check_libraries(q, file);
    }
    return denied != NULL ? denied : arena_printf(q->a, "the program %s is not in PATH", name);
}

/* Check that a command's program exists, if it is a single command with a plain first word. */
static const char *check_command_line(struct command_check *q, const char *line)
{
    line += strspn(line, " \t");
    if (strncmp(line, "exec ", 5) == 0)
        line += 5 + strspn(line + 5, " \t");
    else if (strpbrk(line, ";|\n") != NULL)
        return NULL;
    const char *word = arena_strndup(q->a, line, strcspn(line, " \t"));
    if (word[0] == '\0' || word[0] == '-' || strpbrk(word, "\"'\\$`=<>&;|(){}[]*?~#!\n") != NULL)
        return NULL;
    if (strchr(word, '/') == NULL)
        return check_program_is_in_path(q, word);
    if (word[0] != '/')
        word = arena_printf(q->a, "%s/%s", property_text(q, "CurrentDirectory"), word);
    const char *lack = standby_check_program(q->question, word, q->a);
    lack = lack != NULL ? lack : check_user_may_execute(q, word);
    return lack != NULL ? lack : check_libraries(q, word);
}

const char *standby_check_shell_command(const struct value *question, const char *property,
                                        struct arena *a)
{
    struct command_check q = {question, value_get_map(question, "properties"),
                              type_find(value_get(question, "type")->str), a, property};
    const char *line = property_text(&q, property);
    bool has_checker = line[0] != '\0' && name_is_in_list(property, "CheckCommand ReadyCommand") &&
                       property_text(&q, "CheckUser")[0] != '\0';
    const char *lack =
        has_checker ? standby_check_account(property_text(&q, "CheckUser"), "", a) : NULL;

    return lack != NULL ? lack : check_command_line(&q, line);
}

const char *standby_test_shell_command(const struct value *question, const char *property,
                                       struct arena *a)
{
    struct command_check q = {question, value_get_map(question, "properties"),
                              type_find(value_get(question, "type")->str), a, property};
    const struct standby_service service = describe_service(&q);

    return standby_test_configuration(
        &(struct config_test){.service = &service, .shell_text = property_text(&q, property)}, a);
}

const char *check_health_command_programs(const struct value *question, const char *lack,
                                          struct arena *a)
{
    const char *of_ready = standby_check_shell_command(question, "ReadyCommand", a);
    bool is_doubt = lack != NULL && lack[strcspn(lack, " =")] == '=';

    if (lack != NULL && !is_doubt)
        return lack;
    if (of_ready != NULL)
        return arena_printf(a, "ReadyCommand cannot run: %s", of_ready);
    const char *of_check = start_check_is_thorough(question)
                               ? standby_check_shell_command(question, "CheckCommand", a)
                               : NULL;

    return of_check != NULL ? arena_printf(a, STANDBY_UNWATCHED "%s", of_check) : lack;
}
