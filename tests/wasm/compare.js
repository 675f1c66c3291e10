#!/usr/bin/env node
// SPDX-License-Identifier: Apache-2.0
// compare.js FIRST COUNT DRIVER...: the engine and node.js agree on the modules of these seeds.
//
// node.js runs a copy of each module into which the rules of docs/spec/wasm.md are written as instructions. Results,
// traps and their functions, memory and fuel must be equal after each call. Then bytes of the module are changed, and
// both must agree whether it is valid. Each DRIVER is a command that runs driver.c, such as "qemu-aarch64 driver".
'use strict';

const { execFileSync } = require('node:child_process');
const {
  I32, I64, F32, F64, OP, COPY, FILL, Random, addType, constant, encode, generate, i32,
} = require('./modules.js');

const PAGE = 65536, PAGES = 12, FRAMES = 1024, BATCH = 500;
const TRAP = {
  unreachable: 1, bounds: 2, zero: 3, overflow: 4, conversion: 5, indirect: 6, stack: 7, pages: 8, fuel: 9,
};
const MESSAGES = [
  [/^unreachable/, TRAP.unreachable], [/memory access out of bounds/, TRAP.bounds], [/by zero/, TRAP.zero],
  [/unrepresentable/, TRAP.overflow], [/table index|null function|signature mismatch/, TRAP.indirect],
];
// What node.js accepts, but Lime1 or the limits do not.
const ONLY_NODE = /not supported|only memory.copy|import|too many|does not fit|more than one memory|unknown memory/;

// `bounds` are pairs of a first and a last opcode.
function within(op, ...bounds) {
  for (let i = 0; i < bounds.length; i += 2) if (op >= bounds[i] && op <= bounds[i + 1]) return true;
  return false;
}

// ---- the instrumenter ----

function price([op, second], module) {
  if ([OP.nop, OP.block, OP.loop, OP.else, OP.end].includes(op)) return 0;
  if ([OP.if, OP.br, OP.brIf].includes(op) || within(op, 0x36, 0x3e, 0x6d, 0x70, 0x7f, 0x82)) return 4;
  if (within(op, 0x28, 0x35)) return module.maximum <= 8 ? 4 : 16;
  if ([OP.call, OP.callIndirect, OP.brTable, OP.grow].includes(op)) return 16;
  if (op === OP.prefix && (second < 8 || second === COPY || second === FILL)) return 16;
  return within(op, 0x5b, 0x66, 0x8b, 0xa6, 0xa8, 0xab, 0xae, 0xbb) ? 16 : 2;
}

const ENDS_STRETCH = [OP.loop, OP.if, OP.else, OP.end, OP.return, OP.unreachable, OP.br, OP.brIf, OP.brTable];
const HOOKS = {
  pay: [[I32], []], enter: [[I32], [I32]], resume: [[I32], []], grow: [[I32], []], bulk: [[I32, I32, I32], []],
  convert: [[I32], []],
};
const HOOK_NAMES = Object.keys(HOOKS);
const hook = name => [OP.call, 1 + HOOK_NAMES.indexOf(name)];
const moved = index => (index === 0 ? 0 : index + HOOK_NAMES.length);

// `first` is the first of the added locals.
function rewrite(instruction, first) {
  const [op, second] = instruction, [depth, a, b, c, f32, f64] = [0, 1, 2, 3, 4, 5].map(i => first + i);
  const get = local => [OP.localGet, local], set = local => [OP.localSet, local], tee = local => [OP.localTee, local];
  const canonical = (local, nan, eq) => [instruction, tee(local), nan, get(local), get(local), [eq], [OP.select]];
  const checkNan = (local, ne) => [tee(local), get(local), get(local), [ne], hook('convert'), instruction];
  if (op === OP.call) return [[op, moved(second)], get(depth), hook('resume')];
  if (op === OP.callIndirect) return [instruction, get(depth), hook('resume')];
  if (op === OP.grow) return [tee(a), hook('grow'), get(a), instruction];
  if (op === OP.prefix && second >= COPY) {
    const source = second === COPY ? b : a;
    return [set(c), set(b), tee(a), get(source), get(c), hook('bulk'), get(a), get(b), get(c), instruction];
  }
  if (within(op, 0x8d, 0x97, 0xb6, 0xb6)) return canonical(f32, constant(F32, 0x7fc00000n), 0x5b);
  if (within(op, 0x9b, 0xa5, 0xbb, 0xbb)) return canonical(f64, constant(F64, 0x7ff8n << 48n), 0x61);
  if (within(op, 0xa8, 0xa9, 0xae, 0xaf)) return checkNan(f32, 0x5c);
  if (within(op, 0xaa, 0xab, 0xb0, 0xb1)) return checkNan(f64, 0x62);
  return [instruction];
}

function instrumentFunction(module, f, index) {
  const first = module.types[f.type].parameters.length + f.locals.length;
  const code = [i32(index), hook('enter'), [OP.localSet, first]];
  let stretch = [], fuel = f.locals.length;
  const flush = () => {
    code.push(i32(fuel), hook('pay'), ...stretch);
    stretch = [];
    fuel = 0;
  };
  for (const instruction of f.code) {
    fuel += price(instruction, module);
    stretch.push(...rewrite(instruction, first));
    if (ENDS_STRETCH.includes(instruction[0])) flush();
  }
  flush();
  return { type: f.type, locals: [...f.locals, I32, I32, I32, I32, F32, F64], code };
}

// The start function becomes the last export, so that the memory can be read after it has trapped.
function instrument(module) {
  const m = { ...module, types: [...module.types], start: undefined };
  m.imports = [...module.imports, ...HOOK_NAMES.map(name => ({ name, type: addType(m, ...HOOKS[name]) }))];
  m.functions = module.functions.map((f, i) => instrumentFunction(module, f, 1 + i));
  m.exports = module.exports.concat(module.start ?? []).map(moved);
  m.elements = module.elements.map(({ offset, items }) => ({ offset, items: items.map(moved) }));
  return m;
}

// ---- the reference: it answers as driver.c does ----

class Reference {
  constructor(module, fuel) {
    this.fuel = fuel - 2048 * module.pages - module.data.reduce((sum, d) => sum + 16 + (d.bytes.length >> 4), 0);
    this.frames = [];
    const test = {
      mix: (a, b) => { this.pay(50); return Number(BigInt.asIntN(32, BigInt(a) * 3n + b)); },
      pay: amount => this.pay(amount),
      enter: index => (this.frames.length === FRAMES ? this.stop(TRAP.stack) : this.frames.push(index)),
      resume: depth => { this.frames.length = depth; },
      convert: isNan => isNan && this.stop(TRAP.conversion),
      grow: count => {
        const pages = this.bytes() / PAGE + (count >>> 0);
        if (pages > (module.maximum ?? 65536)) return;
        if (pages > PAGES) this.stop(TRAP.pages);
        this.pay(2048 * count);
      },
      bulk: (to, from, count) => {
        if (Math.max(to >>> 0, from >>> 0) + (count >>> 0) <= this.bytes()) this.pay(count >>> 4);
      },
    };
    this.exports = new WebAssembly.Instance(new WebAssembly.Module(encode(instrument(module))), { test }).exports;
  }

  bytes() { return this.exports.memory.buffer.byteLength; }
  stop(trap) { throw { trap }; }

  pay(amount) {
    this.fuel -= amount;
    if (this.fuel >= 0) return;
    this.fuel = 0;
    this.stop(TRAP.fuel);
  }

  invoke(name, ...values) {
    this.frames = [];
    try {
      const results = this.exports[name](...values);
      return results ? `ok ${results[0] >>> 0} ${BigInt.asUintN(64, results[1])}` : 'ok';
    } catch (error) {
      const trap = error.trap ?? MESSAGES.find(([pattern]) => pattern.test(error.message))?.[1];
      if (!trap) throw error;
      return `trap ${trap} ${this.frames.at(-1)}`;
    }
  }

  state() {
    const words = new Int32Array(this.exports.memory.buffer);
    let sum = 0x811c9dc5 | 0;
    for (let i = 0; i < words.length; i++) sum = Math.imul(sum ^ words[i], 0x01000193);
    return `ok ${this.fuel} ${this.bytes() / PAGE} ${sum >>> 0}`;
  }
}

// ---- the comparison ----

const outcomes = {};
const count = outcome => { outcomes[outcome] = (outcomes[outcome] ?? 0) + 1; };

// Requests for the driver, each with the answer or a test for it.
function stepsOf(seed) {
  const random = new Random(seed), module = generate(random), bytes = encode(module), steps = [];
  const fuel = 4200 + random.below(random.oneIn(4) ? 200000 : 20000), reference = new Reference(module, fuel);
  const add = (request, expected) => steps.push({ seed, request, expected });
  const started = module.start === undefined ? 'ok' : reference.invoke(`f${module.exports.length}`);
  add(`module ${fuel} ${PAGES} x${bytes.toString('hex')}`, started);
  for (let i = 0; i < 2 * module.exports.length && reference.fuel > 0; i++) {
    const name = `f${i % module.exports.length}`, a = random.bits(I32), b = random.bits(I64);
    const answer = reference.invoke(name, Number(a), b);
    add(`invoke x${Buffer.from(name).toString('hex')} ${a} ${b}`, answer);
    add('state', reference.state());
    count(answer.startsWith('ok') ? 'returned' : Object.keys(TRAP)[answer.split(' ')[1] - 1]);
  }
  for (let i = 0; i < 4; i++) {
    const changed = Buffer.from(bytes), at = random.below(bytes.length);
    changed[at] = random.pick([random.below(256), bytes[at] + 1, bytes[at] - 1, random.pick(bytes)]);
    const isValid = WebAssembly.validate(changed);
    add(`try 9000 ${PAGES} x${changed.toString('hex')}`,
      answer => (answer.startsWith('refused') ? !isValid || ONLY_NODE.test(answer) : isValid));
    count(isValid ? 'valid' : 'invalid');
  }
  return steps;
}

function compare(driver, steps) {
  const [program, ...words] = require('node:fs').existsSync(driver) ? [driver] : driver.split(' ');
  const input = steps.map(step => `${step.request}\n`).join('');
  const answers = execFileSync(program, words, { input, encoding: 'latin1', maxBuffer: Infinity }).split('\n');
  steps.forEach(({ seed, request, expected }, i) => {
    if (typeof expected === 'string' ? answers[i] === expected : expected(answers[i])) return;
    console.log(`seed ${seed}, ${driver}: ${request}\n  engine:  ${answers[i]}`);
    console.log(`  node.js: ${typeof expected === 'string' ? expected : 'the opposite verdict'}`);
    process.exit(1);
  });
}

const [first, total] = process.argv.slice(2, 4).map(Number), drivers = process.argv.slice(4);
if (!(total > 0) || drivers.length === 0) throw new Error('usage: compare.js FIRST COUNT DRIVER...');
for (let done = 0; done < total; done += BATCH) {
  const steps = Array.from({ length: Math.min(BATCH, total - done) }, (_, i) => stepsOf(first + done + i)).flat();
  for (const driver of drivers) compare(driver, steps);
}
console.log(`${total} modules agree: ${JSON.stringify(outcomes)}`);
const unseen = ['returned', 'valid', 'invalid', ...Object.keys(TRAP)].filter(outcome => !outcomes[outcome]);
if (total >= 300 && unseen.length > 0) throw new Error(`the generator never reached: ${unseen}`);
