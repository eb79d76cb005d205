/* Redacts and writes the records of a bug report: see api/report.h. */
#include <unistd.h>

#include "api/packed.h"
#include "api/report.h"
#include "base/file.h"
#include "base/format/json.h"
#include "net/message.h"
#include "node/calls/report/private.h"

enum { NOTES_BYTES = 1 << 20 }; /* Space reserved for notes about files that no longer fit. */

static void write_report_record(struct collector *c, struct message *record)
{
    const struct bytes *bytes = message_bytes(record);

    if (!file_write_all(STDOUT_FILENO, bytes->data, bytes->len))
        _exit(1); /* The reader is gone. */
    c->written += bytes->len;
    message_release(record);
}

void write_report_header(struct collector *c)
{
    struct message r;
    struct sink *s = message_begin_map(&r);

    sink_kv_str(s, "node", c->node);
    sink_kv_bool(s, "selects", true);
    sink_kv_array_begin(s, "peers");
    for (const struct collected *p = c->peers; p != NULL; p = p->next)
        sink_str(s, p->name);
    sink_end(s);
    write_report_record(c, &r);
}

void write_report_note(struct collector *c, const char *reason, const char *subject,
                       const char *text)
{
    struct message r;
    struct sink *s = message_begin_map(&r);

    sink_kv_str(s, "reason", reason);
    sink_kv_str(s, "subject", subject);
    sink_kv_str(s, "text", text);
    write_report_record(c, &r);
}

void note_unreadable_file(struct collector *c, const char *path, int error)
{
    write_report_note(c, "unreadable", path,
                      arena_printf(&c->arena, "The file cannot be read: %s.", strerror(error)));
}

static void write_file(struct collector *c, const char *file, struct bytes *clean)
{
    [[gnu::cleanup(bytes_release)]] struct bytes packed = BYTES_INIT;
    struct message r;

    packed_compress(clean, &packed);
    if (clean->len > REPORT_FILE_BYTES_MAX ||
        c->written + packed.len > REPORT_PART_BYTES_MAX - NOTES_BYTES) {
        write_report_note(
            c, "size-limit", file,
            "The file is left out, because the node's report is full. Choose a shorter time span.");
    } else {
        struct sink *s = message_begin_map(&r);

        sink_kv_str(s, "file", file);
        sink_kv_bin(s, "packed", packed.data, packed.len);
        write_report_record(c, &r);
    }
    bytes_release(clean);
}

void write_redacted_text_file(struct collector *c, const char *file, struct bytes *text)
{
    redact_text(&c->redactor, text);
    write_file(c, file, text);
}

void write_redacted_json_file(struct collector *c, const char *file, const struct value *tree)
{
    struct bytes text = BYTES_INIT;
    struct json_sink j;

    json_sink_init(&j, &text);
    j.style = JSON_STYLE_INDENTED;
    redact_tree(&c->redactor, tree, false, &j.sink);
    bytes_append(&text, "\n", 1);
    write_file(c, file, &text);
}

void write_redacted_definition(struct collector *c)
{
    [[gnu::cleanup(bytes_release)]] struct bytes plain = BYTES_INIT, packed = BYTES_INIT;
    const struct value *tree;
    const uint8_t *given;
    struct msgpack_sink m;
    struct message r;
    size_t len;

    if (value_get_bin(c->request, "definition", &given, &len) &&
        packed_decompress(given, len, REPORT_PART_BYTES_MAX, &plain) &&
        msgpack_read(plain.data, plain.len, &c->arena, &tree) == 0) {
        bytes_clear(&plain);
        msgpack_sink_init(&m, &plain);
        redact_tree(&c->redactor, tree, true, &m.sink);
        packed_compress(&plain, &packed);
        sink_kv_bin(message_begin_map(&r), "definition", packed.data, packed.len);
        write_report_record(c, &r);
    }
}

void write_report_end_marker(struct collector *c)
{
    struct message r;

    sink_kv_bool(message_begin_map(&r), "end", true);
    write_report_record(c, &r);
}
