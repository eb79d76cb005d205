#include "base/format/scan.h"

#include <string.h>

bool scan_text(const char **at, const char *text)
{
    size_t len = strlen(text);

    if (strncmp(*at, text, len) != 0)
        return false;
    *at += len;
    return true;
}

bool scan_word(const char **at, char *ret, size_t size)
{
    size_t len = strcspn(*at, " \n");

    if (len == 0 || len >= size)
        return false;
    memcpy(ret, *at, len);
    ret[len] = '\0';
    *at += len;
    return true;
}

static bool scan_number(const char **at, const char *digits, uint64_t max, uint64_t *ret)
{
    size_t base = strlen(digits), len = strspn(*at, digits);
    uint64_t number = 0;

    if (len == 0)
        return false;
    for (size_t i = 0; i < len; i++) {
        uint64_t digit = (uint64_t)(strchr(digits, (*at)[i]) - digits);

        if (number > (max - digit) / base)
            return false;
        number = number * base + digit;
    }
    *ret = number;
    *at += len;
    return true;
}

bool scan_u32(const char **at, uint32_t *ret)
{
    uint64_t number;

    if (!scan_number(at, "0123456789", UINT32_MAX, &number))
        return false;
    *ret = (uint32_t)number;
    return true;
}

bool scan_u64(const char **at, uint64_t *ret)
{
    return scan_number(at, "0123456789", UINT64_MAX, ret);
}

bool scan_hex(const char **at, uint64_t *ret)
{
    return scan_number(at, "0123456789abcdef", UINT64_MAX, ret);
}
