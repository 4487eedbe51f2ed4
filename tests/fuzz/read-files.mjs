/** The child process of `CappedReader`. It opens each file that its parent names, and answers with the outcome. */
import { Worker } from 'node:worker_threads'
import { data, load, TuttiError } from 'tutti'

const [mostBytes, mostSeconds] = process.argv.slice(2).map(Number)
const started = new Float64Array(new SharedArrayBuffer(8))

// A second thread enforces the caps, because a parser may never return. It counts CPU time, which a busy machine does not stretch.
const watchdog = `
  const started = require('node:worker_threads').workerData
  setInterval(() => {
    const isSlow = process.cpuUsage().user - started[0] > ${mostSeconds}e6
    if (!isSlow && process.memoryUsage.rss() < ${mostBytes}) return
    require('node:fs').writeSync(2, isSlow ? 'above the cap on time' : 'above the cap on memory')
    process.kill(process.pid, 'SIGKILL')
  }, 50)`
new Worker(watchdog, { eval: true, workerData: started }).unref()

async function open(path) {
  if (/\.(onnx|safetensors)$/.test(path)) await (await load(path)).close()
  else if (path.includes('.basket')) await data.readBaskets(path)
  else await data.readFile(path)
}

process.on('message', async (path) => {
  // The garbage of earlier files must not count.
  if (process.memoryUsage.rss() > mostBytes / 3) globalThis.gc()
  started[0] = process.cpuUsage().user
  try {
    await open(path)
    process.send({ kind: 'result', text: '' })
  } catch (error) {
    const isClear = error instanceof TuttiError && /^\P{Cc}{1,5000}$/u.test(error.message)
    process.send(isClear ? { kind: 'refusal', text: error.message } : { kind: 'fault', text: String(error.stack).slice(0, 600) })
  }
})
