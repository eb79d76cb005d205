#include "node/services/guest_secrets.h"

#include <string.h>

#include "base/bytes.h"
#include "base/secret.h"
#include "base/text.h"

#define SPACE " \t\r\n"

enum { SECRETS_RESTORED_MAX = 1024 }; /* Bounds the work, which is quadratic. */

struct span {
    const char *begin, *end; /* `begin` NULL: nothing was found. */
};

static bool is_start_tag(const char *tag, const char *name)
{
    size_t len = strlen(name);

    return strncmp(tag + 1, name, len) == 0 && tag[1 + len] != '\0' &&
           strchr(SPACE "/>", tag[1 + len]) != NULL;
}

/* Find the quoted value of the attribute `name` in the start tag at `tag`. If there is none, `end`
 * is where the attributes end. */
static struct span find_attribute(const char *tag, const char *name)
{
    const char *at = tag + 1 + strcspn(tag + 1, SPACE "/><");

    for (;;) {
        const char *key = at + strspn(at, SPACE);
        size_t len = strcspn(key, SPACE "=/><");
        const char *equals = key + len + strspn(key + len, SPACE);
        const char *quote = *equals == '=' ? equals + 1 + strspn(equals + 1, SPACE) : "";
        const char *close = *quote == '\'' || *quote == '"' ? strchr(quote + 1, *quote) : NULL;

        if (close == NULL)
            return (struct span){NULL, key};
        if (len == strlen(name) && strncmp(key, name, len) == 0)
            return (struct span){quote, close + 1};
        at = close + 1;
    }
}

static const char *attribute_text(const char *tag, const char *name, struct arena *a)
{
    enum { SHOWN_BYTES_MAX = 200 };
    struct span s = tag != NULL ? find_attribute(tag, name) : (struct span){0};
    size_t len = s.begin != NULL ? (size_t)(s.end - s.begin) - 2 : 0;

    if (len > SHOWN_BYTES_MAX)
        for (len = SHOWN_BYTES_MAX; len > 0 && !utf8_is_valid(s.begin + 1, len);)
            len--;
    return len > 0 ? arena_strndup(a, s.begin + 1, len) : "";
}

static struct span find_cookie_value(const char *tag)
{
    const char *tag_end = find_attribute(tag, "").end;
    const char *end = *tag_end == '>' ? strstr(tag_end, "</cookie") : NULL;

    return end != NULL ? (struct span){tag_end + 1, end} : (struct span){0};
}

struct guest_secret *guest_secrets_find(const char *xml, struct arena *a)
{
    struct guest_secret *first = NULL, **last = &first;
    const char *source = "";

    for (const char *tag = strchr(xml, '<'); tag != NULL; tag = strchr(tag + 1, '<')) {
        bool is_display = is_start_tag(tag, "graphics");
        struct span s = is_display                    ? find_attribute(tag, "passwd")
                        : is_start_tag(tag, "cookie") ? find_cookie_value(tag)
                                                      : (struct span){0};
        size_t quotes = is_display ? 2 : 0;

        if (is_start_tag(tag, "source"))
            source = attribute_text(tag, "name", a);
        if (s.begin == NULL || (size_t)(s.end - s.begin) == quotes)
            continue;
        *last = arena_alloc(a, sizeof **last);
        **last = (struct guest_secret){
            .name = is_display ? arena_printf(a, "%s password", attribute_text(tag, "type", a))
                               : arena_printf(a, "cookie %s of %s", attribute_text(tag, "name", a),
                                              source),
            .value = arena_strndup(a, s.begin + quotes / 2, (size_t)(s.end - s.begin) - quotes),
            .begin = (size_t)(s.begin - xml),
            .end = (size_t)(s.end - xml),
            .is_attribute = is_display};
        last = &(*last)->next;
        tag = s.end - 1;
    }
    return first;
}

static const char *finish_text(struct bytes *out, const char *rest, struct arena *a)
{
    bytes_append(out, rest, strlen(rest) + 1);
    const char *text = arena_strdup(a, (const char *)out->data);

    bytes_release(out);
    return text;
}

const char *guest_secrets_mask(const char *xml, struct arena *a)
{
    struct bytes out = BYTES_INIT;
    size_t done = 0;

    for (const struct guest_secret *s = guest_secrets_find(xml, a); s != NULL; s = s->next) {
        bytes_append(&out, xml + done, s->begin - done);
        /* The kind of quotes could tell that the secret contains the other kind. */
        bytes_append_text(&out, s->is_attribute ? "'" SECRET_MASK "'" : SECRET_MASK);
        done = s->end;
    }
    return finish_text(&out, xml + done, a);
}

static unsigned count_namesakes(const struct guest_secret *s, const struct guest_secret *until,
                                const char *name)
{
    unsigned count = 0;

    for (; s != until; s = s->next)
        count += strcmp(s->name, name) == 0;
    return count;
}

/* Find the former secret that `mask`, one of `all`, stands for. Secrets of the same name are told
 * apart by their order, which means nothing once one has been added or removed. */
static const struct guest_secret *find_former(const struct guest_secret *mask,
                                              const struct guest_secret *all,
                                              const struct guest_secret *former)
{
    unsigned position = count_namesakes(all, mask, mask->name);
    bool has_order =
        count_namesakes(all, NULL, mask->name) == count_namesakes(former, NULL, mask->name);
    const struct guest_secret *found = NULL;

    for (const struct guest_secret *s = former; s != NULL; s = s->next) {
        if (strcmp(s->name, mask->name) != 0)
            continue;
        if (has_order && position-- == 0)
            return s;
        if (!has_order && found != NULL)
            return NULL;
        found = s;
    }
    return found;
}

const char *guest_secrets_restore(const char *xml, const char *former, struct arena *a,
                                  const char **ret_fault)
{
    const struct guest_secret *all = guest_secrets_find(xml, a);
    const struct guest_secret *known = guest_secrets_find(former, a);
    struct bytes out = BYTES_INIT;
    unsigned count = 0;
    size_t done = 0;

    for (const struct guest_secret *s = all; s != NULL; s = s->next) {
        if (strcmp(s->value, SECRET_MASK) != 0)
            continue;
        const struct guest_secret *old =
            ++count <= SECRETS_RESTORED_MAX ? find_former(s, all, known) : NULL;

        if (old == NULL) {
            *ret_fault = arena_printf(a,
                                      "the %s is masked, but the cluster does not know which "
                                      "secret that stands for: give the value itself",
                                      s->name);
            bytes_release(&out);
            return NULL;
        }
        bytes_append(&out, xml + done, s->begin - done);
        bytes_append(&out, former + old->begin, old->end - old->begin);
        done = s->end;
    }
    return finish_text(&out, xml + done, a);
}
