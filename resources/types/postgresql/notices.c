#include "resources/types/postgresql/notices.h"

#include <stdio.h>

#include "resources/driver/driver.h"

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct notice {
    bool warns;
    char text[DRIVER_TEXT_BYTES];
} notices[TOPIC_COUNT];

/* Each of the monitor's topics gets one warning, except the last, which gets all other texts. */
static void report_notices(void)
{
    char facts[DRIVER_TEXT_BYTES] = "";
    unsigned used = 0;

    for (const struct notice *n = notices; n < notices + TOPIC_COUNT; n++) {
        size_t len = strlen(facts);

        if (n->warns && used < DRIVER_TOPICS - 1)
            driver_report_notice(used++, NOTICE_WARNING, "%s", n->text);
        else if (!n->warns && n->text[0] != '\0' && len + strlen(n->text) + 2 < sizeof facts)
            stpcpy(stpcpy(facts + len, len > 0 ? "; " : ""), n->text);
    }
    while (used < DRIVER_TOPICS - 1)
        driver_drop_notice(used++);
    driver_report_notice(used, NOTICE_INFO, "%s", facts);
}

static void set_notice(enum topic topic, bool warns, const char *text)
{
    static bool has_reported; /* The first report replaces what a former driver has left. */

    if (has_reported && strcmp(notices[topic].text, text != NULL ? text : "") == 0)
        return;
    has_reported = true;
    notices[topic].warns = warns && text != NULL;
    snprintf(notices[topic].text, sizeof notices[topic].text, "%s", text != NULL ? text : "");
    report_notices();
}

void notice_warn(enum topic topic, const char *text)
{
    set_notice(topic, true, text);
}

void notice_inform(enum topic topic, const char *text)
{
    set_notice(topic, false, text);
}
