import type { BundledPrograms } from '../bundle/bundle.ts'
import { AGENT_COMPRESSION_PRESETS, buildAgentArchive, type AgentBundle } from './agent-archive.ts'
import type { Arch } from './arches.ts'
import { nodeRuntimeFor, type BuildPaths } from './runtime.ts'

export interface AgentArchivesOptions {
  readonly places: BuildPaths
  readonly version: string
  readonly arches: readonly Arch[]
  readonly programs: BundledPrograms
  readonly say: (line: string) => void
}

export const MAX_AGENT_ARCHIVE_BYTES = { xz: 33_000_000, gz: 47_000_000 }

/** Builds an agent archive for each architecture and compression preset. */
export const buildAgentArchives = async (
  { places, version, arches, programs, say }: AgentArchivesOptions,
  presets: readonly (keyof typeof AGENT_COMPRESSION_PRESETS)[],
): Promise<readonly { readonly bundle: AgentBundle; readonly bytes: Uint8Array }[]> => {
  const agents = []
  for (const arch of arches) {
    const runtime = await nodeRuntimeFor(arch, places)
    for (const preset of presets) {
      const built = await buildAgentArchive({ arch, version, runtime, programs, places }, preset)
      agents.push(built)
      const limit = MAX_AGENT_ARCHIVE_BYTES[built.bundle.compression]
      const verdict =
        preset === 'fast' || preset === 'npm'
          ? ''
          : ` (limit ${formatArchiveSize(limit)})${built.bundle.size > limit ? ' OVER' : ''}`
      say(`  ok  ${built.bundle.file}  ${formatArchiveSize(built.bundle.size)}${verdict}`)
    }
  }
  return agents
}

export const formatArchiveSize = (size: number): string => `${(size / 1e6).toFixed(1)} MB`
