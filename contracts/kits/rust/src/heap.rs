// SPDX-License-Identifier: Apache-2.0
//! Hands out memory, and uses freed blocks again.
//!
//! Blocks have no header, since Rust names the size of what it frees. A small free block waits in
//! the bin of its size, which takes constant fuel. The others are in a list by address, where
//! neighbours merge. The bins are emptied into that list only when memory runs out.
//!
//! SAFETY: Free blocks lie below the top, belong to the heap alone, and have room for a `Free`.
//! Rust's sizes are below half of the address space, and so are the heap's addresses, so no sum
//! wraps. Checks for that would cost fuel in each allocation.

use core::ptr::null_mut;

struct Free {
    next: *mut Free,
    size: usize,
}

/// Each address and size is a multiple of it.
const UNIT: usize = size_of::<Free>();
const BINS: usize = 32;

fn round_up(value: usize, unit: usize) -> usize {
    value.wrapping_add(unit.wrapping_sub(1)) & unit.wrapping_neg()
}

pub trait Memory {
    /// The first address, a multiple of 16.
    fn base(&self) -> usize;
    /// Makes the addresses below `end` usable, if it can.
    fn reach(&self, end: usize) -> bool;
}

pub struct Heap<M> {
    memory: M,
    /// The bytes from the base to the top, above which all is free.
    used: usize,
    bins: [*mut Free; BINS],
    list: *mut Free,
}

impl<M: Memory> Heap<M> {
    pub const fn new(memory: M) -> Self {
        Heap { memory, used: 0, bins: [null_mut(); BINS], list: null_mut() }
    }

    pub unsafe fn allocate(&mut self, size: usize, align: usize) -> Option<usize> {
        let size = round_up(size, UNIT);
        match self.bins.get_mut(size / UNIT) {
            Some(bin) if !bin.is_null() && align <= UNIT => {
                Some(core::mem::replace(bin, (**bin).next) as usize)
            }
            _ => self.allocate_new(size, align),
        }
    }

    unsafe fn allocate_new(&mut self, size: usize, align: usize) -> Option<usize> {
        let slack = align.saturating_sub(UNIT);
        let whole = size.wrapping_add(slack);
        let block = self.take(whole).or_else(|| {
            self.empty_bins();
            self.take(whole)
        })?;
        let start = round_up(block, align);
        if slack > 0 {
            let before = start.wrapping_sub(block);
            self.free(block, before);
            self.free(start.wrapping_add(size), slack.wrapping_sub(before));
        }
        Some(start)
    }

    pub unsafe fn free(&mut self, start: usize, size: usize) {
        let size = round_up(size, UNIT);
        match self.bins.get_mut(size / UNIT) {
            Some(_) if size == 0 => {}
            Some(bin) => {
                (start as *mut Free).write(Free { next: *bin, size });
                *bin = start as *mut Free;
            }
            None => self.merge(start, size),
        }
    }

    /// False: the block must move, and nothing has changed.
    pub unsafe fn resize(&mut self, start: usize, old: usize, new: usize) -> bool {
        let end = start.wrapping_add(round_up(old, UNIT));
        let new_end = start.wrapping_add(round_up(new, UNIT));
        if end == self.top() {
            return self.move_top(new_end);
        }
        end.checked_sub(new_end).map(|rest| self.free(new_end, rest)).is_some()
    }

    fn top(&self) -> usize {
        self.memory.base().wrapping_add(self.used)
    }

    fn move_top(&mut self, top: usize) -> bool {
        let fits = self.memory.reach(top);
        if fits {
            self.used = top.wrapping_sub(self.memory.base());
        }
        fits
    }

    unsafe fn take(&mut self, size: usize) -> Option<usize> {
        let mut link = &raw mut self.list;
        while !(*link).is_null() {
            let block = *link;
            if let Some(rest) = (*block).size.checked_sub(size) {
                *link = (*block).next;
                self.free((block as usize).wrapping_add(size), rest);
                return Some(block as usize);
            }
            link = &raw mut (*block).next;
        }
        let start = self.top();
        self.move_top(start.wrapping_add(size)).then_some(start)
    }

    unsafe fn merge(&mut self, mut start: usize, size: usize) {
        let (mut end, top) = (start.wrapping_add(size), self.top());
        let mut link = &raw mut self.list;
        while !(*link).is_null() && *link as usize <= end {
            let block = *link;
            let block_end = (block as usize).wrapping_add((*block).size);
            if block_end < start {
                link = &raw mut (*block).next;
            } else {
                (start, end) = (start.min(block as usize), end.max(block_end));
                *link = (*block).next;
            }
        }
        if end == top {
            self.used = start.wrapping_sub(self.memory.base());
        } else {
            (start as *mut Free).write(Free { next: *link, size: end.wrapping_sub(start) });
            *link = start as *mut Free;
        }
    }

    unsafe fn empty_bins(&mut self) {
        for bin in 0..BINS {
            while !self.bins[bin].is_null() {
                let block = self.bins[bin];
                self.bins[bin] = (*block).next;
                self.merge(block as usize, (*block).size);
            }
        }
    }
}
