/* The owner's side of the comparison of files (exchange.h): describes the files that the services
 * on this node have used, and hands these specifications to the standbys.
 *
 *   peer.specification  {machine, resources: [{id, digest}]}
 *                   ->  {same_machine, resources: [{id, digest, settings, specification, why,
 * again}]}
 *
 * The daemon keeps no specification. Each answer comes from a process that began after the call, so
 * it shows the files as they are now, and one process serves all calls that wait. `specification`
 * is absent if the caller has that `digest` already. Without a `digest`, `why` says why there is
 * none, and `again` is true if that will pass within seconds.
 *
 * A specification has hashes of files, so it goes only to other nodes. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_FILES_DESCRIBER_H
#define HOLDFAST_NODE_CHECKS_FILES_DESCRIBER_H

#include "node/checks/files/file_findings.h"
#include "node/checks/standby.h"

enum { SPECIFICATIONS_PER_CALL_MAX = 64 };

struct describer;

struct describer *describer_new(const struct standby_config *config); /* Borrows `config`. */
void describer_close(struct describer *d);
void describer_free(struct describer *d); /* Call after the event loop has exited. */

/* Look at a resource, and queue its description if one is due. `has_standby`: a node on another
 * machine may have to start it. Returns the digest of the present run's files; 0: there is none. */
uint64_t describer_visit(struct describer *d, const struct resource *r, bool has_standby);
/* Call this when all resources have been visited. It forgets those that were not. */
void describer_end_pass(struct describer *d);
/* Start what is due. Returns whether digests or findings have changed since the last call. */
bool describer_tick(struct describer *d);

/* Answer peer.specification for a caller on another machine. */
void describer_serve(struct describer *d, const struct value *params, struct rpc_request *request);
/* Write the pair `specifications` of a map: at most `count_max` pairs [id, digest]. */
void describer_write_digests(const struct describer *d, unsigned count_max, struct sink *s);
/* Add the confirmed findings about data that stays behind. */
void describer_add_findings(const struct describer *d, struct file_findings *to);

#endif
