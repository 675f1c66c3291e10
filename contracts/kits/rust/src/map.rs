// SPDX-License-Identifier: Apache-2.0

use crate::{delete, get, get_amount, put, put_amount, Amount};
use alloc::vec::Vec;

/// A map that can be iterated, in the same records as the map of the C kit.
///
/// No other key of the contract may begin with its name. The records are `NAME/is/KEY` with the
/// value, `NAME/at/N` with the key, `NAME/of/KEY` with N + 1, and `NAME/count`.
#[derive(Clone, Copy, Debug)]
pub struct Map<'a>(pub &'a str);

impl Map<'_> {
    pub fn get(&self, key: impl AsRef<[u8]>) -> Option<Vec<u8>> {
        get(self.record("/is/", key.as_ref()))
    }

    pub fn put(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
        let key = key.as_ref();
        if get(self.record("/of/", key)).is_none() {
            let count = self.count();
            self.place_key(key, count);
            self.set_count(count + 1);
        }
        put(self.record("/is/", key), value);
    }

    /// The last key takes the position of the removed one. False: there was no such key.
    pub fn remove(&self, key: impl AsRef<[u8]>) -> bool {
        let key = key.as_ref();
        let Some(position) = get_amount(self.record("/of/", key)).get().checked_sub(1) else {
            return false;
        };
        let last = self.count() - 1;
        if position != last {
            self.place_key(&self.key_at(last).unwrap_or_default(), position);
        }
        delete(self.key_record(last));
        delete(self.record("/of/", key));
        delete(self.record("/is/", key));
        self.set_count(last);
        true
    }

    pub fn count(&self) -> u64 {
        get_amount(self.record("/count", b"")).get()
    }

    /// Positions begin at 0.
    pub fn key_at(&self, position: u64) -> Option<Vec<u8>> {
        get(self.key_record(position))
    }

    /// The keys from a position on. Each costs fuel, so limit them with `take`.
    pub fn keys_from(&self, position: u64) -> impl Iterator<Item = Vec<u8>> + '_ {
        (position..).map_while(|position| self.key_at(position))
    }

    fn record(&self, kind: &str, rest: &[u8]) -> Vec<u8> {
        [self.0.as_bytes(), kind.as_bytes(), rest].concat()
    }

    fn key_record(&self, position: u64) -> Vec<u8> {
        self.record("/at/", Amount::new(position).to_text().as_bytes())
    }

    fn place_key(&self, key: &[u8], position: u64) {
        put(self.key_record(position), key);
        put_amount(self.record("/of/", key), Amount::new(position + 1));
    }

    fn set_count(&self, count: u64) {
        put_amount(self.record("/count", b""), Amount::new(count));
    }
}
