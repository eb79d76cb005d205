/* The number of items of an array, which must not be a pointer. */
#ifndef HOLDFAST_BASE_ARRAY_H
#define HOLDFAST_BASE_ARRAY_H

#define COUNT(array) ((unsigned)(sizeof(array) / sizeof((array)[0])))

#endif
