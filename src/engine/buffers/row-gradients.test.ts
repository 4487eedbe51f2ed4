import { describe, expect, it } from 'vitest'
import { plainKernels } from '../../../tests/kernels/plain.ts'
import { mlp } from '../../nn/models/mlp.ts'
import { systems } from '../../systems/index.ts'
import { buildContext } from '../program/build-context.ts'
import { type Instruction, type Program, repeat } from '../program/program.ts'
import { appliesOwnGradient, withRowSums } from './row-gradients.ts'
import { spellOut } from '../program/short-forms.ts'
import type { ProgramSystem } from '../../systems/define.ts'

const model = mlp([4, 3, 2])
const run = { worldSize: 2, steps: 40, evaluateEvery: 10, reproducible: false }
const context = { ...buildContext(model, 'cross-entropy', 8, run), maxSteps: 40 }

/** Calls `appliesOwnGradient` on a Program with its short forms expanded. */
const isOwn = (program: Program, microBatches = 1): boolean => appliesOwnGradient(spellOut(program, context.graph, microBatches))

function built(id: string): Program {
  const system = systems[id] as ProgramSystem
  const defaults = Object.fromEntries(Object.entries(system.options).map(([name, spec]) => [name, (spec as { default: unknown }).default]))
  return system.build(context, defaults)
}

const program = (...body: Instruction[]): Program => ({
  setup: [],
  body: [repeat(10, ...body)],
  drain: [],
  replicasDiffer: false,
  divisor: 'global',
})

describe('appliesOwnGradient', () => {
  it('is true if no other rank contributes to the gradient', () => {
    const own = ['solo', 'local', 'avg1', 'bsp', 'hvd', 'asp', 'ssp'].filter((id) => isOwn(built(id)))
    expect(own).toEqual(['solo', 'local', 'avg1'])
  })

  it('is false for micro-batches, and if a gradient is applied twice or is stale', () => {
    expect(isOwn(built('solo'), 2)).toBe(false)
    const [batch, gradients, update] = [{ do: 'batch' }, { do: 'gradients' }, { do: 'update' }] as const
    expect(isOwn(program(batch, gradients, update))).toBe(true)
    expect(isOwn(program(batch, gradients, update, update))).toBe(false)
    expect(isOwn(program(update, batch, gradients))).toBe(false)
  })
})

describe('withRowSums', () => {
  const uses = [
    { parameter: 't', rows: 'rows:0:t', gradient: 'row-gradient:0:t' },
    { parameter: 't', rows: 'rows:1:t', gradient: 'row-gradient:1:t' },
  ]
  const range = { name: 't', offset: 0, length: 10, shape: [5, 2], decay: true, update: 'optimizer' } as const

  it.each([true, false])('overwrites the gradients of the previous run (rows known: %s)', async (isKnown) => {
    const [first, second, table] = [new Int32Array(2), new Int32Array(1), new Float32Array(10)]
    const named = {
      'rows:0:t': first,
      'row-gradient:0:t': new Float32Array(4).fill(1),
      'rows:1:t': second,
      'row-gradient:1:t': new Float32Array(2).fill(10),
      'gradient:t': table,
    }
    const batches = [
      [1, 1, 4],
      [0, 3, 3],
      [2, 2, 2],
    ]
    const run = async (): Promise<void> => {
      const [a, b, c] = batches.shift() as [number, number, number]
      first.set([a, b])
      second[0] = c
    }
    const touched = isKnown ? [{ range, numbers: [first, second] }] : []
    const step = withRowSums(run, uses, named, plainKernels, touched)
    await step()
    expect([...table]).toEqual([0, 0, 2, 2, 0, 0, 0, 0, 10, 10])
    // If the rows are not known, values that an all-reduce left in other rows are cleared, too.
    if (!isKnown) table[4] = 7
    await step()
    expect([...table]).toEqual([1, 1, 0, 0, 0, 0, 11, 11, 0, 0])
    await step()
    expect([...table]).toEqual([0, 0, 0, 0, 12, 12, 0, 0, 0, 0])
  })
})
