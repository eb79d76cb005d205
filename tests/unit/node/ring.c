#include "tests/unit/node/ring.h"

#include <criterion/criterion.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

void ring_setup(struct ring *r, uint32_t id)
{
    *r = (struct ring){.dir = "/tmp/holdfast-ring-XXXXXX"};
    cr_assert_not_null(mkdtemp(r->dir));
    r->config = (struct config){.node = "self", .cluster = "test", .data_dir = r->dir};
    r->config.peers[r->config.peer_count++] = (struct config_peer){.id = id, .name = "self"};
    cr_assert_eq(ring_restart(r), 0);
}

uint32_t ring_restart(struct ring *r)
{
    char *why = NULL;

    keyring_free(r->k);
    r->k = NULL;
    uint32_t code = keyring_open(&r->config, &r->k, &why);
    free(why);
    return code;
}

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *where)
{
    (void)status;
    (void)kind;
    (void)where;
    return remove(path);
}

void ring_teardown(struct ring *r)
{
    keyring_free(r->k);
    cr_assert_eq(nftw(r->dir, remove_one, 4, FTW_DEPTH | FTW_PHYS), 0);
}
