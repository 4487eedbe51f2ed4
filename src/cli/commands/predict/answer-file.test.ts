import { existsSync, readdirSync } from 'node:fs'
import { lstat, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { tutti } from '../../../../tests/cli/run-command.ts'
import { TrainedModel } from '../../../nn/inference/trained-model.ts'
import * as nn from '../../../nn/index.ts'

let home: string
let model: string
let rows: string
let target: string

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'tutti-answers-'))
  ;[model, rows, target] = [join(home, 'same.onnx'), join(home, 'rows.csv'), join(home, 'answers.csv')]
  new TrainedModel(nn.mlp([1, 1], 'same'), { 'd1.weight': Float32Array.of(1), 'd1.bias': Float32Array.of(0) }).save(model)
  await writeFile(rows, 'a\n1\n2\n')
  await writeFile(target, 'older\n')
})

afterEach(async () => {
  await rm(home, { recursive: true, force: true })
})

const files = (): string[] => readdirSync(home).sort()

describe('the file of predict --output', () => {
  it('may be the input file, which is kept under another name', async () => {
    expect((await tutti('predict', model, rows, '-o', rows)).exitCode).toBe(0)
    expect(await readFile(rows, 'utf8')).toBe('value\n1\n2\n')
    expect(files()).toEqual(['answers.csv', 'rows-original.csv', 'rows.csv', 'same.onnx'])
  })

  it('must not be the model', async () => {
    const before = await readFile(model)
    expect(await tutti('predict', model, rows, '-o', model)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('the file that is read'),
    })
    expect(await readFile(model)).toEqual(before)
  })

  it('is CSV, and a note says so if its name promises a format that tutti does not write', async () => {
    const other = join(home, 'answers.feather')
    expect((await tutti('predict', model, rows, '-o', other)).stderr).toContain('answers.feather will be a plain CSV file')
    expect(await readFile(other, 'utf8')).toBe('value\n1\n2\n')
    expect((await tutti('predict', model, rows, '-o', target)).stderr).toBe('')
  })

  it('is unchanged if a later row is invalid, or if there are no rows', async () => {
    for (const text of ['a\n1\n2\nthree\n', 'a\n']) {
      await writeFile(rows, text)
      expect((await tutti('predict', model, rows, '-o', target, '--batch-size', '1')).exitCode).toBe(2)
      expect(await readFile(target, 'utf8')).toBe('older\n')
      expect(files()).toEqual(['answers.csv', 'rows.csv', 'same.onnx'])
    }
  })

  it('is unchanged after Ctrl-C', async () => {
    await writeFile(rows, `a\n${'1\n'.repeat(5000)}`)
    const before = process.listenerCount('SIGINT')
    const ended = tutti('predict', model, rows, '-o', target, '--batch-size', '1')
    while (process.listenerCount('SIGINT') === before) await setImmediate()
    process.listeners('SIGINT').at(-1)!('SIGINT')
    const { exitCode, stderr } = await ended
    expect(stderr).toMatch(/^stopping .*\n.*\n$/)
    expect(exitCode).toBe(130)
    expect(await readFile(target, 'utf8')).toBe('older\n')
    expect(files()).toEqual(['answers.csv', 'rows.csv', 'same.onnx'])
  })

  it('is the target of a symbolic link, which is kept', async () => {
    const link = join(home, 'link.csv')
    await symlink(target, link)
    expect((await tutti('predict', model, rows, '-o', link)).exitCode).toBe(0)
    expect((await lstat(link)).isSymbolicLink()).toBe(true)
    expect(await readFile(target, 'utf8')).toBe('value\n1\n2\n')
  })

  it.runIf(existsSync('/dev/full'))('is named in one line when the disk is full', async () => {
    const { exitCode, stderr } = await tutti('predict', model, rows, '-o', '/dev/full')
    expect(stderr).toBe(
      'tutti: out: cannot write /dev/full — expected room on the disk, got ENOSPC (free some space, or choose another path)\n',
    )
    expect(exitCode).toBe(1)
  })
})

it('predicts with a batch size that would not fit into memory', async () => {
  expect(await tutti('predict', model, rows, '--batch-size', '100000000000')).toMatchObject({ exitCode: 0, stdout: '1\n2\n' })
})
