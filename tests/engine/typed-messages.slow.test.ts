/** Typed messages, tables of records, and the parts that are built on them. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { describe, expect, it } from 'vitest'
import { fit as learn } from '../../dist/index.js'
import { dist, hasMpi } from '../contracts/built.ts'
import { leaves, masked, secret, tabled, typed, resultOf, wordCount } from './message-systems.ts'
import { defineMessages, defineRecord, type Site } from 'tutti/systems'
import { joinSecret, splitSecret } from '../../src/engine/privacy/secret-shares.ts'
import { Unrolls } from '../../src/systems/reinforcement/parts/replay/unrolls.ts'
import { generalisedAdvantages } from '../../src/systems/reinforcement/parts/learning/returns.ts'

describe.each(['virtual', 'threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const)('on %s', (fabric) => {
  it('typed messages arrive with their fields, in the order in which they were sent', async () => {
    const votes = [
      { label: 'yes', count: 2 },
      { label: '', count: -1 },
    ]
    expect(resultOf(await learn({ system: typed, fabric, workers: 2 }))).toEqual({
      greeting: { kind: 'greeting', from: 1, name: 'Zoë', isLast: true, weights: [0.1, -2], votes },
      numbers: Array.from({ length: 100 }, (_, n) => n),
      rest: [],
    })
  })

  it('a table of records is saved and resumed', async () => {
    const out = mkdtempSync(join(tmpdir(), 'tutti-records-'))
    await learn({ system: tabled, fabric, workers: 2, maxSteps: 2, out })
    const { state } = await learn({ system: tabled, fabric, workers: 2, maxSteps: 3, out, resume: out })
    expect(state['leaves.step']).toEqual({ shape: [3], values: Int32Array.of(0, 1, 2) })
    expect(leaves.fromState(state)).toEqual([
      { step: 0, name: 'leaf 0', counts: Float32Array.of() },
      { step: 1, name: 'leaf 1', counts: Float32Array.of(0) },
      { step: 2, name: 'leaf 2', counts: Float32Array.of(2, 2) },
    ])
  })

  it('shuffleByKey brings all records of a key to one worker', async () => {
    const workers = resultOf(await learn({ system: wordCount, fabric, workers: 3 })) as { ranks: [string, number[]][]; lengths: unknown }[]
    const ranks = workers.flatMap((each) => each.ranks)
    expect(ranks).toHaveLength(6)
    expect(Object.fromEntries(ranks)).toEqual({ to: [0, 0], be: [0, 0, 1], or: [0], not: [0, 2], quick: [1], now: [2] })
    expect(JSON.stringify(workers.map(({ lengths }) => lengths))).toBe('[[[3,2]],[],[[2,3],[5,1]]]')
  })

  it('secretSum gives every worker the sum, and sends no plain values', async () => {
    const expected = { sum: [6, -4.5, 0, 0.75], showsZeros: false }
    expect(resultOf(await learn({ system: secret, fabric, workers: 3 }))).toEqual([expected, expected, expected])
  })

  it('a masked sum leaves out a client that drops out', async () => {
    expect(resultOf(await learn({ system: masked, systemOptions: { leave: 1 }, fabric, workers: 4 }))).toEqual([
      { sum: [1100, -2, 0, 0], clients: [2, 3] },
      { sum: [1110, -3, 0, 0], clients: [1, 2, 3] },
    ])
  })
})

describe('masked sums', () => {
  it.each([1, 3, 5, 7])('are right if a client is lost after %i operations', async (afterOperations) => {
    const run = await learn({ system: masked, fabric: 'virtual', workers: 4, faults: [{ rank: 2, kind: 'crash', afterOperations }] })
    const sums = resultOf(run) as { sum: number[]; clients: number[] }[]
    for (const { sum, clients } of sums) expect(sum).toEqual(clients.includes(2) ? [1110, -3, 0, 0] : [1010, -2, 0, 0])
    expect(sums[1]?.clients).toEqual([1, 3])
  })

  it("are described by faultOutcome: 'majority' in tutti systems", () => {
    const file = join(mkdtempSync(join(tmpdir(), 'tutti-majority-')), 'system.mjs')
    const parts = pathToFileURL(join(dist, 'systems/building-blocks.js')).href
    const description = "{ id: 'a', faultOutcome: 'majority', module: import.meta.url, metric: { name: 'a' }, roles: { *site() {} } }"
    writeFileSync(file, `import { defineRoleSystem } from '${parts}'\nexport default defineRoleSystem(${description})`)
    const printed = execFileSync(process.execPath, [join(dist, 'cli/main.js'), 'systems', file], { encoding: 'utf8' })
    expect(printed).toContain('continue while a majority is left')
  })

  it('fail without a majority of the clients', async () => {
    await expect(learn({ system: masked, systemOptions: { leave: 2 }, fabric: 'virtual', workers: 4 })).rejects.toThrow(
      'masked sum: too few clients are left — expected at least 2, got 1 (without rank 1, rank 2)',
    )
  })
})

describe('secret shares', () => {
  const bytes = Uint8Array.from({ length: 256 }, (_, byte) => byte)

  it('any 3 of 5 shares recover the secret, and 2 do not', () => {
    const shares = splitSecret(bytes, [1, 2, 3, 77, 255], 3)
    const joined = (...holders: number[]) => joinSecret(new Map(holders.map((x) => [x, shares.get(x)!])))
    for (const secret of [joined(1, 2, 3), joined(255, 2, 77), joinSecret(shares)]) expect(secret).toEqual(bytes)
    expect(joined(1, 2)).not.toEqual(bytes)
  })

  it('rejects invalid holders, thresholds and values', async () => {
    expect(() => splitSecret(bytes, [0, 1], 2)).toThrow('expected different integers from 1 to 255, got 0, 1')
    expect(() => splitSecret(bytes, [1, 2], 3)).toThrow('invalid threshold — expected 1 to 2, got 3')
    await expect(learn({ system: secret, systemOptions: { value: 1e24 }, fabric: 'virtual', workers: 2 })).rejects.toThrow(
      'secretSum: a value is out of range',
    )
  })
})

describe('records', () => {
  const model = defineRecord('model', { round: 'int32', weights: 'float32[]' })

  it('take no more bytes than their fields', () => {
    expect(model.encode({ round: 1, weights: new Float32Array(5) })).toHaveLength(24)
  })

  it('reject a wrong declaration, value, byte count or state in one line', () => {
    const weights = new Float32Array(1)
    expect(() => defineRecord('a', { x: 'float' as never })).toThrow(/^a: field x has an unknown type — expected int32, .* got "float"$/)
    expect(() => model.encode({ round: 1.5, weights })).toThrow('model: field round has the wrong type — expected int32, got 1.5')
    expect(() => model.encode({ round: 1, weights: new Float64Array(1) as never })).toThrow('expected float32[], got a Float64Array')
    expect(() => model.encode({ weights } as never)).toThrow('field round has the wrong type — expected int32, got nothing')
    for (const length of [3, 7]) expect(() => model.decode(new Uint8Array(length))).toThrow(`model: ${length} bytes do not fit its fields`)
    expect(() => model.fromState({})).toThrow('model: the state has no array model.round')
  })

  it('defineMessages rejects reserved names and unknown kinds', () => {
    expect(() => defineMessages({ a: { from: 'int32' } })).toThrow("the fields 'kind' and 'from' are reserved")
    const { receive } = defineMessages({ a: {}, b: {} }).on({} as Site)
    expect(() => receive('c' as never)).toThrow("messages: unknown kind 'c' — expected one of a, b")
  })
})

describe('generalisedAdvantages', () => {
  const unrolls = new Unrolls({ steps: 4, environments: 1, width: 1 })
  unrolls.reward.set([1, 0, -1, 2])
  unrolls.valid.set([1, 1, 1, 1])
  // The third step ends an episode.
  for (const flags of [unrolls.bootstrap, unrolls.trace]) flags.set([1, 1, 0, 1])
  const values = Float32Array.of(0.5, 0.4, 0.3, 0.2, 0.1)

  it.each([
    [0, [0.86, -0.13, -1.3, 1.89]],
    [0.5, [0.53825, -0.715, -1.3, 1.89]],
    [1, [-0.31, -1.3, -1.3, 1.89]],
  ])('equals the values computed by hand for λ = %f', (lambda, expected) => {
    const into = { value: new Float32Array(5), advantage: new Float32Array(5) }
    generalisedAdvantages(unrolls, values, 0.9, lambda, into)
    for (const [t, advantage] of expected.entries()) {
      expect(into.advantage[t]).toBeCloseTo(advantage, 5)
      expect(into.value[t]).toBeCloseTo(advantage + values[t]!, 5)
    }
  })
})
