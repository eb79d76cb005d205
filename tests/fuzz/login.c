/* A fuzz target for the files of a login. The input is tried as its list of nodes, as a node's
 * answer that renews the list, and as key, certificate and authority. Nothing is dialled. */
#include <string.h>

#include "net/client/login_file.h"
#include "net/msgpack.h"
#include "tests/fuzz/fuzz.h"

/* The facts of a login must survive its file. */
static void write_and_read(const struct login *l)
{
    static struct address_list addresses;
    const struct login *again;

    login_list_addresses(l, &addresses);
    MUST(login_write(l) == 0);
    again = login_read(l->arena, l->folder);
    MUST(again != NULL && again->index == l->index);
    MUST(again->facts[LOGIN_KEY].count == l->facts[LOGIN_KEY].count);
}

static void try_key(struct tls_files files)
{
    struct tls_key *key;
    char *why = NULL;

    if (tls_key_load(&files, &key, &why) == 0)
        tls_key_unref(key);
    else
        MUST(why != NULL);
    free(why);
}

/* Try `path` in the place of each file of a good key. */
static void try_key_files(const struct login *l, const char *path)
{
    static struct tls_key *good;
    const struct tls_files files = login_get_key_paths(l);
    char *why = NULL;

    MUST(good != NULL || tls_key_make("ops", "fuzz", &good) == 0);
    MUST(tls_key_save(good, &files, &why) == 0);
    try_key((struct tls_files){path, files.certificate, NULL});
    try_key((struct tls_files){files.key, path, NULL});
    try_key((struct tls_files){files.key, files.certificate, path});
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *folder = fuzz_folder();
    const char *path = fuzz_file("nodes", data, size);
    const struct value *answer;
    struct arena a = {0};
    struct login *l;

    l = login_read(&a, folder);
    MUST(l != NULL);
    try_key_files(l, path);
    if (msgpack_read(data, size, &a, &answer) == 0)
        login_set_nodes(l, answer);
    write_and_read(l);
    arena_release(&a);
    return 0;
}
