//! Exercises the allocator at random, and checks every byte of every block. These tests are also meant to be
//! run under valgrind. The test program itself uses the system allocator, so its own bookkeeping is never in
//! a region.

use super::*;
use std::sync::Mutex;
use std::thread;

fn layout(size: usize, align: usize) -> Layout {
    Layout::from_size_align(size, align).expect("a valid layout")
}

/// A block in use. All of its bytes have the same value.
#[derive(Clone, Copy)]
struct FilledBlock {
    start: *mut u8,
    layout: Layout,
    byte: u8,
}

// SAFETY: a `FilledBlock` is the only user of its memory, so it may move to another thread.
unsafe impl Send for FilledBlock {}

impl FilledBlock {
    fn fill(start: *mut u8, layout: Layout, byte: u8) -> FilledBlock {
        assert!(!start.is_null() && start.addr().is_multiple_of(layout.align()), "{layout:?} at {start:p}");
        // SAFETY: the block is as large as its layout says.
        unsafe { start.write_bytes(byte, layout.size()) };
        FilledBlock { start, layout, byte }
    }

    /// Panics if somebody else has written to the block.
    fn check(&self, length: usize) {
        // SAFETY: the block is at least this long, and was filled.
        let bytes = unsafe { std::slice::from_raw_parts(self.start, length) };
        assert!(bytes.iter().all(|byte| *byte == self.byte), "{:?} was overwritten", self.layout);
    }

    fn free(self) {
        self.check(self.layout.size());
        // SAFETY: the block is freed once, with its own layout.
        unsafe { RunAllocator.dealloc(self.start, self.layout) };
    }
}

/// Allocates, resizes and frees blocks at random. Holds the live blocks and the random generator's state.
#[derive(Clone)]
struct RandomUser {
    blocks: Vec<FilledBlock>,
    seed: u64,
    most_align: usize,
}

impl RandomUser {
    fn new(seed: u64, most_align: usize) -> RandomUser {
        RandomUser { blocks: Vec::new(), seed, most_align }
    }

    fn below(&mut self, bound: usize) -> usize {
        self.seed = self.seed.wrapping_mul(0x5851_f42d_4c95_7f2d).wrapping_add(0x1405_7b7e_f767_814f);
        (self.seed >> 33) as usize % bound
    }

    /// A random allocation size: small, large, or close to one of the allocator's thresholds.
    fn size(&mut self) -> usize {
        match self.below(4) {
            0 => 1 + self.below(64),
            1 => SMALL - 20 + self.below(40),
            2 => 1 + self.below(SMALL),
            _ => 1 + self.below(20_000),
        }
    }

    fn step(&mut self) {
        let size = self.size();
        let choice = self.below(10);
        if choice < 5 || self.blocks.is_empty() {
            let align = (1 << self.below(13)).min(self.most_align);
            self.allocate(layout(size, align), choice == 0);
            return;
        }
        let index = self.below(self.blocks.len());
        let block = self.blocks.swap_remove(index);
        if choice < 8 { block.free() } else { self.resize(block, size) }
    }

    fn allocate(&mut self, layout: Layout, zeroed: bool) {
        // SAFETY: the size is not zero.
        let start =
            unsafe { if zeroed { RunAllocator.alloc_zeroed(layout) } else { RunAllocator.alloc(layout) } };
        if zeroed {
            FilledBlock { start, layout, byte: 0 }.check(layout.size());
        }
        let byte = self.below(256) as u8;
        self.blocks.push(FilledBlock::fill(start, layout, byte));
    }

    fn resize(&mut self, block: FilledBlock, size: usize) {
        block.check(block.layout.size());
        // SAFETY: the block has this layout, and the new size is not zero.
        let start = unsafe { RunAllocator.realloc(block.start, block.layout, size) };
        FilledBlock { start, ..block }.check(size.min(block.layout.size()));
        self.blocks.push(FilledBlock::fill(start, layout(size, block.layout.align()), block.byte));
    }

    fn check_all(&self) {
        self.blocks.iter().for_each(|block| block.check(block.layout.size()));
    }

    fn free_all(&mut self) {
        self.blocks.drain(..).for_each(FilledBlock::free);
    }
}

/// Live blocks stay intact while the free lists are switched on and off.
#[test]
fn no_block_is_given_twice() {
    for seed in 0..20 {
        let mut user = RandomUser::new(seed, 4096);
        (0..300).for_each(|_| user.step());
        let lists = SmallBlocks::default();
        (0..3_000).for_each(|_| user.step());
        let more = SmallBlocks::default();
        drop(lists);
        (0..300).for_each(|_| user.step());
        drop(more);
        (0..300).for_each(|_| user.step());
        user.check_all();
        user.free_all();
    }
}

/// Each thread frees blocks that other threads allocated, with and without its own free lists.
#[test]
fn a_block_can_be_freed_by_another_thread() {
    let shared: Mutex<Vec<FilledBlock>> = Mutex::default();
    let work = |seed: u64| {
        let mut user = RandomUser::new(seed, 64);
        for round in 0..100 {
            let _lists = (round % 3 != 0).then(SmallBlocks::default);
            (0..50).for_each(|_| user.step());
            // Hand half of this thread's blocks to the other threads, and take the ones that they left.
            let half = user.blocks.split_off(user.blocks.len() / 2);
            let others = std::mem::replace(&mut *shared.lock().expect("nobody panicked"), half);
            user.blocks.extend(others);
        }
        user.free_all();
    };
    thread::scope(|scope| (0..4).for_each(|seed| drop(scope.spawn(move || work(seed)))));
    shared.into_inner().expect("nobody panicked").into_iter().for_each(FilledBlock::free);
}

/// Restoring a region brings back all its blocks, no matter how often it is restored.
#[test]
fn a_region_goes_back() {
    for seed in 0..5 {
        let mut region = Region::reserve().expect("the region can be reserved");
        let mut outside = RandomUser::new(seed, 64);
        (0..100).for_each(|_| outside.step());
        {
            let _active = region.enter();
            let mut trunk = RandomUser::new(seed + 100, ALIGN);
            for _ in 0..10 {
                (0..200).for_each(|_| trunk.step());
                region.save();
                for branch in 0..5 {
                    let mut user = RandomUser { seed: branch, ..trunk.clone() };
                    (0..500).for_each(|_| user.step());
                    user.check_all();
                    region.restore();
                    trunk.check_all();
                }
            }
            // A block from outside the region is not reused, because a restored snapshot may still use it.
            let kept = outside.blocks.pop().expect("some blocks are in use");
            kept.free();
            (0..200).for_each(|_| trunk.step());
            kept.check(kept.layout.size());
            outside.blocks.push(kept);
            assert!(!region.has_escaped());
        }
        outside.free_all();
    }
}

/// A region reports allocations that did not fit into it, because the run cannot be restored after that.
#[test]
fn a_region_notices_what_it_cannot_hold() {
    let region = Region::reserve().expect("the region can be reserved");
    for too_much in [layout(64, 64), layout(REGION, 8)] {
        // SAFETY: each block is freed once, outside the region, where it came from.
        unsafe {
            let active = region.enter();
            assert!(!region.has_escaped());
            let block = RunAllocator.alloc(too_much);
            assert!(region.has_escaped());
            drop(active);
            RunAllocator.dealloc(block, too_much);
            (*region.start).has_escaped = false;
        }
    }
}

#[test]
fn a_run_gets_its_blocks_again() {
    let block = |size| layout(size, 8);
    // SAFETY: each block is freed once, with the layout that it was allocated with.
    unsafe {
        let outside = RunAllocator.alloc(block(24));
        let blocks = SmallBlocks::default();
        RunAllocator.dealloc(outside, block(24));
        let first = RunAllocator.alloc(block(20));
        assert_eq!(first, outside, "the same class");
        let other = RunAllocator.alloc(block(24));
        assert_ne!(other, first);
        assert_eq!(RunAllocator.realloc(other, block(24), 17), other);
        let grown = RunAllocator.realloc(other, block(17), 4_000);
        assert_eq!(RunAllocator.alloc(block(24)), other, "it was freed");
        drop(blocks);
        for (it, size) in [(first, 20), (grown, 4_000), (other, 24)] {
            RunAllocator.dealloc(it, block(size));
        }
    }
}

/// No region can be created without `RunAllocator`, which this crate's tests do not install.
#[test]
fn a_region_needs_the_allocator() {
    assert!(Region::new().is_none());
}
