//! An allocator for programs that simulate many runs. It has two features:
//!
//! - Free lists. A run allocates many small, short-lived blocks. While a [`SmallBlocks`] guard exists,
//!   freed blocks are cached for reuse, which is much faster than the system allocator.
//! - Snapshots. If all memory of a run is in one [`Region`], a copy of the region saves the whole run,
//!   futures included. Pointers stay valid, because the copy is restored to the same addresses.
//!
//! All other allocations go to the system allocator. Neither feature is available unless the program
//! installs [`RunAllocator`].

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::{Cell, UnsafeCell};
use std::hint::black_box;
use std::marker::PhantomData;
use std::mem::MaybeUninit;
use std::ptr::{copy_nonoverlapping, null_mut};

/// The largest allocation served from the small-block free lists. It is big enough for the future of a lock
/// call.
const SMALL: usize = 2040;
/// The alignment of all blocks in the free lists, the same as the system allocator's.
const ALIGN: usize = 16;
const CLASSES: usize = SMALL / ALIGN + 1;
/// The maximum length of a free list. Further blocks are returned to the system allocator.
const MAX_CACHED: u32 = 256;
/// The size of a region. Only the part that is used takes memory.
const REGION: usize = 1 << 28;

/// An allocator that caches small blocks and supports snapshots of a run. Install it as the
/// `#[global_allocator]`.
#[derive(Clone, Copy, Debug)]
pub struct RunAllocator;

/// Returns freed memory to the operating system. glibc would keep as much as the largest run of each thread has needed.
#[doc(hidden)]
pub fn return_free_memory() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    // SAFETY: the call has no preconditions, and changes no block that is in use.
    unsafe {
        libc::malloc_trim(0);
    }
}

/// The lists of free blocks that a run uses.
#[repr(C)]
struct Pool {
    small: [List; CLASSES],
    /// Free lists for larger blocks, indexed by the base-2 logarithm of their size. Only used in a `Region`.
    large: [*mut Block; usize::BITS as usize],
    /// Where the unused part of the region begins and where it ends. Both are 0 outside a region.
    next: usize,
    end: usize,
    /// Whether an allocation did not fit into the region, so that the run can no longer be restored.
    has_escaped: bool,
}

#[derive(Clone, Copy)]
struct List {
    first: *mut Block,
    length: u32,
}

struct Block {
    next: *mut Block,
}

// An allocator must not use thread-locals with destructors. So the lists are emptied when the last
// `SmallBlocks` of the thread is dropped.
thread_local! {
    /// The pool that this thread uses; null if it uses the system's allocator.
    static ACTIVE: Cell<*mut Pool> = const { Cell::new(null_mut()) };
    static POOL: UnsafeCell<Pool> = const { UnsafeCell::new(Pool::between(0, 0)) };
    /// The number of `SmallBlocks` on this thread.
    static USERS: Cell<u32> = const { Cell::new(0) };
}

/// A guard that switches this thread's allocations to another pool. Dropping it restores the previous pool.
pub(crate) struct Activation(*mut Pool);

impl Activation {
    fn of(pool: *mut Pool) -> Activation {
        Activation(ACTIVE.replace(pool))
    }
}

impl Drop for Activation {
    fn drop(&mut self) {
        ACTIVE.set(self.0);
    }
}

/// A guard that caches this thread's small allocations in free lists while any instance is alive.
pub(crate) struct SmallBlocks {
    /// Makes the type `!Send`, because the free lists are thread-local.
    _of_thread: PhantomData<*mut ()>,
}

impl Default for SmallBlocks {
    fn default() -> SmallBlocks {
        USERS.set(USERS.get() + 1);
        if ACTIVE.get().is_null() {
            ACTIVE.set(POOL.with(UnsafeCell::get));
        }
        SmallBlocks { _of_thread: PhantomData }
    }
}

impl Drop for SmallBlocks {
    fn drop(&mut self) {
        USERS.set(USERS.get() - 1);
        if USERS.get() > 0 {
            return;
        }
        let pool = POOL.with(UnsafeCell::get);
        if ACTIVE.get() == pool {
            ACTIVE.set(null_mut());
        }
        // SAFETY: the pool is only used by this thread, and is not active any more.
        for (class, list) in unsafe { &mut (*pool).small }.iter_mut().enumerate() {
            while let Some(block) = list.pop() {
                // SAFETY: a block in a list is free, and was allocated with the layout of its class.
                unsafe { System.dealloc(block, layout_of(class)) };
            }
        }
    }
}

/// The size class of a small block; `None` for other blocks. Sizes are rounded up to what the system
/// allocator would hand out anyway.
#[inline]
fn class_of(layout: Layout) -> Option<usize> {
    (layout.size() <= SMALL && layout.align() <= ALIGN).then(|| (layout.size() + 7) / ALIGN)
}

#[inline]
fn layout_of(class: usize) -> Layout {
    // SAFETY: the size is small, and the alignment is a power of two.
    unsafe { Layout::from_size_align_unchecked(class * ALIGN + 8, ALIGN) }
}

impl List {
    #[inline]
    fn pop(&mut self) -> Option<*mut u8> {
        if self.first.is_null() {
            return None;
        }
        let block = self.first;
        // SAFETY: a block in a list is free and holds the address of the next one.
        self.first = unsafe { (*block).next };
        self.length -= 1;
        Some(block.cast())
    }

    #[inline]
    fn push(&mut self, block: *mut u8) {
        let block: *mut Block = block.cast();
        // SAFETY: the block is free, aligned, and large enough for an address.
        unsafe { (*block).next = self.first };
        self.first = block;
        self.length += 1;
    }
}

impl Pool {
    const fn between(next: usize, end: usize) -> Pool {
        let empty = List { first: null_mut(), length: 0 };
        let large = [null_mut(); usize::BITS as usize];
        Pool { small: [empty; CLASSES], large, next, end, has_escaped: false }
    }

    #[inline]
    fn is_region(&self) -> bool {
        self.end != 0
    }

    /// Whether a block is in the region.
    fn contains(&self, block: *mut u8) -> bool {
        let start = &raw const *self as usize;
        (start..self.end).contains(&(block as usize))
    }

    #[inline]
    fn may_cache(&self, block: *mut u8, class: usize) -> bool {
        if self.is_region() { self.contains(block) } else { self.small[class].length < MAX_CACHED }
    }

    fn new_small(&mut self, class: usize) -> *mut u8 {
        let layout = layout_of(class);
        if self.is_region() {
            return self.bump(layout.size().next_multiple_of(ALIGN), layout);
        }
        // SAFETY: the size is not zero.
        unsafe { System.alloc(layout) }
    }

    /// Allocates a block from the unused part of the region. Falls back to the system allocator if it does
    /// not fit.
    fn bump(&mut self, size: usize, layout: Layout) -> *mut u8 {
        if layout.align() > ALIGN || self.end - self.next < size {
            self.has_escaped = true;
            // SAFETY: the size is not zero.
            return unsafe { System.alloc(layout) };
        }
        self.next += size;
        (self.next - size) as *mut u8
    }

    fn new_large(&mut self, layout: Layout) -> *mut u8 {
        let size = layout.size().next_power_of_two();
        let first = &mut self.large[size.trailing_zeros() as usize];
        if layout.align() > ALIGN || first.is_null() {
            return self.bump(size, layout);
        }
        let block = *first;
        // SAFETY: as in `List::pop`.
        *first = unsafe { (*block).next };
        block.cast()
    }

    fn free_large(&mut self, block: *mut u8, layout: Layout) {
        let first = &mut self.large[layout.size().next_power_of_two().trailing_zeros() as usize];
        let block: *mut Block = block.cast();
        // SAFETY: as in `List::push`.
        unsafe { (*block).next = *first };
        *first = block;
    }
}

/// Allocates a block that no free list can supply. The size must not be zero.
#[cold]
#[inline(never)]
unsafe fn allocate_uncached(layout: Layout) -> *mut u8 {
    // SAFETY: only this thread uses the active pool.
    match (class_of(layout), unsafe { ACTIVE.get().as_mut() }) {
        (Some(class), Some(pool)) => pool.new_small(class),
        (None, Some(pool)) if pool.is_region() => pool.new_large(layout),
        // SAFETY: the size is not zero, as the caller promises.
        (class, _) => unsafe { System.alloc(class.map_or(layout, layout_of)) },
    }
}

/// Frees a block that cannot be cached in a small-block free list. It must have been allocated with `layout`.
#[cold]
#[inline(never)]
unsafe fn free_uncached(block: *mut u8, layout: Layout) {
    // SAFETY: only this thread uses the active pool.
    match unsafe { ACTIVE.get().as_mut() }.filter(|pool| pool.is_region()) {
        Some(region) if region.contains(block) => region.free_large(block, layout),
        // Never free a block from outside the region: a restored snapshot may still use it.
        Some(_) => {}
        // SAFETY: the block was allocated with this layout, as the caller promises.
        None => unsafe { System.dealloc(block, class_of(layout).map_or(layout, layout_of)) },
    }
}

// SAFETY: a block is either in use or in exactly one free list. All blocks in a list have the same size and
// alignment. Blocks from the system allocator are returned to it with their original layout: that of their
// size class if they have one, and the requested layout otherwise.
unsafe impl GlobalAlloc for RunAllocator {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: only this thread uses the active pool. The caller promises that the size is not zero.
        unsafe {
            let cached = ACTIVE.get().as_mut().and_then(|pool| pool.small[class_of(layout)?].pop());
            cached.unwrap_or_else(|| allocate_uncached(layout))
        }
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: only this thread uses the active pool. The block was allocated with this layout.
        unsafe {
            match (class_of(layout), ACTIVE.get().as_mut()) {
                (Some(class), Some(pool)) if pool.may_cache(block, class) => pool.small[class].push(block),
                _ => free_uncached(block, layout),
            }
        }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        if class_of(layout).is_none() && ACTIVE.get().is_null() {
            // SAFETY: the caller promises that the size is not zero.
            return unsafe { System.alloc_zeroed(layout) };
        }
        // SAFETY: the caller promises that the size is not zero, and the new block holds `layout.size()`
        // bytes.
        unsafe {
            let block = self.alloc(layout);
            if !block.is_null() {
                block.write_bytes(0, layout.size());
            }
            block
        }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // SAFETY: the caller promises that the size fits the alignment.
        let new_layout = unsafe { Layout::from_size_align_unchecked(size, layout.align()) };
        let (old_class, new_class) = (class_of(layout), class_of(new_layout));
        if old_class.is_some() && old_class == new_class {
            return block;
        }
        // SAFETY: the active pool is only used by this thread.
        let is_region = unsafe { ACTIVE.get().as_ref() }.is_some_and(Pool::is_region);
        // SAFETY: the old block is valid for its size, the new one for the new size.
        unsafe {
            if old_class.is_none() && new_class.is_none() && !is_region {
                return System.realloc(block, layout, size);
            }
            let new = self.alloc(new_layout);
            if !new.is_null() {
                copy_nonoverlapping(block, new, layout.size().min(size));
                self.dealloc(block, layout);
            }
            new
        }
    }
}

/// An arena that holds all memory of a run, so that the run can be saved and restored.
///
/// Callers must follow three rules. Everything that changes between [`Region::save`] and [`Region::restore`]
/// must be in the region, not on the stack. Nothing outside may refer to anything inside. Reference counts of
/// outside values must not change, so the run needs its own copies.
pub(crate) struct Region {
    start: *mut Pool,
    /// The last snapshot of the region, including uninitialised padding.
    saved: Vec<MaybeUninit<CacheLine>>,
}

/// The unit in which regions are copied. A copy is faster if both sides are aligned.
#[repr(align(64))]
struct CacheLine {
    _bytes: [u8; 64],
}

impl Region {
    const LAYOUT: Layout = match Layout::from_size_align(REGION, 4096) {
        Ok(layout) => layout,
        Err(_) => panic!("a region has a valid size"),
    };

    /// Returns an empty region; `None` if the program does not use [`RunAllocator`].
    pub fn new() -> Option<Region> {
        let region = Region::reserve()?;
        let is_used = {
            let _active = region.enter();
            let probe = black_box(Box::new(0u64));
            // SAFETY: the pool is valid as long as the region.
            unsafe { (*region.start).contains((&raw const *probe).cast_mut().cast()) }
        };
        is_used.then_some(region)
    }

    /// Returns an empty region; `None` if there is no memory for it.
    fn reserve() -> Option<Region> {
        // SAFETY: the size is not zero.
        let start: *mut Pool = unsafe { System.alloc(Region::LAYOUT) }.cast();
        if start.is_null() {
            return None;
        }
        let mut region = Region { start, saved: Vec::new() };
        region.clear();
        Some(region)
    }

    /// Forgets all allocations.
    pub fn clear(&mut self) {
        let (first, end) = (self.start as usize + size_of::<Pool>(), self.start as usize + REGION);
        // SAFETY: the memory is large enough and aligned.
        unsafe { self.start.write(Pool::between(first.next_multiple_of(ALIGN), end)) };
    }

    /// Directs this thread's allocations into the region until the returned guard is dropped.
    #[must_use]
    pub fn enter(&self) -> Activation {
        Activation::of(self.start)
    }

    /// Runs `work` with its allocations temporarily placed outside the region.
    pub fn outside<T>(work: impl FnOnce() -> T) -> T {
        let _active = Activation::of(null_mut());
        work()
    }

    /// Whether an allocation did not fit into the region. If so, the run cannot be restored.
    pub fn has_escaped(&self) -> bool {
        // SAFETY: the pool is valid as long as the region.
        unsafe { (*self.start).has_escaped }
    }

    /// Saves the content of the region.
    #[inline(never)]
    pub fn save(&mut self) {
        let saved = &mut self.saved;
        // SAFETY: the region is a whole number of cache lines, and nobody writes to it meanwhile.
        Region::outside(|| unsafe {
            let used = ((*self.start).next - self.start as usize).div_ceil(size_of::<CacheLine>());
            saved.clear();
            saved.reserve(used);
            copy_nonoverlapping(self.start.cast(), saved.as_mut_ptr(), used);
            saved.set_len(used);
        });
    }

    /// Restores the content that was saved last.
    #[inline(never)]
    pub fn restore(&self) {
        // SAFETY: the saved content is that of the beginning of the region. Whatever lies after it
        // is unused in the restored state.
        unsafe { copy_nonoverlapping(self.saved.as_ptr(), self.start.cast(), self.saved.len()) };
    }
}

impl Drop for Region {
    fn drop(&mut self) {
        // SAFETY: allocated in `new` with this layout.
        unsafe { System.dealloc(self.start.cast(), Region::LAYOUT) };
    }
}

#[cfg(test)]
mod tests;
