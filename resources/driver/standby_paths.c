#include "resources/driver/standby_paths.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <string.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/text.h"
#include "resources/driver/standby_question.h"

#define SEPARATORS " \t\r\n\"';,=()<>&|"

enum { FILES_MAX = 64, PATHS_MAX = 512, FILE_BYTES_MAX = 256 << 10 };

struct walk {
    const struct value *question;
    const struct path_visitor *visitor;
    struct arena *a;
    struct config_file {
        const char *path;
        const char *base; /* The directory of the main file, where relative paths begin. */
    } files[FILES_MAX];
    unsigned file_count, path_count;
};

char *standby_read_text_file(const char *path, struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes content = BYTES_INIT;
    struct stat file;
    char *text = NULL;

    if (stat(path, &file) != 0 || !S_ISREG(file.st_mode) || file.st_size == 0 ||
        file.st_size > FILE_BYTES_MAX)
        return NULL;
    /* A new access time is a write to the disk, but only root and the file's owner can avoid it. */
    if ((file_load(path, O_NONBLOCK | O_NOATIME, FILE_BYTES_MAX, &content) ||
         (content.len == 0 && file_load(path, O_NONBLOCK, FILE_BYTES_MAX, &content))) &&
        content.len > 0 && memchr(content.data, '\0', content.len) == NULL)
        text = arena_strndup(a, (const char *)content.data, content.len);
    return text;
}

static bool has_any_suffix(const char *path, const char *suffixes)
{
    const char *dot = strrchr(path, '.');

    return dot != NULL && dot[1] != '\0' && name_is_in_list(dot + 1, suffixes);
}

static void queue_file(struct walk *w, const char *path, const char *base)
{
    struct stat file;

    for (unsigned i = 0; i < w->file_count; i++)
        if (strcmp(w->files[i].path, path) == 0)
            return;
    if (w->file_count == FILES_MAX || path_is_on_group_mount(w->question, path) ||
        stat(path, &file) != 0 || !S_ISREG(file.st_mode))
        return;
    if (base == NULL)
        base = arena_strndup(w->a, path, (size_t)(strrchr(path, '/') - path));
    w->files[w->file_count++] = (struct config_file){arena_strdup(w->a, path), base};
}

static void queue_matches(struct walk *w, const char *pattern, const char *base)
{
    glob_t found;

    if (path_is_on_group_mount(w->question, pattern) || glob(pattern, 0, NULL, &found) != 0)
        return;
    for (size_t i = 0; i < found.gl_pathc; i++)
        queue_file(w, found.gl_pathv[i], base);
    globfree(&found);
}

/* Queue the file that an argument names if it looks like a configuration, and not like data, a
 * program or a key. */
static void queue_argument(struct walk *w, const char *path)
{
    if (has_any_suffix(path, "cfg cnf conf config ini json properties toml xml yaml yml") ||
        (text_starts_with(path, "/etc/") && !has_any_suffix(path, "cer crt key pem")))
        queue_file(w, path, NULL);
    if (text_starts_with(path, "/etc/")) {
        queue_matches(w, arena_printf(w->a, "%s/*.cfg", path), NULL);
        queue_matches(w, arena_printf(w->a, "%s/*.conf", path), NULL);
    }
}

static void visit_word(struct walk *w, struct named_path p, const char *base)
{
    bool is_include = p.file != NULL && (fnmatch("*include*", p.keyword, FNM_CASEFOLD) == 0 ||
                                         strcmp(p.keyword, "crt-list") == 0);

    if (p.path[0] != '/' && base != NULL && (is_include || has_any_suffix(p.path, "cer crt pem")))
        p.path = arena_printf(w->a, "%s/%s", base, p.path);
    if (p.path[0] != '/' || strpbrk(p.path, "$%{`") != NULL || w->path_count++ >= PATHS_MAX)
        return;
    if (is_include) {
        queue_matches(w, p.path, base);
        return;
    }
    if (strpbrk(p.path, "*?[") != NULL || path_is_on_group_mount(w->question, p.path))
        return;
    if (p.file == NULL)
        queue_argument(w, p.path);
    if (w->visitor->path != NULL)
        w->visitor->path(&p, w->visitor->data);
}

/* Visit the words of an argument or line, up to a comment. `p` says where the text is from. */
static void visit_text(struct walk *w, const char *text, struct named_path p, const char *base)
{
    if (w->visitor->text != NULL)
        w->visitor->text(text, w->visitor->data);
    for (p.keyword = "";; p.keyword = p.path) {
        size_t gap = strspn(text, SEPARATORS), len = strcspn(text + gap, SEPARATORS);

        if (len == 0 || text[gap] == '#')
            return;
        if (p.file == NULL && memchr(text, '>', gap) != NULL)
            p.keyword = ">";
        p.path = arena_strndup(w->a, text + gap, len);
        visit_word(w, p, base);
        text += gap + len;
    }
}

static void visit_file(struct walk *w, struct config_file file)
{
    char *rest = standby_read_text_file(file.path, w->a);

    for (unsigned number = 1; rest != NULL; number++) {
        const char *line = strsep(&rest, "\n");

        line += strspn(line, " \t");
        if (line[0] != '#' && line[0] != ';' && !text_starts_with(line, "//"))
            visit_text(w, line, (struct named_path){.file = file.path, .line = number}, file.base);
    }
}

void standby_visit_paths(const struct standby_service *s, const struct path_visitor *visitor,
                         struct arena *a)
{
    struct walk w = {.question = s->question, .visitor = visitor, .a = a};
    const char *directory = s->working_directory;

    if (directory != NULL && directory[0] != '/')
        directory = NULL;
    for (const char *const *text = s->arguments; text != NULL && *text != NULL; text++)
        visit_text(&w, *text, (struct named_path){0}, directory);
    if (w.file_count == 0 && s->name != NULL) {
        queue_file(&w, arena_printf(a, "/etc/%s/%s.conf", s->name, s->name), NULL);
        queue_file(&w, arena_printf(a, "/etc/%s.conf", s->name), NULL);
    }
    for (const char *const *text = s->environment; text != NULL && *text != NULL; text++)
        visit_text(&w, *text, (struct named_path){0}, NULL);
    for (unsigned i = 0; i < w.file_count; i++)
        visit_file(&w, w.files[i]);
}

struct search {
    const char *text;
    bool is_found;
};

static void search_text(const char *text, void *data)
{
    struct search *search = data;

    search->is_found |= strstr(text, search->text) != NULL;
}

bool standby_service_mentions(const struct standby_service *s, const char *text)
{
    struct search search = {text, false};
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    standby_visit_paths(s, &(struct path_visitor){.text = search_text, .data = &search}, &a);
    return search.is_found;
}
