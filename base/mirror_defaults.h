/* The defaults of a mirror's properties, which both the type and the replicated rules must know. */
#ifndef HOLDFAST_BASE_MIRROR_DEFAULTS_H
#define HOLDFAST_BASE_MIRROR_DEFAULTS_H

#define MIRROR_DEFAULT_PORT 7700
#define MIRROR_DEFAULT_MINOR 100

#endif
