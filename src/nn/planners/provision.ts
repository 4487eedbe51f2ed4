import type { MachineType } from './machine-types.ts'
import type { NetworkLayer } from './network.ts'
import type { Machines, Stage } from './plan.ts'

/** A stage, and the type of its machines. */
export interface TypedStage extends Stage {
  readonly type: MachineType
}

/** The machines for the stages of a pipeline, and the time and cost of a batch on them. */
export interface Provision {
  readonly stages: readonly TypedStage[]
  readonly seconds: number
  readonly dollars: number
}

/** Groups consecutive layers with the same machine type into stages. */
export function stagesOf(typeOf: readonly MachineType[]): TypedStage[] {
  const starts = [...typeOf.keys()].filter((l) => typeOf[l] !== typeOf[l - 1])
  return starts.map((start, n) => ({ start, end: starts[n + 1] ?? typeOf.length, machines: 1, type: typeOf[start] }))
}

/**
 * Finds the cheapest numbers of machines with which no stage takes longer than `most` seconds. Every stage starts with one machine, and the
 * slowest stage repeatedly gets one more. This reaches each throughput with the fewest machines.
 * @returns undefined if there are too few machines
 */
export function provision(
  layers: readonly NetworkLayer[],
  machines: Required<Machines>,
  stages: readonly TypedStage[],
  most: number,
): Provision | undefined {
  const secondsOf = (stage: TypedStage): number => stageSeconds(layers, machines, stage)
  let best: Provision | undefined
  let now = stages
  const times = stages.map(secondsOf)
  const isLeft = (type: MachineType, more: number): boolean =>
    now.reduce((sum, stage) => (stage.type === type ? sum + stage.machines : sum), more) <= type.count
  if (!stages.every(({ type }) => isLeft(type, 0))) return undefined
  for (;;) {
    const { seconds, dollars } = priced(now, times)
    if (seconds <= most && dollars < (best?.dollars ?? Number.POSITIVE_INFINITY)) best = { stages: now, seconds, dollars }
    const slowest = times.indexOf(seconds)
    const stage = now[slowest]
    const larger = { ...stage, machines: stage.machines + 1 }
    const time = secondsOf(larger)
    if (time >= seconds || !isLeft(stage.type, 1)) return best
    now = now.with(slowest, larger)
    times[slowest] = time
  }
}

/** The time and the cost of a batch. @param times - The seconds of each stage */
export function priced(stages: readonly TypedStage[], times: readonly number[]): Omit<Provision, 'stages'> {
  const seconds = Math.max(...times)
  return { seconds, dollars: (seconds * stages.reduce((sum, stage) => sum + stage.machines * stage.type.dollarsPerHour, 0)) / 3600 }
}

/**
 * The seconds that a stage needs for a batch. Its machines split the work and the input, and all-reduce the gradients in a ring while they
 * compute. In embedding tables, only the rows of the batch are accessed.
 */
export function stageSeconds(
  layers: readonly NetworkLayer[],
  { bandwidthBytesPerS, latencyMs }: Required<Machines>,
  { start, end, machines, type }: TypedStage,
): number {
  let [work, gradients] = [0, 0]
  for (const { kind, forward, backward, weightBytes, outputBytes } of layers.slice(start, end)) {
    const touched = kind === 'embedding' ? Math.min(weightBytes, outputBytes) : weightBytes
    work += (forward + backward) / type.operationsPerS + (kind === 'embedding' ? (2 * touched) / type.tableBytesPerS : 0)
    gradients += touched
  }
  const bytes = start === 0 ? 0 : layers[start].inputBytes
  const sent = (2 * (bytes + (machines - 1) * gradients)) / machines / bandwidthBytesPerS
  const messages = (start === 0 ? 0 : 2) + 2 * (machines - 1)
  return Math.max(work / machines, sent + (messages * latencyMs) / 1000)
}
