/* Adds what cluster API programs expect, but mingw-w64's <windows.h> lacks. Included by
 * ClusAPI.h. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_DLL_INCLUDE_CLUSAPI_MINGW_H
#define HOLDFAST_CLIENTS_CLUSAPI_DLL_INCLUDE_CLUSAPI_MINGW_H

#include "sal_libstdcxx.h"

/* Microsoft's compiler accepts the marked declarations without this keyword of GCC. */
#if !defined(__GNUC__) && !defined(__clang__)
#define __extension__
#endif

/* This header is generated from libclusapi's winerror.h and sal.h. */
#include "clusapi_fallbacks.h"

/* mingw-w64 omits __in and __out in C++. Define them, unless HOLDFAST_NO_OLD_SAL is set. */
#if !defined(__in) && !defined(HOLDFAST_NO_OLD_SAL)
#define __in
#define __out
#endif

#endif
