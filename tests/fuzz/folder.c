/* A fuzz target for the files of a node's data directory. The input's first line names a file, and
 * the rest is its content, which the file's reader must take or refuse. */
#include <string.h>

#include "base/os/init_marker.h"
#include "base/os/reset_mark.h"
#include "consensus/storage/acked.h"
#include "consensus/storage/disk_check.h"
#include "consensus/storage/image.h"
#include "node/host/data_dir.h"
#include "node/host/divergence_retry.h"
#include "node/host/identity/own_id.h"
#include "node/host/peers_file.h"
#include "node/quorum/membership/generation_file.h"
#include "node/quorum/membership/recovery.h"
#include "node/replica/past.h"
#include "resources/os/logs/read.h"
#include "tests/fuzz/fuzz.h"

static void read_member(const char *dir)
{
    static struct joined joined;

    MUST(own_id_recall(dir, &joined) && joined.count <= NODES_MAX);
    own_id_admits(&joined, 1, "disk");
}

static void read_peers(const char *dir)
{
    static struct peers_file_entry peers[NODES_MAX];
    unsigned count = peers_file_read(dir, peers);
    struct address address;

    MUST(count <= NODES_MAX);
    for (unsigned i = 0; i < count; i++)
        (void)address_parse(peers[i].address, 1, &address);
}

static void read_folder(const char *dir)
{
    struct data_dir *folder;
    char *why = NULL;

    if (data_dir_open(dir, &folder, &why) == 0)
        data_dir_close(folder);
    else
        MUST(why != NULL);
    free(why);
}

/* In the last epoch no recovery is due, and so none waits for a lease. */
static void read_recovery(const char *dir)
{
    struct recovery recovery;
    struct data_dir *folder;
    char *why = NULL;

    MUST(data_dir_open(dir, &folder, &why) == 0 && data_dir_set_epoch(folder, UINT32_MAX) == 0);
    MUST(recovery_open(dir, folder, 1, &recovery, &why) == 0 || why != NULL);
    data_dir_close(folder);
    free(why);
}

static void read_doubt(const char *dir)
{
    struct divergence_retry doubt;

    divergence_retry_open(&doubt, dir);
    divergence_retry_clear(&doubt, 1);
}

static void read_marks(const char *dir)
{
    const struct generation generation = {.count = 1, .token = 2};
    struct generation_record record;
    struct generation_store *store;
    char *why = NULL;

    if (generation_store_open(dir, 1, &store, &why) == 0) {
        generation_store_get(store, 1, &record);
        generation_store_put(store, 2, 3, &generation);
        generation_store_get(store, 2, &record);
        generation_store_close(store);
    }
    free(why);
}

static void read_acked(const char *dir)
{
    struct acked *acked;

    if (acked_open(dir, &acked) == 0)
        acked_close(acked);
}

static void read_raft(const char *dir)
{
    struct cluster *past;
    char *why = NULL;

    MUST(raft_files_check(dir, 0, &why) == 0 || why != NULL);
    free(why);
    why = NULL;
    disk_has_begun(dir);
    if (past_read(dir, (struct past_moment){UINT64_MAX, UINT64_MAX}, UINT64_MAX, &past, NULL,
                  &why) == 0)
        cluster_free(past);
    free(why);
}

/* The file is a snapshot's description. What the snapshot itself may hold is tried by batch.c. */
static void read_snapshot(const char *dir)
{
    struct bytes image = BYTES_INIT;

    image_begin(&image);
    image_end(&image, 1);
    fuzz_file("snapshot-1-4-1", image.data, image.len);
    bytes_release(&image);
    read_raft(dir);
}

static void read_monitor_marks(const char *dir)
{
    init_namespace_has_processes(dir);
    reset_mark_is_set(dir);
}

static void read_log(const char *dir)
{
    struct bytes tail = BYTES_INIT, more = BYTES_INIT;
    struct log_source source = {.folder = dir, .service = "r", .id = 1};
    uint64_t end;

    (void)log_read_last_lines(&source, 2, &tail, &end);
    log_text_clean(&tail);
    (void)log_read_lines_after(&source, 1, &more, &end);
    log_index_release(&source.index);
    log_index_release(&source.rotated_index);
    bytes_release(&tail);
    bytes_release(&more);
}

static const struct {
    const char *name;
    void (*read)(const char *dir);
    size_t size; /* The content is cut or filled with zeros to this; 0: it stays as it is. */
} files[] = {
    {"member", read_member, 0},
    {"peers", read_peers, 0},
    {"identity", read_folder, 0},
    {"epoch", read_folder, 0},
    {"diverged", read_folder, 0},
    {"recover", read_recovery, 0},
    {"doubted", read_doubt, 0},
    {"marks", read_marks, 20480},
    {"acknowledged", read_acked, 4096},
    {"metadata1", read_raft, 0},
    {"open-1", read_raft, 0},
    {"0000000000000001-0000000000000001", read_raft, 0},
    {"snapshot-1-4-1.meta", read_snapshot, 0},
    {"monitor.init", read_monitor_marks, 0},
    {"monitor.reset", read_monitor_marks, 0},
    {"r.log", read_log, 0},
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    fuzz_quiet();
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        size_t len = strlen(files[i].name);
        struct bytes content = BYTES_INIT;
        const char *dir;

        if (size <= len || memcmp(data, files[i].name, len) != 0 || data[len] != '\n')
            continue;
        bytes_append(&content, data + len + 1, size - len - 1);
        memset(bytes_reserve(&content, files[i].size), 0, files[i].size);
        dir = fuzz_folder();
        fuzz_file(files[i].name, content.data, files[i].size != 0 ? files[i].size : content.len);
        files[i].read(dir);
        bytes_release(&content);
    }
    return 0;
}
