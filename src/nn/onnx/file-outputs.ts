/** The nodes and inputs that each output of a file reads. They show which output is a loss. */
import type { FileGraph, FileNode } from './proto.ts'

/** The nodes that an output depends on, in order. */
export function neededFor(file: FileGraph, output: string): FileNode[] {
  const needed = new Set([output])
  const nodes = [...file.nodes].reverse().filter((node) => {
    const isNeeded = node.outputs.some((name) => needed.has(name))
    if (isNeeded) for (const name of node.inputs) needed.add(name)
    return isNeeded
  })
  return nodes.reverse()
}

/** The inputs that `loss` reads, and `prediction` does not. The exporter takes the batch size from any input, so that is no reading. */
export function labelsOf(file: FileGraph, loss: string, prediction: string): string[] {
  const readBy = (output: string) => new Set(neededFor(file, output).flatMap(({ op, inputs }) => (op === 'Shape' ? [] : inputs)))
  const [ofLoss, ofPrediction] = [readBy(loss), readBy(prediction)]
  return file.inputs.map(({ name }) => name).filter((name) => ofLoss.has(name) && !ofPrediction.has(name))
}

/** A warning if the file seems to compute a loss that training will not use. @param hasLoss - Whether the output `loss` was read */
export function lossWarningOf(file: FileGraph, prediction: string, hasLoss: boolean): string | undefined {
  if (file.outputs.includes('loss') && !hasLoss)
    return "the loss of the ONNX file cannot be used, so training minimises another one (export one value per row, with reduction='none')"
  const fix = "name it loss in output_names, which has the order of forward's results"
  for (const other of hasLoss ? ['loss'] : file.outputs) {
    const [more, fewer] = [labelsOf(file, other, prediction), labelsOf(file, prediction, other)]
    if (!hasLoss && more.length > 0)
      return `training ignores the output ${other} of the ONNX file, which reads ${more.join(', ')} (if it is the loss, ${fix})`
    if (hasLoss && more.length === 0 && fewer.length > 0)
      return `the prediction of the ONNX file reads ${fewer.join(', ')}, but its loss does not (if ${prediction} is the loss, ${fix})`
  }
  return undefined
}
