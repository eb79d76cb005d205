/* Facts about particular programs and protocols. They are all in known_programs.json, which is
 * built into the program. Its fields are these:
 *
 *   programs       [{names, checks, data, listen, advice}]
 *     names          an entry applies if a process of the service runs a file of such a name
 *     data           directories to which the program writes only now and then
 *     listen         the setting that makes it listen on other addresses
 *     advice         a sentence for its administrator
 *   protocols      the checks to try on any service, after those of its programs
 *   infrastructure patterns for the names of the units that serve the machine itself
 *
 * A check has these:
 *
 *   kind, value    Http, Tcp or by default Command, and its value with {host} and {port}. A command
 *                  must use {port}, so that another server of the same program cannot pass it
 *   asks           completes "The health check ..."
 *   ports, udp     it is only for these ports; it is also for those of UDP
 *   trial_ms       how long to wait for it while the service is discovered
 *   gap            sentences that say how little it shows
 *   better         checks to try if this one has passed; the first that passes replaces it */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_KNOWN_PROGRAMS_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_KNOWN_PROGRAMS_H

#include "resources/inspect/discovery/subject.h"

/* Get one of the lists, in the arena. */
const struct value *known_list(const char *name, struct arena *a);
/* Get the first entry of `programs` that applies to the service; NULL if none does. */
const struct value *known_program_of(const struct subject *s);

#endif
