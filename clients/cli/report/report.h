/* `holdfast report`: gathers the nodes' parts (api/report.h) into one archive. The nodes redact,
 * since only they know the secrets. The command adds nothing of its command line or environment. */
#ifndef HOLDFAST_CLIENTS_CLI_REPORT_REPORT_H
#define HOLDFAST_CLIENTS_CLI_REPORT_REPORT_H

#include "clients/cli/cli.h"

int run_report(struct cli *cli);

#endif
