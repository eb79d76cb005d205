#include "resources/inspect/mentions.h"

#include <ctype.h>
#include <limits.h>

#include "base/array.h"
#include "base/text.h"

#define SEPARATORS " \t\r\n\"'`;,:=()<>&|[]{}"

enum { MENTIONS_MAX = 2000 };

static void blank_comments(char *text)
{
    for (char *line = text; *line != '\0'; line += strcspn(line, "\n")) {
        bool is_shebang = line == text && text_starts_with(line, "#!");

        line += strspn(line, " \t\r\n");
        size_t len = strcspn(line, "\n");
        char *comment = *line == '#' || *line == ';' || text_starts_with(line, "//")
                            ? line
                            : memmem(line, len, " # ", strlen(" # "));

        if (comment != NULL)
            memset(comment, ' ', is_shebang ? strlen("#!") : (size_t)(line + len - comment));
    }
}

static bool creates_directories(const char *text)
{
    return strcasestr(text, "mkdir") != NULL || strstr(text, "makedirs") != NULL ||
           (strstr(text, "install ") != NULL && strstr(text, " -d") != NULL);
}

static void add_mention(struct mentions *m, struct mention mention)
{
    if (m->count++ >= MENTIONS_MAX)
        return;
    mention.source = m->texts;
    mention.next = m->first;
    m->first = memcpy(arena_alloc(m->a, sizeof mention), &mention, sizeof mention);
}

/* systemd keeps the directories of a DynamicUser below private/. */
static bool add_managed_directories(struct mentions *m, const char *line)
{
    static const struct {
        const char *setting, *parent;
    } kinds[] = {{"RuntimeDirectory=", "/run"},
                 {"StateDirectory=", "/var/lib"},
                 {"CacheDirectory=", "/var/cache"},
                 {"LogsDirectory=", "/var/log"}};

    for (unsigned i = 0; i < COUNT(kinds); i++) {
        if (!text_starts_with(line, kinds[i].setting))
            continue;
        line += strlen(kinds[i].setting);
        for (size_t len; (len = strcspn(line += strspn(line, " \t\""), " \t\"")) > 0; line += len) {
            int name_len = (int)strcspn(line, " \t\":%");
            struct mention managed = {.is_managed = true, .is_pattern = line[name_len] == '%'};

            managed.word = arena_printf(m->a, "%s/%.*s", kinds[i].parent, name_len, line);
            add_mention(m, managed);
            managed.word = arena_printf(m->a, "%s/private/%.*s", kinds[i].parent, name_len, line);
            add_mention(m, managed);
        }
        return true;
    }
    return false;
}

static void add_word(struct mentions *m, const char *word, size_t len, bool takes_names,
                     bool is_created)
{
    size_t prefix = strspn(word, "-+@!");
    struct mention mention = {.is_optional = word[0] == '-', .is_created = is_created};

    if (prefix < len && word[prefix] == '/') {
        word += prefix;
        len -= prefix;
    }
    bool is_url = word[0] == '/' && word[1] == '/' && word[2] != '/';
    if (len >= PATH_MAX || is_url || (word[0] != '/' && (!takes_names || prefix > 0)))
        return;
    char *path = arena_strndup(m->a, word, len), *wildcard = strpbrk(path, "*?$%\\");

    if (wildcard != NULL && *wildcard == '$' && wildcard > path && wildcard[-1] != '/') {
        *wildcard = '\0'; /* A variable at the end of a name is often empty. */
        wildcard = NULL;
    }
    if (wildcard != NULL) {
        *wildcard = '\0';
        if (strrchr(path, '/') == NULL)
            return;
        *strrchr(path, '/') = '\0';
    }
    mention.word = path;
    mention.is_pattern = wildcard != NULL;
    if (path[0] != '\0')
        add_mention(m, mention);
}

void mentions_add(struct mentions *m, enum text_kind kind, const char *path, char *text,
                  bool is_roots)
{
    struct source_text *source = arena_alloc(m->a, sizeof *source);
    bool has_shebang = text_starts_with(text, "#!");

    blank_comments(text);
    *source = (struct source_text){kind, path, text, is_roots, m->texts};
    m->texts = source;
    bool script_creates = kind == TEXT_PROGRAM && creates_directories(text);

    for (char *rest = arena_strdup(m->a, text), *first = rest; rest != NULL;) {
        const char *line = strsep(&rest, "\n");
        bool is_created = script_creates || (kind == TEXT_COMMAND && creates_directories(line));
        bool takes_names =
            (has_shebang && line == first) ||
            (kind == TEXT_COMMAND && (path[0] == '\0' || text_starts_with(line, "Exec")));

        m->creates_directories |= is_created;
        if (kind == TEXT_COMMAND && add_managed_directories(m, line))
            continue;
        for (size_t gap, len;
             (len = strcspn(line + (gap = strspn(line, SEPARATORS)), SEPARATORS)) > 0;
             line += gap + len)
            if (gap == 0 || strchr("})", line[gap - 1]) == NULL) /* Not as in ${HOME}/bin. */
                add_word(m, line + gap, len, takes_names, is_created);
    }
}

static bool continues_word(char c)
{
    return isalnum((unsigned char)c) || c == '.' || c == '-' || c == '_';
}

const struct source_text *mentions_find_word(const struct mentions *m, const char *word)
{
    for (const struct source_text *s = m->texts; s != NULL; s = s->next)
        for (const char *at = s->text; s->kind != TEXT_PROGRAM && (at = strstr(at, word)) != NULL;
             at++)
            if ((at == s->text || !continues_word(at[-1])) && !continues_word(at[strlen(word)]))
                return s;
    return NULL;
}
