#include "resources/types/systemd/manager.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "resources/driver/driver.h"

enum { RECONNECT_MS = 50 };

void manager_set_timeout(struct manager *m, uint32_t ms)
{
    m->deadline_ms = driver_clock_ms() + ms;
}

static uint64_t time_left_us(const struct manager *m)
{
    uint64_t now_ms = driver_clock_ms();

    return m->deadline_ms > now_ms ? (m->deadline_ms - now_ms) * 1000 : 0;
}

static void disconnect_from_systemd(struct manager *m)
{
    driver_unwatch_fd(m->socket);
    m->bus = sd_bus_close_unref(m->bus);
    m->changed = m->scope_changed = m->has_reloaded = true; /* Signals may be lost. */
    m->is_idle = false;
}

static void handle_dbus_signal(struct manager *m, sd_bus_message *signal)
{
    const char *job, *unit, *result, *path = sd_bus_message_get_path(signal);
    char *name = NULL;
    uint32_t id;

    if (sd_bus_message_is_signal(signal, MANAGER_INTERFACE, "JobRemoved") > 0) {
        if (sd_bus_message_read(signal, "uoss", &id, &job, &unit, &result) <= 0)
            return;
        if (strstr(unit, ".scope") != NULL)
            m->changed = m->scope_changed = true;
        if (strcmp(unit, m->unit) == 0) {
            snprintf(m->job_result, sizeof m->job_result, "%s", result);
            m->changed = true;
        }
    } else if (sd_bus_message_is_signal(signal, MANAGER_INTERFACE, "JobNew") > 0) {
        if (m->is_job_relevant != NULL && sd_bus_message_read(signal, "uos", &id, &job, &unit) > 0)
            m->changed |= m->is_job_relevant(unit);
    } else if (sd_bus_message_is_signal(signal, MANAGER_INTERFACE, "Reloading") > 0) {
        m->changed = m->has_reloaded = true;
    } else if (path != NULL && sd_bus_path_decode(path, MANAGER_PATH "/unit", &name) > 0) {
        bool is_own = strcmp(name, m->unit) == 0;

        m->changed |= is_own;
        if (is_own && m->on_change != NULL &&
            sd_bus_message_is_signal(signal, MANAGER_PROPERTIES, "PropertiesChanged") > 0)
            m->on_change(m, signal);
        free(name);
    }
}

/* On its private socket, systemd sends all signals without a subscription. */
void manager_dispatch(struct manager *m)
{
    for (int rc = 1; m->bus != NULL && rc > 0;) {
        sd_bus_message *message = NULL;

        rc = sd_bus_process(m->bus, &message);
        if (message != NULL)
            handle_dbus_signal(m, message);
        sd_bus_message_unref(message);
        if (rc < 0 || sd_bus_is_open(m->bus) <= 0)
            disconnect_from_systemd(m);
    }
}

static void begin_connecting(struct manager *m)
{
    if (sd_bus_new(&m->bus) < 0)
        return;
    if (sd_bus_set_address(m->bus, "unix:path=/run/systemd/private") < 0 ||
        sd_bus_start(m->bus) < 0) {
        m->bus = sd_bus_close_unref(m->bus);
        return;
    }
    driver_report_helper(HELPER_MANAGER, 1);
    m->socket = sd_bus_get_fd(m->bus);
    driver_watch_fd(m->socket);
}

/* Wait for the handshake here, so that a connection that fails is made again. */
static bool connect_before_deadline(struct manager *m)
{
    while (time_left_us(m) > 0) {
        if (m->bus == NULL)
            begin_connecting(m);
        manager_dispatch(m);
        if (m->bus == NULL)
            poll(NULL, 0, RECONNECT_MS);
        else if (sd_bus_is_ready(m->bus) > 0)
            return true;
        else
            sd_bus_wait(m->bus, time_left_us(m));
    }
    return false;
}

static int on_reply(sd_bus_message *reply, void *ret, sd_bus_error *)
{
    *(sd_bus_message **)ret = sd_bus_message_ref(reply);
    return 1;
}

/* Like sd_bus_call(), whose timeout would count real time. Handles signals meanwhile. */
static int call_before_deadline(struct manager *m, sd_bus_message *call, sd_bus_error *error,
                                sd_bus_message **ret_reply)
{
    sd_bus_message *reply = NULL;
    sd_bus_slot *slot = NULL;
    int rc = sd_bus_call_async(m->bus, &slot, call, on_reply, &reply, UINT64_MAX);

    for (uint64_t left_us; rc >= 0 && reply == NULL && m->bus != NULL; manager_dispatch(m)) {
        if ((left_us = time_left_us(m)) == 0)
            rc = -ETIMEDOUT;
        else
            sd_bus_wait(m->bus, left_us);
    }
    sd_bus_slot_unref(slot);
    if (reply == NULL)
        return rc < 0 ? rc : -ECONNRESET;
    rc = sd_bus_error_copy(error, sd_bus_message_get_error(reply));
    if (rc == 0 && ret_reply != NULL)
        *ret_reply = sd_bus_message_ref(reply);
    sd_bus_message_unref(reply);
    return rc;
}

int manager_call(struct manager *m, const char *path, const char *interface, const char *method,
                 sd_bus_message **ret_reply, const char *types, ...)
{
    while (connect_before_deadline(m)) {
        sd_bus_error error = SD_BUS_ERROR_NULL;
        sd_bus_message *call = NULL;
        va_list arguments;
        int rc = sd_bus_message_new_method_call(m->bus, &call, NULL, path, interface, method);

        va_start(arguments, types);
        if (rc >= 0)
            rc = sd_bus_message_appendv(call, types, arguments);
        va_end(arguments);
        if (rc >= 0)
            rc = call_before_deadline(m, call, &error, ret_reply);
        snprintf(m->error, sizeof m->error, "%s",
                 error.message != NULL ? error.message : strerror(rc < 0 ? -rc : 0));
        sd_bus_error_free(&error);
        sd_bus_message_unref(call);
        if (rc >= 0)
            return 0;
        if (m->bus != NULL && rc != -ETIMEDOUT)
            return rc;
    }
    snprintf(m->error, sizeof m->error, "systemd does not answer");
    return -ETIMEDOUT;
}

bool manager_wait_for_unit_change(struct manager *m, uint32_t ms)
{
    uint64_t until_ms = driver_clock_ms() + ms, now_ms;

    if (until_ms > m->deadline_ms)
        until_ms = m->deadline_ms;
    while (!m->changed && m->bus != NULL && (now_ms = driver_clock_ms()) < until_ms) {
        sd_bus_wait(m->bus, (until_ms - now_ms) * 1000);
        manager_dispatch(m);
    }
    return time_left_us(m) > 0;
}
