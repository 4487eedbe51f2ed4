import { shellWord } from '../../base/text/shell-word.ts'
import { buildFiles, type Installation } from '../kit/installation.ts'
import { findKits } from '../kit/kit-scripts.ts'
import type { HostShell } from './host-shell.ts'

/** The facts that `sh` finds on a host. A text is empty if the host lacks that part. */
export interface Survey {
  /** Such as `Linux x86_64`. */
  readonly platform: string
  /** The version of the GNU C library. */
  readonly glibc: string
  readonly addresses: readonly string[]
  readonly kitsFolder: string
  readonly freeDiskBytes: number
  /** False if the disk of that folder is mounted with `noexec`. */
  readonly allowsPrograms: boolean
  /** The programs that unpack a kit, if they are missing. */
  readonly missingTools: readonly string[]
  /** The versions at the paths of the driver. */
  readonly node: string
  readonly tutti: string
  readonly build: string
  readonly hasOneDnn: boolean
  readonly hasInfiniBand: boolean
  readonly mpi: string
  /** False if a login does not find the driver's Open MPI by itself. */
  readonly isMpiOnPath: boolean
}

export async function surveyHost(shell: HostShell, own: Installation): Promise<Survey> {
  const said = await shell.run(`${findKits()}
say kits "$kits"
say platform "$(uname -sm)"
say addresses "$(hostname -I 2>/dev/null)"
say glibc "$(getconf GNU_LIBC_VERSION 2>/dev/null)"
above=$kits
while [ ! -d "$above" ]; do above=$(dirname "$above"); done
say disk "$(df -Pk "$above" 2>/dev/null | tail -n 1)"
say mount "$(findmnt -no OPTIONS -T "$above" 2>/dev/null | tail -n 1)"
say tools "$(for tool in tar gzip sha256sum find; do command -v $tool >/dev/null || printf '%s ' $tool; done)"
(
  cd ${shellWord(own.root)} || exit
  say tutti "$(grep -o '"version": *"[^"]*' package.json)"
  say build "$(cat ${buildFiles.join(' ')} | sha256sum)"
) 2>/dev/null
{
  say node "$(${shellWord(process.execPath)} --version)"
  [ -e ${shellWord(own.oneDnn ?? '/')} ] && say oneDnn yes
  [ -e /dev/infiniband ] && say infiniBand yes
  say mpi "$(mpirun --version)"
  [ "$(command -v mpirun)" = ${shellWord(own.mpirun)} ] || say mpiAtPath "$(${shellWord(own.mpirun)} --version)"
} 2>/dev/null </dev/null`)
  const { kits = '', platform = '', glibc = '', disk = '', tools = '', node = '', tutti = '', build = '', mpi = '' } = said
  const isMpiOnPath = mpi === own.mpi || said['mpiAtPath'] !== own.mpi
  return {
    platform,
    glibc: glibc.replace('glibc ', ''),
    addresses: said['addresses']?.match(/\d+(\.\d+){3}/g) ?? [],
    kitsFolder: kits,
    freeDiskBytes: 1024 * Number(/(\d+)\s+\d+%/.exec(disk)?.[1] ?? Infinity),
    allowsPrograms: !said['mount']?.split(',').includes('noexec'),
    missingTools: tools.match(/\S+/g) ?? [],
    node,
    tutti: tutti.replace(/.*"/, ''),
    build: build.slice(0, 64),
    hasInfiniBand: 'infiniBand' in said,
    hasOneDnn: 'oneDnn' in said,
    mpi: isMpiOnPath ? mpi : own.mpi,
    isMpiOnPath,
  }
}
