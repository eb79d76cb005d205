/* The services of a trial (trial.h), and what the history has done to them and to their machines.
 * Nothing here reads the state of the cluster. A set of machines has a bit for each id.
 *
 * All properties have their defaults. The service S is a group with the resource S.app:
 *   web    has a floating IP, web.ip, on eth1 if there are two networks. With `sited`, that is for
 * the odd machines, and has alternatives: web.even, and web.far in a subnet that nobody has db
 * takes a lock at its start, and exits if a suspended predecessor still holds it proxy  is a set
 * with a copy on each node */
#ifndef HOLDFAST_SIM_SERVICES_H
#define HOLDFAST_SIM_SERVICES_H

#include "tests/sim/sim.h"

enum { SERVICE_WEB, SERVICE_DB, SERVICE_PROXY, SERVICES };
enum { CLIENTS_NETWORK = 1 }; /* Of two. */

/* What is wrong with a service on one machine. */
enum ailment {
    AILMENT_NONE,
    AILMENT_CRASHES, /* Soon after each start. */
    AILMENT_HANGS,   /* Its health check fails, and its starts make no progress. */
    AILMENT_FAILS,   /* Its starts fail. */
    AILMENTS
};

struct service {
    const char *name, *resource;
    bool exists;
    bool is_wanted, is_in_maintenance; /* By the answers that the operator has got. */
    bool is_cancelled; /* A cancel may have hit a start, which leaves the service offline. */
    unsigned harms;    /* How often the history has made one of its resources fail. */
    uint32_t harmed;   /* The machines where it has done so, until the service works again. */
    enum ailment ailments[MACHINES_MAX + 1];
};
extern struct service services[SERVICES];

void services_init(void);
/* Find the service of a group, a resource or one of their copies; NULL: there is none. */
struct service *service_of(const char *name);

/* The steps `service`, `fencing`, `crash` and `ail`. */
void service_create(struct service *s);
void services_require_fencing(void);
void service_crash(struct service *s, struct machine *m);
void service_ail(struct service *s, struct machine *m, const char *ailment);
void services_cure(void);
/* Let the operator end maintenances and drains, and bring online what is not wanted. */
void services_undo_acts(void);

/* Get the ailment of a resource on `m`. */
enum ailment ailment_of(const char *resource, const struct machine *m);
bool resource_takes_lock(const char *resource);
void service_note_harm(const char *resource, const struct machine *m);

/* Get the machines on which all resources of `s` work. */
uint32_t service_hosts(const struct service *s);
/* Return whether clients reach one of these. */
bool service_is_served(const struct service *s);
/* Get the machines that could serve `s`: they belong to a majority that can talk, clients reach
 * them, the service works there, and the operator has not drained them. */
uint32_t service_fit_machines(const struct service *s);
bool services_are_in_maintenance(void); /* The whole cluster is. */
/* Return whether the history lets the daemon of `m` run, write its disk, and take calls. */
bool machine_is_sound(const struct machine *m);

#endif
