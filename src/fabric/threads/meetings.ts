import type { Request } from '../communicator.ts'
import { lane as word } from '../control/control-layout.ts'
import type { Lane } from '../control/lane.ts'
import { completed, type Steps } from '../core/progress.ts'
import type { RankEnvironment } from '../launch.ts'
import type { TrafficCounter } from '../wrappers/counting.ts'
import type { FaultPlan } from '../wrappers/faults.ts'
import { upTo } from '../../base/up-to.ts'

const phase = 'meet'
const met = completed(phase)

/**
 * Implements `RankEnvironment.meet` for `size` rank threads. Unlike a collective, it compares no headers, and has so little code that it is
 * fast before V8 has optimised it.
 */
export function meetings(lane: Lane, size: number, traffic: TrafficCounter, faults: FaultPlan | undefined): RankEnvironment['meet'] {
  const { control, index: rank } = lane
  const counters = upTo(size).map((each) => control.laneWord(each, word.meetings))
  const [first, second] = counters as [number, number]
  const others = upTo(size).filter((each) => each !== rank)
  let links: TrafficCounter['links'] | undefined
  let number = 0
  const missing = (): number[] => others.filter((each) => Atomics.load(control.words, counters[each] as number) < number)
  function* waitForAll(): Steps {
    while (missing().length > 0) yield undefined
  }
  function meet(bytes: number, messages: number): Request {
    lane.beginOperation()
    Atomics.store(control.words, counters[rank] as number, ++number)
    links ??= others.map((to) => traffic.link(rank, to, phase))
    links.forEach((link) => {
      control.ring(link.to)
      link.bytes += bytes
      link.messages += messages
    })
    const waited = traffic.phase(phase).begin(messages, bytes)
    const started = waited ? performance.now() : 0
    const haveAll = lane.waitBriefly(first, second - first, size, number)
    waited?.((performance.now() - started) / 1000)
    return haveAll ? met : lane.progress.spawn(waitForAll(), { label: `meeting #${number}`, missing, waited })
  }
  // The number of meetings without messages depends on timing, so faults do not count them.
  return (bytes, messages) => (faults && messages > 0 ? faults.through(() => meet(bytes, messages)) : meet(bytes, messages))
}
