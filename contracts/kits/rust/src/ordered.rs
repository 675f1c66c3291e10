// SPDX-License-Identifier: Apache-2.0

use crate::json::Object;
use crate::tree::{Tree, KEY_BYTES_MAX};
use crate::{concat, delete, get, has, input, output, put, require, Versioned};
use alloc::vec::Vec;
use core::marker::PhantomData;

/// A trace has 256 actions and 32,768 bytes, which leaves room for one more record of any size.
const STEP_RECORDS_MAX: u64 = 200;
const STEP_BYTES_MAX: usize = 22_000;
/// What the action PUT has besides the contract's own key and the value, rounded up.
const PUT_BYTES: usize = 110;

/// Typed records in the order of the bytes of their keys.
///
/// No other key of the contract may begin with its name. `NAME/is/KEY` has the value.
pub struct OrderedMap<'a, T>(Tree<'a>, PhantomData<T>);

impl<'a, T: Versioned> OrderedMap<'a, T> {
    pub const fn new(name: &'a str) -> Self {
        OrderedMap(Tree(name), PhantomData)
    }

    /// Converts a record of an older version, but does not write it. So queries can use it.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Option<T> {
        get(self.record(key.as_ref())).map(|record| T::from_record(&record))
    }

    /// Returns whether the key is new.
    pub fn put(&self, key: impl AsRef<[u8]>, value: &T) -> bool {
        let record = self.record(key.as_ref());
        let is_new = !has(&record);
        if is_new {
            self.0.insert(key.as_ref());
        }
        put(&record, value.to_record());
        is_new
    }

    /// False: there was no such key.
    pub fn remove(&self, key: impl AsRef<[u8]>) -> bool {
        let record = self.record(key.as_ref());
        let exists = has(&record);
        if exists {
            self.0.remove(key.as_ref());
            delete(&record);
        }
        exists
    }

    /// The keys that are not below `from`. Each costs fuel, so limit them with `take`. The map may
    /// change meanwhile, but changes of keys that are still to come may go unnoticed.
    pub fn keys_from(&self, from: &[u8]) -> impl Iterator<Item = Vec<u8>> + 'a {
        self.0.keys_from(from)
    }

    /// The keys that are not below `from` but below `to`, with their values.
    pub fn range(&'a self, from: &[u8], to: &'a [u8]) -> impl Iterator<Item = (Vec<u8>, T)> + 'a {
        let keys = self.0.keys_from(from).take_while(move |key| key[..] < *to);
        keys.filter_map(|key| self.get(&key).map(|value| (key, value)))
    }

    /// Writes the next records in the present version. Returns whether all of them have it.
    ///
    /// `NAME/converted` has that version, and then the next key unless the conversion is done.
    pub fn convert(&self, step: &mut Step) -> bool {
        let progress = self.0.record("/converted", b"");
        let stored = get(&progress).unwrap_or_default();
        let from = match stored.split_first() {
            Some((&version, [])) if version == T::VERSION => return true,
            Some((&version, from)) if version == T::VERSION => from,
            _ => &[],
        };
        for key in self.0.keys_from(from) {
            if step.records == 0 || step.bytes == 0 {
                put(&progress, concat(&[&[T::VERSION], &key]));
                return false;
            }
            step.records -= 1;
            let record = self.record(&key);
            let old = get(&record).unwrap_or_default();
            if old.first() != Some(&T::VERSION) {
                let new = T::from_record(&old).to_record();
                step.bytes = step.bytes.saturating_sub(PUT_BYTES + record.len() + new.len());
                put(&record, new);
            }
        }
        put(&progress, [T::VERSION]);
        true
    }

    fn record(&self, key: &[u8]) -> Vec<u8> {
        require((1..=KEY_BYTES_MAX).contains(&key.len()), "a key has 1 to 128 bytes");
        self.0.record("/is/", key)
    }
}

/// What one call may still convert.
pub struct Step {
    records: u64,
    bytes: usize,
}

/// The body of the export `convert`, which `creto contract convert` calls until it is done:
/// `convert_step(|step| DEALS.convert(step) && OFFERS.convert(step))`.
pub fn convert_step(convert: impl FnOnce(&mut Step) -> bool) {
    let input = input();
    let mut input = Object::open(&input);
    let records = input.take("limit").amount().get().min(STEP_RECORDS_MAX);
    input.close();
    let is_done = convert(&mut Step { records, bytes: STEP_BYTES_MAX });
    output(if is_done { r#"{"done":true}"# } else { r#"{"done":false}"# })
}
