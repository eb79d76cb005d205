/* Checks if a standby node could start a process resource: `holdfast-monitor could-start`. */
#ifndef HOLDFAST_RESOURCES_PROCESS_STANDBY_H
#define HOLDFAST_RESOURCES_PROCESS_STANDBY_H

/* Answer the could-start request on standard input (resources/driver/standby_question.h). Returns
 * the exit status. Blocks. */
int process_could_start(void);

#endif
