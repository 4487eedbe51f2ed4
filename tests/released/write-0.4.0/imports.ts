/** Writes ONNX files, the answers of 0.4.0 for them, and its runs on them. First run `python encoder.py ../0.4.0/imports/encoder`. */
import { execFileSync } from 'node:child_process'
import { cpSync, rmSync, writeFileSync } from 'node:fs'
import { loadModel } from 'tutti'
import { type File, type FileNode, file } from '../../onnx-file.ts'
import { predictedFiles, runsWith, uses, valuesOf } from '../programs/0.4.0/imports.ts'
import { folder, tidy, writeAnswers, writeLines } from './folder.ts'

process.chdir('imports')
const tutti = (...args: string[]): string => execFileSync(process.execPath, [`${folder}../../../dist/cli/main.js`, ...args]).toString()

const square: File['weights'] = {
  w: [
    [2, 2],
    [1, 0.5, -0.25, 2],
  ],
  five: [[], [5]],
}
const column: File['weights'] = {
  w: [
    [2, 1],
    [1, 0.5],
  ],
}
const product = (name: string): FileNode => ['MatMul', ['x', 'w'], [name]]
const distance = (to: string): FileNode[] => [
  product('y'),
  ['Sub', ['y', to], ['error']],
  ['ReduceSumSquare', ['error'], ['loss'], { axes: [1] }],
]
const files: Record<string, File> = {
  sine: { nodes: [product('h'), ['Sin', ['h'], ['y']]], weights: square },
  power: { nodes: [product('h'), ['Tanh', ['h'], ['t']], ['Pow', ['t', 'five'], ['y']]], weights: square },
  anomaly: { nodes: distance('x'), weights: square, outputs: ['loss', 'y'] },
  labelled: { nodes: distance('wanted'), weights: column, inputs: { x: ['N', 2], wanted: ['N', 1] }, outputs: ['loss', 'y'] },
  money: { nodes: [product('loss')], weights: column, outputs: ['loss'] },
}
for (const [name, content] of Object.entries(files)) writeFileSync(`${name}.onnx`, file({ inputs: { x: ['N', 2] }, ...content }))
writeLines('rows.csv', ['0.5,-1', '2,3'])
const texts = Array.from({ length: 20 }, (_, row) => `${'efgh'[row % 4]} ${'hijkl'[row % 5]},${row % 2 ? 'odd' : 'even'}`)
writeLines('texts.csv', ['text,label', ...texts])

const answers: Record<string, unknown> = {}
for (const [name, use] of Object.entries(uses)) answers[name] = await use('.')
for (const name of predictedFiles) answers[name] = JSON.parse(tutti('predict', name, 'rows.csv', '--json')).predictions
for (const [name, run] of Object.entries(runsWith('linear', 'linear_1'))) {
  await run('.', { until: { steps: 2 }, out: name })
  cpSync(name, 'resumed', { recursive: true })
  answers[name] = valuesOf((await run('.', { until: { steps: 4 }, out: 'resumed', resume: 'resumed' })).model)
  rmSync('resumed', { recursive: true })
}
tutti('run', '--model', './encoder', '--data', 'texts.csv', '--freeze', 'linear.weight', '--steps', '2', '--out', 'command')
cpSync('command', 'resumed', { recursive: true })
tutti('run', '--resume', 'resumed', '--steps', '4')
answers['command'] = valuesOf(loadModel('resumed'))
rmSync('resumed', { recursive: true })
tidy()
writeAnswers('answers.json', answers)
