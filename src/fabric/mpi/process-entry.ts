/**
 * The entry point of every process that mpirun starts: `node process-entry.js --module <URL>`. The first process gets the job over its
 * lifeline and broadcasts it. The rank module is taken from the command line only, and its URL may be relative to the package.
 */
import { Worker } from 'node:worker_threads'
import { packageUrl } from '../../base/files/package-url.ts'
import { koffi } from '../../base/memory/koffi.ts'
import { collectGarbage } from '../../base/memory/collect-garbage.ts'
import { giveBackMemory } from '../../base/memory/machine.ts'
import type { ToThread } from '../launchers/messages.ts'
import { exitNow } from '../launchers/native-exit.ts'
import { claimThread, keepThread, restThread } from '../launchers/resting-threads.ts'
import { abandonStart } from './abandon-start.ts'
import { openJob } from './job-frame.ts'
import { endDaemon } from './leftovers.ts'
import { keepToThisHost } from './library-settings.ts'
import type { LifelineSpec, TakeTasks } from './lifelines.ts'
import { controlRun, join } from './process-control.ts'
import { shieldProcess, suspendAborts } from './shield.ts'

/** Time for the daemon to forward the last line of a process that cannot reach the driver, in ms. */
const forwardMs = 500

const at = process.argv.indexOf('--module')
const named = process.argv[at + 1]
if (at < 0 || named === undefined) {
  process.stderr.write('tutti: process-entry: no rank module — expected --module URL (this file is started by the package itself)\n')
  process.exit(2)
}

const moduleUrl = new URL(named, packageUrl()).href
const workerData: LifelineSpec = { ...JSON.parse(process.env['TUTTI_MPI_LIFELINE'] ?? ''), token: process.env['TUTTI_MPI_TOKEN'] }
// Programs that a worker starts must not inherit the token.
delete process.env['TUTTI_MPI_TOKEN']
if (!workerData.hasHosts) keepToThisHost()
shieldProcess()
const leader = keepThread()
const driverLost = new AbortController()
const lifeline = new Worker(new URL('./lifeline-thread.js', import.meta.url), { workerData, execArgv: [] })
lifeline.on('error', (error: Error) => {
  process.stderr.write(`tutti: ${error.message}\n`)
  setTimeout(() => {
    endDaemon(true)
    abandonStart()
  }, forwardMs)
})
let onJob: (job: Uint8Array) => void = () => {}
lifeline.on('message', (message: number | 'lost' | Uint8Array) => {
  if (message === 'lost') driverLost.abort()
  else if (typeof message === 'number') limitRetries(message)
  else onJob(message)
})

const isFirst = process.env['OMPI_COMM_WORLD_RANK'] === '0'
const ended = Promise.withResolvers<undefined>()
let isDriverLost = true
driverLost.signal.addEventListener('abort', () => ended.resolve(undefined))
let next = nextJob()
if (workerData.tasks) {
  const { moduleUrl: taskUrl, job } = workerData.tasks
  // The first message shows that the driver knows the lifeline.
  const [{ takeTasks }] = await Promise.all([import(new URL(taskUrl, packageUrl()).href), next])
  next = nextJob()
  const taking = (takeTasks as TakeTasks<unknown>)(leader, workerData, job)
  taking.then(
    (end) => {
      isDriverLost = end.isDriverLost
      ended.resolve(undefined)
    },
    (error: Error) => abandonStart(error.message),
  )
}
for (;;) {
  // An idle process waits here, because it would have to poll inside MPI.
  const job = await Promise.race([ended.promise, next])
  if (job === undefined) break
  // The next job can arrive while this process still closes the current run.
  next = nextJob()
  // The module loads while MPI starts. If it fails, the run reports the error later.
  import(moduleUrl).catch(() => {})
  if (leader.threadId === -1) abandonStart('the first thread of a process has ended before its run')
  await claimThread(leader)
  await runJob(moduleUrl, isFirst ? job : undefined)
  if (!workerData.stays) process.exit(0)
  restThread(leader, [])
  if (workerData.tasks) dropRun()
}
endDaemon(isDriverLost)
exitNow(0)

/** Frees the rows of a run, because the driver and the tasks need the memory for its scores. */
function dropRun(): void {
  giveBackMemory()
  collectGarbage('all')
  leader.postMessage({ type: 'tidy' } satisfies ToThread)
}

function nextJob(): Promise<Uint8Array> {
  return new Promise((resolve) => {
    onJob = resolve
  })
}

/** Takes part in one run. After a failure, the process exits here. */
async function runJob(moduleUrl: string, job: Uint8Array | undefined): Promise<void> {
  const joined = await join(leader, job).catch((error: Error) => abandonStart(error.message))
  // If its daemon has already ended, Open MPI 5 starts a world of one process.
  if (joined.world.numProcesses < workerData.numProcesses) abandonStart()
  suspendAborts()
  const spec = await openJob(joined.job, workerData).catch((error: Error) => abandonStart(error.message))
  await controlRun(leader, joined.world, { ...spec, moduleUrl }, joined.job, {
    keepLeader: workerData.stays,
    keepThreads: workerData.stays,
    exitOnFailure: true,
    driverLost: driverLost.signal,
    onPrepared: () => lifeline.postMessage('prepared'),
    onFailure: endDaemon,
  })
}

/** Makes a socket close if the driver's host does not acknowledge its data. The host also does that for a busy or suspended driver. */
function limitRetries(descriptor: number): void {
  if (process.platform !== 'linux') return
  const [tcp, userTimeout] = [6, 18]
  koffi.load(null).func('int setsockopt(int, int, int, int *, int)')(descriptor, tcp, userTimeout, [workerData.silentMs], 4)
}
