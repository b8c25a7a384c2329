import type { SnapshotResponse } from '@drover/protocol'
import { pluralize, formatSize } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import { fetchSnapshots } from '../queries/backups.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { refuseExistingFile, saveDownload } from './save-download.ts'

/** A snapshot that the coordinator has a backup of, and the file to save it to. */
export type SnapshotDownload = { readonly cluster: string; readonly name: string; readonly to: string }

/** Downloads a snapshot's decrypted backup. */
export const downloadSnapshot = async (io: Io, { cluster, name, to }: SnapshotDownload): Promise<void> => {
  await refuseExistingFile(to)
  const snapshot = await findBackedUpSnapshot(io, cluster, name)
  const params = { name: cluster, snapshot: name }
  await saveDownload(() => io.client().open('copy.download', { params }), to, {
    ...snapshot,
    what: `snapshot ${name}`,
  })
  printResult(
    io,
    { file: to, snapshot },
    `Saved to ${to}: snapshot ${name} of ${cluster}, ${formatSize(snapshot.bytes)}, ${pluralize(snapshot.objects, 'object')}, SHA-256 ${snapshot.sha256}. It contains all secrets of the cluster.\n`,
  )
}

const findBackedUpSnapshot = async (io: Io, cluster: string, name: string): Promise<SnapshotResponse> => {
  const all = await fetchSnapshots(io, cluster)
  const found = all.find((one) => one.name === name && one.copied !== null)
  if (found === undefined)
    throw new CliError(1, `the coordinator has no backup of snapshot ${name} of ${cluster}`, {
      remedy: `See where each snapshot is with drover get snapshots ${cluster}`,
    })
  return found
}
