#include "resources/inspect/discovery/ties.h"

#include "base/text.h"
#include "resources/inspect/discovery/helper.h"
#include "resources/inspect/discovery/unit.h"
#include "resources/inspect/places.h"

enum { PORT_SMTP = 25, PORT_DNS = 53 };

/* Each function that looks for a tie returns a clause that describes it, or nullptr. */

/* ------------------------------------------------------------------- systemd */

/* Return whether the properties `keys` of `a` list `b`, or a unit that `b` is part of. Unrelated
 * services depend on the same mounts and targets, so a target counts only for its parts. */
static bool lists_unit(const struct subject *a, const char *keys, const struct subject *b)
{
    struct text_set listed = unit_words(a->shown, keys, a->a);
    struct text_set names = unit_words(b->shown, "Names PartOf", a->a);
    const char *kinds = strcmp(keys, "PartOf") == 0 ? "service target" : "service";

    for (unsigned i = 0; i < names.count; i++)
        if (text_set_has(&listed, names.items[i]) &&
            name_is_in_list(path_suffix(names.items[i]), kinds))
            return true;
    return false;
}

static const char *find_tie_of_systemd(const struct subject *a, const struct subject *b)
{
    size_t template_len = strcspn(a->name, "@");

    if (lists_unit(a, "Requires BindsTo Wants", b))
        return arena_printf(a->a, "systemd starts %s for %s", b->name, a->name);
    if (lists_unit(a, "PartOf", b))
        return arena_printf(a->a, "systemd stops %s along with %s", a->name, b->name);
    if (a->name[template_len] == '@' && strncmp(a->name, b->name, template_len + 1) == 0)
        return arena_printf(a->a, "%s and %s are instances of one template", a->name, b->name);
    return nullptr;
}

/* ------------------------------------------------------------------- sockets */

/* A number alone may be the port of another machine. A port that only this node can reach has a
 * client here, so a weaker sign suffices for it. */
static bool line_names_port(const char *line, const struct noted_port *p)
{
    return strstr(line, "localhost") != nullptr || strstr(line, "127.0.0.1") != nullptr ||
           strstr(line, "::1") != nullptr ||
           (noted_port_is_loopback(p) && strcasestr(line, "port") != nullptr);
}

static bool text_names_port(const char *text, const struct noted_port *p, struct arena *a)
{
    const char *number = arena_printf(a, "%u", p->port);

    for (const char *at = text; (at = text_find_word(at, number)) != nullptr;
         at += strlen(number)) {
        const char *line = at;

        while (line > text && line[-1] != '\n')
            line--;
        if (line_names_port(arena_strndup(a, line, strcspn(line, "\n")), p))
            return true;
    }
    return false;
}

/* Each node has a resolver of its own, and a relay for its own mail. */
static bool serves_machine(const struct noted_port *p)
{
    return p->port == PORT_DNS || (p->port == PORT_SMTP && noted_port_is_loopback(p));
}

static const char *find_use_of_port(const struct subject *client, const struct subject *server)
{
    struct arena *a = client->a;

    for (const struct noted_port *p = server->ports; p < server->ports + server->port_count; p++) {
        if (serves_machine(p))
            continue;
        if (!p->is_udp && text_set_has(&client->connects_to, arena_printf(a, "%u", p->port)))
            return arena_printf(a, "%s connects to port %u of %s", client->name, p->port,
                                server->name);
        for (const struct source_text *t = client->mentions.texts; t != nullptr; t = t->next)
            if (text_names_port(t->text, p, a))
                return arena_printf(a, "the configuration of %s names port %u of %s", client->name,
                                    p->port, server->name);
    }
    return nullptr;
}

/* Some clients are given only the directory of the socket. */
static bool names_socket(const struct subject *client, const struct found_path *socket)
{
    for (const struct mention *m = client->mentions.first; m != nullptr; m = m->next) {
        const struct found_path *f =
            m->word[0] == '/' ? path_lookup(client->lookup, m->word) : nullptr;

        if (f != nullptr &&
            (f == socket || (f == socket->parent && !place_is_standard_directory(f->path))))
            return true;
    }
    return subject_data_contains(client, socket->path);
}

static const char *find_use_of_socket(const struct subject *client, const struct subject *server)
{
    for (unsigned i = 0; i < server->listens_at.count; i++) {
        const char *socket = server->listens_at.items[i];

        if (text_set_has(&client->connects_to, socket))
            return arena_printf(client->a, "%s connects to the socket %s of %s", client->name,
                                socket, server->name);
        if (socket[0] == '/' && path_lookup(client->lookup, socket)->kind == PATH_SPECIAL &&
            names_socket(client, path_lookup(client->lookup, socket)))
            return arena_printf(client->a, "%s is set up to use the socket %s of %s", client->name,
                                socket, server->name);
    }
    return find_use_of_port(client, server);
}

/* ------------------------------------------------------------------- joining */

static const char *find_shared_data(const struct subject *a, const struct subject *b)
{
    for (const struct data_directory *d = a->data; d < a->data + a->data_count; d++)
        if (subject_data_contains(b, d->path))
            return arena_printf(a->a, "%s and %s both use %s", a->name, b->name, d->path);
    return nullptr;
}

static const char *find_tie(const struct subject *member, const struct subject *other)
{
    static const char *(*const finders[])(const struct subject *, const struct subject *) = {
        find_shared_data, find_use_of_socket, find_tie_of_systemd};
    const char *tie = nullptr;

    for (size_t i = 0; tie == nullptr && i < sizeof finders / sizeof finders[0]; i++) {
        tie = finders[i](member, other);
        if (tie == nullptr)
            tie = finders[i](other, member);
    }
    return tie;
}

static void join_if_tied(struct subject *s, const struct subject *member, unsigned position)
{
    struct subject *unit = s->units[position];
    const char *tie = find_tie(member, unit);

    if (tie == nullptr)
        return;
    if (unit->is_left_out) {
        subject_note(s, "%s is left out, although %s.", unit->name, tie);
    } else if (s->unit_count == DISCOVERY_UNITS_MAX) {
        subject_refuse(s, "more than %d units belong together. Leave some out with --without",
                       DISCOVERY_UNITS_MAX);
    } else {
        unit->tie = tie;
        s->units[position] = s->units[s->unit_count];
        s->units[s->unit_count++] = unit;
    }
}

/* --------------------------------------------------------------------- order */

static bool needs_indirectly(const struct subject *a, const struct subject *b,
                             const struct subject *s)
{
    for (unsigned i = 0; i < s->unit_count; i++)
        if (text_set_has(&a->needs, s->units[i]->name) && needs_indirectly(s->units[i], b, s))
            return true;
    return a == b;
}

static const char *find_order_of_systemd(const struct subject *a, const struct subject *b)
{
    return lists_unit(a, "After Requires Wants BindsTo PartOf", b) ? "systemd says so" : nullptr;
}

/* A unit must not wait for one whose start pulls it in, or waits for it. */
static void add_needs(struct subject *s,
                      const char *(*find_use)(const struct subject *, const struct subject *))
{
    for (unsigned i = 0; i < s->unit_count * s->unit_count; i++) {
        struct subject *a = s->units[i / s->unit_count], *b = s->units[i % s->unit_count];
        struct text_set earlier = unit_words(b->shown, "After Requires BindsTo", s->a);

        if (!text_set_has(&earlier, helper_field(a->shown, "Id", s->a)) &&
            !needs_indirectly(b, a, s) && find_use(a, b) != nullptr)
            text_set_add(&a->needs, b->name);
    }
}

void ties_join_units(struct subject *s)
{
    for (unsigned i = 0; i < s->unit_count; i++)
        for (unsigned other = s->unit_count; other < s->examined_count; other++)
            if (!s->units[i]->is_managed && !s->units[i]->is_infrastructure)
                join_if_tied(s, s->units[i], other);
    add_needs(s, find_order_of_systemd);
    add_needs(s, find_use_of_socket);
}
