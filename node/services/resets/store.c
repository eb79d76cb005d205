/* Saves the floating IPs' TCP connection lists in the file `connections`, to survive a restart of
 * the daemon or a power cut of all nodes. The file is overwritten in place and never synced. So the
 * kernel writes it about twice a minute at most, and it does not compete with the Raft log. A torn
 * list fails its digest. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/memory.h"
#include "node/services/resets/private.h"

struct header { /* Precedes each connection list in the file. */
    uint64_t resource, count, digest;
    struct in6_addr address;
};

static FILE *open_connection_file(const struct resets *s, int flags, const char *mode)
{
    char *path = xasprintf("%s/connections", s->config.data_dir);
    int fd = open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0600);

    free(path);
    return fd >= 0 ? fdopen(fd, mode) : NULL;
}

void store_read(struct resets *s)
{
    FILE *file = open_connection_file(s, O_RDONLY, "r");
    [[gnu::cleanup(bytes_release)]] struct bytes items = BYTES_INIT;
    struct header h;

    if (file == NULL)
        return;
    while (fread(&h, sizeof h, 1, file) == 1 && h.count <= LISTED_MAX) {
        size_t len = h.count * sizeof(struct listed);
        size_t got = fread(bytes_reserve(&items, len), 1, len, file);
        struct list *l = list_read(items.data, got, LISTED_MAX);

        if (l != NULL && l->digest == h.digest && floating_ip_find(s, h.resource) == NULL)
            list_replace(&floating_ip_add(s, h.resource, &h.address)->list, list_ref(l));
        list_replace(&l, NULL);
        if (got < len)
            break;
    }
    (void)fclose(file);
}

/* Ignore write errors: if the disk is full, the other nodes still have the lists. */
static void write_connection_file(uv_work_t *work)
{
    const struct resets *s = work->data;
    FILE *file = open_connection_file(s, O_WRONLY | O_CREAT, "w");

    if (file == NULL)
        return;
    if (ftruncate(fileno(file), (off_t)s->file.len) == 0 && s->file.len > 0)
        (void)fwrite(s->file.data, 1, s->file.len, file);
    (void)fclose(file);
}

static void on_connection_file_written(uv_work_t *work, int)
{
    struct resets *s = work->data;

    bytes_release(&s->file);
    s->is_storing = false;
}

void store_write(struct resets *s)
{
    if (!s->is_unstored || s->is_storing)
        return;
    for (const struct floating_ip *ip = s->ips; ip != NULL; ip = ip->hh.next) {
        const struct header h = {ip->resource, ip->list->count, ip->list->digest, ip->address};

        bytes_append(&s->file, &h, h.count > 0 ? sizeof h : 0);
        bytes_append(&s->file, ip->list->items, h.count * sizeof *ip->list->items);
    }
    s->is_unstored = false;
    s->is_storing = uv_queue_work(s->config.loop, &s->storing, write_connection_file,
                                  on_connection_file_written) == 0;
}
