// SPDX-License-Identifier: Apache-2.0
//! What a module needs without the standard library: an allocator and a panic handler.

use core::alloc::{GlobalAlloc, Layout};
use core::arch::wasm32::{memory_grow, memory_size};
use core::cell::Cell;
use core::fmt::Write;

const PAGE_BYTES: usize = 65536;

extern "C" {
    /// The linker puts it behind the stack and the data.
    static __heap_base: u8;
}

/// Each call has new memory, so blocks are handed out in order. Only the newest one is resized
/// in place or used again.
struct Heap {
    top: Cell<usize>,
}

// SAFETY: A contract has one thread.
unsafe impl Sync for Heap {}

#[global_allocator]
static HEAP: Heap = Heap { top: Cell::new(0) };

impl Heap {
    /// Makes the block at `start` the newest one.
    fn place(&self, start: usize, size: usize) -> *mut u8 {
        let end = start.saturating_add(size);
        let missing = end.div_ceil(PAGE_BYTES).saturating_sub(memory_size(0));
        crate::require(missing == 0 || memory_grow(0, missing) != usize::MAX, "out of memory");
        self.top.set(end);
        start as *mut u8
    }

    fn is_newest(&self, block: *mut u8, layout: Layout) -> bool {
        (block as usize).wrapping_add(layout.size()) == self.top.get()
    }
}

// SAFETY: Live blocks lie between the base and the top, and do not overlap.
unsafe impl GlobalAlloc for Heap {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let top = self.top.get().max(&raw const __heap_base as usize);
        let mask = layout.align().wrapping_sub(1);
        self.place(top.wrapping_add(mask) & !mask, layout.size())
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        if self.is_newest(block, layout) {
            self.top.set(block as usize);
        }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        if self.is_newest(block, layout) {
            return self.place(block as usize, size);
        }
        let moved = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
        moved.copy_from_nonoverlapping(block, size.min(layout.size()));
        moved
    }
}

/// The beginning of a message: the ledger keeps 256 bytes.
struct Message {
    bytes: [u8; 256],
    count: usize,
}

impl Write for Message {
    fn write_str(&mut self, text: &str) -> core::fmt::Result {
        for (place, byte) in self.bytes.iter_mut().skip(self.count).zip(text.bytes()) {
            *place = byte;
            self.count += 1;
        }
        Ok(())
    }
}

#[panic_handler]
fn panic(info: &core::panic::PanicInfo) -> ! {
    let mut message = Message { bytes: [0; 256], count: 0 };
    let _ = write!(message, "{}", info.message());
    crate::fail(message.bytes.get(..message.count).unwrap_or_default())
}
