// How the counts of the busiest worker may grow from 8 to 32 workers. tests/contracts/many-workers.slow.test.ts checks them, and the page of
// a system explains its exception.

export const usualGrowth = { bytes: 1.25, messages: 2, work: 0.75 }

/** A worker has 31 partners instead of 7. */
const linear = 4.5

const exceptions = [
  {
    systems: ['ssp', 'asp', 'backup', 'downpour', 'easgd-async', 'eamsgd'],
    messages: linear,
    reason: 'Each shard of the parameter server exchanges messages with every worker.',
  },
  {
    systems: ['natc', 'qsgd', 'tern', 'sign', 'bidir'],
    messages: linear,
    reason: 'Codes cannot be added on their way without another rounding, so each worker sends one message to the server of every block.',
  },
  {
    systems: ['topk'],
    bytes: linear,
    reason: 'The workers choose different values, so the sum of their sparse gradients grows with their number.',
  },
  { systems: ['plx', 'drps'], messages: linear, reason: 'Each worker asks the owner of every shard for its table rows.' },
  {
    systems: ['mosh'],
    bytes: 1.3,
    messages: 2.6,
    reason: 'The groups grow with the square root of the workers, and each member talks to all others. More `axes` make them smaller.',
  },
  {
    systems: ['ono'],
    messages: linear,
    work: 3,
    reason: 'Each recurrent layer stays on one worker, which runs the micro-batches of all workers.',
  },
  {
    systems: ['planned'],
    messages: 3,
    reason: 'If a plan divides two adjacent layers differently, each worker of one needs rows from several workers of the other.',
  },
  {
    systems: ['km-lsp2p'],
    bytes: 3,
    messages: 3,
    reason: 'Each worker answers all its neighbours, and the hubs of a scale-free graph grow with it.',
  },
  {
    systems: ['km-wsn-consensus', 'km-oliva'],
    bytes: 14,
    messages: 10,
    reason: 'Workers reach only their neighbours. A larger graph has larger hubs, and needs more rounds of averaging.',
  },
  {
    systems: ['km-private'],
    bytes: linear,
    messages: linear,
    work: 1.5,
    reason: 'Each worker sends a share and a proof to every other worker.',
  },
  {
    systems: ['km-distdim'],
    bytes: linear,
    messages: linear,
    work: 5,
    reason: 'The coordinator receives the labels of all rows from every worker, and clusters their combinations alone.',
  },
  { systems: ['la-tsqr'], bytes: 1.7, reason: 'The root of the tree receives a triangle on each of its log p levels.' },
  {
    systems: ['mm-summa', 'mm-cannon', 'mm-25d'],
    messages: linear,
    reason:
      'The number of steps grows with the side of the grid. Unlike in the paper, rank 0 also collects a block of the product from each worker.',
  },
  {
    systems: ['svm-ke'],
    bytes: 2.2,
    messages: 2.5,
    reason: 'In every iteration, the master sends the weights and the tasks to each worker.',
  },
  {
    systems: ['fab-mapreduce', 'svm-mrsmo', 'rec-cosine-mr', 'ar-pfp'],
    messages: linear,
    reason: 'The master addresses every worker, and in a shuffle, each mapper sends to every reducer.',
  },
  { systems: ['boost-lo-dist', 'boost-preweak'], bytes: linear, reason: 'Each worker adds trees, which all others must receive.' },
  {
    systems: ['boost-lo-par'],
    bytes: linear,
    work: 1.5,
    reason: 'In each round, every worker grows a tree on all rows, which the others must receive.',
  },
  {
    systems: ['boost-resilient'],
    bytes: 5.5,
    messages: linear,
    work: 2,
    reason: 'In each round, every worker sends a sample of a fixed size to the centre.',
  },
  { systems: ['mf-dsgd'], messages: linear, reason: 'In each epoch, the factors of an item visit every worker.' },
  { systems: ['ar-data'], messages: linear, work: 1, reason: 'Each worker receives and scans the baskets of all others.' },
  {
    systems: ['ar-candidate'],
    messages: linear,
    work: 0.8,
    reason: 'Each worker receives baskets from all others, and many workers need the same basket.',
  },
  {
    systems: ['fl-secagg'],
    bytes: 1.5,
    messages: linear,
    reason: 'The server exchanges messages with every worker in each stage of the protocol.',
  },
  { systems: ['rl-coknight'], bytes: 1.6, reason: 'Each device fetches the parameters of its layers from the server.' },
  {
    systems: ['par-learn'],
    bytes: linear,
    messages: linear,
    work: 1.1,
    reason: 'One worker takes all real steps, and sends its table to each of the others.',
  },
]

export const scalingLimits = Object.fromEntries(exceptions.flatMap(({ systems, ...limits }) => systems.map((id) => [id, limits])))

const effects = { bytes: 'more bytes', messages: 'many more messages', work: 'too much of the work' }

/** A paragraph for the page of a system, or an empty text if it needs no exception. */
export function limitText(id) {
  const limits = scalingLimits[id]
  if (!limits) return ''
  const found = Object.entries(effects).flatMap(([name, effect]) => (name in limits ? [effect] : []))
  return `**With many workers**, the busiest one has ${new Intl.ListFormat('en-GB').format(found)}. ${limits.reason}`
}
