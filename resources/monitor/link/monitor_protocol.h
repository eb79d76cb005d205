/* The protocol between the daemon and its monitor: MessagePack-RPC (net/rpc/rpc.h) on
 * DIR/monitor.sock. Each params is a map.
 *
 *   from the daemon, requests
 *   attach     {version}                      comes first; the monitor then obeys only
 *                                             this connection, and closes the one before.
 *                -> {version, revision, incarnation, pid, resources: [resource...],
 *                    exposed: monitor_exposed(), unless NULL,
 *                    after_crash: monitor_follows_crash()}
 *   online     {id, operation, token, name, group, type, pending_timeout_ms,
 *               looks_alive_ms, is_alive_ms, properties: bin, instructions: bin,
 *               budget_ms, self_fencing, state_paths: [text...], last_run, only_if_running,
 *               watchdog_budget_ms, disk: {fencing, must_reserve, key_tag}, identity,
 *               suspension: {group, limit_ms, requested, continues, outdated}, copy, promotes}
 *                                             the last ten only if not 0, false or NULL
 *   offline    {id, next, pending_timeout_ms, instructions: bin, properties: bin,
 *               destination, destination_host, may_stay, insists, lists, heeds_locks,
 *               ignores_locks, inherited, unjoined_index}
 *                                             properties: the present ones, if known; the last
 *                                             nine only if not 0, NULL or false
 *   configure  {id, properties: bin, looks_alive_ms, is_alive_ms}
 *                                             monitor_configure()
 *   instruct   {id, instructions: bin, index, unjoined}
 *                                             monitor_instruct()
 *   withdraw   {id, operation}                monitor_withdraw()
 *   suspension {id, suspension}               monitor_set_suspension()
 *   notify     {id, number, lists}            monitor_notify()
 *   demote     {id}                           monitor_demote()
 *   fail       {id, operation, text?}
 *   terminate  {id}
 *   watch      {id, operation, watched}
 *   client_lock {id, operation, locked}       monitor_set_client_lock()
 *   control    {id, code, input: bin, until_ms}
 *                -> {code, text, output: bin} the handler's answer. An error in its
 *                                             place says that no handler has seen the control
 *   try_watchdog {}                           monitor_try_watchdog()
 *                -> {timeout_ms, lasts_ms}
 *   ping       {}                             answered at once, also before `attach`
 *                -> {revision}                nil from the monitor of 0.5.0
 *   shutdown   {}                             answered at once; the monitor's process
 *                                             ends when nothing runs any more
 *
 *   from the daemon, notification (several a second, so not answered)
 *   lease      {incarnation, deadline_ms, until_ms, asked_ms}
 *                                             `until_ms` and `asked_ms` are on clock_boot_ms().
 *                                             The monitor of 0.5.0 ignores a lease without
 *                                             `deadline_ms`, but does not use its value
 *
 *   from the monitor, notification
 *   changed    resource: {id, operation, state, locked, code, text, pid,
 *               refusal, embedded, unwatched, ended, state_lost, obstacle, notice, notice_warns,
 *               ailing, guard, guard_flags, guard_why, suspended, suspended_ms, unsuspendable,
 *               probing, lock_reason, continues, guardian, client_locked, guest_memory,
 *               guest_links, guest_files}
 *              and of a copy: {promoted, listens, notified}
 *                                             from `refusal` on only if not 0, false or NULL
 *
 * An empty `bin` means that there is none. The numbers of states are those of enum
 * monitor_resource_state.
 *
 * A monitor may be one release older or newer than its daemon. So members are only ever added, each
 * side ignores those that it does not know, and `version` changes only when that does not suffice.
 * `revision` rises with each release, and a daemon gives an order only to a monitor whose revision
 * can obey it. The revision 14 is that of both 0.4.0 and 0.5.0: see monitor_age.h. Any thread. */
#ifndef HOLDFAST_RESOURCES_MONITOR_LINK_MONITOR_PROTOCOL_H
#define HOLDFAST_RESOURCES_MONITOR_LINK_MONITOR_PROTOCOL_H

#include "base/bytes.h"
#include "base/value.h"
#include "net/rpc/rpc.h"
#include "resources/monitor/link/monitor.h"

enum { MONITOR_PROTOCOL_VERSION = 1, MONITOR_PROTOCOL_REVISION = 15 };
/* The previous release, whose monitor is the oldest that the daemon works with. */
#define MONITOR_OLDEST_RELEASE "0.5.0"
enum { MONITOR_OLDEST_REVISION = 14 };

/* Limits for both sides. The answer to `attach` may list the 65536 resources that a node can
 * have. */
extern const struct rpc_limits monitor_rpc_limits;

/* The order that monitor_order_read() returns borrows from `v`. Its properties are in *ret_bytes,
 * which borrows from `v`, too. ERROR_INVALID_PARAMETER if a member is missing or wrong. */
void monitor_order_write(const struct monitor_order *order, struct sink *s);
[[nodiscard]] uint32_t monitor_order_read(const struct value *v, struct bytes *ret_bytes,
                                          struct monitor_order *ret);

/* Like monitor_order_write() and monitor_order_read(), for an order to go offline. */
void monitor_stop_write(const struct monitor_stop *stop, struct sink *s);
[[nodiscard]] uint32_t monitor_stop_read(const struct value *v, struct bytes *ret_bytes,
                                         struct monitor_stop *ret);

/* Write and read the member `suspension` of an order. A missing one is all 0. */
void monitor_suspension_write(const struct monitor_suspension *terms, struct sink *s);
struct monitor_suspension monitor_suspension_read(const struct value *order);

void monitor_resource_write(const struct monitor_resource *r, struct sink *s);
/* Strings borrow from `v`. */
[[nodiscard]] uint32_t monitor_resource_read(const struct value *v, struct monitor_resource *ret);

/* The input that monitor_control_read() returns borrows from `v`. ERROR_INVALID_PARAMETER if a
 * member is missing, wrong or too long. */
void monitor_control_write(uint64_t id, const struct control *control, struct sink *s);
[[nodiscard]] uint32_t monitor_control_read(const struct value *v, uint64_t *ret_id,
                                            struct control *ret);

/* Write and read the answer to a control, without `refused`. Nodes pass it on in the same form.
 * Text and output borrow from `v`. ERROR_INVALID_DATA if a member is missing, wrong or too long. */
void control_answer_write(const struct control_answer *answer, struct sink *s);
[[nodiscard]] uint32_t control_answer_read(const struct value *v, struct control_answer *ret);

#endif
