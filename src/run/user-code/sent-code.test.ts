import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { beforeEach, expect, it, vi } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import type { Job } from '../../engine/job/job.ts'
import { type CodeBundle, importWorkerFile, useSentCode } from '../../engine/job/worker-file.ts'
import { sentCodeOf } from './sent-code.ts'
import { prepareUserModule } from './user-module.ts'

const root = tempFolder('sent-code')
let numProjects = 0

beforeEach(() => {
  const notes = vi.spyOn(process, 'emitWarning').mockReturnValue()
  return () => notes.mockRestore()
})

/** Writes a project, and bundles its first file. */
async function project(files: Record<string, string>) {
  const folder = join(root, String(numProjects++))
  for (const [name, text] of Object.entries({ ...files, 'secret.json': '"hidden"' })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  const learner = { ...(await prepareUserModule(join(folder, Object.keys(files)[0]!))), export: 'value' }
  const code = await sentCodeOf({ kind: 'roles', learner, input: {} } as Job)
  expect(JSON.stringify(code)).not.toContain('hidden')
  const bundle = code[learner.path] as CodeBundle
  const load = async (sent = bundle) => {
    using _ = useSentCode({ [learner.path]: sent })
    return (await importWorkerFile(learner, 'the file'))['value']
  }
  return { folder, bundle, load, remove: () => rmSync(folder, { recursive: true }) }
}

it('sends CommonJS with its packages, and checks the hash', async () => {
  const { bundle, load, remove } = await project({
    'main.cjs': "exports.value = require('lucky') + require('./more.json')",
    'more.json': '1',
    'node_modules/lucky/index.js': "try { require('absent') } catch {}\nmodule.exports = require('path').basename(__dirname)",
  })
  remove()
  expect(await load()).toBe('lucky1')
  await expect(load({ ...bundle, code: `${bundle.code};` })).rejects.toThrow('main.cjs has arrived damaged')
})

it('uses the files of a host only if the imported ones are equal, too', async () => {
  const { folder, bundle, load } = await project({ 'main.mjs': "export { value } from './part.mjs'", 'part.mjs': 'export const value = 1' })
  writeFileSync(join(folder, 'part.mjs'), 'export const value = 2')
  expect(await load()).toBe(1)
  writeFileSync(join(folder, 'part.mjs'), 'export const value = 1')
  expect(await load({ ...bundle, code: '' })).toBe(1)
})

it.each([
  ["require('./fast.node')", /^module: main\.cjs cannot run .*fast\.node.*native add-ons.*\)$/],
  ["require('fs').readFileSync(__dirname + '/secret.json')", /^module: main\.cjs cannot run .*ENOENT.*secret\.json.*\)$/],
  ["require('./' + process.argv[9] + '.json')", /cannot be sent, because main\.cjs imports .* instead of fixed names/],
])('explains %s in one line', async (text, line) => {
  const { load, remove } = await project({ 'main.cjs': text, 'fast.node': 'hidden' })
  remove()
  await expect(load()).rejects.toThrow(line)
})
