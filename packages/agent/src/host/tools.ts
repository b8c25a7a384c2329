import { K3S } from '@drover/protocol'
import type { FRONT_ENDS } from '../core/k3s/packet-rules.ts'
import type { FilesReader } from './files.ts'
import { first, type Part } from './part.ts'
import { type AbsolutePath, absolutePath } from './path.ts'

/** An iptables or nft program. The `k3s/` prefix selects the one that k3s bundles for hosts that lack it. */
type PacketTool<Does extends string> = `${'' | 'k3s/'}${`${(typeof FRONT_ENDS)[number]}-${Does}` | 'nft'}`

/** The name of a read-only program. It is looked up in {@link TOOL_FOLDERS} and run without a shell. */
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

/** The folders searched for programs, in order. Programs elsewhere are never run. */
export const TOOL_FOLDERS = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'] as const

/** The folder where k3s unpacks its bundled programs. It is used only for tools named `k3s/…`. */
export const K3S_TOOLS = `${K3S.data}/data/current/bin/aux`

/**
 * A program's exit code (null after a signal or timeout) and output. Each stream is capped at 256 KiB,
 * keeping its start and end.
 */
export type RunResult = {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
  readonly timedOut: boolean
}

/** Runs read-only programs on the host. */
export type ToolsReader = {
  readonly has: (tool: ReadTool | ChangeTool) => Promise<boolean>
  readonly read: (tool: ReadTool, args: readonly string[]) => Promise<RunResult>
  /**
   * Finds a program on a typical shell's search path, including /usr/local. Returns null if it isn't there.
   */
  readonly which: (name: string) => Promise<AbsolutePath | null>
  /** Runs the file with `--version`, at most 60 s. */
  readonly askVersion: (path: AbsolutePath) => Promise<RunResult>
}

/** Runs programs on the host, including those that change it. */
export type ToolsWriter = ToolsReader & {
  readonly change: (tool: ChangeTool, args: readonly string[], stdin?: string) => Promise<RunResult>
}

const PEOPLES_PATH = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'] as const

/** Creates a `which` function that searches a typical shell's path. */
export const whichIn =
  (files: Pick<FilesReader, 'has'>): ToolsReader['which'] =>
  async (name) => {
    for (const folder of PEOPLES_PATH) {
      const path = absolutePath(`${folder}/${name}`)
      if (await files.has(path)) return path
    }
    return null
  }

/** The mutating methods of `host.tools`. */
export const TOOLS: Part<ToolsReader, ToolsWriter> = { change: first }
