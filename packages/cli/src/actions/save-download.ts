import { createHash } from 'node:crypto'
import { type FileHandle, open, rename, rm, stat } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { dirname } from 'node:path'
import { errorMessageOf } from '@drover/protocol'
import { fsyncPath } from '@drover/protocol/node'
import { CliError, fileErrorText } from '../cli-error.ts'

/** `what` names the download in errors. */
type Expected = { readonly what: string; readonly bytes?: number; readonly sha256?: string }

export const refuseExistingFile = async (path: string): Promise<void> => {
  if ((await stat(path).catch(() => null)) !== null)
    throw new CliError(2, `${path} already exists`, {
      remedy: 'Choose another file: nothing is overwritten.',
    })
}

/**
 * Saves a download to a new file with mode 0600. The file appears under its final name only when it is
 * complete, and matches its checksum if it has one.
 */
export const saveDownload = async (
  request: () => Promise<IncomingMessage>,
  to: string,
  expected: Expected,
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
      : new CliError(1, `${expected.what} couldn't be downloaded: ${errorMessageOf(error)}`)
  } finally {
    await file.close()
  }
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
  { bytes, sha256, what }: Expected,
): Promise<void> => {
  const hash = createHash('sha256')
  let receivedBytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    receivedBytes += chunk.length
    hash.update(chunk)
    await file.writeFile(chunk)
  }
  if (sha256 !== undefined && (receivedBytes !== bytes || hash.digest('hex') !== sha256))
    throw new CliError(
      1,
      `the download isn't ${what}: got ${String(receivedBytes)} of ${String(bytes)} bytes`,
      {
        remedy: "Try again; if this keeps happening, the backup is damaged: see the coordinator's log.",
      },
    )
}
