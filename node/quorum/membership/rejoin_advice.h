/* Instructions for an operator about a node whose data must not be used. */
#ifndef HOLDFAST_NODE_QUORUM_MEMBERSHIP_REJOIN_ADVICE_H
#define HOLDFAST_NODE_QUORUM_MEMBERSHIP_REJOIN_ADVICE_H

#include "node/host/config/config.h"

/* Get a copy of `message` in which the recommended command is written as it must be typed on this
 * machine. Another node may have written the message, and does not know where this node's
 * configuration file is. The caller frees the result. */
char *adapt_advice_to_this_node(const char *message, const struct config *config);

/* Like adapt_advice_to_this_node(). If `message` suggests no command, append the advice to rejoin
 * the cluster with an empty data directory. */
char *add_advice_for_lost_data(const char *message, const struct config *config);

#endif
