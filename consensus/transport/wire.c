#include "consensus/transport/wire.h"

#include <assert.h>
#include <stddef.h>
#include <string.h>

#include "consensus/storage/image.h"
#include "net/msgpack.h"

/* ------------------------------------------------------------------- fields */

enum field_kind { FIELD_END, FIELD_BOOL, FIELD_U8, FIELD_U16, FIELD_U64 };
enum { FIELDS_MAX = 6, ITEMS_PER_ENTRY = 3 };

struct field {
    enum field_kind kind;
    size_t offset;
};

#define FIELD(member)                             \
    {_Generic(((struct raft_message *)0)->member, \
         bool: FIELD_BOOL,                        \
         unsigned char: FIELD_U8,                 \
         unsigned short: FIELD_U16,               \
         unsigned long long: FIELD_U64),          \
     offsetof(struct raft_message, member)}

/* `version` must be sent: without it, libraft counts the answer to a pre-vote as a vote
 * (recv_request_vote_result.c). */
static const struct field fields_of[RAFT_TIMEOUT_NOW + 1][FIELDS_MAX + 1] = {
    [RAFT_APPEND_ENTRIES] = {FIELD(append_entries.version), FIELD(append_entries.term),
                             FIELD(append_entries.prev_log_index),
                             FIELD(append_entries.prev_log_term),
                             FIELD(append_entries.leader_commit)},
    [RAFT_APPEND_ENTRIES_RESULT] = {FIELD(append_entries_result.version),
                                    FIELD(append_entries_result.term),
                                    FIELD(append_entries_result.rejected),
                                    FIELD(append_entries_result.last_log_index),
                                    FIELD(append_entries_result.features),
                                    FIELD(append_entries_result.capacity)},
    [RAFT_REQUEST_VOTE] = {FIELD(request_vote.version), FIELD(request_vote.term),
                           FIELD(request_vote.last_log_index), FIELD(request_vote.last_log_term),
                           FIELD(request_vote.disrupt_leader), FIELD(request_vote.pre_vote)},
    [RAFT_REQUEST_VOTE_RESULT] = {FIELD(request_vote_result.version),
                                  FIELD(request_vote_result.term),
                                  FIELD(request_vote_result.vote_granted),
                                  FIELD(request_vote_result.pre_vote),
                                  FIELD(request_vote_result.features),
                                  FIELD(request_vote_result.capacity)},
    [RAFT_INSTALL_SNAPSHOT] = {FIELD(install_snapshot.version), FIELD(install_snapshot.term),
                               FIELD(install_snapshot.last_index),
                               FIELD(install_snapshot.last_term),
                               FIELD(install_snapshot.conf_index)},
    [RAFT_TIMEOUT_NOW] = {FIELD(timeout_now.version), FIELD(timeout_now.term),
                          FIELD(timeout_now.last_log_index), FIELD(timeout_now.last_log_term)},
};
#undef FIELD

static uint32_t count_message_fields(const struct field *fields)
{
    uint32_t count = 0;

    while (fields[count].kind != FIELD_END)
        count++;
    return count;
}

static uint64_t field_get(const struct raft_message *m, const struct field *f)
{
    const void *at = (const char *)m + f->offset;

    switch (f->kind) {
    case FIELD_BOOL:
        return *(const unsigned char *)at != 0;
    case FIELD_U8:
        return *(const unsigned char *)at;
    case FIELD_U16:
        return *(const unsigned short *)at;
    default:
        return *(const unsigned long long *)at;
    }
}

/* Store `v` in a field of a Raft message. Returns false unless `v` is a number that fits. */
static bool field_set(struct raft_message *m, const struct field *f, const struct value *v)
{
    void *at = (char *)m + f->offset;

    if (v->type != VALUE_UINT)
        return false;
    if (f->kind == FIELD_BOOL)
        *(bool *)at = v->uint != 0;
    else if (f->kind == FIELD_U8)
        *(unsigned char *)at = (unsigned char)v->uint;
    else if (f->kind == FIELD_U16)
        *(unsigned short *)at = (unsigned short)v->uint;
    else
        *(unsigned long long *)at = v->uint;
    return field_get(m, f) == v->uint;
}

static void encode_message_fields(const struct raft_message *m, struct sink *s)
{
    const struct field *fields = fields_of[m->type];
    uint32_t count = count_message_fields(fields);

    sink_kv_array(s, "fields", 1 + count);
    sink_uint(s, m->type);
    for (uint32_t i = 0; i < count; i++)
        sink_uint(s, field_get(m, &fields[i]));
}

static bool value_is_uint_in_range(const struct value *v, uint64_t least, uint64_t most)
{
    return v->type == VALUE_UINT && v->uint >= least && v->uint <= most;
}

static bool decode_message_fields(const struct value *params, const struct wire_sender *from,
                                  struct raft_message *m)
{
    const struct value *list = value_get_array(params, "fields");

    if (list == NULL || list->len == 0 ||
        !value_is_uint_in_range(&list->items[0], RAFT_APPEND_ENTRIES, RAFT_TIMEOUT_NOW))
        return false;
    memset(m, 0, sizeof *m);
    m->type = (enum raft_message_type)list->items[0].uint;
    m->server_id = from->id;
    m->server_address = from->address;
    if (m->type == RAFT_REQUEST_VOTE)
        m->request_vote.candidate_id = from->id;
    const struct field *fields = fields_of[m->type];
    uint32_t count = count_message_fields(fields);
    if (list->len < 1 + count)
        return false;
    for (uint32_t i = 0; i < count; i++)
        if (!field_set(m, &fields[i], &list->items[1 + i]))
            return false;
    return true;
}

/* ----------------------------------------------------------- configurations */

enum { CONF_HEAD_BYTES = 9, ID_BYTES = 8 };

static uint64_t read_little_endian_u64(const uint8_t *p)
{
    uint64_t n = 0;

    for (unsigned i = 0; i < sizeof n; i++)
        n |= (uint64_t)p[i] << (8 * i);
    return n;
}

/* Decode a configuration in libraft's format: a byte, the number of servers, and for each its id,
 * its address with a NUL, and a byte for its role. libraft's decoder reads beyond the end of
 * truncated input (configuration.c), so the lengths are checked first. */
static bool decode_raft_configuration(const uint8_t *data, size_t len,
                                      struct raft_configuration *ret)
{
    struct raft_buffer buffer = {.base = (void *)data, .len = len};
    size_t at = CONF_HEAD_BYTES;

    if (len < CONF_HEAD_BYTES || read_little_endian_u64(data + 1) > WIRE_SERVERS_MAX)
        return false;
    for (uint64_t left = read_little_endian_u64(data + 1); left > 0; left--) {
        if (len - at < ID_BYTES + 2 || read_little_endian_u64(data + at) == 0)
            return false;
        at += ID_BYTES;
        const uint8_t *end = memchr(data + at, '\0', len - at - 1);
        if (end == NULL)
            return false;
        at = (size_t)(end - data) + 2;
    }
    return raft_configuration_decode(&buffer, ret) == 0;
}

/* ------------------------------------------------------------------ entries */

/* Check a received Raft entry: `items` has its term, type and data. An entry whose length is not a
 * multiple of 8 would make its segment file unreadable. */
static bool entry_is_valid(const struct value *items)
{
    const struct value *data = &items[2];
    struct raft_configuration conf;

    if (!value_is_uint_in_range(&items[0], 1, UINT64_MAX) ||
        !value_is_uint_in_range(&items[1], RAFT_COMMAND, RAFT_CHANGE) || data->type != VALUE_BIN ||
        data->len == 0 || data->len % 8 != 0)
        return false;
    if (items[1].uint != RAFT_CHANGE)
        return true;
    if (!decode_raft_configuration(data->bin, data->len, &conf))
        return false;
    raft_configuration_close(&conf);
    return true;
}

static bool decode_raft_entries(const struct value *list, struct raft_append_entries *a)
{
    size_t count = list->len / ITEMS_PER_ENTRY, bytes = 0;

    if (list->type != VALUE_ARRAY || list->len % ITEMS_PER_ENTRY != 0 || count == 0 ||
        count > WIRE_ENTRIES_MAX || a->prev_log_index > UINT64_MAX - count)
        return false;
    for (size_t i = 0; i < count; i++) {
        if (!entry_is_valid(&list->items[i * ITEMS_PER_ENTRY]))
            return false;
        bytes += list->items[i * ITEMS_PER_ENTRY + 2].len;
    }
    struct raft_entry *entries = raft_malloc(count * sizeof *entries);
    uint8_t *batch = raft_malloc(bytes), *at = batch;
    if (entries == NULL || batch == NULL) {
        raft_free(entries);
        raft_free(batch);
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        const struct value *items = &list->items[i * ITEMS_PER_ENTRY];
        entries[i] = (struct raft_entry){.term = items[0].uint,
                                         .type = (enum raft_entry_type)items[1].uint,
                                         .buf = {.base = at, .len = items[2].len},
                                         .batch = batch};
        memcpy(at, items[2].bin, items[2].len);
        at += items[2].len;
    }
    a->entries = entries;
    a->n_entries = (unsigned)count;
    return true;
}

/* ----------------------------------------------------------------- messages */

void wire_encode_message(const struct raft_message *m, struct bytes *out)
{
    unsigned count = m->type == RAFT_APPEND_ENTRIES ? m->append_entries.n_entries : 0;
    struct msgpack_sink s;

    assert(m->type != RAFT_INSTALL_SNAPSHOT);
    msgpack_sink_init(&s, out);
    sink_map_begin(&s.sink);
    encode_message_fields(m, &s.sink);
    if (count > 0)
        sink_kv_array(&s.sink, "entries", count * ITEMS_PER_ENTRY);
    for (unsigned i = 0; i < count; i++) {
        const struct raft_entry *e = &m->append_entries.entries[i];
        sink_uint(&s.sink, e->term);
        sink_uint(&s.sink, e->type);
        sink_bin(&s.sink, e->buf.base, e->buf.len);
    }
    sink_end(&s.sink);
}

bool wire_decode_message(const struct value *params, const struct wire_sender *from,
                         struct raft_message *ret)
{
    const struct value *entries = value_get(params, "entries");
    struct raft_message m;

    if (!decode_message_fields(params, from, &m) || m.type == RAFT_INSTALL_SNAPSHOT)
        return false;
    if (entries != NULL &&
        (m.type != RAFT_APPEND_ENTRIES || !decode_raft_entries(entries, &m.append_entries)))
        return false;
    *ret = m;
    return true;
}

static void snapshot_header_write(const struct raft_message *m, struct sink *s)
{
    struct raft_buffer conf;
    int rv = raft_configuration_encode(&m->install_snapshot.conf, &conf);

    assert(rv == 0); /* Encoding fails only without memory. */
    encode_message_fields(m, s);
    sink_kv_bin(s, "conf", conf.base, conf.len);
    sink_kv_uint(s, "total", m->install_snapshot.data.len);
    raft_free(conf.base);
}

void wire_write_chunk(const struct raft_message *m, size_t offset, size_t len, struct bytes *out)
{
    const struct raft_buffer *data = &m->install_snapshot.data;
    struct msgpack_sink s;

    assert(m->type == RAFT_INSTALL_SNAPSHOT && offset + len <= data->len);
    msgpack_sink_init(&s, out);
    sink_map_begin(&s.sink);
    if (offset == 0)
        snapshot_header_write(m, &s.sink);
    sink_kv_uint(&s.sink, "offset", offset);
    sink_kv_bin(&s.sink, "data", (const uint8_t *)data->base + offset, len);
    sink_end(&s.sink);
}

bool wire_read_snapshot_header(const struct value *params, const struct wire_sender *from,
                               struct raft_message *ret)
{
    uint64_t total = value_number(params, "total");
    struct raft_message m;
    const uint8_t *conf;
    size_t conf_len;

    if (!decode_message_fields(params, from, &m) || m.type != RAFT_INSTALL_SNAPSHOT ||
        m.install_snapshot.last_index == 0 || m.install_snapshot.last_index == UINT64_MAX ||
        m.install_snapshot.last_term == 0 || total == 0 || total > CONSENSUS_STATE_BYTES_MAX ||
        !value_get_bin(params, "conf", &conf, &conf_len) ||
        !decode_raft_configuration(conf, conf_len, &m.install_snapshot.conf))
        return false;
    m.install_snapshot.data.len = total;
    *ret = m;
    return true;
}

void wire_release_message(struct raft_message *m)
{
    struct raft_append_entries *a = &m->append_entries;

    if (m->type == RAFT_INSTALL_SNAPSHOT) {
        raft_configuration_close(&m->install_snapshot.conf);
        raft_free(m->install_snapshot.data.base);
    } else if (m->type == RAFT_APPEND_ENTRIES && a->n_entries > 0) {
        raft_free(a->entries[0].batch); /* All entries of a message share one batch. */
        raft_free(a->entries);
    }
}
