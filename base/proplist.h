/* Property lists: the binary format of every set of properties and of the instructions of
 * OfflineClusterGroupEx and similar functions (docs/api/wire.md).
 *
 *     list      count:u32 property{count}
 *     property  name value{1..} endmark:u32=0
 *     name      syntax:u32=0x00040003 len:u32 text NUL pad
 *     value     syntax:u32 len:u32 data pad
 *
 * Numbers are little-endian. `len` is in bytes; it includes the NULs of texts, but not the zero
 * bytes (`pad`) up to the next multiple of 4. Two layouts differ only in the width of characters
 * (base/proplist_text.h).
 *
 * The functions never read outside of their input, and the input need not be aligned. They refuse
 * bad input with these codes:
 *
 *     ERROR_INVALID_PARAMETER   no list at all: NULL with a length, 1 to 3
 *       (87)                    bytes, more than PROPLIST_BYTES_MAX
 *     ERROR_INVALID_DATA        a list that is malformed: it ends too early;
 *       (13)                    bytes follow the last property; more properties
 *                               announced than there is room for; a name that
 *                               is not of syntax NAME, is empty, or has no NUL
 *                               or more than the one at its end; a property
 *                               without a value; an unknown syntax; a number of
 *                               another length than its type's; text that ends in
 *                               half a character, has no NUL, has a NUL before
 *                               its end, or has invalid characters; a MULTI_SZ
 *                               that does not end in an empty string, or goes
 *                               on after one; a list in a list that is
 *                               malformed or deeper than PROPLIST_DEPTH_MAX
 *
 * Input of length 0, even NULL, is a list without properties. So is a list with a count of 0. Names
 * are compared without regard to the case of A to Z. If a name is repeated, the first one counts.
 * Any thread. */
#ifndef HOLDFAST_BASE_PROPLIST_H
#define HOLDFAST_BASE_PROPLIST_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/proplist_text.h"
#include "base/value.h"

#define PROPLIST_BYTES_MAX ((size_t)16 << 20)
#define PROPLIST_DEPTH_MAX 4 /* Lists inside lists, the outermost included. */

/* The syntaxes that a property's value may have: CLUSPROP_SYNTAX_LIST_VALUE_*. */
enum proplist_syntax : uint32_t {
    PROPLIST_BINARY = 0x00010001,
    PROPLIST_DWORD = 0x00010002,
    PROPLIST_SZ = 0x00010003,
    PROPLIST_EXPAND_SZ = 0x00010004,
    PROPLIST_MULTI_SZ = 0x00010005,
    PROPLIST_ULARGE_INTEGER = 0x00010006,
    PROPLIST_LONG = 0x00010007,
    PROPLIST_EXPANDED_SZ = 0x00010008,
    PROPLIST_SECURITY_DESCRIPTOR = 0x00010009,
    PROPLIST_LARGE_INTEGER = 0x0001000A,
    PROPLIST_WORD = 0x0001000B,
    PROPLIST_FILETIME = 0x0001000C,
    PROPLIST_PROPERTY_LIST = 0x0001000E, /* A list of the same layout. */
};

/* Check `data`: 0 if it is a list in layout `width`, or a code from the table above. */
[[nodiscard]] uint32_t proplist_check(const void *data, size_t len, enum proplist_width width);

/* ---------------------------------------------------------------- reading */

/* A list being read; everything read from it borrows from its bytes. Copy the struct to keep a
 * position to come back to. */
struct proplist {
    const uint8_t *at;
    size_t left;
    uint32_t count_left; /* Properties not read yet. */
    enum proplist_width width;
};

struct proplist_value {
    enum proplist_syntax syntax;
    uint32_t len;
    const uint8_t *data; /* Not aligned; texts with their NULs. */
    enum proplist_width width;
};

struct proplist_property {
    const uint8_t *name;         /* Not aligned. */
    size_t name_len;             /* Bytes, without the NUL. */
    struct proplist_value value; /* The first value; nearly always the only one. */
    const uint8_t *values;       /* Where proplist_value_next() goes on. */
    size_t values_left;
};

/* Check a list, and begin before its first property. */
[[nodiscard]] uint32_t proplist_open(const void *data, size_t len, enum proplist_width width,
                                     struct proplist *ret);
/* Get the next property; false at the end. */
bool proplist_next(struct proplist *list, struct proplist_property *ret);
/* Get the next value of a property, beginning with the first; false at the end. */
bool proplist_value_next(struct proplist_property *property, struct proplist_value *ret);

bool proplist_name_is(const struct proplist_property *property, const char *name);
/* Get the name as UTF-8, in `arena`. */
char *proplist_name(const struct proplist_property *property, struct arena *arena);

/* Typed access. Each function returns 0 on success. If the value has another type, it writes
 * nothing and returns ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH. */
[[nodiscard]] uint32_t proplist_value_dword(const struct proplist_value *value, uint32_t *ret);
/* SZ, EXPAND_SZ or EXPANDED_SZ, as UTF-8. */
[[nodiscard]] uint32_t proplist_value_sz(const struct proplist_value *value, struct arena *arena,
                                         const char **ret);
/* Get the strings of a MULTI_SZ as UTF-8, with NULL after the last one. */
[[nodiscard]] uint32_t proplist_value_multi_sz(const struct proplist_value *value,
                                               struct arena *arena, const char *const **ret,
                                               size_t *ret_count);

/* Find the next property that is named `name` (UTF-8); the position of `list` does not change.
 * Returns ERROR_FILE_NOT_FOUND if there is none. The typed functions get the property's first
 * value, and also return the errors of proplist_value_...(). */
[[nodiscard]] uint32_t proplist_find(const struct proplist *list, const char *name,
                                     struct proplist_property *ret);
[[nodiscard]] uint32_t proplist_find_dword(const struct proplist *list, const char *name,
                                           uint32_t *ret);
[[nodiscard]] uint32_t proplist_find_sz(const struct proplist *list, const char *name,
                                        struct arena *arena, const char **ret);

/* ---------------------------------------------------------------- writing */

/* A list being written. `bytes` is a whole list at any time. */
struct proplist_builder {
    struct bytes bytes;
    enum proplist_width width;
};

void proplist_builder_init(struct proplist_builder *b, enum proplist_width width);
void proplist_builder_release(struct proplist_builder *b);

/* Append one property; texts and names are UTF-8. An existing property of the same name is not
 * replaced. Each function returns 0 on success. It returns ERROR_INVALID_PARAMETER and leaves `b`
 * unchanged if a name is empty, a text is not valid UTF-8, a string of a MULTI_SZ is empty, or the
 * list would become longer than PROPLIST_BYTES_MAX. */
uint32_t proplist_add_dword(struct proplist_builder *b, const char *name, uint32_t value);
uint32_t proplist_add_ularge(struct proplist_builder *b, const char *name, uint64_t value);
uint32_t proplist_add_sz(struct proplist_builder *b, const char *name, const char *value);
uint32_t proplist_add_multi_sz(struct proplist_builder *b, const char *name,
                               const char *const *strings, size_t count);
uint32_t proplist_add_binary(struct proplist_builder *b, const char *name, const void *data,
                             size_t len);
/* Append a property with `count` values; `count` is at least 1. The values are copied unchanged and
 * must have the layout of `b`. Also returns ERROR_INVALID_DATA if a reader would refuse one of
 * them. */
uint32_t proplist_add_values(struct proplist_builder *b, const char *name,
                             const struct proplist_value *values, size_t count);

/* Append `data`, a list in layout `from`, to `out` as a list in layout `to`: texts and names change
 * their width, everything else is copied, padding becomes zero. If `data` has no bytes, nothing is
 * appended.
 *
 * Returns 0, the code of proplist_check(), or ERROR_INVALID_PARAMETER if the result would be longer
 * than PROPLIST_BYTES_MAX. On any error, `out` is unchanged. */
[[nodiscard]] uint32_t proplist_convert(const void *data, size_t len, enum proplist_width from,
                                        enum proplist_width to, struct bytes *out);

#endif
