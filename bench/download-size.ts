import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createHash } from 'node:crypto'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundleAll } from '../scripts/bundle/bundle.ts'
import { AGENT_COMPRESSION_PRESETS, buildAgentArchive } from '../scripts/package/agent-archive.ts'
import { type Arch, nodeFromLockfile, nodeRuntimeFor } from '../scripts/package/runtime.ts'
import { tarEntry } from '../packages/protocol/src/node/tar.ts'
import { formatMegabytes, type BenchRow } from './row.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const cache = join(root, 'node_modules/.cache/drover-package')
const LIMITS = { xz: '<= 30 MB', gz: '<= 42 MB' } as const
const COMPRESSIONS = ['xz', 'gz'] as const

type ArchiveInputs = Omit<Parameters<typeof buildAgentArchive>[0], 'arch' | 'runtime'>

/**
 * Measures the size of the agent archive for each architecture and compression. Compressing Node.js takes
 * minutes, so this combines the current agent with whatever `npm run package` has cached.
 */
export const measureDownloadSize = async (): Promise<readonly BenchRow[]> => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-bench-'))
  try {
    const parts = {
      version: '0.0.0',
      programs: await bundleAll(folder, '0.0.0'),
      places: { root, cache },
    }
    const rows: BenchRow[] = []
    for (const arch of ['amd64', 'arm64'] as const)
      for (const compression of COMPRESSIONS) rows.push(await rowOf(parts, arch, compression))
    return rows
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

const rowOf = async (
  parts: ArchiveInputs,
  arch: Arch,
  compression: (typeof COMPRESSIONS)[number],
): Promise<BenchRow> => {
  const named = { name: `download of the agent, ${arch}, ${compression}`, limit: LIMITS[compression] }
  if (!isPacked(arch, compression)) return { ...named, value: 'not packed yet: npm run package' }
  const { bundle: made } = await buildAgentArchive(
    { ...parts, arch, runtime: nodeRuntimeFor(arch, { root, cache }) },
    compression,
  )
  return { ...named, value: formatMegabytes(made.size / 1e6) }
}

/**
 * Checks whether the cache holds a compressed Node.js binary for this architecture and compression. Cache
 * files are named after the SHA-256 of the binary's tar entry body.
 */
const isPacked = (arch: Arch, compression: (typeof COMPRESSIONS)[number]): boolean => {
  const { version } = nodeFromLockfile(readFileSync(join(root, 'pnpm-lock.yaml'), 'utf8'), arch)
  const node = join(cache, `node-${version}-${arch}`, 'node')
  if (!existsSync(node)) return false
  const [, body] = tarEntry({ path: 'node', mode: 0o755, content: readFileSync(node) })
  return existsSync(
    join(
      cache,
      `${createHash('sha256').update(body).digest('hex')}.${AGENT_COMPRESSION_PRESETS[compression][arch]}`,
    ),
  )
}
