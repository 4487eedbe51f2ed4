import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { publishCheckpoint, writeTensors } from '../checkpoint/checkpoint.ts'
import { NoteFile } from './note-file.ts'

const folder = () => mkdtempSync(join(tmpdir(), 'tutti-notes-'))
const note = (...bytes: number[]) => ({ bytes: Uint8Array.from(bytes), seconds: bytes.length / 2 })
const allOf = (file: NoteFile) => {
  const notes = []
  for (let next = file.next(); next !== undefined; next = file.next()) notes.push(next)
  return notes
}

it('returns the notes since the checkpoint, and skips a truncated one', () => {
  const dir = folder()
  const file = new NoteFile(dir, undefined, 4)
  file.append(note(1, 2, 3))
  file.append(note())
  file.append(note(4, 5))
  const path = join(dir, 'step-4.notes')
  writeFileSync(path, readFileSync(path).subarray(0, -1))
  const resumed = new NoteFile(dir, dir, 4)
  expect(resumed.hasUnread).toBe(true)
  expect(allOf(resumed)).toEqual([note(1, 2, 3), note()])
  resumed.append(note(6))
  expect(allOf(new NoteFile(dir, dir, 4))).toEqual([note(1, 2, 3), note(), note(6)])
})

it('deletes the notes at the next checkpoint, and in a new run', () => {
  const dir = folder()
  const file = new NoteFile(dir, undefined, 0)
  file.append(note(1))
  file.begin(5)
  expect(allOf(new NoteFile(folder(), dir, 0))).toEqual([note(1)])
  writeTensors(dir, 5, undefined, {})
  publishCheckpoint(dir, { step: 5, worldSize: 1, programHash: 'p', perRank: false, state: {} })
  file.append(note(2))
  expect(allOf(new NoteFile(dir, dir, 0))).toEqual([])
  expect(allOf(new NoteFile(folder(), dir, 5))).toEqual([note(2)])
  expect(allOf(new NoteFile(dir, undefined, 5))).toEqual([])
})
