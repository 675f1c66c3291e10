// SPDX-License-Identifier: Apache-2.0
//! Reads and writes JSON (RFC 8259), with the same rules and messages as the C kit.

use crate::id::{hex_digit, hex_value};
use crate::{fail, require, Amount, Id};
use alloc::{string::String, vec::Vec};

const MEMBERS_MAX: usize = 16;
const DEPTH_MAX: u32 = 16;

fn refuse_member(name: &[u8], problem: &str) -> ! {
    let mut message = Vec::new();
    for part in [b"\"", name, b"\" ", problem.as_bytes()] {
        message.extend_from_slice(part);
    }
    fail(message)
}

fn refuse_syntax() -> ! {
    fail("invalid JSON")
}

/// The bytes that have not been read.
struct Scanner<'a>(&'a [u8]);

impl<'a> Scanner<'a> {
    fn next(&mut self) -> u8 {
        let Some((&byte, rest)) = self.0.split_first() else { refuse_syntax() };
        self.0 = rest;
        byte
    }

    fn take(&mut self, word: &str) -> bool {
        self.0.strip_prefix(word.as_bytes()).map(|rest| self.0 = rest).is_some()
    }

    fn skip_space(&mut self) {
        while let [b' ' | b'\n' | b'\r' | b'\t', rest @ ..] = self.0 {
            self.0 = rest;
        }
    }

    fn take_token(&mut self, token: &str) -> bool {
        self.skip_space();
        self.take(token)
    }

    fn expect(&mut self, token: &str) {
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
        self.take("-");
        if !self.take("0") {
            self.skip_digits();
        }
        if self.take(".") {
            self.skip_digits();
        }
        if self.take("e") || self.take("E") {
            let _ = self.take("+") || self.take("-");
            self.skip_digits();
        }
    }

    /// Begins behind the opening quote. Returns whether the string has escapes.
    fn skip_string(&mut self) -> bool {
        let mut escapes = false;
        loop {
            match self.next() {
                b'"' => return escapes,
                b'\\' => {
                    escapes = true;
                    self.next();
                }
                0..b' ' => refuse_syntax(),
                _ => {}
            }
        }
    }

    fn name(&mut self) -> &'a [u8] {
        self.expect("\"");
        let start = self.0;
        require(!self.skip_string(), "a JSON name has an escape");
        let [name @ .., _quote] = self.since(start) else { refuse_syntax() };
        self.expect(":");
        name
    }

    fn value(&mut self, depth: u32) -> &'a [u8] {
        self.skip_space();
        let start = self.0;
        if self.take("\"") {
            self.skip_string();
        } else if self.take("{") {
            self.skip_items("}", depth);
        } else if self.take("[") {
            self.skip_items("]", depth);
        } else if !self.take("true") && !self.take("false") && !self.take("null") {
            self.skip_number();
        }
        self.since(start)
    }

    /// Whether another item follows before the closing bracket.
    fn has_item(&mut self, bracket: &str, first: bool) -> bool {
        let more = !self.take_token(bracket);
        if more && !first {
            self.expect(",");
        }
        more
    }

    fn skip_items(&mut self, bracket: &str, depth: u32) {
        require(depth < DEPTH_MAX, "JSON is nested too deeply");
        let mut first = true;
        while self.has_item(bracket, first) {
            if bracket == "}" {
                self.name();
            }
            self.value(depth + 1);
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
                high @ 0xd800..0xdc00 if self.take("\\u") => {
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
        let (mut scanner, mut text) = (Scanner(inside), Vec::new());
        while !scanner.0.is_empty() {
            match scanner.next() {
                b'\\' => {
                    let character = scanner.escape().unwrap_or_else(|| refuse_syntax());
                    text.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
                }
                byte => text.push(byte),
            }
        }
        String::from_utf8(text).unwrap_or_else(|_| refuse_syntax())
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
        require(scanner.take("["), "expected a JSON array");
        while scanner.has_item("]", items.is_empty()) {
            items.push(Value { name: b"item", raw: scanner.value(1) });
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
        require(scanner.take_token("{"), "expected a JSON object");
        while scanner.has_item("}", object.0[0].is_none()) {
            let name = scanner.name();
            if object.remove(name).is_some() {
                refuse_member(name, "is given twice");
            }
            let free = object.0.iter_mut().find(|member| member.is_none());
            let Some(free) = free else { fail("too many JSON members") };
            *free = Some(Value { name, raw: scanner.value(1) });
        }
        scanner.skip_space();
        if !scanner.0.is_empty() {
            refuse_syntax()
        }
        object
    }

    fn remove(&mut self, name: &[u8]) -> Option<Value<'a>> {
        self.0.iter_mut().find_map(|member| member.take_if(|member| member.name == name))
    }

    pub fn optional(&mut self, name: &str) -> Option<Value<'a>> {
        self.remove(name.as_bytes())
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
        json.push('"');
        for character in self.chars() {
            match character {
                '"' => json.push_str("\\\""),
                '\\' => json.push_str("\\\\"),
                '\0'..' ' => {
                    json.push_str("\\u00");
                    json.push(hex_digit(character as u8 >> 4));
                    json.push(hex_digit(character as u8));
                }
                _ => json.push(character),
            }
        }
        json.push('"');
    }
}

impl ToJson for String {
    fn write(&self, json: &mut String) {
        self.as_str().write(json)
    }
}

impl ToJson for Id {
    fn write(&self, json: &mut String) {
        json.push_str(&crate::join(&["\"", &self.to_hex(), "\""]))
    }
}

impl ToJson for Amount {
    fn write(&self, json: &mut String) {
        json.push_str(&self.to_text())
    }
}

impl ToJson for bool {
    fn write(&self, json: &mut String) {
        json.push_str(if *self { "true" } else { "false" })
    }
}

impl<T: ToJson> ToJson for [T] {
    fn write(&self, json: &mut String) {
        json.push('[');
        for (i, item) in self.iter().enumerate() {
            json.push_str(if i == 0 { "" } else { "," });
            item.write(json);
        }
        json.push(']');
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
        self.0.push_str(if self.0.is_empty() { "" } else { "," });
        name.write(&mut self.0);
        self.0.push(':');
    }

    pub fn finish(&self) -> String {
        crate::join(&["{", &self.0, "}"])
    }
}

impl ToJson for Writer {
    fn write(&self, json: &mut String) {
        json.push_str(&self.finish())
    }
}
