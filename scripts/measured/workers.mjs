// The blocks of docs/measured.md about several workers.
import { bothSides, captionOf, comparison, factor, groupComparison, number, percent, range, ratio, table } from './format.mjs'
import { only, results, select } from './results.mjs'

export function systems() {
  const rows = results.systems
  const inPyTorch = select(rows, /, 2 .*; (?!solo)[^;]*$/)
  const lines = select(inPyTorch, /threads|^bsp/).map((row) => {
    const solo = rows.find((other) => other.case === row.case && other.peerName === 'solo')
    return [row.case, ...bothSides(solo), ...bothSides(row), row.peerName]
  })
  const others = rows.filter((row) => !inPyTorch.some((other) => other.case === row.case))
  const groups = {
    'thirteen layers, 2 threads': select(others, /thirteen layers/),
    'the systems above, 2 MPI processes': select(
      rows.filter((row) => !others.includes(row)),
      /MPI.*; solo/,
    ),
    'other systems, 2 threads': select(others, /2 threads;/),
    'other systems, 2 MPI processes': select(others, /MPI/),
    'of these, compressed gradients': select(others, /^(natc|qsgd|tern|sign|topk|bidir),/),
  }
  return [
    captionOf(rows),
    table(['System', 'Against `solo`, ms', 'Ratio', 'Against PyTorch, ms', 'Ratio', 'Strategy'], lines),
    'More cases against `solo`:',
    groupComparison(groups),
  ]
}

export function secondWorker() {
  const rows = results.scaling
  const find = (job, part, unit = '') => rows.find((row) => row.case === `${job}: ${part}` && row.unit.startsWith(unit))
  const sides = ['2 threads', '2 MPI processes', '2 independent processes']
  const jobs = select(rows, /: serial share/).map((share) => share.case.split(': ')[0])
  const speedUps = jobs.map((job) => [
    job,
    number(find(job, sides[0]).peer, 2),
    ...sides.map((side) => ratio(find(job, side))),
    ratio(find(job, `${sides[0]}, fastest rounds`)),
  ])
  const losses = jobs.map((job) => {
    const counts = (unit, divisor) =>
      [8, 32]
        .map((workers) => find(job, `${workers} workers`, unit))
        .map((row) => (row ? number(row.ours / divisor) : '–'))
        .join(' / ')
    const shares = ['serial share', 'without a core', 'exchanging or waiting'].map((part) => percent(find(job, part).ours / 100))
    return [job, ...shares, number(find(job, 'from core to core').ours, 2), counts('operations', 1), counts('bytes', 1000)]
  })
  const means = (suffix) => sides.map((side) => only(rows, new RegExp(`^geometric.*${side}${suffix};`)).ours)
  const [[threads, mpi, apart], fastest] = [means(''), means(', fastest rounds')]
  const meanShare = (part) => jobs.reduce((sum, job) => sum + find(job, part).ours / 100, 0) / jobs.length
  const queued = meanShare('without a core')
  return [
    captionOf(rows),
    table(['Job', 'One worker, s', ...sides, '2 threads, fastest rounds'], speedUps),
    `The geometric means are ${factor(threads)} on threads, ${factor(mpi)} with MPI, and ${factor(apart)} for independent processes. ` +
      `The fastest rounds give ${factor(fastest[0])}, ${factor(fastest[1])} and ${factor(fastest[2])}.`,
    'The next table shows where two threads lose time. Its last two columns count what a worker sends in a step, with 8 / 32 simulated workers.',
    table(['Job', 'Serial share', 'Without a core', 'Exchanging or waiting', 'Core to core, ns', 'Operations', 'kB'], losses),
    `On average, a worker has no core for ${percent(queued)} of the time, and exchanges or waits for ${percent(meanShare('exchanging or waiting'))}. ` +
      `The first share alone lowers the limit of ${factor(apart)} to ${factor(apart * (1 - queued))}.`,
  ]
}

export function boostingOnHosts() {
  const rows = results.boostingOnHosts
  return [captionOf(rows), comparison(rows, { ours: 'tutti on two hosts' })]
}

export function autoOnHosts() {
  const rows = select(results.auto, /: auto takes/)
  const seconds = (row) => number(only(results.auto, new RegExp(`^${row.case.split(':')[0]}: choosing`)).ours)
  return [captionOf(rows), comparison(rows, { ours: 'Choice', more: { 'Choosing, s': seconds } })]
}

export function mpiLosses() {
  const parts = ['without a core', 'exchanging', 'waiting']
  const jobs = select(results.scaling, /waiting on MPI/).map((row) => row.case.split(': ')[0])
  const shareOf = (job, part) => percent(results.scaling.find((row) => row.case === `${job}: ${part} on MPI`).ours / 100)
  const lines = jobs.map((job) => [job, ...parts.map((part) => shareOf(job, part))])
  return [
    'Two MPI processes lose these shares of their time. The first one overlaps the others.',
    table(['Job', 'Without a core', 'Exchanging', 'Waiting'], lines),
  ]
}

export function scaling() {
  const rows = select(results.scaling, /^2 workers on \w+; samples/)
  const computing = only(results.scaling, /on threads; % of/)
  return [
    captionOf(rows),
    comparison(rows),
    `Even threads that only synchronise at a barrier wait for ${percent(1 - computing.peer / 100)} of the time. ` +
      `Summing the gradients takes another ${percent((computing.peer - computing.ours) / 100)}.`,
  ]
}

export function faults() {
  const rows = results.faults
  const repeated = (row) => only(rows, new RegExp(row.case.replace('next step', 'repeated steps'))).ours
  const shares = select(rows, /^saving/).map((row) => `${number(row.ours, 2)} % with \`${row.case.replace('saving, ', '')}\``)
  return [
    captionOf(rows),
    comparison(select(rows, /^next step/), { more: { 'Repeated steps': repeated } }),
    'Systems with replicas save from memory after a fault. This table compares them with runs that cannot restart:',
    comparison(select(rows, /^no fault/)),
    `Systems without replicas save regularly. The share of their time that this takes is ${shares.join(', ')}.`,
  ]
}

export function sites() {
  const rows = results.sites
  const scores = rows
    .filter((row) => row.unit.startsWith('%'))
    .map((row) => [row.case, row.unit, row.ours.toFixed(2), `${row.peerName}: ${row.peer.toFixed(2)}`])
  return [
    captionOf(rows),
    table(['Case', 'Unit', 'tutti', 'Baseline'], scores),
    `At a round trip of 30 ms, 100 boosted trees take ${number(only(rows, /round trip/).ours)} s. A round of federated averaging between three sites costs:`,
    comparison(select(rows, /^a round/)),
  ]
}

export function serve() {
  const rows = results.serve
  const sizes = select(rows, /^logistic.*; MiB/).map((row) => number(row.ours))
  return [
    captionOf(rows),
    comparison(select(rows, /requests\/s/)),
    `With logistic regression, the server has ${sizes[0]} MiB after 20,000 requests, ${sizes[1]} MiB after 120,000, and ${sizes[2]} MiB after 220,000.`,
  ]
}

export function busy() {
  const [one, mpi] = [/one worker/, /MPI/].map((pattern) => range(select(results.busy, pattern)))
  return [
    captionOf(results.busy),
    `If another program keeps all cores busy, two threads train a tiny network at ${one} times the speed of one worker, which never waits. ` +
      `They reach ${mpi} times the speed of two MPI processes.`,
  ]
}

export function encryption() {
  return [captionOf(results.encryption), comparison(results.encryption)]
}

export function allreduce() {
  const rows = select(results.allreduce, /; (each rank|MPI_Allreduce)/)
  const [ours, bare] = [/MPI processes.*a loop/, /a bare call/].map((pattern) => only(results.allreduce, pattern))
  return [
    captionOf(rows),
    comparison(rows.map((row) => ({ ...row, peerName: row.peerName.startsWith('MPI') ? 'C' : 'a copy' }))),
    `Within the same MPI processes, a small call takes ${number(ours.ours - ours.peer, 1)} µs longer than from C. ` +
      `The call from JavaScript costs ${number(bare.ours - bare.peer, 1)} µs of that. The rest pays for checks, counters and timeouts.`,
  ]
}
