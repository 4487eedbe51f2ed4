/**
 * Imports small ONNX files. Each must either be rejected, or give the same outputs as ONNX Runtime gives for the original file.
 * This file is long because it is one list of cases for that rule.
 */
import * as ort from 'onnxruntime-node'
import { expect, test } from 'vitest'
import { type File, type FileNode, file } from '../../../tests/onnx-file.ts'
import { DataError } from '../../base/errors.ts'
import { rng } from '../../base/rng.ts'
import * as nn from '../index.ts'
import { Predictor } from '../predictor.ts'

const rows = [0.5, -2, 0, 3.25, 1, 0, -0.25, 7, 2, 5, -1, 0, 4, 8, 0.75, -6, 0, 1, 1.5, 2, -3, 9, 0, 6]

/** Runs the file in ONNX Runtime on each row of `shape`. The first dimension of its input is 1 or dynamic. */
async function expected(bytes: Uint8Array, shape: readonly number[]): Promise<number[]> {
  const session = await ort.InferenceSession.create(bytes, { logSeverityLevel: 4 })
  const width = shape.reduce((a, b) => a * b, 1)
  const answers: number[] = []
  for (let row = 0; row < rows.length / width; row++) {
    const x = new ort.Tensor('float32', Float32Array.from(rows.slice(row * width, (row + 1) * width)), [1, ...shape])
    answers.push(...((await session.run({ x }))['y']!.data as Float32Array))
  }
  await session.release()
  return answers
}

async function read(bytes: Uint8Array): Promise<number[]> {
  const { model, values } = nn.importOnnx(bytes)
  await using predictor = await Predictor.open(model, values, { batchSize: 2 })
  return [...(await predictor.predict(rows)).values]
}

async function expectSame(given: File, shape: readonly number[]): Promise<void> {
  const bytes = file({ inputs: { x: ['N', ...shape] }, ...given })
  const [got, answers] = [await read(bytes), await expected(bytes, shape)]
  expect(got.length).toBe(answers.length)
  for (const [i, value] of got.entries()) expect(value).toBeCloseTo(answers[i]!, 4)
}

const isMask: FileNode = ['Cast', ['x'], ['m'], { to: 9 }]
const toFloat = (from: string): FileNode => ['Cast', [from], ['y'], { to: 1 }]
const sums: File['weights'] = { a: [[], [1]] }

test.each<[string, File]>([
  ['a cast of numbers to bool', { nodes: [isMask, toFloat('m')] }],
  ['a mask of numbers', { nodes: [isMask, ['Where', ['m', 'a', 'x'], ['y']]], weights: sums }],
  ['the opposite of a mask', { nodes: [isMask, ['Not', ['m'], ['n']], toFloat('n')] }],
  [
    'remainders',
    {
      nodes: [
        ['Mod', ['n', 'd'], ['r']],
        ['Cast', ['r'], ['f'], { to: 1 }],
        ['Add', ['x', 'f'], ['y']],
      ],
      integers: { n: [-7, 7, -7, 7], d: [3, -3, -3, 3] },
    },
  ],
  [
    'remainders with the sign of the dividend',
    {
      nodes: [
        ['Mod', ['n', 'd'], ['r'], { fmod: 1 }],
        ['Cast', ['r'], ['f'], { to: 1 }],
        ['Add', ['x', 'f'], ['y']],
      ],
      integers: { n: [-7, 7, -7, 7], d: [3, -3, -3, 3] },
    },
  ],
  [
    'a product of some extents',
    {
      nodes: [
        ['Reshape', ['n', 'square'], ['s']],
        ['ReduceProd', ['s'], ['p'], { axes: [0], keepdims: 0 }],
        ['Cast', ['p'], ['f'], { to: 1 }],
        ['Concat', ['f', 'f'], ['g'], { axis: 0 }],
        ['Add', ['x', 'g'], ['y']],
      ],
      integers: { n: [2, 3, 5, 7], square: [2, 2] },
    },
  ],
  ['a scaler of scikit-learn', { nodes: [['Scaler', ['x'], ['y'], { offset: [1, 2, 3, 4.5], scale: [0.5, 2, 1, -1] }, 'ai.onnx.ml']] }],
])('%s', async (_, given) => expectSame(given, [4]))

test('files with batch size 1 may transpose the batch dimension and merge it with others', async () => {
  const random = rng(7)
  const shape = [2, 3]
  let read = 0
  for (let n = 0; n < 40; n++) {
    const nodes: FileNode[] = []
    const integers: Record<string, number[]> = {}
    let extents = [1, ...shape]
    let last = 'x'
    for (let i = 0; i < 4; i++) {
      const next = `v${i}`
      const kind = random.integer(3)
      if (kind === 0) {
        const perm = extents.map((_, d) => d).sort(() => random.uniform() - 0.5)
        nodes.push(['Transpose', [last], [next], { perm }])
        extents = perm.map((d) => extents[d]!)
      } else if (kind === 1) {
        const axis = 1 + random.integer(extents.length - 1)
        nodes.push(['Flatten', [last], [next], { axis }])
        extents = [extents.slice(0, axis), extents.slice(axis)].map((some) => some.reduce((a, b) => a * b, 1))
      } else {
        extents = [
          [1, 2, 3],
          [2, 1, 3],
          [3, 2, 1],
          [1, 6],
          [2, 3],
          [3, 2],
          [6, 1],
          [3, 1, 2],
        ][random.integer(8)]!
        integers[`to${i}`] = extents
        nodes.push(['Reshape', [last, `to${i}`], [next]])
      }
      last = next
    }
    integers['row'] = [1, 6]
    const given = { nodes: [...nodes, ['Reshape', [last, 'row'], ['y']]] as FileNode[], integers, inputs: { x: [1, ...shape] } }
    try {
      await expectSame(given, shape)
      read++
    } catch (error) {
      if (!(error instanceof DataError)) throw new Error(JSON.stringify(given), { cause: error })
    }
  }
  expect(read).toBeGreaterThan(35)
})

test('the error for an unsupported node names what is supported', async () => {
  expect(() =>
    nn.importOnnx(
      file({
        nodes: [['BatchNormalization', ['x', 'w', 'w', 'w', 'w'], ['y'], { training_mode: 1 }]],
        weights: { w: [[4], [1, 2, 3, 4]] },
      }),
    ),
  ).toThrow('BatchNormalization y is in training mode — expected training_mode 0, got 1 (export the model for inference: model.eval())')
  const nodes: FileNode[] = [
    ['Softmax', ['x'], ['probabilities']],
    ['ArgMax', ['probabilities'], ['best'], { axis: 1 }],
    ['ArrayFeatureExtractor', ['names', 'best'], ['label'], {}, 'ai.onnx.ml'],
  ]
  const classifier = file({ nodes, integers: { names: [3, 4, 5, 6] }, outputs: ['label', 'probabilities'] })
  expect(() => nn.importOnnx(classifier)).toThrow(
    "unsupported operators — ai.onnx.ml.ArrayFeatureExtractor (import output probabilities instead: --output-name probabilities, or { output: 'probabilities' })",
  )
  expect(nn.importOnnx(classifier, { output: 'probabilities' }).model.inputs).toEqual({ x: [4] })
})

test.each([
  ['cubic', 'half_pixel', 0],
  ['cubic', 'half_pixel', 1],
  ['cubic', 'align_corners', 0],
  ['cubic', 'asymmetric', 0],
  ['linear', 'pytorch_half_pixel', 0],
  ['linear', 'align_corners', 0],
  ['linear', 'half_pixel_symmetric', 0],
])('a %s Resize with %s and exclude_outside %i enlarges one dimension and shrinks the other', async (mode, coordinates, outside) => {
  const attributes = { mode, coordinate_transformation_mode: coordinates, exclude_outside: outside }
  const weights: File['weights'] = { s: [[4], [1, 1, 2.5, 0.75]] }
  await expectSame({ nodes: [['Resize', ['x', '', 's'], ['y'], attributes]], weights, opset: 19 }, [1, 3, 4])
})

const rowCount: readonly FileNode[] = [
  ['Shape', ['x'], ['rows'], { end: 1 }],
  ['Concat', ['rows', 'one'], ['column'], { axis: 0 }],
]
const rowNumbers: readonly FileNode[] = [
  ...rowCount,
  ['Squeeze', ['rows'], ['count']],
  ['Squeeze', ['zero'], ['start']],
  ['Squeeze', ['one'], ['step']],
  ['Range', ['start', 'count', 'step'], ['numbers']],
]

test.each<[string, readonly FileNode[]]>([
  [
    'GatherElements with the same indices for all rows',
    [...rowCount, ['Expand', ['some', 'column'], ['at']], ['GatherElements', ['x', 'at'], ['y'], { axis: 1 }]],
  ],
  [
    'GatherElements of a parameter',
    [
      ['GatherElements', ['w', 'some'], ['g']],
      ['Mul', ['x', 'g'], ['y']],
    ],
  ],
  ['Gather by the numbers of the rows', [...rowNumbers, ['Gather', ['x', 'numbers'], ['y']]]],
  [
    'running sums',
    [
      ['Squeeze', ['one'], ['axis']],
      ['CumSum', ['x', 'axis'], ['y'], { exclusive: 1 }],
    ],
  ],
])('%s', async (_, nodes) => {
  await expectSame({ nodes, integers: { zero: [0], one: [1], some: [3, 0, -2, 3] }, weights: { w: [[4], [1, 2, 3, 5]] } }, [4])
})

test('indices that mix rows, other uses of row numbers, and other searches for NaN are rejected', () => {
  const refused = (...nodes: FileNode[]) => expect(() => nn.importOnnx(file({ nodes, integers: { zero: [0], one: [1] } })))
  refused(...rowNumbers, ['Mul', ['numbers', 'zero'], ['first']], ['Gather', ['x', 'first'], ['y']]).toThrow('mixes the rows of a batch')
  refused(...rowNumbers, ['Cast', ['numbers'], ['f'], { to: 1 }], ['Add', ['x', 'f'], ['y']]).toThrow('the numbers of the rows in a batch')
  refused(['IsNaN', ['x'], ['m']], ['Where', ['m', 'x', 'x'], ['y']]).toThrow('IsNaN m looks for missing values')
})

test('a remainder of integer products is rejected, because float32 might have rounded them', () => {
  const nodes: FileNode[] = [['Mul', ['x', 'k'], ['p']], ['Mod', ['p', 'k'], ['r']], toFloat('r')]
  expect(() => nn.importOnnx(file({ nodes, inputType: 7, integers: { k: [65_537] } }))).toThrow('reads the result of integer arithmetic')
})

test('matrices of the same size keep their values, also if several nodes read one of them', async () => {
  const random = rng(3)
  const weights = Object.fromEntries(
    ['a', 'b', 'c', 'd'].map((name) => [name, [[4, 4], rows.slice(8).map(() => random.uniform() - 0.5)] as const]),
  )
  const products = ['a', 'b', 'c', 'd', 'copy.weight', 'c'].map(
    (name, i): FileNode => ['MatMul', [i === 0 ? 'x' : `v${i}`, name], [`v${i + 1}`]],
  )
  await expectSame({ nodes: [['Identity', ['b'], ['copy.weight']], ...products, ['Identity', ['v6'], ['y']]], weights }, [4])
})

test.each<[string, Partial<File>, string[], readonly number[] | undefined]>([
  ['scales for axes in another order', { weights: { s: [[4], [1, 1, 2, 3]] } }, ['x', '', 's'], [0, 1, 3, 2]],
  ['sizes for negative axes', { integers: { s: [8, 9] } }, ['x', '', '', 's'], [-1, -2]],
  [
    'sizes that contain the fixed batch size',
    { integers: { s: [1, 1, 6, 8] }, inputs: { x: [1, 1, 3, 4] } },
    ['x', '', '', 's'],
    undefined,
  ],
])('Resize with %s', async (_, given, inputs, axes) => {
  for (const mode of ['nearest', 'linear'])
    await expectSame({ ...given, nodes: [['Resize', inputs, ['y'], { mode, ...(axes && { axes }) }]], opset: 18 }, [1, 3, 4])
})

const filled = (value: { float: number } | { int: number }): FileNode[] => [
  ['Shape', ['x'], ['shape']],
  ['ConstantOfShape', ['shape'], ['filled'], { value }],
]
const masked: File['weights'] = { mask: [[4], [0, -1e9, 1e9, Number.NEGATIVE_INFINITY]] }

test.each<[string, File]>([
  [
    'a mask that selects from a tensor of −∞',
    { nodes: [isMask, ...filled({ float: Number.NEGATIVE_INFINITY }), ['Where', ['m', 'x', 'filled'], ['z']], ['Softmax', ['z'], ['y']]] },
  ],
  [
    'the maximum and the minimum of a mask and small numbers',
    {
      nodes: [
        ['Max', ['mask', 'x'], ['z']],
        ['Abs', ['x'], ['a']],
        ['Min', ['z', 'a'], ['y']],
      ],
      weights: masked,
    },
  ],
  [
    'an embedding of constant token types',
    {
      nodes: [...filled({ int: 1 }), ['Gather', ['types', 'filled'], ['e']], ['Add', ['x', 'e'], ['y']]],
      weights: { types: [[2], [3, 5]] },
    },
  ],
  [
    'a size that is computed in float32',
    {
      nodes: [
        ['Mul', ['ten', 'share'], ['p']],
        ['Floor', ['p'], ['size']],
        ['Add', ['x', 'size'], ['y']],
      ],
      weights: { ten: [[], [10]], share: [[], [0.7]] },
    },
  ],
  [
    'a slice of a constant without axes',
    {
      nodes: [
        ['Reshape', ['n', 'two'], ['s']],
        ['Slice', ['s', 'start', 'end'], ['t']],
        ['Cast', ['t'], ['f'], { to: 1 }],
        ['Add', ['x', 'f'], ['y']],
      ],
      integers: { n: [1, 2, 3, 4, 5, 6, 7, 8], two: [2, 4], start: [1], end: [2] },
    },
  ],
  [
    'Gemm with a column as its bias',
    {
      nodes: [
        ['Gemm', ['a', 'b', 'column'], ['w']],
        ['MatMul', ['x', 'w'], ['y']],
      ],
      weights: {
        a: [
          [4, 1],
          [1, 2, 3, 4],
        ],
        b: [
          [1, 4],
          [1, 0, -1, 2],
        ],
        column: [
          [4, 1],
          [1, -2, 0, 3],
        ],
      },
    },
  ],
])('%s', async (_, given) => expectSame(given, [4]))

test('a table of integers is not trained', () => {
  const { model } = nn.importOnnx(
    file({ nodes: [['Gather', ['ids', 'x'], ['g']], toFloat('g')], inputType: 7, integers: { ids: [3, 1, 2] } }),
  )
  expect(model.parameters).toEqual([])
})

test.each<[string, File]>([
  ['divides computed integers', { nodes: [...filled({ int: 7 }), ['Div', ['filled', 'two'], ['q']], toFloat('q')] }],
  [
    'computes with the batch size',
    { nodes: [rowCount[0]!, ['Cast', ['rows'], ['n'], { to: 1 }], ['Sqrt', ['n'], ['root']], ['Div', ['x', 'root'], ['y']]] },
  ],
  [
    'mixes the rows of a batch',
    {
      nodes: [
        ['Reshape', ['first', 'column'], ['at']],
        ['GatherElements', ['x', 'at'], ['y'], { axis: 1 }],
      ],
    },
  ],
  [
    'keep_aspect_ratio_policy stretch',
    {
      nodes: [['Resize', ['x', '', '', 'two'], ['y'], { axes: [2], keep_aspect_ratio_policy: 'not_larger' }]],
      inputs: { x: ['N', 1, 1] },
      opset: 18,
    },
  ],
])('a file is rejected instead of being misread: %s', (message, given) => {
  expect(() => nn.importOnnx(file({ ...given, integers: { two: [2], first: [0, 0], column: [2, 1] } }))).toThrow(message)
})

test('Squeeze with empty axes removes all dimensions of size 1', () => {
  const bytes = file({ inputs: { x: ['N', 1, 4] }, nodes: [['Squeeze', ['x', 'none'], ['y']]], integers: { none: [] } })
  expect(nn.importOnnx(bytes).model.graph.outputs[0]!.shape).toEqual(['batch', 4])
})

test.each(['nearest', 'linear', 'cubic'])('a %s Resize that keeps the size copies its input', (mode) =>
  expectSame({ nodes: [['Resize', ['x', '', 'by'], ['y'], { mode }]], weights: { by: [[4], [1, 1, 1.2, 1.1]] } }, [1, 3, 4]),
)

/** Adds 0.3, −2.5, 0.003 and 100000 to each row, after a cast. */
const withCast = (to: number): File => ({
  nodes: [
    ['Cast', ['thousandths'], ['a'], { to: 1 }],
    ['Cast', ['thousand'], ['b'], { to: 1 }],
    ['Div', ['a', 'b'], ['exact']],
    ['Cast', ['exact'], ['small'], { to }],
    ['Cast', ['small'], ['rounded'], { to: 1 }],
    ['Add', ['x', 'rounded'], ['y']],
  ],
  integers: { thousandths: [300, -2500, 3, 1e8], thousand: [1000] },
  opset: 21,
})

test.each([17, 18, 19, 20])('a constant is rounded to the float8 type %i', (to) => expectSame(withCast(to), [4]))

test('a constant is rounded to float4, and other rare types are refused', async () => {
  expect((await read(file(withCast(23)))).slice(0, 4).map((sum, at) => sum - rows[at]!)).toEqual([0.5, -2, 0, 6])
  expect(() => nn.importOnnx(file(withCast(22)))).toThrow('casts to the element type 22')
  expect(() => nn.importOnnx(file({ nodes: [['Cast', ['x'], ['y'], { to: 17 }]] }))).toThrow('casts to float8e4m3fn')
})

test.each([
  ['asymmetric', 'ceil', 2],
  ['half_pixel', 'floor', 2],
  ['align_corners', 'round_prefer_floor', 3],
  ['asymmetric', 'floor', 0.5],
])('a nearest Resize with %s, %s and the factor %d copies pixels unevenly', (way, rounding, factor) => {
  const node: FileNode = ['Resize', ['x', '', 's'], ['y'], { coordinate_transformation_mode: way, nearest_mode: rounding }]
  return expectSame({ nodes: [node], weights: { s: [[4], [1, 1, 1, factor]] } }, [1, 1, 4])
})

test.each([0, 1])('sums along a sound of 16,000 samples without a matrix, with exclusive %i', async (exclusive) => {
  const nodes: FileNode[] = [['CumSum', ['x', 'axis'], ['y'], { exclusive }]]
  const { model, values } = nn.importOnnx(file({ nodes, inputs: { x: ['N', 16_000] }, integers: { axis: [1] } }))
  expect(model.numParameters).toBe(0)
  await using predictor = await Predictor.open(model, values, { batchSize: 1 })
  const sums = (await predictor.predict(new Float32Array(16_000).fill(1))).values
  expect(sums.every((sum, at) => sum === at + 1 - exclusive)).toBe(true)
})

test('counts the zeros that are padded before a maximum, although ONNX Runtime loses them', async () => {
  const nodes: FileNode[] = [
    ['Pad', ['x', 'pads'], ['padded']],
    ['MaxPool', ['padded'], ['y'], { kernel_shape: [2, 2] }],
  ]
  const bytes = file({ nodes, inputs: { x: ['N', 1, 1, 1] }, integers: { pads: [0, 0, 1, 1, 0, 0, 0, 0] } })
  expect(await read(bytes)).toEqual(rows.map((value) => Math.max(value, 0)))
})
