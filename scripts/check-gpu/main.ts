/**
 * Checks tutti on a GPU, and prints a table: `node scripts/check-gpu/main.ts [WORD …]`. The words choose the checks whose names contain one.
 * It needs the built package, but no network. It makes its own rows and models, and keeps them with all logs if a check fails.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { checks } from './checks.ts'
import { Folder } from './folder.ts'

const words = process.argv.slice(2)
const waiting = Object.entries(checks).filter(([name]) => words.length === 0 || words.some((word) => name.includes(word)))
const [home, count] = [mkdtempSync(join(tmpdir(), 'tutti-check-gpu-')), waiting.length]
const width = Math.max(...waiting.map(([name]) => name.length))
let failed = 0
// tutti also looks for datasets beside the current folder, but the commands run elsewhere.
process.chdir(home)

async function work(): Promise<void> {
  for (let next = waiting.shift(); next; next = waiting.shift()) {
    const [name, check] = next
    const path = join(home, name.replaceAll(/\W+/g, '-'))
    mkdirSync(path)
    const from = performance.now()
    const [verdict, text] = await check(new Folder(path)).then(
      (finding) => ['ok', finding],
      (error: Error) => ['FAILED', error.message.split('\n')[0]],
    )
    if (verdict !== 'ok') failed++
    console.log(`${name.padEnd(width)}  ${verdict.padEnd(6)} ${((performance.now() - from) / 1000).toFixed(0).padStart(4)} s  ${text}`)
  }
}

// Most of the time goes into compiling and into the runs on the CPU, so the checks share the GPU.
await Promise.all(Array.from({ length: Math.min(16, availableParallelism()) }, work))
if (failed === 0) rmSync(home, { recursive: true })
else console.log(`The files and the logs are in ${home}.`)
console.log(`${count - failed} passed, ${failed} failed`)
process.exitCode = failed === 0 && count > 0 ? 0 : 1
