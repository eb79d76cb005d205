#include "base/format/iso_time.h"

#include <ctype.h>
#include <time.h>

static bool consume_digits(const char **text, unsigned digits, int *ret)
{
    int n = 0;

    for (unsigned i = 0; i < digits; i++) {
        if (!isdigit((unsigned char)(*text)[i]))
            return false;
        n = 10 * n + ((*text)[i] - '0');
    }
    *text += digits;
    *ret = n;
    return true;
}

static bool consume_char(const char **text, char c)
{
    if (**text != c)
        return false;
    ++*text;
    return true;
}

/* Parse a date such as "2026-11-22T"; a space may replace the T. If the text has no date, set
 * tm_year to INT32_MIN. */
static bool consume_date(const char **text, struct tm *tm)
{
    const char *p = *text;
    int year, month;

    tm->tm_year = INT32_MIN;
    if (!consume_digits(&p, 4, &year) || !consume_char(&p, '-'))
        return true;
    if (!consume_digits(&p, 2, &month) || !consume_char(&p, '-') ||
        !consume_digits(&p, 2, &tm->tm_mday) || (!consume_char(&p, 'T') && !consume_char(&p, ' ')))
        return false;
    tm->tm_year = year - 1900;
    tm->tm_mon = month - 1;
    *text = p;
    return true;
}

/* Parse a time of day: "15:04", "15:04:05" or "15:04:05.123". */
static bool consume_time_of_day(const char **text, struct tm *tm, unsigned *ret_ms)
{
    unsigned weight = 100;

    *ret_ms = 0;
    if (!consume_digits(text, 2, &tm->tm_hour) || !consume_char(text, ':') ||
        !consume_digits(text, 2, &tm->tm_min))
        return false;
    if (!consume_char(text, ':'))
        return true;
    if (!consume_digits(text, 2, &tm->tm_sec))
        return false;
    if (!consume_char(text, '.'))
        return true;
    if (!isdigit((unsigned char)**text))
        return false;
    for (; isdigit((unsigned char)**text); ++*text, weight /= 10)
        *ret_ms += weight * (unsigned)(**text - '0');
    return true;
}

/* Parse "Z", "+01", "+0100" or "+01:00" into seconds east of UTC. */
static bool parse_zone(const char *text, int *ret_s)
{
    int sign = *text == '-' ? -1 : 1, hours = 0, minutes = 0;

    if (!consume_char(&text, 'Z')) {
        if ((!consume_char(&text, '+') && !consume_char(&text, '-')) ||
            !consume_digits(&text, 2, &hours))
            return false;
        if ((consume_char(&text, ':') || *text != '\0') && !consume_digits(&text, 2, &minutes))
            return false;
    }
    *ret_s = sign * (hours * 3600 + minutes * 60);
    return *text == '\0' && hours <= 14 && minutes <= 59;
}

static bool parse_time(const char *text, uint64_t now_ms, bool needs_all, uint64_t *ret_ms)
{
    time_t now = (time_t)(now_ms / 1000), t;
    struct tm tm = {0}, today, asked;
    unsigned ms;
    int offset_s = 0;

    if (!consume_date(&text, &tm) || !consume_time_of_day(&text, &tm, &ms))
        return false;
    bool has_zone = *text != '\0';
    if ((has_zone && !parse_zone(text, &offset_s)) ||
        (needs_all && (!has_zone || tm.tm_year == INT32_MIN)))
        return false;
    now += offset_s;
    if ((has_zone ? gmtime_r(&now, &today) : localtime_r(&now, &today)) == NULL)
        return false;
    if (tm.tm_year == INT32_MIN) {
        tm.tm_year = today.tm_year;
        tm.tm_mon = today.tm_mon;
        tm.tm_mday = today.tm_mday;
    }
    tm.tm_isdst = has_zone ? 0 : -1;
    asked = tm;
    t = has_zone ? timegm(&tm) - offset_s : mktime(&tm);
    /* mktime() turns 30 February into a day in March: refuse such a date. Accept an hour that is
     * skipped when summer time begins. */
    if (t < 0 || tm.tm_mon != asked.tm_mon || tm.tm_mday != asked.tm_mday || asked.tm_hour > 23 ||
        asked.tm_min > 59 || asked.tm_sec > 59)
        return false;
    *ret_ms = (uint64_t)t * 1000 + ms;
    return true;
}

bool iso_time_parse(const char *text, uint64_t now_ms, uint64_t *ret_ms)
{
    return parse_time(text, now_ms, false, ret_ms);
}

bool iso_time_parse_full(const char *text, uint64_t *ret_ms)
{
    return parse_time(text, 0, true, ret_ms);
}
