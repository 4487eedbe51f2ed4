/** What a path means. These tests run on a disk and on S3. */
import { inflateSync } from 'node:zlib'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { expect, it } from 'vitest'

export type Files = Readonly<Record<string, string | Uint8Array>>

/** Stores the files in a new folder, and returns its path. */
type FolderOf = (files: Files) => Promise<string> | string

type ReadFile = (
  path: string,
  options?: object,
) => Promise<{
  readonly rows: number
  readonly features: { readonly values: Iterable<number> }
  readonly assumed?: readonly { readonly text: string }[] | undefined
}>

const unpack = (text: string): Uint8Array => inflateSync(Buffer.from(text, 'base64'))
const csv = (x: number): string => `x,y\n${x},a\n`

export function parquet(...x: number[]): Uint8Array {
  const y = x.map((value) => (value % 2 === 0 ? 'even' : 'odd'))
  return new Uint8Array(parquetWriteBuffer({ columnData: Object.entries({ x, y }).map(([name, data]) => ({ name, data })) }))
}

export const noDays = unpack(
  'eNpFjz0LwkAMhtP2ODoWIYeBDl16KLRFRXHpUEc3cXY5akHBj1qr4h9z8seZK4qEBPLmeUOyWqzHKFGg2NjCATZ7IQAI4EmAwearyv/Ecbl6DgrKZ9CX13JXHQ2y' +
    'wY3dvrc1z8ObAQTunCcoQSElGkJ0KZZAHYEsq6maan8Z8nq2Qj6UpAUbwbJAKIntHVioQucdKH8gWFK1SmhftTCIatNcblWblnWdmqY5P6J71Vz351M0mWejbEQJ' +
    'n26vf3Gu+O8P5coitQ==',
)
export const days = unpack(
  'eNoLcAwyFGUTFREViRFlEWWAYSEZBgYGFkZGIMkExEAVKqIq2FQwQAGMIcoiaWPKIMFWnJyRmpsoysIgyqTKJMGcklipyuOTA1YA5DNWMoixSMpI6qgxyIgySaqy' +
    'MUiC1YgChcVcxFzUODxlgNYANTPYaLJJqjGwAHWC1LJA1DJCVIaIhaj5YFEpNoNRjEWNA0gxaCgUJBYVlqaW6CYXFOgmFhXllyuUpRYVZ+bnKRiZ6xnoGUjqAH0C' +
    '8sxuIA4ABgcAvIMjbA==',
)

const commit = (version: number, ...actions: object[]) => ({
  [`_delta_log/${String(version).padStart(20, '0')}.json`]: actions.map((action) => `${JSON.stringify(action)}\n`).join(''),
})
const both = { 'old.parquet': noDays, 'new 1.parquet': days }
const [old, fresh] = [{ path: 'old.parquet' }, { path: 'new%201.parquet' }]
const checkpoint = {
  '_delta_log/00000000000000000007.checkpoint.parquet': unpack(
    'eNo1T00LgkAQHWwRISEIZnFhD15WvCgWWRcv3Qo6SOcuiwoGpaaW/pP+bmPU4Q3z9ea9SffnFZp4wMMFGcIfSwkAzJhTrG952Oj28Sz6BZVVMah1tPq3kIkkBsfs' +
      'srK4azQgNpyZznPK0FaGwxrdlwpO0z3OhBTSA4m2UCYIf1r8LiDN+MhHzzpKMgDETvhGmGJLLibmyJln8RF896cbZE0T6LatB/dVtN21rtz1LozCSMhJ6k1I6bUP' +
      'kw0qdQ==',
  ),
}
const iceberg = (summary: object) => ({
  'metadata/v9.metadata.json': '{}',
  'metadata/v10.metadata.json': JSON.stringify({ 'current-snapshot-id': 1, snapshots: [{ 'snapshot-id': 1, summary }] }),
})
const hudi = { '.hoodie/001.commit': '{}', '.hoodie/002.commit': '{}', 'a-0_1-2-3_001.parquet': days }

const partitions = { 'year=2023/a.parquet': parquet(1), 'year=2024/old.parquet': parquet(2), 'year=2024/b.parquet': parquet(3) }

export const partitionedDelta = {
  ...partitions,
  ...commit(0, { add: { path: 'year=2023/a.parquet' } }, { add: { path: 'year=2024/old.parquet' } }),
  ...commit(1, { remove: { path: 'year=2024/old.parquet' } }, { add: { path: 'year=2024/b.parquet' } }),
}

export function testPaths(folderOf: FolderOf, readFile: ReadFile): void {
  for (const test of [testPatterns, testSplits, testLakes, testPartitions]) test(folderOf, readFile)
}

async function expectValues(readFile: ReadFile, folder: string, expected: Readonly<Record<string, readonly number[]>>): Promise<void> {
  for (const [path, values] of Object.entries(expected))
    expect([...(await readFile(`${folder}/${path}`)).features.values], path).toEqual(values)
}

function testPatterns(folderOf: FolderOf, readFile: ReadFile): void {
  it('select files with every kind of wildcard', async () => {
    const names = [
      'a1.csv',
      'a2.csv',
      'a10.csv',
      'b (1).csv',
      'c[1].csv',
      'd[1]/é+%3A.csv',
      'test/a.csv',
      'train/a.csv',
      '_temporary/a.csv',
    ]
    const folder = await folderOf({ ...Object.fromEntries(names.map((name, at) => [name, csv(at)])), 'a3.csv': '' })
    await expectValues(readFile, folder, {
      'a?.csv': [0, 1],
      'a[12].csv': [0, 1],
      'a[!1].csv': [1],
      'a{2..10}.csv': [1, 2],
      '{a,b}*.csv': [0, 1, 2, 3],
      '{a1.csv,train}': [0, 7],
      '* (1).csv': [3],
      'c[1].csv': [4],
      'd[1]': [5],
      'd[1]/?+%3A*': [5],
      '*/a.csv': [6, 7],
      '**/a.csv': [6, 7],
      'tr*/': [7],
      _temporary: [8],
    })
    await expect(readFile(`${folder}/?.tsv`)).rejects.toThrow('got no file that matches')
    await expect(readFile(`${folder}/a3.csv`)).rejects.toThrow('got an empty file')
  })

  it('get advice that selects all parts of one format', async () => {
    const folder = await folderOf({ '1/q.csv': csv(1), '1/q.csv.metadata': 'other', '2/q.csv': csv(2) })
    await expect(readFile(folder)).rejects.toThrow(`a pattern such as '${folder}/**/*.csv'`)
    await expectValues(readFile, folder, { '**/*.csv': [1, 2] })
  })

  it('lead to the labels beside a file of images', async () => {
    const images = Uint8Array.of(0, 0, 8, 3, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 1, 5, 6)
    const folder = await folderOf({ 'images-idx3-ubyte': images, 'labels-idx1-ubyte': Uint8Array.of(0, 0, 8, 1, 0, 0, 0, 2, 1, 0) })
    expect(await readFile(`${folder}/images-idx3-ubyte`)).toHaveProperty('classes', ['0', '1'])
  })

  it.each(['a.csv', 'a.parquet'])('are refused if %s is a pointer of Git LFS', async (name) => {
    const folder = await folderOf({ [name]: 'version https://git-lfs.github.com/spec/v1\noid sha256:0\nsize 9\n' })
    await expect(readFile(`${folder}/${name}`)).rejects.toThrow('a pointer of Git LFS')
  })
}

function testSplits(folderOf: FolderOf, readFile: ReadFile): void {
  it.each(['val-0', 'dev', 'split=eval/0', 'TestSet'])('of training rows are joined with %s only by a pattern', async (name) => {
    const folder = await folderOf({ 'train-0.csv': 'x,y\n1,a\n', [`${name}.csv`]: 'x,y\n2,b\n' })
    await expect(readFile(folder)).rejects.toThrow(`got train-0.csv and ${name}.csv`)
    expect((await readFile(`${folder}/*`)).assumed!.at(-1)!.text).toContain('may learn from test rows')
    expect((await readFile(`${folder}/train*`, { target: 'y' })).assumed).toBeUndefined()
  })

  it.each(['dept=dev dept=training', 'dev training sales'])('in the folders %s are joined', async (text) => {
    const names = text.split(' ')
    const folder = await folderOf(Object.fromEntries(names.map((name) => [`${name}/0.csv`, 'x,y\n1,a\n'])))
    expect((await readFile(folder)).rows).toBe(names.length)
  })
}

function testLakes(folderOf: FolderOf, readFile: ReadFile): void {
  it.each([
    ['an overwritten Delta table', { ...both, ...commit(0, { add: old }), ...commit(1, { remove: old }, { add: fresh }) }],
    ['a Delta table with an uncommitted file', { ...both, ...commit(0, { add: fresh }) }],
    ['a Delta table whose log starts with a checkpoint', { ...both, ...checkpoint, ...commit(8, { remove: old }) }],
    ['an unchanged Hudi table', hudi],
    ['an unchanged Iceberg table', { 'data/a.parquet': days, ...iceberg({ 'total-data-files': '1' }) }],
  ])('of %s give its current rows', async (_, files) => {
    const folder = await folderOf(files)
    for (const path of [folder, `${folder}/**/*.parquet`]) {
      expect([...(await readFile(path)).features.values]).toEqual([1, 2])
    }
  })

  it.each([
    [/Delta .* deletion vectors \(export it/, { ...both, ...commit(0, { add: { ...old, deletionVector: { storageType: 'u' } } }) }],
    [/Delta .* column mapping/, { ...both, ...commit(0, { metaData: { configuration: { 'delta.columnMapping.mode': 'id' } } }) }],
    [/Delta .* the feature future/, { ...both, ...commit(0, { protocol: { readerFeatures: ['future'] } }) }],
    [/Delta .* missing commits/, { ...both, ...commit(1, { add: old }) }],
    [/Delta .* damaged log file/, { ...both, ...commit(0) }],
    [/there are no rows/, { ...both, ...commit(0, { add: old }), ...commit(1, { remove: old }) }],
    [/Hudi .* earlier versions/, { ...hudi, 'a-0_4-5-6_002.parquet': days }],
    [/Hudi .* has no commit/, { ...hudi, 'b-0_4-5-6_003.parquet': days }],
    [/Hudi .* log files/, { ...hudi, '.a-0_001.log.1_0-1-2': 'changes' }],
    [/Iceberg .* 2 files, but 1/, { ...both, ...iceberg({ 'total-data-files': '1' }) }],
    [/Iceberg .* deleted rows/, { ...both, ...iceberg({ 'total-data-files': '2', 'total-delete-files': '1' }) }],
  ])('are refused with %s', async (message, files) => {
    const folder = await folderOf(files)
    for (const path of [folder, `${folder}/*.parquet`]) await expect(readFile(path)).rejects.toThrow(message)
  })
}

function testPartitions(folderOf: FolderOf, readFile: ReadFile): void {
  it('of a partition follow the log above it', async () => {
    const expected = { 'year=2024': [3], 'year=2024/*.parquet': [3], 'year=202[34]': [2023, 1, 2024, 3], 'year=2024/old.parquet': [2] }
    await expectValues(readFile, await folderOf(partitionedDelta), expected)
    await expectValues(readFile, await folderOf({ ...partitions, ...iceberg({ 'total-data-files': '3' }) }), { 'year=2023': [1] })
    for (const log of [hudi, iceberg({ 'total-data-files': '2' })])
      await expect(readFile(`${await folderOf({ ...partitions, ...log })}/year=2024`)).rejects.toThrow('table cannot be read')
  })

  it('give the keys of their folders as columns', async () => {
    const folder = await folderOf({
      'year=2023/shop=007/a.parquet': parquet(1, 2),
      'year=2023/shop=a%2Fb/a.parquet': parquet(3),
      'year=2024/shop=__HIVE_DEFAULT_PARTITION__/a.parquet': parquet(4),
    })
    expect(await readFile(folder)).toMatchObject({ featureNames: ['year', 'shop', 'x'], targetName: 'y' })
    expect(await readFile(folder, { target: 'year', ignore: ['x', 'shop'] })).toMatchObject({
      featureNames: ['y'],
      classes: ['2023', '2024'],
    })
    const named = await readFile(folder, { numeric: ['year'], categorical: ['shop'] })
    expect(named).toMatchObject({ featureNames: ['year', 'shop', 'x'], targetName: 'y', categories: [null, ['007', 'a/b'], null] })
    expect([...named.features.values]).toEqual([2023, 0, 1, 2023, 0, 2, 2023, 1, 3, 2024, NaN, 4])
    const lands = await folderOf({ 'land=DE/a.parquet': parquet(1), 'land=NA/a.parquet': parquet(2) })
    expect(await readFile(lands, { target: 'land' })).toHaveProperty('classes', ['DE', 'NA'])
    expect(await readFile(await folderOf({ 'year=1/a.csv': csv(1) }), { target: 'year' })).toHaveProperty('targetName', 'year')
  })
}
