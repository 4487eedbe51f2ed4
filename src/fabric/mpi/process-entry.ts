/**
 * The entry point of every process that mpirun starts: `node process-entry.js --module <file URL>`. The first process reads the job from
 * standard input and broadcasts it. The rank module is taken from the command line only.
 */
import type { Buffer } from 'node:buffer'
import { deserialize } from 'node:v8'
import { FrameReader } from '../launchers/frames.ts'
import { startThread } from '../launchers/resting-threads.ts'
import { abandonStart } from './abandon-start.ts'
import type { JobFrame } from './job-frame.ts'
import { endOrphans } from './leftovers.ts'
import { controlRun, join } from './process-control.ts'
import { watchSiblings } from './siblings.ts'

const at = process.argv.indexOf('--module')
const moduleUrl = process.argv[at + 1]
if (at < 0 || moduleUrl === undefined) {
  process.stderr.write('tutti: process-entry: no rank module — expected --module URL (this file is started by the package itself)\n')
  process.exit(2)
}

let connected = false
// Only the first process of the world has a standard input.
const first = process.env['OMPI_COMM_WORLD_RANK'] === '0'
const job = first ? await readJob() : undefined
const leader = startThread()
const endWatch = watchSiblings(() =>
  abandonStart(
    'a process of the run ended before MPI had started — expected all of them (check whether it was killed or ran out of memory)',
  ),
)
const joined = await join(leader, job).catch((error: Error) => abandonStart(error.message))
const spec = deserialize(joined.job) as JobFrame
await controlRun(leader, joined.world, { ...spec, moduleUrl }, joined.job, {
  keepLeader: false,
  exitOnFailure: true,
  // From now on, only the connection shows whether the driver is alive, because mpirun closes standard input when any rank dies.
  onConnected: () => {
    connected = true
    endWatch()
  },
  onDriverGone: endOrphans,
})
process.exit(0)

/** Reads the job from standard input. If the input closes before this process has connected, the driver has ended. */
function readJob(): Promise<Uint8Array> {
  return new Promise((resolve) => {
    const reader = new FrameReader((value) => resolve(value as Uint8Array))
    process.stdin.on('data', (chunk: Buffer) => reader.push(chunk))
    const closed = (): void => {
      if (connected) return
      endOrphans()
      abandonStart()
    }
    process.stdin.on('end', closed)
    process.stdin.on('error', closed)
  })
}
