import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildFakeK3s } from '../../kit/k3s-double/build.ts'

/**
 * The k3s binary that a demo or test runs, either real or fake. `description` is text that tells the user
 * which.
 */
export type K3sBinary = {
  readonly path: string
  readonly isReal: boolean
  readonly version: string
  readonly description: string
}

const VERSION = 'v1.36.2+k3s1'
const NEXT_VERSION = 'v1.36.3+k3s1'
const CHECKSUM_TIMEOUT_MS = 5_000
const DOWNLOAD_TIMEOUT_MS = 600_000

/** Returns the k3s binary named by K3S_BIN, or builds the fake k3s into `folder`. */
export const prepareK3sBinary = async (folder: string): Promise<K3sBinary> => {
  const named = process.env['K3S_BIN'] ?? ''
  return named === '' ? buildStandIn(folder, VERSION) : real(named)
}

/**
 * Returns a newer k3s to upgrade to: K3S_NEXT_BIN if `now` is real k3s, and otherwise a fake k3s with a newer
 * version.
 */
export const nextK3sBinary = async (folder: string, now: K3sBinary): Promise<K3sBinary> => {
  if (!now.isReal) return buildStandIn(folder, NEXT_VERSION)
  const named = process.env['K3S_NEXT_BIN'] ?? ''
  if (named === '')
    throw new Error('set K3S_NEXT_BIN to a newer k3s than that of K3S_BIN, for an upgrade on a real one')
  return real(named)
}

const buildStandIn = async (folder: string, version: string): Promise<K3sBinary> => {
  mkdirSync(folder, { recursive: true })
  const { path } = await buildFakeK3s(join(folder, 'k3s'), { version })
  return {
    path,
    isReal: false,
    version,
    description: `the stand-in for k3s ${version} (set K3S_BIN to a real binary to run on that)`,
  }
}

/**
 * Like `prepareK3sBinary`, but tries to download the upstream release if K3S_BIN is unset.
 * DROVER_K3S=stand-in skips the download.
 */
export const downloadOrPrepareK3sBinary = async (folder: string): Promise<K3sBinary> => {
  const shouldDownload = (process.env['K3S_BIN'] ?? '') === '' && process.env['DROVER_K3S'] !== 'stand-in'
  return (shouldDownload ? await downloadRelease(folder) : null) ?? prepareK3sBinary(folder)
}

const real = (path: string): K3sBinary => {
  const { status, stdout } = spawnSync(path, ['--version'], { encoding: 'utf8' })
  const version = /^k3s\S* version (\S+)/.exec(stdout)?.[1]
  if (status !== 0 || version === undefined)
    throw new Error(`${path} does not answer to --version as k3s does`)
  return { path, isReal: true, version, description: `a real k3s ${version}` }
}

/**
 * Downloads the k3s release and verifies it against the release's checksum list. Returns null if either
 * fails.
 */
const downloadRelease = async (folder: string): Promise<K3sBinary | null> => {
  const base = `https://github.com/k3s-io/k3s/releases/download/${encodeURIComponent(VERSION)}`
  const arm = process.arch === 'arm64'
  const name = arm ? 'k3s-arm64' : 'k3s'
  try {
    const sums = await (
      await fetch(`${base}/sha256sum-${arm ? 'arm64' : 'amd64'}.txt`, {
        signal: AbortSignal.timeout(CHECKSUM_TIMEOUT_MS),
      })
    ).text()
    const line = sums.split('\n').find((entry) => entry.trimEnd().endsWith(` ${name}`))
    const bytes = Buffer.from(
      await (
        await fetch(`${base}/${name}`, { signal: AbortSignal.timeout(DOWNLOAD_TIMEOUT_MS) })
      ).arrayBuffer(),
    )
    if (line?.slice(0, 64) !== createHash('sha256').update(bytes).digest('hex')) return null
    mkdirSync(folder, { recursive: true })
    const path = join(folder, 'k3s-release')
    writeFileSync(path, bytes)
    chmodSync(path, 0o755)
    return real(path)
  } catch {
    return null
  }
}
