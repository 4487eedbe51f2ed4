import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { dirname, join, sep } from 'node:path'
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config'
import { isSlowFile } from './tests/slow.ts'

// Tests never use the internet: ONNX Runtime sends no telemetry, and tutti does not download missing datasets.
process.env.ORT_DISABLE_TELEMETRY = '1'
process.env.TUTTI_OFFLINE = '1'
// Tests start their own broker, and must not send tasks to that of the user.
process.env.TUTTI_AMQP_URL = ''
// The Python packages of the tests are installed without bytecode. Unless Python may save it, each start compiles them again.
process.env.PYTHONDONTWRITEBYTECODE = ''

/** Tests that import dist/ and leave their process as they found it. */
const sharing = ['tests/{engine,estimators,golden,released}/!(*.alone).test.ts', 'tests/systems/!(reinforcement)/*.test.ts']

/** Tests of commands, options and agents that do the same. They stay apart from `sharing`, whose tests expect warnings. */
const sharingCommands = [
  'tests/cli/*.test.ts',
  'tests/contracts/{adapters,models,options,padded-categories,forecast-options,system-options}.test.ts',
  'tests/contracts/{communicator,letters,service,shaping,traffic}.test.ts',
  'tests/stream/!(interruptions|memory).test.ts',
  'tests/systems/reinforcement/!(faulty-environments|gymnasium|replacement|units).test.ts',
]

/** Tests of groups. Their sites need the same threads and packages. */
const sharingSites = ['tests/sites/*.test.ts']

/** Tests that download models or packages. They share processes, too. */
const online = ['tests/{pack,pretrained}/**/*.test.ts', 'tests/docs/site.test.ts']

/** Tests that measure or count their threads and processes. Like a user's program, they have no flags for V8, and no share-workers.ts. */
const alone = ['tests/**/*.alone.test.ts', 'tests/{compare/cases,contracts/threads,stream/memory}.test.ts']

/** Tests run much code, but each part only briefly. With its defaults, V8 would collect their small heaps again and again. */
const largeHeap = ['--initial-old-space-size=256', '--min-semi-space-size=8', '--no-flush-bytecode']

const built = {
  execArgv: largeHeap,
  server: { deps: { external: [/\/dist\//] } },
  globalSetup: 'tests/build-first.ts',
  setupFiles: 'tests/share-workers.ts',
  testTimeout: 240_000,
  hookTimeout: 240_000,
}

/** Whether a file or one of its helpers in tests/ imports the marks of slow tests. */
function hasSlowMarks(file: string, seen = new Set<string>()): boolean {
  if (seen.has(file)) return false
  seen.add(file)
  const imported = Array.from(readFileSync(file, 'utf8').matchAll(/^(?:import .*|\}) from '(\.[^']*\.ts)'$/gm), ([, name]) =>
    join(dirname(file), name!),
  )
  return imported.some(
    (each) => each === join('tests', 'slow.ts') || (each.startsWith(`tests${sep}`) && existsSync(each) && hasSlowMarks(each, seen)),
  )
}

/** Each set leaves out the files that have none of its tests, because loading them takes minutes in all. */
function filesLeftOut(set: string | undefined): readonly string[] {
  if (set !== 'slow' && set !== 'quick') return []
  const all = ['src', 'tests'].flatMap((dir) => readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((name) => `${dir}/${name}`))
  return all.filter((file) => file.endsWith('.test.ts') && (set === 'quick' ? isSlowFile(file) : !isSlowFile(file) && !hasSlowMarks(file)))
}

const leftOut = filesLeftOut(process.env.TUTTI_TESTS)

/** Many slow tests wait for a timeout or a server, and another file can use their core meanwhile. */
const waitingWorkers = process.env.TUTTI_TESTS === 'slow' ? 1 : 0

function project(test: NonNullable<TestProjectInlineConfiguration['test']>): TestProjectInlineConfiguration {
  const exclude = [...(test.exclude ?? []), ...leftOut]
  // Only downloads may depend on the certificates of this machine.
  const env = test.include === online ? {} : { NODE_EXTRA_CA_CERTS: '' }
  return { test: { pool: 'forks', runner: 'tests/slow-runner.ts', testTimeout: 90_000, ...test, exclude, env } }
}

// Vitest starts projects in the order of their names. The short unit tests come last, so that all cores are busy until the end.
// With `isolate: false`, files share a process and its modules, because loading them takes as long as many tests.
export default defineConfig({
  test: {
    // More would not help, because many tests start several workers of their own.
    maxWorkers: Math.max(2, Math.min(4, availableParallelism() + waitingWorkers)),
    projects: [
      project({
        name: 'dist',
        include: ['tests/**/*.test.ts'],
        exclude: [...alone, ...sharing, ...sharingCommands, ...sharingSites, ...online],
        ...built,
      }),
      project({ name: 'dist-alone', include: alone, ...built, execArgv: [], setupFiles: [] }),
      project({ name: 'dist-commands', include: sharingCommands, isolate: false, ...built }),
      project({ name: 'dist-online', include: online, isolate: false, ...built }),
      project({ name: 'dist-shared', include: sharing, isolate: false, ...built }),
      project({ name: 'dist-sites', include: sharingSites, isolate: false, ...built }),
      project({ name: 'src', include: ['src/**/*.alone.test.ts'] }),
      project({
        name: 'src-shared',
        include: ['src/**/*.test.ts'],
        exclude: ['src/**/*.alone.test.ts'],
        isolate: false,
      }),
    ],
  },
})
