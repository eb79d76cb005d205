/* Keeps the notices of a running resource, and joins them into the one text that is reported. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/format/probe_parse.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "resources/monitor/unit_private.h"

static void set_notice(struct unit_notice *n, bool warns, const char *text)
{
    free(n->text);
    *n = text[0] != '\0' ? (struct unit_notice){xstrdup(text), warns} : (struct unit_notice){0};
}

static void append_notice_texts(const struct unit *u, bool warnings, char *text, size_t size)
{
    for (const struct unit_notice *n = u->topics; n < u->topics + HANDLER_TOPICS; n++) {
        size_t len = strlen(text);

        if (n->text != NULL && n->warns == warnings)
            snprintf(text + len, size - len, "%s%s", len > 0 ? "; " : "", n->text);
    }
}

/* Join the notices into one text. Warnings come first, because a long text is truncated. */
static void join_notice_texts(struct unit *u)
{
    char text[MONITOR_NOTICE_BYTES_MAX + 1] = "";

    if (u->probe.is_awaited)
        snprintf(text, sizeof text, PROBE_AWAITED_NOTICE);
    size_t plain_len = strlen(text);
    append_notice_texts(u, true, text, sizeof text);
    bool warns = text[plain_len] != '\0';
    append_notice_texts(u, false, text, sizeof text);
    for (size_t len = strlen(text); !utf8_is_valid(text, len);)
        text[--len] = '\0';
    set_notice(&u->notice, warns, text);
}

void unit_on_notice(unsigned topic, bool warns, const char *text, void *data)
{
    struct unit *u = data;

    assert(topic < HANDLER_TOPICS);
    struct unit_notice *n = &u->topics[topic];
    if (n->text == NULL ? text[0] == '\0' : n->warns == warns && strcmp(n->text, text) == 0)
        return;
    if (text[0] != '\0')
        log_info("resource", "%s: %s: %s", u->name, warns ? "warning" : "notice", text);
    else
        log_info("resource", "%s: notice cleared: %s", u->name, n->text);
    set_notice(n, warns, text);
    join_notice_texts(u);
    u->env->changed(u, u->env->data);
}

void unit_drop_notice(struct unit *u, unsigned topic)
{
    if (u->topics[topic].text == NULL)
        return;
    set_notice(&u->topics[topic], false, "");
    join_notice_texts(u);
}

void unit_set_awaiting_health_check(struct unit *u, bool awaits)
{
    u->probe.is_awaited = awaits;
    join_notice_texts(u);
}

void unit_drop_notices(struct unit *u)
{
    u->probe.is_awaited = false;
    for (unsigned i = 0; i < HANDLER_TOPICS; i++)
        set_notice(&u->topics[i], false, "");
    set_notice(&u->notice, false, "");
}
