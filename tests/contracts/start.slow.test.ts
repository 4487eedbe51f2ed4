import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it } from 'vitest'
import { cacheForFlags, loadScript, writeCodeCache } from '../../dist/code-cache.js'
import { run } from '../pack/run.ts'
import { release } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { dist } from './built.ts'

const scratch = tempFolder('start')

/** Runs a module in a new process, and returns its output. */
async function outputOf(code: string): Promise<string> {
  const { status, stdout, stderr } = await run(process.execPath, ['--input-type=module', '--eval', code], scratch, { NODE_OPTIONS: '' })
  expect([status, stderr]).toEqual([0, ''])
  return stdout.trim()
}

const addressOf = (file: string): string => JSON.stringify(pathToFileURL(join(dist, file)))

it('the build leaves an intact code cache for each large file', async () => {
  const scripts = readdirSync(join(dist, 'shared')).filter((name) => name.endsWith('.script.js'))
  expect(scripts.length).toBeGreaterThan(0)
  // V8 may still reject a cache if Node has other flags than in the build. Without a cache, the property is undefined.
  const output = await outputOf(`
    import { loadScript } from ${addressOf('code-cache.js')}
    const urls = [${scripts.map((name) => addressOf(`shared/${name}`))}]
    console.log(urls.filter((url) => loadScript(new URL(url)).cachedDataRejected !== undefined).length)`)
  expect(output).toBe(String(scripts.length))
})

it('the processes of the tests load bytecode, although they have other flags for V8', () => {
  const name = readdirSync(join(dist, 'shared')).find((each) => each.endsWith('.script.js'))!
  expect(loadScript(pathToFileURL(join(dist, 'shared', name))).cachedDataRejected).toBe(false)
})

it('the build adds the functions of its tiny jobs to the caches', () => {
  const scripts = readdirSync(join(dist, 'shared')).filter((name) => name.endsWith('.script.js'))
  const growths = scripts.map((name) => {
    const file = join(dist, 'shared', name)
    return statSync(cacheForFlags(file)).size / statSync(writeCodeCache(file, join(scratch, 'cold.cache'))).size
  })
  expect(Math.max(...growths)).toBeGreaterThan(1.2)
})

/** The size of a module with all files that it always loads. */
function loadedBytes(entry: string): number {
  const files = new Set([entry])
  for (const file of files)
    for (const [, path] of readFileSync(file, 'utf8').matchAll(/(?:^import (?:.* from )?|\$runScript\(new URL\()["'](\.[^"']+)/gm))
      files.add(join(dirname(file), path!))
  return [...files].reduce((sum, file) => sum + statSync(file).size, 0)
}

it.each([
  ['fabric/hosts/host-probe.js', 0.05],
  ['run/launch/free-on-hosts.js', 0.3],
])('%s loads at most %d of the package, because each job on other hosts waits for it', (file, share) => {
  expect(loadedBytes(join(dist, file))).toBeLessThan(share * loadedBytes(join(dist, 'index.js')))
})

it('a command can start its task workers before it has loaded half of the package', () => {
  const name = readdirSync(join(dist, 'shared')).find((each) => each.startsWith('workers-ahead-'))!
  expect(loadedBytes(join(dist, 'shared', name))).toBeLessThan(loadedBytes(join(dist, 'index.js')) / 2)
})

it('a run starts its thread before planning, and the next run uses it if planning fails', async () => {
  const output = await outputOf(`
    import { data, fit } from ${addressOf('index.js')}
    const alive = new Set()
    let most = 0
    process.on('worker', (worker) => {
      most = Math.max(most, alive.add(worker).size)
      worker.on('exit', () => alive.delete(worker))
    })
    const rows = data.fromArrays({ features: Array.from({ length: 20 }, (_, row) => [row]) })
    const { code } = await fit({ system: 'unknown', data: rows }).catch((error) => error)
    const afterError = most
    const { summary } = await fit({ system: 'km-lloyd', data: rows })
    console.log(code, afterError, summary.status, most)`)
  expect(output).toBe('CONFIG 1 done 1')
})

it('a thread that cannot start gives an error that the program can catch', async () => {
  const output = await outputOf(`
    import { syncBuiltinESMExports } from 'node:module'
    import threads from 'node:worker_threads'
    threads.Worker = function () { throw new Error('threads are forbidden') }
    syncBuiltinESMExports()
    const { data, fit } = await import(${addressOf('index.js')})
    const rows = data.fromArrays({ features: Array.from({ length: 20 }, (_, row) => [row]) })
    console.log(await fit({ system: 'km-lloyd', data: rows }).catch((error) => error.code))`)
  expect(output).toBe('RANK_FAILED')
})

const tinySpec = (steps: number): string => `{
  model: nn.model('tiny', { x: [1] }, ({ x }) => nn.dense(x, 2, { name: 'out' })),
  data: data.fromArrays({ features: [[0], [1]], target: Int32Array.of(0, 1) }),
  optimizer: optim.sgd({ learningRate: 0.1 }),
  globalBatchSize: 2,
  until: { steps: ${steps} },
}`

it('two runs share the thread that refreshes their locks, and it outlasts the first run', async () => {
  const output = await outputOf(`
    import { existsSync, readFileSync, statSync } from 'node:fs'
    import { setTimeout } from 'node:timers/promises'
    import { data, nn, optim, train } from ${addressOf('index.js')}
    process.removeAllListeners('warning')
    let threads = 0
    process.on('worker', () => threads++)
    const spec = ${tinySpec(1e8)}
    const runs = ['a', 'b'].map((out) => {
      const stop = new AbortController()
      return { stop, lock: out + '/running.json', ended: train({ ...spec, out }, { signal: stop.signal }) }
    })
    while (!runs.every(({ lock }) => existsSync(lock) && readFileSync(lock).includes('hasHeartbeat'))) await setTimeout(50)
    for (const { stop, lock, ended } of runs) {
      // The timers of this thread cannot refresh the lock meanwhile.
      const { mtimeMs } = statSync(lock)
      while (statSync(lock).mtimeMs === mtimeMs) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
      stop.abort()
      await ended
    }
    console.log(threads - runs.length)`)
  expect(output).toBe('1')
})

const canSeeFreeCore = process.platform === 'linux' && availableParallelism() > 1

it.runIf(canSeeFreeCore)('fit, predict and evaluate use the task workers that they have started ahead', release, async () => {
  const [table, out] = [join(scratch, 'table.csv'), join(scratch, 'fit')]
  writeFileSync(table, `a,b,y\n${Array.from({ length: 9000 }, (_, row) => `${row % 97},${row % 89},${(row % 83) / 7}\n`).join('')}`)
  for (const args of [
    ['fit', table, '--target', 'y', '--estimator', 'ridge', '--no-refit', '--out', out],
    ['predict', out, table, '-o', join(scratch, 'answers.csv')],
    ['evaluate', out, table],
  ]) {
    const output = await outputOf(`
      import { syncBuiltinESMExports } from 'node:module'
      import threads from 'node:worker_threads'
      process.env.TUTTI_SCRATCH_ABOVE = '16384'
      Error.stackTraceLimit = 50
      const areAhead = []
      threads.Worker = class extends threads.Worker {
        constructor(url, options) {
          super(url, options)
          areAhead.push(new Error().stack.includes('startWorkersAhead'))
        }
      }
      syncBuiltinESMExports()
      // On a busy machine, the idle threads must not end before the command has loaded.
      const setTimer = setTimeout
      globalThis.setTimeout = (act, ms, ...rest) => setTimer(act, ms === 5000 ? 1e6 : ms, ...rest)
      const { runCli } = await import(${addressOf('cli/program.js')})
      const sink = { write() {} }
      console.log(await runCli(${JSON.stringify([...args, '--workers', '2'])}, { stdout: sink, stderr: sink }), ...areAhead)`)
    expect(output, args[0]).toBe('0 true true')
  }
})

it.runIf(canSeeFreeCore)('the driver loads ONNX Runtime, without telemetry, before its thread gets the job', async () => {
  const output = await outputOf(`
    import { readFileSync } from 'node:fs'
    import { data, nn, optim, train } from ${addressOf('index.js')}
    delete process.env.ORT_DISABLE_TELEMETRY
    const report = () => console.log(readFileSync('/proc/self/maps', 'utf8').includes('libonnxruntime'), process.env.ORT_DISABLE_TELEMETRY)
    report()
    const spec = ${tinySpec(1)}
    await train(spec, { onEvent: ({ type }) => type === 'preflight' && report() })`)
  expect(output).toBe('false undefined\ntrue 1')
})
