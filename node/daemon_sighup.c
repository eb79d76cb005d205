#include "node/daemon_sighup.h"

#include <signal.h>

#include "base/error.h"
#include "base/log/log.h"
#include "node/daemon.h"
#include "node/daemon_supervisor.h"
#include "resources/monitor/link/log_reopen.h"

static void on_certificate_reloaded(uint32_t code, const char *why, void *)
{
    if (code != 0)
        log_error("keys", "cannot reload [tls], keeping the current certificate: %s", why);
}

static void on_sighup(uv_signal_t *handle, int)
{
    const struct daemon *d = handle->data;
    unsigned code = log_reopen();

    if (code != 0)
        log_error("daemon", "cannot reopen the log file, keeping the old one: %s",
                  error_text(code));
    else
        log_info("daemon", "SIGHUP: reopened the log files");
    supervisor_reopen_log();
    if (d->monitor != NULL)
        monitor_reopen_log(d->monitor);
    if (d->config->tls.key != NULL && d->stop == NULL)
        (void)keyring_rekey(d->keyring, on_certificate_reloaded, NULL);
}

void sighup_handler_install(struct daemon *d)
{
    sigaction(SIGHUP, NULL, &d->before_sighup);
    uv_signal_init(&d->loop, &d->sighup);
    d->sighup.data = d;
    uv_signal_start(&d->sighup, on_sighup, SIGHUP);
}

void sighup_handler_remove(struct daemon *d)
{
    uv_close((uv_handle_t *)&d->sighup, NULL);
    /* Restore the earlier SIGHUP handler: after uv_close(), the signal would kill the process. */
    sigaction(SIGHUP, &d->before_sighup, NULL);
}
