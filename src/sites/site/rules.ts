/** The rules of an owner, in `rules.json`. A site reads them again for each request, so a change needs no restart. */
import { join } from 'node:path'
import * as v from 'valibot'
import { ConfigError } from '../../base/errors.ts'
import { bytesInText } from '../../base/memory/bytes-in-text.ts'
import { name } from '../link/identity.ts'
import { readChecked } from '../link/private-files.ts'
import { offeredSystems } from '../shared/offered.ts'
import { count, label, list, most } from '../shared/fields.ts'

const atLeast = (least: number, usual: number) => v.optional(v.pipe(count, v.minValue(least)), usual)
const bounds = v.pipe(
  v.strictTuple([v.number(), v.number()]),
  v.check(([low, high]) => low < high),
)

const table = v.strictObject({
  file: v.string(),
  /** The columns that may be used. */
  columns: list(label, most.columns),
  /** Options of the reader, such as `categorical`. */
  read: v.optional(v.looseObject({}), {}),
  /** For differential privacy: the usual range of each column of numbers, and the categories of the others. */
  ranges: v.optional(v.record(label, v.union([bounds, list(label, most.categories)])), {}),
})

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
  const read = readChecked(rules, rulesPath(dir))
  const ids = offeredSystems().map(({ id }) => id)
  const unknown = read.systems === 'any' ? undefined : read.systems.find((id) => !ids.includes(id))
  if (unknown === undefined) return read
  throw new ConfigError(`${rulesPath(dir)}: unknown system '${unknown}' — expected some of ${ids.join(', ')}`)
}

/** Adds the defaults, so that the owner sees every rule in the file. */
export const completeRules = (given: GivenRules): Rules => v.parse(rules, given)

/** An error whose text may leave the site. Any other error may quote a cell or a path, so the coordinator learns only that there was one. */
export class Refusal extends ConfigError {}

export function refuseUnless(holds: unknown, reason: string): asserts holds {
  if (!holds) throw new Refusal(reason)
}
