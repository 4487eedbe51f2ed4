/** The examples run, reach their targets, and print what the manual shows, except for the numbers. */
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { hasData } from '../has-data.ts'
import { releaseExcept, releaseUnless } from '../slow.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const pages = [
  'README.md',
  'docs/train.md',
  'docs/estimators.md',
  'docs/environments.md',
  'docs/how-to/own-system.md',
  'docs/how-to/own-data.md',
  'docs/how-to/federated.md',
  'docs/how-to/map-reduce.md',
  'docs/how-to/reinforcement.md',
  'docs/how-to/streams.md',
]
  .map((page) => readFileSync(join(root, page), 'utf8'))
  .join('\n')
const longestMs = 480_000

/** The block that follows a comment: `<!-- output of NAME … -->` or `<!-- code of NAME … -->`. */
function blockAfter(kind: 'output' | 'code', name: string): string {
  const found = new RegExp(`<!-- ${kind} of ${name.replaceAll('.', '\\.')}[^>]*-->\\s*\`\`\`\\w*\\n([\\s\\S]*?)\`\`\``).exec(pages)?.[1]
  expect(found, `no page has an ${kind} of ${name}`).toBeDefined()
  return found as string
}

/** The part of the output that is the same in every run. Numbers, column widths and repeated lines are ignored. */
function shape(text: string): string[] {
  const lines = text
    .trim()
    .split('\n')
    .map((line) =>
      line
        .replaceAll(/\d[\d.,]*/g, '#')
        .replaceAll(/[─┌┬┐├┼┤└┴┘\s]+/g, ' ')
        .trim(),
    )
  return lines.filter((line, i) => line !== lines[i - 1])
}

/** Runs an example with the command from the manual. */
function run(name: string): Promise<{ exitCode: number | null; stdout: string; stderr: string }> {
  const child = spawn(process.execPath, [join('examples', name)], { cwd: root, stdio: ['ignore', 'pipe', 'pipe'] })
  const printed = { stdout: '', stderr: '' }
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    printed.stdout += text
  })
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    printed.stderr += text
  })
  return new Promise((resolve, reject) => {
    child.on('error', reject)
    child.on('close', (exitCode) => resolve({ exitCode, ...printed }))
  })
}

const [hasMnist, ...hasTables] = await Promise.all([hasData('mnist'), hasData('adult'), hasData('breast-cancer')])
const examples = [
  { name: 'train-lenet5.ts', canRun: hasMnist },
  { name: 'k-means.ts', canRun: hasMnist },
  { name: 'compare-my-system.ts', canRun: true },
  { name: 'compare-my-exchanges.ts', canRun: true },
  { name: 'own-arrays.ts', canRun: true },
  { name: 'agent.ts', canRun: true },
  { name: 'own-table.ts', canRun: true },
  { name: 'federated.ts', canRun: hasTables.every(Boolean) },
  { name: 'stream.ts', canRun: true },
]

describe.each(examples)('examples/$name', ({ name, canRun }) => {
  // Tests never download datasets.
  it.skipIf(!canRun)(
    'reaches its target and prints what its page shows',
    { ...releaseUnless(name === 'own-table.ts'), timeout: longestMs },
    async () => {
      const { exitCode, stdout, stderr } = await run(name)
      expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' })
      expect(shape(stdout)).toEqual(shape(blockAfter('output', name)))
    },
  )

  it('is at most 80 lines long', () => {
    expect(
      readFileSync(join(root, 'examples', name), 'utf8')
        .trimEnd()
        .split('\n').length,
    ).toBeLessThanOrEqual(80)
  })
})

describe.each([
  'own-table.ts',
  'train-lenet5.ts',
  'k-means.ts',
  'my-system.ts',
  'compare-my-system.ts',
  'my-map-reduce.ts',
  'my-environment.ts',
])('the code of examples/%s on its page', (name) => {
  it('matches the file', () => {
    const lines = new Set(readFileSync(join(root, 'examples', name), 'utf8').split('\n'))
    const foreign = blockAfter('code', name)
      .split('\n')
      .filter((line) => line.trim() !== '' && line.trim() !== '// …' && !lines.has(line))
    expect(foreign).toEqual([])
  })
})

describe('a custom system', () => {
  it.each([
    ['my-system.ts', 'growing-local', ['--workload', 'mlp/waveform', '--epochs', '1']],
    ['my-gossip.ts', 'ring-gossip', ['--workload', 'mlp/waveform', '--epochs', '1']],
    ['my-top-k.ts', 'top-k', ['--workload', 'mlp/waveform', '--epochs', '1']],
    ['my-statistic.ts', 'gd-ols', ['--steps', '3']],
  ] as const)('%s runs from the command line', { ...releaseExcept(0), timeout: longestMs }, async (name, system, budget) => {
    const args = ['run', '--system', `./examples/${name}`, ...budget, '--workers', '2', '--json']
    const out = ['--out', `runs/${system}`, '--force']
    const child = spawn(process.execPath, [join('dist', 'cli', 'main.js'), ...args, ...out], {
      cwd: root,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let stdout = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      stdout += text
    })
    const exitCode = await new Promise((resolve) => child.on('close', resolve))
    expect(exitCode).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject({ system, workers: 2, status: 'done' })
  })
})
