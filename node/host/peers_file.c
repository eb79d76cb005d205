#include "node/host/peers_file.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/format/scan.h"
#include "base/memory.h"
#include "node/host/background_file.h"

static const char file_name[] = "peers";

struct peers_file {
    uint32_t self;
    char *kept; /* Text that the file has, or is to have; never NULL. */
    struct background_file *file;
};

struct peers_file *peers_file_open(const char *data_dir, uint32_t self)
{
    struct peers_file *d = xcalloc(1, sizeof *d);

    assert(data_dir != NULL && self != 0);
    d->self = self;
    d->kept = xstrdup("");
    d->file = background_file_open(data_dir, file_name, false);
    return d;
}

void peers_file_close(struct peers_file *d)
{
    if (d == NULL)
        return;
    background_file_close(d->file);
    free(d->kept);
    free(d);
}

void peers_file_keep(struct peers_file *d, const struct cluster *c)
{
    struct bytes text = BYTES_INIT;

    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        if (n->id != d->self)
            bytes_printf(&text, "%" PRIu32 " %s %s\n", n->id, n->address, n->name);
    bytes_append(&text, "", 1);
    if (text.len > 1 && strcmp((const char *)text.data, d->kept) != 0) {
        free(d->kept);
        d->kept = xstrdup((const char *)text.data);
        background_file_write(d->file, d->kept);
    }
    bytes_release(&text);
}

static bool entry_read(char *line, struct peers_file_entry *ret)
{
    char *rest = line;
    const char *number = strsep(&rest, " ");
    const char *address = rest != NULL ? strsep(&rest, " ") : NULL;
    uint32_t id;

    if (!scan_u32(&number, &id) || *number != '\0' || id == 0 || rest == NULL || rest[0] == '\0' ||
        strlen(address) >= sizeof ret->address || strlen(rest) >= sizeof ret->name)
        return false;
    ret->id = id;
    strcpy(ret->address, address);
    strcpy(ret->name, rest);
    return true;
}

unsigned peers_file_read(const char *data_dir, struct peers_file_entry ret[NODES_MAX])
{
    char *path = xasprintf("%s/%s", data_dir, file_name);
    FILE *f = fopen(path, "re");
    char line[sizeof(struct peers_file_entry) + 32];
    unsigned count = 0;

    free(path);
    while (f != NULL && count < NODES_MAX && fgets(line, sizeof line, f) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        count += entry_read(line, &ret[count]);
    }
    if (f != NULL)
        fclose(f);
    return count;
}
