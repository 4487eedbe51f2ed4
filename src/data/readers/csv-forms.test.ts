/** Tests with the CSV variants that people, spreadsheets and other programs write. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import type { Dataset } from '../dataset.ts'
import { csv } from './csv.ts'
import type { CsvOptions } from './csv-options.ts'

type Cell = number | string | null

/** Converts a dataset to rows of texts and numbers, with the target last. */
function rowsOf({ rows, features, categories, target, classes }: Dataset): Cell[][] {
  const width = features.values.length / rows
  return Array.from({ length: rows }, (_, r) => {
    const row = Array.from({ length: width }, (_, c): Cell => {
      const value = features.values[r * width + c]
      return Number.isNaN(value) ? null : (categories?.[c]?.[value] ?? Number(value.toPrecision(6)))
    })
    const label = target?.values[r]
    return label === undefined ? row : [...row, classes?.[label] ?? label]
  })
}

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')
const usual = [
  [1, 2, 'x'],
  [3, 4, 'z'],
]

const forms: Record<string, [content: string | Buffer, rows: Cell[][], options?: CsvOptions]> = {
  'single quotes around texts and numbers': [
    "'name','n','y'\n'Ann, Lee','1','x'\n'it''s','3','z'\n",
    [
      ['Ann, Lee', 1, 'x'],
      ["it's", 3, 'z'],
    ],
  ],
  'tabs and no quoting': [
    'text\ty\n"Go on\tx\n"Yes," he said\tz\nAnd stop."\tx\n',
    [
      ['"Go on', 'x'],
      ['"Yes," he said', 'z'],
      ['And stop."', 'x'],
    ],
  ],
  'tabs and quoted texts': [
    '"text"\t"y"\n"a ""b"" c"\t"x"\n""\t"z"\n',
    [
      ['a "b" c', 'x'],
      [null, 'z'],
    ],
  ],
  'blanks in a single column': ['size\n3 kg\n5 kg\n200 g\n', [['3 kg'], ['5 kg'], ['200 g']], { target: 'none' }],
  'a unit behind all numbers': ['3 kg\n5 kg\n', [['3 kg'], ['5 kg']], { target: 'none', header: false }],
  'dates with blanks in a single column': ['day\n12 mars 2024\n3 avril 2024\n', [[19_794], [19_816]], { target: 'none' }],
  'dates with times in a single column': ['2024-01-31 12:00\n2024-02-01 12:00\n', [[19_753.5], [19_754.5]], { target: 'none' }],
  'thousands in a single column': ['price\n1 200\n12 300\n', [[1200], [12_300]], { target: 'none' }],
  'a decimal comma in a single column': ['price\n3,50\n12,25\n', [[3.5], [12.25]], { target: 'none' }],
  'apostrophes and titles in quotes': [
    "title,y\n'Night,x\n'Hello',z\nBob's,x\nrock 'n' roll,x\n",
    [
      ["'Night", 'x'],
      ["'Hello'", 'z'],
      ["Bob's", 'x'],
      ["rock 'n' roll", 'x'],
    ],
  ],
  'a column of percentages': [
    'share,y\n12%,x\n7.5 %,z\n,x\n',
    [
      [12, 'x'],
      [7.5, 'z'],
      [null, 'x'],
    ],
  ],
  'a column of percentages beside listed categories': [
    'share,kind,y\n12%,a,1.5\n7%,b,2.5\n',
    [
      [12, 'a', 1.5],
      [7, 'b', 2.5],
    ],
    { categorical: ['kind'] },
  ],
  'percentages, dates and times without a header': [
    '12%,2024-01-31,08:00,x\n7%,2024-02-01,20:00,z\n',
    [
      [12, 19_753, 0.333333, 'x'],
      [7, 19_754, 0.833333, 'z'],
    ],
  ],
  'months by their names': [
    'when,y\nJan 1 2000,x\nOct 11 2002,z\n',
    [
      [10_957, 'x'],
      [11_971, 'z'],
    ],
  ],
  'decimal commas': [
    'a;b;y\n1,5;2,5;x\n1.002,5;3;z\n',
    [
      [1.5, 2.5, 'x'],
      [1002.5, 3, 'z'],
    ],
  ],
  'decimal commas in one column only': [
    'Preis;Ort;Ziel\n1,5;A;ja\n2,5;B;nein\n3,5;A;ja\n',
    [
      [1.5, 'A', 'ja'],
      [2.5, 'B', 'nein'],
      [3.5, 'A', 'ja'],
    ],
  ],
  'points between thousands beside decimal commas': [
    'a;b;y\n1.200;2,5;x\n3.400;3,25;z\n',
    [
      [1200, 2.5, 'x'],
      [3400, 3.25, 'z'],
    ],
  ],
  'decimal commas without header': [
    '1,5;2,5;x\n2,5;3,5;z\n',
    [
      [1.5, 2.5, 'x'],
      [2.5, 3.5, 'z'],
    ],
  ],
  'decimal commas below one': [
    'a;b;y\n0,123;0,5;x\n1,234;0,456;z\n',
    [
      [0.123, 0.5, 'x'],
      [1.234, 0.456, 'z'],
    ],
  ],
  thousands: [
    'price,size,y\n"1,200",3,x\n"2,300",4,z\n',
    [
      [1200, 3, 'x'],
      [2300, 4, 'z'],
    ],
  ],
  'amounts, where they are named': [
    'price,share,y\n"$1,200",30%,x\n($20),4%,z\n',
    [
      [1200, 30, 'x'],
      [-20, 4, 'z'],
    ],
    { numeric: ['price', 'share'] },
  ],
  'Windows-1252': [
    Buffer.from('x,month\n1,M\xE4rz\n2,Mai\n', 'latin1'),
    [
      [1, 'März'],
      [2, 'Mai'],
    ],
  ],
  'another code page': [
    Buffer.from('x,y\n1,\xE8\n2,a\n', 'latin1'),
    [
      [1, 'č'],
      [2, 'a'],
    ],
    { encoding: 'windows-1250' },
  ],
  'UTF-16': [utf16('\uFEFFa\tb\ty\r\n1\t2\tx\r\n3\t4\tz'), usual],
  'UTF-16 without mark': [utf16('a,b,y\n1,2,x\n3,4,z\n'), usual],
  'a line that says the delimiter': ['sep=;\r\na;b;y\r\n1;2;x\r\n3;4;z\r\n', usual],
  'a title': ['Report of May\n\na,b,y\n1,2,x\n3,4,z\n', usual],
  'a title in a sheet': ['Report of May,,\n,,\na,b,y\n1,2,x\n3,4,z\n,,\n', usual],
  'an index': [',a,b,y\n0,1,2,x\n1,3,4,z\n', usual],
  'a frame of R': ['"a" "b" "y"\n"1" 1 2 "x"\n"2" 3 4 "z"\n', usual],
  'an index above numbered columns': [',0,1,2\n0,1,2,x\n1,3,4,z\n', usual],
  'an index above numbered columns whose numbers come again': [
    ',0,1,2\n0,1,2,x\n1,0,1,z\n2,3,4,x\n',
    [
      [1, 2, 'x'],
      [0, 1, 'z'],
      [3, 4, 'x'],
    ],
  ],
  'a target that is called by a number, before one in that place': [
    ',0,1,2\n0,1,5.5,x\n1,3,6.5,z\n',
    [
      [1, 'x', 5.5],
      [3, 'z', 6.5],
    ],
    { target: '1' },
  ],
  'a target by its place': [
    '1,2.5,x\n3,4.5,z\n',
    [
      [1, 'x', 2.5],
      [3, 'z', 4.5],
    ],
    { target: '1' },
  ],
  'years as names': [
    'country,2019,2020\nFrance,1,2\nItaly,3,4\n',
    [
      ['France', 1, 2],
      ['Italy', 3, 4],
    ],
    { target: 'none' },
  ],
  'text only': [
    'colour,size,y\nred,big,a\nblue,small,b\n',
    [
      ['red', 'big', 'a'],
      ['blue', 'small', 'b'],
    ],
  ],
  'text only, without header': [
    'red,a\nblue,b\nred,b\n',
    [
      ['red', 'a'],
      ['blue', 'b'],
      ['red', 'b'],
    ],
  ],
  'a delimiter at the end of lines': ['a,b,y,\n1,2,x,\n3,4,z,\n', usual],
  'a delimiter at the end of rows': ['a,b,y\n1,2,x,\n3,4,z,\n', usual],
  'line ends of old': ['a,b,y\r1,2,x\r3,4,z\r', usual],
  'line ends in a name': ['a;"b\n(cm)";y\n1;2;x\n3;4;z\n', usual],
  'blanks and tabs': [
    '18.0   8\t"one two"\n15.0   8\t"beta"\n',
    [
      [18, 8, 'one two'],
      [15, 8, 'beta'],
    ],
  ],
  'blanks in texts that begin with a number': [
    'home address,y\n12 Main Street,x\n7 Elm Street,z\n',
    [
      ['12 Main Street', 'x'],
      ['7 Elm Street', 'z'],
    ],
    { categorical: [0] },
  ],
  'blanks in texts between tabs': [
    'size\ty\n3 kg\tx\n5 kg\tz\n5 kg\tx\n',
    [
      ['3 kg', 'x'],
      ['5 kg', 'z'],
      ['5 kg', 'x'],
    ],
  ],
  'codes as classes': [
    'x,y\n1,5E1\n2,50\n3,01\n4,1\n',
    [
      [1, '5E1'],
      [2, '50'],
      [3, '01'],
      [4, '1'],
    ],
  ],
  'None as a class': [
    'x,y\n1,None,\n2,Mild,\n',
    [
      [1, 'None'],
      [2, 'Mild'],
    ],
  ],
  'versions as classes': [
    'x,y\n1,1.1\n2,1.10\n',
    [
      [1, '1.1'],
      [2, '1.10'],
    ],
    { task: 'classification' },
  ],
  'a price as target': [
    'x,price\n1,"$1,200"\n2,"$2,300"\n',
    [
      [1, 1200],
      [2, 2300],
    ],
    { numeric: ['price'] },
  ],
  'blanks between thousands': [
    'a;b;y\n1 200;3,5;x\n12 300;4,5;z\n',
    [
      [1200, 3.5, 'x'],
      [12_300, 4.5, 'z'],
    ],
  ],
  'a title with a comma': ['Report, May 2024\n\na,b,y\n1,2,x\n3,4,z\n', usual],
  'names as a comment, between blanks': ['# a b y\n1 2 x\n3 4 z\n', usual],
  'names as a comment': ['# a,b,y\n1,2,x\n3,4,z\n', usual],
  'a comment above the names': ['# written by a program\na,b,y\n1,2,x\n3,4,z\n', usual],
  'signs of Windows': [
    Buffer.from('price;note;y\n3,50 \x80;\x93ok\x94;x\n4,25 \x80;\xE9t\xE9;z\n', 'latin1'),
    [
      [3.5, '“ok”', 'x'],
      [4.25, 'été', 'z'],
    ],
    { numeric: ['price'] },
  ],
  'signs as classes': [
    'x,y\n1,+\n2,-\n3,.\n',
    [
      [1, '+'],
      [2, '-'],
      [3, '.'],
    ],
  ],
  'long numbers as classes': [
    'x,y\n1,9007199254740993\n2,9007199254740992\n',
    [
      [1, '9007199254740993'],
      [2, '9007199254740992'],
    ],
  ],
  'two forms of an accent': [
    'x,y\n1,caf\u00E9\n2,cafe\u0301\n',
    [
      [1, 'caf\u00E9'],
      [2, 'caf\u00E9'],
    ],
  ],
  'words for nothing': [
    'a,b,y\n1,None,x\n#N/A,red,z\n',
    [
      [1, null, 'x'],
      [null, 'red', 'z'],
    ],
  ],
}

describe('csv', () => {
  const folder = tempFolder('forms')
  const read = async (content: string | Buffer, options?: CsvOptions): Promise<Dataset> => {
    await writeFile(join(folder, 'x.csv'), content)
    return csv.read(join(folder, 'x.csv'), options)
  }

  it.each(Object.entries(forms))('reads %s', async (_, [content, rows, options]) => {
    expect(rowsOf(await read(content, options))).toEqual(rows)
  })

  it('uses all sampled rows to find the decimal separator if the first rows are ambiguous', async () => {
    const { features } = await read(`a;y\n${'77.516;x\n'.repeat(400)}1.033.222;z\n`)
    expect([features.values[0], features.values[400]]).toEqual([77_516, 1_033_222])
  })

  it('reads the comma in a price as a thousands separator, regardless of the delimiter', async () => {
    const rows = ['$2,651;10/05/2024;30%;a', '$104;11/05/2024;5%;b', '$1,100,000;12/05/2024;15%;a', '$3,000;13/05/2024;10%;b']
    const { features } = await read(`price;when;off;y\n${rows.join('\n')}\n`, { numeric: ['price', 'off'], ignore: ['when'] })
    expect([...features.values]).toEqual([2651, 30, 104, 5, 1_100_000, 15, 3000, 10])
    const euros = await read('price;y\n2.651,50 €;a\n104,10 €;b\n', { numeric: ['price'], header: true, delimiter: ';' })
    expect([...euros.features.values]).toEqual([2651.5, Math.fround(104.1)])
  })

  it('reads percentages without a leading zero', async () => {
    expect([...(await read('a\n12%\n.5%\n', { target: 'none' })).features.values]).toEqual([12, 0.5])
  })

  it('detects single quotes even if some fields are empty', async () => {
    expect((await read("x,y\n'a',1\n,2\n'b',3\n", { target: 'none' })).categories).toEqual([['a', 'b'], null])
  })

  it('reads ambiguous numbers according to usualDecimal', async () => {
    const first = async (text: string, usualDecimal: '.' | ','): Promise<number> =>
      (await read(text, { target: 'none', usualDecimal })).features.values[0]
    expect(await first('a\n1.200\n', ',')).toBe(1200)
    expect(await first('a;b\n1,200;x\n', '.')).toBe(1200)
    expect(await first('a\n1.25\n', ',')).toBe(1.25)
  })
})
