/* The state and settings of a unit, as systemd has them at one moment. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_SERVICE_H
#define HOLDFAST_RESOURCES_SYSTEMD_SERVICE_H

#include "base/value.h"
#include "resources/types/systemd/manager.h"

struct service_commands {
    bool any;            /* Holdfast's own command (timer_gate.h) does not count. */
    bool failed;         /* A command failed in its last run, and the unit does not ignore that. */
    const char *program; /* The path of the first command that must succeed, or NULL. */
    const char **arguments;   /* The argv of `program`, NULL-terminated. */
    bool has_optional_before; /* A command that may fail comes before `program`. */
};

struct service_command {
    struct service_command *next;
    const char *program, **arguments;
    /* The prefixes of the command: "-"; "+" or "!"; ":". */
    bool may_fail, is_privileged, is_literal;
};

struct service_condition {
    struct service_condition *next;
    const char *name, *parameter; /* For example, "ConditionPathExists" and its path. */
    int is_trigger, is_negated;
};

/* Members are named after systemd's properties. No text or list is NULL; lists end with NULL. */
struct service {
    const char *id; /* The unit's real name, even if it was looked up by an alias. */
    const char *load_state, *active_state, *sub_state, *unit_file_state, *result, *freezer_state;
    const char *type, *slice, *control_group, *standard_input, *pam_name, *kill_mode, *restart;
    const char **names, **before, **after, **drop_in_paths, **consists_of;
    const char **required, **binds_to, **wants, **upholds, **part_of; /* `required` is Requires=. */
    const char **triggered_by, **wanted_by, **required_by, **bound_by, **upheld_by;
    const char **requisite, **requisite_of, **propagates_stop_to;
    const char **on_success, **on_failure, **on_success_of, **on_failure_of, **documentation;
    struct service_condition *conditions; /* The unit's Condition*= and Assert*= settings. */
    uint32_t job;                         /* Id of the unit's systemd job; 0: none. */
    uint32_t main_pid, control_pid;
    sd_id128_t invocation_id;
    int32_t main_code, main_status; /* As si_code and si_status of waitid(2). */
    int32_t kill_signal;
    uint64_t inactive_exit_us, active_enter_us, active_exit_us, inactive_enter_us;
    uint64_t timeout_stop_us, watchdog_us;
    int remain_after_exit, need_daemon_reload;
    const char *user, *group, *root_directory, *root_image, *working_directory;
    const char **exec_search_path, **extension_directories, **environment;
    const char **environment_files; /* The path of an optional file begins with "-". */
    const char **supplementary_groups, **requires_mounts_for, **read_write_paths;
    const char **directories[5]; /* RuntimeDirectory and its like, which systemd creates. */
    int dynamic_user, delegate;
    bool has_own_mounts; /* BindPaths, MountImages or the like. */
    struct service_commands exec_condition, exec_start_pre, exec_start, exec_stop, exec_stop_post;
    struct service_command *start_pre_list, *start_list, *stop_list,
        *stop_post_list;              /* In order. */
    const char *what, *mount_options; /* Only for mounts. */
    /* The remaining members are set only for timers. */
    const char *triggers; /* The unit that the timer starts (Unit=). */
    int persistent;
    uint64_t last_trigger_us, next_realtime_us, next_monotonic_us;
};

bool service_has_suffix(const char *name, const char *suffix);

/* Read the properties of unit `name`, allocating strings in the arena. Returns 0 or -errno. A unit
 * that does not exist is no error: see `load_state`. */
int service_read(struct manager *m, const char *name, struct arena *a, struct service *ret);
/* Parse the next D-Bus property map in `message`. Returns a negative errno on failure. */
int service_parse(sd_bus_message *message, struct arena *a, struct service *ret);

bool service_is_up(const struct service *s); /* The unit is active or reloading. */
bool service_is_up_without_job(const struct service *s);
bool service_is_down(const struct service *s);          /* The unit is inactive or failed. */
bool service_has_stop_command(const struct service *s); /* It has ExecStop= or ExecStopPost=. */
/* Return whether systemd runs ExecStop or ExecStopPost after the unit was killed. */
bool service_runs_command_after_kill(const struct service *s);
/* Return whether a timeout, a limit, a crash or a kill has stopped the unit, which is down. */
bool service_was_interrupted(const struct service *s);
/* Return whether the unit is active without a process, until a command undoes its start. */
bool service_needs_exec_stop(const struct service *s);
/* Describe the stop, such as "result exit-code; its main process exited with status 3". */
const char *service_describe_result(const struct service *s, struct arena *a);

#endif
