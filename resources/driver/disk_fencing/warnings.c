#include "resources/driver/disk_fencing/warnings.h"

#include <glob.h>
#include <stdlib.h>

#include "base/memory.h"
#include "resources/driver/driver.h"

static char *awaited[DRIVER_TOPICS]; /* Per warning: a glob; a matching file ends the warning. */

void warnings_log_and_report(enum warning_topic topic, const char *until, const char *text)
{
    free(awaited[topic]);
    awaited[topic] = xstrdup(until);
    driver_log("%s", text);
    driver_report_notice(topic, NOTICE_WARNING, "%s", text);
}

void warnings_drop_resolved(void)
{
    for (unsigned topic = 0; topic < DRIVER_TOPICS; topic++) {
        glob_t found = {0};

        if (awaited[topic] != NULL && glob(awaited[topic], 0, NULL, &found) == 0) {
            driver_drop_notice(topic);
            free(awaited[topic]);
            awaited[topic] = NULL;
        }
        globfree(&found);
    }
}
