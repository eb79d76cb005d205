#include "resources/inspect/discovery/subject.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/format/sanitize.h"
#include "base/text.h"
#include "resources/inspect/local_ports.h"
#include "resources/inspect/places.h"
#include "resources/inspect/recorder/units.h"
#include "resources/os/cgroup.h"

enum { JOINED_MAX = 6, SENTENCE_BYTES = 1000, PRINTABLE_BYTES_MAX = 240 };

bool text_set_has(const struct text_set *set, const char *text)
{
    for (unsigned i = 0; i < set->count; i++)
        if (strcmp(set->items[i], text) == 0)
            return true;
    return false;
}

void text_set_add(struct text_set *set, const char *text)
{
    if (set->count < TEXT_SET_MAX && !text_set_has(set, text))
        set->items[set->count++] = text;
}

void text_set_add_all(struct text_set *set, const struct text_set *more)
{
    for (unsigned i = 0; i < more->count; i++)
        text_set_add(set, more->items[i]);
}

const char *text_set_join(const struct text_set *set, struct arena *a)
{
    const char *joined = "";

    for (unsigned i = 0; i < set->count && i < JOINED_MAX; i++)
        joined = arena_printf(a, "%s%s%s", joined, i > 0 ? ", " : "", set->items[i]);
    if (set->count == TEXT_SET_MAX)
        return arena_printf(a, "%s and many more", joined);
    return set->count > JOINED_MAX
               ? arena_printf(a, "%s and %u more", joined, set->count - JOINED_MAX)
               : joined;
}

void text_set_write(const struct text_set *set, const char *key, struct sink *out)
{
    sink_kv_array(out, key, set->count);
    for (unsigned i = 0; i < set->count; i++)
        sink_str(out, set->items[i]);
}

const char *text_find_word(const char *text, const char *word)
{
    for (const char *at = text; word[0] != '\0' && (at = strcasestr(at, word)) != nullptr; at++)
        if ((at == text || !isalnum((unsigned char)at[-1])) &&
            !isalnum((unsigned char)at[strlen(word)]))
            return at;
    return nullptr;
}

void text_set_add_sentence(struct text_set *set, struct arena *a, const char *format, ...)
{
    char text[SENTENCE_BYTES];
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-security.VAList): it does not know the va_start of C23. */
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    text_set_add(set, sanitize_for_terminal(a, text, strlen(text)));
}

void subject_gap_common_volume(struct subject *s, const char *path)
{
    subject_gap(s,
                "The service may keep data in its volume %s, which cannot move with it, because "
                "other programs use that directory. Give it a directory of its own.",
                path);
}

bool noted_port_is_loopback(const struct noted_port *p)
{
    return strcmp(p->address, "::1") == 0 ||
           (address_is_on_every_node(p->address) && !name_is_in_list(p->address, "0.0.0.0 ::"));
}

bool text_is_printable(const char *text)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    size_t len = strlen(text);
    return len <= PRINTABLE_BYTES_MAX && strcmp(sanitize_for_terminal(&a, text, len), text) == 0;
}

void subject_add_account(struct subject *s, uid_t uid, gid_t gid)
{
    s->runs_as_root |= uid == 0;
    for (unsigned i = 0; i < s->account_count; i++)
        if (s->accounts[i].uid == uid)
            return;
    if (uid != 0 && s->account_count < SUBJECT_ACCOUNTS_MAX)
        s->accounts[s->account_count++] = (struct subject_account){uid, gid};
}

bool subject_data_contains(const struct subject *s, const char *path)
{
    for (unsigned i = 0; i < s->data_count; i++)
        if (!s->data[i].is_in_layer && path_is_within(path, s->data[i].path))
            return true;
    return false;
}

static bool lies_in(const struct data_directory *inner, const struct data_directory *outer)
{
    return inner->is_in_layer == outer->is_in_layer && path_is_within(inner->path, outer->path);
}

void subject_add_data(struct subject *s, struct data_directory added)
{
    unsigned kept = 0;

    if (!text_is_printable(added.path)) {
        subject_gap(s, "The directory %s has data, but its name is too long or not printable.",
                    added.path);
        return;
    }
    for (unsigned i = 0; i < s->data_count; i++)
        if (lies_in(&added, &s->data[i]))
            return;
    for (unsigned i = 0; i < s->data_count; i++)
        if (!lies_in(&s->data[i], &added))
            s->data[kept++] = s->data[i];
    s->data_count = kept;
    if (s->data_count < DISCOVERY_DIRECTORIES_MAX)
        s->data[s->data_count++] = added;
    else
        subject_gap(s,
                    "The service has data in more than %d directories, and some are left out. "
                    "Name the directories above them with --directories.",
                    DISCOVERY_DIRECTORIES_MAX);
}

void subject_list_processes(struct subject *s, const char *cgroup)
{
    char *top = cgroup_mount_point();

    if (cgroup[0] == '/' && cgroup[1] != '\0')
        units_list_processes(&(struct units){.cgroups = {arena_strdup(s->a, cgroup)}, .count = 1},
                             top, &s->pids);
    free(top);
}
