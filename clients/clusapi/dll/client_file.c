#include "clients/clusapi/dll/client_file.h"

#include <string.h>

#include "base/error.h"
#include "base/format/config_text.h"
#include "base/proplist_text.h"
#include "base/text.h"
#include "clients/clusapi/wide.h"
#include "clients/common/tree.h"

#include <windows.h>

#define TOKEN_PREFIX "hft_"
#define PRINT_AGAIN "Create a new client file on a node: holdfast token create NAME --client-file"

enum { FILE_BYTES_MAX = 65536, TOKEN_DIGITS = 40 };

/* Read up to FILE_BYTES_MAX + 1 bytes. */
static uint32_t file_load(const wchar_t *path, uint8_t *data, DWORD *ret_len)
{
    const DWORD sharing = FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE;
    HANDLE file = CreateFileW(path, GENERIC_READ, sharing, NULL, OPEN_EXISTING, 0, NULL);
    uint32_t code = ERROR_SUCCESS;

    if (file == INVALID_HANDLE_VALUE)
        return GetLastError() == ERROR_PATH_NOT_FOUND ? ERROR_FILE_NOT_FOUND : GetLastError();
    if (GetFileType(file) != FILE_TYPE_DISK) /* Reading a pipe or the console may hang. */
        code = ERROR_INVALID_DATA;
    else if (!ReadFile(file, data, FILE_BYTES_MAX + 1, ret_len, NULL))
        code = GetLastError();
    CloseHandle(file);
    return code;
}

/* Get the text as UTF-8, in `a`; NULL if the bytes are no text. */
static char *text_decode(uint8_t *data, size_t len, struct arena *a)
{
    if (len >= 2 && memcmp(data, "\xFE\xFF", 2) == 0) /* Notepad's "UTF-16 BE". */
        for (size_t i = 0; i + 1 < len; i += 2) {
            uint8_t high = data[i];

            data[i] = data[i + 1];
            data[i + 1] = high;
        }
    if (len >= 2 && memcmp(data, "\xFF\xFE", 2) == 0)
        return proplist_text_len(data, len, PROPLIST_UTF16) == len
                   ? proplist_text_to_utf8(data + 2, len - 2, PROPLIST_UTF16, a)
                   : NULL;
    size_t bom = len >= 3 && memcmp(data, "\xEF\xBB\xBF", 3) == 0 ? 3 : 0;
    return memchr(data, '\0', len) == NULL ? arena_strndup(a, (char *)data + bom, len - bom) : NULL;
}

static bool is_token(const char *text)
{
    const size_t prefix = strlen(TOKEN_PREFIX);

    return strlen(text) == prefix + TOKEN_DIGITS && strncmp(text, TOKEN_PREFIX, prefix) == 0 &&
           strspn(text + prefix, "0123456789abcdef") == TOKEN_DIGITS;
}

/* Parse one setting. Returns what is wrong with it, or NULL. Later releases may add settings. */
static const char *parse_setting(struct client_file *f, const char *word, const char *value,
                                 struct arena *a)
{
    struct address node;

    if (name_equal(word, "cluster")) {
        f->cluster = value;
    } else if (name_equal(word, "node")) {
        if (address_parse(value, WEB_PORT_DEFAULT, &node) != ERROR_SUCCESS || node.is_unix)
            return "a node must be HOST or HOST:PORT";
        if (f->nodes.count < ADDRESS_LIST_MAX)
            f->nodes.items[f->nodes.count++] = node;
    } else if (name_equal(word, "key")) {
        f->keys = tree_grow_array(a, f->keys, f->key_count, sizeof *f->keys);
        if (!key_id_parse(value, &f->keys[f->key_count]))
            return "a key must be sha256: and 64 hexadecimal digits";
        f->key_count++;
    } else if (name_equal(word, "authority")) {
        f->trusts_system = name_equal(value, "system");
        if (!f->trusts_system)
            return "`authority` must be \"system\"";
    } else if (name_equal(word, "token")) {
        if (!is_token(value))
            return "a token must be " TOKEN_PREFIX " and 40 hexadecimal digits";
        f->token = value;
    }
    return NULL;
}

static const char *parse_line(struct client_file *f, char *line, struct arena *a)
{
    line += strspn(line, " \t\r");
    if (line[0] == '\0' || line[0] == '#')
        return NULL;
    char *word = strsep(&line, "=");
    if (line == NULL)
        return "it must have the form WORD = VALUE";
    return parse_setting(f, config_text_value(word), config_text_value(line), a);
}

/* Parse the text of a client file into `f`. Returns an error message, or NULL on success. */
static const char *parse_text(struct client_file *f, char *text, struct arena *a)
{
    for (unsigned number = 1; text != NULL; number++) {
        const char *flaw = parse_line(f, strsep(&text, "\n"), a);

        if (flaw != NULL)
            return arena_printf(a, "line %u: %s", number, flaw);
    }
    if (f->nodes.count == 0)
        return "it has no node";
    if (f->key_count == 0 && !f->trusts_system)
        return "it has no key";
    return f->token == NULL ? "it has no token" : NULL;
}

uint32_t client_file_read(const char *path, struct arena *a, struct client_file *ret,
                          const char **ret_why)
{
    uint8_t *data = arena_alloc(a, FILE_BYTES_MAX + 1);
    DWORD len = 0;
    uint32_t code = file_load(wide_from_utf8(path, a), data, &len);

    *ret = (struct client_file){.path = arena_printf(a, "%s", path), .cluster = ""};
    if (code != ERROR_SUCCESS) {
        *ret_why = code == ERROR_FILE_NOT_FOUND
                       ? arena_printf(a, "the client file %s does not exist", path)
                       : arena_printf(a, "the client file %s cannot be read: error %u", path, code);
        return code;
    }
    char *text = len <= FILE_BYTES_MAX ? text_decode(data, len, a) : NULL;
    const char *flaw = text != NULL ? parse_text(ret, text, a)
                                    : "it is not UTF-8 or UTF-16 text of at most 64 KiB";
    if (flaw == NULL)
        return ERROR_SUCCESS;
    *ret_why = arena_printf(a, "the client file %s is damaged: %s. " PRINT_AGAIN, path, flaw);
    return ERROR_INVALID_DATA;
}
