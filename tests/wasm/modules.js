// SPDX-License-Identifier: Apache-2.0
// modules.js: generates valid modules of Lime1 from a seed, and encodes them.
//
// An instruction is an array of its bytes; only `call` has a function index in place of its bytes.
'use strict';

const I32 = 0x7f, I64 = 0x7e, F32 = 0x7d, F64 = 0x7c, TYPES = [I32, I64, F32, F64];
const OP = {
  unreachable: 0x00, nop: 0x01, block: 0x02, loop: 0x03, if: 0x04, else: 0x05, end: 0x0b, br: 0x0c, brIf: 0x0d,
  brTable: 0x0e, return: 0x0f, call: 0x10, callIndirect: 0x11, drop: 0x1a, select: 0x1b, localGet: 0x20,
  localSet: 0x21, localTee: 0x22, globalGet: 0x23, globalSet: 0x24, size: 0x3f, grow: 0x40, eqz: 0x45, add: 0x6a,
  and: 0x71, prefix: 0xfc,
};
const COPY = 10, FILL = 11;

function range(first, last) {
  const numbers = [];
  for (let n = first; n <= last; n++) numbers.push(n);
  return numbers;
}

// First and last opcode, operands, result.
const NUMERIC = [
  [0x45, 0x45, [I32], I32], [0x46, 0x4f, [I32, I32], I32], [0x50, 0x50, [I64], I32], [0x51, 0x5a, [I64, I64], I32],
  [0x5b, 0x60, [F32, F32], I32], [0x61, 0x66, [F64, F64], I32], [0x67, 0x69, [I32], I32],
  [0x6a, 0x78, [I32, I32], I32], [0x79, 0x7b, [I64], I64], [0x7c, 0x8a, [I64, I64], I64], [0x8b, 0x91, [F32], F32],
  [0x92, 0x98, [F32, F32], F32], [0x99, 0x9f, [F64], F64], [0xa0, 0xa6, [F64, F64], F64], [0xa7, 0xa7, [I64], I32],
  [0xa8, 0xa9, [F32], I32], [0xaa, 0xab, [F64], I32], [0xac, 0xad, [I32], I64], [0xae, 0xaf, [F32], I64],
  [0xb0, 0xb1, [F64], I64], [0xb2, 0xb3, [I32], F32], [0xb4, 0xb5, [I64], F32], [0xb6, 0xb6, [F64], F32],
  [0xb7, 0xb8, [I32], F64], [0xb9, 0xba, [I64], F64], [0xbb, 0xbb, [F32], F64], [0xbc, 0xbc, [F32], I32],
  [0xbd, 0xbd, [F64], I64], [0xbe, 0xbe, [I32], F32], [0xbf, 0xbf, [I64], F64], [0xc0, 0xc1, [I32], I32],
  [0xc2, 0xc4, [I64], I64],
].flatMap(([first, last, operands, result]) => range(first, last).map(op => ({ bytes: [op], operands, result })))
  .concat(range(0, 7).map(n => ({ bytes: [OP.prefix, n], operands: [n & 2 ? F64 : F32], result: n & 4 ? I64 : I32 })));
const NUMERIC_BY_RESULT = new Map(TYPES.map(type => [type, NUMERIC.filter(op => op.result === type)]));
const LOADS = {
  [I32]: [0x28, 0x2c, 0x2d, 0x2e, 0x2f], [I64]: [0x29, ...range(0x30, 0x35)], [F32]: [0x2a], [F64]: [0x2b],
};
const STORES = { [I32]: [0x36, 0x3a, 0x3b], [I64]: [0x37, 0x3c, 0x3d, 0x3e], [F32]: [0x38], [F64]: [0x39] };
const EDGES = [0, -0, 0.5, -0.5, 1.5, 2.5, -1, 2 ** 31, -(2 ** 31), 2 ** 32, 2 ** 52, 2 ** 63, -(2 ** 63), 2 ** 64,
  1e-40, 1e-310, Infinity, -Infinity];

// ---- encoding ----

function unsigned(n) {
  return n < 0x80 ? [n] : [n & 0x7f | 0x80, ...unsigned(n >>> 7)];
}

function signed(n) {
  return n >= -64n && n < 64n ? [Number(n & 0x7fn)] : [Number(n & 0x7fn) | 0x80, ...signed(n >> 7n)];
}

const widthOf = type => (type === I32 || type === F32 ? 32 : 64);

function constant(type, bits) {
  const op = 0x41 + TYPES.indexOf(type);
  if (type === I32 || type === I64) return [op, ...signed(BigInt.asIntN(widthOf(type), bits))];
  return [op, ...range(0, widthOf(type) / 8 - 1).map(i => Number(bits >> BigInt(8 * i) & 0xffn))];
}

const i32 = n => constant(I32, BigInt(n));

function join(arrays) {
  const all = [];
  for (const array of arrays) for (const byte of array) all.push(byte);
  return all;
}

const sized = bytes => unsigned(bytes.length).concat(bytes);
const vector = items => unsigned(items.length).concat(join(items));
const name = text => sized([...Buffer.from(text)]);
const section = (id, items) => [id].concat(sized(vector(items)));
const expression = code => join(code.map(i => (i[0] === OP.call ? [OP.call, ...unsigned(i[1])] : i))).concat(OP.end);
const segment = ({ offset, items }) => [0, ...expression([i32(offset)]), ...vector(items.map(item => [item]))];

function encode(m) {
  return Buffer.from(join([
    [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
    section(1, m.types.map(type => [0x60, ...sized(type.parameters), ...sized(type.results)])),
    section(2, m.imports.map(i => [...name('test'), ...name(i.name), 0, ...unsigned(i.type)])),
    section(3, m.functions.map(f => unsigned(f.type))),
    section(4, [[0x70, 0, m.tableSize]]),
    section(5, [m.maximum === undefined ? [0, m.pages] : [1, m.pages, m.maximum]]),
    section(6, m.globals.map(global => [global.type, 1, ...expression(global.code)])),
    section(7, [[...name('memory'), 2, 0], ...m.exports.map((f, i) => [...name(`f${i}`), 0, f])]),
    m.start === undefined ? [] : [8, 1, m.start],
    section(9, m.elements.map(segment)),
    section(10, m.functions.map(f => sized(vector(f.locals.map(type => [1, type])).concat(expression(f.code))))),
    section(11, m.data.map(({ offset, bytes }) => [0, ...expression([i32(offset)]), ...sized(bytes)])),
  ]));
}

// Returns the index. Equal types are not merged, because call_indirect must compare their structure.
function addType(m, parameters, results) {
  return m.types.push({ parameters, results }) - 1;
}

// ---- generation ----

class Random {
  constructor(seed) { this.state = Math.imul(seed, 0x85ebca6b) >>> 0; }

  u32() { // a Weyl sequence, mixed by two multiplications
    let z = this.state = (this.state + 0x9e3779b9) >>> 0;
    z = Math.imul(z ^ z >>> 16, 0x21f0aaad);
    z = Math.imul(z ^ z >>> 15, 0x735a2d97);
    return (z ^ z >>> 15) >>> 0;
  }

  below(n) { return this.u32() % n; }
  oneIn(n) { return this.below(n) === 0; }
  pick(list) { return list[this.below(list.length)]; }
  list(most, make) { return Array.from({ length: this.below(most + 1) }, make); }
  types(most) { return this.list(this.oneIn(20) ? 16 : most, () => this.pick(TYPES)); }

  bits(type) {
    const width = widthOf(type), near = BigInt(this.below(3) - 1);
    let bits = BigInt(this.u32()) << 32n | BigInt(this.u32());
    if (this.oneIn(4)) return BigInt.asUintN(width, bits);
    if (type === I32 || type === I64) {
      bits = this.oneIn(2) ? BigInt(this.below(70) - 4) : (1n << BigInt(this.pick([7, 15, 31, width - 1]))) + near;
    } else {
      const view = new DataView(new ArrayBuffer(8)), value = this.oneIn(3) ? this.pick(EDGES) : this.below(999) / 4;
      if (type === F32) view.setFloat32(4, value); else view.setFloat64(0, value);
      bits = view.getBigUint64(0) + near;
    }
    return BigInt.asUintN(width, bits);
  }
}

// Writes the code of one function. `size` falls with each level of nesting.
class Body {
  constructor(random, module, f) {
    const type = module.types[f.type];
    Object.assign(this, { random, module, f, locals: [...type.parameters, ...f.locals], labels: [type.results] });
  }

  emit(...instructions) { this.f.code.push(...instructions); }
  local(type) { return this.random.pick(range(0, this.locals.length - 1).filter(i => this.locals[i] === type)); }
  global(type) { return TYPES.indexOf(type); }
  values(types, size) { for (const type of types) this.value(type, types.length > 4 ? 0 : size); }

  // Stores what is on the stack, so that a wrong value shows in the memory or in later results.
  consume(types) {
    for (const type of [...types].reverse()) {
      if (this.random.oneIn(8)) { this.emit([OP.drop]); continue; }
      if (this.random.oneIn(4)) { this.emit([OP.globalSet, this.global(type)]); continue; }
      const local = this.local(type);
      this.emit([OP.localSet, local], i32(8 * this.random.below(1000)), [OP.localGet, local], [STORES[type][0], 0, 0]);
    }
  }

  masked(mask, size) {
    this.value(I32, size);
    if (!this.random.oneIn(60)) this.emit(i32(mask), [OP.and]);
  }

  access(opcode) { return [opcode, 0, ...unsigned(this.random.oneIn(30) ? 65530 - 255 : this.random.below(200))]; }

  value(type, size) {
    const r = this.random, choice = size <= 0 ? r.below(5) : r.below(24);
    if (choice < 2) this.emit(constant(type, r.bits(type)));
    else if (choice < 4) this.emit([OP.localGet, this.local(type)]);
    else if (choice < 5) this.emit([OP.globalGet, this.global(type)]);
    else if (choice < 7) { this.masked(255, size - 1); this.emit(this.access(r.pick(LOADS[type]))); }
    else if (choice < 8) { this.value(type, size - 1); this.emit([OP.localTee, this.local(type)]); }
    else if (choice < 9) { this.values([type, type, I32], size - 1); this.emit([OP.select]); }
    else if (choice < 11) this.block([type], size - 1);
    else if (choice < 12 && type === I32) this.emit([OP.size, 0]);
    else {
      const op = r.pick(NUMERIC_BY_RESULT.get(type));
      this.values(op.operands, size - 1);
      this.emit(op.bytes);
    }
  }

  sequence(parameters, results, size) {
    const keeps = `${parameters}` === `${results}` && this.random.oneIn(2);
    if (!keeps) this.consume(parameters);
    for (let left = this.random.below(size + 2); left > 0; left--) this.statement(size - 1);
    if (!keeps) this.values(results, size - 1);
  }

  block(results, size) {
    const r = this.random, op = r.pick([OP.block, OP.loop, OP.if]);
    const parameters = r.oneIn(2) ? [] : r.oneIn(2) ? results : r.types(3);
    const isShort = parameters.length === 0 && results.length < 2;
    this.values(parameters, size - 1);
    if (op === OP.if) this.masked(1, size - 1);
    this.emit([op, ...(isShort ? [results[0] ?? 0x40] : signed(BigInt(addType(this.module, parameters, results))))]);
    this.labels.unshift(op === OP.loop ? parameters : results);
    this.sequence(parameters, results, size);
    if (op === OP.if && (`${parameters}` !== `${results}` || r.oneIn(2))) {
      this.emit([OP.else]);
      this.sequence(parameters, results, size);
    }
    if (op === OP.loop && r.oneIn(2)) { // repeats until a counter is a multiple of 4
      const counter = this.local(I32);
      this.values(parameters, 0);
      this.emit([OP.localGet, counter], i32(1), [OP.add], [OP.localTee, counter], i32(3), [OP.and], [OP.brIf, 0]);
      this.consume(parameters);
    }
    this.labels.shift();
    this.emit([OP.end]);
  }

  branch(size) {
    const r = this.random, op = r.pick([OP.brIf, OP.brIf, OP.brIf, OP.brIf, OP.br, OP.brTable, OP.brTable, OP.return]);
    const label = op === OP.return ? this.labels.length - 1 : r.below(this.labels.length), types = this.labels[label];
    const below = r.types(2); // the branch must discard these
    this.values([...below, ...types], size);
    if (op === OP.brIf) {
      this.masked(3, size);
      this.emit([OP.eqz], [op, label]);
      this.consume([...below, ...types]);
    } else if (op === OP.brTable) {
      const equal = range(0, this.labels.length - 1).filter(i => `${this.labels[i]}` === `${types}`);
      this.masked(7, size);
      this.emit([op, ...sized(r.list(6, () => r.pick(equal))), label]);
    } else {
      this.emit(op === OP.br ? [op, label] : [op]);
    }
    if (op !== OP.brIf && r.oneIn(3)) this.emit([OP.select], [OP.drop]); // valid only in unreachable code
  }

  // Most calls go to an earlier function, so that most runs end.
  call(size) {
    const r = this.random, m = this.module, all = [...m.imports, ...m.functions];
    const callee = r.below(r.oneIn(15) ? all.length : all.indexOf(this.f)), type = m.types[all[callee].type];
    this.values(type.parameters, size);
    if (r.oneIn(3)) {
      const index = r.oneIn(2) ? all[callee].type : addType(m, type.parameters, type.results);
      this.emit(i32(r.oneIn(15) ? r.below(m.tableSize + 2) : callee), [OP.callIndirect, ...unsigned(index), 0x80, 0]);
    } else {
      this.emit([OP.call, callee]);
    }
    this.consume(type.results);
  }

  store(type, size) {
    this.masked(255, size);
    this.value(type, size);
    this.emit(this.access(this.random.pick(STORES[type])));
  }

  statement(size) {
    const r = this.random, choice = r.below(size < 0 ? 8 : 20), type = r.pick(TYPES);
    if (r.oneIn(100)) this.emit([r.pick([OP.unreachable, OP.nop, OP.nop])]);
    if (choice < 5) { this.value(type, size + 1); this.consume([type]); }
    else if (choice < 8) this.store(type, size);
    else if (choice < 11) { const results = r.types(3); this.block(results, size); this.consume(results); }
    else if (choice < 14) this.branch(size);
    else if (choice < 17) this.call(size);
    else if (choice < 18) { this.masked(r.oneIn(4) ? 15 : 1, size); this.emit([OP.grow, 0]); this.consume([I32]); }
    else {
      for (let i = 0; i < 3; i++) this.masked(1023, size);
      this.emit(r.oneIn(2) ? [OP.prefix, COPY, 0, 0] : [OP.prefix, FILL, 0]);
    }
  }
}

function generateGlobal(random, type) {
  const code = [constant(type, random.bits(type))];
  if (type === I32 || type === I64) {
    code.push(constant(type, random.bits(type)), [(type === I32 ? 0x6a : 0x7c) + random.below(3)]);
  }
  return { type, code };
}

// Each export takes an i32 and an i64. It calls one function, and writes the results and globals to the memory.
function generate(random) {
  const m = { types: [], functions: [], exports: [], pages: 1 + random.below(2) };
  m.maximum = random.pick([undefined, 2, 8, 9]);
  m.imports = [{ name: 'mix', type: addType(m, [I32, I64], [I32]) }];
  m.globals = TYPES.map(type => generateGlobal(random, type));
  m.data = random.list(3, () => ({ offset: random.below(400), bytes: random.list(90, () => random.below(256)) }));
  const add = (parameters, results) => {
    const f = { type: addType(m, parameters, results), locals: [...TYPES, ...random.types(3)], code: [] };
    m.functions.push(f);
    return new Body(random, m, f);
  };
  const bodies = range(0, random.below(4)).map(() => add(random.types(4), random.types(3)));
  m.tableSize = bodies.length + 2;
  m.elements = [{ offset: 0, items: range(0, bodies.length) }];
  if (random.oneIn(15)) { // endless recursion
    bodies[0].values(m.types[bodies[0].f.type].parameters, 0);
    bodies[0].emit([OP.call, 1], [OP.return]);
  }
  for (const body of bodies) body.sequence([], m.types[body.f.type].results, 3);
  bodies.forEach((body, i) => {
    const outer = add([I32, I64], [I32, I64]), type = m.types[body.f.type];
    outer.values(type.parameters, 1);
    outer.emit([OP.call, 1 + i]);
    outer.consume(type.results);
    TYPES.forEach((t, g) => outer.emit(i32(8000 + 8 * g), [OP.globalGet, g], [STORES[t][0], 0, 0]));
    outer.values([I32, I64], 2);
    m.exports.push(m.functions.length);
  });
  if (random.oneIn(5)) {
    add([], []).sequence([], [], 1);
    m.start = m.functions.length;
  }
  return m;
}

module.exports = { I32, I64, F32, F64, OP, COPY, FILL, Random, addType, constant, encode, generate, i32 };
