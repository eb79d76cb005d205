# Written by `make generate` from base/error_list.h. Do not edit.
"""The error codes, which are those of Windows."""

import enum


class Code(enum.IntEnum):
    ERROR_SUCCESS = 0
    ERROR_INVALID_FUNCTION = 1
    ERROR_FILE_NOT_FOUND = 2
    ERROR_PATH_NOT_FOUND = 3
    ERROR_TOO_MANY_OPEN_FILES = 4
    ERROR_ACCESS_DENIED = 5
    ERROR_INVALID_HANDLE = 6
    ERROR_NOT_ENOUGH_MEMORY = 8
    ERROR_INVALID_BLOCK = 9
    ERROR_BAD_FORMAT = 11
    ERROR_INVALID_ACCESS = 12
    ERROR_INVALID_DATA = 13
    ERROR_OUTOFMEMORY = 14
    ERROR_INVALID_DRIVE = 15
    ERROR_NO_MORE_FILES = 18
    ERROR_NOT_READY = 21
    ERROR_CRC = 23
    ERROR_BAD_LENGTH = 24
    ERROR_GEN_FAILURE = 31
    ERROR_SHARING_VIOLATION = 32
    ERROR_HANDLE_EOF = 38
    ERROR_NOT_SUPPORTED = 50
    ERROR_BAD_NETPATH = 53
    ERROR_SHARING_PAUSED = 70
    ERROR_FILE_EXISTS = 80
    ERROR_INVALID_PARAMETER = 87
    ERROR_BROKEN_PIPE = 109
    ERROR_OPEN_FAILED = 110
    ERROR_BUFFER_OVERFLOW = 111
    ERROR_DISK_FULL = 112
    ERROR_INVALID_TARGET_HANDLE = 114
    ERROR_CALL_NOT_IMPLEMENTED = 120
    ERROR_SEM_TIMEOUT = 121
    ERROR_INSUFFICIENT_BUFFER = 122
    ERROR_INVALID_NAME = 123
    ERROR_MOD_NOT_FOUND = 126
    ERROR_PROC_NOT_FOUND = 127
    ERROR_DIR_NOT_EMPTY = 145
    ERROR_BAD_ARGUMENTS = 160
    ERROR_BAD_PATHNAME = 161
    ERROR_BUSY = 170
    ERROR_ALREADY_EXISTS = 183
    ERROR_ENVVAR_NOT_FOUND = 203
    ERROR_FILENAME_EXCED_RANGE = 206
    ERROR_NO_DATA = 232
    ERROR_MORE_DATA = 234
    WAIT_TIMEOUT = 258
    ERROR_NO_MORE_ITEMS = 259
    ERROR_NOT_OWNER = 288
    ERROR_TOO_MANY_POSTS = 298
    ERROR_MR_MID_NOT_FOUND = 317
    ERROR_INVALID_ADDRESS = 487
    ERROR_ARITHMETIC_OVERFLOW = 534
    ERROR_OPERATION_ABORTED = 995
    ERROR_IO_INCOMPLETE = 996
    ERROR_IO_PENDING = 997
    ERROR_NOACCESS = 998
    ERROR_CAN_NOT_COMPLETE = 1003
    ERROR_INVALID_FLAGS = 1004
    ERROR_BADDB = 1009
    ERROR_BADKEY = 1010
    ERROR_CANTOPEN = 1011
    ERROR_CANTREAD = 1012
    ERROR_CANTWRITE = 1013
    ERROR_KEY_DELETED = 1018
    ERROR_KEY_HAS_CHILDREN = 1020
    ERROR_CHILD_MUST_BE_VOLATILE = 1021
    ERROR_SERVICE_REQUEST_TIMEOUT = 1053
    ERROR_SERVICE_ALREADY_RUNNING = 1056
    ERROR_SERVICE_DISABLED = 1058
    ERROR_CIRCULAR_DEPENDENCY = 1059
    ERROR_SERVICE_DOES_NOT_EXIST = 1060
    ERROR_SERVICE_NOT_ACTIVE = 1062
    ERROR_EXCEPTION_IN_SERVICE = 1064
    ERROR_SERVICE_SPECIFIC_ERROR = 1066
    ERROR_PROCESS_ABORTED = 1067
    ERROR_SERVICE_NEVER_STARTED = 1077
    ERROR_NO_UNICODE_TRANSLATION = 1113
    ERROR_SHUTDOWN_IN_PROGRESS = 1115
    ERROR_IO_DEVICE = 1117
    ERROR_NOT_FOUND = 1168
    ERROR_NO_MATCH = 1169
    ERROR_INVALID_COMPUTERNAME = 1210
    ERROR_NO_NETWORK = 1222
    ERROR_CANCELLED = 1223
    ERROR_CONNECTION_REFUSED = 1225
    ERROR_ADDRESS_ALREADY_ASSOCIATED = 1227
    ERROR_NETWORK_UNREACHABLE = 1231
    ERROR_HOST_UNREACHABLE = 1232
    ERROR_REQUEST_ABORTED = 1235
    ERROR_CONNECTION_ABORTED = 1236
    ERROR_RETRY = 1237
    ERROR_INCORRECT_ADDRESS = 1241
    ERROR_NOT_AUTHENTICATED = 1244
    ERROR_ALREADY_INITIALIZED = 1247
    ERROR_REVISION_MISMATCH = 1306
    ERROR_PRIVILEGE_NOT_HELD = 1314
    ERROR_LOGON_FAILURE = 1326
    ERROR_NONE_MAPPED = 1332
    ERROR_INVALID_SECURITY_DESCR = 1338
    ERROR_INTERNAL_ERROR = 1359
    ERROR_SPECIAL_GROUP = 1372
    ERROR_FILE_CORRUPT = 1392
    ERROR_INVALID_INDEX = 1413
    ERROR_NO_SYSTEM_RESOURCES = 1450
    ERROR_TIMEOUT = 1460
    ERROR_RESTART_APPLICATION = 1467
    ERROR_DATATYPE_MISMATCH = 1629
    ERROR_UNSUPPORTED_TYPE = 1630
    RPC_S_INVALID_BINDING = 1702
    RPC_S_UNKNOWN_IF = 1717
    RPC_S_SERVER_UNAVAILABLE = 1722
    RPC_S_SERVER_TOO_BUSY = 1723
    RPC_S_CALL_FAILED = 1726
    RPC_S_CALL_FAILED_DNE = 1727
    RPC_S_PROCNUM_OUT_OF_RANGE = 1745
    RPC_S_UNKNOWN_AUTHN_SERVICE = 1747
    EPT_S_NOT_REGISTERED = 1753
    RPC_X_SS_IN_NULL_CONTEXT = 1775
    ERROR_INVALID_USER_BUFFER = 1784
    ERROR_INVALID_DATATYPE = 1804
    ERROR_NOT_ENOUGH_QUOTA = 1816
    RPC_S_SEC_PKG_ERROR = 1825
    ERROR_EMPTY = 4306
    ERROR_RESOURCE_NOT_PRESENT = 4316
    ERROR_INVALID_OPERATION = 4317
    ERROR_DEPENDENT_RESOURCE_EXISTS = 5001
    ERROR_DEPENDENCY_NOT_FOUND = 5002
    ERROR_DEPENDENCY_ALREADY_EXISTS = 5003
    ERROR_RESOURCE_NOT_ONLINE = 5004
    ERROR_HOST_NODE_NOT_AVAILABLE = 5005
    ERROR_RESOURCE_NOT_AVAILABLE = 5006
    ERROR_RESOURCE_NOT_FOUND = 5007
    ERROR_SHUTDOWN_CLUSTER = 5008
    ERROR_CANT_EVICT_ACTIVE_NODE = 5009
    ERROR_OBJECT_ALREADY_EXISTS = 5010
    ERROR_OBJECT_IN_LIST = 5011
    ERROR_GROUP_NOT_AVAILABLE = 5012
    ERROR_GROUP_NOT_FOUND = 5013
    ERROR_GROUP_NOT_ONLINE = 5014
    ERROR_HOST_NODE_NOT_RESOURCE_OWNER = 5015
    ERROR_HOST_NODE_NOT_GROUP_OWNER = 5016
    ERROR_RESMON_CREATE_FAILED = 5017
    ERROR_RESMON_ONLINE_FAILED = 5018
    ERROR_RESOURCE_ONLINE = 5019
    ERROR_QUORUM_RESOURCE = 5020
    ERROR_NOT_QUORUM_CAPABLE = 5021
    ERROR_CLUSTER_SHUTTING_DOWN = 5022
    ERROR_INVALID_STATE = 5023
    ERROR_RESOURCE_PROPERTIES_STORED = 5024
    ERROR_NOT_QUORUM_CLASS = 5025
    ERROR_CORE_RESOURCE = 5026
    ERROR_QUORUM_RESOURCE_ONLINE_FAILED = 5027
    ERROR_QUORUMLOG_OPEN_FAILED = 5028
    ERROR_CLUSTERLOG_CORRUPT = 5029
    ERROR_CLUSTERLOG_RECORD_EXCEEDS_MAXSIZE = 5030
    ERROR_CLUSTERLOG_EXCEEDS_MAXSIZE = 5031
    ERROR_CLUSTERLOG_CHKPOINT_NOT_FOUND = 5032
    ERROR_CLUSTERLOG_NOT_ENOUGH_SPACE = 5033
    ERROR_QUORUM_OWNER_ALIVE = 5034
    ERROR_NETWORK_NOT_AVAILABLE = 5035
    ERROR_NODE_NOT_AVAILABLE = 5036
    ERROR_ALL_NODES_NOT_AVAILABLE = 5037
    ERROR_RESOURCE_FAILED = 5038
    ERROR_CLUSTER_INVALID_NODE = 5039
    ERROR_CLUSTER_NODE_EXISTS = 5040
    ERROR_CLUSTER_JOIN_IN_PROGRESS = 5041
    ERROR_CLUSTER_NODE_NOT_FOUND = 5042
    ERROR_CLUSTER_LOCAL_NODE_NOT_FOUND = 5043
    ERROR_CLUSTER_NETWORK_EXISTS = 5044
    ERROR_CLUSTER_NETWORK_NOT_FOUND = 5045
    ERROR_CLUSTER_NETINTERFACE_EXISTS = 5046
    ERROR_CLUSTER_NETINTERFACE_NOT_FOUND = 5047
    ERROR_CLUSTER_INVALID_REQUEST = 5048
    ERROR_CLUSTER_INVALID_NETWORK_PROVIDER = 5049
    ERROR_CLUSTER_NODE_DOWN = 5050
    ERROR_CLUSTER_NODE_UNREACHABLE = 5051
    ERROR_CLUSTER_NODE_NOT_MEMBER = 5052
    ERROR_CLUSTER_JOIN_NOT_IN_PROGRESS = 5053
    ERROR_CLUSTER_INVALID_NETWORK = 5054
    ERROR_CLUSTER_NODE_UP = 5056
    ERROR_CLUSTER_IPADDR_IN_USE = 5057
    ERROR_CLUSTER_NODE_NOT_PAUSED = 5058
    ERROR_CLUSTER_NO_SECURITY_CONTEXT = 5059
    ERROR_CLUSTER_NETWORK_NOT_INTERNAL = 5060
    ERROR_CLUSTER_NODE_ALREADY_UP = 5061
    ERROR_CLUSTER_NODE_ALREADY_DOWN = 5062
    ERROR_CLUSTER_NETWORK_ALREADY_ONLINE = 5063
    ERROR_CLUSTER_NETWORK_ALREADY_OFFLINE = 5064
    ERROR_CLUSTER_NODE_ALREADY_MEMBER = 5065
    ERROR_CLUSTER_LAST_INTERNAL_NETWORK = 5066
    ERROR_CLUSTER_NETWORK_HAS_DEPENDENTS = 5067
    ERROR_INVALID_OPERATION_ON_QUORUM = 5068
    ERROR_DEPENDENCY_NOT_ALLOWED = 5069
    ERROR_CLUSTER_NODE_PAUSED = 5070
    ERROR_NODE_CANT_HOST_RESOURCE = 5071
    ERROR_CLUSTER_NODE_NOT_READY = 5072
    ERROR_CLUSTER_NODE_SHUTTING_DOWN = 5073
    ERROR_CLUSTER_JOIN_ABORTED = 5074
    ERROR_CLUSTER_INCOMPATIBLE_VERSIONS = 5075
    ERROR_CLUSTER_MAXNUM_OF_RESOURCES_EXCEEDED = 5076
    ERROR_CLUSTER_SYSTEM_CONFIG_CHANGED = 5077
    ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND = 5078
    ERROR_CLUSTER_RESTYPE_NOT_SUPPORTED = 5079
    ERROR_CLUSTER_RESNAME_NOT_FOUND = 5080
    ERROR_CLUSTER_NO_RPC_PACKAGES_REGISTERED = 5081
    ERROR_CLUSTER_OWNER_NOT_IN_PREFLIST = 5082
    ERROR_CLUSTER_DATABASE_SEQMISMATCH = 5083
    ERROR_RESMON_INVALID_STATE = 5084
    ERROR_CLUSTER_GUM_NOT_LOCKER = 5085
    ERROR_QUORUM_DISK_NOT_FOUND = 5086
    ERROR_DATABASE_BACKUP_CORRUPT = 5087
    ERROR_CLUSTER_NODE_ALREADY_HAS_DFS_ROOT = 5088
    ERROR_RESOURCE_PROPERTY_UNCHANGEABLE = 5089
    ERROR_NO_ADMIN_ACCESS_POINT = 5090
    ERROR_CLUSTER_MEMBERSHIP_INVALID_STATE = 5890
    ERROR_CLUSTER_QUORUMLOG_NOT_FOUND = 5891
    ERROR_CLUSTER_MEMBERSHIP_HALT = 5892
    ERROR_CLUSTER_INSTANCE_ID_MISMATCH = 5893
    ERROR_CLUSTER_NETWORK_NOT_FOUND_FOR_IP = 5894
    ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH = 5895
    ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP = 5896
    ERROR_CLUSTER_PARAMETER_MISMATCH = 5897
    ERROR_NODE_CANNOT_BE_CLUSTERED = 5898
    ERROR_CLUSTER_WRONG_OS_VERSION = 5899
    ERROR_CLUSTER_CANT_CREATE_DUP_CLUSTER_NAME = 5900
    ERROR_CLUSCFG_ALREADY_COMMITTED = 5901
    ERROR_CLUSCFG_ROLLBACK_FAILED = 5902
    ERROR_CLUSCFG_SYSTEM_DISK_DRIVE_LETTER_CONFLICT = 5903
    ERROR_CLUSTER_OLD_VERSION = 5904
    ERROR_CLUSTER_MISMATCHED_COMPUTER_ACCT_NAME = 5905
    ERROR_CLUSTER_NO_NET_ADAPTERS = 5906
    ERROR_CLUSTER_POISONED = 5907
    ERROR_CLUSTER_GROUP_MOVING = 5908
    ERROR_CLUSTER_RESOURCE_TYPE_BUSY = 5909
    ERROR_RESOURCE_CALL_TIMED_OUT = 5910
    ERROR_INVALID_CLUSTER_IPV6_ADDRESS = 5911
    ERROR_CLUSTER_INTERNAL_INVALID_FUNCTION = 5912
    ERROR_CLUSTER_PARAMETER_OUT_OF_BOUNDS = 5913
    ERROR_CLUSTER_PARTIAL_SEND = 5914
    ERROR_CLUSTER_REGISTRY_INVALID_FUNCTION = 5915
    ERROR_CLUSTER_INVALID_STRING_TERMINATION = 5916
    ERROR_CLUSTER_INVALID_STRING_FORMAT = 5917
    ERROR_CLUSTER_DATABASE_TRANSACTION_IN_PROGRESS = 5918
    ERROR_CLUSTER_DATABASE_TRANSACTION_NOT_IN_PROGRESS = 5919
    ERROR_CLUSTER_NULL_DATA = 5920
    ERROR_CLUSTER_PARTIAL_READ = 5921
    ERROR_CLUSTER_PARTIAL_WRITE = 5922
    ERROR_CLUSTER_CANT_DESERIALIZE_DATA = 5923
    ERROR_DEPENDENT_RESOURCE_PROPERTY_CONFLICT = 5924
    ERROR_CLUSTER_NO_QUORUM = 5925
    ERROR_CLUSTER_INVALID_IPV6_NETWORK = 5926
    ERROR_CLUSTER_INVALID_IPV6_TUNNEL_NETWORK = 5927
    ERROR_QUORUM_NOT_ALLOWED_IN_THIS_GROUP = 5928
    ERROR_DEPENDENCY_TREE_TOO_COMPLEX = 5929
    ERROR_EXCEPTION_IN_RESOURCE_CALL = 5930
    ERROR_CLUSTER_RHS_FAILED_INITIALIZATION = 5931
    ERROR_CLUSTER_NOT_INSTALLED = 5932
    ERROR_CLUSTER_RESOURCES_MUST_BE_ONLINE_ON_THE_SAME_NODE = 5933
    ERROR_CLUSTER_MAX_NODES_IN_CLUSTER = 5934
    ERROR_CLUSTER_TOO_MANY_NODES = 5935
    ERROR_CLUSTER_OBJECT_ALREADY_USED = 5936
    ERROR_NONCORE_GROUPS_FOUND = 5937
    ERROR_FILE_SHARE_RESOURCE_CONFLICT = 5938
    ERROR_CLUSTER_EVICT_INVALID_REQUEST = 5939
    ERROR_CLUSTER_SINGLETON_RESOURCE = 5940
    ERROR_CLUSTER_GROUP_SINGLETON_RESOURCE = 5941
    ERROR_CLUSTER_RESOURCE_PROVIDER_FAILED = 5942
    ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR = 5943
    ERROR_CLUSTER_GROUP_BUSY = 5944
    ERROR_CLUSTER_NOT_SHARED_VOLUME = 5945
    ERROR_CLUSTER_INVALID_SECURITY_DESCRIPTOR = 5946
    ERROR_CLUSTER_SHARED_VOLUMES_IN_USE = 5947
    ERROR_CLUSTER_USE_SHARED_VOLUMES_API = 5948
    ERROR_CLUSTER_BACKUP_IN_PROGRESS = 5949
    ERROR_NON_CSV_PATH = 5950
    ERROR_CSV_VOLUME_NOT_LOCAL = 5951
    ERROR_CLUSTER_WATCHDOG_TERMINATING = 5952
    ERROR_CLUSTER_RESOURCE_VETOED_MOVE_INCOMPATIBLE_NODES = 5953
    ERROR_CLUSTER_INVALID_NODE_WEIGHT = 5954
    ERROR_CLUSTER_RESOURCE_VETOED_CALL = 5955
    ERROR_RESMON_SYSTEM_RESOURCES_LACKING = 5956
    ERROR_CLUSTER_RESOURCE_VETOED_MOVE_NOT_ENOUGH_RESOURCES_ON_DESTINATION = 5957
    ERROR_CLUSTER_RESOURCE_VETOED_MOVE_NOT_ENOUGH_RESOURCES_ON_SOURCE = 5958
    ERROR_CLUSTER_GROUP_QUEUED = 5959
    ERROR_CLUSTER_RESOURCE_LOCKED_STATUS = 5960
    ERROR_CLUSTER_SHARED_VOLUME_FAILOVER_NOT_ALLOWED = 5961
    ERROR_CLUSTER_NODE_DRAIN_IN_PROGRESS = 5962
    ERROR_CLUSTER_DISK_NOT_CONNECTED = 5963
    ERROR_DISK_NOT_CSV_CAPABLE = 5964
    ERROR_RESOURCE_NOT_IN_AVAILABLE_STORAGE = 5965
    ERROR_CLUSTER_SHARED_VOLUME_REDIRECTED = 5966
    ERROR_CLUSTER_SHARED_VOLUME_NOT_REDIRECTED = 5967
    ERROR_CLUSTER_CANNOT_RETURN_PROPERTIES = 5968
    ERROR_CLUSTER_RESOURCE_CONTAINS_UNSUPPORTED_DIFF_AREA_FOR_SHARED_VOLUMES = 5969
    ERROR_CLUSTER_RESOURCE_IS_IN_MAINTENANCE_MODE = 5970
    ERROR_CLUSTER_AFFINITY_CONFLICT = 5971
    ERROR_CLUSTER_RESOURCE_IS_REPLICA_VIRTUAL_MACHINE = 5972
    ERROR_CLUSTER_UPGRADE_INCOMPATIBLE_VERSIONS = 5973
    ERROR_CLUSTER_UPGRADE_FIX_QUORUM_NOT_SUPPORTED = 5974
    ERROR_CLUSTER_UPGRADE_RESTART_REQUIRED = 5975
    ERROR_CLUSTER_UPGRADE_IN_PROGRESS = 5976
    ERROR_CLUSTER_UPGRADE_INCOMPLETE = 5977
    ERROR_CLUSTER_NODE_IN_GRACE_PERIOD = 5978
    ERROR_CLUSTER_CSV_IO_PAUSE_TIMEOUT = 5979
    ERROR_NODE_NOT_ACTIVE_CLUSTER_MEMBER = 5980
    ERROR_CLUSTER_RESOURCE_NOT_MONITORED = 5981
    ERROR_CLUSTER_RESOURCE_DOES_NOT_SUPPORT_UNMONITORED = 5982
    ERROR_CLUSTER_RESOURCE_IS_REPLICATED = 5983
    ERROR_CLUSTER_NODE_ISOLATED = 5984
    ERROR_CLUSTER_NODE_QUARANTINED = 5985
    ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED = 5986
    ERROR_CLUSTER_SPACE_DEGRADED = 5987
    ERROR_CLUSTER_TOKEN_DELEGATION_NOT_SUPPORTED = 5988
    ERROR_CLUSTER_CSV_INVALID_HANDLE = 5989
    ERROR_CLUSTER_CSV_SUPPORTED_ONLY_ON_COORDINATOR = 5990
    ERROR_GROUPSET_NOT_AVAILABLE = 5991
    ERROR_GROUPSET_NOT_FOUND = 5992
    ERROR_GROUPSET_CANT_PROVIDE = 5993
    ERROR_CLUSTER_FAULT_DOMAIN_PARENT_NOT_FOUND = 5994
    ERROR_CLUSTER_FAULT_DOMAIN_INVALID_HIERARCHY = 5995
    ERROR_CLUSTER_FAULT_DOMAIN_FAILED_S2D_VALIDATION = 5996
    ERROR_CLUSTER_FAULT_DOMAIN_S2D_CONNECTIVITY_LOSS = 5997
    ERROR_CLUSTER_INVALID_INFRASTRUCTURE_FILESERVER_NAME = 5998
    ERROR_CLUSTERSET_MANAGEMENT_CLUSTER_UNREACHABLE = 5999
    ERROR_ADDRESS_IN_USE = 10048


TEXTS = {
    0: "success",
    1: "the control code is not handled here",
    2: "no such property, key or file",
    3: "a directory of the path does not exist",
    4: "too many open files",
    5: "access denied",
    6: "the handle is closed or not one of this kind",
    8: "not enough memory",
    9: "the address of the memory is not valid",
    11: "the format is wrong",
    12: "the kind of access is not valid",
    13: "invalid data",
    14: "out of memory",
    15: "there is no such drive",
    18: "there are no more files",
    21: "not ready yet",
    23: "a checksum does not match: the data is corrupt",
    24: "the length is wrong",
    31: "a call to the system failed",
    32: "another process uses the file",
    38: "the end of the file was reached",
    50: "not supported",
    53: "the network path was not found",
    70: "the node is paused, or cannot read and write the cluster's state now",
    80: "the file exists already",
    87: "a parameter is wrong",
    109: "the other end of the pipe is closed",
    110: "a file could not be opened",
    111: "the name is too long for the buffer",
    112: "the disk is full",
    114: "the target is the node itself",
    120: "this call is not implemented",
    121: "the wait timed out",
    122: "the buffer is too small",
    123: "the name is not valid",
    126: "the library was not found",
    127: "the function was not found",
    145: "it is not empty",
    160: "an argument is wrong",
    161: "the path is not valid",
    170: "it is in use",
    183: "it exists already",
    203: "there is no such environment variable",
    206: "a file name is too long",
    232: "there is no data",
    234: "there is more data than the buffer holds",
    258: "the wait timed out",
    259: "there are no more items",
    288: "the caller does not own the mutex",
    298: "the semaphore would exceed its maximum",
    317: "there is no text for this message number",
    487: "the address is not valid",
    534: "the result is too large for its type",
    995: "the operation was ended before it was done",
    996: "the operation has not finished yet",
    997: "accepted and going on",
    998: "the memory cannot be accessed",
    1003: "the function cannot be completed",
    1004: "the flags are not valid",
    1009: "the registry is corrupt",
    1010: "the registry key is not valid",
    1011: "the registry key cannot be opened",
    1012: "the registry key cannot be read",
    1013: "the registry key cannot be written",
    1018: "the registry key was deleted",
    1020: "the registry key has subkeys",
    1021: "a subkey of a volatile key must be volatile",
    1053: "the service did not answer in time",
    1056: "the service is running already",
    1058: "the service is disabled",
    1059: "the dependency would close a circle",
    1060: "there is no such service",
    1062: "the service is not running",
    1064: "the service failed while it handled a request",
    1066: "the service returned an error code of its own",
    1067: "the process ended unexpectedly",
    1077: "the service has not been started",
    1113: "a character is not valid in the encoding",
    1115: "it is shutting down",
    1117: "the device reported an error",
    1168: "not found",
    1169: "nothing matches",
    1210: "the name of the computer is not valid",
    1222: "there is no network",
    1223: "cancelled",
    1225: "the connection was refused",
    1227: "the address belongs to another endpoint already",
    1231: "the network cannot be reached",
    1232: "the host cannot be reached",
    1235: "the request was aborted",
    1236: "the connection broke",
    1237: "it did not work now and may later",
    1241: "this machine does not have that address",
    1244: "the user is not authenticated",
    1247: "the object is already initialized",
    1306: "the settings have been changed meanwhile",
    1314: "the caller lacks a privilege",
    1326: "the user name or the password is wrong",
    1332: "there is no such account",
    1338: "the security descriptor is not valid",
    1359: "an error inside Holdfast",
    1372: "not allowed on a built-in group",
    1392: "a file is corrupt",
    1413: "the index is not valid",
    1450: "the system lacks resources",
    1460: "it took longer than it may",
    1467: "planned work has left the service stopped",
    1629: "the data has the wrong type",
    1630: "data of this type is not supported",
    1702: "the connection is no longer valid",
    1717: "the other side does not speak this protocol",
    1722: "no node answers",
    1723: "the server is too busy",
    1726: "the call failed on its way",
    1727: "the call failed and did not happen",
    1745: "the server is too old for this call",
    1747: "unknown authentication method",
    1753: "the cluster service does not run there",
    1775: "the server does not know the handle",
    1784: "the buffer is not valid",
    1804: "the type of the data is not valid",
    1816: "the cluster's state is as large as it may be",
    1825: "authentication failed",
    4306: "it is empty",
    4316: "there is no such resource",
    4317: "the operation is not valid",
    5001: "other resources depend on it",
    5002: "no such dependency",
    5003: "the dependency exists already",
    5004: "the resource is not online",
    5005: "the node is not up",
    5006: "the resource is not available",
    5007: "no such resource",
    5008: "the cluster is being shut down",
    5009: "the node is active and cannot be evicted",
    5010: "the name is taken",
    5011: "the object is already in the list",
    5012: "the group is not available",
    5013: "no such group",
    5014: "the group is not online",
    5015: "the node is not the owner or not a possible owner",
    5016: "the node addressed does not own the group",
    5017: "the monitor process could not be started",
    5018: "the monitor process did not come up",
    5019: "the resource is online",
    5020: "not allowed on the quorum resource",
    5021: "the resource cannot provide quorum",
    5022: "the cluster is shutting down",
    5023: "the state does not allow this now",
    5024: "stored; takes effect the next time it comes online",
    5025: "this resource class cannot provide quorum",
    5026: "not allowed on a core resource or group",
    5027: "the quorum resource did not come online",
    5028: "the quorum log could not be opened",
    5029: "the log of the cluster is corrupt",
    5030: "a cluster log record is too large",
    5031: "the cluster log is too large",
    5032: "the log of the cluster has no checkpoint",
    5033: "not enough disk space for the log of the cluster",
    5034: "the owner of the quorum resource is still alive",
    5035: "the network is not available",
    5036: "the node is not available",
    5037: "all nodes must be up for this",
    5038: "the resource failed",
    5039: "not a valid node",
    5040: "the node exists already",
    5041: "a node is joining",
    5042: "no such node",
    5043: "this node is not in the list of nodes",
    5044: "the network exists already",
    5045: "no such network",
    5046: "the network interface exists already",
    5047: "no such network interface",
    5048: "not a valid request for this object",
    5049: "not a valid network provider",
    5050: "the node is down",
    5051: "the node cannot be reached",
    5052: "the node is not a member of the cluster",
    5053: "no join is in progress",
    5054: "not a valid network",
    5056: "the node is up",
    5057: "the IP address is in use",
    5058: "the node is not paused",
    5059: "there is no security context",
    5060: "the network is not one for the cluster's own traffic",
    5061: "the node is up already",
    5062: "the node is down already",
    5063: "the network is online already",
    5064: "the network is offline already",
    5065: "the node is a member already",
    5066: "it is the last network for the cluster's own traffic",
    5067: "other resources depend on the network",
    5068: "not allowed on the quorum resource",
    5069: "the quorum resource cannot have dependencies",
    5070: "the node is paused",
    5071: "the node cannot host the resource",
    5072: "the node is not ready to serve yet",
    5073: "the node is shutting down",
    5074: "the join was aborted",
    5075: "the versions of the nodes do not go together",
    5076: "there are too many resources",
    5077: "the configuration of the system changed",
    5078: "no such resource type",
    5079: "the node does not support this resource type",
    5080: "the handler does not know this resource type",
    5081: "no security package is registered",
    5082: "the owner is not among the preferred owners",
    5083: "the database of the cluster is out of sequence",
    5084: "the monitor process is in the wrong state",
    5085: "the lock for updates is not held",
    5086: "the quorum disk was not found",
    5087: "the backup of the database is corrupt",
    5088: "the node has a DFS root already",
    5089: "the property cannot be changed",
    5090: "there is no administrative access point",
    5890: "not possible in the current state of cluster membership",
    5891: "the quorum log was not found",
    5892: "the membership has halted",
    5893: "the cluster has another instance id",
    5894: "no network was found for the IP address",
    5895: "the property has another data type",
    5896: "the node is evicted, but was not cleaned up",
    5897: "the parameters do not agree",
    5898: "the node cannot be part of a cluster",
    5899: "the operating system has the wrong version",
    5900: "a cluster of this name exists already",
    5901: "the configuration is committed already",
    5902: "the configuration could not be rolled back",
    5903: "the system disk has another drive letter",
    5904: "the version is too old",
    5905: "the account of the computer has another name",
    5906: "there are no network adapters",
    5907: "the node has been stopped as it could no longer be trusted",
    5908: "the group is being moved",
    5909: "the resource type is in use",
    5910: "the call to the handler took too long",
    5911: "not a valid IPv6 address",
    5912: "an internal call is not valid",
    5913: "a parameter is out of bounds",
    5914: "only part of the message was sent",
    5915: "not a valid call on the database",
    5916: "a string is not terminated",
    5917: "a string is malformed",
    5918: "a database transaction is in progress",
    5919: "no database transaction is in progress",
    5920: "there is no data",
    5921: "only part of the data was read",
    5922: "only part of the data was written",
    5923: "the data could not be decoded",
    5924: "a property conflicts with one of a dependent resource",
    5925: "the cluster has no quorum",
    5926: "not a valid IPv6 network",
    5927: "not a valid IPv6 tunnel network",
    5928: "the quorum resource is not allowed in this group",
    5929: "the tree of dependencies is too complex",
    5930: "the handler crashed in the call",
    5931: "the monitor process failed to initialise",
    5932: "no cluster is installed here",
    5933: "the resources must be online on the same node",
    5934: "the cluster has as many nodes as it may have",
    5935: "there are too many nodes",
    5936: "the object is used already",
    5937: "there are groups other than the core ones",
    5938: "the file share conflicts with another",
    5939: "the request to evict the node is not valid",
    5940: "there may be only one resource of this type in a cluster",
    5941: "there may be only one resource of this type in a group",
    5942: "a resource that it depends on failed",
    5943: "the resource is configured wrongly",
    5944: "the group is busy",
    5945: "the resource is not a shared volume",
    5946: "not a valid security descriptor",
    5947: "shared volumes are in use",
    5948: "shared volumes must be managed through the shared volume API",
    5949: "a backup is in progress",
    5950: "the path is not on a shared volume",
    5951: "the shared volume is not local",
    5952: "the watchdog is stopping the node",
    5953: "a resource forbids the move: the nodes are incompatible",
    5954: "not a valid weight of a node",
    5955: "a resource forbids this",
    5956: "the system lacks the resources to run a monitor process",
    5957: "a resource forbids the move: the target lacks resources",
    5958: "a resource forbids the move: the source lacks resources",
    5959: "the operation on the group is queued",
    5960: "a resource of the group is locked in its state",
    5961: "the shared volume cannot fail over",
    5962: "the node is being drained",
    5963: "the disk is not connected",
    5964: "the disk cannot hold a shared volume",
    5965: "the resource is not in the available storage",
    5966: "the shared volume is redirected",
    5967: "the shared volume is not redirected",
    5968: "the properties cannot be returned",
    5969: "the diff area of a shared volume is in an unsupported location",
    5970: "the resource is in maintenance mode",
    5971: "the placement rules of the groups conflict",
    5972: "the resource is a replica of a virtual machine",
    5973: "the versions do not allow the upgrade",
    5974: "the upgrade does not support repairing the quorum",
    5975: "the upgrade needs a restart",
    5976: "an upgrade is in progress",
    5977: "the upgrade is not complete",
    5978: "the node is in its grace period",
    5979: "the shared volume paused for too long",
    5980: "the node is not an active member",
    5981: "the resource is not monitored",
    5982: "the resource does not support going unmonitored",
    5983: "the resource is replicated",
    5984: "a node is isolated",
    5985: "the node is in quarantine",
    5986: "a condition of the update did not hold",
    5987: "the storage is degraded",
    5988: "tokens cannot be delegated",
    5989: "the handle of the shared volume is not valid",
    5990: "only the coordinator of the shared volume can do this",
    5991: "the set of groups is not available",
    5992: "no such set of groups",
    5993: "a required group set is not available",
    5994: "the parent of the fault domain was not found",
    5995: "the fault domains do not form a valid tree",
    5996: "the storage does not fit the fault domains",
    5997: "the fault domain lost its connection to the storage",
    5998: "not a valid name for the infrastructure file server",
    5999: "the management cluster of the set cannot be reached",
    10048: "the address is in use already",
}
