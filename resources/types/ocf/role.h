/* The values of the property Role of OCF agents. They are stored: never renumber them. */
#ifndef HOLDFAST_RESOURCES_OCF_ROLE_H
#define HOLDFAST_RESOURCES_OCF_ROLE_H

enum role { ROLE_NONE, ROLE_PROMOTED, ROLE_UNPROMOTED };

#endif
