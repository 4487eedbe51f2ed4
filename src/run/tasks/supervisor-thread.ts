/** The entry point of the thread that starts task workers, and reports their loss. */
import { workerData } from 'node:worker_threads'
import { errorToJSON } from '../../base/errors.ts'
import { type SupervisorData, sendUp, type ToSupervisor } from './messages.ts'
import { threadCrew } from './thread-crew.ts'
import { forwardWarnings } from '../../base/forward-warnings.ts'

const data = workerData as SupervisorData
const fail = (error: unknown): void => sendUp(data, { type: 'failed', error: errorToJSON(error) })
// A blocked caller would not see the end of this thread.
process.on('uncaughtException', fail)
// The first ring shows that this thread runs, even if it must then wait for hosts.
Atomics.add(data.bell, 0, 1)
forwardWarnings((text) => sendUp(data, { type: 'warning', text }))

const crew = data.settings.fabric === 'threads' ? threadCrew(data) : import('./mpi-crew.ts').then(({ MpiCrew }) => new MpiCrew(data))
data.port.on('message', (command: ToSupervisor) => void obey(command))

async function obey(command: ToSupervisor): Promise<void> {
  try {
    await (await crew)[command]()
  } catch (error) {
    fail(error)
  }
  if (command !== 'stop') return
  Atomics.store(data.hasStopped, 0, 1)
  Atomics.notify(data.hasStopped, 0)
  process.exit()
}
