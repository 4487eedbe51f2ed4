import { copyFileSync, cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { data, loadModel, nn, optim, readRun, train } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { workingFolder } from '../working-folder.ts'
import { expectedOutputs, picture, tinyModel, writePets } from './image-fixtures.ts'
import { largestDifference } from './largest-difference.ts'

const folder = workingFolder('image-commands')
const run = (flags: string) => tutti('run', '--model', tinyModel('resnet'), '--data', 'pets', ...flags.split(' '))

beforeAll(async () => {
  await writePets(join(folder, 'pets'))
  copyFileSync(picture, join(folder, 'a, b.png'))
})

it('fine-tunes on a folder of mixed sizes, and predicts files, folders and patterns by name', async () => {
  const trained = await run('--image-size 20 --freeze body --steps 40 --learning-rate 0.1 --out run')
  expect(trained.exitCode, trained.stderr).toBe(0)
  expect(loadModel(join(folder, 'run')).table).toMatchObject({ classes: ['blue', 'red'], image: { size: [20, 20] } })
  const { stdout, stderr } = await tutti('predict', 'run', 'pets/red/2.png', 'pets', 'pets/blue/[12].png', '--top', '2')
  const lines = stdout.trim().split('\n')
  expect(lines, stderr).toHaveLength(1 + 18 + 2)
  for (const line of lines) expect(line).toMatch(/^pets\/(red|blue)\/\d\.png,\1,[\d.]+,(red|blue),[\d.e-]+$/)
})

it('resizes a folder of photos for a network that saved no rule for images, and makes them grey', async () => {
  const rows = await data.readFile(join(folder, 'pets'), { size: [6, 8], channels: 1 })
  const model = nn.model('grey', { x: [1, 6, 8] }, ({ x }) => nn.dense(nn.flatten(x), 2))
  const plain = data.fromArrays({ features: new Float32Array(96), shape: [2, 1, 6, 8], target: Int32Array.of(0, 1), classes: ['a', 'b'] })
  await train({ model, data: plain, optimizer: optim.adam(), globalBatchSize: 2, until: { steps: 1 }, out: join(folder, 'grey') })
  await using trained = loadModel(join(folder, 'grey'))
  const { stdout, stderr } = await tutti('predict', 'grey', 'pets', '--values')
  const values = stdout.trim().split(/[,\n]/).map(Number)
  expect(values, stderr).toHaveLength(2 * rows.rows)
  expect(largestDifference(values, (await trained.predict(rows)).values)).toBeLessThan(1e-4)
})

it('leaves out the same files as data.readFile, also if a whole split is broken, and writes a report', async () => {
  cpSync(join(folder, 'pets'), join(folder, 'untidy'), { recursive: true })
  for (let at = 0; at < 200; at++) writeFileSync(join(folder, `untidy/red/cut${at}.png`), readFileSync(picture).subarray(0, 500))
  symlinkSync('nowhere', join(folder, 'untidy/blue/link.png'))
  cpSync(join(folder, 'pets/red'), join(folder, 'untidy/blue/thumbnails'), { recursive: true })
  for (const set of ['train', 'test'])
    cpSync(join(folder, 'untidy'), join(folder, 'sets', set), { recursive: true, verbatimSymlinks: true })
  const { exitCode, stdout, stderr } = await run('--data sets --image-size 20 --steps 2 --workers 2 --out of-untidy --json')
  expect(exitCode, stdout).toBe(0)
  const read = await data.readFile(join(folder, 'sets'), { size: 4 })
  expect(JSON.parse(stdout).score.rows).toBe(read.test!.rows)
  expect(stderr).toMatch(/cannot be read are left out, here 201/)
  expect(stderr).toMatch(/deeper folders, such as blue\/thumbnails/)
  expect(stderr).toContain('the model gets a new head')
  const report = readFileSync(join(folder, 'of-untidy/report.html'), 'utf8')
  expect(report).not.toContain('data:image/jpeg')
  expect(report).toContain(`learned from ${read.rows} files`)
})

/** Copies folders of `pets`. @param places - The source of each new folder */
function arrange(name: string, places: Record<string, string>): string {
  for (const [to, from] of Object.entries(places)) cpSync(join(folder, 'pets', from), join(folder, name, to), { recursive: true })
  return name
}

it('never trains on the test folder, and refuses a class that only that folder has', async () => {
  const { rows } = await data.readFile(join(folder, 'pets'), { size: 4 })
  const split = await run(`--data ${arrange('two', { train: '.', test: '.' })} --split random:25% --steps 1 --out of-two`)
  expect(readRun(join(folder, 'of-two')).config.rows, split.stderr).toBeLessThan(rows)
  const unknown = await run(`--data ${arrange('other', { train: '.', 'test/unknown': 'red' })} --steps 1 --out of-other`)
  expect(unknown.stderr).toContain('a folder is not a known class')
})

it('takes labels from metadata.csv, and test files from the folder that has labels', async () => {
  const contest = await data.readCollection(join(folder, arrange('contest', { train: '.', val: '.', test: 'red' })))
  expect(contest.test![0]!.path).toMatch(/contest.val/)
  arrange('batches', { first: 'red', second: 'blue' })
  writeFileSync(join(folder, 'batches/metadata.csv'), 'file_name,label\nfirst/1.png,a\nfirst/2.png,b\nsecond/1.png,a\n')
  expect((await data.readCollection(join(folder, 'batches'))).examples.map(({ label }) => label)).toEqual(['a', 'b', 'a'])
})

it('trains a new network on photos of mixed sizes without --model', async () => {
  const { exitCode, stderr } = await tutti('run', '--data', 'pets', '--task', 'classes', '--steps', '2', '--out', 'new')
  expect(exitCode, stderr).toBe(0)
  expect(loadModel(join(folder, 'new')).table).toMatchObject({ classes: ['blue', 'red'], media: { input: { kind: 'image' } } })
})

it('writes embeddings with the name of each file', async () => {
  await tutti('predict', tinyModel('dinov2'), 'a, b.png', '-o', 'vectors.csv')
  const [header, line] = readFileSync(join(folder, 'vectors.csv'), 'utf8').split('\n')
  expect(header).toMatch(/^file,value0,.*,value7$/)
  const values = line!.replace('"a, b.png",', '').split(',').map(Number)
  expect(largestDifference(values, expectedOutputs['dinov2']!)).toBeLessThan(1e-4)
})

it('predicts the same on workers', async () => {
  const args = ['predict', tinyModel('resnet'), 'pets']
  expect((await tutti(...args, '--workers', '2')).stdout).toBe((await tutti(...args)).stdout)
})

it('trains adapters with federated averaging, and predicts a CIFAR batch', async () => {
  const trained = await run('--adapt 2 --system fl-fedavg --set clients=4 --workers 2 --steps 2 --out federated')
  expect(trained.exitCode, trained.stderr).toBe(0)
  writeFileSync(join(folder, 'test_batch.bin'), new Uint8Array(3 * 3073).fill(7))
  const { stdout, stderr } = await tutti('predict', 'federated', 'test_batch.bin', 'a, b.png')
  expect(stdout, stderr).toMatch(/^(test_batch\.bin,(red|blue),.*\n){3}"a, b\.png",(red|blue),.*\n$/)
})

it('leaves out a broken photo of a folder, and names it', async () => {
  mkdirSync(join(folder, 'album'))
  writeFileSync(join(folder, 'album/a.png'), readFileSync(picture).subarray(0, 500))
  writeFileSync(join(folder, 'album/b.png'), readFileSync(picture))
  const { stdout, stderr } = await tutti('predict', tinyModel('vit'), 'album')
  expect(stdout, stderr).toMatch(/^album\/b\.png,.*\n$/)
  expect(stderr).toContain('left out, here 1: album/a.png')
})

it('explains each wrong input in one line', async () => {
  mkdirSync(join(folder, 'empty'))
  writeFileSync(join(folder, 'cut.png'), readFileSync(picture).subarray(0, 500))
  writeFileSync(join(folder, 'table.csv'), 'a,b,label\n1,2,x\n3,4,y\n')
  for (const [args, message] of [
    ['empty', 'there are no images'],
    ['cut.png', 'cut.png: the image cannot be read'],
    ['none.jpg', 'none.jpg: cannot be opened'],
    ['table.csv', 'are not images'],
    ['pets --scale 2', '--scale does not apply'],
    ['pets --image-size 2', '--image-size is out of range'],
  ] as const) {
    const { exitCode, stderr } = await tutti('predict', tinyModel('vit'), ...args.split(' '))
    expect(exitCode).not.toBe(0)
    expect(stderr.trim().split('\n').at(-1)).toContain(message)
  }
  expect((await tutti('run', '--model', tinyModel('vit'), '--data', 'pets/red')).stderr).toContain('the images of red have no classes')
})
