import { Option } from 'commander'

/** A command with this flag must report its folder and its steps to `output.watcher`. The program does the rest. */
export const detachFlag = (): Option => new Option('--detach', 'continue in the background after the first step; see tutti runs --follow')
