/* Runs a service's own test of its configuration, in a deep standby check: its ConfigTestCommand,
 * or else that of standby_config_servers.h. The test runs as the service's user, with its
 * environment and working directory. All mounts are read-only for it, but for throwaway overlays.
 *
 * A test may fail for what only a start provides. So its outcome is printed apart from the
 * check's answer, and a failure counts if the test passes on the owner. A complaint is excused only
 * if it is about a floating IP, or about a path that need not be there before a start. Blocks. */
#ifndef HOLDFAST_RESOURCES_STANDBY_CONFIG_TEST_H
#define HOLDFAST_RESOURCES_STANDBY_CONFIG_TEST_H

#include "resources/driver/standby_service.h"

/* How that line begins. An enum config_test_outcome follows, a space, and the clause for a failure.
 * A daemon of 0.5.0 skips a line that begins with "seen=". */
#define CONFIG_TEST_LINE "seen=test "
#define CONFIG_TEST_FAULT "the configuration test " /* How the text of a failure begins. */

enum config_test_outcome {
    CONFIG_TEST_NONE, /* No test is known. */
    CONFIG_TEST_PASSED,
    CONFIG_TEST_FAILED,
    CONFIG_TEST_EXCUSED,
    CONFIG_TEST_WRITES,
    CONFIG_TEST_NOT_ISOLATED,
    CONFIG_TEST_UNTRUSTED,
    CONFIG_TEST_NOT_STARTED,
    CONFIG_TEST_TIMED_OUT,
    CONFIG_TEST_SILENT, /* A server's test has failed, but has named no fault. */
    CONFIG_TEST_OUTCOME_COUNT
};
/* Get a static clause that says why a test has given no verdict; NULL for the first three. */
const char *config_test_describe_gap(enum config_test_outcome outcome);

/* How the service starts. All pointers are borrowed; all but `service` may be NULL. */
struct config_test {
    const struct standby_service *service;
    const char *const *unit_command; /* The program and arguments, with a unit's variables. */
    const char *shell_text;          /* The command line or script that starts the service. */
    const char *preparation;         /* The text of the commands that a start runs first. */
    /* The server is the start's first command, so its failed test counts without the owner's. */
    bool starts_unprepared;
    bool sees_other_files; /* The service has mounts that the test lacks. */
};

/* Run the test if the check is thorough or observes. Returns NULL, or a result of the check in the
 * arena, perhaps with a prefix of standby_question.h. The test's output is in it as a quote
 * (resources/schema/quote.h). */
const char *standby_test_configuration(const struct config_test *t, struct arena *a);

#endif
