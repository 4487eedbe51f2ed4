/** The commands on a table and on images of which only some have a label. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import sharp from 'sharp'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const folder = tempFolder('few-labels')

async function json<Result>(...args: string[]): Promise<Result> {
  const { exitCode, stdout, stderr } = await tutti(...args, '--json')
  expect(exitCode, stderr + stdout).toBe(0)
  return JSON.parse(stdout) as Result
}

/** Writes a table whose class depends on the size. Its lines differ from its rows, and row 7 lies between the classes. */
function table(name: string, hasLabel: (row: number) => boolean): string {
  const rows = Array.from({ length: 200 }, (_, row) => {
    const size = row === 7 ? 50 : 100 * (row % 2) + ((row * 7) % 11) - 5
    return `00${row},${size},${row === 3 ? '"two\nlines"' : 'plain'},${hasLabel(row) ? ['small', 'large'][row % 2] : ''}`
  })
  writeFileSync(join(folder, name), `id,size,note,kind\n\n${rows.join('\n')}\n`)
  return join(folder, name)
}

const partly = ['--data', table('partly.csv', (row) => row % 5 === 0), '--target', 'kind']

describe('tutti label', () => {
  it('names the line of the most doubtful row, and writes its cells', async () => {
    const out = join(folder, 'next.csv')
    const found = await json<{ rows: object[] }>('label', ...partly, '--count', '2', '-o', out)
    expect(found).toMatchObject({ labelled: 40, unlabelled: 160, rows: [{ line: 11, row: 8 }, {}] })
    expect(readFileSync(out, 'utf8')).toMatch(/^line,guess,certainty,id,size,note,kind\n11,(small|large),0\.5\d+,007,50,plain,\n/)
  })

  it('names rows without a guess if no row has a label', async () => {
    const { stdout } = await tutti(
      'label',
      '--data',
      table('empty.csv', () => false),
      '--target',
      'kind',
      '--count',
      '3',
    )
    expect(stdout).toMatch(/A guess needs labels of two classes\..*─\n( *\d+\n){3}$/s)
  })

  it('never overwrites the table', async () => {
    expect(await tutti('label', ...partly, '-o', partly[1]!)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringMatching(/the file that is read/) as string,
    })
  })
})

describe('tutti fit', () => {
  it.each([
    ['label-spreading'],
    ['label-propagation', '--split', 'last:20%'],
    ['self-training', '--set', 'estimator=random-forest', '--set', 'estimator__n-estimators=5'],
  ])('learns from all rows and scores labelled ones: %s', async (id, ...more) => {
    const out = join(folder, id)
    const found = await json('fit', '--estimator', id, ...partly, ...more, '--out', out)
    expect(found).toMatchObject({ testRows: 8, accuracy: 1, modelRows: 200 })
    expect((await tutti('predict', out, partly[1]!)).stdout).toMatch(/small.*\n.*large/)
  })

  it('leaves out the unlabelled rows for other estimators', async () => {
    expect(await json('fit', '--estimator', 'gaussian-nb', ...partly, '--out', join(folder, 'nb'))).toMatchObject({ modelRows: 40 })
  })
})

it('tutti run trains ssl-fixmatch on a folder with unlabelled images', async () => {
  const [images, out] = [join(folder, 'images'), join(folder, 'fixmatch')]
  for (const [name, count] of Object.entries({ red: 5, blue: 5, unlabelled: 20 })) {
    mkdirSync(join(images, name), { recursive: true })
    for (let i = 0; i < count; i++) {
      const background = name === 'unlabelled' ? ['red', 'blue'][i % 2]! : name
      await sharp({ create: { width: 12, height: 10, channels: 3, background } }).toFile(join(images, name, `${i}.png`))
    }
  }
  const { stdout } = await tutti('run', '--system', 'ssl-fixmatch', '--data', images, '--steps', '30', '--out', out)
  expect(stdout).toMatch(/ssl-fixmatch on cnn\/images, 28 rows.*accuracy +100/s)
  expect((await tutti('predict', out, join(images, 'blue'))).stdout.match(/blue,0?\.?\d/g)).toHaveLength(5)
})
