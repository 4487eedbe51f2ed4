/**
 * A custom system in one file: decentralised parallel SGD (Lian et al. 2017) on a ring. It needs no server and no all-reduce. Each worker
 * averages its parameters with those of its two neighbours.
 *
 *   every step:   wᵢ ← Σⱼ Wᵢⱼ wⱼ − η gᵢ(wᵢ)        Wᵢⱼ = 1/3 for i itself and its neighbours, 0 for all others
 *
 * Run it with `tutti run --system ./examples/my-gossip.ts --workload mlp/waveform --workers 4 --fabric virtual`.
 */
import { applyUpdate, averageParameters, combine, computeGradients } from 'tutti/systems'
import { defineSystem, every, overlay, sendToNeighbours, trainingProgram } from 'tutti/systems'

export default defineSystem({
  id: 'ring-gossip',
  title: 'Decentralised parallel SGD on a ring (after Lian et al. 2017)',
  build(context) {
    const { heard, arrays, talk } = sendToNeighbours(overlay('ring', context.worldSize), 'parameters')
    const share = 1 / (heard.length + 1)
    return trainingProgram(
      context,
      { evaluates: 'average', replicasDiffer: true, divisor: 'local', arrays, finish: averageParameters('native') },
      ...computeGradients(),
      ...talk,
      combine('parameters', [share, 'parameters'], ...heard.map((name) => [share, name] as const)),
      ...applyUpdate(),
      // A worker hears only its neighbours, so all workers regularly agree on whether to stop.
      every(context.evaluateEvery, { do: 'agree', by: 'exchange' }),
    )
  },
})
