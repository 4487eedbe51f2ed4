// Keeps the given number of threads busy until the parent process kills this one or exits.
import { isMainThread, Worker } from 'node:worker_threads'

if (!isMainThread) for (;;);
const [threads, parent] = process.argv.slice(2).map(Number)
const started = Array.from({ length: threads }, () => new Promise((resolve) => new Worker(new URL(import.meta.url)).on('online', resolve)))
setInterval(() => {
  if (process.ppid !== parent) process.exit()
}, 100)
await Promise.all(started)
process.stdout.write('busy\n')
