/* The handlers of all calls, for table.c. Each answers its request exactly once, now or later.
 * Rights and parameters are checked before: see dispatch.c. */
#ifndef HOLDFAST_NODE_CALLS_HANDLERS_H
#define HOLDFAST_NODE_CALLS_HANDLERS_H

struct request;

void serve_change(const struct request *r);       /* change.c: by way of m->build. */
void serve_fence_create(const struct request *r); /* fence.c */
void serve_fence_test(const struct request *r);
void serve_fence_watchdog(const struct request *r); /* watchdog.c */
void serve_query(const struct request *r);          /* query.c: by way of m->answer. */
void serve_query_here(const struct request *r);     /* query.c: at once, from this copy. */
void serve_time(const struct request *r);
void serve_groups(const struct request *r);
void serve_resources(const struct request *r);
void serve_digest(const struct request *r); /* digest.c */
void serve_metrics(const struct request *r); /* metrics.c */
void serve_past(const struct request *r);   /* past.c */
void serve_whatif(const struct request *r); /* whatif.c */
void serve_risk(const struct request *r);   /* risk.c */
void serve_logs(const struct request *r);   /* resource_logs.c */
void serve_control(const struct request *r); /* control.c */
void serve_type(const struct request *r);    /* type_calls.c */
void serve_resource_create(const struct request *r);
void serve_resource_set(const struct request *r);
void serve_rekey(const struct request *r);  /* rekey.c */
void serve_survey(const struct request *r); /* recover.c */
void serve_recover(const struct request *r);
void serve_identity(const struct request *r);    /* identity.c */
void serve_assume(const struct request *r);      /* identity_assume.c */
void serve_access_list(const struct request *r); /* access.c */
void serve_secure(const struct request *r);      /* secure.c */

void serve_registry_get(const struct request *r); /* registry.c */
void serve_registry_read(const struct request *r);

/* serve_follow() and serve_raft() need the connection itself (connection.h). */
void serve_follow(const struct request *r); /* events_follow.c: events are sent on it. */
void serve_raft(const struct request *r);   /* server.c: raft takes it over. */

/* Calls of guests (guest.h). */
void serve_prove(const struct request *r); /* guest.c */
void serve_found(const struct request *r); /* enroll_calls.c */
void serve_preview(const struct request *r);
void serve_user_join(const struct request *r);

/* Calls of other nodes. */
void serve_hello(const struct request *r); /* peer.c */
void serve_join(const struct request *r);  /* join.c */
void serve_keys(const struct request *r);  /* peer_keys.c */
void serve_mark(const struct request *r);
void serve_propose(const struct request *r);
void serve_barrier(const struct request *r);
void serve_ended(const struct request *r);
void serve_trouble(const struct request *r);
void serve_log_end(const struct request *r);
void serve_agent(const struct request *r);    /* fence.c */
void serve_peer_type(const struct request *r); /* type_search.c */
void serve_watchdog(const struct request *r); /* watchdog.c */
void serve_own_rekey(const struct request *r); /* rekey.c */
void serve_output(const struct request *r);   /* resource_logs.c */
void serve_peer_control(const struct request *r); /* control.c */
void serve_seen(const struct request *r);     /* access.c */
void serve_unlisted(const struct request *r); /* secure.c */

/* Notifications of other nodes (peer.c): nothing is answered. */
void hear_reached(const struct request *r);
void hear_renewal(const struct request *r);
void hear_renewed(const struct request *r);
void hear_digest(const struct request *r);
void hear_lacks(const struct request *r);
void hear_exposed(const struct request *r);
void hear_majority_ends(const struct request *r);
void hear_listed(const struct request *r); /* peer_keys.c */

#endif
