/** Times the second call of `predict` for each number of prompts: `node generate.ts llama [--quick]`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { loadPretrained } from 'tutti'
import { readCase } from '../files/case-folder.ts'
import { endToken } from '../files/words.ts'
import { folderOf, report, settleMs, sideFlags, waitForTurn } from './side.ts'

const { values: flags, positionals } = parseArgs({ allowPositionals: true, options: sideFlags })
const folder = folderOf(positionals[0], flags.quick)
const { prompts: counts, tokens } = readCase(folder).generation!
const prompts = JSON.parse(readFileSync(join(folder, 'prompts.json'), 'utf8')) as string[]

await using model = await loadPretrained(join(folder, 'model'))
for (const count of counts) {
  const generate = () => model.predict(prompts.slice(0, count), { tokens, temperature: 0, template: false, device: 'gpu' })
  await generate()
  if (flags['in-turns']) await waitForTurn()
  await setTimeout(settleMs)
  const started = performance.now()
  const { values } = await generate()
  const seconds = (performance.now() - started) / 1000
  report({ figures: { [`tokensPerSecond${count}`]: values.filter((token) => token !== endToken).length / seconds } })
}
