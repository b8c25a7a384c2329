import { K3S_LAYOUT } from '@drover/protocol'
import type { IPTABLES_COMMANDS } from '../core/k3s/install/netfilter-rules.ts'
import type { FilesReader } from './files.ts'
import { targetFromFirstArg, type HostSubsystem } from './subsystem.ts'
import { type AbsolutePath, absolutePath } from './path.ts'

/** An iptables or nft program. The `k3s/` prefix selects the one that k3s bundles for hosts that lack it. */
type NetfilterTool<Does extends string> =
  `${'' | 'k3s/'}${`${(typeof IPTABLES_COMMANDS)[number]}-${Does}` | 'nft'}`

/** The name of a read-only program. It is looked up in {@link TOOL_FOLDERS} and run without a shell. */
export type ReadOnlyTool =
  | 'firewall-cmd'
  | 'ip'
  | 'systemctl'
  | 'journalctl'
  | 'ss'
  | 'stat'
  | 'wg'
  | `${'' | 'k3s/'}ip${'' | '6'}tables`
  | NetfilterTool<'save'>

/** Name of a program that changes the host. */
export type MutatingTool =
  | 'ip'
  | 'systemctl'
  | 'systemd-run'
  | 'umount'
  | 'sync'
  | `${'' | 'k3s/'}conntrack`
  | 'chcon'
  | 'restorecon'
  | NetfilterTool<'restore'>

/** The folders searched for programs, in order. Programs elsewhere are never run. */
export const TOOL_FOLDERS = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'] as const

/** The folders where k3s unpacks its bundled programs. They are used only for tools named `k3s/…`. */
export const K3S_BIN_FOLDER = `${K3S_LAYOUT.data}/data/current/bin`
export const K3S_TOOLS_FOLDER = `${K3S_BIN_FOLDER}/aux`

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
  readonly has: (tool: ReadOnlyTool | MutatingTool) => Promise<boolean>
  readonly read: (tool: ReadOnlyTool, args: readonly string[]) => Promise<RunResult>
  /** Finds a program on a typical shell's search path, including /usr/local. Returns null if it isn't there. */
  readonly which: (name: string) => Promise<AbsolutePath | null>
  /** Runs a program with `--version`, with a timeout of 60 s. */
  readonly runVersion: (path: AbsolutePath) => Promise<RunResult>
}

/** Runs programs on the host, including those that change it. */
export type ToolsWriter = ToolsReader & {
  readonly change: (tool: MutatingTool, args: readonly string[], stdin?: string) => Promise<RunResult>
}

/** Returns a program's output, and throws if it fails. */
export const readToolOutput = async (
  tools: ToolsReader,
  tool: ReadOnlyTool,
  args: readonly string[],
): Promise<string> => {
  const { code, stdout, stderr } = await tools.read(tool, args)
  if (code !== 0) throw new Error(`${tool} ${args.join(' ')}: ${stderr.trim().slice(0, 200)}`)
  return stdout
}

const SHELL_SEARCH_PATH = [
  '/usr/local/sbin',
  '/usr/local/bin',
  '/usr/sbin',
  '/usr/bin',
  '/sbin',
  '/bin',
] as const

/** Creates a `which` function that searches a typical shell's path. */
export const createWhich =
  (files: Pick<FilesReader, 'has'>): ToolsReader['which'] =>
  async (name) => {
    for (const folder of SHELL_SEARCH_PATH) {
      const path = absolutePath(`${folder}/${name}`)
      if (await files.has(path)) return path
    }
    return null
  }

/** The mutating methods of `host.tools`. */
export const TOOLS_MUTATIONS: HostSubsystem<ToolsReader, ToolsWriter> = { change: targetFromFirstArg }
