/** Runs the Python and the commands of docs/how-to/pytorch.md, in their order. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { blocksOf, commandLines, pages, root } from '../docs/pages.ts'
import { tempFolder } from '../temp-folder.ts'
import { installed } from './programs.ts'

const cwd = tempFolder('pytorch')
const python = installed('transformers/bin/python')

const hasLearnedStatistics = 'assert model.head[0].running_mean.any() and (model.head[0].running_var < 0.5).all()'

/** Python starts the commands, so that it imports PyTorch only once. */
function asPython(command: string): string {
  const words = [process.execPath, join(root, 'dist/cli/main.js'), ...command.split(' ').slice(1)]
  return `subprocess.run(${JSON.stringify(words)}, check=True)`
}

it.skipIf(!python)('a PyTorch model learns on two workers, and its weights load with strict=True', { timeout: 300_000 }, async () => {
  const blocks = blocksOf(pages.find(({ path }) => path === 'docs/how-to/pytorch.md')!)
  const lines = blocks.flatMap(({ language, code }) => (language === 'python' ? code : commandLines(code).map(asPython)))
  const env = { ...process.env, OMP_NUM_THREADS: '1' }
  const { stdout, stderr } = await promisify(execFile)(python!, ['-c', ['import subprocess', ...lines, hasLearnedStatistics].join('\n')], {
    cwd,
    env,
  })
  expect(stderr).not.toMatch(/^warning: .*(PyTorch|ONNX)/m)
  expect(Number(/accuracy ([\d.]+)\n$/.exec(stdout)?.[1])).toBeGreaterThan(0.95)
})
