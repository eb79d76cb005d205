#include "base/os/tree.h"

#include <ctype.h>
#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memory.h"
#include "base/os/process.h"

/* How often tree_kill() looks for more processes to stop before it kills all. If they fork faster
 * than it finds them, the caller's next round gets the others. */
enum { STOP_PASSES_MAX = 16 };

static bool process_read(pid_t pid, struct tree_process *ret)
{
    struct process_stat stat;

    if (!process_stat(pid, &stat))
        return false;
    *ret = (struct tree_process){.pid = pid, .parent = stat.parent, .group = stat.group};
    return true;
}

pid_t tree_parent(pid_t pid)
{
    struct tree_process p;

    return process_read(pid, &p) ? p.parent : 0;
}

static void tree_add(struct tree *t, pid_t pid)
{
    if (t->count == t->size) {
        t->size = t->size == 0 ? 16 : t->size * 2;
        t->processes = xrealloc(t->processes, t->size * sizeof *t->processes);
    }
    if (process_read(pid, &t->processes[t->count]))
        t->count++;
}

void tree_scan(struct tree *t)
{
    DIR *proc = opendir("/proc");
    const struct dirent *entry;

    t->count = 0;
    if (proc == NULL)
        return;
    while ((entry = readdir(proc)) != NULL) {
        if (isdigit((unsigned char)entry->d_name[0]))
            tree_add(t, atoi(entry->d_name));
    }
    closedir(proc);
}

static bool is_among(pid_t pid, const pid_t *pids, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (pids[i] == pid)
            return true;
    }
    return false;
}

static bool is_below(const struct tree *t, pid_t pid)
{
    for (size_t i = 0; i < t->count; i++) {
        if (t->processes[i].pid == pid)
            return t->processes[i].below;
    }
    return false;
}

size_t tree_mark(struct tree *t, pid_t root, const pid_t *cut, size_t cut_count)
{
    size_t marked = 0;
    bool more = true;

    for (size_t i = 0; i < t->count; i++)
        t->processes[i].below = false;
    /* Parents mostly have the lower number and come first: then one pass finds
     * all, and one more finds nothing. */
    while (more) {
        more = false;
        for (size_t i = 0; i < t->count; i++) {
            struct tree_process *p = &t->processes[i];
            if (p->below || p->pid == root || is_among(p->pid, cut, cut_count))
                continue;
            if (p->parent != root && !is_below(t, p->parent))
                continue;
            p->below = more = true;
            marked++;
        }
    }
    return marked;
}

/* -------------------------------------------------- by the kernel's own lists */

static bool is_known(const struct tree *t, pid_t pid)
{
    for (size_t i = 0; i < t->count; i++) {
        if (t->processes[i].pid == pid)
            return true;
    }
    return false;
}

/* Add the children of one thread: a file of numbers with spaces between them. */
static void add_children_of(struct tree *t, pid_t pid, const char *thread, const pid_t *cut,
                            size_t cut_count)
{
    char path[64];
    FILE *f;
    int child;

    snprintf(path, sizeof path, "/proc/%d/task/%.10s/children", (int)pid, thread);
    f = fopen(path, "re");
    if (f == NULL)
        return; /* The thread has exited. Another thread or the reaper has its children now. */
    while (fscanf(f, "%d", &child) == 1) {
        size_t before = t->count;

        if (is_among(child, cut, cut_count) || is_known(t, child))
            continue;
        tree_add(t, child);
        if (t->count > before)
            t->processes[before].below = true;
    }
    fclose(f);
}

static void add_children(struct tree *t, pid_t pid, const pid_t *cut, size_t cut_count)
{
    const struct dirent *entry;
    char path[32];
    DIR *threads;

    snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
    threads = opendir(path);
    if (threads == NULL)
        return;
    while ((entry = readdir(threads)) != NULL) {
        if (isdigit((unsigned char)entry->d_name[0]))
            add_children_of(t, pid, entry->d_name, cut, cut_count);
    }
    closedir(threads);
}

size_t tree_collect(struct tree *t, pid_t root, const pid_t *cut, size_t cut_count)
{
    if (access("/proc/thread-self/children", R_OK) != 0) {
        tree_scan(t);
        return tree_mark(t, root, cut, cut_count);
    }
    t->count = 0;
    add_children(t, root, cut, cut_count);
    for (size_t i = 0; i < t->count; i++)
        add_children(t, t->processes[i].pid, cut, cut_count);
    return t->count;
}

/* ----------------------------------------------------------------------- killing */

static void signal_marked(const struct tree *t, int signal_number)
{
    for (size_t i = 0; i < t->count; i++) {
        if (t->processes[i].below)
            kill(t->processes[i].pid, signal_number);
    }
}

size_t tree_kill(struct tree *t, pid_t root, const pid_t *cut, size_t cut_count)
{
    size_t found = 0;

    for (unsigned pass = 0; pass < STOP_PASSES_MAX; pass++) {
        size_t before = found;

        found = tree_collect(t, root, cut, cut_count);
        signal_marked(t, SIGSTOP);
        if (found <= before)
            break;
    }
    signal_marked(t, SIGKILL);
    return found;
}

static bool is_stopped(pid_t pid)
{
    char path[32], text[128];

    snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
    return file_read_prefix(path, text, sizeof text) > 0 && strstr(text, "\nState:\tT") != NULL;
}

void tree_continue_parents(pid_t root, pid_t group)
{
    struct tree t = {0};

    tree_collect(&t, root, NULL, 0);
    for (size_t i = 0; i < t.count; i++) {
        const struct tree_process *p = &t.processes[i];

        if (p->below && p->group == group && is_stopped(p->parent))
            kill(p->parent, SIGCONT);
    }
    tree_release(&t);
}

void tree_release(struct tree *t)
{
    free(t->processes);
    *t = (struct tree){0};
}
