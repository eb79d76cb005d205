#include "node/host/identity/key_store.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/error.h"
#include "base/format/scan.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "node/host/small_file.h"

enum { FILE_BYTES_MAX = 2 * KEY_LIST_BYTES_MAX + 65536 };

static const char SECURED_MARKER[] = "secured";

void key_record_copy(struct key_record *to, const struct key_record *from)
{
    *to = (struct key_record){.own = tls_key_ref(from->own), .list = from->list};
    bytes_append(&to->vouchers, from->vouchers.data, from->vouchers.len);
}

void key_record_release(struct key_record *r)
{
    tls_key_unref(r->own);
    r->own = NULL;
    bytes_release(&r->vouchers);
}

/* ----------------------------------------------------------------------- keys */

static struct tls_files build_key_file_paths(const struct key_store *s, const char *prefix,
                                             struct arena *a)
{
    return (struct tls_files){.key = arena_printf(a, "%s/keys/%skey.pem", s->data_dir, prefix),
                              .certificate =
                                  arena_printf(a, "%s/keys/%scert.pem", s->data_dir, prefix)};
}

static uint32_t key_load(const struct key_store *s, const char *prefix, struct tls_key **ret,
                         char **ret_why)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct tls_files files = build_key_file_paths(s, prefix, &a);
    return tls_key_load(&files, ret, ret_why);
}

static uint32_t key_save(const struct key_store *s, const char *prefix, const struct tls_key *key,
                         char **ret_why)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct tls_files files = build_key_file_paths(s, prefix, &a);
    return tls_key_save(key, &files, ret_why);
}

/* Load this node's key: the one named in keys/list, or key.pem if there is no list. Returns NULL,
 * or an error message (to free). */
static char *read_own_key(struct key_store *s, struct tls_key **ret, uint32_t *ret_code)
{
    struct tls_key *key = NULL;
    char *why = NULL, *ignored = NULL;

    *ret_code = key_load(s, "", &key, &why);
    if (*ret_code == 0) {
        s->saved = *tls_key_id(key);
        if (key_id_is_none(&s->named) || key_id_equal(&s->saved, &s->named)) {
            *ret = key;
            return NULL;
        }
        why = xasprintf("%s/keys/key.pem is not the key of this node", s->data_dir);
        tls_key_unref(key);
        key = NULL;
    }
    if (key_load(s, "next-", &key, &ignored) == 0 && key_id_equal(tls_key_id(key), &s->named)) {
        *ret = key;
        free(why);
        return NULL;
    }
    tls_key_unref(key);
    free(ignored);
    return why;
}

/* --------------------------------------------------------- the file keys/list */

static char *format_key_list_file(const struct key_record *r)
{
    [[gnu::cleanup(bytes_release)]] struct bytes body = BYTES_INIT;

    bytes_printf(&body, "own %s\nvouchers ", key_id_text(tls_key_id(r->own)).text);
    for (size_t i = 0; i < r->vouchers.len; i++)
        bytes_printf(&body, "%02x", r->vouchers.data[i]);
    bytes_append(&body, "\n", 1);
    key_list_write(&r->list, &body);
    return xasprintf("checksum %016" PRIx64 "\n%.*s", digest_bytes(body.data, body.len),
                     (int)body.len, (const char *)body.data);
}

static bool parse_key_list_file(struct key_store *s, const char *text, struct key_record *ret)
{
    const char *at = text;
    struct key_id named;
    uint64_t checksum;
    char own[80];

    if (!scan_text(&at, "checksum ") || !scan_hex(&at, &checksum) || !scan_text(&at, "\n") ||
        checksum != digest_bytes(at, strlen(at)))
        return false;
    if (!scan_text(&at, "own ") || !scan_word(&at, own, sizeof own) || !key_id_parse(own, &named) ||
        !scan_text(&at, "\nvouchers "))
        return false;
    for (; at[0] != '\n'; at += 2) {
        if (!isxdigit((unsigned char)at[0]) || !isxdigit((unsigned char)at[1]))
            return false;
        uint8_t byte = (uint8_t)strtoul((char[]){at[0], at[1], '\0'}, NULL, 16);
        bytes_append(&ret->vouchers, &byte, 1);
    }
    if (!key_list_read(at + 1, &ret->list))
        return false;
    s->named = named;
    s->listed = ret->list.count;
    return true;
}

/* Read the file keys/list. Returns NULL, or an error message (to free). */
static char *read_key_list_file(struct key_store *s, struct key_record *ret, bool *ret_missing)
{
    char *path = xasprintf("%s/keys/list", s->data_dir), *why = NULL;
    FILE *f = fopen(path, "re");

    *ret_missing = f == NULL && errno == ENOENT;
    if (f == NULL) {
        why = xasprintf("cannot read %s: %s", path, strerror(errno));
    } else {
        char *text = xcalloc(1, FILE_BYTES_MAX + 1);

        if (fread(text, 1, FILE_BYTES_MAX, f) == 0 || !parse_key_list_file(s, text, ret)) {
            why = xasprintf("%s is damaged", path);
            bytes_release(&ret->vouchers);
            ret->list = (struct key_list){0};
        }
        free(text);
        fclose(f);
    }
    free(path);
    return why;
}

uint32_t key_store_read(struct key_store *s, const char *data_dir, struct key_record *ret,
                        char **ret_why)
{
    char *marker = small_file_read(data_dir, SECURED_MARKER);
    uint32_t code = 0, key_code;
    bool is_new;

    *s = (struct key_store){.data_dir = data_dir, .has_marker = marker != NULL};
    *ret = (struct key_record){0};
    char *list_fault = read_key_list_file(s, ret, &is_new);
    char *key_fault = read_own_key(s, &ret->own, &key_code);
    const char *fault = list_fault != NULL ? list_fault : key_fault;

    if (key_fault != NULL && key_code == ERROR_IO_DEVICE) {
        /* An I/O error may be temporary, so do not treat the node's key as lost. */
        code = key_code;
        *ret_why = xasprintf("%s: %s", key_fault, error_text(code));
        key_record_release(ret);
    } else if (fault != NULL && (s->has_marker || ret->list.secured)) {
        code = ERROR_FILE_CORRUPT;
        *ret_why = xasprintf("%s. The cluster is secured, and this node cannot take part without "
                             "its keys: restore %s/keys from a backup, or replace the node",
                             fault, data_dir);
        key_record_release(ret);
    } else if (fault != NULL && !is_new) {
        log_warn("keys", "%s. The cluster is open, so this node continues without that file",
                 fault);
    }
    if (ret->own == NULL)
        bytes_release(&ret->vouchers);
    free(key_fault);
    free(list_fault);
    free(marker);
    return code;
}

/* -------------------------------------------------------------------- writing */

static uint32_t describe_write_error(uint32_t code, const char *dir, const char *name,
                                     char **ret_why)
{
    if (code != 0)
        *ret_why = xasprintf("cannot write %s/%s: %s", dir, name, error_text(code));
    return code;
}

static uint32_t make_dir(const struct key_store *s, const char *dir, char **ret_why)
{
    if (mkdir(dir, 0700) != 0 && errno != EEXIST)
        return describe_write_error(error_from_errno(errno), dir, "", ret_why);
    return describe_write_error(small_file_sync(s->data_dir), s->data_dir, "keys", ret_why);
}

/* Overwrite key.pem with the node's new key, which keys/list already names. */
static uint32_t install_key(struct key_store *s, const char *dir, const struct tls_key *key,
                            char **ret_why)
{
    s->saved = (struct key_id){0};
    uint32_t code = key_save(s, "", key, ret_why);

    if (code != 0)
        return code;
    s->saved = *tls_key_id(key);
    (void)small_file_remove(dir, "next-key.pem");
    (void)small_file_remove(dir, "next-cert.pem");
    return 0;
}

/* If the node's current key exists only in next-*.pem, install it before those are overwritten. */
static uint32_t finish_key_install(struct key_store *s, const char *dir, char **ret_why)
{
    struct tls_key *key = NULL;
    char *ignored = NULL;
    uint32_t code = 0;

    if (!key_id_equal(&s->saved, &s->named) && key_load(s, "next-", &key, &ignored) == 0 &&
        key_id_equal(tls_key_id(key), &s->named))
        code = install_key(s, dir, key, ret_why);
    tls_key_unref(key);
    free(ignored);
    return code;
}

static uint32_t write_keys(struct key_store *s, const char *dir, const struct key_record *r,
                           char **ret_why)
{
    const struct key_id *own = tls_key_id(r->own);
    uint32_t code = make_dir(s, dir, ret_why);

    if (code == 0)
        code = finish_key_install(s, dir, ret_why);
    if (code == 0 && !key_id_equal(own, &s->saved))
        code = key_save(s, "next-", r->own, ret_why);
    if (code != 0)
        return code;
    char *text = format_key_list_file(r);
    code = describe_write_error(small_file_write(dir, "list", text), dir, "list", ret_why);
    free(text);
    if (code != 0)
        return code;
    s->named = *own;
    s->listed = r->list.count;
    return key_id_equal(own, &s->saved) ? 0 : install_key(s, dir, r->own, ret_why);
}

static bool warn_if_key_file_vanished(const struct key_store *s, const char *name)
{
    char *path = xasprintf("%s/%s", s->data_dir, name);
    bool vanished = access(path, F_OK) != 0 && errno == ENOENT;

    if (vanished)
        log_warn("keys",
                 "%s has vanished: writing it again. Do not delete the files of a running node",
                 path);
    free(path);
    return vanished;
}

void key_store_detect_lost_files(struct key_store *s)
{
    if (!key_id_is_none(&s->saved) && (warn_if_key_file_vanished(s, "keys/key.pem") ||
                                       warn_if_key_file_vanished(s, "keys/cert.pem")))
        s->saved = (struct key_id){0};
    if (s->listed > 0 && warn_if_key_file_vanished(s, "keys/list"))
        s->listed = 0;
    if (s->has_marker && warn_if_key_file_vanished(s, SECURED_MARKER))
        s->has_marker = false;
}

uint32_t key_store_write(struct key_store *s, const struct key_record *r, char **ret_why)
{
    char *dir = xasprintf("%s/keys", s->data_dir);
    uint32_t code = 0;

    if (s->has_marker && !r->list.secured) {
        code = describe_write_error(small_file_remove(s->data_dir, SECURED_MARKER), s->data_dir,
                                    SECURED_MARKER, ret_why);
        s->has_marker = code != 0;
    }
    if (code == 0)
        code = write_keys(s, dir, r, ret_why);
    /* Write the empty marker file `secured` even if the key list could not be written. Skip it if
     * the old list on disk lacks nodes: after a restart, this node would refuse them. */
    if (r->list.secured && !s->has_marker &&
        (code == 0 || (s->listed > 0 && s->listed >= r->list.count))) {
        uint32_t marker_code = small_file_write(s->data_dir, SECURED_MARKER, "");

        s->has_marker = marker_code == 0;
        if (code == 0)
            code = describe_write_error(marker_code, s->data_dir, SECURED_MARKER, ret_why);
    }
    free(dir);
    return code;
}
