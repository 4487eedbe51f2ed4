/** Rows on a single worker, by column, and from an endless source. */
import { describe, expect, it } from 'vitest'
import { data, fit as learn, type FitSpec, nn, optim, train } from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { resultOf } from './message-systems.ts'
import { byColumns, ownSource, single, streaming } from './row-systems.ts'
import { defineRoleSystem } from 'tutti/systems'

const options = { testRows: 0, dims: 3 }
const [short, long] = [await data.load('linear', { ...options, rows: 4 }), await data.load('linear', { ...options, rows: 2000 })]
const rowsOf = (start: number, end: number) => ({
  features: [...long.features.values.subarray(3 * start, 3 * end)],
  targets: [...long.target!.values.subarray(start, end)],
})

describe.each(['virtual', 'threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const)('on %s', (fabric) => {
  const given = async (spec: FitSpec) => resultOf(await learn({ fabric, workers: 2, ...spec }))

  it("rows: 'single' puts all rows on rank 0", async () => {
    expect(await given({ system: single, data: short })).toMatchObject([rowsOf(0, 4), { features: [], targets: [] }])
  })

  it("rows: 'columns' gives each worker its columns of all rows, and the targets", async () => {
    const { features, targets } = rowsOf(0, 4)
    expect(await given({ system: byColumns, data: short })).toEqual([
      { columns: { start: 0, end: 2 }, features: features.filter((_, at) => at % 3 < 2), targets },
      { columns: { start: 2, end: 3 }, features: features.filter((_, at) => at % 3 === 2), targets },
    ])
  })

  it("rows: 'stream' continues a generated dataset past its end, and stores no rows", async () => {
    expect(await given({ system: streaming, data: short, systemOptions: { from: 1000 } })).toEqual([
      { ...rowsOf(1000, 1003), stored: 0, isReused: true },
      { ...rowsOf(1003, 1006), stored: 0, isReused: true },
    ])
  })

  it("rows: 'stream' reads any other dataset in passes, up to its last row", async () => {
    const spec = { system: streaming, data: data.take(long, 1500), passes: true, systemOptions: { from: 1496 } }
    expect(await given(spec)).toMatchObject([{ ...rowsOf(1496, 1499), stored: 0 }, rowsOf(1499, 1500)])
  })

  it('waitFor reads an async iterator, and sharedRng draws the same numbers on all workers', async () => {
    const [first, second] = (await given({ system: ownSource })) as { read: number[]; own: number; shared: number[] }[]
    expect(second).toMatchObject({ read: [0, 1, 2], shared: first!.shared })
    expect(new Set([first!.own, second!.own, ...first!.shared]).size).toBe(4)
  })
})

const onVirtual = (spec: FitSpec) => learn({ fabric: 'virtual', workers: 2, ...spec })

it('a generated stream starts again after 2³¹ rows', async () => {
  const [first, second] = resultOf(await onVirtual({ system: streaming, data: short, systemOptions: { from: 2 ** 31 - 1 } })) as {
    targets: number[]
  }[]
  expect([...first!.targets.slice(1), ...second!.targets]).toEqual(rowsOf(0, 5).targets)
})

it('rejects misuse in one line', async () => {
  expect(() => defineRoleSystem({ id: 'a', metric: single.code.metric, roles: single.code.roles, rows: 'column' as never })).toThrow(
    "a: unknown rows 'column' — expected own, all, none, single, columns, stream or splits",
  )
  await expect(onVirtual({ system: byColumns, data: short, workers: 4 })).rejects.toThrow('too few columns for 4 workers')
  await expect(onVirtual({ system: single, data: short, partition: { kind: 'iid' } })).rejects.toThrow('expected no partition')
  await expect(onVirtual({ system: streaming, data: short, systemOptions: { from: -9 } })).rejects.toThrow('site.readRows: invalid rows')
  await expect(onVirtual({ system: ownSource, systemOptions: { misuse: true } })).rejects.toThrow("add rows: 'stream' to its definition")
  const network = {
    model: nn.mlp([3, 2, 1]),
    optimizer: optim.sgd({ learningRate: 0.1 }),
    until: { steps: 1 },
  }
  await expect(train({ ...network, system: { ...byColumns, learns: 'network' }, data: long })).rejects.toThrow('a network needs whole')
})
