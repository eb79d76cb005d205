/* What is known about agents and their parameters from the names alone. The importer, the daemon
 * and the driver share it. Pure. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_GIVEN_OCF_AGENTS_H
#define HOLDFAST_RESOURCES_SCHEMA_GIVEN_OCF_AGENTS_H

/* Explain why the agent of a type such as "ocf:heartbeat:clvm" cannot work under Holdfast, as a
 * clause. NULL if no reason is known, or the type is not an OCF agent. */
const char *given_why_agent_unsupported(const char *type_name);
bool given_name_suggests_secret(const char *name);

#endif
