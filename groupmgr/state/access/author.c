#include "groupmgr/state/access/author.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

/* Every command carries its author, so the encoding is a compact array, not a map. Unset items are
 * nil, and are left out at the end. Root takes 10 bytes, a user with a key about 60. */
enum { AT_KIND, AT_NODE, AT_UID, AT_ADDRESS, AT_KEY, AT_SUBJECT, AT_GIDS };

static uint32_t author_encoded_item_count(const struct author *who)
{
    if (who->gid_count > 0)
        return AT_GIDS + who->gid_count;
    if (who->subject != NULL)
        return AT_SUBJECT + 1;
    if (!key_id_is_none(&who->key))
        return AT_KEY + 1;
    if (who->address != NULL)
        return AT_ADDRESS + 1;
    return who->uid != 0 ? AT_UID + 1 : AT_NODE + 1;
}

void author_write(struct field_writer *w, const struct author *who)
{
    uint32_t count = who->kind != AUTHOR_CLUSTER ? author_encoded_item_count(who) : 0;

    if (author_is_web_user(who)) {
        field_str(w, "author_account", who->account);
        field_uint(w, "author_role", (uint64_t)who->role);
    }
    field_bool(w, "author_operates", count != 0 && who->operates);
    if (!field_array(w, "author", count))
        return;
    sink_uint(w->s, (uint64_t)who->kind);
    sink_uint(w->s, who->node);
    if (count > AT_UID)
        sink_uint(w->s, who->uid);
    if (count > AT_ADDRESS)
        sink_str(w->s, who->address);
    if (count > AT_KEY && key_id_is_none(&who->key))
        sink_nil(w->s);
    else if (count > AT_KEY)
        sink_bin(w->s, &who->key, sizeof who->key);
    if (count > AT_SUBJECT)
        sink_str(w->s, who->subject);
    for (unsigned i = 0; i < who->gid_count; i++)
        sink_uint(w->s, who->gids[i]);
}

static uint32_t read_bounded_number(struct field_reader *r, const struct value *v, uint32_t max)
{
    r->bad |= v->type != VALUE_UINT || v->uint > max;
    return r->bad ? 0 : (uint32_t)v->uint;
}

static const char *read_optional_text(struct field_reader *r, const struct value *v)
{
    if (v->type == VALUE_NIL)
        return NULL;
    r->bad |= v->type != VALUE_STR || memchr(v->str, '\0', v->len) != NULL;
    return r->bad ? NULL : v->str;
}

void author_read(struct field_reader *r, struct arena *a, struct author *ret)
{
    uint32_t count, *gids;
    const struct value *items = read_array(r, "author", &count);

    *ret = (struct author){0};
    if (count == 0)
        return;
    ret->kind = (enum author_kind)read_bounded_number(r, &items[AT_KIND], AUTHOR_KIND_END - 1);
    r->bad |= ret->kind == AUTHOR_CLUSTER;
    if (author_is_web_user(ret)) {
        ret->account = read_str(r, "author_account");
        ret->role = (enum access)read_uint(r, "author_role", ACCESS_FULL);
    }
    ret->operates = read_bool(r, "author_operates");
    if (count > AT_NODE)
        ret->node = read_bounded_number(r, &items[AT_NODE], UINT32_MAX);
    if (count > AT_UID)
        ret->uid = read_bounded_number(r, &items[AT_UID], UINT32_MAX);
    if (count > AT_ADDRESS)
        ret->address = read_optional_text(r, &items[AT_ADDRESS]);
    if (count > AT_KEY && items[AT_KEY].type == VALUE_BIN && items[AT_KEY].len == sizeof ret->key)
        memcpy(&ret->key, items[AT_KEY].bin, sizeof ret->key);
    else if (count > AT_KEY)
        r->bad |= items[AT_KEY].type != VALUE_NIL;
    if (count > AT_SUBJECT)
        ret->subject = read_optional_text(r, &items[AT_SUBJECT]);
    if (count <= AT_GIDS)
        return;
    ret->gid_count = count - AT_GIDS;
    ret->gids = gids = arena_alloc(a, ret->gid_count * sizeof *gids);
    for (unsigned i = 0; i < ret->gid_count; i++)
        gids[i] = read_bounded_number(r, &items[AT_GIDS + i], UINT32_MAX);
}

bool author_is_valid(const struct author *who)
{
    return (unsigned)who->kind < AUTHOR_KIND_END && who->gid_count <= AUTHOR_GIDS_MAX &&
           (who->address == NULL || who->address[0] == '\0' || name_is_valid(who->address)) &&
           (who->account == NULL || name_is_valid(who->account)) &&
           (who->subject == NULL || strlen(who->subject) <= AUTHOR_SUBJECT_BYTES_MAX);
}

struct author author_copy(const struct author *who)
{
    struct author copy = *who;
    size_t size = who->gid_count * sizeof *who->gids;

    if (who->kind == AUTHOR_CLUSTER) /* Snapshots store only the kind of this author. */
        return (struct author){0};
    copy.address = xstrdup(who->address);
    copy.subject = xstrdup(who->subject);
    copy.account = xstrdup(who->account);
    copy.gids = size > 0 ? memcpy(xmalloc(size), who->gids, size) : NULL;
    return copy;
}

void author_release(struct author *who)
{
    free((char *)who->address);
    free((char *)who->subject);
    free((char *)who->account);
    free((uint32_t *)who->gids);
}
