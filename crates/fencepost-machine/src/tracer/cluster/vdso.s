# A shared library that replaces the kernel's vDSO. It reads the clocks from the block that `vdso.rs` describes.
# Every 256th reading is a system call, so that the tracer notices a loop that waits for the clock.

.pushsection .rodata.fencepost_vdso, "a"
.balign 16
.globl fencepost_vdso
.hidden fencepost_vdso
fencepost_vdso:
.Lvdso:
    # The ELF header: 64 bits, little-endian, a shared library for x86-64 with two segments and no sections.
    .byte 0x7f, 'E', 'L', 'F', 2, 1, 1, 0
    .quad 0
    .short 3, 62
    .long 1
    .quad 0, .Lsegments - .Lvdso, 0
    .long 0
    .short 64, 56, 2, 64, 0, 0
.Lsegments:
    # PT_LOAD and PT_DYNAMIC.
    .long 1, 5
    .quad 0, 0, 0, {size}, {size}, 4096
    .long 2, 4
    .quad .Ldynamic - .Lvdso, .Ldynamic - .Lvdso, .Ldynamic - .Lvdso
    .quad .Lsymbols - .Ldynamic, .Lsymbols - .Ldynamic, 8
.Ldynamic:
    # DT_HASH, DT_STRTAB, DT_SYMTAB, DT_STRSZ, DT_SYMENT, DT_SONAME, DT_VERSYM, DT_VERDEF, DT_VERDEFNUM.
    .quad 4, .Lhash - .Lvdso, 5, .Lnames - .Lvdso, 6, .Lsymbols - .Lvdso, 10, .Lcode - .Lnames, 11, 24
    .quad 14, .Llibrary_name - .Lnames
    .quad 0x6ffffff0, .Lsymbol_versions - .Lvdso, 0x6ffffffc, .Lversions - .Lvdso, 0x6ffffffd, 2, 0, 0
.Lsymbols:
    # An empty entry, and three global functions.
    .quad 0, 0, 0
    .long .Lclock_gettime_name - .Lnames, 0x10012
    .quad .Lclock_gettime - .Lvdso, .Lgettimeofday - .Lclock_gettime
    .long .Lgettimeofday_name - .Lnames, 0x10012
    .quad .Lgettimeofday - .Lvdso, .Ltime - .Lgettimeofday
    .long .Ltime_name - .Lnames, 0x10012
    .quad .Ltime - .Lvdso, .Lcounted_call - .Ltime
.Lhash:
    # One bucket, whose chain has all symbols.
    .long 1, 4, 1, 0, 2, 3, 0
.Lsymbol_versions:
    .short 0, 2, 2, 2
.Lversions:
    # The library itself, and LINUX_2.6. Each has the ELF hash of its name.
    .short 1, 1, 1, 1
    .long 0xdeebfa1, 20, 28, .Llibrary_name - .Lnames, 0
    .short 1, 0, 2, 1
    .long 0x3ae75f6, 20, 0, .Lversion_name - .Lnames, 0
.Lnames:
    .byte 0
.Llibrary_name: .asciz "linux-vdso.so.1"
.Lversion_name: .asciz "LINUX_2.6"
.Lclock_gettime_name: .asciz "__vdso_clock_gettime"
.Lgettimeofday_name: .asciz "__vdso_gettimeofday"
.Ltime_name: .asciz "__vdso_time"

.Lcode:
.Lclock_gettime:
    mov eax, {clock_gettime}
    xor edx, edx
    cmp edi, 31
    ja .Lcall
    mov r8, [rip + .Lblock]
    lea r9, [r8 + {monotonic}]
    mov ecx, {monotonic_ids}
    bt ecx, edi
    jc .Lcopy
    lea r9, [r8 + {wall}]
    mov ecx, {wall_ids}
    bt ecx, edi
    jnc .Lcall
.Lcopy:
    inc byte ptr [r8 + {readings}]
    jz .Lcounted_call
    mov rax, [r9]
    mov [rsi], rax
    mov rax, [r9 + 8]
    mov [rsi + 8], rax
    xor eax, eax
    ret

.Lgettimeofday:
    mov eax, {gettimeofday}
    mov r8, [rip + .Lblock]
    inc byte ptr [r8 + {readings}]
    jz .Lcounted_call
    xor eax, eax
    test rsi, rsi
    jz .Lhas_zone
    mov [rsi], rax
.Lhas_zone:
    test rdi, rdi
    jz .Lreturn
    mov rcx, [r8 + {timeval}]
    mov [rdi], rcx
    mov rcx, [r8 + {timeval} + 8]
    mov [rdi + 8], rcx
    ret

.Ltime:
    mov eax, {time}
    mov r8, [rip + .Lblock]
    inc byte ptr [r8 + {readings}]
    jz .Lcounted_call
    mov rax, [r8 + {wall}]
    test rdi, rdi
    jz .Lreturn
    mov [rdi], rax
    ret

.Lcounted_call:
    mov edx, {mark}
.Lcall:
    syscall
.Lreturn:
    ret

.org .Lvdso + {size} - 8
.Lblock:
    .quad 0
.popsection
