#include "resources/types/postgresql/served/profile.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/text.h"

#define CUT "..." /* The last word of a text that lacks traits. */

enum { TRAIT_DIGEST_MASK = 0xffffff };

static enum served_part part_of(enum trait_kind kind)
{
    return kind == TRAIT_TLS ? SERVED_TLS : kind == TRAIT_SETTING ? SERVED_SETTINGS : SERVED_ACCESS;
}

static uint32_t digest_text(const char *text)
{
    return (uint32_t)digest_bytes(text, strlen(text));
}

static void append_trait(struct profile *p, enum trait_kind kind, const char *key, uint32_t digest)
{
    struct trait *t = arena_alloc(p->arena, sizeof *t);

    *t = (struct trait){.kind = kind, .key = arena_strdup(p->arena, key), .digest = digest};
    *(p->last != NULL ? &p->last->next : &p->first) = t;
    p->last = t;
}

void profile_add(struct profile *p, enum trait_kind kind, const char *key, const char *value)
{
    /* Equal rules and mappings may have different line numbers. */
    const char *text = arena_printf(p->arena, "%s %c %s %s", p->salt, kind,
                                    part_of(kind) == SERVED_ACCESS ? "" : key, value);

    append_trait(p, kind, key, digest_text(text) & TRAIT_DIGEST_MASK);
    p->sums[part_of(kind)] +=
        digest_text(arena_printf(p->arena, "%s %u", text, kind == TRAIT_RULE ? p->run : 0));
}

void profile_add_rule(struct profile *p, const char *line, const char *rule, const char *method)
{
    p->run += p->method != NULL && strcmp(p->method, method) != 0;
    p->method = arena_strdup(p->arena, method);
    profile_add(p, TRAIT_RULE, line, arena_printf(p->arena, "%s %s", rule, method));
}

uint64_t profile_digest(const struct profile *p, enum served_part part)
{
    return (uint64_t)p->sums[part] + SERVED_BROKEN + 1;
}

/* ---------------------------------------------------------------- the text */

const char *profile_format(const struct profile *p)
{
    const char *text = "";

    for (enum served_part part = 0; part < SERVED_PARTS; part++)
        for (const struct trait *t = p->first; t != NULL; t = t->next) {
            if (part_of(t->kind) != part)
                continue;
            const char *longer =
                arena_printf(p->arena, "%s%s%c%s=%" PRIx32, text, text[0] != '\0' ? " " : "",
                             t->kind, t->key, t->digest);

            if (strlen(longer) + strlen(" " CUT) > PROFILE_TEXT_BYTES_MAX)
                return arena_printf(p->arena, "%s " CUT, text);
            text = longer;
        }
    return text;
}

/* Returns whether `text` has all traits of its profile. */
static bool parse_traits(struct profile *p, const char *text)
{
    char *rest = arena_strdup(p->arena, text);

    for (char *word = NULL; (word = strsep(&rest, " ")) != NULL;) {
        const char *key = strsep(&word, "=");

        if (word == NULL || key[0] == '\0' || strchr("tsrm", key[0]) == NULL)
            return false;
        append_trait(p, (enum trait_kind)key[0], key + 1, (uint32_t)strtoul(word, NULL, 16));
    }
    return true;
}

/* ------------------------------------------------------------- differences */

/* Find the first trait in a part of `one` that `other` lacks. */
static const struct trait *find_unmatched(const struct profile *one, const struct profile *other,
                                          enum served_part part)
{
    for (const struct trait *t = one->first; t != NULL; t = t->next) {
        const struct trait *match = other->first;

        while (match != NULL && (match->kind != t->kind || match->digest != t->digest))
            match = match->next;
        if (match == NULL && part_of(t->kind) == part)
            return t;
    }
    return NULL;
}

static const char *describe_tls(const char *key)
{
    static const char *const texts[][2] = {
        {TLS_OFFERED, "only one of the two offers TLS. Put ssl=on into Settings"},
        {TLS_VERSION, "they agree on different versions of TLS with a client. Give both the same "
                      "ssl_max_protocol_version and configuration of OpenSSL"},
        {TLS_ISSUER, "their certificates come from different CAs, so a client that verifies one "
                     "may refuse the other. Have one CA issue each ssl_cert_file"},
        {TLS_FLOATING_IP, "only one of their certificates names the floating IP. Add that IP to "
                          "the subject alternative names in each ssl_cert_file"},
        {TLS_CLIENT_CAS, "they accept client certificates from different CAs. Give both nodes the "
                         "same ssl_ca_file"},
        {TLS_REVOKED, "they treat different client certificates as revoked. Give both nodes the "
                      "same lists in ssl_crl_file and ssl_crl_dir"},
    };

    for (size_t i = 0; i < COUNT(texts); i++)
        if (strcmp(key, texts[i][0]) == 0)
            return texts[i][1];
    return "their TLS differs. Compare their ssl settings and files";
}

/* `owner`: the node whose server has the trait; NULL: this one. */
static const char *describe_trait(const struct trait *t, const char *owner, struct arena *a)
{
    bool is_rule = t->kind == TRAIT_RULE;

    if (t->kind == TRAIT_TLS)
        return describe_tls(t->key);
    if (t->kind == TRAIT_SETTING)
        return arena_printf(a, "%s has another value. Put that setting into Settings", t->key);
    return arena_printf(
        a, "%s lacks the %s that `SELECT * FROM %s WHERE line_number = %s` shows %s%s. %s",
        owner != NULL ? "this copy" : "the primary",
        is_rule ? "rule of pg_hba.conf" : "mapping of pg_ident.conf",
        is_rule ? "pg_hba_file_rules" : "pg_ident_file_mappings", t->key,
        owner != NULL ? "on " : "here", owner != NULL ? owner : "",
        is_rule ? "Move that rule into Access, or make the nodes' files equal"
                : "Make the nodes' files equal");
}

const char *profile_describe_difference(const struct profile *own, enum served_part part,
                                        const char *published, const char *node)
{
    struct profile primary = {.arena = own->arena};
    bool is_whole = parse_traits(&primary, published);
    const struct trait *missing = find_unmatched(&primary, own, part);
    const struct trait *extra = is_whole ? find_unmatched(own, &primary, part) : NULL;

    if (missing != NULL || extra != NULL)
        return describe_trait(missing != NULL ? missing : extra, missing != NULL ? node : NULL,
                              own->arena);
    if (part == SERVED_TLS)
        return describe_tls("");
    if (part == SERVED_SETTINGS)
        return "their settings differ. Compare pg_settings, and put those that differ into "
               "Settings";
    return "their rules of pg_hba.conf or the order of those differ. Compare pg_hba_file_rules and "
           "pg_ident_file_mappings, and move the rules into Access";
}
