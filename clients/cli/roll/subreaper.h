/* The parent process of a roll's command.
 *
 * A shell that is terminated leaves its children running. One of them could reboot its node after
 * the roll has moved on, and so take a second node down. This subreaper adopts such processes, and
 * terminates them when the roll stops or is killed. It leaves alone what a finished command has
 * left behind, such as ssh's ControlMaster. A process group would not do: the command must stay in
 * the terminal's foreground. */
#ifndef HOLDFAST_CLIENTS_CLI_ROLL_SUBREAPER_H
#define HOLDFAST_CLIENTS_CLI_ROLL_SUBREAPER_H

#include <signal.h>
#include <sys/types.h>

/* After SIGTERM, the subreaper exits within about this time. */
enum { SUBREAPER_STOP_MS = 6000 };

/* Run `program` in a new child of this process, which `parent` has just forked. Exits with the
 * program's status. `signals` are blocked; they and SIGTERM stop the program. */
_Noreturn void subreaper_run(pid_t parent, const sigset_t *signals, const char *program,
                             char *const words[]);
/* Convert a status of waitpid() to an exit status, as a shell does. */
int shell_exit_status(int status);

#endif
