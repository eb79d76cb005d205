/* Source annotation marks, old (`__in`) and new (`_In_`): all empty here.
 *
 * libstdc++ has parameters named `__in` and `__out`. So its headers must be included before these
 * macros are defined: windows.h first includes those that matter in C++17 and C++20. If a C++
 * program gets an error in another header of libstdc++, include that header before windows.h. Or
 * define HOLDFAST_NO_OLD_SAL: then the old marks are missing, and the program compiles faster.
 * glibc uses these names only for parameters in declarations, where the name may be omitted.
 * `__reserved`, `__success`, `__callback` and the like are left alone: system headers have members
 * of these names, and an empty macro would change their structures without a warning. */
#ifndef HOLDFAST_SAL_H
#define HOLDFAST_SAL_H

#ifndef HOLDFAST_NO_OLD_SAL
#define __in
#define __out
#define __inout
#define __in_opt
#define __out_opt
#define __inout_opt
#define __in_z
#define __in_z_opt
#define __in_bcount(size)
#define __in_bcount_opt(size)
#define __in_ecount(size)
#define __in_ecount_opt(size)
#define __in_ecount_z(size)
#define __out_bcount(size)
#define __out_bcount_opt(size)
#define __out_bcount_part(size, length)
#define __out_bcount_part_opt(size, length)
#define __out_ecount(size)
#define __out_ecount_opt(size)
#define __out_ecount_part(size, length)
#define __out_ecount_part_opt(size, length)
#define __out_ecount_z(size)
#define __out_z
#define __inout_bcount(size)
#define __inout_bcount_opt(size)
#define __inout_ecount(size)
#define __inout_ecount_opt(size)
#define __inout_z
#define __deref_in
#define __deref_in_opt
#define __deref_inout
#define __deref_inout_opt
#define __deref_out
#define __deref_out_opt
#define __deref_opt_out
#define __deref_opt_out_opt
#define __deref_out_bcount(size)
#define __deref_out_ecount(size)
#define __in_opt_z
#define __out_z_opt
#define __inout_z_opt
#define __in_ecount_z_opt(size)
#define __in_bcount_z(size)
#define __out_bcount_z(size)
#define __out_ecount_z_opt(size)
#define __out_ecount_full(size)
#define __out_bcount_full(size)
#define __inout_ecount_z(size)
#define __inout_ecount_part(size, length)
#define __inout_bcount_part(size, length)
#define __deref_out_z
#define __deref_out_z_opt
#define __deref_out_ecount_opt(size)
#define __deref_out_bcount_opt(size)
#define __field_ecount(size)
#define __field_bcount(size)
#define __format_string
#define __analysis_assume(expression)
#define __checkReturn
#define __nullterminated
#define __nullnullterminated
#endif

#define _In_
#define _In_opt_
#define _In_z_
#define _In_opt_z_
#define _In_reads_(size)
#define _In_reads_opt_(size)
#define _In_reads_z_(size)
#define _In_reads_bytes_(size)
#define _In_reads_bytes_opt_(size)
#define _In_reads_or_z_(size)
#define _In_range_(low, high)
#define _Out_
#define _Out_opt_
#define _Out_writes_(size)
#define _Out_writes_opt_(size)
#define _Out_writes_z_(size)
#define _Out_writes_opt_z_(size)
#define _Out_writes_to_(size, count)
#define _Out_writes_to_opt_(size, count)
#define _Out_writes_all_(size)
#define _Out_writes_bytes_(size)
#define _Out_writes_bytes_opt_(size)
#define _Out_writes_bytes_to_(size, count)
#define _Out_writes_bytes_to_opt_(size, count)
#define _Out_writes_bytes_all_(size)
#define _Out_range_(low, high)
#define _Inout_
#define _Inout_opt_
#define _Inout_z_
#define _Inout_opt_z_
#define _Inout_updates_(size)
#define _Inout_updates_opt_(size)
#define _Inout_updates_z_(size)
#define _Inout_updates_to_(size, count)
#define _Inout_updates_bytes_(size)
#define _Inout_updates_bytes_opt_(size)
#define _Inout_updates_bytes_to_(size, count)
#define _Outptr_
#define _Outptr_opt_
#define _Outptr_result_maybenull_
#define _Outptr_opt_result_maybenull_
#define _Outptr_result_z_
#define _Outptr_opt_result_z_
#define _Outptr_result_maybenull_z_
#define _Outptr_result_buffer_(size)
#define _Outptr_result_bytebuffer_(size)
#define _Outptr_result_nullonfailure_
#define _COM_Outptr_
#define _COM_Outptr_opt_
#define _Outref_
#define _Ret_
#define _Ret_opt_
#define _Ret_z_
#define _Ret_maybenull_
#define _Ret_maybenull_z_
#define _Ret_notnull_
#define _Ret_null_
#define _Ret_writes_(size)
#define _Ret_writes_bytes_(size)
#define _Ret_range_(low, high)
#define _Reserved_
#define _Const_
#define _Success_(expression)
#define _Return_type_success_(expression)
#define _On_failure_(annotations)
#define _When_(expression, annotations)
#define _At_(target, annotations)
#define _Field_size_(size)
#define _Field_size_opt_(size)
#define _Field_size_bytes_(size)
#define _Field_size_bytes_opt_(size)
#define _Field_size_bytes_full_(size)
#define _Field_size_full_(size)
#define _Field_range_(low, high)
#define _Field_z_
#define _Struct_size_bytes_(size)
#define _Check_return_
#define _Must_inspect_result_
#define _Printf_format_string_
#define _Null_terminated_
#define _NullNull_terminated_
#define _Notnull_
#define _Maybenull_
#define _Null_
#define _Pre_
#define _Pre_z_
#define _Pre_valid_
#define _Pre_notnull_
#define _Pre_maybenull_
#define _Post_
#define _Post_z_
#define _Post_valid_
#define _Post_invalid_
#define _Post_ptr_invalid_
#define _Post_notnull_
#define _Prepost_
#define _Valid_
#define _Use_decl_annotations_
#define _Analysis_assume_(expression)
#define _Frees_ptr_
#define _Frees_ptr_opt_
#define _Function_class_(name)
#define _IRQL_requires_max_(level)
#define _In_reads_opt_z_(size)
#define _Inout_updates_opt_z_(size)
#define _Inout_updates_to_opt_(size, count)
#define _Inout_updates_bytes_to_opt_(size, count)
#define _Out_writes_all_opt_(size)
#define _Out_writes_bytes_all_opt_(size)
#define _Outptr_opt_result_buffer_(size)
#define _Outptr_opt_result_bytebuffer_(size)
#define _Outptr_result_buffer_maybenull_(size)
#define _Outptr_result_bytebuffer_maybenull_(size)
#define _Outptr_opt_result_maybenull_z_
#define _Deref_out_
#define _Deref_out_opt_
#define _Deref_out_z_
#define _Deref_post_z_
#define _In_count_(size)
#define _In_bytecount_(size)
#define _Out_cap_(size)
#define _Out_z_cap_(size)
#define _Out_bytecap_(size)
#define _Always_(annotations)
#define _Pre_satisfies_(expression)
#define _Post_satisfies_(expression)
#define _Post_equal_to_(expression)
#define _Post_equals_last_error_
#define _Post_maybenull_
#define _Post_writable_byte_size_(size)
#define _Post_readable_size_(size)
#define _Result_nullonfailure_
#define _Field_size_part_(size, count)
#define _Scanf_format_string_
#define _Check_return_opt_
#define _Acquires_lock_(lock)
#define _Releases_lock_(lock)
#define _Requires_lock_held_(lock)
#define _Requires_lock_not_held_(lock)
#define _Guarded_by_(lock)
#define _Interlocked_operand_

#endif
