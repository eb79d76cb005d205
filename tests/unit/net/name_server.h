/* A mock behind getaddrinfo(), for names that end with ".test". At first it keeps all waiting. */
#ifndef HOLDFAST_TESTS_UNIT_NET_NAME_SERVER_H
#define HOLDFAST_TESTS_UNIT_NET_NAME_SERVER_H

/* Answer the look-up that waits, or else the next one. NULL: there is no such name. */
void name_server_answer(const char *address);

#endif
