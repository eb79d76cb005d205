/* The connection to systemd. It uses the socket that systemctl uses as root, not the system bus:
 * it works while dbus-daemon hangs, and during a shutdown. Every function returns by the deadline,
 * whatever systemd does, and connects again after a daemon-reexec. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_MANAGER_H
#define HOLDFAST_RESOURCES_SYSTEMD_MANAGER_H

#include <stdint.h>
#include <systemd/sd-bus.h>

#define MANAGER_PATH "/org/freedesktop/systemd1"
#define MANAGER_INTERFACE "org.freedesktop.systemd1.Manager"
#define MANAGER_PROPERTIES "org.freedesktop.DBus.Properties"

/* A zeroed struct is valid. While connected to systemd, the driver watches the socket. */
struct manager {
    sd_bus *bus; /* NULL: not connected. */
    int socket;
    uint64_t deadline_ms; /* Deadline for all calls to systemd, by driver_clock_ms(). */
    char unit[256];       /* The unit whose D-Bus signals matter; set by the caller. */
    bool changed;         /* The unit may have changed; reset by the caller. */
    bool scope_changed;   /* A scope unit may have started; sets `changed`. Reset by the caller. */
    bool has_reloaded;    /* Unit files may have changed; sets `changed`. Reset by the caller. */
    char job_result[32];  /* How the unit's last job has finished, such as "dependency". */
    char error[256];      /* Why the last call has failed. */
    /* Called for each PropertiesChanged signal of the unit. May be NULL. */
    void (*on_change)(struct manager *m, sd_bus_message *signal);
    /* Returns whether a new systemd job for another unit should set `changed`. May be NULL. */
    bool (*is_job_relevant)(const char *unit);
    bool is_idle;    /* The unit was last seen to be up without a job; false if unknown. */
    bool has_exited; /* The unit went down without a systemd job; reset by the caller. */
};

void manager_set_timeout(struct manager *m, uint32_t ms);

/* Call a method; `types` has an "s" for each text, or a "u". The method must be safe to
 * repeat. `ret_reply` may be NULL; the caller unrefs the reply. Returns 0, -ETIMEDOUT if systemd
 * was silent until the deadline (it may still carry out the call later), or another negative errno
 * if it has refused. */
int manager_call(struct manager *m, const char *path, const char *interface, const char *method,
                 sd_bus_message **ret_reply, const char *types, ...);
#define manager_invoke(m, method, ...) \
    manager_call(m, MANAGER_PATH, MANAGER_INTERFACE, method, NULL, __VA_ARGS__)

/* Handle the D-Bus signals that have arrived from systemd. Does not block. */
void manager_dispatch(struct manager *m);
/* Wait up to `ms` for systemd to signal a change. Returns false if the deadline has passed. */
bool manager_wait_for_unit_change(struct manager *m, uint32_t ms);

#endif
