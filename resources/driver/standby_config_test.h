/* The servers that can test their own configuration, for deep standby checks. Blocks. */
#ifndef HOLDFAST_RESOURCES_STANDBY_CONFIG_TEST_H
#define HOLDFAST_RESOURCES_STANDBY_CONFIG_TEST_H

#include "resources/driver/standby_service.h"

struct testable_server {
    const char *name, *option;
    const char *error_tag; /* Marks an output line with a fatal error. */
};
const struct testable_server *find_testable_server(const char *program); /* NULL: it is none. */

/* Make all mounts read-only for this process, since a test may create log files, and redirect its
 * standard error to memory. */
bool enter_read_only_namespace(void);

enum config_verdict { CONFIG_UNTESTED, CONFIG_VALID, CONFIG_INVALID };
/* Test the configuration of `s->test_command` in a child, as the service's user. */
enum config_verdict standby_test_configuration(const struct standby_service *s, struct arena *a);

#endif
