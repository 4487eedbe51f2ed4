/** oneDNN has no CTC loss. A loop is still faster than ONNX Runtime, which needs several operators for each step of time. */
import { CtcPaths } from '../../../graph/ops/ctc-paths.ts'
import { type DnnRule, floats, inputsOf } from './rule.ts'

const loopFor = <Op extends 'ctc' | 'ctcGradient'>(method: keyof CtcPaths): DnnRule<Op> => ({
  anchors: () => true,
  emit({ node, record }) {
    const [scores, letters] = inputsOf(node)
    const shape = record.shapeOf(scores)
    record.loop(
      {
        scores: floats(record.plainSlot(scores)),
        letters: { slot: record.plainSlot(letters), shape: record.shapeOf(letters), dtype: 'int32' },
        result: floats(record.defineNew(node.id)),
      },
      (arrays) => {
        const paths = new CtcPaths(arrays.scores, arrays.letters, shape)
        return () => void paths[method](arrays.result)
      },
    )
  },
})

export const ctc = loopFor<'ctc'>('losses')
export const ctcGradient = loopFor<'ctcGradient'>('gradients')
