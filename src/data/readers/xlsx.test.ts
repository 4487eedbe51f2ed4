import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { zip } from '../../../tests/fuzz/writers.ts'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { readFile } from './read-file.ts'

const folder = tempFolder('xlsx')

const sheet = (cells: string): string => `<worksheet><sheetData>${cells}</sheetData></worksheet>`
const table = sheet(
  '<row r="2"><c r="B2" t="s"><v>0</v></c><c r="C2" t="s"><v>1</v></c><c r="D2" t="inlineStr"><is><t>start</t></is></c><c r="E2" t="str"><v>y</v></c></row>' +
    '<row r="3"><c r="B3" t="s"><v>2</v></c><c r="C3" s="1"><v>45322.25</v></c><c r="D3" s="2"><v>0.333333333333333</v></c><c r="E3" t="b"><v>1</v></c></row>' +
    '<row r="4"><c r="B4" t="e"><v>#DIV/0!</v></c><c r="C4" s="1"><v>45323</v></c><c r="D4" s="2"><v>1.5</v></c><c r="E4" t="b"><v>0</v></c></row>',
)
const workbook = (sheets: Readonly<Record<string, string>>, properties = ''): string => {
  const names = Object.keys(sheets)
  const path = join(folder, 'x.xlsx')
  const files = {
    '[Content_Types].xml': '<Types/>',
    'xl/workbook.xml': `<workbook><workbookPr ${properties}/><sheets>${names.map((name, i) => `<sheet name="${name}" r:id="r${i}"/>`).join('')}</sheets></workbook>`,
    'xl/_rels/workbook.xml.rels': `<Relationships>${names.map((_, i) => `<Relationship Id="r${i}" Target="worksheets/s${i}.xml"/>`).join('')}</Relationships>`,
    'xl/sharedStrings.xml':
      '<sst><si><t>name</t></si><si><r><t>wh</t></r><r><t>en</t></r><rPh><t>x</t></rPh></si><si><t>R&amp;D, &quot;A&quot;</t></si></sst>',
    'xl/styles.xml':
      '<styleSheet><numFmts><numFmt numFmtId="170" formatCode="[h]:mm&quot; day&quot;"/><numFmt numFmtId="171" formatCode="0.0%;[Red]-0.0%"/></numFmts><cellStyleXfs><xf numFmtId="14"/></cellStyleXfs>' +
      '<cellXfs><xf numFmtId="0"/><xf numFmtId="22"/><xf numFmtId="170"/><xf numFmtId="9"/><xf numFmtId="171"/></cellXfs></styleSheet>',
    ...Object.fromEntries(names.map((name, i) => [`xl/worksheets/s${i}.xml`, sheets[name]])),
  }
  writeFileSync(path, zip(files))
  return path
}

it('reads the first sheet with a table, wherever it begins', async () => {
  const cover = sheet('<row r="1"><c r="A1" t="inlineStr"><is><t>Report</t></is></c></row>')
  const dataset = await readFile(workbook({ Cover: cover, Data: table, More: cover }), { dtype: 'float64' })
  expect([...dataset.features.values]).toEqual([0, 19_753.25, 8 / 24, Number.NaN, 19_754, 1.5])
  expect(dataset).toMatchObject({
    featureNames: ['name', 'when', 'start'],
    categories: [['R&D, "A"'], null, null],
    dates: [null, 'year', 'time'],
    classes: ['false', 'true'],
  })
  expect(dataset.assumed?.[0]?.text).toBe('only the sheet Data is read: the option sheet selects Cover, More')
})

it('stops if several sheets have the same columns', async () => {
  const path = workbook({ Old: table, New: table })
  await expect(readFile(path)).rejects.toThrow('several sheets have the same columns — expected one table, got Old, New')
  expect((await readFile(path, { sheet: 'New' })).rows).toBe(2)
})

it('reads dates that count from 1904, and XML names with a prefix', async () => {
  const prefixed = table.replaceAll(/<(\/?)/g, '<$1x:')
  const { features } = await readFile(workbook({ Data: prefixed }, 'date1904="1"'), { dtype: 'float64' })
  expect(features.values[1]).toBe(19_753.25 + 1462)
})

it('reads percentages as CSV does: 28% is 28', async () => {
  const rows = [
    [0.28, 0.0000001],
    [0.07, -0.024],
    [12.5, 0.3333333333333333],
  ]
  const cells = rows.map(([a, b], i) => `<row><c s="3"><v>${a}</v></c><c s="4"><v>${b}</v></c><c><v>${i}</v></c></row>`)
  const names = '<row><c t="str"><v>a</v></c><c t="str"><v>b</v></c><c t="str"><v>y</v></c></row>'
  const dataset = await readFile(workbook({ Data: sheet(names + cells.join('')) }), { dtype: 'float64' })
  expect([...dataset.features.values]).toEqual([28, 0.00001, 7, -2.4, 1250, 33.33333333333333])
  expect(dataset.amounts).toEqual([true, true])
  expect(dataset.assumed?.map(({ text }) => text)).toContain('column 0 (a) has percentages: 28% is read as 28')
})

it('explains in one line what cannot be read', async () => {
  const row = (cell: string): string => sheet(`<row><c t="str"><v>a</v></c><c t="str"><v>y</v></c></row><row><c><v>1</v></c>${cell}</row>`)
  await expect(readFile(workbook({ Data: row('<c r="B2"><f>A2*2</f></c>') }))).rejects.toThrow(
    /^xlsx: .*got a formula without its result in B2 \(save it again, or save the sheet as CSV\)$/,
  )
  await expect(readFile(workbook({ Data: sheet('') }))).rejects.toThrow(/got a workbook without a table/)
  const old = join(folder, 'old.xls')
  writeFileSync(old, Buffer.from('\xD0\xCF\x11\xE0\xA1\xB1\x1A\xE1\0\0', 'latin1'))
  await expect(readFile(old)).rejects.toThrow(/got an Excel file that is old \(xls\) or has a password \(save the sheet as CSV\)$/)
})

it('distinguishes a damaged file from a workbook without a table', async () => {
  const whole = readFileSync(workbook({ Data: table }))
  const path = join(folder, 'damaged.xlsx')
  const damaged = { half: whole.subarray(0, whole.length / 2), text: 'hello', document: zip({ '[Content_Types].xml': '<Types/>' }) }
  for (const [name, content] of Object.entries(damaged)) {
    writeFileSync(path, content)
    await expect(readFile(path), name).rejects.toThrow(
      /^xlsx: .*expected a complete Excel file \(\.xlsx\), got (a file that is truncated|an archive without)/,
    )
  }
})

it('selects a sheet by name or number, and names the sheets in errors', async () => {
  const path = workbook({ About: table, Data: table.replace('<v>y</v>', '<v>sold</v>') })
  for (const sheet of ['data', 2]) expect((await readFile(path, { sheet })).targetName).toBe('sold')
  await expect(readFile(path, { sheet: 'Sales' })).rejects.toThrow('unknown sheet — expected About, Data')
  await expect(readFile(path, { target: 'sold' })).rejects.toThrow(/^Excel: .* selects Data$/)
})
