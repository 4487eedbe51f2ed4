/**
 * Validates the result of a `build` before the run starts. It finds parts that were not spread, and unknown instructions, fields and
 * buffers. Each error gives its position in the Program, such as `body[0].body[3]`.
 */
import { ConfigError } from '../../base/errors.ts'
import { nearestName } from '../../base/nearest-name.ts'
import {
  atLeast,
  type Declared,
  type Field,
  flag,
  instructionList,
  isWhole,
  like,
  optional,
  plain,
  ranks,
  word,
} from './instructions/fields.ts'
import { instructions } from './instructions/table.ts'
import type { InstructionOf, Loop, Program } from './program.ts'

type Fields = Readonly<Record<string, Field>>

const loops: Readonly<Record<Loop['loop'], Fields>> = {
  repeat: { times: atLeast(0), by: optional(atLeast(1)), body: instructionList },
  on: { ranks, body: instructionList },
  // Ranks that do not own the portion skip the body, so it must not communicate.
  taken: { portion: atLeast(0), body: like('an array of instructions that do not communicate', isComputing) },
  every: { period: atLeast(1), body: instructionList },
  unlessInterrupted: { body: instructionList },
}

const frame: Fields = {
  setup: instructionList,
  body: instructionList,
  drain: instructionList,
  buckets: optional(like('an array of arrays of parameter names', isBuckets)),
  pieces: optional(plain),
  arrays: optional(plain),
  ownParameters: optional(plain),
  groups: optional(plain),
  splits: optional(plain),
  learns: optional(word('serial')),
  store: optional(like('{ shards, admission }, with admission asp for turns and for the rule elastic', isStore)),
  replicasDiffer: flag,
  divisor: word('global', 'local'),
}

/**
 * @param system - The system's id, for the error message
 * @throws {ConfigError} with the system, the position, and the expected and actual value
 */
export function checkInstructions(system: string, program: unknown): asserts program is Program {
  if (!isPlain(program) || 'do' in program || 'loop' in program)
    return refuse('', 'what trainingProgram(context, { … }, …step) gives', shortly(program), adviceFor(program))
  const known = Object.fromEntries(Object.entries(instructions).map(([name, { fields }]) => [name, fields as Fields]))
  checkFields(program, frame, '', nothingDeclared)
  const declared = declaredBy(program as unknown as Program)
  for (const part of ['setup', 'body', 'drain'] as const) checkList(program[part] as readonly unknown[], part)

  function checkList(body: readonly unknown[], path: string): void {
    // `forEach` would skip the holes of a sparse array, but the executor would not.
    for (let n = 0; n < body.length; n++) checkOne(body[n], `${path}[${n}]`)
    const last = body.findLastIndex((each) => isPlain(each) && each['do'] === 'shift')
    if ((body[last] as InstructionOf<'shift'> | undefined)?.withNext)
      refuse(`${path}[${last}]`, 'a later shift that waits for this one', 'none', ' (remove withNext)')
  }

  function checkOne(value: unknown, at: string): void {
    if (!isPlain(value) || !('do' in value || 'loop' in value)) return refuse(at, 'an instruction', shortly(value), adviceFor(value))
    const isLoop = 'loop' in value
    const table: Readonly<Record<string, Fields | undefined>> = isLoop ? loops : known
    const name = isLoop ? value['loop'] : value['do']
    const fields = typeof name === 'string' && Object.hasOwn(table, name) ? table[name] : undefined
    if (fields === undefined) {
      const what = isLoop ? 'a loop' : 'an instruction of a network'
      return refuse(at, `${what}: ${Object.keys(table).join(', ')}`, shortly(name), guess(name, Object.keys(table)))
    }
    checkFields(value, { [isLoop ? 'loop' : 'do']: word(String(name)), ...fields }, at, declared)
    if (isLoop) checkList(value['body'] as readonly unknown[], `${at}.body`)
  }

  function checkFields(value: Readonly<Record<string, unknown>>, fields: Fields, at: string, of: Declared): void {
    const names = Object.keys(fields)
    for (const name of Object.keys(value))
      if (!names.includes(name) && value[name] !== undefined) refuse(at, `the fields ${names.join(', ')}`, name, guess(name, names))
    for (const [name, field] of Object.entries(fields)) {
      const got = value[name]
      if (!field.accepts(got, of))
        refuse(at === '' ? name : `${at}.${name}`, field.expected(of), shortly(got), guess(got, field.words?.(of) ?? []))
    }
  }

  function refuse(at: string, expected: string, got: string, advice: string): never {
    throw new ConfigError(`${system}: build returned a wrong Program${at && ` at ${at}`} — expected ${expected}, got ${got}${advice}`, {
      system,
      at,
    })
  }
}

function declaredBy({ pieces = {}, arrays = {}, groups = {}, buckets }: Program): Declared {
  const own = Object.keys(arrays)
  return {
    own,
    arrays: ['gradients', 'parameters', ...own],
    edges: new Set(Object.values(pieces).flatMap(({ inputs, outputs }) => [...inputs, ...outputs].map(({ name }) => name))),
    pieces: Object.keys(pieces),
    groups: Object.keys(groups),
    buckets: buckets?.length ?? 1,
  }
}

/** For the fields of the Program itself, which refer to no names. */
const nothingDeclared: Declared = { own: [], arrays: [], edges: new Set(), pieces: [], groups: [], buckets: 1 }

function guess(typed: unknown, names: readonly string[]): string {
  const nearest = typeof typed === 'string' ? nearestName(typed, names) : undefined
  return nearest === undefined ? '' : ` (did you mean ${nearest}?)`
}

/** Advice for common mistakes. */
function adviceFor(value: unknown): string {
  if (Array.isArray(value)) return ' (spread it: ...part)'
  if (typeof value === 'function') return ` (call it: ${value.name || 'part'}(…))`
  if (typeof value === 'string') return ` (write { do: '${value}' })`
  return value instanceof Promise ? ' (build must not be async: return the Program itself)' : ''
}

function shortly(value: unknown): string {
  if (Array.isArray(value)) return `an array of ${value.length}`
  if (typeof value === 'function') return 'a function'
  if (value instanceof Promise) return 'a Promise'
  if (typeof value === 'string') return `'${value}'`
  if (typeof value !== 'object' || value === null) return String(value)
  return `an object with ${Object.keys(value).join(', ') || 'no keys'}`
}

function isPlain(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Promise)
}

function isComputing(value: unknown): boolean {
  const activities = new Map(Object.entries(instructions).map(([name, { activity }]) => [name, activity]))
  return Array.isArray(value) && value.every((each) => isPlain(each) && activities.get(String(each['do'])) === 'compute')
}

function isBuckets(value: unknown): boolean {
  return Array.isArray(value) && value.every((names) => Array.isArray(names) && names.every((name) => typeof name === 'string'))
}

function isStore(value: unknown): boolean {
  if (!isPlain(value) || !isWhole(value['shards'], 1) || !isPlain(value['admission'])) return false
  const { kind, staleness, spare } = value['admission']
  const rule = value['rule']
  // The `elastic` rule changes the pushed array immediately, so a push cannot wait for other ranks.
  if (isPlain(rule) && rule['kind'] === 'elastic' && kind !== 'asp') return false
  const turns = value['turns']
  if (turns !== undefined && !(kind === 'asp' && isPlain(turns) && isWhole(turns['steps'], 1))) return false
  if (kind === 'backup') return isWhole(spare, 0)
  return kind === 'bsp' || kind === 'asp' || (kind === 'ssp' && isWhole(staleness, 0))
}
