import { formatFactor } from '../../../base/text/format.ts'
import { networkProfiles } from '../../../fabric/link-costs.ts'
import { curvesOf, scalingFigure, scalingTable } from '../../compare/answers/scaling.ts'
import type { CompareCase } from '../../compare/spec.ts'
import { nameOf } from '../../publish/section.ts'
import { type Experiment, needed, pointOf, type Truth } from './experiment.ts'

const common = {
  workload: 'resnet-20/cifar10',
  fabric: 'virtual',
  forecast: true,
  network: networkProfiles.lan,
  until: { steps: 100 },
} as const
const workerRows = 32

export const scaling: Experiment = {
  id: 'scaling',
  statement: 'More devices shorten training, by over half for ResNet; model parallelism alone does not scale.',
  surveys: ['principles', 'algorithms'],
  method: `Steps of ResNet-20 are simulated at 1 Gbit/s: bsp and hvd with ${workerRows} rows for each of 1 to 1,024 workers, and mpl, gpipe and pdream with 2 to 8 stages. Each seed times the operations again. The statement is confirmed if four workers of bsp halve the time of an epoch, and mpl gains nothing.`,
  basis: 'simulated',
  part: 'scaling',
  secondsPerRun: 4,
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
    ]
  },
  views(results) {
    const shown = results.casesOf('scaling').map((of) => [curvesOf(of), nameOf(of.group), `ResNet-20 with ${pointOf(of)}`] as const)
    return { tables: shown.map((each) => scalingTable(...each)), figures: shown.map((each) => scalingFigure(...each)) }
  },
  judge(results) {
    const speedup = (point: string, system: string, workers: number): number =>
      needed(results.find(`scaling: ${point}`, { system, workers }).cell.speedup)
    const [four, most] = [speedup('replicas', 'bsp', 4), speedup('replicas', 'bsp', 1024)]
    const model = Math.max(...[2, 4, 8].map((workers) => speedup('stages', 'mpl', workers)))
    const halves: Truth = Math.abs(Math.log(four / 2)) > Math.log1p(results.error) ? four > 2 : undefined
    const sentence = `For ResNet-20, bsp processes rows ${formatFactor(four)} as fast on 4 workers and ${formatFactor(most)} on 1,024, whereas mpl reaches at most ${formatFactor(model)}`
    return { truths: [halves, model <= 1 + results.error], sentence }
  },
}
