/** Writes the folders of the commands with 0.5.0, and the answers of that release. A folder that exists is kept. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, globSync, rmSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { continued, experiments, models, questions, stopped } from '../programs/0.5.0/commands.ts'
import { answerOf, outcomeOf } from '../programs/0.5.0/outcome.ts'
import { main, tutti } from '../record.ts'
import { folder, tidy, writeAnswers } from './folder.ts'

async function write(command: string, out: string): Promise<void> {
  if (!existsSync(out)) await tutti(`${command} --out ${out}`, folder)
}

async function interrupt(command: string, out: string): Promise<void> {
  while (!existsSync(out)) {
    const child = spawn(process.execPath, [main, ...command.split(' '), '--out', out], { stdio: 'ignore' })
    const exit = once(child, 'exit')
    while (child.exitCode === null && globSync(`${out}/checkpoint/*.json`).length === 0) await setTimeout(5)
    child.kill('SIGINT')
    const [code] = await exit
    if (code === 0) rmSync(out, { recursive: true })
    else if (code !== 130) throw new Error(`tutti ${command} has failed`)
  }
}

for (const [name, command] of Object.entries(models)) await write(command, `models/${name}`)
for (const [name, command] of Object.entries(experiments)) await write(command, name)
for (const [name, command] of Object.entries(stopped)) await interrupt(command, `stopped/${name}`)
const unused = Object.keys(models).filter((name) => !continued.includes(name) && name !== 'stream')
for (const path of [...unused.map((name) => `models/${name}/checkpoint`), 'stream.csv']) rmSync(path, { recursive: true, force: true })
for (const path of globSync('{suite,comparison}/{tables*,report.md,references.bib}')) rmSync(path, { recursive: true })
tidy()

const answers: Record<string, unknown> = {}
for (const question of questions) answers[question] = answerOf(await tutti(`${question} --json`, folder))
const resumes = [
  ...continued.map((name) => ['run', `models/${name}`, ' --steps 8']),
  ...Object.entries(stopped).map(([name, command]) => [command.split(' ')[0], `stopped/${name}`, '']),
]
for (const [command, from, flags] of resumes) {
  cpSync(from, 'resumed', { recursive: true })
  answers[from] = outcomeOf(await tutti(`${command} --resume resumed${flags} --json`, folder))
  rmSync('resumed', { recursive: true })
}
writeAnswers('answers.json', answers)
tidy()
