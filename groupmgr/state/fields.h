/* Maps that leave out fields without a value (0, false, NULL). Commands and snapshots consist of
 * such maps. Private to groupmgr.
 *
 * A map announces its size before its pairs, so a writer goes over its fields twice: first with a
 * NULL sink, to count them, and then to write them. */
#ifndef HOLDFAST_GROUPMGR_FIELDS_H
#define HOLDFAST_GROUPMGR_FIELDS_H

#include "groupmgr/state/cluster.h"

struct field_writer {
    struct sink *s; /* NULL: only count. */
    uint32_t count;
};

typedef void fields_fn(const void *object, struct field_writer *w);

/* Write `object` as a map of the fields that `fields` names. */
void fields_write(const void *object, fields_fn *fields, struct sink *s);

/* True if the field must be written now. Inline, since most fields of most objects are absent: a
 * snapshot of 40,000 resources calls this about three million times. */
static inline bool field_present(struct field_writer *w, bool present)
{
    w->count += present;
    return present && w->s != NULL;
}

static inline void field_uint(struct field_writer *w, const char *key, uint64_t value)
{
    if (field_present(w, value != 0))
        sink_kv_uint(w->s, key, value);
}

/* Write `value` unless it is `preset`, which need not be 0. */
static inline void field_number(struct field_writer *w, const char *key, uint32_t value,
                                uint32_t preset)
{
    if (field_present(w, value != preset))
        sink_kv_uint(w->s, key, value);
}

static inline void field_bool(struct field_writer *w, const char *key, bool value)
{
    if (field_present(w, value))
        sink_kv_bool(w->s, key, value);
}

static inline void field_str(struct field_writer *w, const char *key, const char *value)
{
    if (field_present(w, value != NULL))
        sink_kv_str(w->s, key, value);
}

static inline void field_bin(struct field_writer *w, const char *key, const void *value, size_t len)
{
    if (field_present(w, len > 0))
        sink_kv_bin(w->s, key, value, len);
}

/* Write `len` bytes, such as a key, unless all of them are zero. */
void field_fixed(struct field_writer *w, const char *key, const void *value, size_t len);
/* Write `key` for a map, if it is `present`. True if the caller must write the map now. */
bool field_object(struct field_writer *w, const char *key, bool present);
/* Begin an array, unless it has no items. True if the caller must write the items now. */
bool field_array(struct field_writer *w, const char *key, uint32_t items);

/* Reads a map written by fields_write(). An absent field reads as 0, false or NULL; a value of the
 * wrong type or out of range reads as 0 and marks the reader as `bad` permanently. */
struct field_reader {
    const struct value *map;
    uint32_t seen;
    uint32_t next;  /* Where the next field is likely to stand. */
    uint64_t kinds; /* Kinds of the keys in the map: kind_of(). */
    bool bad;
};

void fields_begin(struct field_reader *r, const struct value *v);
/* True if the reader is not bad and every field of the map was read: a field that this version does
 * not know must not be dropped silently. */
bool fields_end(const struct field_reader *r);

uint64_t read_uint(struct field_reader *r, const char *key, uint64_t max);
uint32_t read_u32(struct field_reader *r, const char *key);
/* Read a number; an absent field reads as `preset`. */
uint32_t read_number(struct field_reader *r, const char *key, uint32_t preset);
bool read_bool(struct field_reader *r, const char *key);
/* Read a string, borrowed from the value tree and without a NUL inside. */
const char *read_str(struct field_reader *r, const char *key);
const uint8_t *read_bin(struct field_reader *r, const char *key, size_t *ret_len);
/* Read what field_fixed() wrote: exactly `len` bytes. */
void read_fixed(struct field_reader *r, const char *key, void *ret, size_t len);
/* Get the map under `key`, NULL if there is none. */
const struct value *read_object(struct field_reader *r, const char *key);
/* Get the items of an array, *ret_count of them. */
const struct value *read_array(struct field_reader *r, const char *key, uint32_t *ret_count);

/* Write and read struct life_facts among the fields of a node. */
void life_fields(const struct life_facts *life, struct field_writer *w);
void life_read(struct field_reader *r, struct life_facts *ret);

/* Write the fields of a struct property. */
void property_fields(const void *object, struct field_writer *w);
/* Read a property. The result points into `v`. Its text must end in a NUL, so the text is copied
 * into `a`. */
bool property_read(const struct value *v, struct arena *a, struct property *ret);

/* Store a copy of `text` in `*field`. If `text` is NULL, store "" and return false. */
bool replace_string_field(char **field, const char *text);
void read_change_reason(struct field_reader *r, const char *key, struct why *ret);
/* Read an array of at most `max` numbers; returns how many. The caller frees *ret. */
unsigned numbers_read(struct field_reader *r, const char *key, unsigned max, uint32_t **ret);
void numbers_write(struct field_writer *w, const char *key, const uint32_t *numbers,
                   unsigned count);

#endif
