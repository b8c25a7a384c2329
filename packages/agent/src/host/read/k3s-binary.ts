import { k3sUnitOf, K3sVersionSchema, type ReportedFacts } from '@drover/protocol'
import { parseK3sVersionOutput } from '../../core/k3s/install/programs.ts'
import type { FileStat } from '../files.ts'
import type { HostReader } from '../host.ts'
import {
  HOST_PATHS,
  k3sPrograms,
  latestBinaryPath,
  readK3sInstallRecord,
  readK3sStartRecord,
  recordedBinaryHash,
} from './k3s-markers.ts'

/** What the k3s binary really is. `version` is null if it doesn't run as k3s. */
type InspectedBinary = { readonly sha256: string | null; readonly version: string | null }
export type BinaryInspector = (host: HostReader, stat: FileStat) => Promise<InspectedBinary>

export const inspectBinary: BinaryInspector = async (host) => {
  const sha256 = await host.files.sha256(k3sPrograms(host).binary)
  const ran = await host.tools.runVersion(k3sPrograms(host).binary).catch(() => null)
  const version = ran?.code === 0 ? parseK3sVersionOutput(ran.stdout) : null
  return { sha256, version: K3sVersionSchema.max(64).safeParse(version).data ?? null }
}

/** Creates an inspector that hashes and runs the binary again only when the file has changed. */
export const createCachingBinaryInspector = (): BinaryInspector => {
  let last: { readonly key: string; readonly result: Promise<InspectedBinary> } | undefined
  return (host, stat) => {
    const key = JSON.stringify(stat)
    if (last?.key !== key) {
      const result = inspectBinary(host, stat).catch((error: unknown) => {
        last = undefined
        throw error
      })
      last = { key, result }
    }
    return last.result
  }
}

export const isExecutableFile = (stat: FileStat | null): boolean =>
  stat?.kind === 'file' && (stat.mode & 0o100) !== 0

/** The binary that k3s uses at its next planned start, and whether it was changed outside Drover. */
export type BinaryOnDisk = { readonly binary: ReportedFacts['binary']; readonly isChanged: boolean }

/** Reads the k3s binary of a host where Drover has installed one. An unchanged file isn't hashed. */
export const readBinaryOnDisk = async (host: HostReader, inspect: BinaryInspector): Promise<BinaryOnDisk> => {
  const [record, active, path] = await Promise.all([
    readK3sInstallRecord(host),
    host.files.stat(k3sPrograms(host).binary),
    latestBinaryPath(host),
  ])
  if (record === null || active === null) return { binary: null, isChanged: record !== null }
  const recorded = { version: record.version, sha256: record.sha256 }
  const isChanged = !isExecutableFile(active)
  if (recordedBinaryHash(record, await host.files.stat(path)) !== null) return { binary: recorded, isChanged }
  if (path !== k3sPrograms(host).binary) return { binary: null, isChanged }
  const { sha256, version } = await inspect(host, active)
  if (sha256 === record.sha256) return { binary: recorded, isChanged }
  return {
    binary: sha256 === null || version === null ? null : { version, sha256 },
    // An upgrade records the new binary's hash just before staging it, so also accept the last started hash.
    isChanged: isChanged || sha256 !== (await readK3sStartRecord(host))?.binary,
  }
}

/**
 * True if k3s may already have run the binary that is on disk. False if the binary is missing, if k3s has
 * never been up, or if the server has stayed up since before the binary was written.
 */
export const mayHaveRunBinary = async (host: HostReader): Promise<boolean> => {
  const [binary, activated] = await Promise.all([
    host.files.stat(k3sPrograms(host).binary),
    host.files.stat(HOST_PATHS.wasActive),
  ])
  if (binary === null || activated === null) return false
  return (
    binary.modifiedMs <= activated.modifiedMs ||
    (await host.units.state(k3sUnitOf('server'))).active !== 'active'
  )
}
