#include "node/own_id.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "net/client.h"
#include "net/msgpack.h"
#include "node/data_dir.h"
#include "node/notify.h"
#include "node/small_file.h"

static const char record_name[] = "member";

enum {
    CONNECT_MS = 2000,
    CALL_MS = 15000,
    PAUSE_MS = 300,
    PAUSE_EXISTS_MS = 5000, /* While the name is taken: only an operator can help. */
};

bool own_id_admits(const struct joined *j, uint32_t id, const char *disk)
{
    for (unsigned i = 0; i < j->count; i++)
        if (j->members[i].id == id)
            return strcmp(j->members[i].disk, JOIN_ANY_DISK) == 0 ||
                   strcmp(j->members[i].disk, disk) == 0;
    return false;
}

/* -------------------------------------------------------------------- the file */

bool own_id_recall(const char *data_dir, struct joined *ret)
{
    char *path = xasprintf("%s/%s", data_dir, record_name);
    FILE *f = fopen(path, "re");
    bool missing = f == NULL && errno == ENOENT;
    uint32_t id;

    free(path);
    *ret = (struct joined){0};
    if (f == NULL)
        return !missing;
    if (fscanf(f, "id %" SCNu32 "\n", &ret->id) != 1)
        ret->id = 0;
    if (fscanf(f, "founders %" SCNx64 "\n", &ret->founders) != 1)
        ret->founders = 0;
    while (ret->count < NODES_MAX &&
           fscanf(f, "member %" SCNu32 " %32s\n", &id, ret->members[ret->count].disk) == 2)
        ret->members[ret->count++].id = id;
    fclose(f);
    return true;
}

static uint32_t record_write(const char *data_dir, const struct joined *j)
{
    struct bytes text = BYTES_INIT;
    uint32_t code;

    bytes_printf(&text, "id %" PRIu32 "\n", j->id);
    if (j->founders != 0)
        bytes_printf(&text, "founders %" PRIx64 "\n", j->founders);
    for (unsigned i = 0; i < j->count; i++)
        bytes_printf(&text, "member %" PRIu32 " %s\n", j->members[i].id, j->members[i].disk);
    bytes_append(&text, "", 1);
    code = small_file_write(data_dir, record_name, (const char *)text.data);
    bytes_release(&text);
    return code;
}

/* Digest the founders' names in the order of their ids. Case makes no difference. */
static uint64_t founders_of(const struct config *c)
{
    struct bytes text = BYTES_INIT;

    for (unsigned i = 0; i < c->peer_count; i++)
        for (const char *at = c->peers[i].name;; at++) {
            char letter = (char)ascii_lower((unsigned char)*at);
            bytes_append(&text, &letter, 1);
            if (letter == '\0')
                break;
        }
    uint64_t digest = digest_bytes(text.data, text.len) | 1;
    bytes_release(&text);
    return digest;
}

/* Refuse to start with `peers` in a folder that `holdfast node join --replace` has emptied: this
 * node would come up as one of the cluster's first members, but would have forgotten its votes. */
static uint32_t check_emptied(const struct config *c, const char *mark, char **ret_why)
{
    if (c->join != NULL || access(mark, F_OK) != 0)
        return 0;
    *ret_why = xasprintf("%s was emptied so that this node can join anew: its configuration "
                         "file must say `join`, not `peers`; run `holdfast node join --replace`",
                         c->data_dir);
    return ERROR_INVALID_STATE;
}

void own_id_note_log(const struct config *c)
{
    char *found = xasprintf("%s/found", c->data_dir);

    unlink(found); /* Usually there is no such file. */
    free(found);
}

/* Refuse to begin the cluster a second time. `holdfast cluster create` makes the file `mark` once.
 * A node that comes up without that file, and without a record that it was a member, has lost its
 * folder. If its configuration file names no other node, it would begin a second cluster of this
 * name. */
static uint32_t check_founding(const struct config *c, const char *mark, char **ret_why)
{
    if (c->join != NULL || !c->founded || access(mark, F_OK) == 0)
        return 0;
    *ret_why = xasprintf(
        "%s is empty, and cluster %s was begun here long ago (`founded` in its file). If other "
        "nodes have joined it, bring this one back with `holdfast node join --replace HOST`, where "
        "HOST is one of them; if there were none, its data is lost: move the file away, and begin "
        "anew with `holdfast cluster create`",
        c->data_dir, c->cluster);
    return ERROR_FILE_CORRUPT;
}

/* --------------------------------------------------------------------- asking */

static void write_request(const struct config *c, const char *disk, struct bytes *out)
{
    const struct config_peer *self = config_self(c);
    struct msgpack_sink m;

    msgpack_sink_init(&m, out);
    sink_map(&m.sink, 8);
    sink_kv_str(&m.sink, "cluster", c->cluster_given);
    sink_kv_str(&m.sink, "name", c->node);
    sink_kv_str(&m.sink, "address", self->address);
    sink_kv_str(&m.sink, "disk", disk);
    sink_kv_bool(&m.sink, "witness", self->witness);
    sink_kv_uint(&m.sink, "lease_ms", c->timing.lease_ms);
    sink_kv_uint(&m.sink, "level", c->functional_level);
    sink_kv_uint(&m.sink, "level_min", LEVEL_MIN);
}

static bool read_answer(const struct value *v, struct joined *ret)
{
    const struct value *members = value_get_array(v, "members");
    struct joined j = {0};
    const char *disk;

    if (!value_get_u32(v, "id", &j.id) || j.id == 0 || members == NULL || members->len == 0 ||
        members->len > NODES_MAX)
        return false;
    value_get_u32(v, "epoch", &j.epoch);
    for (; j.count < members->len; j.count++) {
        if (!value_get_u32(&members->items[j.count], "id", &j.members[j.count].id) ||
            !value_get_str(&members->items[j.count], "disk", DISK_BYTES_MAX - 1, &disk))
            return false;
        strcpy(j.members[j.count].disk, disk); /* Bounded by DISK_BYTES_MAX. */
    }
    *ret = j;
    return true;
}

/* Ask one member. Returns 0; or a code, with what the member or the network said in `why`. */
static uint32_t ask(const char *seed, const struct bytes *request, struct joined *ret,
                    char why[400])
{
    struct arena a = {0};
    struct address address;
    struct client *client = NULL;
    const struct value *result;
    const char *message = "";
    char *text = NULL;

    if (address_parse(seed, 0, &address) != 0)
        return ERROR_INVALID_PARAMETER;
    uint32_t code = client_open(&address, CONNECT_MS, &client, &text);
    if (code == 0)
        code = client_call(client, "peer.join", request, CALL_MS, &a, &result, &message);
    bool good = code == 0 && read_answer(result, ret);
    if (!good)
        snprintf(why, 400, "%s: %s%s%s", seed,
                 code == 0 ? "its answer is malformed" : error_text(code),
                 message != NULL && message[0] != '\0' ? ": " : "", message != NULL ? message : "");
    client_close(client);
    free(text);
    arena_release(&a);
    return good ? 0 : code != 0 ? code : ERROR_INVALID_DATA;
}

static uint32_t ask_all(const struct config *c, const struct bytes *request, struct joined *ret,
                        char why[400])
{
    char *copy = xstrdup(c->join);
    char *rest = copy;
    char *word;
    uint32_t code = ERROR_INVALID_PARAMETER;

    while (code != 0 && (word = strsep(&rest, " \t,")) != NULL)
        if (word[0] != '\0')
            code = ask(word, request, ret, why);
    free(copy);
    return code;
}

static void ask_until_answered(const struct config *c, const char *disk, struct joined *ret)
{
    struct bytes request = BYTES_INIT;
    char why[400] = "", told[400] = "";
    uint32_t code;

    write_request(c, disk, &request);
    log_info("join", "asking %s to let this node join cluster %s", c->join, c->cluster);
    while ((code = ask_all(c, &request, ret, why)) != 0) {
        unsigned ms = code == ERROR_CLUSTER_NODE_EXISTS ? PAUSE_EXISTS_MS : PAUSE_MS;
        struct timespec pause = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L};
        if (strcmp(why, told) != 0) {
            char status[sizeof why + 32];
            snprintf(status, sizeof status, "STATUS=not a member yet: %s", why);
            log_warn("join", "not yet: %s; asking again", why);
            notify_state("READY=1"); /* The boot of this machine must not wait for the others. */
            notify_state(status);
        }
        strcpy(told, why);
        nanosleep(&pause, NULL);
    }
    log_info("join", "this node is number %" PRIu32 " of cluster %s", ret->id, c->cluster);
    bytes_release(&request);
}

/* ---------------------------------------------------------------------- finding */

/* Store the epoch of the cluster. Do this before writing the record of having joined: a node that
 * has the record does not ask again, and would never learn the epoch. Refuse if the folder is of a
 * later epoch than the cluster: the cluster's members would conclude that their own epoch is over,
 * and end for good. */
static uint32_t take_epoch(const struct config *c, struct data_dir *folder, uint32_t epoch,
                           char **ret_why)
{
    if (epoch == 0 || epoch == data_dir_epoch(folder))
        return 0;
    if (epoch > data_dir_epoch(folder))
        return data_dir_set_epoch(folder, epoch);
    *ret_why =
        xasprintf("%s has data from epoch %" PRIu32 " of a recovered cluster, but the cluster "
                  "that this node asked to join is in epoch %" PRIu32 ": `holdfast node join "
                  "--replace` sets the old data aside",
                  c->data_dir, data_dir_epoch(folder), epoch);
    return ERROR_INVALID_STATE;
}

uint32_t own_id_find(struct config *config, struct data_dir *folder, struct joined *ret,
                     char **ret_why)
{
    struct config_peer *self = (struct config_peer *)config_self(config);
    char *mark = xasprintf("%s/rejoin", config->data_dir);
    char *found = xasprintf("%s/found", config->data_dir);
    struct joined j = {0};
    uint32_t code = 0;

    assert(self != NULL);
    if (own_id_recall(config->data_dir, &j)) {
        if (j.id == 0) {
            code = ERROR_FILE_CORRUPT;
            *ret_why = xasprintf("%s/%s is damaged: it should say which node this is",
                                 config->data_dir, record_name);
        }
    } else if ((code = check_emptied(config, mark, ret_why)) == 0 &&
               (code = check_founding(config, found, ret_why)) == 0) {
        if (config->join != NULL)
            ask_until_answered(config, data_dir_disk(folder), &j);
        else
            j = (struct joined){.id = self->id, .founders = founders_of(config)};
        code = take_epoch(config, folder, j.epoch, ret_why);
        if (code == 0)
            code = record_write(config->data_dir, &j);
        if (code != 0 && *ret_why == NULL)
            *ret_why = xasprintf("cannot write %s/%s: %s", config->data_dir, record_name,
                                 error_text(code));
        if (code == 0)
            unlink(mark);
    }
    free(mark);
    free(found);
    if (code != 0)
        return code;
    self->id = j.id;
    *ret = j;
    return 0;
}
