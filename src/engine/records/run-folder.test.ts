import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { syntheticRecord } from '../../../tests/compare/synthetic-record.ts'
import { readMetrics, readRun, RunFolder } from './run-folder.ts'

const folder = () => mkdtempSync(join(tmpdir(), 'tutti-record-'))

describe('RunFolder', () => {
  it('reads back the record that was written', () => {
    const record = syntheticRecord()
    const dir = join(folder(), 'a', 'b')
    new RunFolder(dir).finish(record)
    expect(readRun(dir)).toEqual(JSON.parse(JSON.stringify(record)))
  })

  it('keeps every row that was appended before a driver was killed', () => {
    const record = syntheticRecord()
    const writer = new RunFolder(folder())
    writer.append(record.metrics)
    expect(readdirSync(writer.dir)).toContain('metrics.jsonl')
    expect(() => readRun(writer.dir)).toThrow(/no config\.json/)
  })

  it('replaces an earlier record, and survives the deletion of its folder', () => {
    const record = syntheticRecord()
    const dir = folder()
    new RunFolder(dir).finish(record)
    const writer = new RunFolder(dir)
    const [earlier, later] = [record.metrics.slice(0, 2), record.metrics.slice(2)]
    writer.begin(record.config, earlier)
    expect(readMetrics(dir)).toEqual(JSON.parse(JSON.stringify(earlier)))
    expect(() => readRun(dir)).toThrow(/no summary\.json/)
    rmSync(dir, { recursive: true })
    for (const row of later) writer.append([row])
    writer.finish(record)
    expect(readRun(dir)).toEqual(JSON.parse(JSON.stringify(record)))
  })

  it('keeps the models of an overwritten record until there are new ones', () => {
    const dir = folder()
    new RunFolder(dir).finish(syntheticRecord())
    for (const name of ['model.onnx', 'best.onnx', 'command.json']) writeFileSync(join(dir, name), 'old')
    new RunFolder(dir).clear('remove')
    const curves = expect.stringContaining('tfevents')
    expect(readdirSync(dir).sort()).toEqual(['best.onnx', curves, 'model.onnx', 'replaced.json'])
    // As if the new run had been killed and resumed.
    new RunFolder(dir).removeReplaced(['model.onnx'])
    expect(readdirSync(dir).sort()).toEqual([curves, 'model.onnx'])
  })

  it('skips the incomplete last line of a killed driver', () => {
    const dir = folder()
    const rows = syntheticRecord().metrics.slice(0, 3)
    writeFileSync(join(dir, 'metrics.jsonl'), `${rows.map((row) => JSON.stringify(row)).join('\n')}\n{"kind":"st`)
    expect(readMetrics(dir)).toEqual(JSON.parse(JSON.stringify(rows)))
    for (const line of ['{"kind":"st', 'null', '{}']) {
      writeFileSync(join(dir, 'metrics.jsonl'), `${JSON.stringify(rows[0])}\n${line}\n`)
      expect(() => readMetrics(dir)).toThrow(/metrics\.jsonl is damaged — line 2 is not a row/)
    }
    expect(readMetrics(folder())).toEqual([])
  })

  it('gives a one-line error for a folder that cannot be written', () => {
    expect(() => new RunFolder('/proc/tutti/run')).toThrow(/out: cannot write to .*(ENOENT|EACCES|EPERM)/)
    const file = join(folder(), 'file')
    writeFileSync(file, '')
    expect(() => new RunFolder(file)).toThrow(/expected a folder, got the file/)
    expect(() => new RunFolder(join(file, 'run'))).toThrow(/cannot write to .*got the file/)
  })

  it('names damaged records and those of another version', () => {
    const dir = folder()
    const record = syntheticRecord()
    new RunFolder(dir).finish(record)
    writeFileSync(join(dir, 'summary.json'), '{')
    expect(() => readRun(dir)).toThrow(/summary\.json is damaged/)
    writeFileSync(join(dir, 'config.json'), JSON.stringify({ ...record.config, recordVersion: 99 }))
    expect(() => readRun(dir)).toThrow(/written by a newer tutti.*got 99/)
    rmSync(dir, { recursive: true })
  })
})
