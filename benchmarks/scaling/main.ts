import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { data, nn, optim, train } from 'tutti'
import { type BenchContext, type BenchRow, median, relativeSpread } from 'tutti/bench'

const batchPerWorker = 64

/** Measures LeNet-5 samples per second with one worker, two workers and two independent processes. The batch per worker is constant. */
export async function run(context: BenchContext): Promise<BenchRow[]> {
  const mnist = await data.load('mnist', { testRows: 200 })
  const steps = context.quick ? 40 : 1000
  const rounds = context.rounds ?? 5
  const rate = async (fabric: 'threads' | 'mpi', workers: number): Promise<number> => {
    const result = await train({
      model: nn.lenet5(),
      data: mnist,
      optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }),
      system: workers === 1 ? 'solo' : 'bsp',
      fabric,
      workers,
      globalBatchSize: batchPerWorker * workers,
      until: { steps },
      evaluateEvery: steps,
      warmUpSteps: 5,
    })
    return result.samplesPerSecond
  }
  const cases: readonly (readonly [string, () => Promise<number>])[] = [
    ['2 workers on threads', () => rate('threads', 2)],
    ['2 workers on MPI', () => rate('mpi', 2)],
    ['2 independent solo processes', () => twoSolos(context.dir, steps)],
  ]
  const solo: number[] = []
  const measured = cases.map((): number[] => [])
  for (let round = 0; round < rounds; round++) {
    context.log(`scaling: round ${round + 1} of ${rounds}`)
    solo.push(await rate('threads', 1))
    for (const [index, [, once_]] of cases.entries()) measured[index]?.push(await once_())
  }
  return cases.map(([name], index) => {
    const values = measured[index] as number[]
    const ratios = values.map((value, round) => value / (solo[round] as number))
    return {
      case: name,
      unit: 'samples/s',
      ours: median(values),
      peer: median(solo),
      peerName: 'one worker',
      ratio: median(ratios),
      spread: relativeSpread(ratios),
    }
  })
}

/** The summed rate of two independent processes, which is the most that two workers could reach on this machine. */
async function twoSolos(dir: string, steps: number): Promise<number> {
  const main = join(dir, '../../dist/cli/main.js')
  const args = [
    'run',
    '--system',
    'solo',
    '--workload',
    'lenet-5/mnist',
    '--global-batch-size',
    String(batchPerWorker),
    '--steps',
    String(steps),
    '--evaluate-every',
    String(steps),
  ]
  const folder = mkdtempSync(join(tmpdir(), 'tutti-scaling-'))
  const one = async (name: string): Promise<number> => {
    const child = spawn(process.execPath, [main, ...args, '--json', '--out', join(folder, name)], { stdio: ['ignore', 'pipe', 'ignore'] })
    let text = ''
    child.stdout.on('data', (chunk) => {
      text += chunk
    })
    await once(child, 'close')
    return JSON.parse(text).samplesPerSecond
  }
  const [first, second] = await Promise.all([one('a'), one('b')])
  rmSync(folder, { recursive: true, force: true })
  return first + second
}
