/** The entry point of the thread that starts the processes of task workers, and reports their loss. */
import { workerData } from 'node:worker_threads'
import { runCleanups } from '../../base/before-exit.ts'
import { errorToJSON } from '../../base/errors.ts'
import { forwardWarnings } from '../../base/forward-warnings.ts'
import { launch } from '../../fabric/launchers/index.ts'
import { type SupervisorData, sendUp, type ToSupervisor } from './messages.ts'
import { MpiCrew } from './mpi-crew.ts'
import { serveLaunch } from './relayed-launch.ts'

const data = workerData as SupervisorData
const fail = (error: unknown): void => sendUp(data, { type: 'failed', error: errorToJSON(error) })
process.on('uncaughtException', fail)
forwardWarnings((text) => sendUp(data, { type: 'warning', text }))

const crew = new MpiCrew(data)
let runs: Promise<unknown> = Promise.resolve()
data.port.on('message', (message: ToSupervisor | undefined) => void (message && obey(message).catch(fail)))

async function obey(message: ToSupervisor): Promise<void> {
  switch (message.type) {
    case 'start':
      return await crew.start()
    case 'worker':
      return crew.send(message.id, message.message)
    case 'launch':
      runs = Promise.all([runs, serveLaunch(message.port, message.options, launch)])
      return
    case 'stop':
      return await runs.then(() => crew.stop()).finally(leave)
    case 'kill':
      runCleanups()
      leave()
  }
}

function leave(): void {
  Atomics.store(data.hasStopped, 0, 1)
  Atomics.notify(data.hasStopped, 0)
  process.exit()
}
