import { existsSync, readdirSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { isModuleFile } from '../../base/files/module-file.ts'
import { replaceFile, requireWritable } from '../../base/files/replace-file.ts'
import { loadEsbuild } from '../../base/memory/optional-packages.ts'
import { importUserModule } from '../../run/user-code/user-module.ts'
import type { BenchContext, Benchmark, BenchReport, BenchRow } from '../../experiments/bench/bench.ts'
import { benchReportFormat } from '../../stored/benchmark.ts'
import { headOf } from '../../stored/format.ts'
import { UnfinishedBenchmark } from '../../experiments/bench/unfinished.ts'
import { machineInfo } from '../../engine/records/machine-info.ts'
import { ConfigError } from '../../base/errors.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import type { AddCommand } from '../terminal/context.ts'
import { formatNumber, formatRatio, formatSpread } from '../../base/text/format.ts'
import { integerIn } from '../terminal/parse.ts'
import { formatTable } from '../terminal/table.ts'
import { installedVersions } from '../../base/files/versions.ts'
import { quietLoad, waitForQuiet } from '../../experiments/compare/quiet-machine.ts'
import { pathArgument, pathOption } from '../files/declared-paths.ts'

interface BenchOptions {
  readonly rounds?: number
  readonly quick?: true
  readonly wait?: number
  readonly save?: string
}

/** `tutti bench NAME` measures tutti and a baseline in the same run. */
export const addBench: AddCommand = (program, { output }) => {
  program
    .command('bench')
    .summary('benchmark tutti against another library')
    .description(
      'Runs benchmarks/NAME/main.ts from the working directory or from this clone. Rounds of tutti and of the baseline alternate. The ratio is the ' +
        'median over the rounds; above 1, tutti is better. Without a name, lists the benchmarks. After Ctrl-C, the next call ' +
        'of most benchmarks measures only the missing rows.',
    )
    .addArgument(pathArgument('input', '[name]', 'a folder of benchmarks/, or the path of a benchmark file'))
    .option('--rounds <n>', 'rounds per case, at least 3 (default: set by the benchmark)', integerIn({ min: 3 }))
    .option('--quick', 'use fewer iterations; good for a first look, but not for reporting')
    .option('--wait <seconds>', 'maximum time to wait for an idle machine (default: 120, or 0 with --quick)', integerIn({ min: 0 }))
    .addOption(pathOption('report', '--save <file>', 'also write the JSON document to this file, after every row'))
    .option('--json', 'print one JSON document')
    .addHelpText('after', '\nExamples:\n  tutti bench models --quick\n  tutti bench allreduce --rounds 21 --json > allreduce.json')
    .action(async (name: string | undefined, options: BenchOptions) => {
      const folders = benchmarkFolders()
      const names = [...new Set(folders.flatMap(benchmarksIn))]
      if (name === undefined)
        return output.result(names, () => names.join('\n') || 'no benchmarks here (they are in benchmarks/ of a clone)')
      const file = findBenchmark(name, folders, names)
      const benchmark = requireBenchmark(file, await importBenchmark(file))
      if (options.save !== undefined) requireWritable(options.save)
      const { wait = options.quick ? 0 : 120 } = options
      const load = await waitForQuiet(wait, (first) => output.note(`${busyText(first)}; waiting up to ${wait} s (--wait 0 starts at once)`))
      if (load > quietLoad) output.note(`${busyText(load)}, so the figures will be noisy`)
      const unfinished = new UnfinishedBenchmark(`${name}${options.quick ? '-quick' : ''}`)
      const { kept, commits } = unfinished
      const context: BenchContext = {
        kept,
        ...(options.rounds === undefined ? {} : { rounds: options.rounds }),
        quick: options.quick === true,
        // Never aborted: finished rows are kept, so Ctrl-C may end the process at once.
        signal: new AbortController().signal,
        dir: dirname(file),
        log: (line) => output.note(line),
      }
      if (kept.length > 0)
        output.note(`resuming an interrupted benchmark with ${kept.length} finished rows (remove ${unfinished.file} to start again)`)
      const rows: BenchRow[] = []
      const { versions: _, memoryBytes: __, ...machine } = machineInfo()
      const reportSoFar = (): BenchReport => ({
        ...headOf(benchReportFormat),
        name,
        threads: benchmark.threads ?? 'as each row says',
        machine,
        versions: { ...installedVersions(), ...benchmark.versions?.() },
        ...(commits.length > 0 && { commit: commits.join(' and ') }),
        load,
        rows,
      })
      let failure: unknown
      try {
        for await (const row of await benchmark.run(context)) {
          rows.push(row)
          unfinished.save(rows)
          if (options.save !== undefined) replaceFile(options.save, Buffer.from(`${JSON.stringify(reportSoFar(), null, 2)}\n`))
        }
        unfinished.remove()
      } catch (error) {
        // The finished rows are printed before the error.
        failure = error
        if (rows.length === 0) throw error
      }
      const report = reportSoFar()
      output.result(report, () => formatReport(report))
      if (failure !== undefined) throw failure
    })
}

const busyText = (load: number): string => `other programs use ${Math.round(100 * load)} % of the cores`

function benchmarkFolders(): string[] {
  const own = fileURLToPath(new URL('../../../benchmarks', import.meta.url))
  return [...new Set([resolve('benchmarks'), own])].filter((folder) => existsSync(folder))
}

function benchmarksIn(folder: string): string[] {
  return readdirSync(folder)
    .filter((name) => existsSync(join(folder, name, 'main.ts')))
    .sort()
}

function findBenchmark(name: string, folders: readonly string[], names: readonly string[]): string {
  if (isModuleFile(name)) return resolve(name)
  const found = folders.map((folder) => join(folder, name, 'main.ts')).find((file) => existsSync(file))
  if (found !== undefined) return found
  const hint =
    didYouMean(name, names) ||
    (names.length === 0 ? ' — there are none here (they come with a clone)' : ` — expected one of ${names.join(', ')}`)
  throw new ConfigError(`bench: unknown benchmark '${name}'${hint}`)
}

/** Without esbuild, Node imports the file itself. That is enough for a benchmark that imports only the built package. */
async function importBenchmark(file: string): Promise<Readonly<Record<string, unknown>>> {
  const esbuild = await loadEsbuild().catch(() => undefined)
  return esbuild === undefined && existsSync(file) ? import(pathToFileURL(file).href) : importUserModule(file)
}

function requireBenchmark(file: string, module: Readonly<Record<string, unknown>>): Benchmark {
  if (typeof module['run'] === 'function') return module as unknown as Benchmark
  throw new ConfigError(
    `bench: ${file} is not a benchmark — expected an export run(context), got ${Object.keys(module).join(', ') || 'no exports'}`,
  )
}

function formatReport({ name, threads, machine, versions, commit, load, rows }: BenchReport): string {
  const software = Object.entries(versions).map(([part, version]) => `${part} ${version}`)
  const head = [
    `${name} · ${machine.cpu}, ${machine.cores} cores, ${machine.simd[0] ?? 'no SIMD'}, ${machine.platform} · threads: ${threads}`,
    [...software, ...(commit ? [`commit ${commit}`] : []), `load ${load.toFixed(2)}`].join(', '),
  ]
  const table = formatTable<BenchRow>(rows, [
    { title: 'case', value: (row) => row.case },
    { title: 'unit', value: (row) => row.unit },
    { title: 'ours', value: (row) => formatNumber(row.ours), align: 'right' },
    { title: 'peer', value: (row) => (row.peer === null ? undefined : formatNumber(row.peer)), align: 'right' },
    { title: 'ratio', value: (row) => (row.ratio === null ? undefined : formatRatio(row.ratio)), align: 'right' },
    { title: 'spread', value: (row) => formatSpread(row.spread), align: 'right' },
    { title: 'against', value: (row) => (row.note === undefined ? row.peerName : `${row.peerName} (${row.note})`) },
  ])
  return [...head, '', table, '', 'ratio above 1: ours is better'].join('\n')
}
