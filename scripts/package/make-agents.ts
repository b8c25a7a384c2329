import { join } from 'node:path'
import type { Programs } from '../bundle/bundle.ts'
import { AGENT_PACKINGS, agentArchive, type AgentBundle } from './agent-archive.ts'
import { runtimeFor, type Arch, type Places } from './runtime.ts'

export interface AgentsOptions {
  readonly places: Places
  readonly version: string
  readonly arches: readonly Arch[]
  readonly programs: Programs
  readonly say: (line: string) => void
}

export const LIMITS = { xz: 30_000_000, gz: 42_000_000 }

/** Builds an agent archive for each architecture and compression preset. */
export const makeAgents = async (
  { places, version, arches, programs, say }: AgentsOptions,
  ways: readonly (keyof typeof AGENT_PACKINGS)[],
): Promise<readonly { readonly bundle: AgentBundle; readonly bytes: Uint8Array }[]> => {
  const agents = []
  for (const arch of arches) {
    const runtime = runtimeFor(arch, places)
    const unit = join(places.root, 'deploy/systemd/drover-agent.service')
    const installer = join(places.root, 'deploy/install.sh')
    for (const how of ways) {
      const made = await agentArchive(
        { arch, version, runtime, programs, unit, installer, cache: places.cache },
        how,
      )
      agents.push(made)
      const limit = LIMITS[made.bundle.compression]
      const verdict =
        how === 'fast' || how === 'npm'
          ? ''
          : ` (limit ${megabytes(limit)})${made.bundle.size > limit ? ' OVER' : ''}`
      say(`  ok  ${made.bundle.file}  ${megabytes(made.bundle.size)}${verdict}`)
    }
  }
  return agents
}

export const megabytes = (size: number): string => `${(size / 1e6).toFixed(1)} MB`
