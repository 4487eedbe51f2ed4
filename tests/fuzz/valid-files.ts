/** The valid files that the fuzzer starts from. */
import { gzipSync } from 'node:zlib'
import { tableFromArrays, tableToIPC } from '@uwdata/flechette'
import { DecisionTreeClassifier, GaussianNB, nn, Pipeline, StandardScaler } from 'tutti'
import { onnx } from '../../src/base/files/onnx-proto.ts'
import { type File, file as onnxFile } from '../onnx-file.ts'
import { contentOf, files as pyarrowFiles } from '../pyarrow-files.ts'
import { bytesOf, type Change, npy, olderSafetensors, parquet, workbook, zip } from './writers.ts'
import { parameterLength } from '../../src/nn/parameter.ts'

/** For each file name, the function that writes its content. */
export type Writers = Readonly<Record<string, (change: Change) => Uint8Array>>

const rows = Array.from({ length: 8 }, (_, i) => ({
  x: i * 1.5,
  day: `2024-03-1${i}`,
  price: `1 20${i}`,
  town: i % 3 ? 'Köln' : 'a b',
  y: i % 2,
}))
const [names, lists] = [Object.keys(rows[0]!), rows.map((row) => Object.values(row))]
const lines = (texts: readonly string[]): Buffer => Buffer.from(`${texts.join('\n')}\n`)
const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value))
const csv = (delimiter: string): Buffer => lines([names, ...lists].map((row) => row.join(delimiter).replace('a b', '"a,\n""b"""')))
const doubles = bytesOf(Float64Array.from({ length: 12 }, (_, i) => i / 4))
const integers = (...values: number[]): Buffer => npy("'<i4'", `(${values.length},)`, bytesOf(Int32Array.from(values)))
const sheetRow = (r: number): string =>
  `<row r="${r}"><c r="A${r}" t="s"><v>${r % 2}</v></c><c r="B${r}" s="1"><v>4532${r}</v></c><c s="2"><v>0.${r}</v></c><c t="b"><v>${r % 2}</v></c></row>`
const sparse = (format: string, arrays: Record<string, Buffer>, change: Change): Buffer =>
  zip(
    { 'format.npy': npy("'|S3'", '()', Buffer.from(format)), 'shape.npy': integers(2, 3), 'data.npy': integers(5, 6, 7), ...arrays },
    change,
  )

const [x, y] = [rows.map((row) => [row.x, row.y]), rows.map((row) => row.y)]
const tree = await new DecisionTreeClassifier().fit(x, y)
const pipeline = await new Pipeline([new StandardScaler(), new GaussianNB()]).fit(x, y)
const mlp = nn.mlp([2, 3, 2])
const weights = Object.fromEntries(mlp.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec)).fill(0.5)]))

/** Models as tutti saves them, with their checksums. */
export const savedModels = {
  'tree.safetensors': tree.toBytes(),
  'pipeline.safetensors': pipeline.toBytes(),
  'tree.onnx': tree.toOnnx(),
  'pipeline.onnx': pipeline.toOnnx(),
  'network.onnx': nn.exportOnnx(mlp, weights),
}

/** Saves a model as another program would, which drops the checksum. */
function olderOnnx(bytes: Uint8Array, change: Change): Uint8Array {
  const model = onnx.ModelProto.decode(bytes)
  for (const entry of model.metadataProps) entry.value = change(Buffer.from(entry.value!)).toString()
  return onnx.ModelProto.encode(model).finish()
}

/** Changes the description of a graph, so that the file is still valid protobuf. */
function changedGraph(graph: File, change: Change): Uint8Array {
  try {
    return onnxFile(JSON.parse(change(json(graph)).toString()) as File)
  } catch {
    return onnxFile(graph)
  }
}

const foreign: File = {
  inputs: { x: ['N', 1, 4, 4] },
  nodes: [
    ['Conv', ['x', 'w'], ['c'], { pads: [0, 0, 0, 0], strides: [1, 1] }],
    ['MaxPool', ['c'], ['p'], { kernel_shape: [2, 2] }],
    ['Reshape', ['p', 'shape'], ['r']],
    ['ConstantOfShape', ['size'], ['k'], { value: { float: 1 } }],
    ['Add', ['r', 'k'], ['a']],
    ['Softmax', ['a'], ['y'], { axis: 1 }],
  ],
  weights: {
    w: [
      [1, 1, 2, 2],
      [1, 2, 3, 4],
    ],
  },
  integers: { shape: [-1, 4], size: [4] },
}

export const validFiles: Readonly<Record<string, Writers>> = {
  CSV: {
    'commas.csv': () => csv(','),
    'title.csv': () => Buffer.from(`Sales\r\n${csv(';').toString().replaceAll('.', ',')}`, 'latin1'),
    'utf16.tsv': () => Buffer.from(`\uFEFF${csv('\t').toString()}`, 'utf16le'),
    'spaces.csv.gz': (change) => gzipSync(change(lines(x.map((row) => row.join(' '))))),
    'one.zip': (change) => zip({ 'one.csv': csv('|') }, change),
  },
  JSON: {
    'lines.jsonl': () => lines(rows.map((row) => JSON.stringify(row))),
    'records.json': () => json({ schema: { primaryKey: ['x'] }, data: rows }),
    'lists.json': () => json(lists),
    'split.json': () => json({ columns: ['a', 'b'], data: x }),
    'columns.json': () => json({ a: { ...y }, y: { ...y } }),
  },
  Excel: { 'book.xlsx': (change) => workbook([1, 2, 3, 4].map(sheetRow).join(''), change) },
  NumPy: {
    'plain.npy': (change) => npy("'<f8'", '(4, 3)', doubles, change),
    'fortran.npy.gz': (change) => gzipSync(npy("'<f8'", '(2, 3, 2)', doubles, change, true)),
    'fields.npy': (change) => npy("[('a', '<i8'), ('t', '<M8[s]'), ('s', '<U1'), ('y', '>f4')]", '(4,)', Buffer.alloc(96), change),
    'arrays.npz': (change) => zip({ 'x.npy': npy("'<f8'", '(4, 3)', doubles, change), 'y.npy': integers(0, 1, 0, 1) }, change),
    'csr.npz': (change) => sparse('csr', { 'indptr.npy': integers(0, 2, 3), 'indices.npy': integers(0, 2, 1) }, change),
    'coo.npz': (change) => sparse('coo', { 'row.npy': integers(0, 0, 1), 'col.npy': integers(0, 2, 1) }, change),
  },
  'Parquet pages': {
    'pages.parquet': (change) =>
      parquet(
        {
          text: Buffer.from('\x01\0\0\0a\x01\0\0\0b'),
          int64: Buffer.alloc(16, 1),
          decimal: Buffer.alloc(16, 1),
          double: doubles.subarray(0, 16),
        },
        change,
      ),
  },
  'Parquet of pyarrow': Object.fromEntries(pyarrowFiles.map(([name], at) => [`pyarrow${at}.parquet`, () => contentOf(name)])),
  Arrow: { 'table.arrow': () => tableToIPC(tableFromArrays({ town: rows.map(({ town }) => town), y }), { format: 'file' })! },
  safetensors: {
    'tree.safetensors': (change) => olderSafetensors(savedModels['tree.safetensors'], change),
    'pipeline.safetensors': (change) => olderSafetensors(savedModels['pipeline.safetensors'], change),
  },
  ONNX: {
    'network.onnx': (change) => olderOnnx(savedModels['network.onnx'], change),
    'tree.onnx': (change) => olderOnnx(savedModels['tree.onnx'], change),
    'pipeline.onnx': (change) => olderOnnx(savedModels['pipeline.onnx'], change),
    'foreign.onnx': (change) => changedGraph(foreign, change),
  },
  baskets: {
    'items.basket': () => lines(['milk,"bread, white"', 'tea,milk', 'jam']),
    'flags.basket': () => lines(['id,milk,tea', 'a,1,0', 'b,0,1', 'c,1,1']),
    'lines.basket': () => lines(['["milk","tea"]', '["jam"]']),
    'lists.basket': () => json([[1, 2], [3]]),
  },
}
