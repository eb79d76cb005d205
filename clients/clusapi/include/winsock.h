#include "winsock2.h" /* An alias of winsock2.h, for Windows programs that include this header. */
