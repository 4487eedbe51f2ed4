// Starts threads that only send one message, and prints the time until all have arrived: `node empty-thread.mjs THREADS`.
import { once } from 'node:events'
import { isMainThread, parentPort, Worker } from 'node:worker_threads'

if (isMainThread) {
  const before = performance.now()
  await Promise.all(Array.from({ length: Number(process.argv[2]) }, () => once(new Worker(new URL(import.meta.url)), 'message')))
  console.log(JSON.stringify({ seconds: (performance.now() - before) / 1000 }))
} else parentPort.postMessage('ready')
