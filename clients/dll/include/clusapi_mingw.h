/* What programs for the cluster API expect of <windows.h>, and mingw-w64's lacks. Included by
 * ClusAPI.h. */
#ifndef HOLDFAST_CLUSAPI_MINGW_H
#define HOLDFAST_CLUSAPI_MINGW_H

#include "sal_libstdcxx.h"

#include "clusapi_fallbacks.h" /* The build makes it from winerror.h and sal.h of libclusapi. */

/* mingw-w64 omits __in and __out in C++. Define them, unless HOLDFAST_NO_OLD_SAL is set. */
#if !defined(__in) && !defined(HOLDFAST_NO_OLD_SAL)
#define __in
#define __out
#endif

#endif
