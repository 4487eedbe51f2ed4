// The blocks of docs/measured.md about time series, streams, agents, MapReduce and files.
import { bothSides, captionOf, comparison, number, percent, range, ratio, table } from './format.mjs'
import { fromNote, only, results, select } from './results.mjs'

export function forecastM3() {
  const lines = select(results.forecastM3, /; MASE;/).map((mase) => {
    const [covered, time] = ['% covered', 's'].map((unit) => only(results.forecastM3, new RegExp(`^${mase.case}; ${unit};`)))
    const shares = `${percent(covered.ours / 100)} / ${percent(covered.peer / 100)}`
    return [`${mase.case}, ${mase.note}`, bothSides(mase)[0], shares, ...bothSides(time)]
  })
  const head = ['Group', 'MASE, tutti / AutoETS', 'Inside the 80 % interval', 'Seconds', 'Ratio of times']
  return [captionOf(results.forecastM3), table(head, lines)]
}

export function forecast() {
  const lines = select(results.forecast, /seasonal naive$/).map((naive) => {
    const [ets, covered] = ['MAE', '% covered'].map((unit) => only(results.forecast, new RegExp(`^${naive.case}; ${unit}; AutoETS`)))
    const [noise] = fromNote(covered, /^standard error (\d+)/)
    const shares = `${percent(covered.ours / 100)} ± ${noise} / ${percent(covered.peer / 100)}`
    return [naive.case, number(naive.ours), ratio(naive), ratio(ets), shares]
  })
  const head = ['Series', 'MAE', 'Against seasonal naive', 'Against AutoETS', 'Inside the 80 % interval, tutti / AutoETS']
  return [captionOf(results.forecast), table(head, lines)]
}

export function streams() {
  const rows = select(results.streams, /; rows a/).map((row) => ({ ...row, unit: 'rows/s', peerName: 'river' }))
  const score = (row) => {
    const [name, ours, theirs] = fromNote(row, /^(\w+) on the same rows (\S+), theirs (\S+)/)
    return `${name} ${number(Number(ours))} / ${number(Number(theirs))}`
  }
  const memory = only(results.streams, /^memory/)
  return [
    captionOf(rows),
    comparison(rows, { more: { Score: score } }),
    `tutti needs ${number(memory.ours)} ${memory.unit} for ${memory.case.replace('memory of ', '')}, and river ${number(memory.peer)} ${memory.unit} for a shorter stream.`,
  ]
}

export function mapReduce() {
  const copies = (row) => `${row.ours.toFixed(1)} of ${/\d+ MB/.exec(row.case)}`
  const lines = select(results.mapReduce, /: start;/).map((row) => {
    const [name] = row.case.split(':')
    const [start, small, large, fixed, further] = select(results.mapReduce, new RegExp(`^${name}:`))
    return [name, Math.round(start.ours), copies(small), copies(large), Math.round(fixed.ours), further.ours.toFixed(1)]
  })
  const head = ['Case', 'Start, MB', 'Copies, small', 'Copies, large', 'Fixed, MB', 'Copies of each further row']
  return [captionOf(results.mapReduce), table(head, lines)]
}

export function rl() {
  const rates = select(results.rl, /steps\/s; plain/).map((plain) => {
    const library = only(results.rl, new RegExp(`^${plain.case}; steps/s; Stable`))
    return [plain.case, ...bothSides(plain), ...bothSides(library)]
  })
  const needed = select(results.rl, /; steps; /).map((row) => ({ ratio: 1 / row.ratio }))
  const games = select(results.rl, /; return; /)
  const outside = games
    .map((row) => ({ row, side: fromNote(row, /^(\w+) their interval/)[0] }))
    .filter(({ side }) => side !== 'within')
    .map(({ row, side }) => `${side} it in ${row.case.split(' ').at(-1)} (${number(row.ours, 2)} / ${number(row.peer, 2)})`)
  return [
    captionOf(results.rl),
    table(['Steps per second', 'Against a plain PyTorch loop', 'Ratio', 'Against Stable-Baselines3', 'Ratio'], rates),
    `PPO and A2C need ${range(needed)} times as many steps to solve CartPole. At these rates, they solve it ${range(select(results.rl, /; s; /))} times as fast. ` +
      `The score of DQN is within the interval of the plain loop in ${games.length - outside.length} of ${games.length} MinAtar games, ${new Intl.ListFormat('en').format(outside)}.`,
  ]
}

export function data() {
  const rows = select(results.data, /rows\/s; pandas$/)
  const memory = (row) => only(results.data, new RegExp(`^${row.case}; MiB`))
  return [
    captionOf(rows),
    comparison(rows, { more: { 'Memory, MiB': (row) => bothSides(memory(row))[0] } }),
    'Above, pandas returns columns. Below, it also sorts and numbers the categories, and builds float32 rows, as tutti does.',
    comparison(select(results.data, /pandas and NumPy/), { label: (row) => row.case.split(';')[0] }),
  ]
}

export function peaks() {
  const lines = select(results.peaks, /; MiB/).map((row) => [row.case, number(row.ours), row.note])
  return [captionOf(results.peaks), table(['Case', 'Peak memory, MiB', 'Note'], lines)]
}

export function size() {
  const lines = select(results.size, /; (CPU s|s in all);/).map((time) => {
    const memory = only(results.size, new RegExp(`^${time.case}; MiB`))
    const cells = (row) => (row.peer === null ? [number(row.ours), ''] : bothSides(row))
    return [time.case, time.peer === null ? 'too large' : time.peerName, ...cells(time), ...cells(memory)]
  })
  return [captionOf(results.size), table(['Case', 'Baseline', 'Time, s', 'Ratio', 'Memory, MiB', 'Ratio'], lines)]
}

export function applications() {
  const rows = results.applications
  const lines = rows.map((row) => {
    const [dataset, seconds] = fromNote(row, /^(.*), (\d+) s$/)
    return [row.case, dataset, `${row.unit} ${row.ours.toFixed(3)}`, seconds]
  })
  return [captionOf(rows), table(['Task', 'Dataset', 'Score', 'Whole command, s'], lines)]
}
