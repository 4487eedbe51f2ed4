/** What a terminal with 80 columns shows. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import type { Command } from 'commander'
import widthOf from 'string-width'
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest'
import { createProgram, runCli } from '../../dist/cli/program.js'
import { tutti } from '../cli/run-command.ts'
import { tempFolder } from '../temp-folder.ts'

const home = tempFolder('terminal')
const table = join(home, '顧客.csv')
const lines = Array.from(
  { length: 120 },
  (_, n) => `${n % 50},${['東京都千代田区丸の内一丁目', '大阪府大阪市北区梅田', '北海道'][n % 3]},${n % 50 > 20 ? '継続' : '解約'}`,
)
writeFileSync(table, `お客様の年齢を満年齢で表した値,住所,状態\n${lines.join('\n')}`)

const { isTTY, columns } = process.stdout
beforeAll(() => void Object.assign(process.stdout, { isTTY: true, columns: 80 }))
afterAll(() => void Object.assign(process.stdout, { isTTY, columns }))
afterEach(() => vi.unstubAllEnvs())

async function inTerminal(...args: string[]): Promise<string> {
  let text = ''
  const sink = { isTTY: true, columns: 80, write: (more: string) => (text += more) }
  await runCli(args, { stdout: sink, stderr: sink, endNow() {} })
  return text
}

/** A line keeps what follows its last return to the first column, or its last erasure. */
const screenOf = (text: string): string[] =>
  text
    .split('\n')
    .map((line) => stripVTControlCharacters(['\r', '\x1b[1G', '\x1b[2K'].reduce((rest, code) => rest.split(code).at(-1)!, line)))
const tooWide = (text: string): string[] => screenOf(text).filter((line) => widthOf(line) > 80 && !line.includes(home))

it('has room for the help of every command', async () => {
  const namesOf = (command: Command): string[][] => [
    [],
    ...command.commands.flatMap((inner) => namesOf(inner).map((names) => [inner.name(), ...names])),
  ]
  for (const names of namesOf(createProgram({ output: {} } as never))) expect(tooWide(await inTerminal(...names, '--help'))).toEqual([])
  expect(await inTerminal('--help')).toMatch(/:\n {2}fit .*\n {2}run .*\n {2}predict /)
})

it.each([
  ['systems'],
  ['systems', 'fl-dp'],
  ['workloads'],
  ['data'],
  ['environment'],
  ['data', 'show', table],
  ['systems', '--family', 'x'],
])('has room for tutti %s', async (...args) => expect(tooWide(await inTerminal(...args))).toEqual([]))

it('aligns Japanese names', async () => {
  const text = await inTerminal('fit', table, '--estimator', 'decision-tree', '--out', join(home, 'fit'))
  expect(tooWide(text)).toEqual([])
  const screen = screenOf(text)
  expect(new Set(screen.filter((line) => /^ +(継続|解約|accuracy) .* \d\.\d\d /.test(line)).map((each) => widthOf(each))).size).toBe(1)
})

it('leaves no bar', async () => {
  const text = await inTerminal('run', '--data', table, '--steps', '20', '--out', join(home, 'run'))
  expect(text).toContain('░')
  expect(screenOf(text).filter((line) => /░| left\b/.test(line))).toEqual([])
})

it('erases the bar before it prints predictions', async () => {
  const text = await inTerminal('predict', join(home, 'fit'), table)
  expect(text).toContain('predict ░')
  expect(screenOf(text).filter((line) => !/^((継続|解約),[\d.]+)?$/.test(line))).toEqual([])
})

it('keeps the columns of scores, effects and runs under their titles, if the names are long', async () => {
  const [file, out] = [join(home, 'long.csv'), join(home, 'runs/2026-12-30T06-08-27-decision-tree-long')]
  const classOf = (n: number) => `${['Adelie', 'Chinstrap', 'Gentoo'][n % 3]} penguin of the islands near the Antarctic Peninsula`
  const rows = Array.from(
    { length: 90 },
    (_, n) => `${n % 3 === 0 ? 1 : 0},${n % 3 === 1 ? '大阪府大阪市北区梅田' : '北海道'},${classOf(n)}`,
  )
  writeFileSync(file, `お客様の年齢を満年齢で表した値をさらに長くしたもの,住所,species\n${rows.join('\n')}`)
  const fitted = await inTerminal('fit', file, '--estimator', 'decision-tree', '--out', out)
  expect(fitted).toMatch(/\n +true ↓ +\(1\) +\(2\) +\(3\)\nAdelie .*….*Peninsula \(1\) +6 +0 +0\n/)
  expect(fitted).toMatch(/\nGentoo .*….*Peninsula +1.00 +1.00 +1.00 +6\n/)
  const explained = screenOf(await inTerminal('explain', out, file, '--rows', '1'))
  const titles = explained.find((line) => line.includes('raises it'))!
  const bars = explained.filter((line) => line.includes('█')).map((line) => widthOf(line.slice(0, line.indexOf('█'))))
  expect(new Set(bars)).toEqual(new Set([titles.indexOf('raises it')]))
  expect(await inTerminal('runs', join(home, 'runs'))).toMatch(/\n2026-\S+-long\n +done +decision-tree +long .*accuracy 100.* \S+ \S+\n$/)
  expect(tooWide(fitted + explained.join('\n'))).toEqual([])
})

it('colours errors and warnings, unless NO_COLOR is set', async () => {
  vi.stubEnv('TERM', 'xterm')
  vi.stubEnv('NO_COLOR', '')
  expect(await inTerminal('systems', 'x')).toContain('\x1b[31mtutti: ')
  expect(await inTerminal('fit', table, '--estimator', 'decision-tree', '--out', join(home, 'warned'))).toContain('\x1b[33mwarning: ')
  vi.stubEnv('NO_COLOR', '1')
  expect(await inTerminal('systems', 'x')).not.toContain('\x1b')
})

it('gets only the result with --quiet', async () => {
  const flags = ['fit', table, '--estimator', 'decision-tree', '--quiet', '--out', join(home, 'quiet')]
  expect(await tutti(...flags)).toMatchObject({ stdout: expect.stringContaining('accuracy'), stderr: '' })
  expect((await tutti(...flags)).stderr).toContain('contains a finished run')
})

it('lists one family of systems', async () => {
  const listed = JSON.parse((await tutti('systems', '--family', 'federated', '--json')).stdout)
  expect(listed.map(({ id }: { id: string }) => id)).toEqual(['fl-fedavg', 'fl-fedprox', 'fl-secagg', 'fl-dp'])
})
