/* The command lines with which a node learns about its OCF agents:
 *
 *   list           prints the type of each agent, one on a line; runs no agent
 *   describe TYPE  prints type_write() of the agent as MessagePack; runs only its meta-data
 *
 * Exit status 1, with a sentence on standard error: the agent cannot be described. */
#ifndef HOLDFAST_RESOURCES_OCF_COMMANDS_H
#define HOLDFAST_RESOURCES_OCF_COMMANDS_H

int run_driver_subcommand(int argc, char **argv);

#endif
