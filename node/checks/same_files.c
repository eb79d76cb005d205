/* Hashes the files in each resource's SameFiles. The result is a hash of the file names, then one
 * hash per file. The first keeps nodes from comparing different files after a list change. */
#include "node/checks/same_files.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/memory.h"
#include "groupmgr/groupmgr.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/sets.h"
#include "node/host/config/config.h"
#include "node/replica/replica.h"
#include "resources/os/file_hashes.h"
#include "resources/os/subprocess.h"

enum {
    TEXT_CHARS_MAX = (1 + SAME_FILES_MAX) * FILE_HASH_CHARS,
    RESOURCES_HASHED_MAX = 256,
    TIMEOUT_MS = 10000,
};

struct same_files_run {
    struct subprocess *process;
    struct bytes paths;
    struct check_results
        hashes; /* File hashes for each resource; spaces until a hash has been read. */
    unsigned finished;
    size_t filled; /* Hash characters read so far for the current resource. */
    same_files_done done;
    void *data;
};

static void format_hash_of_file_names(const struct resource *r, unsigned files,
                                      char text[TEXT_CHARS_MAX + 1])
{
    snprintf(text, TEXT_CHARS_MAX + 1, "%0*" PRIx64 "%*s", FILE_HASH_CHARS,
             digest_bytes(r->same_files.text, r->same_files.len), (int)files * FILE_HASH_CHARS, "");
}

static void add_files_of_group(struct same_files_run *run, const struct group *g,
                               const struct node *self)
{
    char text[TEXT_CHARS_MAX + 1];

    if (!group_is_allowed_on(g, self))
        return;
    for (unsigned i = 0; i < g->resource_count && run->hashes.count < RESOURCES_HASHED_MAX; i++) {
        const struct resource *r = g->resources[i];
        unsigned files = 0;

        for (size_t at = 0; at < r->same_files.len; at++)
            files += r->same_files.text[at] == '\0';
        if (files == 0 || resource_is_unused_on(r, self))
            continue;
        format_hash_of_file_names(r, files, text);
        check_results_add(&run->hashes, self->id, resource_definition(r)->id, text);
        bytes_append(&run->paths, r->same_files.text, r->same_files.len);
    }
}

static void on_hash_output(bool is_error, const char *text, size_t len, void *data)
{
    struct same_files_run *run = data;

    for (size_t i = 0; !is_error && i < len && run->finished < run->hashes.count; i++) {
        char *to = run->hashes.items[run->finished].text + FILE_HASH_CHARS;

        to[run->filled++] = text[i];
        if (to[run->filled] == '\0') {
            run->finished++;
            run->filled = 0;
        }
    }
}

static void on_hash_process_exit(int end, void *data)
{
    struct same_files_run *run = data;
    struct check_results finished = run->hashes;

    finished.count = run->finished;
    if (end == SUBPROCESS_TIMED_OUT && run->finished < run->hashes.count) {
        /* Mark the file whose read hangs as unreadable. Later files stay unknown. */
        char *hash = finished.items[finished.count++].text + FILE_HASH_CHARS + run->filled;

        hash -= run->filled % FILE_HASH_CHARS;
        hash[0] = FILE_HASH_UNREADABLE;
        hash[FILE_HASH_CHARS] = '\0';
    }
    run->done(&finished, run->finished == run->hashes.count, run->data);
    check_results_release(&run->hashes);
    bytes_release(&run->paths);
    free(run);
}

struct same_files_run *same_files_start(const struct standby_config *config, same_files_done done,
                                        void *data)
{
    const struct cluster *c = replica_cluster(config->replica);
    const struct node *self = cluster_node(c, config->self);
    struct same_files_run planned = {.done = done, .data = data};

    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        if (self != NULL && !self->witness)
            add_files_of_group(&planned, g, self);
    if (planned.hashes.count == 0)
        return NULL;
    struct same_files_run *run = memcpy(xmalloc(sizeof *run), &planned, sizeof *run);
    char *program = xstrdup(config->file->monitor);
    const struct subprocess_plan plan = {.args = (char *[]){program, (char[]){"hash-files"}, NULL},
                                         .input = &run->paths,
                                         .timeout_ms = TIMEOUT_MS,
                                         .printed = on_hash_output,
                                         .done = on_hash_process_exit,
                                         .data = run};

    subprocess_start(config->loop, &plan, &run->process);
    free(program);
    return run;
}

void same_files_kill(struct same_files_run *run)
{
    subprocess_kill(run->process);
}

unsigned same_files_write(const struct check_results *hashes, uint32_t node, struct sink *s)
{
    unsigned count = 0;

    for (unsigned i = 0; i < hashes->count; i++)
        count += hashes->items[i].node == node;
    sink_kv_array(s, "files", count);
    for (unsigned i = 0; i < hashes->count; i++) {
        if (hashes->items[i].node != node)
            continue;
        sink_map(s, 2);
        sink_kv_uint(s, "resource", hashes->items[i].resource);
        sink_kv_str(s, "text", hashes->items[i].text);
    }
    return count;
}

void same_files_read(struct check_results *hashes, uint32_t node, const struct value *map)
{
    const struct value *list = value_get_array(map, "files");
    const char *text;

    for (uint32_t i = 0; list != NULL && i < list->len && i < RESOURCES_HASHED_MAX; i++)
        if (value_get_str(&list->items[i], "text", TEXT_CHARS_MAX, &text))
            check_results_add(hashes, node, value_number(&list->items[i], "resource"), text);
    check_results_sort(hashes);
}

const char *same_files_hash(const struct check_results *hashes, uint32_t node,
                            const struct resource *r, unsigned position)
{
    const char *text = check_results_find_text(hashes, node, r->id);
    size_t at = (size_t)(1 + position) * FILE_HASH_CHARS;
    char list[TEXT_CHARS_MAX + 1];

    format_hash_of_file_names(r, 0, list);
    if (text == NULL || strlen(text) < at + FILE_HASH_CHARS ||
        strncmp(text, list, FILE_HASH_CHARS) != 0)
        return NULL;
    return text + at;
}
