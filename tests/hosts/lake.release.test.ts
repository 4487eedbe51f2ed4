/**
 * A table on S3 that no host can hold. The kernel enforces the scratch space. The memory is sampled, because the hosts share one kernel.
 * With `MATRIX=all`, the table exceeds the memory of all hosts together.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parquetReadObjects } from 'hyparquet'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { installed, startS3 } from '../connections/programs.ts'
import { tempFolder } from '../temp-folder.ts'
import { expectIdle } from './cluster-run.ts'
import { driver, LakeHosts, workerHosts } from './lake-hosts.ts'
import { canHaveHosts } from './launch-on.ts'

const weed = installed('seaweedfs/bin/weed')
const store = tempFolder('lake-store')
const [numParts, partRows, width] = [process.env['MATRIX'] === 'all' ? 192 : 48, 15_000, 100]
const memoryBytes = 500e6
/** Less than the table needs even with four bytes per value. The files have eight. */
const scratchBytes = Math.round(0.95 * numParts * partRows * width * 4)

/** All parts have these rows, because writing others would take longer than the test. Two numbers and the carrier decide the class. */
function makePart() {
  let state = 1
  const uniform = (): number => {
    state = (state * 48_271) % 2_147_483_647
    return state / 2_147_483_647
  }
  const numbers = Array.from({ length: width }, () => new Float64Array(partRows).map(uniform))
  const carriers = Array.from({ length: partRows }, (_, row) => ['north', 'south', 'west'][row % 3]!)
  const classes = carriers.map((_, row) => (numbers[0]![row]! - numbers[1]![row]! + (row % 3) / 4 > uniform() / 2 ? 'yes' : 'no'))
  const columnData = [
    { name: 'flight', data: Int32Array.from(classes.keys()), type: 'INT32' as const },
    ...numbers.map((data, at) => ({ name: `x${at}`, data, type: 'DOUBLE' as const, encoding: 'PLAIN' as const })),
    { name: 'carrier', data: carriers, type: 'STRING' as const },
    { name: 'late', data: classes, type: 'STRING' as const },
  ]
  return { classes, bytes: Buffer.from(parquetWriteBuffer({ columnData, codec: 'UNCOMPRESSED', rowGroupSize: partRows })) }
}

describe.skipIf(!canHaveHosts || !weed)(
  'a table on S3 that exceeds the memory and the scratch space of each host',
  { timeout: 900_000 },
  () => {
    let s3: Awaited<ReturnType<typeof startS3>>
    let hosts: LakeHosts
    let part: ReturnType<typeof makePart>
    beforeAll(async () => {
      s3 = await startS3(weed!, store)
      part = makePart()
      for (let day = 0; day < numParts; day++) await s3.put(`flights/day=${day}/part.parquet`, part.bytes)
      hosts = new LakeHosts()
      await hosts.connectStore(s3.port)
      hosts.limitScratch(driver, 8e6)
      for (const host of workerHosts) {
        hosts.limitScratch(host, scratchBytes)
        hosts.before(host, 'export AWS_EC2_METADATA_DISABLED=true')
      }
    }, 600_000)
    afterAll(async () => {
      hosts?.close()
      await s3?.stop()
    })

    it('trains, while the driver receives less than 2 % of its bytes', async () => {
      const tableBytes = numParts * part.bytes.length
      expect(tableBytes).toBeGreaterThan(Math.max(memoryBytes, scratchBytes))
      const flags = `--target late --ignore flight --estimator logistic-regression --memory ${memoryBytes / 1e6}MB --out run --json`
      const fit = hosts.tutti('fit', 's3://lake/flights/*/*.parquet', ...flags.split(' '))
      expect(await fit.ended, fit.stderr()).toBe(0)
      const { modelRows, accuracy } = JSON.parse(fit.stdout()) as Record<string, number>
      const share = hosts.receivedBytes(driver) / tableBytes
      console.log({ tableBytes, share, peakBytes: hosts.peakBytes })
      expect(modelRows).toBe(numParts * partRows)
      expect(accuracy).toBeGreaterThan(0.85)
      expect(share).toBeLessThan(0.02)
      expect(Math.max(...hosts.peakBytes)).toBeLessThan(memoryBytes)
      await expectIdle(hosts)
    })

    it('leaves the secret key in no command line and no file of the run', () => {
      const run = hosts.localOf(driver, 'run')
      const paths = readdirSync(run, { recursive: true, encoding: 'utf8' }).map((name) => join(run, name))
      const texts = [...hosts.commandLines, ...paths.filter((path) => statSync(path).isFile()).map((path) => readFileSync(path, 'latin1'))]
      expect(texts.filter((text) => text.includes(process.env['AWS_SECRET_ACCESS_KEY']!))).toEqual([])
    })

    it('gets one prediction for each row, in their order, although a host is killed', async () => {
      const [victim, days] = [workerHosts[1]!, 12]
      let sentBytes = 0
      hosts.onSend = (host, bytes) => {
        if (host === victim) sentBytes += bytes
        if (sentBytes < part.bytes.length / 2) return
        hosts.onSend = undefined
        hosts.kill(victim)
      }
      const source = `s3://lake/flights/day={0..${days - 1}}/*.parquet`
      const predict = hosts.tutti('predict', 'run', source, '--keep', 'day', '--keep', 'flight', '-o', 'scored.parquet')
      expect(await predict.ended, predict.stderr()).toBe(0)
      expect(hosts.onSend, 'the host has been killed').toBeUndefined()
      const rows = await parquetReadObjects({ file: new Uint8Array(readFileSync(hosts.localOf(driver, 'scored.parquet'))).buffer })
      expect(rows.length).toBe(days * partRows)
      expect(rows.findIndex(({ day, flight }, at) => Number(day) * partRows + Number(flight) !== at)).toBe(-1)
      expect(rows.filter((row, at) => row['class'] === part.classes[at % partRows]).length / rows.length).toBeGreaterThan(0.85)
      await expectIdle(hosts)
    })
  },
)
