/** The rules of an owner, in `rules.json`. A site reads them again for each request, so a change needs no restart. */
import { join } from 'node:path'
import * as v from 'valibot'
import { ConfigError } from '../../base/errors.ts'
import { bytesInText } from '../../base/memory/bytes-in-text.ts'
import { headOf } from '../../stored/format.ts'
import { rulesFormat } from '../../stored/site.ts'
import { name } from '../link/identity.ts'
import { readChecked, writePrivate } from '../link/private-files.ts'
import { offeredSystems } from '../shared/offered.ts'
import { count, finite, label, list, most } from '../shared/fields.ts'

const atLeast = (least: number, usual: number) => v.optional(v.pipe(count, v.minValue(least)), usual)
const bounds = v.pipe(
  v.strictTuple([v.number(), v.number()]),
  v.check(([low, high]) => low < high),
)

const factor = v.pipe(finite, v.notValue(0))
const scale = v.union([factor, v.strictObject({ factor: v.optional(factor), offset: v.optional(finite) })])

/** `v.record` alone would take a list for an object with the keys 0, 1, … */
const byName = <Entry extends v.GenericSchema>(entry: Entry) =>
  v.pipe(
    v.custom<Record<string, v.InferInput<Entry>>>((given) => !Array.isArray(given)),
    v.record(label, entry),
  )

const table = v.strictObject({
  /** A path or an address. A site reads its table many times, so it cannot use standard input. */
  file: v.pipe(v.string(), v.notValue('-')),
  /** The SQL whose result is the table, if `file` is the address of a database. */
  query: v.optional(v.string()),
  /** The columns that may be used. */
  columns: list(label, most.columns),
  /** The column that names the person of each row. It never leaves. */
  person: v.optional(label),
  /** Which rows are held out without the rule `person`: `distinct`, or `last:COLUMN` (default: random ones). */
  split: v.optional(v.pipe(label, v.regex(/^(random|distinct|last:.+)$/s))),
  /** The name that the group has for a column of the file. */
  rename: v.optional(byName(v.pipe(label, v.nonEmpty()))),
  /** By column: the word or number that the group has for one in the file. Null is a missing value. */
  words: v.optional(byName(byName(v.union([label, finite, v.null()])))),
  /** By column: the number of the group is that in the file times `factor`, plus `offset`. */
  scale: v.optional(byName(scale)),
  /** Options of the reader, such as `categorical`. */
  read: v.optional(v.looseObject({}), {}),
  /** The categories or classes of a column, also the rare ones. Differential privacy also needs the usual range of each column of numbers. */
  ranges: v.optional(v.record(label, v.union([bounds, list(label, most.categories)])), {}),
})

/** An error about one of these rules of a table shows its form. */
const examples: Readonly<Record<string, string>> = {
  file: '"/data/patients.csv"',
  person: '"patient_id"',
  split: '"distinct" or "last:day"',
  rename: '{ "AGE_YEARS": "age" }',
  words: '{ "sex": { "1": "male", "9": null } }',
  scale: '{ "age": 0.00274, "fever": { "factor": 1.8, "offset": 32 } }',
  ranges: '{ "age": [18, 90], "stage": ["0", "1", "2"] }',
}

function adviceFor({ path }: v.BaseIssue<unknown>): string {
  const [first = '', , third = ''] = path?.map(({ key }) => String(key)) ?? []
  if (Object.hasOwn(table.entries, first)) return '; move it into the rules of a table, beside its file'
  return Object.hasOwn(examples, third) ? `; write it like "${third}": ${examples[third]}` : ''
}

const rules = v.strictObject({
  tables: v.record(name, table),
  systems: v.optional(v.union([v.literal('any'), v.array(v.string())]), 'any'),
  /** Pretrained models, as `hf:NAME` or a folder. */
  models: v.optional(v.array(v.string()), []),
  leastSites: atLeast(2, 3),
  leastRows: atLeast(1, 100),
  leastCount: atLeast(1, 10),
  approve: v.optional(v.boolean(), true),
  /** Whether the coordinator may see the scores of this site, and which of its columns differ from the group's. */
  share: v.optional(v.boolean(), false),
  /** The budget for differential privacy. If it is set, the site accepts only private requests. */
  epsilon: v.nullish(v.pipe(v.number(), v.gtValue(0)), null),
  delta: v.optional(v.pipe(v.number(), v.gtValue(0), v.ltValue(1)), 1e-5),
  cores: atLeast(1, 1),
  memory: v.nullish(
    v.pipe(
      v.string(),
      v.check((text) => (bytesInText(text) ?? 0) > 0),
    ),
    null,
  ),
})

export type Rules = v.InferOutput<typeof rules>
export type GivenRules = v.InferInput<typeof rules>
export type TableRules = Rules['tables'][string]

export const rulesPath = (dir: string): string => join(dir, 'rules.json')

/** @throws {ConfigError} with the field that is wrong */
export function readRules(dir: string): Rules {
  const read = readChecked(rulesFormat, rules, rulesPath(dir), adviceFor)
  const ids = offeredSystems().map(({ id }) => id)
  const unknown = read.systems === 'any' ? undefined : read.systems.find((id) => !ids.includes(id))
  if (unknown === undefined) return read
  throw new ConfigError(`${rulesPath(dir)}: unknown system '${unknown}' — expected some of ${ids.join(', ')}`)
}

export const completeRules = (given: GivenRules): Rules => v.parse(rules, given)

/** Adds the defaults, so that the owner sees every rule in the file. */
export function writeRules(dir: string, given: GivenRules): void {
  writePrivate(rulesPath(dir), { ...headOf(rulesFormat), ...completeRules(given) })
}

/** An error whose text may leave the site. Any other error may quote a cell or a path, so the coordinator learns only that there was one. */
export class Refusal extends ConfigError {}

export function refuseUnless(holds: unknown, reason: string): asserts holds {
  if (!holds) throw new Refusal(reason)
}
