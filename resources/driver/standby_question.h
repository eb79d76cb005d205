/* Standby checks find out whether a resource could start on this node. Their input is a driver
 * request (resources/driver/protocol.h) with more fields:
 *
 *   mounts        the directories at which other resources of the group mount file systems
 *   disks         the Device of each "Physical Disk" that it depends on, and that is to be reserved
 *   has_maker     the resource depends on a program, which may create files, devices or links
 *   guards        the resource is Online elsewhere, or a copy is: forbid other starts on this node
 *   secret_files  the files that hold its secrets
 *   has_secrets   `properties` includes the secret ones; only a driver of 0.5.0 reads it
 *   self_fence, watchdog  the node's [fencing] self and watchdog, if set
 *   before_move   a planned move to this node waits for the answer
 *   thorough      an operator waits for the answer: it may take longer, and may be a warning
 *   has_providers with `thorough`: the resource depends on another resource or group
 *   follows_group with `thorough`: its group needs another on the same node, which may mount files
 *   periodic      with `thorough`: nobody has asked, and every user may read the answer
 *   only_addresses  with `thorough`: the Address of each dependency, if all are floating IPs
 *   observe       print the line of standby_config_test.h before the answer
 *   floating_addresses, provider_mounts, may_be_missing  with `thorough`: the addresses and mounts
 *                 of its group and of --same-node providers, and its MayBeMissing
 *   runs_here     the resource is online or pending on this node
 *   is_copy, may_start_at_boot  the resource is in a set; its unit may be enabled
 *   runs_elsewhere  with `thorough`: the resource is Online on another node
 *   suspend_ms    with `thorough`: its SuspendTimeout; 0 if it is never suspended
 *   has_guest, activates_volumes  with `thorough`: its group has a virtual machine; an agent for
 * LVM
 *   probe         with `thorough`: answer with a Probe's `state`, a space, and its `obstacle`
 *   released      with `thorough`: the services are released, so remove what guards them
 *
 * The check of a "Virtual Machine" also takes these:
 *
 *   definition    the XML to check, in place of what Domain names; it has secrets
 *   proposed      `definition` is an edit: it must fit libvirt's schema, and no saved state counts
 *   running_xml   check whether this running guest could be received or resumed, not booted
 *   task          "running-xml": check nothing, and print `running_xml` if the guest runs here
 *
 * With the task STANDBY_TASK_DESCRIBE, the driver of a container or guest checks nothing, and
 * prints what describe.h in its directory says.
 *
 * The check of a type with `takes_data_over` also takes these:
 *
 *   task          STANDBY_TASK_SURVEY: print what the other nodes need to know of this one's data.
 *                 STANDBY_TASK_TAKE_OVER: print lines KIND=TEXT, with the kinds of TakeOverFinding
 *   surveys       with the latter: [{node, output}] of all nodes; no `output` if a node gave none
 *
 * If the input has `disk`, the answer may begin with a line that predicts the disk protection.
 *
 * These functions may block. */
#ifndef HOLDFAST_RESOURCES_STANDBY_QUESTION_H
#define HOLDFAST_RESOURCES_STANDBY_QUESTION_H

#include "base/disk_guard.h"
#include "base/value.h"

/* An operator's check of whether a resource could start here may put one of these prefixes before
 * its result. The result is then only a warning, not a reason why the start would fail. */
#define STANDBY_UNCHECKED "unchecked=" /* The check itself failed or timed out. */
#define STANDBY_UNSURE "unsure="       /* A check failed, perhaps only for an offline dependency. */
#define STANDBY_SKIPPED "skipped="     /* A check was skipped: it would have changed the node. */
#define STANDBY_PULLS "pulls="         /* The start would depend on an image registry. */
#define STANDBY_UNWATCHED "unwatched=" /* The start would work, but CheckCommand would not. */
#define STANDBY_RISK "risk="     /* The start would work, but the setup is unsafe; names a fix. */
#define STANDBY_CAVEAT "caveat=" /* Like STANDBY_RISK, but the risk may not apply. */

#define STANDBY_TASK_DESCRIBE "describe"
#define STANDBY_TASK_SURVEY "survey"
#define STANDBY_TASK_TAKE_OVER "take-over"
enum { STANDBY_TAKE_OVER_MS = 20000 }; /* The check with the second task is killed after this. */

/* In any check, this begins a result if the start would work, but clients could not use the
 * resource (base/usability.h). Users see these words. */
#define STANDBY_NOT_USABLE "it would not be usable: "

/* In a periodic check, this replaces the output of a service's own test, which may be private. */
#define STANDBY_DETAILS "`holdfast cluster validate` shows why"

/* Read the check's request from standard input into the arena; NULL if it is malformed. */
const struct value *standby_read_check_input(struct arena *a);
/* Return whether `path` is in a system directory for programs, such as /usr/bin. */
bool path_is_system_program(const char *path);
/* Return whether `path`, or the target of a symbolic link in it, is below one of `mounts`. */
bool path_is_on_group_mount(const struct value *question, const char *path);
/* Return whether another resource may provide `path`, or the target of a symbolic link in it. Pass
 * NULL for a prerequisite that has no path, such as a network link. */
bool dependency_may_create_path(const struct value *question, const char *path);

/* These functions describe a prerequisite that this node is missing, in the arena; NULL if none is,
 * or only a start can show it. `what` labels the path. An empty or relative path passes. */
const char *standby_check_file_exists(const struct value *question, const char *what,
                                      const char *path, struct arena *a);
const char *standby_check_program(const struct value *question, const char *path, struct arena *a);
/* Check that `user` may run an existing program. An empty `user` or `group` means the default. */
const char *standby_check_exec_permission(const struct value *question, const char *path,
                                          const char *user, const char *group, struct arena *a);
const char *standby_check_secret_files(const struct value *question, struct arena *a);
const char *standby_check_user_exists(const char *user, struct arena *a);
/* Check that `user` and `group` exist, and that Holdfast may start a process as them. */
const char *standby_check_account(const char *user, const char *group, struct arena *a);
/* Check that a process can get the HostName `name`, which may be "". */
const char *standby_check_host_name(const char *name);
/* Check the program of the shell command in `property`. The resource type must be known. */
const char *standby_check_shell_command(const struct value *question, const char *property,
                                        struct arena *a);
/* Like standby_test_configuration(), for the service that the command in `property` starts. */
const char *standby_test_shell_command(const struct value *question, const char *property,
                                       struct arena *a);
/* Check the programs of ReadyCommand and CheckCommand. Returns the more serious of that problem and
 * `lack`, the earlier result, which may be a mere warning or NULL. */
const char *check_health_command_programs(const struct value *question, const char *lack,
                                          struct arena *a);

static inline bool start_check_is_thorough(const struct value *question)
{
    return value_is_true(question, "thorough");
}

void standby_print_disk_prediction(const struct disk_report *report);
/* Split the disk protection line off `answer`, in place, and return the rest. `ret->why` borrows
 * from `answer`. Without such a line the protection is unknown. Does not block. */
char *standby_parse_disk_prediction(char *answer, struct disk_report *ret);

#endif
