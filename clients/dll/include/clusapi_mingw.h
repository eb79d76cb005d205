/* What programs for the cluster API expect of <windows.h>, and mingw-w64's lacks. Included by
 * ClusAPI.h. */
#ifndef HOLDFAST_CLUSAPI_MINGW_H
#define HOLDFAST_CLUSAPI_MINGW_H

#include "sal_libstdcxx.h"

#include "clusapi_fallbacks.h" /* The build makes it from winerror.h and sal.h of libclusapi. */

/* mingw-w64 leaves these two annotations out of C++. HOLDFAST_NO_OLD_SAL keeps it so. */
#if !defined(__in) && !defined(HOLDFAST_NO_OLD_SAL)
#define __in
#define __out
#endif

#endif
