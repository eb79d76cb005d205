; A guest of one boot sector. It writes 1, 2, 3, ... on its first serial line, about 18 lines a
; second. On the ACPI power button it writes "goodbye" and powers off. It obeys these letters on the
; serial line:
;
;   o  power off     p  report a panic (pvpanic)     i  ignore the power button from now on
;
; If its first hard disk begins with "tick", it adds 1 to the next four bytes there for each line.
;
; nasm -f bin -o counter.img counter.asm
;
; With -DFILL_MIB=n it first writes to n MiB of memory, above the first. No two words there are equal.
; With -DREWRITE_MIB=n, too, it changes each page of n MiB of that memory for each line.
        bits 16
        org 0x7c00

SERIAL_DATA     equ 0x3f8
SERIAL_STATUS   equ 0x3fd
HAS_INPUT       equ 0x01
TAKES_OUTPUT    equ 0x20
PM_STATUS       equ 0x600               ; SeaBIOS puts ACPI's registers here.
PM_ENABLE       equ 0x602
PM_CONTROL      equ 0x604
POWER_BUTTON    equ 0x0100
SLEEP_S5        equ 0x2000
PVPANIC         equ 0x505
READ_SECTOR     equ 0x0201              ; For the BIOS.
WRITE_SECTOR    equ 0x0301
SECTOR          equ 0x8000

%macro send 3                           ; port, register, value
        mov dx, %1
        mov %2, %3
        out dx, %2
%endmacro

        cli
        xor ebp, ebp                    ; The count.
        mov ds, bp
        mov es, bp
        mov ss, bp
        mov sp, 0x7c00
        cld
%ifdef FILL_MIB
        lgdt [descriptors]
        mov eax, cr0
        inc ax                          ; Only protected mode reaches beyond 1 MiB.
        mov cr0, eax
        mov bx, 8
        mov fs, bx
        mov edi, 1 << 20
fill:   mov [fs:edi], edi
        add edi, 4
        cmp edi, (1 + FILL_MIB) << 20
        jb fill
        dec ax
        mov cr0, eax
%endif
        sti
        send PM_ENABLE, ax, POWER_BUTTON

tick:   inc ebp
%ifdef REWRITE_MIB
        cli                             ; A change of mode flushes the emulated TLB. QEMU can miss a
        mov eax, cr0                    ; write to a page that has stayed in it.
        inc ax
        mov cr0, eax
        dec ax
        mov cr0, eax
        sti
        mov edi, 1 << 20
rewrite:
        mov [fs:edi], ebp
        add edi, 4096
        cmp edi, (1 + REWRITE_MIB) << 20
        jb rewrite
%endif
        call count_on_disk
        call write_count
        hlt                             ; Until the timer's next interrupt.
        mov dx, PM_STATUS
        in ax, dx
        test ax, POWER_BUTTON
        jnz shut_down
        mov dx, SERIAL_STATUS
        in al, dx
        test al, HAS_INPUT
        jz tick
        mov dx, SERIAL_DATA
        in al, dx
        cmp al, 'o'
        je power_off
        cmp al, 'p'
        je panic
        cmp al, 'i'
        jne tick
        send PM_ENABLE, ax, 0
        mov si, ignoring
        call write
        jmp tick

panic:  send PVPANIC, al, 1
        jmp halt

shut_down:
        mov si, goodbye
        call write
power_off:
        send PM_CONTROL, ax, SLEEP_S5
halt:   hlt
        jmp halt

count_on_disk:
        mov ax, READ_SECTOR
        call .disk
        jc .done
        cmp dword [SECTOR], 'tick'
        jne .done
        inc dword [SECTOR + 4]
        mov ax, WRITE_SECTOR
.disk:  mov bx, SECTOR
        mov cx, 1
        mov dx, 0x80
        int 0x13
.done:  ret

write_count:
        mov si, line_end
        mov eax, ebp
        mov ecx, 10
.digit: xor edx, edx
        div ecx
        add dl, '0'
        dec si
        mov [si], dl
        test eax, eax
        jnz .digit
        ; Falls through.

write:  mov dx, SERIAL_STATUS           ; Writes the text at si, up to its 0.
        in al, dx
        test al, TAKES_OUTPUT
        jz write
        lodsb
        test al, al
        jz .done
        mov dx, SERIAL_DATA
        out dx, al
        jmp write
.done:  ret

%ifdef FILL_MIB
descriptors:                            ; The unused first entry holds the table's limit and address.
        dw 15, descriptors, 0, 0
        dq 0x00cf92000000ffff           ; Writable data, 4 GiB from address 0.
%endif

goodbye:  db "goodbye", 10, 0
ignoring: db "ignoring", 10, 0
          times 10 db 0                 ; Room for the digits.
line_end: db 10, 0

        times 510 - ($ - $$) db 0
        dw 0xaa55
