/** The entry point of a task worker on the fabric `threads`. */
import { parentPort, workerData } from 'node:worker_threads'
import { type Line, sendUp, type ToWorker } from './messages.ts'
import { TaskServer } from './task-server.ts'

const line = workerData as Line & { readonly id: number }
const server = new TaskServer(line.id, 0, (message) => sendUp(line, message))
line.port.on('message', (message: ToWorker) => server.receive(message))
parentPort?.on('message', () => void server.close().then(() => process.exit()))
