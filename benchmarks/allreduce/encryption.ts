/** Measures what encrypted messages cost a whole command, on two hosts with sshd and a link of 1 Gbit/s. */
import { type BenchContext, type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { rng } from '../../src/base/rng.ts'
import { hasSshHosts, prepared, SshHosts } from '../../tests/ssh/ssh-hosts.ts'

export const threads = 'one per worker'

const commands = {
  'boosting on 100,000 rows': 'fit rows.csv --estimator hist-gradient-boosting --no-refit',
  '3,000 steps of a small network': 'run --system bsp --workload mlp/waveform --steps 3000',
  '60 steps of a million parameters': 'run --system bsp --data rows.csv --rows 10000 --model mlp:1024,1024 --steps 60',
}

function table(): string {
  const random = rng(1)
  const rows = Array.from({ length: 100_000 }, () => {
    const values = Array.from({ length: 20 }, () => random.uniform())
    return [...values.map((value) => value.toFixed(4)), values[0]! * values[1]! > 0.5 * random.uniform() ? 'yes' : 'no']
  })
  return [[...Array.from({ length: 20 }, (_, at) => `x${at}`), 'y'], ...rows].join('\n')
}

export async function* run({ log, rounds = 5 }: BenchContext): AsyncGenerator<BenchRow> {
  if (!hasSshHosts) return log('encryption: the hosts need root and their images (run npm run test:slow)')
  await using hosts = await SshHosts.start({ a: prepared, b: prepared }, { rate: '1gbit' })
  await hosts.write('a', 'rows.csv', table())
  async function secondsOf(command: string): Promise<number> {
    const started = performance.now()
    await hosts.output('a', `tutti ${command} --fabric mpi --workers 2 --hosts a:1,b:1 --out run --force`)
    return (performance.now() - started) / 1000
  }
  for (const [name, command] of Object.entries(commands)) {
    log(`encryption: ${name}`)
    const pairs = []
    for (let round = 0; round < rounds; round++)
      pairs.push({ ours: await secondsOf(command), peer: await secondsOf(`${command} --trusted-network`) })
    const ratios = pairs.map(({ ours, peer }) => peer / ours)
    yield {
      case: name,
      unit: 's',
      ours: median(pairs.map(({ ours }) => ours)),
      peer: median(pairs.map(({ peer }) => peer)),
      peerName: '--trusted-network',
      ratio: median(ratios),
      spread: relativeSpread(ratios),
    }
  }
}
