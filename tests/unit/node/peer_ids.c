#include "node/host/identity/peer_ids.h"

#include <criterion/criterion.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"

/* The directory of node 2, n2, of the cluster that n1, n2 and n3 have founded. */
static char dir[40];

static void put(const char *name, const char *text)
{
    char path[80];

    snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    cr_assert_not_null(f);
    fputs(text, f);
    fclose(f);
}

static bool exists(const char *name)
{
    char path[80];

    snprintf(path, sizeof path, "%s/%s", dir, name);
    return access(path, F_OK) == 0;
}

static void setup(void)
{
    char raft[60];

    snprintf(dir, sizeof dir, "/tmp/holdfast-peers-XXXXXX");
    cr_assert_not_null(mkdtemp(dir));
    snprintf(raft, sizeof raft, "%s/raft", dir);
    cr_assert_eq(mkdir(raft, 0700), 0);
    put("member", "id 2\n");
    put("peers", "1 host1:7400 n1\n3 host3:7400 n3\n");
    put("raft/metadata1", "");
}

static int remove_one(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
    (void)st;
    (void)flag;
    (void)ftw;
    return remove(path);
}

static void teardown(void)
{
    nftw(dir, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

TestSuite(peer_ids, .init = setup, .fini = teardown);

/* The ids of the peers other than this node, "n1=1 n3=3", when its file names `peers`. */
static void expect(const char *name, const char *peers, const char *ids)
{
    struct config config;
    char path[80], text[400], got[100] = "", *why = NULL;

    snprintf(text, sizeof text, "[node]\nname = %s\ndata = %s\n[cluster]\nname = c\npeers = %s\n",
             name, dir, peers);
    put("conf", text);
    snprintf(path, sizeof path, "%s/conf", dir);
    cr_assert_eq(config_load(path, stderr, &config), 0);
    cr_assert_eq(peer_ids_load_from_data_dir(&config, &why), 0, "%s", why);
    for (unsigned i = 0; i < config.peer_count; i++)
        if (&config.peers[i] != config_self(&config))
            snprintf(got + strlen(got), sizeof got - strlen(got), "%s%s=%u",
                     got[0] != '\0' ? " " : "", config.peers[i].name, config.peers[i].id);
    cr_expect_str_eq(got, ids, "%s: %s, not %s", peers, got, ids);
    config_release(&config);
}

Test(peer_ids, stay_when_lines_come_go_and_change)
{
    expect("n2", "n1=host1:7400 n2=host2:7400 n3=host3:7400", "n1=1 n3=3");
    expect("n2", "n2=host2:7400 n3=host3:7400", "n3=3");
    expect("n2", "a=other:7400 n1=host1:7400 n2=host2:7400 n3=host3:7400", "a=0 n1=1 n3=3");
    expect("a", "a=host2:7400 n1=host1:7400 n3=host3:7400", "n1=1 n3=3");
    expect("n2", "n1=moved:7400 n2=host2:7400 n3=moved:7401", "n1=1 n3=3");
    expect("n2", "n2=host2:7400 n1=host1:7400 a=host3:7400", "a=3 n1=1");
    /* n1 has taken n3's former address, and a new node that of n1. */
    expect("n2", "a=host1:7400 n1=host3:7400 n2=host2:7400", "a=0 n1=1");
}

Test(peer_ids, follow_the_file_where_the_others_were_never_seen)
{
    put("peers", "");
    expect("n2", "n1=moved:7400 n2=host2:7400 n3=host3:7400", "n1=1 n3=3");
    expect("n2", "n2=host2:7400 n3=host3:7400", "n3=0");
    cr_assert(exists("member"));
}

Test(peer_ids, are_given_anew_after_a_first_start_that_began_nothing)
{
    char path[80];

    put("peers", "");
    snprintf(path, sizeof path, "%s/raft/metadata1", dir);
    unlink(path);
    expect("n2", "n2=host2:7400 n3=host3:7400", "n3=2");
    cr_assert_not(exists("member"), "own_id_find() writes the new one");
    /* One that has joined was given its id by the cluster. */
    put("member", "id 5\nmember 1 0123456789abcdef0123456789abcdef\n");
    expect("n2", "n2=host2:7400 n3=host3:7400", "n3=0");
    cr_assert(exists("member"));
}
