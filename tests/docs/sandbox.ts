/** A folder with the files that the examples of the manual name, small enough to learn from in a moment. */
import { copyFileSync, cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import sharp from 'sharp'
import { HistGradientBoostingClassifier, Pipeline } from '../../dist/estimators/index.js'
import { data, nn, TrainedModel } from '../../dist/index.js'
import { reviewsCsv, writeEncoder } from '../pretrained/embedding-rows.ts'
import { root } from './pages.ts'
import { tones, wav, writePhotos, writeRecordings } from '../media/made-up.ts'

/** Recreates the folder and enters it. It is inside the package, so that its code can import `tutti`. */
export async function enterSandbox(name: string): Promise<string> {
  const folder = join(root, '.build', name)
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  process.chdir(folder)
  // Where the tests of this clone find the listed datasets.
  process.env['TUTTI_DATA'] = [process.env['TUTTI_DATA'], join(root, 'data'), join(root, '../shared/data')].filter(Boolean).join(delimiter)
  cpSync(join(root, 'examples'), 'examples', { recursive: true })
  for (const file of ['my-system.ts', 'my-statistic.ts', 'my-roles.ts', 'my-gossip.ts', 'my-environment.ts', 'customers.csv'])
    copyFileSync(join('examples', file), file)
  copyFileSync('customers.csv', 'new-customers.csv')
  writeTables()
  writeRankingsAndGraphs()
  for (const path of ['reviews.csv', 'examples/reviews.csv']) writeFileSync(path, reviewsCsv(60))
  writeEncoder('encoder')
  for (const name of ['gpt2', 'llama', 'timm-resnet', 'dinov2'])
    cpSync(join(root, 'tests/golden/pretrained', name), name, { recursive: true })
  writeFileSync('sentences.csv', 'text\nthe film was good\nthe end is bad\n')
  writeFileSync('prompts.txt', 'once upon\nthe end\n')
  for (const name of ['train', 'test', 'prompts']) writeFileSync(`${name}.jsonl`, '{"prompt": "once", "completion": " upon"}\n'.repeat(10))
  writeFileSync('plays.txt', 'ROMEO:\nA dog runs, and a cat follows.\n\n'.repeat(200))
  writeFileSync('pairs.csv', `en,de\n${'A dog runs.,Ein Hund rennt.\n'.repeat(10)}`)
  writeFileSync('hits.csv', 'query,passage\ngood film,the film was good\n')
  writeImages()
  await writePictures()
  await writePhotos('photos', 6)
  copyFileSync(writeRecordings('words', 15), 'recordings.csv')
  copyFileSync('recordings.csv', 'new-recordings.csv')
  copyFileSync('photos/annotations.json', 'photos/test.json')
  writeFileSync('new.wav', wav(tones('ab')))
  writeModels()
  await writePipeline()
  return folder
}

/** Replaces the models of the hub in a command or an example with tiny ones in the sandbox. */
export function withTinyModels(text: string): string {
  return text
    .replaceAll(/hf:\w+\/SmolLM[\w.-]+/g, 'llama')
    .replaceAll(
      /hf:[\w./-]+/g,
      (name) => ['gpt2', 'timm-resnet', 'dinov2'].find((tiny) => name.includes(tiny.replace('timm-', ''))) ?? 'encoder',
    )
}

function writeTables(): void {
  const people = Array.from({ length: 120 }, (_, i) => {
    const [age, hours] = [20 + ((i * 37) % 50), 20 + ((i * 13) % 40)]
    return { id: `P${i}`, age, job: ['clerk', 'cook', 'driver', 'teacher'][i % 4], hours, income: age + hours > 85 ? '>50K' : '<=50K' }
  })
  const write = (file: string, columns: readonly (keyof (typeof people)[number])[]): void =>
    writeFileSync(file, `${[columns, ...people.map((person) => columns.map((column) => person[column]))].join('\n')}\n`)
  write('adult.csv', ['age', 'job', 'hours', 'income'])
  write('people.csv', ['age', 'job', 'hours', 'income'])
  write('my.csv', ['age', 'job', 'hours', 'income'])
  write('jobs.csv', ['age', 'job', 'income'])
  write('new-people.csv', ['id', 'hours', 'job', 'age'])
  const partly = people.map(({ age, job, hours, income }, i) => [age, job, hours, i % 3 === 0 ? income : ''])
  writeFileSync('partly-labelled.csv', `age,job,hours,income\n${partly.join('\n')}\n`)
  const measured = Array.from({ length: 60 }, (_, i) => [5 + (i % 7) / 4, 3 + (i % 5) / 4, i % 2 ? 'virginica' : 'setosa'])
  writeFileSync('measured.csv', `length,width,species\n${measured.join('\n')}\n`)
  writeFileSync('wines.csv', `acid,sugar,quality\n${Array.from({ length: 60 }, (_, i) => [i % 9, (i * 7) % 11, 3 + (i % 4)]).join('\n')}\n`)
  const baskets = Array.from({ length: 30 }, (_, i) => ['bread', 'butter', 'jam', 'tea'].slice(i % 3, 2 + (i % 4)))
  writeFileSync('baskets.txt', `${baskets.join('\n')}\n`)
  writeFileSync('sales.csv', `order,product\n${baskets.flatMap((items, order) => items.map((item) => [order, item])).join('\n')}\n`)
  const daily = Array.from(
    { length: 84 },
    (_, day) => `${new Date(day * 864e5).toISOString().slice(0, 10)},north,${4 + (day % 3)},${day + 9 * (day % 7)}`,
  )
  writeFileSync('daily-sales.csv', ['day,shop,price,units', ...daily.slice(0, 70)].join('\n'))
  writeFileSync('later-sales.csv', ['day,shop,price,units', ...daily.slice(70)].join('\n'))
  writeFileSync('planned-prices.csv', ['day,shop,price', ...daily.slice(70).map((line) => line.replace(/,\d+$/, ''))].join('\n'))
  mkdirSync('sales')
  for (const part of [1, 2]) writeFileSync(`sales/part-${part}.csv.gz`, gzipSync(`price,stock,sold\n${measured.join('\n')}\n`))
  writeFileSync('news.libsvm.gz', gzipSync('1 1:0.5 7:1\n0 2:0.25 3:1\n1 1:1\n'))
  for (const name of ['prices.parquet', 'measured.parquet']) copyFileSync(join(root, 'tests/docs/prices.parquet'), name)
}

function writeRankingsAndGraphs(): void {
  const results = Array.from({ length: 120 }, (_, i) => [i % 12, `page-${i}`, (i % 7) / 7, (i % 7) >> 1])
  for (const name of ['results', 'later-results', 'new-results'])
    writeFileSync(`${name}.csv`, `query,page,match,grade\n${results.join('\n')}\n`)
  writeFileSync('train.libsvm', results.map(([query, , match, grade]) => `${grade} qid:${query} 1:${match}\n`).join(''))
  const edges = Array.from({ length: 120 }, (_, i) => [i % 40, (i + 1 + Math.floor(i / 40)) % 40])
  writeFileSync('edges.csv', `source,target\nada,1\nbob,2\n${edges.join('\n')}\n`)
  for (const name of ['later-edges', 'node-pairs']) writeFileSync(`${name}.csv`, 'source,target\nada,bob\n1,5\n')
  writeFileSync('nodes.csv', `id,club\n${Array.from({ length: 40 }, (_, i) => [i, i < 20 ? 'chess' : 'golf']).join('\n')}\n`)
  writeFileSync('users.csv', 'name\nada\nbob\n')
}

/** Twenty images and their classes as IDX files. */
function writeImages(): void {
  const header = (magic: number, ...sizes: number[]): Buffer => {
    const bytes = Buffer.alloc(4 + 4 * sizes.length)
    for (const [at, value] of [magic, ...sizes].entries()) bytes.writeUInt32BE(value, 4 * at)
    return bytes
  }
  const pixels = Buffer.from(Array.from({ length: 20 * 784 }, (_, i) => (i * 31) % 256))
  const images = gzipSync(Buffer.concat([header(0x803, 20, 28, 28), pixels]))
  const labels = gzipSync(Buffer.concat([header(0x801, 20), Buffer.from(Array.from({ length: 20 }, (_, i) => i % 10))]))
  writeFileSync('train-images-idx3-ubyte.gz', images)
  writeFileSync('train-labels-idx1-ubyte.gz', labels)
  writeFileSync('images-idx3-ubyte.gz', images)
  mkdirSync('data/mnist', { recursive: true })
  writeFileSync('data/mnist/t10k-images-idx3-ubyte.gz', images)
}

async function writePictures(): Promise<void> {
  for (const [kind, background] of Object.entries({ cat: '#a52', dog: '#25a' })) {
    mkdirSync(join('pets', kind), { recursive: true })
    for (const number of [1, 2, 3]) {
      const picture = sharp({ create: { width: 80, height: 70, channels: 3, background } })
      await picture.jpeg({ quality: 80 + number }).toFile(join('pets', kind, `${number}.jpg`))
    }
  }
}

function writeModels(): void {
  const residual = nn.model('resnet', { image: [1, 28, 28] }, ({ image }) => {
    const stem = nn.relu(nn.conv2d(image, 4, 3, { name: 'stem.conv', stride: 4 }))
    const first = nn.relu(nn.add(stem, nn.conv2d(stem, 4, 3, { name: 'layer1.conv', padding: 1 })))
    const second = nn.relu(nn.conv2d(first, 4, 3, { name: 'layer2.conv', padding: 1 }))
    return nn.dense(nn.flatten(second), 5, { name: 'out' })
  })
  const values = residual.parameters.map(({ name, shape }) => {
    const length = shape.reduce((product, size) => product * size, 1)
    return [name, Float32Array.from({ length }, (_, i) => Math.sin(i) / 10)]
  })
  for (const name of ['resnet.onnx', 'mine.onnx', 'lenet5.onnx']) new TrainedModel(residual, Object.fromEntries(values)).save(name)
  copyFileSync(join(root, 'tests/golden/onnx-encoder.onnx'), 'encoder.onnx')
}

async function writePipeline(): Promise<void> {
  const tables = { 'pipeline.onnx': ['jobs.csv', 'income'], 'iris.onnx': ['measured.csv', 'species'] } as const
  for (const [name, [table, label]] of Object.entries(tables)) {
    const model = new Pipeline(['auto', new HistGradientBoostingClassifier({ maxIter: 5 })])
    await model.fit(await data.readCsv(table, { target: label }))
    model.save(name)
  }
}
