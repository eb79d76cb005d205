/* Addresses that need no name server. Never blocks. Any thread. */
#ifndef HOLDFAST_NET_DATAGRAM_NUMERIC_ADDRESS_H
#define HOLDFAST_NET_DATAGRAM_NUMERIC_ADDRESS_H

#include "net/address.h"

/* Parse IP:PORT into its canonical spelling. Returns false for a host name, for any other text and
 * for NULL; *ret is then undefined. */
bool numeric_address_parse(const char *text, struct address *ret);

#endif
