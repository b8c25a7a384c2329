import { type K3sStartRecord, renderStateFile } from '../../core/k3s/install/markers.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { mayHaveRunBinary } from '../../host/read/k3s-binary.ts'
import {
  HOST_PATHS,
  readK3sInstallRecord,
  readK3sStartRecord,
  recordedBinaryHash,
} from '../../host/read/k3s-markers.ts'
import { k3sPrograms } from '../../host/read/k3s-programs.ts'

/** Matches no binary and no settings, so k3s counts as outdated until Drover starts it again. */
const UNKNOWN_HASH = '0'.repeat(64)

const writeStartRecord = (host: HostWriter, record: K3sStartRecord): Promise<void> =>
  host.files.write(HOST_PATHS.started, renderStateFile(record), 0o644)

/** Records that k3s may be running with files that Drover didn't write, before those are overwritten. */
export const markSettingsUnknown = async (host: HostWriter): Promise<void> => {
  const started = await readK3sStartRecord(host)
  if (started !== null && started.settings !== UNKNOWN_HASH)
    await writeStartRecord(host, { ...started, settings: UNKNOWN_HASH })
}

const readActiveBinaryHash = async (host: HostReader): Promise<string | null> =>
  recordedBinaryHash(await readK3sInstallRecord(host), await host.files.stat(k3sPrograms(host).binary)) ??
  host.files.sha256(k3sPrograms(host).binary)

/**
 * Returns true if the k3s binary is the one that Drover last started. If it was deleted or replaced, records
 * that k3s may be running another one. If it was replaced with the wanted release, k3s has been upgraded by
 * hand, and that version is recorded.
 */
export const reconcileStartedBinary = async (
  host: HostWriter,
  wanted: { readonly version: string; readonly sha256: string },
): Promise<boolean> => {
  const started = await readK3sStartRecord(host)
  if (started === null || started.binary === UNKNOWN_HASH) return false
  const hash = await readActiveBinaryHash(host)
  if (hash === started.binary) return true
  const hasRun = hash === wanted.sha256 && (await mayHaveRunBinary(host))
  await writeStartRecord(host, {
    ...started,
    binary: UNKNOWN_HASH,
    ...(hasRun ? { version: wanted.version } : {}),
  })
  return false
}
