// SPDX-License-Identifier: Apache-2.0
//! What a module needs from its environment: an allocator, and the end of a panic.

use crate::heap::{Heap, Memory};
use core::alloc::{GlobalAlloc, Layout};
use core::arch::wasm32::{memory_grow, memory_size};
use core::cell::UnsafeCell;

const PAGE_BYTES: usize = 65536;

extern "C" {
    /// The linker puts it behind the stack and the data.
    static __heap_base: u8;
}

struct Pages;

impl Memory for Pages {
    fn base(&self) -> usize {
        &raw const __heap_base as usize
    }

    fn reach(&self, end: usize) -> bool {
        let missing = end.div_ceil(PAGE_BYTES).saturating_sub(memory_size(0));
        missing == 0 || memory_grow(0, missing) != usize::MAX
    }
}

struct Allocator(UnsafeCell<Heap<Pages>>);

// SAFETY: A contract has one thread.
unsafe impl Sync for Allocator {}

#[global_allocator]
static ALLOCATOR: Allocator = Allocator(UnsafeCell::new(Heap::new(Pages)));

// SAFETY: The heap's blocks do not overlap, and none of its functions allocates.
unsafe impl GlobalAlloc for Allocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let block = (*self.0.get()).allocate(layout.size(), layout.align());
        block.unwrap_or_else(|| crate::fail("out of memory")) as *mut u8
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        (*self.0.get()).free(block as usize, layout.size())
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        if (*self.0.get()).resize(block as usize, layout.size(), size) {
            return block;
        }
        let moved = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
        moved.copy_from_nonoverlapping(block, size.min(layout.size()));
        self.dealloc(block, layout);
        moved
    }
}

/// Runs before each exported function. Without the hook, a panic of `std` traps with no message.
#[inline]
pub fn begin() {
    #[cfg(feature = "std")]
    std::panic::set_hook(std::boxed::Box::new(|info| {
        let formatted = info.payload().downcast_ref().map(std::string::String::as_str);
        crate::fail(formatted.or(info.payload().downcast_ref().copied()).unwrap_or("panic"))
    }));
}

#[cfg(all(not(feature = "std"), feature = "short-panics"))]
#[panic_handler]
fn panic(_: &core::panic::PanicInfo) -> ! {
    crate::fail("panic")
}

#[cfg(not(any(feature = "std", feature = "short-panics")))]
#[panic_handler]
fn panic(info: &core::panic::PanicInfo) -> ! {
    use core::fmt::Write;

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

    let mut message = Message { bytes: [0; 256], count: 0 };
    let _ = write!(message, "{}", info.message());
    crate::fail(message.bytes.get(..message.count).unwrap_or_default())
}
