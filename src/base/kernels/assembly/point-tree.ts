// Searches in a k-d tree. A leaf has 32 points in two tiles, and a point is named by its position in the leaves. The node for the leaves
// [first, end) is followed by its left child, which has the leaves up to (first + end) / 2.
//
// Up to 32 queries walk the tree together, so that a leaf is read from memory once for all of them. No search lists neighbours.

import { candidates, codedLimit, codePoint, gridScale, pairsOf } from './point-codes'
import { addTerm, measureTile, TILE_BYTES } from './tiles'

enum Search { count, join, lowest, nearest }

// For `join`, a witness is a member that is connected to all members below its node. For `lowest`, it is their lowest value. These two
// values mean that a node has no witness.
const MIXED = -1
const EMPTY = -2

// The arguments of the current search; see base/kernels/point-tree.ts.
let search: Search = Search.count
let tiles: usize = 0
let boxes: usize = 0
let members: usize = 0
let witnesses: usize = 0
let queries: usize = 0
let limits: usize = 0
let answers: usize = 0
let distances: usize = 0
let values: usize = 0
// The codes of the points, or 0 if there are none.
let codes: usize = 0
let scale: f64 = 0
let d: usize = 0
let power: f64 = 2
let enough: f64 = 0
let ownLeaf: usize = 0
let ownWitness = MIXED
let fromLeaf: usize = 0
let toLeaf: usize = 0
// The box of the leaf whose points are the queries, or 0 for other queries.
let ownBox: usize = 0
// The queries that are not finished.
let open: u32 = 0
// The address at which `unite` lists the next pair of roots that it connects.
let nextLink: usize = 0

@inline
function boxBytes(): usize {
  return ((d + 1) & ~1) << 4
}

// A box is stored as pairs of columns: two lower bounds, then two upper bounds. An odd column is paired with infinite bounds.
@inline
function gapOf(kind: i32, box: usize, query: usize): f64 {
  const zero = f64x2.splat(0)
  let sum = zero
  for (const end = query + (d << 3); query < end; query += 16, box += 32) {
    const x = v128.load(query)
    sum = addTerm(kind, sum, f64x2.pmax(zero, f64x2.pmax(f64x2.sub(v128.load(box), x), f64x2.sub(x, v128.load(box, 16)))), power)
  }
  return kind == 0 ? max(f64x2.extract_lane(sum, 0), f64x2.extract_lane(sum, 1)) : f64x2.extract_lane(sum, 0) + f64x2.extract_lane(sum, 1)
}

// A lower bound for the distances of a query from the points below a node. It is lowered, because it adds the columns in another order.
function gap(node: usize, q: usize): f64 {
  const box = boxes + node * boxBytes()
  const query = queries + ((q * d) << 3)
  if (power == 2) return gapOf(2, box, query) * (1 - 1e-10)
  if (power == 1) return gapOf(1, box, query) * (1 - 1e-10)
  return power == Infinity ? gapOf(0, box, query) : gapOf(3, box, query) * (1 - 1e-10)
}

// Whether the Euclidean distance of a box from `ownBox` exceeds the limit. That rules out all queries at once.
function isBeyond(box: usize, limit: f64): bool {
  let sum = f64x2.splat(0)
  for (let own = ownBox; own < ownBox + boxBytes(); own += 32, box += 32) {
    const apart = f64x2.pmax(f64x2.sub(v128.load(box), v128.load(own, 16)), f64x2.sub(v128.load(own), v128.load(box, 16)))
    sum = addTerm(2, sum, f64x2.pmax(f64x2.splat(0), apart), 2)
  }
  return (f64x2.extract_lane(sum, 0) + f64x2.extract_lane(sum, 1)) * (1 - 1e-10) > limit
}

// The root of a point in the union-find forest `values`.
@inline
function rootOf(point: i32): i32 {
  for (let parent = load<i32>(values + (point << 2)); parent != point; parent = load<i32>(values + (point << 2))) {
    const above = load<i32>(values + (parent << 2))
    store<i32>(values + (point << 2), above)
    point = above
  }
  return point
}

function unite(a: i32, b: i32): void {
  const one = rootOf(a)
  const other = rootOf(b)
  if (one == other) return
  store<i32>(values + (max(one, other) << 2), min(one, other))
  store<i32>(nextLink, one)
  store<i32>(nextLink, other, 4)
  nextLink += 8
}

@inline
function witnessOf(node: usize): i32 {
  return load<i32>(witnesses + (node << 2))
}

// The codes of a query, followed by its limit on the grid.
@inline
function codesOf(q: usize): usize {
  return queries + (d << 8) + 8 + ((q * (pairsOf(d) + 1)) << 2)
}

function setLimit(q: usize, limit: f64): void {
  store<f64>(limits + (q << 3), limit)
  if (codes != 0) store<i32>(codesOf(q + 1) - 4, codedLimit(limit, scale, d))
}

// The members `own` of a tile that are within the limit of a query.
@inline
function hitsOf(tile: usize, own: u32, q: usize, limit: f64): u32 {
  if (own == 0 || (codes != 0 && (own & candidates(codes, tile, codesOf(q), d, load<i32>(codesOf(q + 1) - 4))) == 0)) return 0
  return own & measureTile(tiles + tile * d * TILE_BYTES, queries + ((q * d) << 3), d, power, limit, distances + (tile & 1) * TILE_BYTES)
}

function visitLeaf(leaf: usize, q: usize, witness: i32): void {
  const own = load<u32>(members + (leaf << 2))
  let limit = load<f64>(limits + (q << 3))
  let hits = hitsOf(leaf << 1, own & 0xffff, q, limit) | (hitsOf((leaf << 1) + 1, own >> 16, q, limit) << 16)
  if (hits == 0) return
  const first = (leaf << 5) as i32
  let answer = load<f64>(answers + (q << 3))
  if (search == Search.count) {
    if (values == 0) answer += popcnt(hits) as f64
    else for (; hits != 0; hits &= hits - 1) answer += load<f64>(values + ((first + ctz(hits)) << 3))
    if (answer >= enough) open &= ~((1 as u32) << (q as u32))
  } else if (search == Search.join) {
    const point = ((ownLeaf << 5) + q) as i32
    if (witness >= 0) unite(point, witness)
    else for (; hits != 0; hits &= hits - 1) unite(point, first + ctz(hits))
  } else {
    for (; hits != 0; hits &= hits - 1) {
      const value = load<i32>(values + ((first + ctz(hits)) << 2)) as f64
      const distance = search == Search.nearest ? load<f64>(distances + (ctz(hits) << 3)) : limit
      if (distance < limit || (distance == limit && value < answer)) {
        answer = value
        limit = distance
      }
    }
    setLimit(q, limit)
  }
  store<f64>(answers + (q << 3), answer)
}

function witnessOfLeaf(leaf: usize): i32 {
  const first = (leaf << 5) as i32
  let own = load<u32>(members + (leaf << 2))
  const root = rootOf(first + ctz(own))
  for (; own != 0; own &= own - 1) if (rootOf(first + ctz(own)) != root) return MIXED
  return root
}

function visit(node: usize, first: usize, end: usize, asking: u32): void {
  const witness = witnessOf(node)
  const joins = search == Search.join
  if (witness == EMPTY || first >= toLeaf || end <= fromLeaf || (asking & open) == 0) return
  const isOwn = ownBox != 0 && first <= ownLeaf && ownLeaf < end && end - first > 1
  if (ownBox != 0 && power == 2 && isBeyond(boxes + node * boxBytes(), load<f64>(limits + (ctz(asking) << 3)))) return
  const joined = joins && witness >= 0 ? rootOf(witness) : -1
  if (joined >= 0 && ownWitness >= 0 && rootOf(ownWitness) == joined) return
  // In many columns, a box rarely rules a query out, and the codes of a few leaves cost little more than their boxes.
  const isSmall = codes != 0 && (end - first) << 4 <= min<usize>(d, 128)
  let near: u32 = isOwn ? asking & open : 0
  for (let left = asking & open & ~near; left != 0; left &= left - 1) {
    const q = ctz(left) as usize
    if (joined >= 0 && rootOf(((ownLeaf << 5) + q) as i32) == joined) continue
    if (search == Search.lowest && (witness as f64) >= load<f64>(answers + (q << 3))) continue
    if (isSmall || gap(node, q) <= load<f64>(limits + (q << 3))) near |= (1 as u32) << (q as u32)
  }
  if (near == 0) return
  if (end - first == 1) {
    for (; near != 0; near &= near - 1) visitLeaf(first, ctz(near) as usize, witness)
    if (joins && witness == MIXED) store<i32>(witnesses + (node << 2), witnessOfLeaf(first))
    return
  }
  const middle = (first + end) >> 1
  const right = node + ((middle - first) << 1)
  if (ownLeaf >= middle) visit(right, middle, end, near)
  visit(node + 1, first, middle, near)
  if (ownLeaf < middle) visit(right, middle, end, near)
  if (joins && witness == MIXED) joinWitnesses(node, right)
}

function joinWitnesses(node: usize, right: usize): void {
  const a = witnessOf(node + 1)
  const b = witnessOf(right)
  if (a != MIXED && b != MIXED && (a == EMPTY || b == EMPTY || rootOf(a) == rootOf(b))) store<i32>(witnesses + (node << 2), max(a, b))
}

// The node of a leaf, counted from the node of the leaves [first, end).
function nodeOf(leaf: usize, first: usize, end: usize): usize {
  if (end - first == 1) return 0
  const middle = (first + end) >> 1
  return leaf < middle ? 1 + nodeOf(leaf, first, middle) : 2 * (middle - first) + nodeOf(leaf, middle, end)
}

// Visits a leaf near the query first, so that its limit is already small when it walks the tree.
function descend(q: usize, end: usize): void {
  let node: usize = 0
  let first: usize = 0
  while (end - first > 1) {
    const middle = (first + end) >> 1
    const right = node + ((middle - first) << 1)
    if (gap(right, q) < gap(node + 1, q)) {
      node = right
      first = middle
    } else {
      node++
      end = middle
    }
  }
  visitLeaf(first, q, MIXED)
}

// scratch: 32 limits, 32 answers and 32 distances, followed by the queries [32, d] and their codes. `asking` has a bit for each query.
// Returns a bit for each query whose count has reached `threshold`.
export function searchTree(
  kind: Search, tilesAt: usize, boxesAt: usize, membersAt: usize, witnessesAt: usize, scratch: usize, codesAt: usize, valuesAt: usize,
  leaves: usize, width: usize, p: f64, limit: f64, threshold: f64, leaf: i32, asking: u32, from: usize, to: usize,
): u32 {
  search = kind
  tiles = tilesAt
  boxes = boxesAt
  members = membersAt
  witnesses = witnessesAt
  limits = scratch
  answers = scratch + 256
  distances = scratch + 512
  queries = scratch + 768
  values = valuesAt
  d = width
  power = p
  enough = threshold
  ownLeaf = max(leaf, 0)
  fromLeaf = from
  toLeaf = to
  const node = nodeOf(ownLeaf, 0, leaves)
  ownBox = leaf < 0 ? 0 : boxes + node * boxBytes()
  ownWitness = witnessOf(node)
  open = asking
  codes = codesAt
  if (codes != 0) scale = gridScale(boxes, d)
  for (let left = asking; left != 0; left &= left - 1) {
    const q = ctz(left) as usize
    const query = queries + ((q * d) << 3)
    const point = tiles + ((ownLeaf << 1) + (q >> 4)) * d * TILE_BYTES + ((q & 15) << 3)
    if (leaf >= 0) for (let j: usize = 0; j < d; j++) store<f64>(query + (j << 3), load<f64>(point + j * TILE_BYTES))
    if (codes != 0) codePoint(query, 8, d, boxes, scale, codesOf(q), 4)
    setLimit(q, limit)
    store<f64>(answers + (q << 3), kind == Search.count ? 0 : Infinity)
  }
  if (kind == Search.nearest) for (let left = asking; left != 0; left &= left - 1) descend(ctz(left) as usize, leaves)
  visit(0, 0, leaves, asking)
  return asking & ~open
}

// Resets the witnesses below the node of the leaves [first, end), whose witness is at `node`. `valuesAt` is 0 unless the search is `lowest`.
export function resetWitnesses(node: usize, first: usize, end: usize, membersAt: usize, valuesAt: usize): i32 {
  const middle = (first + end) >> 1
  let least = i32.MAX_VALUE
  if (end - first > 1) {
    least = resetWitnesses(node + 4, first, middle, membersAt, valuesAt)
    least = min(least, resetWitnesses(node + ((middle - first) << 3), middle, end, membersAt, valuesAt))
  } else
    for (let own = load<u32>(membersAt + (first << 2)); own != 0 && least != MIXED; own &= own - 1)
      least = min(least, valuesAt == 0 ? MIXED : load<i32>(valuesAt + (first << 7) + (ctz(own) << 2)))
  store<i32>(node, least == i32.MAX_VALUE ? EMPTY : least)
  return least
}

// Finds the witnesses for `join` below a node.
function findWitnesses(node: usize, first: usize, end: usize): void {
  if (witnessOf(node) == EMPTY) return
  if (end - first == 1) return store<i32>(witnesses + (node << 2), witnessOfLeaf(first))
  const middle = (first + end) >> 1
  const right = node + ((middle - first) << 1)
  findWitnesses(node + 1, first, middle)
  findWitnesses(right, middle, end)
  joinWitnesses(node, right)
}

// Prepares the witnesses for `join`, and starts a list of links.
export function startLinks(parents: usize, membersAt: usize, witnessesAt: usize, leaves: usize, links: usize): void {
  values = parents
  members = membersAt
  witnesses = witnessesAt
  nextLink = links
  resetWitnesses(witnesses, 0, leaves, members, 0)
  findWitnesses(0, 0, leaves)
}

export function bytesOfLinks(links: usize): usize {
  return nextLink - links
}

export function fillIndexes(at: i32, end: i32, into: usize): void {
  for (; at < end; at++) store<i32>(into + (at << 2), at)
}

export function addLinks(at: usize, end: usize, parents: usize, links: usize): void {
  values = parents
  nextLink = links
  for (; at < end; at++) unite(load<i32>(links + 8 * at), load<i32>(links + 8 * at, 4))
}

// Writes the root of each member, or −1, by position to `parents` and by row to `labels`. A parent comes first, so it already has its root.
export function findRoots(at: i32, end: i32, parents: usize, membersAt: usize, order: usize, labels: usize): void {
  for (; at < end; at++) {
    const isMember = (load<u32>(membersAt + ((at >> 5) << 2)) >> (at & 31)) & 1
    const root = isMember ? load<i32>(parents + (load<i32>(parents + (at << 2)) << 2)) : -1
    store<i32>(parents + (at << 2), root)
    store<i32>(labels + (load<i32>(order + (at << 2)) << 2), root)
  }
}

let numClusters = 0
let numListed = 0

// Numbers the clusters of `labels` in the order of their first rows. The root of cluster c gets the parent −2 − c. Lists the rows of the
// members in `rows`, and returns their number.
export function numberRows(row: i32, end: i32, parents: usize, labels: usize, rows: usize): i32 {
  if (row == 0) numClusters = numListed = 0
  for (; row < end; row++) {
    const root = load<i32>(labels + (row << 2))
    if (root < 0) continue
    if (load<i32>(parents + (root << 2)) >= 0) store<i32>(parents + (root << 2), -2 - numClusters++)
    store<i32>(labels + (row << 2), -2 - load<i32>(parents + (root << 2)))
    store<i32>(rows + (numListed++ << 2), row)
  }
  return numListed
}

// Replaces the parents by their clusters.
export function numberPoints(at: i32, end: i32, parents: usize): void {
  for (; at < end; at++) {
    const root = load<i32>(parents + (at << 2))
    store<i32>(parents + (at << 2), root < 0 ? -2 - root : load<i32>(parents + (root << 2)))
  }
}
