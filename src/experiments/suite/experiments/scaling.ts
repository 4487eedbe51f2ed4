import { counted, formatFactor, formatShare, joinWords } from '../../../base/text/format.ts'
import { networkProfiles } from '../../../fabric/link-costs.ts'
import { raceTable, scoreFigures } from '../../compare/answers/first-to-target.ts'
import { race, type Standing, successOf, timeOf, timeText } from '../../compare/answers/standing.ts'
import { curvesOf, scalingFigure, scalingTable } from '../../compare/answers/scaling.ts'
import type { CompareCase } from '../../compare/spec.ts'
import { nameOf } from '../../publish/section.ts'
import { withFinalScore } from '../final-score.ts'
import { type Experiment, needed, pointOf, type Results, some, type Truth } from './experiment.ts'

const common = {
  workload: 'resnet-20/cifar10',
  fabric: 'virtual',
  forecast: true,
  network: networkProfiles.lan,
  until: { steps: 100 },
} as const
const workerRows = 32

/** The target is looser than that of the workload, which would take an hour for these runs. */
const target = 0.35
const learning = {
  ...common,
  forecast: false,
  until: { steps: 600, metric: target },
  reach: target,
  train: { costs: 'measured', evaluateEvery: 25 },
  group: 'target',
} as const
const learningWorkers = [1, 4, 32]

const forecasts = `Steps of ResNet-20 are forecast at 1 Gbit/s, without learning: bsp and hvd with ${workerRows} rows for each of 1 to 1,024 workers, and mpl, gpipe and pdream with 2 to 8 stages. Each seed times the operations again.`

/** Whether some number of workers halves the time until the target. */
function halving(results: Results): { truth: Truth; text: string } {
  const [one, ...others] = learningWorkers.map((workers) => results.find('scaling: target', { workers })) as [Standing, ...Standing[]]
  const halves = (each: Standing): Truth => results.isFaster(each, one) && results.isAboveOne(race(each, one).speedup / 2)
  const seconds = (each: Standing): string => `${timeText(timeOf(each).value)} on ${counted(each.cell.workers, 'worker')}`
  return {
    truth: successOf(one) > 0.5 ? some(others.map(halves)) : undefined,
    text: `The time until ResNet-20 reaches ${formatShare(target)} is ${joinWords([one, ...others].map(seconds))}`,
  }
}

export const scaling: Experiment = {
  id: 'scaling',
  statement: 'More devices shorten training, by over half for ResNet; model parallelism alone does not scale.',
  surveys: ['principles', 'algorithms'],
  method: `${forecasts} One worker, and bsp on 4 and 32 simulated workers, also train it with the same global batch until an accuracy of ${formatShare(target)}. The statement is confirmed if bsp halves that time, and mpl, which learns the same as one worker, has slower steps. Both must hold by the margin of a fifth.`,
  basis: 'simulated',
  part: 'scaling',
  secondsPerRun: 16,
  cases() {
    const dataParallel = (system: string, workers: number): CompareCase => {
      return { ...common, system, workers, train: { globalBatchSize: workerRows * workers }, group: 'replicas' }
    }
    const staged = (system: string, workers: number): CompareCase => ({ ...common, system, workers, group: 'stages' })
    return [
      dataParallel('solo', 1),
      ...['bsp', 'hvd'].flatMap((system) => [2, 4, 8, 16, 64, 256, 1024].map((workers) => dataParallel(system, workers))),
      staged('solo', 1),
      ...['mpl', 'gpipe', 'pdream'].flatMap((system) => [2, 4, 8].map((workers) => staged(system, workers))),
      ...learningWorkers.map((workers) => ({ ...learning, system: workers === 1 ? 'solo' : 'bsp', workers })),
    ]
  },
  views(results) {
    const shown = ['replicas', 'stages']
      .flatMap((point) => results.casesOf(`scaling: ${point}`))
      .map((of) => [curvesOf(of), nameOf(of.group), `Throughput of ResNet-20 with ${pointOf(of)}`] as const)
    const learned = results.standings('scaling: target').map(withFinalScore)
    const races = learned.length === 0 ? [] : [[learned, 'scaling-target', 'ResNet-20 until the target'] as const]
    return {
      tables: [...races.map((each) => raceTable(...each)), ...shown.map((each) => scalingTable(...each))],
      figures: [...races.flatMap((each) => scoreFigures(...each)), ...shown.map((each) => scalingFigure(...each))],
    }
  },
  judge(results) {
    const speedup = (point: string, system: string, workers: number): number =>
      needed(results.find(`scaling: ${point}`, { system, workers }).cell.speedup)
    const model = Math.max(...[2, 4, 8].map((workers) => speedup('stages', 'mpl', workers)))
    const throughput = () => `For ResNet-20, bsp processes rows ${formatFactor(speedup('replicas', 'bsp', 4))} as fast on 4 workers`
    const { truth, text } = results.differences.lacksScalingToTarget ? { truth: undefined, text: throughput() } : halving(results)
    const sentence = `${text}, whereas mpl is at most ${formatFactor(model)} as fast as one worker`
    return { truths: [truth, results.isAboveOne(1 / model)], sentence }
  },
}
