import { data, plan, runWorkload, type TrainSpec, workloads } from 'tutti'
import { type BenchContext, type BenchRow, median, relativeSpread } from 'tutti/bench'

/** The systems to run: all for the small network, and one of each kind for the slow one. */
const planned: Readonly<Record<string, readonly string[] | 'all'>> = {
  'lenet-5/mnist': 'all',
  'transformer-lm/shakespeare': ['bsp', 'hvd', 'gpipe', 'pdream', 'tp', 'mpl'],
}
const workers = 2

interface Found {
  readonly expected: number[]
  readonly taken: number[]
}

/** Compares the step time that `plan` predicts for two threads with real runs. Each round repeats both. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const rounds = context.rounds ?? 5
  for (const [id, systems] of Object.entries(planned)) {
    const workload = workloads[id]
    if (workload?.kind !== 'deep') throw new Error(`${id} is not a network workload`)
    const rows = await data.load(workload.data, workload.dataOptions)
    const spec: Omit<TrainSpec, 'until'> = { ...workload.recipe, model: workload.model(rows), data: rows, workers }
    const found = new Map<string, Found>()
    const chosen: Found = { expected: [], taken: [] }
    for (let round = 0; round < rounds; round++) {
      context.log(`plan: ${id}, round ${round + 1} of ${rounds}`)
      const { ways, others } = await plan(spec, { signal: context.signal, remember: false })
      const seconds = new Map<string, number>()
      for (const { system, secondsPerStep } of [...ways, ...others]) {
        if (systems !== 'all' && !systems.includes(system)) continue
        const { expected, taken } = found.get(system) ?? { expected: [], taken: [] }
        found.set(system, { expected, taken })
        const took = await medianStep(id, system, 1000 * secondsPerStep, context)
        expected.push(secondsPerStep)
        taken.push(took)
        seconds.set(system, took)
      }
      const learnAlike = ways.flatMap(({ system }) => seconds.get(system) ?? [])
      chosen.expected.push(learnAlike[0] as number)
      chosen.taken.push(Math.min(...learnAlike))
    }
    for (const [system, each] of found) yield rowOf(`${id} with ${system}`, each, `a run of ${system}`)
    yield rowOf(`${id} with the first of the plan, as run`, chosen, 'the best way, as run')
  }
}

function rowOf(title: string, { expected, taken }: Found, peerName: string): BenchRow {
  const ratios = expected.map((value, round) => value / (taken[round] as number))
  return {
    case: title,
    unit: 'ms a step',
    ours: 1000 * median(expected),
    peer: 1000 * median(taken),
    peerName,
    ratio: median(ratios),
    spread: relativeSpread(ratios),
  }
}

/** The median step of a two-second run. The median ignores the slow first steps and delays by other programs. */
async function medianStep(workload: string, system: string, expectedMs: number, { quick, signal }: BenchContext): Promise<number> {
  const steps = Math.max(10, Math.round((quick ? 500 : 2000) / expectedMs))
  const record = await runWorkload(workload, { system, workers, until: { steps }, train: { evaluateEvery: steps } }, { signal })
  return median(record.ranks[0]?.stepTimes.map(([, compute, communicate, wait]) => compute + communicate + wait) ?? [])
}
