/* Names of registry keys and of properties. Included by ClusAPI.h. */
#ifndef HOLDFAST_CLUSAPI_NAMES_H
#define HOLDFAST_CLUSAPI_NAMES_H

/* Keys of the registry. */
#define CLUSREG_KEYNAME_CLUSTER L"Cluster"
#define CLUSREG_KEYNAME_GROUPS L"Groups"
#define CLUSREG_KEYNAME_NETWORKS L"Networks"
#define CLUSREG_KEYNAME_NETINTERFACES L"NetworkInterfaces"
#define CLUSREG_KEYNAME_NODES L"Nodes"
#define CLUSREG_KEYNAME_RESOURCES L"Resources"
#define CLUSREG_KEYNAME_RESOURCE_TYPES L"ResourceTypes"
#define CLUSREG_KEYNAME_PARAMETERS L"Parameters"

/* The cluster. */
#define CLUSREG_NAME_CLUS_NAME L"ClusterName"
#define CLUSREG_NAME_CLUS_DESC L"Description"

/* Nodes. */
#define CLUSREG_NAME_NODE_NAME L"NodeName"
#define CLUSREG_NAME_NODE_DESC L"Description"
#define CLUSREG_NAME_NODE_HIGHEST_VERSION L"NodeHighestVersion"
#define CLUSREG_NAME_NODE_LOWEST_VERSION L"NodeLowestVersion"
#define CLUSREG_NAME_NODE_MAJOR_VERSION L"MajorVersion"
#define CLUSREG_NAME_NODE_MINOR_VERSION L"MinorVersion"
#define CLUSREG_NAME_NODE_BUILD_NUMBER L"BuildNumber"
#define CLUSREG_NAME_NODE_CSDVERSION L"CSDVersion"
#define CLUSREG_NAME_NODE_DRAIN_STATUS L"NodeDrainStatus"
#define CLUSREG_NAME_NODE_DRAIN_TARGET L"NodeDrainTarget"
#define CLUSREG_NAME_NODE_DYNAMIC_WEIGHT L"DynamicWeight"
#define CLUSREG_NAME_NODE_STATUS_INFO L"StatusInformation"

/* Groups. */
#define CLUSREG_NAME_GRP_NAME L"Name"
#define CLUSREG_NAME_GRP_TYPE L"GroupType"
#define CLUSREG_NAME_GRP_DESC L"Description"
#define CLUSREG_NAME_GRP_PERSISTENT_STATE L"PersistentState"
#define CLUSREG_NAME_GRP_FAILBACK_TYPE L"AutoFailbackType"
#define CLUSREG_NAME_GRP_FAILBACK_WIN_START L"FailbackWindowStart"
#define CLUSREG_NAME_GRP_FAILBACK_WIN_END L"FailbackWindowEnd"
#define CLUSREG_NAME_GRP_FAILOVER_THRESHOLD L"FailoverThreshold"
#define CLUSREG_NAME_GRP_FAILOVER_PERIOD L"FailoverPeriod"
#define CLUSREG_NAME_GRP_PRIORITY L"Priority"
#define CLUSREG_NAME_GRP_DEFAULT_OWNER L"DefaultOwner"
#define CLUSREG_NAME_GRP_STATUS_INFORMATION L"StatusInformation"
#define CLUSREG_NAME_GRP_ANTI_AFFINITY_CLASS_NAME L"AntiAffinityClassNames"
#define CLUSREG_NAME_GRP_START_DELAY L"GroupStartDelay"
#define CLUSREG_NAME_GRP_COLD_START_SETTING L"ColdStartSetting"
#define CLUSREG_NAME_GRP_RESILIENCY_PERIOD L"ResiliencyPeriod"
#define CLUSREG_NAME_GRP_PREFERRED_SITE L"PreferredSite"

/* Resources. */
#define CLUSREG_NAME_RES_NAME L"Name"
#define CLUSREG_NAME_RES_TYPE L"Type"
#define CLUSREG_NAME_RES_DESC L"Description"
#define CLUSREG_NAME_RES_SEPARATE_MONITOR L"SeparateMonitor"
#define CLUSREG_NAME_RES_PERSISTENT_STATE L"PersistentState"
#define CLUSREG_NAME_RES_LOOKS_ALIVE L"LooksAlivePollInterval"
#define CLUSREG_NAME_RES_IS_ALIVE L"IsAlivePollInterval"
#define CLUSREG_NAME_RES_RESTART_ACTION L"RestartAction"
#define CLUSREG_NAME_RES_RESTART_THRESHOLD L"RestartThreshold"
#define CLUSREG_NAME_RES_RESTART_PERIOD L"RestartPeriod"
#define CLUSREG_NAME_RES_RESTART_DELAY L"RestartDelay"
#define CLUSREG_NAME_RES_RETRY_PERIOD_ON_FAILURE L"RetryPeriodOnFailure"
#define CLUSREG_NAME_RES_EMBEDDED_FAILURE_ACTION L"EmbeddedFailureAction"
#define CLUSREG_NAME_RES_PENDING_TIMEOUT L"PendingTimeout"
#define CLUSREG_NAME_RES_DEADLOCK_TIMEOUT L"DeadlockTimeout"
#define CLUSREG_NAME_RES_STATUS L"ResourceSpecificStatus"
#define CLUSREG_NAME_RES_STATUS_INFORMATION L"StatusInformation"
#define CLUSREG_NAME_RES_LAST_OPERATION_STATUS_CODE L"LastOperationStatusCode"

/* Resource types. */
#define CLUSREG_NAME_RESTYPE_NAME L"Name"
#define CLUSREG_NAME_RESTYPE_DESC L"Description"
#define CLUSREG_NAME_RESTYPE_DLL_NAME L"DllName"
#define CLUSREG_NAME_RESTYPE_LOOKS_ALIVE L"LooksAlivePollInterval"
#define CLUSREG_NAME_RESTYPE_IS_ALIVE L"IsAlivePollInterval"

/* Networks. */
#define CLUSREG_NAME_NET_NAME L"Name"
#define CLUSREG_NAME_NET_DESC L"Description"
#define CLUSREG_NAME_NET_ROLE L"Role"
#define CLUSREG_NAME_NET_ADDRESS L"Address"
#define CLUSREG_NAME_NET_ADDRESS_MASK L"AddressMask"

/* Network interfaces. */
#define CLUSREG_NAME_NETIFACE_NAME L"Name"
#define CLUSREG_NAME_NETIFACE_DESC L"Description"
#define CLUSREG_NAME_NETIFACE_NODE L"Node"
#define CLUSREG_NAME_NETIFACE_NETWORK L"Network"
#define CLUSREG_NAME_NETIFACE_ADAPTER_NAME L"Adapter"
#define CLUSREG_NAME_NETIFACE_ADDRESS L"Address"

/* Private properties of resources. */
#define CLUSREG_NAME_GENAPP_COMMAND_LINE L"CommandLine"
#define CLUSREG_NAME_GENAPP_CURRENT_DIRECTORY L"CurrentDirectory"
#define CLUSREG_NAME_GENSCRIPT_SCRIPT_FILEPATH L"ScriptFilepath"
#define CLUSREG_NAME_GENSVC_SERVICE_NAME L"ServiceName"
#define CLUSREG_NAME_IPADDR_ADDRESS L"Address"
#define CLUSREG_NAME_IPADDR_SUBNET_MASK L"SubnetMask"
#define CLUSREG_NAME_IPADDR_NETWORK L"Network"
#define CLUSREG_NAME_NETNAME_NAME L"Name"
#define CLUSREG_NAME_NETNAME_DNS_NAME L"DnsName"

#endif
