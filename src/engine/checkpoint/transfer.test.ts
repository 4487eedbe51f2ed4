import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, it } from 'vitest'
import { PeerLostError } from '../../base/errors.ts'
import { publishCheckpoint, readManifest, readTensors, writeTensors } from './checkpoint.ts'
import { DriverFiles } from './driver-files.ts'
import { chunkBytes, type FileRequest, FileServer } from './file-server.ts'
import { type Attempt, DiskFiles, type FolderFiles, setOwner, useAccess } from './folder-files.ts'
import { endAttempt, settleCheckpoint, writeRescue } from './rescue.ts'

let dir: string
let attempt: Attempt
const newer = 'b'.repeat(16)
const manifest = (step: number, perRank = false) => ({ step, perRank, worldSize: 3, programHash: 'p', state: {} })
const state = (value: number, length = 1) => ({ w: { shape: [length], values: new Float32Array(length).fill(value) } })
const savedValue = (index = 0) => readTensors(dir, readManifest(dir), index)['w']?.values.at(-1)
const use = (files: FolderFiles) => useAccess({ attempt, files, emit() {} })

function save(step: number): void {
  writeTensors(dir, step, undefined, state(step))
  publishCheckpoint(dir, manifest(step))
}

async function rescue(step: number, rank?: number): Promise<void> {
  using _ = use(new DiskFiles(attempt))
  await writeRescue(dir, rank, manifest(step, rank !== undefined), state(rank ?? step))
}

/** Two survivors save 20 chunks each. */
async function sendRescues(answer: (request: FileRequest) => Promise<unknown>): Promise<void> {
  using _ = use(
    new DriverFiles((request) => {
      const reply = answer(request)
      return () => reply
    }),
  )
  await Promise.all([0, 1].map(() => writeRescue(dir, undefined, manifest(7), state(7, 5 * chunkBytes))))
}

beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-transfer-'))
  dir = join(folder, 'checkpoint')
  attempt = { id: 'a'.repeat(16), dir, ownsFolder: true, isRemote: true }
  setOwner(dir, attempt.id)
  save(5)
  return () => rmSync(folder, { recursive: true })
})

it('sends replicated state once, with few chunks on the way', async () => {
  using server = new FileServer(attempt)
  let [sent, open, mostOpen] = [0, 0, 0]
  await sendRescues((request) => {
    if (request.file === 'write') sent++
    mostOpen = Math.max(mostOpen, ++open)
    return server.answer(request).finally(() => open--)
  })
  expect(sent).toBe(21)
  expect(mostOpen).toBeLessThan(12)
  expect([endAttempt(dir), savedValue()]).toEqual([7, 7])
  expect(readdirSync(dir)).toEqual(['latest.json', 'step-7.safetensors'])
})

it('saves on the own host if the driver is lost', async () => {
  await sendRescues(async () => ({ error: new PeerLostError('lost').toJSON() }))
  expect([endAttempt(dir), savedValue()]).toEqual([7, 7])
})

it('keeps the checkpoint if a transfer breaks', async () => {
  const server = new FileServer(attempt)
  const upload = { path: join(dir, 'step-5.safetensors'), id: '1' }
  await server.answer({ ...upload, file: 'create' })
  await server.answer({ ...upload, file: 'write', bytes: new Uint8Array(3) })
  server[Symbol.dispose]()
  expect(await server.answer({ ...upload, file: 'finish', isDurable: true })).toHaveProperty('error')
  expect([endAttempt(dir), savedValue()]).toEqual([undefined, 5])
  expect(readdirSync(dir)).toEqual(['latest.json', 'step-5.safetensors'])
})

it.each(['notes.txt', '../latest.json', '../earlier/latest.json', `attempt-${newer}`])('refuses to write %s', async (name) => {
  using server = new FileServer({ ...attempt, resume: `${dir}/../earlier` })
  expect((await server.answer({ file: 'create', path: `${dir}/${name}`, id: '1' })).error?.code).toBe('PROTOCOL')
})

it.each([newer, undefined])('ignores an older attempt if the owner is %s', async (owner) => {
  setOwner(dir, owner)
  await rescue(9)
  expect(settleCheckpoint(dir)).toBeUndefined()
  using _ = use(new DiskFiles(attempt))
  expect(() => save(9)).toThrow('another run has taken over')
  expect(savedValue()).toBe(5)
})

it('continues to save after the user has deleted the folder', () => {
  using _ = use(new DiskFiles(attempt))
  rmSync(dir, { recursive: true })
  for (const step of [6, 7]) save(step)
  expect(savedValue()).toBe(7)
})

it('takes the highest step that is intact and newer', async () => {
  await rescue(4)
  expect(settleCheckpoint(dir)).toBeUndefined()
  for (const step of [9, 10, 11]) await rescue(step)
  const damaged = join(dir, `rescue-${attempt.id}-11.safetensors`)
  writeFileSync(damaged, readFileSync(damaged).with(-1, 0))
  expect([endAttempt(dir), savedValue()]).toEqual([10, 10])
})

it('uses the state of some ranks only for another number of workers', async () => {
  for (const rank of [2, 0]) await rescue(8, rank)
  expect([endAttempt(dir), settleCheckpoint(dir, 3), settleCheckpoint(dir, 2)]).toEqual([undefined, undefined, 8])
  expect([readManifest(dir).state['ranks'], savedValue(1)]).toEqual([[0, 2], 2])
})
