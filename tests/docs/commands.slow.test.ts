/**
 * Every handwritten command of the manual runs: on small files, for a few steps. Of the generated commands on the pages of the systems,
 * one per family runs. The others are only planned, because tests/contracts/systems.test.ts trains every system.
 * CI runs only the commands of the README and the tutorial.
 */
import { parseArgs } from 'node:util'
import { beforeAll, describe, expect, it } from 'vitest'
import { planWorkload, workloadData } from '../../dist/experiments/workloads/run.js'
import { type Dataset, workloads } from '../../dist/index.js'
import { systems } from '../../dist/systems/index.js'
import { tutti } from '../cli/run-command.ts'
import { release, slowSample } from '../slow.ts'
import { commandsShownOn, lightArguments } from './light-commands.ts'
import { pages } from './pages.ts'
import { enterSandbox } from './sandbox.ts'

/** Commands that this test does not run, and why. */
const elsewhere: readonly (readonly [RegExp, string])[] = [
  [/^(\w+=\S+ )?npm |^cd |^#!|^#SBATCH/, 'npm scripts run these tests, and the first comparison of a user'],
  [/^tutti exec examples\//, 'tests/examples runs them'],
  [/^(mpirun|srun) /, 'tests/contracts/resident.slow.test.ts runs scripts under mpirun'],
  [/^tutti exec /, 'the same'],
  [/^tutti submit (?!--print )/, 'needs Slurm; tests/ssh/slurm.slow.test.ts runs such commands'],
  [/ --detach$|^tutti runs --(follow|stop) /, 'leaves a process behind; tests/cli/background.test.ts runs such commands'],
  [/^tutti (bench|claims) /, 'takes from minutes to hours'],
  [/^tutti compare$/, 'the preset takes minutes'],
  [/^tutti suite /, 'tests/suite runs the preset smoke'],
  [/ --environment gym:/, 'needs Python; tests/systems/reinforcement/gymnasium.alone.slow.test.ts runs such commands'],
  [
    /^tutti (site |predict FOLDER |group (?!demo --data examples.*--out)|.*--group )/,
    'needs owners; tests/sites and tests/hosts/sites.test.ts run such commands',
  ],
  [/(https|s3|postgres):\/\/|^sqlite3 |^curl |^MLFLOW|(^tutti|--) serve /, 'needs a server; tests/connections runs such commands'],
  [/^tutti export .* -o \S+\/( |$)/, 'needs the pretrained model; tests/connections/export.slow.test.ts runs such commands'],
  [/runs\/from-pytorch/, 'needs Python; tests/connections/pytorch.release.test.ts runs that page'],
  [/ --device gpu/, "needs XLA's plugin; tests/device runs such commands"],
  [/ --remove-kits/, 'would delete the kits of this account; tests/ssh/kits.release.test.ts runs it'],
  [/ --data clips |annotations\.json --model hf:/, 'needs ffmpeg, or a ResNet with all stages; tests/cli/media.test.ts runs such commands'],
  [/^tutti clean /, 'needs the files of an earlier version; tests/released/clean.slow.test.ts runs such commands'],
  [/^tutti data fetch /, 'downloads'],
  [/^tutti install /, 'downloads; tests/install runs such commands'],
  [/^tutti stream .*(--follow|amqp:)|\| tutti stream /, 'never ends; tests/stream and tests/cli/stream.test.ts run such sources'],
]

const shown = pages.flatMap(commandsShownOn)
const commands = [...new Set(shown)].filter((line) => !elsewhere.some(([pattern]) => pattern.test(line)))

const firstOfFamily = (family: string) => Object.values(systems).find((system) => system.family === family && system.id !== 'solo')
const handwritten = pages.filter(({ path }) => !path.startsWith('docs/systems/')).flatMap(commandsShownOn)

function isOnlyPlanned(line: string): boolean {
  const system = systems[/^tutti run --system (\S+) --workload \S+ --fabric threads( --workers \d+)?$/.exec(line)?.[1] ?? '']
  return system !== undefined && system !== firstOfFamily(system.family) && !handwritten.includes(line)
}

beforeAll(async () => {
  await enterSandbox('manual-commands')
  await tutti('run', '--data', 'people.csv', '--target', 'income', '--steps', '2', '--out', 'runs/people')
  await tutti('run', '--system', 'fl-fedavg', '--set', 'clients=2', '--rows', '200', '--steps', '1', '--out', 'runs/clients')
})

describe('commands of the manual', () => {
  it('call tutti, and show every system', () => {
    expect(commands.filter((line) => !line.startsWith('tutti '))).toEqual([])
    expect(Object.keys(systems).filter((id) => !commands.some((line) => line.includes(`--system ${id} `)))).toEqual([])
  })

  const run = commands.filter((line) => !isOnlyPlanned(line))
  const ofFirstPages = pages.filter(({ path }) => ['README.md', 'docs/tutorial.md'].includes(path)).flatMap(commandsShownOn)

  // The other commands need the folders of these, so the release set repeats them.
  const mark = process.env['TUTTI_TESTS'] === 'release' ? release : slowSample(...ofFirstPages.map((line) => run.indexOf(line)))

  it.each(run)('%s', mark, async (line) => {
    const { exitCode, stderr } = await tutti(...lightArguments(line))
    expect({ exitCode, stderr: exitCode === 0 ? '' : stderr }).toEqual({ exitCode: 0, stderr: '' })
  })

  const datasets: Record<string, Dataset> = {}

  it.each(commands.filter(isOnlyPlanned))('plans %s', async (line) => {
    const text = { type: 'string' } as const
    const options = { system: text, workload: text, fabric: text, workers: text, steps: text, rows: text }
    const { system = '', workload = '', workers = '1', rows } = parseArgs({ args: lightArguments(line).slice(1), options }).values
    datasets[workload] ??= await workloadData(workloads[workload]!, rows === undefined ? undefined : Number(rows))
    const spec = { system, fabric: 'threads', workers: Number(workers) } as const
    expect(await planWorkload(workload, spec, datasets[workload])).toMatchObject({ ...spec, workload })
  })
})
