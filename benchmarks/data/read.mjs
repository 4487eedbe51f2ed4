// Runs tutti in its own process, like the baseline: read.mjs FILE, then `run TIMES` on stdin.
import { createInterface } from 'node:readline'
import { data } from 'tutti'
import { peakBytes } from '../../dist/experiments/bench/bench.js'

for await (const line of createInterface({ input: process.stdin })) {
  const times = Number(line.split(' ')[1])
  const start = performance.now()
  const before = process.cpuUsage()
  let rows = 0
  for (let i = 0; i < times; i++) rows = (await data.readFile(process.argv[2])).rows
  const { user, system } = process.cpuUsage(before)
  const answer = {
    seconds_per_iteration: (performance.now() - start) / 1000 / times,
    cpu_seconds: (user + system) / 1e6 / times,
    rows,
    peak_bytes: peakBytes(),
  }
  console.log(JSON.stringify(answer))
}
