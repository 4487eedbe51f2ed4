import { formatBytes, formatCount, formatFactor, formatSeconds } from '../../../base/text/format.ts'
import { networkProfiles } from '../../../fabric/link-costs.ts'
import { race, runsOf, type Standing } from '../../compare/answers/standing.ts'
import { entry, tableOf } from '../../publish/section.ts'
import { type Experiment, systemLines } from './experiment.ts'

const workers = 16

const hostsOf = ({ cell }: Standing): number => cell.processes
const crossing = ({ cell }: Standing): number => cell.runs[0]!.bytesBetweenProcesses
const stepSeconds = ({ cell }: Standing): number => (cell.trainSeconds?.median ?? Number.NaN) / cell.runs[0]!.steps

export const hybrid: Experiment = {
  id: 'hybrid',
  statement: 'Combining both forms joins the speed of one with the scale of the other.',
  surveys: ['principles', 'efficiency'],
  method:
    'Sixteen simulated workers train a narrow VGG on 16, 4 and 2 hosts at 1 Gbit/s, with bsp. On 16 hosts, they also use tp, which splits every layer, and owt, which combines both. The statement is confirmed if fewer bytes cross the network in no more time: with 4 hosts against 16, and with owt against both others. Times within the margin of a fifth decide nothing.',
  basis: 'simulated',
  part: 'hybrid',
  secondsPerRun: 16,
  cases() {
    const common = { workload: 'vgg-a-n/cifar10', fabric: 'virtual', workers, network: networkProfiles.lan, until: { steps: 20 } } as const
    const train = { costs: 'measured', evaluateEvery: 20 } as const
    return [
      ...[1, 4, 8].map((threadsPerProcess) => ({ ...common, train, system: 'bsp', threadsPerProcess })),
      ...['owt', 'tp'].map((system) => ({ ...common, train, system, threadsPerProcess: 1 })),
      { ...common, train, system: 'solo', workers: 1 },
    ]
  },
  views(results) {
    const all = results.standings('hybrid').filter(({ cell }) => cell.done.length > 0)
    const about = {
      name: 'hybrid',
      title: 'VGG on sixteen workers',
      caption: 'The workers of a host share its memory and its link.',
      runs: runsOf(all),
    }
    const table = tableOf(about, all, [
      { title: 'System', read: ({ cell }) => cell.system },
      { title: 'Hosts', unit: '', read: (each) => entry(hostsOf(each), formatCount) },
      { title: 'Step', unit: 's', basis: 'simulated', read: (each) => entry(stepSeconds(each), formatSeconds) },
      { title: 'Between hosts in a step', unit: 'bytes', basis: 'counted', read: (each) => entry(crossing(each), formatBytes) },
    ])
    const several = all.filter(({ cell }) => cell.workers > 1)
    const lines = systemLines(several, 'simulated', (each) => [crossing(each), stepSeconds(each), `${hostsOf(each)} hosts`])
    const axes = { x: { label: 'bytes between hosts in a step', isLog: true }, y: { label: 'time of a step (s)', isLog: true } }
    return { tables: [table], figures: [{ ...about, ...axes, lines, isScatter: true }] }
  },
  judge(results) {
    const on = (system: string, processes: number): Standing => results.find('hybrid', { system, processes })
    const pairs = [
      [on('bsp', 4), on('bsp', workers)],
      [on('owt', workers), on('bsp', workers)],
      [on('owt', workers), on('tp', workers)],
    ] as const
    const truths = pairs.map(([own, other]) => crossing(own) < crossing(other) && results.isFaster(own, other))
    const [hosts, layers] = pairs.map(
      ([own, other]) =>
        `${formatFactor(crossing(own) / crossing(other))} the bytes and is ${formatFactor(race(own, other).speedup)} as fast`,
    )
    const alone = results.standings('hybrid').find(({ cell }) => cell.workers === 1)
    const ofOne = alone ? `; one worker is ${formatFactor(race(alone, on('bsp', workers)).speedup)} as fast` : ''
    const sentence = `Against bsp on 16 hosts, bsp on 4 hosts with 4 workers each sends ${hosts}, and owt sends ${layers}${ofOne}`
    return { truths, sentence }
  },
}
