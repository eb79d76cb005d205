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

static const char file_name[] = "peers", self_name[] = "self";

struct kept_file {
    char *text; /* The file's present or coming content; NULL: not known. */
    struct background_file *file;
};

struct peers_file {
    uint32_t self;
    struct kept_file others, own;
};

struct peers_file *peers_file_open(const char *data_dir, uint32_t self)
{
    struct peers_file *d = xcalloc(1, sizeof *d);

    assert(data_dir != NULL && self != 0);
    d->self = self;
    d->others = (struct kept_file){NULL, background_file_open(data_dir, file_name, false)};
    d->own = (struct kept_file){NULL, background_file_open(data_dir, self_name, false)};
    return d;
}

void peers_file_close(struct peers_file *d)
{
    if (d == NULL)
        return;
    background_file_close(d->others.file);
    background_file_close(d->own.file);
    free(d->others.text);
    free(d->own.text);
    free(d);
}

/* Takes `text`. */
static void keep(struct kept_file *k, char *text)
{
    if (k->text == NULL || strcmp(text, k->text) != 0)
        background_file_write(k->file, text);
    free(k->text);
    k->text = text;
}

struct peers_file_texts peers_file_format(const struct cluster *c, uint32_t self)
{
    struct bytes others = BYTES_INIT, own = BYTES_INIT;

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        bytes_printf(n->id != self ? &others : &own, "%" PRIu32 " %s %s\n", n->id, n->address,
                     n->name);
        if (n->id == self)
            bytes_printf(&own, "%u %d %s\n", (unsigned)cluster_level(c), n->witness,
                         cluster_name(c));
    }
    bytes_append(&others, "", 1);
    bytes_append(&own, "", 1);
    return (struct peers_file_texts){(char *)others.data, (char *)own.data};
}

void peers_file_keep(struct peers_file *d, const struct cluster *c)
{
    if (cluster_node(c, d->self) == NULL)
        return;
    const struct peers_file_texts texts = peers_file_format(c, d->self);

    keep(&d->others, texts.others);
    keep(&d->own, texts.own);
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

unsigned peers_file_parse(const char *others, struct peers_file_entry ret[NODES_MAX])
{
    char *text = xstrdup(others), *rest = text;
    unsigned count = 0;

    while (rest != NULL && count < NODES_MAX)
        count += entry_read(strsep(&rest, "\n"), &ret[count]);
    free(text);
    return count;
}

bool peers_file_parse_self(const char *own, uint32_t id, struct peers_file_self *ret)
{
    char *text = xstrdup(own), *rest = text;
    char *first = strsep(&rest, "\n");
    const char *at = strsep(&rest, "\n");
    uint32_t witness = 0;
    bool is_good = rest != NULL && entry_read(first, &ret->entry) && ret->entry.id == id &&
                   scan_u32(&at, &ret->level) && scan_text(&at, " ") && scan_u32(&at, &witness) &&
                   scan_text(&at, " ") && at[0] != '\0';

    if (is_good) {
        snprintf(ret->cluster, sizeof ret->cluster, "%s", at);
        ret->witness = witness != 0;
    } else {
        *ret = (struct peers_file_self){0};
    }
    free(text);
    return is_good;
}

unsigned peers_file_read(const char *data_dir, struct peers_file_entry ret[NODES_MAX])
{
    char *text = background_file_read(data_dir, file_name);
    unsigned count = peers_file_parse(text, ret);

    free(text);
    return count;
}

bool peers_file_read_self(const char *data_dir, uint32_t id, struct peers_file_self *ret)
{
    char *text = background_file_read(data_dir, self_name);
    bool is_good = peers_file_parse_self(text, id, ret);

    free(text);
    return is_good;
}
