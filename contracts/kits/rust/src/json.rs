// SPDX-License-Identifier: Apache-2.0
//! Reads and writes JSON (RFC 8259), with the same rules and messages as the C kit.

use crate::for_macros::push;
use crate::id::{hex_digit, hex_value};
use crate::{append, concat, fail, require, text_of, Amount, Id};
use alloc::{string::String, vec::Vec};

const MEMBERS_MAX: usize = 16;
const DEPTH_MAX: u32 = 16;

fn refuse_member(name: &[u8], problem: &str) -> ! {
    fail(concat(&[b"\"", name, b"\" ", problem.as_bytes()]))
}

fn refuse_syntax() -> ! {
    fail("invalid JSON")
}

/// Whether eight bytes have no control character, quote or backslash.
fn are_plain(word: u64) -> bool {
    let each = |byte| u64::from_le_bytes([byte; 8]);
    // Subtracting sets a high bit that was clear only if some byte is below the bound.
    let below = |word: u64, bound| word.wrapping_sub(each(bound));
    let special = below(word, b' ') | below(word ^ each(b'"'), 1) | below(word ^ each(b'\\'), 1);
    special & !word & each(0x80) == 0
}

/// The bytes that have not been read.
struct Scanner<'a>(&'a [u8]);

impl<'a> Scanner<'a> {
    fn next(&mut self) -> u8 {
        let Some((&byte, rest)) = self.0.split_first() else { refuse_syntax() };
        self.0 = rest;
        byte
    }

    fn take(&mut self, byte: u8) -> bool {
        let first = self.0.split_first().filter(|(first, _)| **first == byte);
        first.map(|(_, rest)| self.0 = rest).is_some()
    }

    fn take_word(&mut self, word: &str) -> bool {
        self.0.strip_prefix(word.as_bytes()).map(|rest| self.0 = rest).is_some()
    }

    fn skip_space(&mut self) {
        while let [b' ' | b'\n' | b'\r' | b'\t', rest @ ..] = self.0 {
            self.0 = rest;
        }
    }

    fn take_token(&mut self, token: u8) -> bool {
        self.skip_space();
        self.take(token)
    }

    fn expect(&mut self, token: u8) {
        if !self.take_token(token) {
            refuse_syntax()
        }
    }

    /// What has been read since `start` was the rest.
    fn since(&self, start: &'a [u8]) -> &'a [u8] {
        start.get(..start.len().wrapping_sub(self.0.len())).unwrap_or_default()
    }

    fn skip_digits(&mut self) {
        if !self.next().is_ascii_digit() {
            refuse_syntax()
        }
        while let [b'0'..=b'9', rest @ ..] = self.0 {
            self.0 = rest;
        }
    }

    fn skip_number(&mut self) {
        self.take(b'-');
        if !self.take(b'0') {
            self.skip_digits();
        }
        if self.take(b'.') {
            self.skip_digits();
        }
        if self.take(b'e') || self.take(b'E') {
            let _ = self.take(b'+') || self.take(b'-');
            self.skip_digits();
        }
    }

    /// Takes the bytes that stand for themselves in a string.
    #[inline(never)]
    fn plain(&mut self) -> &'a [u8] {
        let (start, mut rest) = (self.0, self.0);
        while let Some((word, more)) = rest.split_first_chunk() {
            if !are_plain(u64::from_le_bytes(*word)) {
                break;
            }
            rest = more;
        }
        while let [byte, more @ ..] = rest {
            if matches!(byte, 0..b' ' | b'"' | b'\\') {
                break;
            }
            rest = more;
        }
        self.0 = rest;
        self.since(start)
    }

    /// Begins behind the opening quote. Returns whether the string has escapes.
    fn skip_string(&mut self) -> bool {
        let mut escapes = false;
        loop {
            self.plain();
            match self.next() {
                b'"' => return escapes,
                b'\\' => {
                    escapes = true;
                    self.next();
                }
                _ => refuse_syntax(),
            }
        }
    }

    fn name(&mut self) -> &'a [u8] {
        self.expect(b'"');
        let start = self.0;
        require(!self.skip_string(), "a JSON name has an escape");
        let [name @ .., _quote] = self.since(start) else { refuse_syntax() };
        self.expect(b':');
        name
    }

    fn value(&mut self, name: &'a [u8], depth: u32) -> Value<'a> {
        self.skip_space();
        let (start, mut is_plain) = (self.0, false);
        if self.take(b'"') {
            is_plain = !self.skip_string();
        } else if self.take(b'{') {
            self.skip_items(b'}', depth);
        } else if self.take(b'[') {
            self.skip_items(b']', depth);
        } else if !self.take_word("true") && !self.take_word("false") && !self.take_word("null") {
            self.skip_number();
        }
        Value { name, raw: self.since(start), is_plain }
    }

    /// Whether another item follows before the closing bracket.
    fn has_item(&mut self, bracket: u8, first: bool) -> bool {
        let more = !self.take_token(bracket);
        if more && !first {
            self.expect(b',');
        }
        more
    }

    fn skip_items(&mut self, bracket: u8, depth: u32) {
        require(depth < DEPTH_MAX, "JSON is nested too deeply");
        let mut first = true;
        while self.has_item(bracket, first) {
            if bracket == b'}' {
                self.name();
            }
            self.value(b"", depth + 1);
            first = false;
        }
    }

    /// The four digits behind `\u`.
    fn code_unit(&mut self) -> Option<u32> {
        (0..4).try_fold(0, |unit, _| Some(unit << 4 | u32::from(hex_value(self.next())?)))
    }

    /// The character for what follows a backslash.
    fn escape(&mut self) -> Option<char> {
        match self.next() {
            byte @ (b'"' | b'\\' | b'/') => Some(byte.into()),
            b'b' => Some('\x08'),
            b'f' => Some('\x0c'),
            b'n' => Some('\n'),
            b'r' => Some('\r'),
            b't' => Some('\t'),
            b'u' => match self.code_unit()? {
                high @ 0xd800..0xdc00 if self.take_word("\\u") => {
                    let low = self.code_unit().filter(|low| (0xdc00..0xe000).contains(low))?;
                    char::from_u32(0x10000 + ((high & 0x3ff) << 10 | low & 0x3ff))
                }
                unit => char::from_u32(unit),
            },
            _ => None,
        }
    }
}

/// A member of an object, or an item of an array. Each conversion fails if it has another type.
#[derive(Clone, Copy, Debug)]
pub struct Value<'a> {
    name: &'a [u8],
    raw: &'a [u8],
    /// A string without escapes.
    is_plain: bool,
}

impl<'a> Value<'a> {
    /// The value as JSON text.
    pub fn raw(&self) -> &'a [u8] {
        self.raw
    }

    fn string(&self) -> Option<&'a [u8]> {
        let [b'"', inside @ .., _quote] = self.raw else { return None };
        Some(inside)
    }

    pub fn text(&self) -> String {
        let Some(inside) = self.string() else { refuse_member(self.name, "must be a string") };
        if self.is_plain {
            return text_of(inside, "invalid JSON");
        }
        let (mut scanner, mut text) = (Scanner(inside), Vec::new());
        loop {
            append(&mut text, scanner.plain());
            if !scanner.take(b'\\') {
                return text_of(&text, "invalid JSON");
            }
            let character = scanner.escape().unwrap_or_else(|| refuse_syntax());
            append(&mut text, character.encode_utf8(&mut [0; 4]).as_bytes());
        }
    }

    pub fn id(&self) -> Id {
        let id = self.string().and_then(Id::from_hex);
        id.unwrap_or_else(|| refuse_member(self.name, "must be 64 hexadecimal digits"))
    }

    /// Takes `250` or `"250"`.
    pub fn amount(&self) -> Amount {
        Amount::from_text(self.string().unwrap_or(self.raw)).unwrap_or_else(|| {
            refuse_member(self.name, "must be a whole number from 0 to 2^63 - 1")
        })
    }

    pub fn bool(&self) -> bool {
        match self.raw {
            b"true" => true,
            b"false" => false,
            _ => refuse_member(self.name, "must be true or false"),
        }
    }

    pub fn object(&self) -> Object<'a> {
        Object::open(self.raw)
    }

    pub fn items(&self) -> Vec<Value<'a>> {
        let (mut scanner, mut items) = (Scanner(self.raw), Vec::new());
        require(scanner.take(b'['), "expected a JSON array");
        while scanner.has_item(b']', items.is_empty()) {
            items.push(scanner.value(b"item", 1));
        }
        items
    }
}

/// The members of an object that have not been taken.
#[derive(Debug)]
pub struct Object<'a>([Option<Value<'a>>; MEMBERS_MAX]);

impl<'a> Object<'a> {
    /// Checks that the text is one object. An empty text counts as `{}`. A name must not repeat
    /// or have escapes, so that no other reader can see another meaning in the same text.
    pub fn open(text: &'a [u8]) -> Object<'a> {
        let mut object = Object([None; MEMBERS_MAX]);
        if text.is_empty() {
            return object;
        }
        let mut scanner = Scanner(text);
        require(scanner.take_token(b'{'), "expected a JSON object");
        let mut count = 0;
        while scanner.has_item(b'}', count == 0) {
            let name = scanner.name();
            if object.0.iter().map_while(Option::as_ref).any(|member| member.name == name) {
                refuse_member(name, "is given twice");
            }
            let Some(free) = object.0.get_mut(count) else { fail("too many JSON members") };
            *free = Some(scanner.value(name, 1));
            count += 1;
        }
        scanner.skip_space();
        if !scanner.0.is_empty() {
            refuse_syntax()
        }
        object
    }

    pub fn optional(&mut self, name: &str) -> Option<Value<'a>> {
        self.0
            .iter_mut()
            .find(|member| member.is_some_and(|member| member.name == name.as_bytes()))?
            .take()
    }

    /// Fails if the member is missing.
    pub fn take(&mut self, name: &str) -> Value<'a> {
        self.optional(name).unwrap_or_else(|| refuse_member(name.as_bytes(), "is missing"))
    }

    /// Fails if a member has not been taken, so that a misspelt name is not ignored.
    pub fn close(self) {
        if let Some(member) = self.0.iter().flatten().next() {
            refuse_member(member.name, "is unknown")
        }
    }
}

/// What can be written as a JSON value.
pub trait ToJson {
    fn write(&self, json: &mut String);
}

impl ToJson for str {
    fn write(&self, json: &mut String) {
        // SAFETY: It appends the whole text, and replaces only ASCII by ASCII.
        let json = unsafe { json.as_mut_vec() };
        let mut scanner = Scanner(self.as_bytes());
        append(json, b"\"");
        append(json, scanner.plain());
        while !scanner.0.is_empty() {
            match scanner.next() {
                byte @ (b'"' | b'\\') => append(json, &[b'\\', byte]),
                byte => {
                    append(json, b"\\u00");
                    append(json, &[hex_digit(byte >> 4), hex_digit(byte)]);
                }
            }
            append(json, scanner.plain());
        }
        append(json, b"\"");
    }
}

impl ToJson for String {
    fn write(&self, json: &mut String) {
        self.as_str().write(json)
    }
}

impl ToJson for Id {
    fn write(&self, json: &mut String) {
        push(json, &crate::join(&["\"", &self.to_hex(), "\""]))
    }
}

impl ToJson for Amount {
    fn write(&self, json: &mut String) {
        push(json, &self.to_text())
    }
}

impl ToJson for bool {
    fn write(&self, json: &mut String) {
        push(json, if *self { "true" } else { "false" })
    }
}

impl<T: ToJson> ToJson for [T] {
    fn write(&self, json: &mut String) {
        push(json, "[");
        for (i, item) in self.iter().enumerate() {
            push(json, if i == 0 { "" } else { "," });
            item.write(json);
        }
        push(json, "]");
    }
}

/// Writes an object: `Writer::new().put("state", "open").finish()`.
#[derive(Debug, Default)]
pub struct Writer(String);

impl Writer {
    pub fn new() -> Writer {
        Writer::default()
    }

    #[must_use]
    pub fn put(mut self, name: &str, value: &(impl ToJson + ?Sized)) -> Writer {
        self.begin_member(name);
        value.write(&mut self.0);
        self
    }

    fn begin_member(&mut self, name: &str) {
        if !self.0.is_empty() {
            push(&mut self.0, ",");
        }
        name.write(&mut self.0);
        push(&mut self.0, ":");
    }

    pub fn finish(&self) -> String {
        crate::join(&["{", &self.0, "}"])
    }
}

impl ToJson for Writer {
    fn write(&self, json: &mut String) {
        push(json, &self.finish())
    }
}

impl<T: ToJson> ToJson for Vec<T> {
    fn write(&self, json: &mut String) {
        self.as_slice().write(json)
    }
}

impl<T: ToJson> ToJson for Option<T> {
    fn write(&self, json: &mut String) {
        match self {
            Some(value) => value.write(json),
            None => push(json, "null"),
        }
    }
}

/// What can be read from a JSON value. [`json!`](crate::json!) implements it for a struct.
pub trait FromJson: Sized {
    fn read(value: Value) -> Self;

    fn take(object: &mut Object, name: &str) -> Self {
        Self::read(object.take(name))
    }
}

macro_rules! read_by {
    ($($type:ty: $method:ident),+) => {
        $(impl FromJson for $type {
            fn read(value: Value) -> Self {
                value.$method()
            }
        })+
    };
}
read_by!(String: text, Id: id, Amount: amount, bool: bool);

impl<T: FromJson> FromJson for Vec<T> {
    fn read(value: Value) -> Self {
        value.items().into_iter().map(T::read).collect()
    }
}

/// A member that is missing or `null` gives `None`.
impl<T: FromJson> FromJson for Option<T> {
    fn read(value: Value) -> Self {
        (value.raw != b"null").then(|| T::read(value))
    }

    fn take(object: &mut Object, name: &str) -> Self {
        object.optional(name).and_then(Self::read)
    }
}

/// Reads a text that is one JSON object.
pub fn parse<T: FromJson>(object: &[u8]) -> T {
    T::read(Value { name: b"input", raw: object, is_plain: false })
}

/// The input of the call, which is one JSON object.
pub fn input<T: FromJson>() -> T {
    parse(&crate::input())
}

pub fn to_text(value: &impl ToJson) -> String {
    let mut json = String::new();
    value.write(&mut json);
    json
}

/// Reads and writes a struct as an object with all its fields: `json!(Deal { seller, amount });`
#[macro_export]
macro_rules! json {
    ($type:ident { $first:ident $(, $field:ident)* $(,)? }) => {
        impl $crate::json::FromJson for $type {
            fn read(value: $crate::json::Value) -> Self {
                let mut object = value.object();
                let value = $type {
                    $first: $crate::json::FromJson::take(&mut object, stringify!($first)),
                    $($field: $crate::json::FromJson::take(&mut object, stringify!($field))),*
                };
                object.close();
                value
            }
        }

        impl $crate::json::ToJson for $type {
            fn write(&self, json: &mut $crate::for_macros::String) {
                $crate::for_macros::push(json, concat!("{\"", stringify!($first), "\":"));
                $crate::json::ToJson::write(&self.$first, json);
                $(
                    $crate::for_macros::push(json, concat!(",\"", stringify!($field), "\":"));
                    $crate::json::ToJson::write(&self.$field, json);
                )*
                $crate::for_macros::push(json, "}");
            }
        }
    };
}
