/** Tests of the errors and notes that the CSV reader gives. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import type { Dataset } from '../dataset.ts'
import { csv } from './csv.ts'
import type { CsvOptions } from './csv-options.ts'

const refused: Record<string, [content: string | Buffer, message: RegExp]> = {
  'two currencies': [
    'price,y\n$1200,x\n€2300,z\n',
    /column 0 \(price\) can be read as numbers or as text .* got '\$1200' \(numeric: \['price'\]/,
  ],
  'a percentage without its sign': [
    'rate,y\n2.4%,x\n,z\n2.5,x\n2.6%,z\n',
    /line 4: column 0 \(rate\) has percentages, but not in this line — expected a field such as 2\.4%, got '2\.5' \(add the percent sign, or numeric: \['rate'\] reads the field as 2\.5\)$/,
  ],
  'a number far down in a column of percentages': [
    `rate,y\n${'5%,x\n6%,z\n'.repeat(600)}7,x\n`,
    /line 1202: column 0 \(rate\) has percentages, but not in this line — expected a field such as 30%, got '7' \(add the percent sign, or numeric: \['rate'\]/,
  ],
  'a number far down among percentages to predict': [
    `x,rate\n${Array.from({ length: 1200 }, (_, i) => `${i % 7},${i}%`).join('\n')}\n1,7\n`,
    /line 1202: column 1 \(rate\) has percentages, but not in this line/,
  ],
  'a number with another decimal point': [
    `a;b;y\n${'1.5;2;x\n'.repeat(1200)}1.033.222;3;z\n`,
    /line 1202: column 0 \(a\) is not a number — expected a number, got '1\.033\.222' \(decimal: ',' reads it as 1033222, or read it as text/,
  ],
  'a text among percentages to predict': [
    'x,rate\n1,2.4%\n2,high\n3,2.6%\n',
    /line 3: column 1 \(rate\) has percentages, .* got 'high' \(correct the field/,
  ],
  'two currencies in the target': ['x,price\n1,$1200\n2,€2300\n', /column 1 \(price\) can be read as values or as classes/],
  'codes among numbers': [
    'name,ticket,y\nAnn,A/5 21,x\nBo,113803,z\nCy,373450,x\n',
    /column 1 \(ticket\) is not a number .* categorical: \['ticket'\]/,
  ],
  'empty lines': ['\n\n\n', /there are no rows — expected at least one, got empty lines/],
  'a header only': ['a,b,y\n', /there are no rows/],
  bzip2: [Buffer.from('BZh91AY&SY\0\0'), /got a file compressed with bzip2/],
  'a spreadsheet': [Buffer.from('PK\x03\x04\0\0'), /spreadsheet .* save the sheet as CSV/],
  'two encodings': [Buffer.concat([Buffer.from('x,y\n1,März\n2,'), Buffer.from('M\xE4rz\n', 'latin1')]), /the encoding cannot be detected/],
}

describe('csv', () => {
  const folder = tempFolder('messages')
  const read = async (content: string | Buffer, options?: CsvOptions): Promise<Dataset> => {
    await writeFile(join(folder, 'x.csv'), content)
    return csv.read(join(folder, 'x.csv'), options)
  }

  it.each(Object.entries(refused))('rejects %s with a one-line error', async (_, [content, message]) => {
    await expect(read(content)).rejects.toThrow(message)
  })

  const numberNotes = async (fields: readonly string[], options?: CsvOptions): Promise<string[]> => {
    const { assumed = [] } = await read(`a;y\n${fields.map((field, i) => `${field};${i}\n`).join('')}`, options)
    return assumed.filter(({ kind }) => kind === 'numbers').map(({ text }) => text)
  }

  it.each([
    [['12 EUR', '1.300,50 EUR', ''], "remove 'EUR'"],
    [['USD 12', 'USD 7'], "remove 'USD'"],
    [['12kg', '7.5kg', 'unknown'], "remove 'kg'"],
    [['-3 °C', '20 °C'], "remove '°C'"],
    [['50 km/h', '80 km/h'], "remove 'km/h'"],
    [['12kg', '500g'], 'convert kg and g to one unit, and remove it'],
  ])('gives advice for numbers with a unit: %j', async (fields, fix) => {
    const note = (readAs: string): string =>
      `column 0 (a) has numbers with a unit, such as '${fields[0]}', which are read as ${readAs}. To have them read as numbers, ${fix} from the fields`
    expect(await numberNotes(fields)).toEqual([note('categories')])
    expect(await numberNotes(fields, { target: 'a', unlabelled: 'drop' })).toEqual([note('classes')])
    expect(await numberNotes(fields, { categorical: ['a'] })).toEqual([])
    await expect(numberNotes(fields, { numeric: ['a'] })).rejects.toThrow(/line 2: .*\(write the number without '/)
  })

  it.each(['1st,2nd,3rd', '12A,14C', 'SKU 12,SKU 13', '1 Elm,2 Oak,3 Main,4 High'])('finds no unit in %s', async (fields) => {
    expect(await numberNotes(fields.split(','))).toEqual([])
  })

  it('rejects a number that overflows float32, and keeps it with float64', async () => {
    const text = 'a,y\n16777217,1\n1e39,2\n'
    await expect(read(text)).rejects.toThrow(
      /line 3: column 0 \(a\) has a number that is too large for float32 .* keep it with dtype: 'float64'/,
    )
    expect([...(await read(text, { dtype: 'float64' })).features.values]).toEqual([16777217, 1e39])
  })

  it('keeps control characters in the data, but removes them from messages', async () => {
    const [name, word] = ['a\x1B[31mb', 'x\x1B]0;y\x07']
    const {
      featureNames,
      categories,
      classes,
      assumed = [],
    } = await read(`${name},when,"${word}"\n"${word}",2024-01-31,${name}\nc,2024-02-01,d\n`)
    expect([featureNames, categories?.[0], classes]).toEqual([
      [name, 'when'],
      ['c', word],
      [name, 'd'],
    ])
    expect(assumed.map(({ text }) => text).join('')).not.toMatch(/\p{Cc}/u)
    const unread = await read(`a,${name}\n1,0\n2,${word}\n3,4\n`, { target: 0 }).catch((error: Error) => error.message)
    expect(unread).toMatch(/^csv: \P{Cc}* line 3: column 1 \(a \[31mb\) is not a number — \P{Cc}*$/u)
  })

  it('reports its assumptions', async () => {
    const rows = Array.from({ length: 24 }, (_, i) => `${i + 1},"1,234",${1_700_000_001 + i},${i % 2}`)
    const { assumed } = await read(`id,size,time,y\n${rows.join('\n')}\n`)
    expect(assumed?.map(({ kind, column }) => [kind, column])).toEqual([
      ['numbers', undefined],
      ['label', 3],
      ['dates', 2],
      ['id', 0],
      ['precision', 2],
    ])
    expect(assumed?.[0]?.text).toBe("1,234 is read as 1234: decimal: ',' reads it as 1.234")
  })
})
