import { describe, expect, it } from 'vitest'
import { systems } from '../../systems/index.ts'
import { learningHash } from './learning-hash.ts'
import { applyUpdate, averageParameters, computeGradients, phasedProgram } from './parts.ts'
import { every, type Program } from './program.ts'
import type { ProgramSystem } from '../../systems/define.ts'

const context = {
  backwardOrder: ['b', 'a'],
  parameterSizes: new Map([
    ['a', 5000],
    ['b', 5000],
  ]),
  reproducible: false,
}

function build(id: string, options: Record<string, unknown> = {}, { worldSize = 2, steps = 40, evaluateEvery = 10 } = {}): Program {
  const system = systems[id] as ProgramSystem
  const defaults = Object.fromEntries(Object.entries(system.options).map(([name, spec]) => [name, (spec as { default: unknown }).default]))
  return system.build({ ...context, worldSize, steps, maxSteps: steps, evaluateEvery }, { ...defaults, ...options })
}
const hash = (...of: Parameters<typeof build>) => learningHash(build(...of))

/** The hashes of the first release. They must never change, because its checkpoints contain them. */
const released = {
  serial: 'e39797a6e7886521e2f439143e057384503202a2cc8304cc35d05d864d8fac6b',
  served: 'a6eec9b96d2e2063999a51f798fd674b39e51fe6e68755574ab6d36590237998',
  statistic: '80ed9dd74ce19124e2cb9d3dee1a1351da070c23ecfc71544f95adc3ea7b398d',
}

describe('learningHash', () => {
  it.each([
    ['solo', {}, released.serial],
    ['bsp', {}, released.serial],
    ['bsp', { allReduce: 'ring' }, released.serial],
    ['bsp', { aggregate: 'parameter-server' }, released.served],
    ['bsp', { aggregate: 'parameter-server', servers: 3 }, released.served],
    ['hvd', {}, released.serial],
    ['hvd', { bucketBytes: 1024 }, released.serial],
    ['ssp', {}, 'ecc41ca1eced6428f060c120573e8cb9b7f14710caaf363d213f6d24be8933aa'],
    ['ssp', { staleness: 5 }, '8598f704afbb64d905496108edf4fff82001ffe21324f61e3abd12a3c232b0df'],
    ['asp', {}, 'fb8b1835e0a5603dc4a6ceec97dee9dc3397943e326a09b1cb5dba3588309354'],
    ['local', {}, '5a88ddf20e5d3e8a338cdcd6cde10484a9094e1537e6a21c55b49995a9400c0d'],
    ['local', { localSteps: 3 }, '69a47f37c16e2cadb424531e997da3a1c4998bd86ac7e0ee396a26ef9cbde821'],
    ['avg1', {}, '7d4505ba1f4f438127c5ea810f4daa2a9571489fa7766c9378902c7ff0e1fe30'],
    ['km-lloyd', {}, released.statistic],
    ['lin-ols', {}, released.statistic],
  ])('of %s %o is that of the first release', (id, options, expected) => {
    expect(hash(id, options)).toBe(expected)
  })

  it('of a custom phased Program is that of the first release', () => {
    const alone = [...computeGradients(), ...applyUpdate()]
    const options = { evaluates: 'average', replicasDiffer: true, divisor: 'local' } as const
    const asked = [...alone, every(4, ...averageParameters('ring')), { do: 'agree', by: 'exchange' } as const]
    const phases = [
      { until: 0.25, step: [...alone, ...averageParameters('native')] },
      { until: 1, step: asked },
    ]
    const program = phasedProgram({ ...context, worldSize: 2, steps: 40, evaluateEvery: 10 }, options, ...phases)
    expect(learningHash(program)).toBe('839ec57f149b1252270400037c695eacf391d40fa4d607de9df0ccbfa624fbed')
  })

  it.each(['bsp', 'local', 'avg1', 'ssp', 'km-lloyd'])(
    'of %s does not depend on the steps, the evaluation interval or the workers',
    (id) => {
      expect(hash(id, {}, { steps: 400, evaluateEvery: 7, worldSize: 3 })).toBe(hash(id))
    },
  )

  it('does not depend on how gradients are summed', () => {
    expect(new Set([hash('solo'), hash('bsp'), hash('bsp', { allReduce: 'ring' }), hash('hvd', { bucketBytes: 1024 })]).size).toBe(1)
  })

  it('differs between learning algorithms', () => {
    const all = [
      hash('bsp'),
      hash('local'),
      hash('local', { localSteps: 3 }),
      hash('avg1'),
      hash('asp'),
      hash('ssp', { staleness: 2 }),
      hash('ssp', { staleness: 5 }),
    ]
    expect(new Set(all).size).toBe(all.length)
  })
})
