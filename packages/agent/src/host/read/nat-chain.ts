import type { HostReader } from '../host.ts'
import { findNetfilterTool } from './netfilter-tool.ts'

/**
 * Lists a chain of the nat table with the host's iptables, or else k3s's bundled one. `rules` is empty if the
 * chain is missing (exit code 1). Returns null if it can't be read.
 */
export const readNatChain = async ({ tools }: HostReader, family: 4 | 6, chain: string) => {
  const tool = await findNetfilterTool(tools, family === 4 ? 'iptables' : 'ip6tables')
  if (tool === null) return null
  const { code, stdout } = await tools.read(tool, ['-t', 'nat', '-S', chain])
  return code === 0 || code === 1 ? ({ tool, rules: stdout } as const) : null
}

export type NatChain = NonNullable<Awaited<ReturnType<typeof readNatChain>>>
