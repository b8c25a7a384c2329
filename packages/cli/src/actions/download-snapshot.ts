import { createHash } from 'node:crypto'
import { type FileHandle, open, rename, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { IncomingMessage } from 'node:http'
import { errorMessageOf, type SnapshotResponse } from '@drover/protocol'
import { pluralize, formatSize } from '@drover/protocol/summary'
import { CliError, fileErrorText } from '../cli-error.ts'
import { fsyncPath } from '@drover/protocol/node'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'

/** A snapshot that the coordinator has a backup of, and the file to save it to. */
export type SnapshotDownload = { readonly cluster: string; readonly name: string; readonly to: string }

type ExpectedSnapshot = Pick<SnapshotResponse, 'name' | 'bytes' | 'sha256'>

export const refuseExistingFile = async (path: string): Promise<void> => {
  if ((await stat(path).catch(() => null)) !== null)
    throw new CliError(2, `${path} already exists`, {
      remedy: 'Choose another file: nothing is overwritten.',
    })
}

/**
 * Saves a download to a new file with mode 0600. The file appears under its final name only when it is
 * complete and its checksum matches.
 */
export const saveDownload = async (
  request: () => Promise<IncomingMessage>,
  to: string,
  expected: ExpectedSnapshot,
): Promise<void> => {
  const partPath = `${to}.part`
  const file = await openNew(partPath)
  try {
    await receive(await request(), file, expected)
    await file.sync()
    await rename(partPath, to)
    await fsyncPath(dirname(to))
  } catch (error) {
    await rm(partPath, { force: true })
    throw error instanceof CliError
      ? error
      : new CliError(1, `snapshot ${expected.name} couldn't be downloaded: ${errorMessageOf(error)}`)
  } finally {
    await file.close()
  }
}

/** Downloads a snapshot's decrypted backup. */
export const downloadSnapshot = async (io: Io, { cluster, name, to }: SnapshotDownload): Promise<void> => {
  await refuseExistingFile(to)
  const snapshot = await findBackedUpSnapshot(io, cluster, name)
  const params = { name: cluster, snapshot: name }
  await saveDownload(() => io.client().open('copy.download', { params }), to, snapshot)
  printResult(
    io,
    { file: to, snapshot },
    `Saved to ${to}: snapshot ${name} of ${cluster}, ${formatSize(snapshot.bytes)}, ${pluralize(snapshot.objects, 'object')}, SHA-256 ${snapshot.sha256}. It contains all secrets of the cluster.\n`,
  )
}

const findBackedUpSnapshot = async (io: Io, cluster: string, name: string): Promise<SnapshotResponse> => {
  const all = await io.client().call('snapshot.list')
  const found = all.find((one) => one.cluster === cluster && one.name === name && one.copied !== null)
  if (found === undefined)
    throw new CliError(1, `the coordinator has no backup of snapshot ${name} of ${cluster}`, {
      remedy: `See where each snapshot is with drover get snapshots ${cluster}`,
    })
  return found
}

const openNew = (path: string): Promise<FileHandle> =>
  open(path, 'wx', 0o600).catch((error: NodeJS.ErrnoException) => {
    throw new CliError(
      2,
      `can't write ${path}: ${fileErrorText(error)}`,
      error.code === 'EEXIST'
        ? {
            remedy:
              'Another download is running, or one was interrupted: if none is running, delete that file.',
          }
        : {},
    )
  })

const receive = async (
  response: IncomingMessage,
  file: FileHandle,
  { bytes, sha256, name }: ExpectedSnapshot,
): Promise<void> => {
  const hash = createHash('sha256')
  let receivedBytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    receivedBytes += chunk.length
    hash.update(chunk)
    await file.writeFile(chunk)
  }
  if (receivedBytes !== bytes || hash.digest('hex') !== sha256)
    throw new CliError(
      1,
      `the download isn't snapshot ${name}: got ${String(receivedBytes)} of ${String(bytes)} bytes`,
      {
        remedy: "Try again; if this keeps happening, the backup is damaged: see the coordinator's log.",
      },
    )
}
