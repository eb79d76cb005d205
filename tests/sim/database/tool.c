/* What the driver knows as tool.h: initdb, pg_rewind, pg_basebackup, and the shell that runs
 * archive_command and restore_command. */
#include "resources/types/postgresql/tool.h"

#include <inttypes.h>

#include "base/memory.h"
#include "resources/types/postgresql/backups/archive_push.h"
#include "tests/sim/database/wal.h"

/* ---------------------------------------------------------------- the shell */

/* Get the second or the third word of a command. */
static const char *argument(const char *command, unsigned number)
{
    while (number-- > 0)
        command += strcspn(command, " ") + 1;
    return xstrndup(command, strcspn(command, " "));
}

static struct file_name named_file(const char *command, unsigned number)
{
    struct file_name name;

    if (!file_name_parse(argument(command, number), &name))
        fail("this command names no file of WAL: %s", command);
    return name;
}

/* The command opens its file at once, and has read it by its end. */
static void start_shell(struct instance *in, struct program *p, const char *const *argv)
{
    for (; *argv != NULL; argv++) {
        if (strncmp(*argv, ARCHIVE_COMMAND, strcspn(ARCHIVE_COMMAND, " ")) == 0)
            p->archive_command = xstrdup(*argv);
        if (strncmp(*argv, RESTORE_COMMAND, strcspn(RESTORE_COMMAND, " ")) == 0)
            p->restore_command = xstrdup(*argv);
    }
    p->end_ms = world.now_ms + delay_ms(100, 3000);
    if (p->archive_command == NULL)
        return;
    const char *path = argument(p->archive_command, 1);
    bool is_fetched =
        p->restore_command != nullptr && strcmp(argument(p->restore_command, 2), path) == 0;

    p->input = is_fetched ? repository_fetch(named_file(p->restore_command, 1))
                          : wal_files_open_path(world.current, path);
    if (p->input != nullptr)
        oracle_on_use(world.current, "offers", named_file(p->archive_command, 2),
                      p->input->contents);
    world.current->driver.tools_lineage = in->view.record.lineage;
}

static bool finish_shell(const struct node *n, struct program *p)
{
    if (p->archive_command != NULL && p->input != NULL &&
        repository_store(n, named_file(p->archive_command, 2), p->input->contents, true))
        return true;
    const struct inode *fetched =
        p->restore_command != NULL ? repository_fetch(named_file(p->restore_command, 1)) : NULL;

    p->has_fetched_input = fetched != nullptr && p->input != nullptr &&
                           contents_equal(fetched->contents, p->input->contents);
    return p->archive_command == NULL && fetched != NULL;
}

static bool is_shell(const struct program *p)
{
    return p->archive_command != NULL || p->restore_command != NULL;
}

void tools_tick(void)
{
    EACH_NODE (n) {
        if (!world.has_archive || !process_runs(n) || lasts(n->paused_ms))
            continue;
        for (struct program *p = n->driver.programs; p < n->driver.programs + PROGRAMS_MAX; p++) {
            if (p->pid == 0 || !is_shell(p) || p->has_ended || lasts(p->end_ms))
                continue;
            p->has_failed = !finish_shell(n, p);
            p->has_ended = true;
        }
    }
}

/* -------------------------------------------------------- PostgreSQL's tools */

static bool needs_rewind(const struct node *n, const struct directory *source)
{
    return world.records[n->data.wal[n->data.length - 1]].timeline != source->timeline;
}

static bool finish_rewind(struct node *n, const struct node *source)
{
    if (!needs_rewind(n, &source->data))
        return true;
    oracle_on_rewind(n, &source->data);
    n->is_half_rewound = !wal_finish_rewind(n, source);
    if (n->is_half_rewound)
        return false;
    n->data = source->data;
    n->is_rewound = true;
    return true;
}

static bool finish_clone(struct node *n, struct node *source)
{
    if (!disk_has_room(n, CLONE_SEGMENTS)) {
        oracle_on_full_disk(n);
        return false;
    }
    if (!postgres_back_up(source))
        return false;
    n->new_data = source->data;
    return true;
}

/* Returns whether the tool has succeeded. */
static bool finish(struct node *n, const struct program *p)
{
    if (strcmp(p->name, "initdb") == 0) {
        postgres_create(&n->new_data);
        return true;
    }
    if (strcmp(p->name, "postgres") == 0)
        return n->role.wal.slot_bytes_max != 0;
    if (!postgres_accepts(n, p->source, true))
        return false;
    if (strcmp(p->name, "pg_basebackup") == 0)
        return finish_clone(n, p->source);
    return strcmp(p->name, "pg_rewind") != 0 || finish_rewind(n, p->source);
}

/* ------------------------------------------------------------------- tool.h */

/* Get the program with this pid, or a free place for 0. */
static struct program *find_program(pid_t pid)
{
    struct program *programs = world.current->driver.programs;

    for (struct program *p = programs; p < programs + PROGRAMS_MAX; p++)
        if (p->pid == pid)
            return p;
    fail("the driver has lost track of its programs");
}

const char *const *argv_join(struct instance *in, const char *const *first,
                             const char *const *second)
{
    (void)in;
    (void)second; /* Those are only options. */
    return first;
}

void tool_start(struct instance *in, struct tool *t, const char *const *argv)
{
    struct node *n = world.current;
    struct program *p = find_program(0);

    *p = (struct program){.pid = t->child.pid = ++world.last_pid, .name = argv[0]};
    t->is_pending = true;
    if (strcmp(p->name, "/bin/sh") == 0) {
        start_shell(in, p, argv);
        return;
    }
    if (strcmp(p->name, "pg_basebackup") == 0)
        oracle_on_clone(n, &in->view.record);
    p->end_ms = world.now_ms + delay_ms(300, 3000);
    for (; *argv != NULL; argv++)
        if (conninfo_node(*argv) != NULL)
            p->source = conninfo_node(*argv);
    if (strcmp(p->name, "pg_rewind") == 0 && p->source != NULL &&
        postgres_accepts(n, p->source, true) && needs_rewind(n, &p->source->data) &&
        world.has_archive) {
        n->is_half_rewound = wal_begin_rewind(n, p->source);
        p->has_failed = n->lacks_wal_to_rewind = !n->is_half_rewound;
    }
}

bool tool_exited(struct instance *in, struct tool *t, struct tool_result *ret)
{
    const struct program *p = find_program(t->child.pid);

    *ret = (struct tool_result){.output = p->has_fetched_input ? ARCHIVE_RETURNS_THE_SAME : ""};
    if (is_shell(p) ? !p->has_ended : lasts(p->end_ms))
        return false;
    ret->has_succeeded = !p->has_failed && (p->has_ended || finish(world.current, p));
    if (strcmp(p->name, "postgres") == 0) /* It is asked for max_slot_wal_keep_size. */
        ret->output = instance_text(in, "%" PRIu64, world.current->role.wal.slot_bytes_max >> 20);
    tool_kill(t);
    return true;
}

struct tool_result tool_run(struct instance *in, const char *const *argv, uint32_t limit_ms)
{
    struct tool_result result;
    struct tool t;

    (void)limit_ms;
    tool_start(in, &t, argv);
    while (!tool_exited(in, &t, &result))
        process_sleep(TICK_MS);
    return result;
}

void tool_kill(struct tool *t)
{
    if (t->is_pending)
        find_program(t->child.pid)->pid = 0;
    t->is_pending = false;
}

const char *tool_error_line(struct instance *in, const char *output)
{
    (void)in;
    (void)output;
    return "the program has failed";
}
