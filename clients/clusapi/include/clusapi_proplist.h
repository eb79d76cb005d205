/* Property lists in memory: what the input buffers of the Ex functions hold.
 * Included by ClusAPI.h.
 *
 *     DWORD nPropertyCount
 *     for each property: a name, one value (or more), a DWORD end mark of 0
 *     a name or value: CLUSPROP_SYNTAX, DWORD cbLength, cbLength bytes, zeros up
 *                      to a multiple of 4
 *
 * Strings in a list are made of WCHARs, here of 4 bytes each; the library turns a list into the
 * 16-bit layout of Windows before it sends it. Code that computes lengths with sizeof(WCHAR) is
 * correct both here and on Windows. */
#ifndef HOLDFAST_CLUSAPI_PROPLIST_H
#define HOLDFAST_CLUSAPI_PROPLIST_H

/* The layouts of Windows need arrays without a length inside other structures. All compilers here
 * accept such arrays, but -Wpedantic warns about them. */
#ifdef __GNUC__
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wpedantic"
#endif

typedef enum CLUSTER_PROPERTY_TYPE {
    CLUSPROP_TYPE_UNKNOWN = -1,
    CLUSPROP_TYPE_ENDMARK = 0,
    CLUSPROP_TYPE_LIST_VALUE = 1,
    CLUSPROP_TYPE_RESCLASS = 2,
    CLUSPROP_TYPE_RESERVED1 = 3,
    CLUSPROP_TYPE_NAME = 4,
    CLUSPROP_TYPE_SIGNATURE = 5,
    CLUSPROP_TYPE_SCSI_ADDRESS = 6,
    CLUSPROP_TYPE_DISK_NUMBER = 7,
    CLUSPROP_TYPE_PARTITION_INFO = 8,
    CLUSPROP_TYPE_FTSET_INFO = 9,
    CLUSPROP_TYPE_DISK_SERIALNUMBER = 10,
    CLUSPROP_TYPE_DISK_GUID = 11,
    CLUSPROP_TYPE_DISK_SIZE = 12,
    CLUSPROP_TYPE_PARTITION_INFO_EX = 13,
    CLUSPROP_TYPE_PARTITION_INFO_EX2 = 14,
    CLUSPROP_TYPE_STORAGE_DEVICE_ID_DESCRIPTOR = 15,
    CLUSPROP_TYPE_USER = 0x8000,
} CLUSTER_PROPERTY_TYPE;

typedef enum CLUSTER_PROPERTY_FORMAT {
    CLUSPROP_FORMAT_UNKNOWN = 0,
    CLUSPROP_FORMAT_BINARY = 1,
    CLUSPROP_FORMAT_DWORD = 2,
    CLUSPROP_FORMAT_SZ = 3,
    CLUSPROP_FORMAT_EXPAND_SZ = 4,
    CLUSPROP_FORMAT_MULTI_SZ = 5,
    CLUSPROP_FORMAT_ULARGE_INTEGER = 6,
    CLUSPROP_FORMAT_LONG = 7,
    CLUSPROP_FORMAT_EXPANDED_SZ = 8,
    CLUSPROP_FORMAT_SECURITY_DESCRIPTOR = 9,
    CLUSPROP_FORMAT_LARGE_INTEGER = 10,
    CLUSPROP_FORMAT_WORD = 11,
    CLUSPROP_FORMAT_FILETIME = 12,
    CLUSPROP_FORMAT_VALUE_LIST = 13,
    CLUSPROP_FORMAT_PROPERTY_LIST = 14,
    CLUSPROP_FORMAT_USER = 0x8000,
} CLUSTER_PROPERTY_FORMAT;

#define CLUSPROP_SYNTAX_VALUE(type, format) (((DWORD)(type) << 16) | (DWORD)(format))

typedef enum CLUSTER_PROPERTY_SYNTAX {
    CLUSPROP_SYNTAX_ENDMARK = 0x00000000,
    CLUSPROP_SYNTAX_NAME = 0x00040003,
    CLUSPROP_SYNTAX_RESCLASS = 0x00020002,
    CLUSPROP_SYNTAX_LIST_VALUE_BINARY = 0x00010001,
    CLUSPROP_SYNTAX_LIST_VALUE_DWORD = 0x00010002,
    CLUSPROP_SYNTAX_LIST_VALUE_SZ = 0x00010003,
    CLUSPROP_SYNTAX_LIST_VALUE_EXPAND_SZ = 0x00010004,
    CLUSPROP_SYNTAX_LIST_VALUE_MULTI_SZ = 0x00010005,
    CLUSPROP_SYNTAX_LIST_VALUE_ULARGE_INTEGER = 0x00010006,
    CLUSPROP_SYNTAX_LIST_VALUE_LONG = 0x00010007,
    CLUSPROP_SYNTAX_LIST_VALUE_EXPANDED_SZ = 0x00010008,
    CLUSPROP_SYNTAX_LIST_VALUE_SECURITY_DESCRIPTOR = 0x00010009,
    CLUSPROP_SYNTAX_LIST_VALUE_LARGE_INTEGER = 0x0001000A,
    CLUSPROP_SYNTAX_LIST_VALUE_WORD = 0x0001000B,
    CLUSPROP_SYNTAX_LIST_VALUE_FILETIME = 0x0001000C,
    CLUSPROP_SYNTAX_LIST_VALUE_PROPERTY_LIST = 0x0001000E,
    /* The values of clusapi_storage.h. */
    CLUSPROP_SYNTAX_DISK_SIGNATURE = 0x00050002,
    CLUSPROP_SYNTAX_SCSI_ADDRESS = 0x00060002,
    CLUSPROP_SYNTAX_DISK_NUMBER = 0x00070002,
    CLUSPROP_SYNTAX_PARTITION_INFO = 0x00080001,
    CLUSPROP_SYNTAX_FTSET_INFO = 0x00090001,
    CLUSPROP_SYNTAX_DISK_SERIALNUMBER = 0x000A0003,
    CLUSPROP_SYNTAX_DISK_GUID = 0x000B0003,
    CLUSPROP_SYNTAX_DISK_SIZE = 0x000C0006,
    CLUSPROP_SYNTAX_PARTITION_INFO_EX = 0x000D0001,
} CLUSTER_PROPERTY_SYNTAX;

/* Up to the next multiple of 4. */
#define ALIGN_CLUSPROP(count) (((count) + 3) & ~3U)

typedef union CLUSPROP_SYNTAX {
    DWORD dw;
    __extension__ struct {
        WORD wFormat; /* The low half. */
        WORD wType;
    };
} CLUSPROP_SYNTAX, *PCLUSPROP_SYNTAX;

typedef struct CLUSPROP_VALUE {
    CLUSPROP_SYNTAX Syntax;
    DWORD cbLength; /* Length of the data that follows, without padding. */
} CLUSPROP_VALUE, *PCLUSPROP_VALUE;

/* On Windows these structures derive from CLUSPROP_VALUE, by an extension of Microsoft's compiler.
 * Here they repeat its members, which gives the same layout and allows the same expressions
 * (`p->Syntax.dw`, `p->cbLength`). */
#define CLUSPROP_VALUE_MEMBERS \
    CLUSPROP_SYNTAX Syntax;    \
    DWORD cbLength

typedef struct CLUSPROP_BINARY {
    CLUSPROP_VALUE_MEMBERS;
    __extension__ BYTE rgb[];
} CLUSPROP_BINARY, *PCLUSPROP_BINARY;

typedef struct CLUSPROP_WORD {
    CLUSPROP_VALUE_MEMBERS;
    WORD w;
} CLUSPROP_WORD, *PCLUSPROP_WORD;

typedef struct CLUSPROP_DWORD {
    CLUSPROP_VALUE_MEMBERS;
    DWORD dw;
} CLUSPROP_DWORD, *PCLUSPROP_DWORD;

typedef struct CLUSPROP_LONG {
    CLUSPROP_VALUE_MEMBERS;
    LONG l;
} CLUSPROP_LONG, *PCLUSPROP_LONG;

typedef struct CLUSPROP_SZ {
    CLUSPROP_VALUE_MEMBERS;
    __extension__ WCHAR sz[];
} CLUSPROP_SZ, *PCLUSPROP_SZ, CLUSPROP_MULTI_SZ, *PCLUSPROP_MULTI_SZ, CLUSPROP_PROPERTY_NAME,
    *PCLUSPROP_PROPERTY_NAME;

/* Values are aligned to only 4 bytes, even 64-bit values. */
#pragma pack(push, 4)
typedef struct CLUSPROP_ULARGE_INTEGER {
    CLUSPROP_VALUE_MEMBERS;
    ULARGE_INTEGER li;
} CLUSPROP_ULARGE_INTEGER, *PCLUSPROP_ULARGE_INTEGER;

typedef struct CLUSPROP_LARGE_INTEGER {
    CLUSPROP_VALUE_MEMBERS;
    LARGE_INTEGER li;
} CLUSPROP_LARGE_INTEGER, *PCLUSPROP_LARGE_INTEGER;
#pragma pack(pop)

typedef struct CLUSPROP_FILETIME {
    CLUSPROP_VALUE_MEMBERS;
    FILETIME ft;
} CLUSPROP_FILETIME, *PCLUSPROP_FILETIME;

typedef struct CLUSPROP_SECURITY_DESCRIPTOR {
    CLUSPROP_VALUE_MEMBERS;
    __extension__ union {
        SECURITY_DESCRIPTOR_RELATIVE sd;
        __extension__ BYTE rgbSecurityDescriptor[0];
    };
} CLUSPROP_SECURITY_DESCRIPTOR, *PCLUSPROP_SECURITY_DESCRIPTOR;

#define CLUS_RESOURCE_CLASS_INFO_MEMBERS   \
    __extension__ union {                  \
        struct {                           \
            union {                        \
                DWORD dw;                  \
                CLUSTER_RESOURCE_CLASS rc; \
            };                             \
            DWORD SubClass;                \
        };                                 \
        ULARGE_INTEGER li;                 \
    }

typedef struct CLUS_RESOURCE_CLASS_INFO {
    CLUS_RESOURCE_CLASS_INFO_MEMBERS;
} CLUS_RESOURCE_CLASS_INFO, *PCLUS_RESOURCE_CLASS_INFO;

#pragma pack(push, 4)
typedef struct CLUSPROP_RESOURCE_CLASS_INFO {
    CLUSPROP_VALUE_MEMBERS;
    CLUS_RESOURCE_CLASS_INFO_MEMBERS;
} CLUSPROP_RESOURCE_CLASS_INFO, *PCLUSPROP_RESOURCE_CLASS_INFO;
#pragma pack(pop)

typedef struct CLUSPROP_RESOURCE_CLASS {
    CLUSPROP_VALUE_MEMBERS;
    CLUSTER_RESOURCE_CLASS rc;
} CLUSPROP_RESOURCE_CLASS, *PCLUSPROP_RESOURCE_CLASS;

typedef union CLUSPROP_REQUIRED_DEPENDENCY {
    CLUSPROP_VALUE Value;
    CLUSPROP_RESOURCE_CLASS ResClass;
    CLUSPROP_SZ ResTypeName;
} CLUSPROP_REQUIRED_DEPENDENCY, *PCLUSPROP_REQUIRED_DEPENDENCY;

#include "clusapi_storage.h"

typedef struct CLUSPROP_LIST {
    DWORD nPropertyCount;
    CLUSPROP_PROPERTY_NAME PropertyName;
} CLUSPROP_LIST, *PCLUSPROP_LIST;

/* A pointer for going through a list, with a member for each type that it may point to. */
typedef union CLUSPROP_BUFFER_HELPER {
    BYTE *pb;
    WORD *pw;
    DWORD *pdw;
    LONG *pl;
    LPWSTR psz;
    PCLUSPROP_LIST pList;
    PCLUSPROP_SYNTAX pSyntax;
    PCLUSPROP_PROPERTY_NAME pName;
    PCLUSPROP_VALUE pValue;
    PCLUSPROP_BINARY pBinaryValue;
    PCLUSPROP_WORD pWordValue;
    PCLUSPROP_DWORD pDwordValue;
    PCLUSPROP_LONG pLongValue;
    PCLUSPROP_ULARGE_INTEGER pULargeIntegerValue;
    PCLUSPROP_LARGE_INTEGER pLargeIntegerValue;
    PCLUSPROP_SZ pStringValue;
    PCLUSPROP_MULTI_SZ pMultiSzValue;
    PCLUSPROP_SECURITY_DESCRIPTOR pSecurityDescriptor;
    PCLUSPROP_RESOURCE_CLASS pResourceClassValue;
    PCLUSPROP_RESOURCE_CLASS_INFO pResourceClassInfoValue;
    PCLUSPROP_DISK_SIGNATURE pDiskSignatureValue;
    PCLUSPROP_SCSI_ADDRESS pScsiAddressValue;
    PCLUSPROP_DISK_NUMBER pDiskNumberValue;
    PCLUSPROP_PARTITION_INFO pPartitionInfoValue;
    PCLUSPROP_PARTITION_INFO_EX pPartitionInfoValueEx;
    PCLUSPROP_REQUIRED_DEPENDENCY pRequiredDependencyValue;
    PCLUSPROP_FILETIME pFileTimeValue;
} CLUSPROP_BUFFER_HELPER, *PCLUSPROP_BUFFER_HELPER;

#define CLUSPROP_BINARY_DECLARE(name, cb) \
    struct {                              \
        CLUSPROP_SYNTAX Syntax;           \
        DWORD cbLength;                   \
        BYTE rgb[((cb) + 3) & ~3];        \
    } name

#define CLUSPROP_SZ_DECLARE(name, cch)                                   \
    struct {                                                             \
        CLUSPROP_SYNTAX Syntax;                                          \
        DWORD cbLength;                                                  \
        WCHAR sz[ALIGN_CLUSPROP((cch) * sizeof(WCHAR)) / sizeof(WCHAR)]; \
    } name

#define CLUSPROP_PROPERTY_NAME_DECLARE(name, cch) CLUSPROP_SZ_DECLARE(name, cch)

#ifdef __GNUC__
#pragma GCC diagnostic pop
#endif

#endif
