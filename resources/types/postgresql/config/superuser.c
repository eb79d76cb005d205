/* This file reads pg_authid itself, because a query for the roles needs a known role, and a standby
 * has no single-user mode. See "Database Page Layout" in PostgreSQL's manual. */
#include "resources/types/postgresql/config/superuser.h"

#include <fcntl.h>
#include <inttypes.h>

#include "base/file.h"
#include "resources/schema/given_postgresql.h"

enum {
    CATALOG_BYTES_MAX = 64 << 20,
    AUTHID_OID = 1260,
    DATABASE_OID = 1262,
    /* global/pg_filenode.map has a header, and then pairs of an OID and a file's number. */
    MAP_ENTRY_BYTES = 8,
    /* Offsets in a page. */
    PAGE_ITEMS_END = 12,
    PAGE_SIZE_AND_VERSION = 18,
    PAGE_ITEMS = 24,
    /* Offsets in a row's header, and the flags by which its xmax has not deleted it. */
    ROW_XMAX = 4,
    ROW_FLAGS = 20,
    ROW_HEADER_LENGTH = 22,
    XMAX_IS_LOCK = 0x0080,
    XMAX_IS_INVALID = 0x0800,
    /* Offsets in a row of pg_authid or pg_database, which begins with its OID. */
    OBJECT_NAME = 4,
    OBJECT_NAME_BYTES = 64,
    ROLE_IS_SUPERUSER = 68,
    ROLE_CAN_LOG_IN = 72,
    DATABASE_ALLOWS_CONNECTIONS = 78,
};

struct item {
    unsigned offset : 15, state : 2, length : 15;
};
enum { ITEM_IS_ROW = 1 };

/* A search for a superuser or a database that admits a login. */
struct choice {
    uint32_t catalog;
    const char *preferred;
    const char *name;
    uint32_t rank; /* The lowest wins. */
};

static uint32_t read_32(const uint8_t *at)
{
    uint32_t number = 0;

    memcpy(&number, at, sizeof number);
    return number;
}

static uint16_t read_16(const uint8_t *at)
{
    uint16_t number = 0;

    memcpy(&number, at, sizeof number);
    return number;
}

static void consider_row(struct instance *in, const uint8_t *row, size_t length,
                         struct choice *best)
{
    size_t flag = best->catalog == AUTHID_OID ? ROLE_CAN_LOG_IN : DATABASE_ALLOWS_CONNECTIONS;

    if (length <= ROW_HEADER_LENGTH || length <= row[ROW_HEADER_LENGTH] + flag)
        return;
    const uint8_t *object = row + row[ROW_HEADER_LENGTH];
    const char *name =
        instance_text(in, "%.*s", OBJECT_NAME_BYTES, (const char *)object + OBJECT_NAME);
    uint32_t rank = strcmp(name, best->preferred) == 0 ? 0 : read_32(object);
    bool is_live = read_32(row + ROW_XMAX) == 0 ||
                   (read_16(row + ROW_FLAGS) & (XMAX_IS_LOCK | XMAX_IS_INVALID)) != 0;

    if (is_live && object[flag] == 1 &&
        (best->catalog != AUTHID_OID || object[ROLE_IS_SUPERUSER] == 1) && rank < best->rank &&
        given_check_role(name, &in->arena) == NULL) {
        best->name = name;
        best->rank = rank;
    }
}

static void consider_page(struct instance *in, const uint8_t *page, size_t size,
                          struct choice *best)
{
    size_t end = read_16(page + PAGE_ITEMS_END);
    struct item item;

    for (size_t at = PAGE_ITEMS; end <= size && at + sizeof item <= end; at += sizeof item) {
        memcpy(&item, page + at, sizeof item);
        if (item.state == ITEM_IS_ROW && (size_t)item.offset + item.length <= size)
            consider_row(in, page + item.offset, item.length, best);
    }
}

static bool load_shared_file(struct instance *in, const char *name, struct bytes *ret)
{
    return file_load(instance_text(in, "%s/global/%s", in->data, name), O_NONBLOCK,
                     CATALOG_BYTES_MAX, ret);
}

/* VACUUM FULL gives the catalog a file with another number. */
static const char *find_catalog_file(struct instance *in, uint32_t catalog)
{
    [[gnu::cleanup(bytes_release)]] struct bytes map = BYTES_INIT;
    uint32_t number = 0;
    bool is_loaded = load_shared_file(in, "pg_filenode.map", &map);

    for (size_t at = MAP_ENTRY_BYTES; is_loaded && number == 0 && at + MAP_ENTRY_BYTES <= map.len;
         at += MAP_ENTRY_BYTES)
        if (read_32(map.data + at) == catalog)
            number = read_32(map.data + at + sizeof number);
    return instance_text(in, "%" PRIu32, number);
}

/* Get `preferred`, or else the oldest object of the catalog that admits a login; NULL: none. */
static const char *search_catalog(struct instance *in, uint32_t oid, const char *preferred)
{
    struct choice best = {.catalog = oid, .preferred = preferred, .rank = UINT32_MAX};
    [[gnu::cleanup(bytes_release)]] struct bytes catalog = BYTES_INIT;

    if (load_shared_file(in, find_catalog_file(in, oid), &catalog) && catalog.len > PAGE_ITEMS) {
        size_t size = read_16(catalog.data + PAGE_SIZE_AND_VERSION) & 0xFF00;

        for (size_t at = 0; size > 0 && at + size <= catalog.len; at += size)
            consider_page(in, catalog.data + at, size, &best);
    }
    return best.name;
}

const char *superuser_find(struct instance *in, const char *otherwise)
{
    const char *given = driver_text(in->d, "Superuser");
    const char *name = given[0] != '\0' ? given : search_catalog(in, AUTHID_OID, in->user);

    return name != NULL ? name : otherwise;
}

bool superuser_check_login(struct instance *in, struct superuser_login *login)
{
    const char *role = search_catalog(in, AUTHID_OID, login->role);
    const char *database = search_catalog(in, DATABASE_OID, "postgres");

    login->has_role = role != NULL && strcmp(role, login->role) == 0;
    login->has_database = database != NULL && strcmp(database, "postgres") == 0;
    return role != NULL && database != NULL;
}
