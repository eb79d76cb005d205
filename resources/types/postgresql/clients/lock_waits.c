#include "resources/types/postgresql/clients/lock_waits.h"

#include <sys/param.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/format/shell_quote.h"
#include "base/os/tree.h"
#include "base/text.h"

enum { QUERY_MS = 1000, STUCK_MAX = 32, SUSPECTS_MAX = 5, TITLE_BYTES = 512 };

/* ------------------------------------------------------------------ by a query */

/* The query reads only functions, since a table or a view might be locked itself. The catalogs have
 * the OIDs below 16384. A login also locks its database, an object of the catalog 1262. */
#define BLOCKER_QUERY                                                                              \
    "SELECT l.pid, l.granted, (pg_blocking_pids(l.pid))[1] AS ahead, "                             \
    "a.backend_type = 'startup' AS is_replayed FROM pg_stat_get_activity(pg_backend_pid()) own, "  \
    "pg_lock_status() l LEFT JOIN pg_stat_get_activity(NULL) a ON a.pid = l.pid "                  \
    "WHERE l.mode = 'AccessExclusiveLock' AND l.locktype = 'relation' AND l.relation < 16384 AND " \
    "(l.database = 0 OR l.database = own.datid) OR l.classid = 1262 AND l.objid = own.datid AND "  \
    "l.mode <> 'RowExclusiveLock' AND l.mode <> 'AccessShareLock' "                                \
    "ORDER BY l.granted DESC, l.waitstart LIMIT "

void lock_waits_prepare(struct session *s)
{
    sql_run(s, "", BLOCKER_QUERY "0", QUERY_MS);
}

const char *lock_waits_ask(struct instance *in, struct session *s)
{
    if (sql_run(s, "", BLOCKER_QUERY "1", QUERY_MS) != SQL_DONE || PQntuples(s->result) == 0)
        return NULL;
    const char *pid = sql_text(s, 0, "pid"), *ahead = sql_text(s, 0, "ahead");

    if (sql_is_true(s, 0, "is_replayed") && ahead[0] != '\0')
        return instance_text(in,
                             "The replay waits for that lock behind the process %s: let that "
                             "finish, or run `kill %s` on this node",
                             ahead, shell_word(ahead).text);
    if (sql_is_true(s, 0, "is_replayed"))
        return "A transaction of the primary holds it: end that transaction";
    if (pid[0] == '\0')
        return "A prepared transaction holds it: commit it, or roll it back";
    if (ahead[0] != '\0')
        return instance_text(in,
                             "The process %s waits for that lock behind the process %s, and all "
                             "others behind it: let them finish, or run `kill %s` on this node",
                             pid, ahead, shell_word(pid).text);
    return instance_text(in,
                         "The process %s holds it: let that finish, or run `kill %s` on this node",
                         pid, shell_word(pid).text);
}

/* ------------------------------------------------------------ by the processes */

struct stuck_process {
    pid_t pid;
    char schedule[64]; /* The text of /proc/PID/schedstat, which changes whenever it runs. */
    uint64_t since_ms;
};

struct stuck_list {
    struct stuck_process items[STUCK_MAX];
    size_t count;
    bool waits_for_disk;
};

static void read_process_file(struct instance *in, pid_t pid, const char *name, char *ret,
                              size_t size)
{
    ret[0] = '\0';
    (void)file_read_prefix(instance_text(in, "/proc/%d/%s", pid, name), ret, size);
    for (size_t len = strlen(ret); len > 0 && ret[len - 1] == ' ';)
        ret[--len] = '\0';
}

static bool ends_with(const char *text, const char *end)
{
    return strlen(text) >= strlen(end) && strcmp(text + strlen(text) - strlen(end), end) == 0;
}

/* Add the process to `now` if it cannot run, and get for how long that has been so. */
static uint64_t measure_stuck_ms(struct instance *in, pid_t pid, const struct stuck_list *before,
                                 struct stuck_list *now)
{
    struct stuck_process p = {.pid = pid, .since_ms = clock_boot_ms()};
    char state[64] = "";

    (void)file_find_line(instance_text(in, "/proc/%d/status", pid), "State:", state, sizeof state);
    now->waits_for_disk |= strchr(state, 'D') != nullptr;
    if (now->count == STUCK_MAX || strspn(state + strspn(state, " \t"), "DTt") == 0)
        return 0;
    read_process_file(in, pid, "schedstat", p.schedule, sizeof p.schedule);
    for (size_t i = 0; i < before->count; i++)
        if (before->items[i].pid == pid && strcmp(before->items[i].schedule, p.schedule) == 0)
            p.since_ms = before->items[i].since_ms;
    now->items[now->count++] = p;
    return elapsed_ms(p.since_ms);
}

static bool is_waiting_login(const char *title)
{
    return ends_with(title, " authentication waiting") || ends_with(title, " startup waiting");
}

/* With update_process_title=off, a title has no activity. A wait for a lock is then known by the
 * sleep on the process's latch. */
static bool is_own_waiting_login(struct instance *in, pid_t pid, const char *title,
                                 const char *role)
{
    const char *own = instance_text(in, " %s postgres [local]", role);
    char function[64];

    if (!ends_with(title, own))
        return strstr(title, own) != NULL && is_waiting_login(title);
    read_process_file(in, pid, "wchan", function, sizeof function);
    return strstr(function, "poll") != NULL;
}

/* Only the title of a client's session has the client's address. */
static bool is_busy_session(const char *title)
{
    return (strstr(title, " [local] ") != NULL || strstr(title, ") ") != NULL) &&
           strstr(title, ": walsender ") == NULL && !ends_with(title, " idle") &&
           !is_waiting_login(title);
}

struct process_survey lock_waits_survey(struct instance *in, pid_t postmaster, const char *role)
{
    static struct stuck_list before;
    struct stuck_list now = {0};
    struct process_survey found = {.stuck_ms = measure_stuck_ms(in, postmaster, &before, &now)};
    struct tree tree = {0};
    const char *suspects = "";
    unsigned count = 0;

    tree_collect(&tree, postmaster, NULL, 0);
    for (size_t i = 0; i < tree.count; i++) {
        pid_t pid = tree.processes[i].pid;
        char title[TITLE_BYTES];

        if (!tree.processes[i].below || pid == postmaster)
            continue;
        read_process_file(in, pid, "cmdline", title, sizeof title);
        if (!text_starts_with(title, "postgres: ")) /* archive_command may hang on its own disk. */
            continue;
        uint64_t stuck_ms = measure_stuck_ms(in, pid, &before, &now);

        found.stuck_ms = MAX(found.stuck_ms, stuck_ms);
        found.login_waits |= is_own_waiting_login(in, pid, title, role);
        if (is_busy_session(title) && count++ < SUSPECTS_MAX)
            suspects = instance_text(in, "%s%s%d", suspects, count > 1 ? ", " : "", pid);
    }
    tree_release(&tree);
    before = now;
    found.waits_for_disk = now.waits_for_disk;
    found.advice = count > 0
                       ? instance_text(in,
                                       "Look for its holder with `ps` among the busy sessions "
                                       "(%s%s), and let it finish, or `kill` it",
                                       suspects, count > SUSPECTS_MAX ? " and others" : "")
                   : in->database.is_standby
                       ? "A transaction of the primary probably holds it: end that transaction"
                       : "Look for its holder with `ps`, and let it finish, or `kill` it";
    return found;
}
