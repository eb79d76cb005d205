#include "winsock2.h" /* Programs for Windows include it by this name, too. */
