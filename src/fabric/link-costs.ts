import type { LinkShape } from './launch.ts'

/** Named networks. The latency is one-way, and the bandwidth is per host and direction. */
export const networkProfiles = {
  lan: { latencyMs: 0.2, bandwidthBytesPerS: 125e6 },
  '10gbit': { latencyMs: 0.05, bandwidthBytesPerS: 1.25e9 },
  '100mbit': { latencyMs: 0.2, bandwidthBytesPerS: 12.5e6 },
  wan: { latencyMs: 20, bandwidthBytesPerS: 1.25e6 },
} as const satisfies Readonly<Record<string, LinkShape>>

/** The fraction of a link's bandwidth that carries data. The rest is Ethernet, IP and TCP headers, and acknowledgements. */
const dataShare = 0.94

/** The cost of a message on a simulated network, in seconds per message and per byte. Both are 0 without limits. */
export function linkCosts({ latencyMs = 0, bandwidthBytesPerS = Number.POSITIVE_INFINITY }: LinkShape): {
  readonly latencySeconds: number
  readonly secondsPerByte: number
} {
  return { latencySeconds: latencyMs / 1000, secondsPerByte: 1 / (dataShare * bandwidthBytesPerS) }
}

/** `0.2 ms and 100 Mbit/s`. */
export function linkText({ latencyMs, bandwidthBytesPerS }: LinkShape): string {
  const parts = [
    ...(latencyMs === undefined ? [] : [`${latencyMs} ms`]),
    ...(bandwidthBytesPerS === undefined ? [] : [`${(bandwidthBytesPerS * 8) / 1e6} Mbit/s`]),
  ]
  return parts.join(' and ')
}
