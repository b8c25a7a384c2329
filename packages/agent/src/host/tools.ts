import { K3S } from '@drover/protocol'
import type { FRONT_ENDS } from '../core/k3s/packet-rules.ts'
import type { FilesReader } from './files.ts'
import { first, type Part } from './part.ts'
import { type AbsolutePath, absolutePath } from './path.ts'

/**
 * A program of the packet filter as the host has it or, after `k3s/`, as k3s brings it for hosts that have
 * none.
 */
type PacketTool<Does extends string> = `${'' | 'k3s/'}${`${(typeof FRONT_ENDS)[number]}-${Does}` | 'nft'}`

/** Name of a program that only reads; looked up in {@link TOOL_FOLDERS}, run with argv only. */
export type ReadTool =
  | 'ip'
  | 'systemctl'
  | 'journalctl'
  | 'ss'
  | 'wg'
  | `${'' | 'k3s/'}ip${'' | '6'}tables`
  | PacketTool<'save'>

/** Name of a program that changes the host. */
export type ChangeTool = 'ip' | 'systemctl' | 'systemd-run' | 'umount' | 'conntrack' | PacketTool<'restore'>

/** Where programs are looked for, first match wins; nothing else is ever run. */
export const TOOL_FOLDERS = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'] as const

/** Where k3s unpacks the programs that it brings; only those that are asked for as `k3s/…` are run. */
export const K3S_TOOLS = `${K3S.data}/data/current/bin/aux`

/**
 * How a program ended: exit code (null: killed by a signal or a time-out) and both outputs, each capped at
 * 256 KiB head and tail.
 */
export type RunResult = {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
  readonly timedOut: boolean
}

/** Programs of the host that only read. */
export type ToolsReader = {
  readonly has: (tool: ReadTool | ChangeTool) => Promise<boolean>
  readonly read: (tool: ReadTool, args: readonly string[]) => Promise<RunResult>
  /** Absolute path of a program on the search path of people (also /usr/local), null where there is none. */
  readonly which: (name: string) => Promise<AbsolutePath | null>
  /** Runs the file with `--version`, at most 60 s. */
  readonly askVersion: (path: AbsolutePath) => Promise<RunResult>
}

/** Programs that change the host. */
export type ToolsWriter = ToolsReader & {
  readonly change: (tool: ChangeTool, args: readonly string[], stdin?: string) => Promise<RunResult>
}

const PEOPLES_PATH = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'] as const

/** Looks for a program where people's shells do. */
export const whichIn =
  (files: Pick<FilesReader, 'has'>): ToolsReader['which'] =>
  async (name) => {
    for (const folder of PEOPLES_PATH) {
      const path = absolutePath(`${folder}/${name}`)
      if (await files.has(path)) return path
    }
    return null
  }

/** `host.tools` */
export const TOOLS: Part<ToolsReader, ToolsWriter> = { change: first }
