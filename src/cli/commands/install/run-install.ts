import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { ConfigError } from '../../../base/errors.ts'
import { cacheFolder } from '../../../base/files/search-path.ts'
import { sumOf } from '../../../base/sums.ts'
import { shownAddress } from '../../../base/text/address.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { counted, formatBytes } from '../../../base/text/format.ts'
import { shellWord } from '../../../base/text/shell-word.ts'
import { namedHosts } from '../../../fabric/mpi/named-hosts.ts'
import { type CudaRelease, cudaRelease } from '../../../nn/runtime/device/cuda-release.ts'
import type { CommandContext } from '../../terminal/context.ts'
import type { Output } from '../../terminal/output.ts'
import { createProgress } from '../../terminal/progress.ts'
import { driverProblem } from '../doctor/gpu-check.ts'
import { askToAccept, licenceNote } from './ask-to-accept.ts'
import { fetchWheels } from './fetch-wheels.ts'
import { installRelease } from './install-release.ts'
import { type InstallWork, isInstalled, unpackedBytes } from './installation.ts'
import { indexUrl } from './package-index.ts'
import { sendToHosts } from './send-to-hosts.ts'

export interface InstallFlags {
  readonly yes?: true
  readonly indexUrl?: string
  readonly from?: string
  readonly download?: string
  readonly hosts?: readonly string[]
  readonly mpirunArg?: readonly string[]
}

export async function runInstall(flags: InstallFlags, context: CommandContext, release = cudaRelease): Promise<void> {
  if (flags.download !== undefined) return saveWheels(resolve(flags.download), flags, context, release)
  const { output } = context
  const platform = `${process.platform} ${process.arch}`
  if (platform !== 'linux x64') {
    const fix = 'use the device cpu, or save the wheels for another machine with --download'
    throw new ConfigError(faultText('install: there is no plugin for this system', 'linux x64', platform, fix))
  }
  const { mpirunArg: mpirunArgs = [] } = flags
  const names = namedHosts(flags.hosts, mpirunArgs, {})
  const folder = resolve(cacheFolder(), release.folder)
  const isNew = !isInstalled(release, folder)
  // The driver of a cluster often has no GPU. Any other machine may get its driver later, so this is no error.
  const problem = names.length === 0 ? driverProblem() : undefined
  if (problem) output.note(`warning: ${problem.message}`)
  if (isNew && flags.from !== undefined) output.note(licenceNote)
  const index = isNew && flags.from === undefined ? await allowedIndex(flags, output, release, folder) : undefined

  using stop = context.interrupts()
  const { signal } = stop.listen()
  if (isNew) {
    using progress = progressOfPhases(output)
    await installRelease(release, folder, index ?? resolve(flags.from!), { signal, onProgress: progress.show })
  }
  using progress = progressOfPhases(output)
  const hosts = await sendToHosts(release, folder, names, { mpirunArgs, signal, onProgress: progress.show })
  progress[Symbol.dispose]()

  if (process.env['TUTTI_XLA_PLUGIN']) output.note('warning: TUTTI_XLA_PLUGIN names another plugin (unset it to use this installation)')
  const state = (place: { isNew: boolean; folder: string }): string =>
    `${place.isNew ? 'installed' : 'already installed'} in ${place.folder}`
  output.result({ folder, plugin: join(folder, release.plugin), isNew, hosts }, () =>
    [`gpu: ${state({ isNew, folder })}`, ...hosts.map((host) => `${host.name}: ${state(host)}`)].join('\n'),
  )
}

async function saveWheels(folder: string, flags: InstallFlags, context: CommandContext, release: CudaRelease): Promise<void> {
  const { output } = context
  const files = release.wheels.map(({ name }) => join(folder, name))
  const index = files.every(existsSync) ? indexUrl(flags.indexUrl) : await allowedIndex(flags, output, release)
  using stop = context.interrupts()
  using progress = progressOfPhases(output)
  await fetchWheels(release.wheels, folder, index, { signal: stop.listen().signal, onProgress: progress.show, movedBy: '--download' })
  progress[Symbol.dispose]()
  const next = `tutti install gpu --from ${shellWord(flags.download!)}`
  output.result({ folder, files }, () => `gpu: ${counted(files.length, 'wheel')} in ${folder}; install them with ${next}`)
}

/** Says what will be downloaded, and asks the user. @param folder - Where the wheels will be unpacked */
async function allowedIndex(flags: InstallFlags, output: Output, release: CudaRelease, folder?: string): Promise<URL> {
  const index = indexUrl(flags.indexUrl)
  if (process.env['TUTTI_OFFLINE'] === '1')
    throw new ConfigError(faultText('install: downloads are forbidden', 'a network', 'TUTTI_OFFLINE=1', 'unset it, or use --from'))
  const size = formatBytes(sumOf(release.wheels.map(({ sizeBytes }) => sizeBytes)))
  const unpacking = folder === undefined ? '' : `, and unpacks ${formatBytes(unpackedBytes(release))} into ${folder}`
  const notice = `This downloads ${size} from ${shownAddress(index.href)}${unpacking}.\n${licenceNote}`
  if (flags.yes) output.note(notice)
  else await askToAccept(notice, output)
  return index
}

/** Each phase gets its own bar, so that the estimate of its time is right. */
function progressOfPhases(output: Output): Disposable & { readonly show: InstallWork['onProgress'] } {
  let current: { phase: string; bar: ReturnType<typeof createProgress> } | undefined
  return {
    show(phase, doneBytes, totalBytes) {
      if (current?.phase !== phase) {
        current?.bar.close()
        current = { phase, bar: createProgress(output, { title: phase, total: totalBytes, unit: '%' }) }
      }
      current.bar.update(doneBytes, `${formatBytes(doneBytes)} of ${formatBytes(totalBytes)}`, totalBytes)
    },
    [Symbol.dispose]: () => current?.bar.close(),
  }
}
