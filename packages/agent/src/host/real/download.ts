import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { open, unlink } from 'node:fs/promises'
import { DroverError, errorMessageOf } from '@drover/protocol'
import { streamDownload } from '@drover/protocol/node'
import type { DownloadRequest } from '../net.ts'
import { errnoOf, nullIfMissing } from './errno.ts'
import { connectPinned, readHostProxies } from './pinned-tls.ts'

type DownloadedFile = { readonly bytes: number; readonly sha256: string }

const contentOf = (
  root: string,
  download: DownloadRequest,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> => {
  const { pin, authorization, maxBytes, onBytes, onRetry } = download
  const url = new URL(download.url)
  const headers = { 'user-agent': 'drover-agent' }
  const options = {
    proxies: readHostProxies(root),
    headers,
    signal,
    maxBytes,
    progress: { onBytes, onRetry },
  }
  if (pin === null || url.protocol !== 'https:') return streamDownload(url, options)
  return streamDownload(url, {
    ...options,
    headers: authorization === undefined ? headers : { ...headers, authorization },
    connectPinned: () => connectPinned(url, pin, root),
  })
}

const writeNewFile = async (path: string, content: AsyncIterable<Uint8Array>): Promise<DownloadedFile> => {
  const hash = createHash('sha256')
  await using file = await open(path, 'wx', 0o600)
  let bytes = 0
  for await (const chunk of content) {
    bytes += chunk.length
    hash.update(chunk)
    // Blocking is fine here, because only step processes download. writeFileSync writes the entire chunk,
    // whereas `write` may stop short on a full disk.
    writeFileSync(file.fd, chunk)
  }
  await file.sync()
  return { bytes, sha256: hash.digest('hex') }
}

const toDroverError = (error: unknown): DroverError => {
  if (error instanceof DroverError) return error
  const message = errorMessageOf(error)
  return errnoOf(error) === 'ENOSPC'
    ? new DroverError('step.space', 'the disk is full', { evidence: message })
    : new DroverError('binary.origin', message)
}

/** Downloads a file to a path under `root`. After a failure, no part of it is left. */
export const downloadFile = async (
  root: string,
  download: DownloadRequest,
  signal: AbortSignal,
): Promise<DownloadedFile> => {
  const path = `${root}${download.to}`
  await nullIfMissing(unlink(path))
  try {
    return await writeNewFile(path, contentOf(root, download, signal))
  } catch (error) {
    await nullIfMissing(unlink(path))
    throw toDroverError(error)
  }
}
