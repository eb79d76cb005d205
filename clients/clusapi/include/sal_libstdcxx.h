/* The headers of libstdc++ that must be included before `__in` and `__out` become empty macros.
 * They have parameters with these names, or include a header that does. */
#if defined(__cplusplus) && defined(__GNUC__) && !defined(HOLDFAST_NO_OLD_SAL)
#if __cplusplus >= 201703L
#include <filesystem>
#endif
#if __cplusplus >= 202002L
#include <chrono>
#if __has_include(<format>)
#include <format>
#endif
#if __has_include(<inplace_vector>)
#include <inplace_vector>
#endif
#if __has_include(<print>)
#include <print>
#endif
#endif
#include <algorithm>
#include <functional>
#include <iomanip>
#include <istream>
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
/* <iostream> has no such parameters of its own. On Windows it is left out, because its static
 * constructor would make every program need libstdc++-6.dll. */
#ifndef _WIN32
#include <iostream>
#endif
#endif
