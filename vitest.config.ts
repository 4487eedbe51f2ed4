import { existsSync, globSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { dirname, join, sep } from 'node:path'
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config'
import { setOfFile } from './tests/slow.ts'

// Tests never use the internet: ONNX Runtime sends no telemetry, and tutti does not download missing datasets.
process.env.ORT_DISABLE_TELEMETRY = '1'
process.env.TUTTI_OFFLINE = '1'
// Tests start their own broker, and must not send tasks to that of the user.
process.env.TUTTI_AMQP_URL = ''
// The Python packages of the tests are installed without bytecode. Unless Python may save it, each start compiles them again.
process.env.PYTHONDONTWRITEBYTECODE = ''

/** Tests that measure or change their process. Like a user's program, they have no flags for V8, and no share-workers.ts. */
const alone = '**/*.alone.*.ts'

/** The other files of each group share a process. Some warnings come only once in a process, so the groups stay apart. */
const sharing = {
  commands: ['tests/{cli,stream,systems/reinforcement}/*.test.ts'],
  // These tests download models or packages.
  online: ['tests/{pack,pretrained}/**/*.test.ts'],
  shared: ['tests/{engine,estimators,golden,released}/*.test.ts', 'tests/systems/!(reinforcement)/*.test.ts'],
  sites: ['tests/sites/*.test.ts'],
}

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

/** Whether a file or one of its helpers in tests/ imports a mark whose name matches. */
function hasMarks(file: string, marks: RegExp, seen = new Set<string>()): boolean {
  if (seen.has(file)) return false
  seen.add(file)
  const imports = readFileSync(file, 'utf8').matchAll(/^(import .*|\}) from '(\.[^']*\.ts)'$/gm)
  return imports.some(([, names, path]) => {
    const imported = join(dirname(file), path!)
    if (imported === join('tests', 'slow.ts')) return marks.test(names!)
    return imported.startsWith(`tests${sep}`) && existsSync(imported) && hasMarks(imported, marks, seen)
  })
}

const set = process.env.TUTTI_TESTS

/** Each set leaves out the files that have none of its tests, because loading them takes minutes in all. */
function isLeftOut(file: string): boolean {
  if (set === 'release') return setOfFile(file) !== set && !hasMarks(file, /\b(release|slowSample)/)
  if (set === 'slow' && setOfFile(file) === 'quick') return !hasMarks(file, /\bslow/)
  return (set === 'quick' || set === 'slow') && setOfFile(file) !== set
}

const leftOut = globSync('{src,tests}/**/*.test.ts')
  .map((file) => file.replaceAll(sep, '/'))
  .filter(isLeftOut)

/** Many slow tests wait for a timeout or a server, and another file can use their core meanwhile. */
const waitingWorkers = set === 'slow' || set === 'release' ? 1 : 0

function project(test: NonNullable<TestProjectInlineConfiguration['test']>): TestProjectInlineConfiguration {
  const exclude = [...(test.exclude ?? []), ...leftOut]
  // Only downloads may depend on the certificates of this machine.
  const env = test.include === sharing.online ? {} : { NODE_EXTRA_CA_CERTS: '' }
  return { test: { pool: 'forks', runner: 'tests/slow-runner.ts', testTimeout: 90_000, ...test, exclude, env } }
}

// Vitest starts projects in the order of their names. The short unit tests come last, so that all cores are busy until the end.
// With `isolate: false`, files share a process and its modules, because loading them takes as long as many tests.
export default defineConfig({
  test: {
    // More would not help, because many tests start several workers of their own.
    maxWorkers: Math.max(2, Math.min(4, availableParallelism() + waitingWorkers)),
    projects: [
      project({ name: 'dist', include: ['tests/**/*.test.ts'], exclude: [alone, ...Object.values(sharing).flat()], ...built }),
      project({ name: 'dist-alone', include: [`tests/${alone}`], ...built, execArgv: [], setupFiles: [] }),
      ...Object.entries(sharing).map(([name, include]) =>
        project({ name: `dist-${name}`, include, exclude: [alone], isolate: false, ...built }),
      ),
      project({ name: 'src', include: [`src/${alone}`] }),
      project({ name: 'src-shared', include: ['src/**/*.test.ts'], exclude: [alone], isolate: false }),
    ],
  },
})
