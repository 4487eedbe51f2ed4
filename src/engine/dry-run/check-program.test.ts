import { describe, expect, it } from 'vitest'
import { buildFor } from '../../../tests/build-for.ts'
import { systems } from '../../systems/index.ts'
import { checkProgram } from './check-program.ts'
import { type Instruction, instructionsOf, type Program, repeat } from '../program/program.ts'

function program(...body: Instruction[]): Program {
  return { setup: [], body: [repeat(10, ...body)], drain: [{ do: 'barrier' }], replicasDiffer: false, divisor: 'global' }
}

describe('checkProgram', () => {
  it.each(
    Object.values(systems)
      .filter((system) => system.kind === 'deep')
      .filter(({ id }) => id !== 'solo'),
  )('passes $id with its defaults', (system) => {
    expect(() => checkProgram(buildFor(system), 3)).not.toThrow()
  })

  it.each(Object.values(systems).filter((system) => system.kind !== 'roles'))('$id sums in a fixed order with reproducible', (system) => {
    const built = buildFor(system, true)
    // Compressed sums are always added in rank order.
    expect([...instructionsOf(built)].filter((each) => each.do === 'allReduce' && each.algorithm === 'native' && !each.codec)).toEqual([])
  })

  it('finds a collective in a loop that each rank leaves on its own', () => {
    expect(() => checkProgram(program({ do: 'barrier' }, { do: 'agree', by: 'alone' }), 2)).toThrow(
      /can hang — .*rank 0 has ended, rank 1 waits for barrier/,
    )
    // Agreeing by an exchange fixes it.
    expect(() => checkProgram(program({ do: 'barrier' }, { do: 'agree', by: 'exchange' }), 2)).not.toThrow()
  })

  it('finds a pull that waits for pushes which never come', () => {
    const hanging: Program = {
      ...program({ do: 'push' }, { do: 'pull' }, { do: 'agree', by: 'alone' }),
      store: { shards: 1, admission: { kind: 'ssp', staleness: 0 } },
    }
    expect(() => checkProgram(hanging, 3)).toThrow(/waits for a pull at clock 3/)
    const retiring: Program = { ...hanging, drain: [{ do: 'retire' }, { do: 'barrier' }] }
    expect(() => checkProgram(retiring, 3)).not.toThrow()
  })

  it('rejects an update before join, and a tail that was never summed', () => {
    const overlap: Instruction = { do: 'allReduce', buffer: 'gradients', bucket: 0, algorithm: 'native', overlap: true }
    expect(() => checkProgram(program(overlap, { do: 'update' }), 2)).toThrow(/put join before update/)
    expect(() => checkProgram(program(overlap, { do: 'join' }, { do: 'update' }), 2)).not.toThrow()
    expect(() => checkProgram(program({ do: 'agree', by: 'tail' }), 2)).toThrow(/sum first/)
  })

  it('rejects push and pull without a store', () => {
    expect(() => checkProgram(program({ do: 'push' }), 2)).toThrow(/declare one/)
  })
})
