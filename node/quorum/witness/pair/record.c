/* The file has a line of fixed length for the round, and one line for each text of the setting:
 *
 *     round VOTER NUMBER ANCHOR OUTCOME SINCE CHECKSUM
 *     KIND
 *     TOKEN, LOCATION, KEY and REGION, each as LENGTH:TEXT
 *
 * The numbers of the first line have 16 hex digits. The checksum covers the rest of the file. */
#include "node/quorum/witness/pair/record.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/error.h"
#include "base/file.h"
#include "base/format/scan.h"
#include "base/memory.h"
#include "node/host/small_file.h"

#define FILE_NAME "tiebreaker"
#define NUMBER " %016" PRIx64

enum { FILE_BYTES_MAX = 4096 };

/* Get the contents of the file; the caller frees them. */
static char *format_file(const struct record_file *file)
{
    const struct tiebreaker_setting *s = &file->setting;
    const struct round_record *r = &file->round;
    char *round = xasprintf("round" NUMBER NUMBER NUMBER NUMBER NUMBER, r->voter, r->number,
                            r->anchor, (uint64_t)r->outcome, file->since_ms);
    char *setting = xasprintf("%u\n%zu:%s\n%zu:%s\n%zu:%s\n%zu:%s\n", (unsigned)s->kind,
                              strlen(s->token), s->token, strlen(s->location), s->location,
                              strlen(s->key), s->key, strlen(s->region), s->region);
    uint64_t checksum = digest_bytes(round, strlen(round)) ^ digest_bytes(setting, strlen(setting));
    char *text = xasprintf("%s" NUMBER "\n%s", round, checksum, setting);

    free(round);
    free(setting);
    return text;
}

static bool scan_number(const char **at, uint64_t *ret)
{
    return scan_text(at, " ") && scan_hex(at, ret);
}

static bool scan_counted_line(const char **at, char *ret, size_t size)
{
    uint32_t len;

    if (!scan_u32(at, &len) || !scan_text(at, ":") || len >= size || strlen(*at) < len)
        return false;
    memcpy(ret, *at, len);
    *at += len;
    return scan_text(at, "\n");
}

static bool parse_file(const char *text, struct record_file *ret)
{
    struct record_file file = {0};
    struct tiebreaker_setting *s = &file.setting;
    uint64_t outcome, checksum;
    const char *at = text;
    uint32_t kind;

    if (!scan_text(&at, "round") || !scan_number(&at, &file.round.voter) ||
        !scan_number(&at, &file.round.number) || !scan_number(&at, &file.round.anchor) ||
        !scan_number(&at, &outcome) || outcome > ROUND_CONCEDED ||
        !scan_number(&at, &file.since_ms) || !scan_number(&at, &checksum) ||
        !scan_text(&at, "\n") || !scan_u32(&at, &kind) || kind > TIEBREAKER_FENCING ||
        !scan_text(&at, "\n") || !scan_counted_line(&at, s->token, sizeof s->token) ||
        !scan_counted_line(&at, s->location, sizeof s->location) ||
        !scan_counted_line(&at, s->key, sizeof s->key) ||
        !scan_counted_line(&at, s->region, sizeof s->region))
        return false;
    file.round.outcome = (enum round_outcome)outcome;
    s->kind = (enum tiebreaker_kind)kind;
    char *expected = format_file(&file);
    bool is_intact = strcmp(expected, text) == 0;

    free(expected);
    if (is_intact)
        *ret = file;
    return is_intact;
}

uint32_t record_file_read(const char *data_dir, struct record_file *ret)
{
    char *path = xasprintf("%s/" FILE_NAME, data_dir);
    char text[FILE_BYTES_MAX];
    uint32_t code = 0;

    if (file_read_prefix(path, text, sizeof text) < 0)
        code = errno == ENOENT ? ERROR_FILE_NOT_FOUND : error_from_errno(errno);
    else if (!parse_file(text, ret))
        code = ERROR_FILE_CORRUPT;
    /* A killed daemon may have left a write that is not durable. Nothing may rest on such a one. */
    else if (!file_sync(path) || !file_sync(data_dir))
        code = error_from_errno(errno);
    free(path);
    return code;
}

uint32_t record_file_create(const char *data_dir, const struct record_file *file)
{
    char *text = format_file(file);
    uint32_t code = small_file_write(data_dir, FILE_NAME, text);

    free(text);
    return code;
}

uint32_t record_file_update(const char *data_dir, const struct record_file *file)
{
    char *path = xasprintf("%s/" FILE_NAME, data_dir);
    int fd = open(path, O_WRONLY | O_CLOEXEC);

    free(path);
    if (fd < 0)
        return record_file_create(data_dir, file);
    char *text = format_file(file);
    bool is_written = file_write_all(fd, text, strcspn(text, "\n")) && fdatasync(fd) == 0;
    uint32_t code = is_written ? 0 : error_from_errno(errno);

    free(text);
    close(fd);
    return code;
}

uint32_t record_file_remove(const char *data_dir)
{
    return small_file_remove(data_dir, FILE_NAME);
}
