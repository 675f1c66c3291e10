// SPDX-License-Identifier: Apache-2.0
//! The parts of the kit that have many cases, against simple models.

#[path = "../src/heap.rs"]
mod heap;

use creto::testing::Ledger;
use creto::{json, Amount, Id, OrderedMap, Versioned};
use std::collections::BTreeMap;

struct Random(u64);

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
        (self.0 >> 33) as usize % bound
    }
}

fn failure<T>(function: impl FnOnce() -> T) -> String {
    Ledger::default().call(Id::ZERO, || drop(function()), "").unwrap_err()
}

impl heap::Memory for std::ops::Range<usize> {
    fn base(&self) -> usize {
        self.start
    }

    fn reach(&self, end: usize) -> bool {
        end <= self.end
    }
}

#[test]
fn blocks_keep_their_bytes_and_all_memory_comes_back() {
    const BYTES: usize = 32768;
    let mut memory = vec![0u128; BYTES / 16];
    let base = memory.as_mut_ptr() as usize;
    let (mut heap, mut random) = (heap::Heap::new(base..base + BYTES), Random(1));
    let bytes = |start, size| unsafe { std::slice::from_raw_parts_mut(start as *mut u8, size) };
    let mut blocks = [None; 100];
    for _ in 0..20_000 {
        let (slot, most, align) = (random.below(100), 8 << random.below(10), 1 << random.below(8));
        let size = 1 + random.below(most);
        if let Some((start, old)) = blocks[slot].take() {
            assert_eq!(bytes(start, old), vec![slot as u8; old]);
            if random.below(2) == 0 && unsafe { heap.resize(start, old, size) } {
                blocks[slot] = Some((start, size));
            } else {
                unsafe { heap.free(start, old) }
            }
        } else if let Some(start) = unsafe { heap.allocate(size, align) } {
            assert_eq!(start % align, 0);
            blocks[slot] = Some((start, size));
        }
        if let Some((start, size)) = blocks[slot] {
            assert!(base <= start && start + size <= base + BYTES);
            bytes(start, size).fill(slot as u8);
        }
    }
    for (start, size) in blocks.into_iter().flatten() {
        unsafe { heap.free(start, size) }
    }
    assert_eq!(unsafe { heap.allocate(BYTES, 1) }, Some(base));
}

struct First {
    size: u32,
}
creto::binary!(First { size });
creto::version!(First = 1);

#[derive(Debug, PartialEq)]
struct Second {
    text: String,
    amounts: Option<Vec<Amount>>,
}
creto::binary!(Second { text, amounts });
creto::json!(Second { text, amounts });
creto::version!(Second = 2, from First);

impl From<First> for Second {
    fn from(first: First) -> Second {
        Second { text: "x".repeat(first.size as usize), amounts: None }
    }
}

const OLD: OrderedMap<First> = OrderedMap::new("m");
const NEW: OrderedMap<Second> = OrderedMap::new("m");

/// Long keys make the tree high. It grows and shrinks in turns.
#[test]
fn the_ordered_map_equals_that_of_std() {
    let (mut ledger, mut random, mut model) = (Ledger::default(), Random(2), BTreeMap::new());
    let key_of = |n: usize| format!("{n}{}", "-".repeat(n * 7 % 126)).into_bytes();
    let run = || {
        for size in 0..6000 {
            let key = key_of(random.below(300));
            if random.below(10) < [9, 1][size as usize / 1000 % 2] {
                assert_eq!(OLD.put(&key, &First { size }), model.insert(key, size).is_none());
            } else {
                assert_eq!(OLD.remove(&key), model.remove(&key).is_some());
            }
            let (from, to) = (key_of(random.below(300)), key_of(random.below(300)));
            let got = OLD.range(&from, &to).map(|(key, value)| (key, value.size));
            let expected = model.range(from..).take_while(|(key, _)| **key < to);
            assert!(got.take(3).eq(expected.take(3).map(|(key, size)| (key.clone(), *size))));
        }
        assert!(OLD.keys_from(b"").inspect(|key| assert!(OLD.remove(key))).eq(model.into_keys()));
    };
    ledger.call(Id::ZERO, run, "").unwrap();
    assert!(ledger.records.keys().eq([b"m/nodes"]));
    assert_eq!(failure(|| OLD.get([0; 129])), "a key has 1 to 128 bytes");
}

#[test]
fn a_conversion_takes_steps_that_fit_a_trace() {
    let convert_old = || creto::convert_step(|step| OLD.convert(step));
    let convert_new = || creto::convert_step(|step| NEW.convert(step));
    // An earlier conversion, finished or not, does not count for the next version.
    for (size, steps, earlier) in [(1, 3, r#"{"limit":5}"#), (8000, 10, r#"{"limit":99}"#)] {
        let mut ledger = Ledger::default();
        let fill = || (0..30).for_each(|key| assert!(OLD.put([key], &First { size })));
        ledger.call(Id::ZERO, fill, "").unwrap();
        ledger.call(Id::ZERO, convert_old, earlier).unwrap();
        for step in 1..=steps + 1 {
            let output = ledger.call(Id::ZERO, convert_new, r#"{"limit":10}"#);
            assert_eq!(output, Ok(format!(r#"{{"done":{}}}"#, step >= steps).into()));
        }
        let new = Second::from(First { size }).to_record();
        assert_eq!(ledger.records.values().filter(|record| **record == new).count(), 30);
    }
}

#[test]
fn a_record_has_fixed_bytes_and_no_others_are_read() {
    let value = Second { text: "ab".into(), amounts: Some(vec![Amount::new(7)]) };
    let record = b"\x02\x02\0ab\x01\x01\0\x07\0\0\0\0\0\0\0";
    assert_eq!(value.to_record(), record);
    assert_eq!(Second::from_record(record), value);
    let others: [&[u8]; 3] = [b"\x02\0\0\0\0", b"\x02\0\0\x02", b"\x02\x01\0\xff\0"];
    for bad in (1..record.len()).map(|count| &record[..count]).chain(others) {
        assert_eq!(failure(|| Second::from_record(bad)), "a record does not fit its type");
    }
    assert_eq!(failure(|| First::from_record(record)), "a record has an unknown version");
}

#[derive(Default)]
struct Mixed {
    flag: bool,
    number: i64,
    amounts: Vec<Option<Amount>>,
    texts: Vec<Vec<String>>,
    id: Option<Id>,
}
creto::binary!(Mixed { flag, number, amounts, texts, id });
creto::version!(Mixed = 1);

#[test]
fn a_changed_record_is_refused_or_has_the_only_bytes_of_its_value() {
    let refusals =
        ["a record does not fit its type", "a record has an unknown version", "amount too large"];
    let value = Mixed {
        amounts: vec![Some(Amount::MAX), None],
        texts: vec![vec![], vec!["ü€".into(), "".into()]],
        id: Some(Id::ZERO),
        ..Mixed::default()
    };
    let (mut random, mut accepted) = (Random(3), 0);
    for _ in 0..3000 {
        let mut record = value.to_record();
        for _ in 0..=random.below(3) {
            let (place, bound) = (random.below(record.len()), [3, 256][random.below(2)]);
            match random.below(4) {
                0 => record.insert(place, random.below(bound) as u8),
                1 => drop(record.remove(place)),
                _ => record[place] = random.below(bound) as u8,
            }
        }
        let rewrite = || creto::output(Mixed::from_record(&record).to_record());
        match Ledger::default().call(Id::ZERO, rewrite, "") {
            Ok(output) => {
                assert_eq!(output, record);
                accepted += 1;
            }
            Err(message) => assert!(refusals.contains(&message.as_str()), "{message}"),
        }
    }
    assert!((300..2700).contains(&accepted));
}

#[test]
fn json_keeps_each_character_at_each_place_of_a_word() {
    for (character, place) in ('\0'..='ÿ').flat_map(|c| (0..9).map(move |place| (c, place))) {
        let text = format!("{}{character}12345678", " ".repeat(place));
        let value = Second { text, amounts: (place > 0).then(|| vec![Amount::MAX]) };
        let is_special = matches!(character, '\0'..' ' | '"' | '\\');
        assert_eq!(json::to_text(&value.text).len() > value.text.len() + 2, is_special);
        assert_eq!(json::parse::<Second>(json::to_text(&value).as_bytes()), value);
    }
    assert_eq!(failure(|| json::parse::<Second>(b"")), r#""text" is missing"#);
    assert_eq!(failure(|| json::parse::<Second>(br#"{"text":"","x":1}"#)), r#""x" is unknown"#);
}

#[test]
fn an_id_takes_only_digits_at_each_place() {
    for (byte, place) in (0..=255u8).flat_map(|byte| (0..64).map(move |place| (byte, place))) {
        let mut text = [b'f'; 64];
        text[place] = byte;
        let expected = byte.is_ascii_hexdigit().then(|| text.to_ascii_lowercase());
        assert_eq!(Id::from_hex(text).map(|id| id.to_hex().into_bytes()), expected);
    }
}

#[test]
fn only_the_result_of_a_share_must_fit() {
    let [zero, two, three] = [0, 2, 3].map(Amount::new);
    assert_eq!(Amount::MAX.mul_div(Amount::MAX, Amount::MAX), Amount::MAX);
    assert_eq!(three.mul_div(three, two).get(), 4);
    assert_eq!(failure(|| Amount::MAX.mul_div(Amount::MAX, two)), "amount too large");
    assert_eq!(failure(|| two.mul_div(two, zero)), "division by 0");
}

#[test]
fn a_failure_undoes_the_call() {
    let (mut ledger, payer) = (Ledger::default(), Id([1; 32]));
    ledger.balances.insert(payer, Amount::new(9));
    let pay_back = || {
        creto::put("last", creto::input());
        creto::transfer(&payer, Amount::from_text(creto::input()).unwrap());
    };
    ledger.payment = Amount::new(5);
    assert_eq!(ledger.call(payer, pay_back, "2"), Ok(vec![]));
    assert_eq!(ledger.call(payer, pay_back, "4"), Err("overdraft".into()));
    assert_eq!(ledger.balances[&payer].get(), 6);
    assert_eq!(ledger.records[&b"last"[..]], b"2");
}
