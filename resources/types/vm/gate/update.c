#include "resources/types/vm/gate/update.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/format/xml.h"
#include "resources/driver/standby_question.h"
#include "resources/schema/given_vm.h"
#include "resources/types/vm/file.h"
#include "resources/types/vm/gate/hook.h"
#include "resources/types/vm/gate/list.h"
#include "resources/types/vm/guest.h"

struct update {
    struct arena arena;
    const struct value *input;
    struct listed_guest *former; /* The list before this update. */
    struct listed_guest *guests; /* An entry for each guest of the input, in its order. */
};

static const char *text_property(struct update *u, const struct value *guest, const char *name)
{
    return type_get_text(type_find("vm"), value_get_map(guest, "properties"), name, &u->arena);
}

/* libvirt accepts a UUID in either case, with dashes anywhere. Other texts stay as they are. */
static const char *normalize_uuid(const char *text, struct arena *a)
{
    char digits[GUEST_UUID_BYTES];
    size_t count = 0;

    for (const char *at = text; *at != '\0'; at++) {
        if (count > 32 || strchr("0123456789abcdefABCDEF-", *at) == NULL)
            return text;
        if (*at != '-')
            digits[count++] = (char)(*at | ('a' ^ 'A'));
    }
    return count != 32 ? text
                       : arena_printf(a, "%.8s-%.4s-%.4s-%.4s-%.12s", digits, digits + 8,
                                      digits + 12, digits + 16, digits + 20);
}

static const char *find_former_key(const struct update *u, const struct listed_guest *g)
{
    for (const struct listed_guest *former = u->former; former != NULL; former = former->next)
        if (former->id == g->id && former->domain == g->domain)
            return former->key;
    return NULL;
}

/* A guest from a file keeps the name that it had when the file could last be read. */
static void list_guests(struct update *u)
{
    struct listed_guest **end = &u->guests;

    VALUE_EACH (guest, value_get(u->input, "guests")) {
        const char *domain = text_property(u, guest, "Domain");
        struct listed_guest *g = arena_alloc(&u->arena, sizeof *g);

        *g = (struct listed_guest){.id = value_number(guest, "id"),
                                   .domain = digest_bytes(domain, strlen(domain)),
                                   .owner = value_text(guest, "owner"),
                                   .resource = value_text(guest, "resource")};
        g->key = domain[0] == '/' ? find_former_key(u, g) : normalize_uuid(domain, &u->arena);
        *end = g;
        end = &g->next;
    }
}

static void read_names_from_files(struct update *u)
{
    struct listed_guest *g = u->guests;

    VALUE_EACH (guest, value_get(u->input, "guests")) {
        const char *domain = text_property(u, guest, "Domain");
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        const char *xml = domain[0] == '/' ? file_read(domain, &a) : NULL;
        const char *name = xml != NULL ? xml_text(xml_find(xml_parse(xml, &a, NULL), "name")) : "";

        if (name[0] != '\0')
            g->key = arena_strdup(&u->arena, name);
        g = g->next;
    }
}

static bool write_list(struct update *u)
{
    const char *path = value_text(u->input, "list");

    if (gate_list_write(path, u->guests, &u->arena))
        return true;
    dprintf(STDOUT_FILENO, "cannot write %s: %s\n", path, strerror(errno));
    return false;
}

static const char *absolute_path(const char *path, struct arena *a)
{
    char resolved[PATH_MAX];

    return realpath(path, resolved) != NULL ? arena_strdup(a, resolved) : path;
}

static bool install_hooks(struct update *u, const char *program)
{
    struct arena *a = &u->arena;
    const struct hook_settings settings = {
        absolute_path(program, a), absolute_path(value_text(u->input, "list"), a),
        absolute_path(value_text(u->input, "socket"), a), value_text(u->input, "node")};
    const char *last_uri = "";
    bool is_done = true;

    VALUE_EACH (guest, value_get(u->input, "guests")) {
        const char *uri = guest_expand_uri(text_property(u, guest, "Uri"), settings.node, "", a);
        const char *why;

        if (strcmp(uri, last_uri) == 0 || given_check_local_uri(uri, a) != NULL)
            continue;
        last_uri = uri;
        enum hook_result result = gate_install_hook(uri, &settings, a, &why);

        if (result == HOOK_FAILED)
            dprintf(STDOUT_FILENO, "%s\n", why);
        is_done &= result != HOOK_NO_LIBVIRT;
    }
    return is_done;
}

/* The guests' files come last, since their storage may hang. */
int gate_update_main(const char *program)
{
    struct update u = {0};
    bool is_done = false;

    u.input = standby_read_check_input(&u.arena);
    u.former = gate_list_read(value_text(u.input, "list"), &u.arena);
    list_guests(&u);
    if (u.input != NULL && write_list(&u)) {
        is_done = install_hooks(&u, program);
        read_names_from_files(&u);
        is_done &= write_list(&u);
    }
    arena_release(&u.arena);
    return is_done ? 0 : 1;
}
