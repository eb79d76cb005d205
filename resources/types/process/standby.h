/* The standby check of a process, which has no driver: `holdfast-monitor could-start`. */
#ifndef HOLDFAST_RESOURCES_PROCESS_STANDBY_H
#define HOLDFAST_RESOURCES_PROCESS_STANDBY_H

/* Answer the question on standard input (resources/driver/standby_question.h). Returns the exit
 * status. Blocks. */
int process_could_start(void);

#endif
