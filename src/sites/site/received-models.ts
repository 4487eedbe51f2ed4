/** The models that the coordinator has sent, each in a numbered folder below `models/`. */
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { replaceFile } from '../../base/files/replace-file.ts'
import { isPageWithoutScripts } from '../../report/page.ts'
import { readProfile, saveProfile } from '../../estimators/trust/profile.ts'
import { headOf } from '../../stored/format.ts'
import { modelCountFormat, receiptFormat } from '../../stored/site.ts'
import { makePrivateFolder, readChecked, writePrivate } from '../link/private-files.ts'
import { modelFiles, reportFile } from '../shared/delivery.ts'
import type { RequestFor } from '../shared/request.ts'
import { hexOf } from './approvals.ts'
import { refuseUnless, type Rules } from './rules.ts'

const receipt = v.object({ name: v.string(), time: v.string(), hash: v.string() })
const receiptFile = 'received.json'
const tally = v.object({ trained: v.number(), received: v.number() })

export interface ReceivedModel extends v.InferOutput<typeof receipt> {
  readonly dir: string
  readonly report: string | undefined
}

const tallyPath = (dir: string): string => join(dir, 'models.json')
const readTally = (dir: string) =>
  existsSync(tallyPath(dir)) ? readChecked(modelCountFormat, tally, tallyPath(dir)) : { trained: 0, received: 0 }

/** A site accepts one model for each training, so that the coordinator cannot fill its disk. */
export function expectModel(dir: string): void {
  const { trained, received } = readTally(dir)
  writePrivate(tallyPath(dir), { ...headOf(modelCountFormat), trained: trained + 1, received })
}

/** The oldest comes first. */
export function receivedModels(site: string): ReceivedModel[] {
  const parent = join(site, 'models')
  const folders = (existsSync(parent) ? readdirSync(parent) : []).map((name) => join(parent, name))
  return folders
    .filter((dir) => existsSync(join(dir, receiptFile)))
    .map((dir) => ({
      ...readChecked(receiptFormat, receipt, join(dir, receiptFile)),
      dir,
      report: [join(dir, reportFile)].find(existsSync),
    }))
    .sort((a, b) => a.time.localeCompare(b.time))
}

/** It never replaces an earlier model. @returns the folder */
export function receiveModel(site: string, { name, files }: RequestFor<'deliver'>, rules: Rules): string {
  const hash = hexOf(name, ...Object.entries(files).flat())
  const known = receivedModels(site).find((each) => each.hash === hash)
  if (known) return known.dir
  const { trained, received } = readTally(site)
  refuseUnless(received < trained, 'it accepts only one model for each training')
  const report = files[reportFile]
  refuseUnless(!report || isPageWithoutScripts(new TextDecoder().decode(report)), 'it accepts no report that could run a script')

  const unfinished = join(site, 'next-model')
  rmSync(unfinished, { recursive: true, force: true })
  for (const [file, bytes] of Object.entries(files)) replaceFile(join(unfinished, file), bytes)
  addCaution(unfinished, rules)
  writePrivate(join(unfinished, receiptFile), { ...headOf(receiptFormat), name, time: new Date().toISOString(), hash })
  writePrivate(tallyPath(site), { ...headOf(modelCountFormat), trained, received: received + 1 })
  const dir = join(site, 'models', `${received + 1}-${name.replaceAll(/[^\p{L}\p{N}]+/gu, '-').slice(0, 60)}`)
  makePrivateFolder(join(site, 'models'))
  renameSync(unfinished, dir)
  return dir
}

/** The model cannot tell if a number has the owner's unit instead of the group's, so its predictions come with a note. */
function addCaution(dir: string, { tables }: Rules): void {
  const profile = readProfile(join(dir, modelFiles[0]))
  const table = profile?.table?.name ?? ''
  if (!profile || !(tables[table]?.words ?? tables[table]?.scale)) return
  const message = `this model expects the words and units of the group, so its answers are right only for the output of: tutti site convert ${table} FILE`
  saveProfile(dir, { ...profile, notes: [{ code: 'sites', message }] })
}
