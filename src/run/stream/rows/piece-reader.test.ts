import { describe, expect, it } from 'vitest'
import type { Piece } from '../sources/source.ts'
import { findTable, type TableChoices } from './find-table.ts'
import { FirstRows } from './first-rows.ts'
import { PieceReader, startOfText } from './piece-reader.ts'
import { RowBatch } from './row-batch.ts'
import { mostLineBytes } from './stream-table.ts'

const bytes = (text: string | Buffer): Piece => ({ kind: 'bytes', bytes: Buffer.from(text) })
const gap = Number.NaN

/** Finds the columns in `head`, and then reads it and the further pieces. */
function read(head: string | Buffer, more: readonly Piece[] = [], choices: Partial<TableChoices> = {}, lastRow = Number.POSITIVE_INFINITY) {
  const first = new FirstRows()
  first.add(bytes(head))
  const sample = first.sample(choices, true)!
  const { table, notes } = findTable('rows', sample, { tasks: ['classification', 'regression'], keep: [], maxCategories: 3, ...choices })
  const bad: string[] = []
  const batch = new RowBatch(table, { rows: 0, badRows: 0 }, lastRow, (row, line, problem) => bad.push(`${row} ${line} ${problem}`))
  const reader = new PieceReader(batch, startOfText(sample.skipLines))
  for (const piece of [bytes(head), ...more]) reader.read(piece)
  reader.end()
  const { features, targets, numbers, kept } = batch.take()
  return { features: [...features], targets: [...targets], numbers, kept, bad, table, notes, place: reader.place }
}

describe('CSV', () => {
  it.each([
    ['commas', 'a,b,y\n1.5,2,x\n3,4,z\n'],
    ['semicolons, decimal commas and CR LF', 'a;b;y\r\n1,5;2;x\r\n3;4;z\r\n'],
    ['tabs and no last line end', 'a\tb\ty\n1.5\t2\tx\n3\t4\tz'],
    ['CR alone', 'a,b,y\r1.5,2,x\r3,4,z\r'],
    ['quotes and empty lines', '"a","b","y"\n\n"1.5",2,"x"\n\n3,"4",z\n,,\n'],
    ['a title', 'Report\n\na,b,y\n1.5,2,x\n3,4,z\n'],
    ['a declared separator', 'sep=|\na|b|y\n1.5|2|x\n3|4|z\n'],
    ['a delimiter at the end', 'a,b,y,\n1.5,2,x,\n3,4,z,\n'],
    ['an index', ',a,b,y\n0,1.5,2,x\n1,3,4,z\n'],
    ['no header', '1.5,2,x\n3,4,z\n'],
    ['a repeated header', 'a,b,y\n1.5,2,x\na,b,y\n3,4,z\n'],
  ])('reads %s', (_, text) => {
    expect(read(text, [], { categorical: [] })).toMatchObject({ features: [1.5, 2, 3, 4], targets: [0, 1], numbers: [1, 2], bad: [] })
  })

  const head = 'x,note,y\n1,plain,a\n'
  const rest = '2,"two\nlines",b\n3,"open,a\n4,März,b\nfive,plain,c\n6,plain\n7,"q",+1\n,,\n8,,\n1e200,plain,a\n9,plain,1.0'

  it('skips bad rows, which add no class, and survives a stray quote', () => {
    const { features, targets, numbers, bad, table } = read(head, [bytes(rest)])
    expect(bad).toEqual([
      '3 5 a quoted field does not end — expected a closing quote, got none',
      "5 7 x cannot be read — expected a number up to 1e100, got 'five'",
      '6 8 wrong number of fields — expected 3, got 2',
      "9 12 x cannot be read — expected a number up to 1e100, got '1e200'",
    ])
    expect(numbers).toEqual([1, 2, 4, 7, 8, 10])
    // All texts after the first two are hashed.
    expect(features).toEqual([1, 0, 2, 1, 4, 0, 7, 0, 8, gap, 9, 0])
    expect(targets).toEqual([0, 1, 1, 2, gap, 2])
    expect(table.target?.words).toEqual(['a', 'b', '1'])
    // Only one row has the second text.
    expect(table.features[1]?.words).toEqual(['plain', expect.stringContaining('hidden')])
  })

  it('gives the same rows wherever the bytes are cut', () => {
    const single = [...Buffer.from(rest)].map((byte) => bytes(Buffer.of(byte)))
    expect(read(head, single)).toEqual(read(head, [bytes(rest)]))
  })

  it.each(['\n', '\r\n', '\r'])('allows 100 lines in a quoted field, however they arrive, with the line end %j', (end) => {
    for (const count of [100, 101, 200]) {
      const lines = ['2,"open,a', ...Array<string>(count - 2).fill('3,plain,b'), '4,closed",a'].map((line) => line + end)
      for (const pieces of [lines, [lines.join('')]]) {
        const { numbers, bad } = read(head.replaceAll('\n', end), pieces.map(bytes))
        expect([numbers.length, bad.length]).toEqual(count === 100 ? [2, 0] : [count, 1])
      }
    }
  })

  it('rejects a long line without storing it', () => {
    const long = Array.from({ length: 40 }, () => bytes('9'.repeat(mostLineBytes / 16)))
    const { numbers, bad } = read(head, [...long, bytes(',plain,a\n2,plain,b\n')])
    expect({ numbers, bad }).toEqual({ numbers: [1, 3], bad: ['2 3 the line is too long — expected at most 1048576 bytes, got more'] })
  })

  it('stops after the last row, at its exact byte', () => {
    const { numbers, place } = read(head, [bytes(rest)], {}, 2)
    expect({ numbers, ...place }).toMatchObject({ numbers: [1, 2], offset: head.length + rest.indexOf('3,'), line: 5 })
  })

  it('follows a new header after the file was replaced, and does not trust a half-written line', () => {
    const { features, targets, bad } = read(head, [bytes('2,plain,b'), { kind: 'restart' }, bytes('note,x\nplain,3\n')])
    expect({ features, targets }).toEqual({ features: [1, 0, 3, 0], targets: [0, gap] })
    expect(bad).toEqual(['2 3 the file was replaced within a line — expected a line end, got none'])
    expect(() => read(head, [{ kind: 'restart' }, bytes('x,y\n3,a\n')])).toThrow(/lacks columns of the model — expected note too/)
  })

  it('reads Windows-1252, dates, amounts, markers of missing values and kept columns', () => {
    const text = Buffer.from('id,day,price,y\n007,1970-01-03,"$1,200",März\n008,1970-01-05,-999,Mai\n', 'latin1')
    const { features, kept, table } = read(text, [], { keep: ['id'], numeric: ['price'], missingValues: ['-999'] })
    expect({ features, kept }).toEqual({ features: [2, 1200, 4, gap], kept: [['007'], ['008']] })
    expect(table.target?.words).toEqual(['März', 'Mai'])
  })
})

describe('JSON Lines', () => {
  it('matches keys by name, and leaves out nested values', () => {
    const more = bytes('{"y":3.5,"x":"4","new":1}\n{"x":null}\n{"x":\n{"other":1}\n7\n{"x":[1],"y":1}\n')
    const { features, targets, bad, table } = read('{"x":1,"y":2.5,"tags":["a"]}\n', [more])
    expect({ features, targets, task: table.task }).toEqual({ features: [1, 4, gap], targets: [2.5, 3.5, gap], task: 'regression' })
    expect(bad.map((line) => line.split(' — ')[0])).toEqual([
      '4 4 the line is not JSON',
      '5 5 the row has none of the columns',
      '6 6 the row cannot be read',
      '7 7 x cannot be read',
    ])
  })

  it('rejects one array of all rows', () => {
    expect(() => read('[\n{"x":1,"y":2}\n]\n')).toThrow(/one JSON array — expected one row per line/)
  })
})

it.each([
  ['1\n2,0', 'classification'],
  ['250000', 'regression'],
  ['0.5', 'regression'],
  ['yes', 'classification'],
])('guesses the task from the targets %j', (targets, task) => {
  expect(read(`x,y\n1,${targets}\n`).table.task).toBe(task)
})

it('says so if a fraction follows targets that were read as classes', () => {
  expect(read('x,y\n1,3\n', [bytes('2,3.5\n')]).bad).toEqual([expect.stringContaining("start again with task: 'values'")])
})

it('says so if the system reads values as classes', () => {
  const notesOf = (text: string): string => read(text, [], { tasks: ['classification'] }).notes.join()
  expect(notesOf('x,y\n1,3.5\n')).toContain('column 1 (y) looks like values')
  expect(notesOf('x,y\n1,3\n')).not.toContain('looks like values')
})

it('rejects LIBSVM text, whose pairs would become categories', () => {
  expect(() => read('1 1:0.5 2:1\n-1 1:0.25 3:1\n')).toThrow(/LIBSVM format — expected CSV or JSON Lines/)
})
