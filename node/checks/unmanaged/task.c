#include "node/checks/unmanaged/task.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/memory.h"
#include "base/text.h"
#include "groupmgr/groupmgr.h"
#include "net/message.h"
#include "node/checks/standby_check.h"
#include "resources/driver/handler/driver_program.h"
#include "resources/driver/unmanaged_task.h"
#include "resources/os/foreign_text.h"
#include "resources/os/subprocess.h"
#include "resources/schema/types.h"

/* The driver keeps to the resource's timeouts. These limits are for a driver that hangs. */
enum { PROBE_MS_MAX = 120000, STOP_MS_MAX = 1800000 };
enum { ANSWER_BYTES_MAX = 300 };

struct probe_task {
    struct subprocess *process;
    struct bytes input;
    char answer[ANSWER_BYTES_MAX + 1];
    bool is_killed;
    probe_task_done done;
    void *data;
};

static struct bytes encode_input(const struct standby_config *config, const struct resource *r,
                                 enum probe_task_kind kind, struct arena *a)
{
    const struct value *question = standby_check_input(config, r, STANDBY_PROBE, a);
    struct message m;
    struct sink *s = message_begin_map(&m);

    sink_kv_uint(s, "daemon", (uint64_t)getpid());
    sink_kv_bool(s, "stops", kind != TASK_PROBE);
    sink_kv_bool(s, "boot_only", kind == TASK_STOP_IF_FROM_BOOT);
    for (uint32_t i = 0; question != NULL && i < question->len; i++) {
        sink_value(s, &question->pairs[i].key);
        sink_value(s, &question->pairs[i].value);
    }
    return message_take_bytes(&m);
}

static void on_task_exit(int end, void *data)
{
    static const char *const words[] = {
        [PROBE_ABSENT] = UNMANAGED_ABSENT " ",   [PROBE_UNKNOWN] = UNMANAGED_UNKNOWN " ",
        [PROBE_FOUND] = UNMANAGED_FOUND " ",     [PROBE_SPARED] = UNMANAGED_SPARED " ",
        [PROBE_STOPPED] = UNMANAGED_STOPPED " ", [PROBE_SURVIVES] = UNMANAGED_SURVIVES " "};
    struct probe_task *t = data;
    unsigned word = 0;

    t->answer[strcspn(t->answer, "\n")] = '\0';
    foreign_text_sanitize(t->answer, sizeof t->answer);
    while (word < COUNT(words) && !text_starts_with(t->answer, words[word]))
        word++;
    if (t->is_killed)
        t->done(PROBE_KILLED, "", t->data);
    else if (end != 0 || word == COUNT(words))
        t->done(PROBE_DRIVER_FAILED, "its driver failed or timed out", t->data);
    else
        t->done((enum probe_result)word, t->answer + strlen(words[word]), t->data);
    bytes_release(&t->input);
    free(t);
}

struct probe_task *probe_task_start(const struct standby_config *config, const struct resource *r,
                                    enum probe_task_kind kind, probe_task_done done, void *data)
{
    struct probe_task *t = xmalloc(sizeof *t);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *program = driver_program(type_find(r->type)->driver, &a);

    *t =
        (struct probe_task){.input = encode_input(config, r, kind, &a), .done = done, .data = data};
    const struct subprocess_plan plan = {
        .args = (char *[]){arena_strdup(&a, program != NULL ? program : ""), (char[]){"unmanaged"},
                           NULL},
        .input = &t->input,
        .timeout_ms = kind == TASK_PROBE ? PROBE_MS_MAX : STOP_MS_MAX,
        .text = t->answer,
        .text_size = sizeof t->answer,
        .done = on_task_exit,
        .data = t};

    subprocess_start(config->loop, &plan, &t->process);
    return t;
}

void probe_task_kill(struct probe_task *t)
{
    t->is_killed = true;
    subprocess_kill(t->process);
}
