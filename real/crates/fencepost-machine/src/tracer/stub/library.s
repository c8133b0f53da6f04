# A shared library that replaces the kernel's vDSO. `library.rs` gives it its constants and its settings.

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
    .quad .Ltime - .Lvdso, .Lreading - .Ltime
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
# Each of these three puts the number of its system call into eax, and the offset of its clock into r9.
.Lclock_gettime:
    mov eax, {clock_gettime}
    cmp edi, 31
    ja .Lcall
    mov r9d, {monotonic}
    mov ecx, {monotonic_ids}
    bt ecx, edi
    jc .Lreading
    mov r9d, {wall}
    mov ecx, {wall_ids}
    bt ecx, edi
    jc .Lreading
    jmp .Lcall
.Lgettimeofday:
    mov eax, {gettimeofday}
    mov r9d, {wall}
    jmp .Lreading
.Ltime:
    mov eax, {time}
    mov r9d, {wall}

.Lreading:
    # Count the reading in edx, and add its stack depth to the bit set in r10.
    mov r8, [rip + .Lblock]
    mov ecx, esp
    shr ecx, 4
    mov r10, [r8 + {depths}]
    bts r10, rcx
    mov [r8 + {depths}], r10
    inc dword ptr [r8 + {readings}]
    mov edx, [r8 + {readings}]
    cmp edx, [r8 + {readings_per_call}]
    jae .Lcounted_call
    # A clock is one word, so a thread never sees half of an update. Split it into rax seconds and rdx nanoseconds.
    mov r11d, eax
    mov rax, [r8 + r9]
    xor edx, edx
    mov ecx, 1000000000
    div rcx
    cmp r11d, {clock_gettime}
    jne .Lolder_call
    mov [rsi], rax
    mov [rsi + 8], rdx
    xor eax, eax
    ret
.Lolder_call:
    test rdi, rdi
    jz .Lhas_time
    mov [rdi], rax
    cmp r11d, {time}
    je .Lreturn
    mov eax, edx
    xor edx, edx
    mov ecx, 1000
    div ecx
    mov [rdi + 8], rax
.Lhas_time:
    cmp r11d, {time}
    je .Lreturn
    # The time zone is UTC.
    xor eax, eax
    test rsi, rsi
    jz .Lreturn
    mov [rsi], rax
    ret

.Lcounted_call:
    # The tracer finds the count and the depths in the third and the fourth argument.
    mov dword ptr [r8 + {readings}], 0
    mov qword ptr [r8 + {depths}], 0
.Lcall:
    syscall
.Lreturn:
    ret

# A redirected call arrives here with the address of its `syscall` instruction in rcx. The stub either goes on after that
# instruction with the result, or goes back to it. Like the instruction, it changes only rax, rcx and r11.
.org .Lvdso + {status}
    cmp eax, {newfstatat}
    je .Lstatus
    cmp eax, {statx}
    je .Lstatus
    cmp eax, {fstat}
    je .Lstatus
    cmp eax, {stat}
    je .Lstatus
    cmp eax, {lstat}
    je .Lstatus
    jmp rcx
.Lstatus:
    # The caller may keep data in the 128 bytes below the stack pointer.
    sub rsp, 128
    push rcx
    push rdx
    push rsi
    push rdi
    push r8
    push r9
    push rax
    mov r9d, {own_call}
    syscall
    test rax, rax
    jnz .Lanswered

    # Put the address of the name into rsi. The times follow each other from r8 to r9, and have 16 bytes each.
    mov ecx, [rsp]
    lea r9, [r8 + 128]
    add r8, 64
    cmp ecx, {statx}
    je .Lhas_times
    lea r8, [rdx + {stat_times}]
    cmp ecx, {newfstatat}
    je .Lhas_stat
    lea r8, [rsi + {stat_times}]
    mov rsi, rdi
    cmp ecx, {fstat}
    cmove rsi, rax
.Lhas_stat:
    lea r9, [r8 + 48]
.Lhas_times:
    # Each change sets a time of the file to the real clock. Only the tracer knows the virtual time of a change.
    mov rcx, r8
    xor edi, edi
.Lnext_time:
    cmp rdi, [rcx]
    cmovl rdi, [rcx]
    add rcx, 16
    cmp rcx, r9
    jb .Lnext_time
    cmp rdi, [rip + .Lreal_start]
    jge .Lleave
    cmp rdi, {virtual_start}
    jl .Lanswered

    # The file is from before the run, but newer than the virtual clock. It has to look old, unless it is a source file.
    xor edx, edx
    test rsi, rsi
    jz .Lnext_old_time
.Lnext_byte:
    movzx ecx, byte ptr [rsi]
    jrcxz .Lhas_suffix
    shl edx, 8
    or edx, ecx
    inc rsi
    jmp .Lnext_byte
.Lhas_suffix:
    lea rsi, [rip + .Lsuffixes]
    mov edi, {suffixes}
.Lnext_suffix:
    mov ecx, edx
    and ecx, [rsi]
    cmp ecx, [rsi + 4]
    je .Lanswered
    add rsi, 8
    dec edi
    jnz .Lnext_suffix
.Lnext_old_time:
    cmp qword ptr [r8], {virtual_start}
    jl .Lis_old
    mov qword ptr [r8], {old_time}
    mov qword ptr [r8 + 8], 0
.Lis_old:
    add r8, 16
    cmp r8, r9
    jb .Lnext_old_time

.Lanswered:
    mov [rsp], rax
    add qword ptr [rsp + 48], 2
.Lleave:
    pop rax
    pop r9
    pop r8
    pop rdi
    pop rsi
    pop rdx
    pop rcx
    add rsp, 128
    jmp rcx

.org .Lvdso + {settings}
.Lblock:
    .quad 0
.Lreal_start:
    .quad 0
.Lsuffixes:
.org .Lvdso + {size}
.popsection
