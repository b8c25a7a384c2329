import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type BundledRelease, releaseIdOf } from '@drover/protocol/agent-update'
import type { BundledPrograms } from '../bundle/bundle.ts'
import { packEntries } from './archive.ts'
import { agentComponents } from './components.ts'
import type { CompressionMethod } from './compress.ts'
import { LIBATOMIC } from './libatomic.ts'
import { formatNotices, NOTICES_FILE } from './notices.ts'
import type { Arch } from './arches.ts'
import type { BuildPaths, HostRuntime } from './runtime.ts'

/** One entry of agent-bundles.json: an agent archive that the coordinator serves by hash. `size` is in bytes. */
export interface AgentBundle {
  readonly arch: Arch
  readonly compression: 'xz' | 'gz'
  readonly file: string
  readonly size: number
  readonly sha256: string
  /** `<version>-<hash>`. It depends only on the files, not on their compression. */
  readonly id: string
  /** Set for gzip, from which hosts update themselves. */
  readonly release?: BundledRelease
}

/** The contents of an agent archive, independent of its compression. */
export interface AgentArchiveInputs {
  readonly arch: Arch
  readonly version: string
  readonly runtime: HostRuntime
  readonly programs: BundledPrograms
  readonly places: BuildPaths
}

/**
 * The compression settings for agent archives. Releases use the best compression. `npm` is for builds during
 * `npm install` (2 % larger, in a fifth of the time), and `fast` is for tests and the demo.
 */
export const AGENT_COMPRESSION_PRESETS = {
  xz: { compression: 'xz', amd64: 'xz-x86', arm64: 'xz', text: 'xz' },
  gz: { compression: 'gz', amd64: 'gzip-9', arm64: 'gzip-9', text: 'gzip-9' },
  npm: { compression: 'gz', amd64: 'gzip-6', arm64: 'gzip-6', text: 'gzip-6' },
  fast: { compression: 'gz', amd64: 'gzip-1', arm64: 'gzip-1', text: 'gzip-1' },
} as const satisfies Record<
  string,
  { compression: 'xz' | 'gz'; amd64: CompressionMethod; arm64: CompressionMethod; text: CompressionMethod }
>

/** Builds the archive that an agent is installed from, and its entry for agent-bundles.json. */
export const buildAgentArchive = async (
  parts: AgentArchiveInputs,
  preset: keyof typeof AGENT_COMPRESSION_PRESETS,
): Promise<{ readonly bundle: AgentBundle; readonly bytes: Uint8Array }> => {
  const { arch, version, runtime, programs } = parts
  const { root, cache } = parts.places
  const notices = formatNotices(agentComponents(root, programs))
  const packings = AGENT_COMPRESSION_PRESETS[preset]
  const text = (path: string, from: string) => ({
    path,
    mode: 0o644,
    content: readFileSync(from),
    packing: packings.text,
  })
  const entries = [
    { path: 'node', mode: 0o755, content: readFileSync(runtime.node), packing: packings[arch] },
    text(LIBATOMIC, runtime.libatomic),
    text('LICENSE', join(root, 'LICENSE')),
    text('LICENSE.node', runtime.license),
    { path: NOTICES_FILE, mode: 0o644, content: Buffer.from(notices), packing: packings.text },
    text('agent.cjs', programs.agent),
    text('children.cjs', programs.children),
    text('drover-agent.service', join(root, 'deploy/systemd/drover-agent.service')),
    // The installer stays on the host, so that it can uninstall the agent without the coordinator.
    text('install.sh', join(root, 'deploy/install.sh')),
    { path: 'VERSION', mode: 0o644, content: Buffer.from(`${version}\n`), packing: packings.text },
  ]
  const { bytes, bodies } = await packEntries(entries, cache)
  const files = entries.flatMap(({ path, content }) => {
    const body = bodies.get(path)
    if (body === undefined) return []
    const gzip = { offset: body.offset, bytes: body.bytes.byteLength, sha256: sha256Of(body.bytes) }
    return [{ name: path, bytes: content.byteLength, sha256: sha256Of(content), gzip }]
  })
  const { compression } = packings
  const bundle = {
    arch,
    compression,
    file: `drover-agent-${version}-linux-${arch}.tar.${compression}`,
    size: bytes.byteLength,
    sha256: sha256Of(bytes),
    id: releaseIdOf({ version, files }),
    ...(compression === 'gz' ? { release: { arch, version, files } } : {}),
  }
  return { bundle, bytes }
}

const sha256Of = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')
