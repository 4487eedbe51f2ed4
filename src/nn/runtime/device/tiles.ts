/** How views of the host's memory lie relative to each other. */
import type { HostArray } from './device.ts'
import { lineBytes, type Moved } from './transfers.ts'

const endOf = ({ byteOffset, byteLength }: HostArray): number => byteOffset + byteLength

export const overlap = (a: HostArray, b: HostArray): boolean => a.buffer === b.buffer && a.byteOffset < endOf(b) && b.byteOffset < endOf(a)

/** @param inner - Must be in the same buffer as `outer` */
export const isInside = (inner: HostArray, outer: HostArray): boolean =>
  inner.byteOffset >= outer.byteOffset && endOf(inner) <= endOf(outer)

/** Chooses arrays that cover a view without overlapping each other. The padding of parameters needs none. Undefined if there is a gap. */
export function tilesOf<Tile extends Moved>(host: HostArray, candidates: readonly Tile[]): Tile[] | undefined {
  const tiles: Tile[] = []
  let covered = host.byteOffset
  for (const tile of candidates.toSorted((a, b) => a.host.byteOffset - b.host.byteOffset || b.host.length - a.host.length)) {
    const follows = tiles.length === 0 ? tile.host.byteOffset <= covered : tile.host.byteOffset === covered
    if (tile.isNarrow || !follows) continue
    tiles.push(tile)
    covered = tile.isPadded ? Math.ceil(endOf(tile.host) / lineBytes) * lineBytes : endOf(tile.host)
    if (covered >= endOf(host)) return tiles
  }
  return undefined
}
