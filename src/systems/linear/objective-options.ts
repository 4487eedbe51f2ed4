import { losses } from '../../kernels/linear.ts'
import { option } from '../define.ts'

/** The options that define the objective of a linear model. */
export const objectiveOptions = {
  loss: option.choice(['auto', ...losses], {
    default: 'auto',
    doc: 'auto: squared for values, logistic for two classes, softmax for more',
  }),
  l2: option.number({ default: 1, min: 0, doc: 'λ₂, L2 penalty, relative to the sum of the losses' }),
  fitIntercept: option.boolean({ default: true, doc: 'whether to fit an intercept' }),
  interceptL2: option.number({ default: 0, min: 0, doc: 'L2 penalty of the intercept' }),
  epsilon: option.number({ default: 0, min: 0, doc: 'ε of the losses epsilon and squaredEpsilon: smaller errors cost nothing' }),
  meanLoss: option.boolean({ default: false, doc: 'measure the penalties relative to the mean of the losses instead of their sum' }),
} as const

/** A stopping tolerance relative to the first gradient. */
export const shareOfGradient = option.number({
  default: 1e-4,
  min: 0,
  doc: 'stop when the largest element of the gradient falls below this fraction of its initial value',
})
