// SPDX-License-Identifier: Apache-2.0
//! The keys of an ordered map, as a B+ tree of records.
//!
//! `NAME/node/N` is a node, and the root has the number 0. `NAME/nodes` is the last number used.
//! A node is a list of entries by key: `bytes u8 | key | child u32`. In a leaf each child is 0.
//! Otherwise a child has the keys from that of its entry on, and the first child also all lower
//! ones. A full node splits, and an empty one is deleted. Nodes never merge, so the height follows
//! the logarithm of all insertions.

use crate::{concat, delete, fail, get, get_amount, put, put_amount, Amount};
use alloc::vec::Vec;
use core::cmp::Ordering;

pub const KEY_BYTES_MAX: usize = 128;
/// Each byte that is written costs fuel. Half of a node must exceed an entry.
const NODE_BYTES_MAX: usize = 400;
const ROOT: u32 = 0;

struct Entry<'a> {
    key: &'a [u8],
    child: u32,
    /// The entries behind it.
    rest: &'a [u8],
}

fn first(entries: &[u8]) -> Option<Entry<'_>> {
    let (&count, rest) = entries.split_first()?;
    let (key, rest) = rest.split_at_checked(count.into())?;
    let (child, rest) = rest.split_first_chunk()?;
    Some(Entry { key, child: u32::from_le_bytes(*child), rest })
}

fn encode(key: &[u8], child: u32) -> Vec<u8> {
    concat(&[&[key.len() as u8], key, &child.to_le_bytes()])
}

/// The entries of a node that come before `rest`.
fn before<'a>(node: &'a [u8], rest: &[u8]) -> &'a [u8] {
    node.get(..node.len().wrapping_sub(rest.len())).unwrap_or_default()
}

/// Where the entry begins that has the middle byte between two entries' places, and where it ends.
fn middle(node: &[u8], low: usize, high: usize) -> (usize, usize) {
    let (mut start, half) = (low, low.wrapping_add(high) / 2);
    loop {
        let end = start.wrapping_add(usize::from(node[start]) + 5);
        if end > half {
            return (start, end);
        }
        start = end;
    }
}

/// The entries from the place of a key on: its child, or in a leaf the first key that is not lower.
fn seek<'a>(node: &'a [u8], key: &[u8]) -> &'a [u8] {
    let (mut low, mut high, mut place) = (0, node.len(), 0);
    while low < high {
        let (start, end) = middle(node, low, high);
        let Some(entry) = first(&node[start..]) else { fail("the map is damaged") };
        match entry.key.cmp(key) {
            // The first key of an inner node bounds nothing.
            _ if start == 0 && entry.child != 0 => low = end,
            Ordering::Equal => return &node[start..],
            Ordering::Less => (low, place) = (end, if entry.child == 0 { end } else { start }),
            Ordering::Greater => high = start,
        }
    }
    &node[place..]
}

#[derive(Clone, Copy)]
pub struct Tree<'a>(pub &'a str);

impl<'a> Tree<'a> {
    pub fn record(self, kind: &str, rest: &[u8]) -> Vec<u8> {
        concat(&[self.0.as_bytes(), kind.as_bytes(), rest])
    }

    /// The key must be absent.
    pub fn insert(self, key: &[u8]) {
        self.insert_below(ROOT, key);
    }

    /// The key must be present.
    pub fn remove(self, key: &[u8]) {
        self.remove_below(ROOT, key);
    }

    pub fn keys_from(self, key: &[u8]) -> Keys<'a> {
        Keys { tree: self, leaf: Vec::new(), next_leaf: Some(concat(&[key])) }
    }

    fn node_record(self, number: u32) -> Vec<u8> {
        self.record("/node/", Amount::new(number.into()).to_text().as_bytes())
    }

    fn load(self, number: u32) -> Vec<u8> {
        get(self.node_record(number)).unwrap_or_default()
    }

    fn store(self, number: u32, node: &[u8]) {
        put(self.node_record(number), node)
    }

    /// Returns the entry for its parent.
    fn store_new(self, node: &[u8]) -> Vec<u8> {
        let counter = self.record("/nodes", b"");
        let last = get_amount(&counter) + Amount::new(1);
        put_amount(&counter, last);
        let number = u32::try_from(last.get()).unwrap_or_else(|_| fail("the map is full"));
        self.store(number, node);
        encode(first(node).map_or(&[], |entry| entry.key), number)
    }

    /// If the node splits, it returns the entry of the upper half.
    fn insert_below(self, number: u32, key: &[u8]) -> Option<Vec<u8>> {
        let node = self.load(number);
        let place = seek(&node, key);
        let (new, rest) = match first(place) {
            Some(entry) if entry.child != 0 => (self.insert_below(entry.child, key)?, entry.rest),
            _ => (encode(key, 0), place),
        };
        let node = concat(&[before(&node, rest), &new, rest]);
        if node.len() <= NODE_BYTES_MAX {
            self.store(number, &node);
            return None;
        }
        let (lower, upper) = node.split_at(middle(&node, 0, node.len()).1);
        let upper = self.store_new(upper);
        if number == ROOT {
            self.store(ROOT, &concat(&[&self.store_new(lower), &upper]));
        } else {
            self.store(number, lower);
        }
        Some(upper)
    }

    /// Returns whether the node is gone.
    fn remove_below(self, number: u32, key: &[u8]) -> bool {
        let node = self.load(number);
        let place = seek(&node, key);
        let Some(entry) = first(place) else { fail("the map is damaged") };
        if entry.child != 0 && !self.remove_below(entry.child, key) {
            return false;
        }
        let node = concat(&[before(&node, place), entry.rest]);
        if node.is_empty() {
            delete(self.node_record(number));
        } else {
            self.store(number, &node);
        }
        node.is_empty()
    }
}

/// It finds each leaf from the root, so the tree may change between two keys.
pub struct Keys<'a> {
    tree: Tree<'a>,
    /// The entries that it has not returned yet.
    leaf: Vec<u8>,
    /// A key that leads there.
    next_leaf: Option<Vec<u8>>,
}

impl Keys<'_> {
    fn descend(&mut self, number: u32, key: &[u8]) {
        let node = self.tree.load(number);
        let place = seek(&node, key);
        match first(place) {
            Some(entry) if entry.child != 0 => {
                if let Some(next) = first(entry.rest) {
                    self.next_leaf = Some(concat(&[next.key]));
                }
                self.descend(entry.child, key)
            }
            _ => self.leaf = concat(&[place]),
        }
    }
}

impl Iterator for Keys<'_> {
    type Item = Vec<u8>;

    fn next(&mut self) -> Option<Vec<u8>> {
        while self.leaf.is_empty() {
            let key = self.next_leaf.take()?;
            self.descend(ROOT, &key);
        }
        let entry = first(&self.leaf)?;
        let key = concat(&[entry.key]);
        self.leaf = concat(&[entry.rest]);
        Some(key)
    }
}
