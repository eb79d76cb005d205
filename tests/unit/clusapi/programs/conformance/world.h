/* What the families of checks share: a cluster of the nodes n1, n2 and n3 that has no groups,
 * buffers for answers, and short ways to set a scene. Each family leaves the cluster as it was. */
#ifndef CONFORMANCE_WORLD_H
#define CONFORMANCE_WORLD_H

#include "check.h"

enum { ROOM = 256, OUT_BYTES = 16384 };
#define LOOPBACK L"127.0.0.0/8"
#define AGENT L"ocf:heartbeat:Dummy"

extern HCLUSTER cluster;
extern HNODE n1, n2, n3;

/* Answers. room() and space() set `length` and `size` as given, and return their addresses. */
extern WCHAR text[ROOM];
extern DWORD length, size;
extern union answer {
    BYTE bytes[OUT_BYTES];
    WCHAR text[OUT_BYTES / sizeof(WCHAR)];
    DWORD dwords[OUT_BYTES / sizeof(DWORD)];
    CLUSTER_ENUM_ITEM item;
    CLUSTER_GROUP_ENUM_ITEM group;
    CLUSTER_RESOURCE_ENUM_ITEM resource;
    CLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT move;
} out;
DWORD *room(DWORD characters);
DWORD *space(DWORD bytes);
#define INTO_TEXT text, room(ROOM)
#define INTO_OUT &out, sizeof out, &size

/* A property list, written byte by byte as programs do it. list_of_...() start a new one. */
extern struct list {
    DWORD words[1024];
    DWORD size;
} list;
#define LIST (BYTE *)list.words, list.size
void list_clear(void);
void list_add(LPCWSTR name, DWORD syntax, const void *data, size_t bytes);
void list_add_dword(LPCWSTR name, DWORD value);
void list_add_text(LPCWSTR name, LPCWSTR value);
void list_of_dword(LPCWSTR name, DWORD value);
void list_of_text(LPCWSTR name, LPCWSTR value);

/* Properties of the list in `out`, of `size` bytes. One that is missing is -1, or NULL. */
LONGLONG out_dword(LPCWSTR name);
LONGLONG out_large(LPCWSTR name);
LONGLONG out_format(LPCWSTR name);
LPCWSTR out_text(LPCWSTR name);
BOOL multi_has(LPCWSTR multi_sz, LPCWSTR name);

/* Send a control code to the function of the code's kind of object. control_get() answers into
 * `out`; control_put() sends `list`. The object of a resource type's code is its name. */
DWORD control(const void *object, DWORD code, void *in, DWORD in_size, void *to, DWORD to_size,
              DWORD *ret_size);
DWORD control_get(const void *object, DWORD code);
DWORD control_put(const void *object, DWORD code);
LONGLONG dword_of(const void *object, DWORD code, LPCWSTR name);
LONGLONG large_of(const void *object, DWORD code, LPCWSTR name);
DWORD dword_set(const void *object, DWORD code, LPCWSTR name, DWORD value);
DWORD text_set(const void *object, DWORD code, LPCWSTR name, LPCWSTR value);
/* Copy the answer to a ..._GET_ID code to `id`, which has ROOM characters. */
void id_get(const void *object, DWORD code, WCHAR *id);

HGROUP group_on(LPCWSTR name, HNODE node);
HRESOURCE dummy_in(HGROUP group, LPCWSTR name);
void dummy_set(HRESOURCE dummy, LPCWSTR property, DWORD value);
int group_state(HGROUP group);
int resource_state(HRESOURCE resource);
LPCWSTR owner_of(HGROUP group);
/* Whether the group has this state on this node. */
BOOL group_is(HGROUP group, CLUSTER_GROUP_STATE state, LPCWSTR node);
void group_start(HGROUP group);
void group_stop(HGROUP group);
/* Destroy a group, and close its handle and those of the resources that follow, up to NULL. */
void group_end(HGROUP group, ...);
/* Open the key `name` below the root; key_end() deletes it. */
HKEY key_begin(LPCWSTR name);
void key_end(HKEY key, LPCWSTR name);

/* The families. */
void cluster_checks(void);
void group_checks(void);
void resource_checks(void);
void dependency_checks(void);
void group_set_checks(void);
void lock_checks(void);
void node_checks(void);
void enumeration_checks(void);
void control_checks(void);
void type_checks(void);
void network_checks(void);
void registry_checks(void);
void batch_checks(void);
void notify_checks(void);
void notify_v2_checks(void);
void resutil_value_checks(void);
void resutil_table_checks(void);
void resutil_resource_checks(void);
void declared_list_checks(void);
void habit_checks(void);
void left_out_checks(void);
void read_only_checks(void);
/* The checks that leave the cluster with fewer nodes. */
void membership_checks(void);

#endif
