#include "resources/inspect/discovery/helper.h"

#include "base/format/json.h"
#include "base/os/spawn.h"
#include "base/text.h"
#include "net/message.h"
#include "resources/driver/handler/driver_program.h"
#include "resources/driver/standby_question.h"
#include "resources/schema/types.h"

enum { HELPER_MS = 12000, OUTPUT_BYTES_MAX = 4 << 20 };

static const char *run_with_input(const char *const *argv, const struct bytes *input,
                                  struct arena *a, int *ret_status)
{
    struct spawn child;

    spawn_run(&child, &(struct spawn_plan){.argv = argv,
                                           .input = input != NULL ? SPAWN_PIPE : SPAWN_NULL,
                                           .feed = input,
                                           .output = SPAWN_PIPE,
                                           .errors = SPAWN_NULL,
                                           .output_bytes_max = OUTPUT_BYTES_MAX,
                                           .parent_death_signal = SIGKILL,
                                           .limit_ms = HELPER_MS,
                                           .excuses_cpu_wait = true,
                                           .give_up_ms = SPAWN_DYING_MS});
    const char *output = arena_strdup(a, spawn_output(&child));

    *ret_status = spawn_shell_status(&child);
    spawn_release(&child);
    return output;
}

const char *helper_run(const char *const *argv, struct arena *a, int *ret_status)
{
    return run_with_input(argv, NULL, a, ret_status);
}

const char *helper_field(const char *output, const char *key, struct arena *a)
{
    size_t key_len = strlen(key);

    for (size_t len; *output != '\0'; output += len + (output[len] == '\n')) {
        len = strcspn(output, "\n");
        if (text_starts_with(output, key) && output[key_len] == '=')
            return arena_strndup(a, output + key_len + 1, len - key_len - 1);
    }
    return "";
}

const struct value *helper_ask_driver(const char *type, const char *property, const char *name,
                                      struct arena *a)
{
    const char *driver = driver_program(type_find(type)->driver, a), *why;
    const struct value *answer;
    struct message question;
    int status;

    if (driver == NULL)
        return NULL;
    struct sink *s = message_begin_map(&question);

    sink_kv_str(s, "type", type_find(type)->name);
    sink_kv_str(s, "task", STANDBY_TASK_DESCRIBE);
    sink_kv_str(s, "resource", name);
    sink_kv_str(s, "group", "");
    sink_kv_str(s, "node", "");
    sink_kv_str(s, "dir", "");
    sink_kv_map_begin(s, "properties");
    if (property != NULL)
        sink_kv_str(s, property, name);
    sink_end(s);
    const char *output = run_with_input((const char *[]){driver, "could-start", NULL},
                                        message_bytes(&question), a, &status);

    message_release(&question);
    return json_read(output, strlen(output), a, &answer, &why) == 0 ? answer : NULL;
}
