/* The headers of libstdc++ that must be included before `__in` and `__out` become empty macros.
 * They have parameters with these names, or include a header that does. */
#if defined(__cplusplus) && !defined(HOLDFAST_NO_OLD_SAL)
#if __cplusplus >= 201703L
#include <filesystem>
#endif
#include <algorithm>
#include <functional>
#include <iomanip>
#include <iostream>
#include <locale>
#include <map>
#include <memory>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>
#endif
