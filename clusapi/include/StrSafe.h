#include "strsafe.h" /* Programs for Windows include it by this name, too. */
