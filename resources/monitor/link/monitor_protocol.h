/* The protocol between the daemon and its monitor: MessagePack-RPC (net/rpc/rpc.h) on
 * DIR/monitor.sock. Each params is a map.
 *
 *   from the daemon, requests
 *   attach     {version}                      comes first; the monitor then obeys only
 *                                             this connection, and closes the one before.
 *                -> {version, revision, incarnation, pid, resources: [resource...],
 *                    exposed: monitor_exposed(), unless NULL (revision 4),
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
 *                                             nine only if not 0, NULL or false (revisions 6, 8,
 *                                             12, 14)
 *   configure  {id, properties: bin, looks_alive_ms, is_alive_ms}
 *                                             monitor_configure() (revisions 5, 12)
 *   instruct   {id, instructions: bin, index, unjoined}
 *                                             monitor_instruct() (revisions 8, 14)
 *   withdraw   {id, operation}                monitor_withdraw() (revision 8)
 *   suspension {id, suspension}               monitor_set_suspension() (revision 10)
 *   notify     {id, number, lists}            monitor_notify() (revision 11)
 *   demote     {id}                           monitor_demote() (revision 11)
 *   fail       {id, operation, text?}
 *   terminate  {id}
 *   watch      {id, operation, watched}
 *   client_lock {id, operation, locked}       monitor_set_client_lock() (revision 13)
 *   control    {id, code, input: bin, until_ms}
 *                -> {code, text, output: bin} the handler's answer (revision 7). An error in its
 *                                             place says that no handler has seen the control
 *   try_watchdog {}                           monitor_try_watchdog()
 *                -> {timeout_ms, lasts_ms}
 *   ping       {}                             answered at once
 *   shutdown   {}                             answered at once; the monitor's process
 *                                             ends when nothing runs any more
 *
 *   from the daemon, notification (several a second, so not answered)
 *   lease      {incarnation, deadline_ms, until_ms, asked_ms}
 *                                             `until_ms` and `asked_ms` are on clock_boot_ms().
 *                                             `deadline_ms` is `until_ms` converted to
 *                                             clock_slewed_ms(), the only clock that monitors of
 *                                             the first release know
 *
 *   from the monitor, notification
 *   changed    resource: {id, operation, state, locked, code, text, pid, checkpoint,
 *               refusal, embedded, unwatched, ended, state_lost, obstacle, notice, notice_warns,
 *               ailing, guard, guard_flags, guard_why, suspended, suspended_ms, unsuspendable,
 *               probing, lock_reason, continues, guardian, client_locked, guest_memory,
 *               guest_links}
 *              and of a copy: {promoted, listens, notified}
 *                                             from `refusal` on only if not 0, false or NULL
 *
 * An empty `bin` means that there is none. The numbers of states are those of enum
 * monitor_resource_state.
 *
 * A monitor may be older than its daemon. So members are only ever added, each side ignores those
 * that it does not know, and `version` changes only when that does not suffice. `revision` rises
 * with each member that a monitor must know to obey an order correctly. A newer daemon does not
 * give such an order to an older monitor (monitor_feeds_watchdog()).
 *
 *   1, or none   knows no such member
 *   2            knows self_fencing, but does not set the mark of base/os/reset_mark.h
 *   3            sets the mark, too
 *   4            tells `exposed`
 *   5            knows `configure`
 *   6            knows `destination` and `may_stay`; tells `ended` and `obstacle`; runs drivers
 *   7            knows controls with a time, an output, and the codes of programs
 *   8            tells with `code` that a start or stop has not gone as it was told; knows
 *                `instruct`, `insists`, `withdraw`, `state_paths` and `last_run`
 *   9            knows `disk` and `watchdog_budget_ms`; reports `guard`
 *   10           knows `suspension`
 *   11           knows `copy`, `promotes`, `lists`, `notify` and `demote`
 *   12           knows `heeds_locks`, `ignores_locks` and `inherited`; reports `lock_reason`; runs
 *                checks for all types, and changes them on `configure`
 *   13           knows `client_lock`; reports `client_locked`;
 *                obeys the instruction `kill` for types with a `kill_level`
 *   14           knows `index`, `unjoined` and `unjoined_index`
 *
 * A monitor that does not know `budget_ms` uses 0: it ends resources sooner than the other nodes
 * expect, which is safe. One that does not know `may_stay` has no type that could stay. A daemon
 * that does not know `ended` takes such an end for a failure. Any thread. */
#ifndef HOLDFAST_RESOURCES_MONITOR_LINK_MONITOR_PROTOCOL_H
#define HOLDFAST_RESOURCES_MONITOR_LINK_MONITOR_PROTOCOL_H

#include "base/bytes.h"
#include "base/value.h"
#include "net/rpc/rpc.h"
#include "resources/monitor/link/monitor.h"

enum { MONITOR_PROTOCOL_VERSION = 1, MONITOR_PROTOCOL_REVISION = 14 };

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
