import { elementKinds } from '../data/preprocessing/rule.ts'
import type { OnnxAttributes, OnnxBuilder } from '../base/files/onnx.ts'

/** Adds float64 arithmetic to an ONNX graph. Every method returns the name of its result. */
export class Doubles {
  readonly onnx: OnnxBuilder

  constructor(onnx: OnnxBuilder) {
    this.onnx = onnx
  }

  /** Adds a node with one output. A number among its inputs becomes a constant. */
  readonly node = (kind: string, inputs: readonly (string | number)[], attributes: OnnxAttributes = {}): string => {
    const names = inputs.map((input) => (typeof input === 'number' ? this.constant([input]) : input))
    return this.onnx.emit(kind, names, attributes)
  }

  constant(values: readonly number[], shape: readonly number[] = [values.length]): string {
    return this.onnx.constant(values, shape, 'float64')
  }

  integers(...values: readonly number[]): string {
    return this.onnx.constant(values, [values.length], 'int64')
  }

  cast(x: string, to: 'float32' | 'float64' = 'float64'): string {
    return this.node('Cast', [x], { to: elementKinds[to] })
  }

  column(x: string, at: number): string {
    return this.node('Gather', [x, this.integers(at)], { axis: 1 })
  }

  join(columns: readonly string[]): string {
    return this.node('Concat', columns, { axis: 1 })
  }

  sum(x: string, axis: number, keepdims = 0): string {
    return this.node('ReduceSum', [x, this.integers(axis)], { keepdims })
  }

  rowSums(x: string): string {
    return this.node('ReduceSum', [x, this.integers(1)])
  }

  /** Divides each row by its sum. A row of zeros gets equal values. */
  normalised(x: string): string {
    const raised = this.node('Add', [x, 1e-300])
    return this.node('Div', [raised, this.rowSums(raised)])
  }

  /** 1 / (1 + exp(x)). Unlike the operator Sigmoid, it is precise for small results. */
  fallingSigmoid(x: string): string {
    return this.node('Div', [1, this.node('Add', [this.node('Exp', [x]), 1])])
  }

  weightedMean(all: readonly string[], weights: readonly number[] = all.map(() => 1)): string {
    const sum = all.map((x, at) => this.node('Mul', [x, weights[at]])).reduce((a, b) => this.node('Add', [a, b]))
    return this.node('Div', [sum, weights.reduce((a, b) => a + b)])
  }
}
