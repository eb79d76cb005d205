/* The registry key that exists from `holdfast cluster stop` until `cluster start` has finished. */
#ifndef HOLDFAST_API_CLUSTER_STOP_H
#define HOLDFAST_API_CLUSTER_STOP_H

#define CLUSTER_STOP_KEY "Holdfast\\ClusterStop"

#endif
