import { createHash } from 'node:crypto'
import { createReadStream, statSync } from 'node:fs'
import { open, rename, rm } from 'node:fs/promises'
import { errorMessageOf, type ProxySettings } from '@drover/protocol'
import { streamDownload } from '@drover/protocol/node'
import { CliError } from '../cli-error.ts'

/** A file to download: its URL, destination path and expected SHA-256. */
export type DownloadTarget = { readonly url: string; readonly path: string; readonly sha256: string }

/** The proxies to use, and callbacks for the bytes so far and the total (null if unknown), and for each retry. */
export type DownloadOptions = {
  readonly proxies: ProxySettings
  readonly onBytes: (bytes: number, total: number | null) => void
  readonly onRetry: (message: string) => void
}

/** The SHA-256 of a file in hex. */
export const sha256OfFile = async (path: string): Promise<string> => {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer)
  return hash.digest('hex')
}

const appendRest = async (url: string, part: string, options: DownloadOptions): Promise<void> => {
  await using file = await open(part, 'a', 0o644)
  const content = streamDownload(new URL(url), {
    proxies: options.proxies,
    progress: options,
    headers: { 'user-agent': 'drover' },
    signal: new AbortController().signal,
    from: (await file.stat()).size,
  })
  for await (const chunk of content) await file.writeFile(chunk)
  await file.sync()
}

/**
 * Downloads a file, resuming an earlier partial download. The file appears under its final name only when it
 * is complete and its checksum matches.
 */
export const downloadFile = async (target: DownloadTarget, options: DownloadOptions): Promise<void> => {
  const { url, path, sha256 } = target
  const part = `${path}.part`
  try {
    await appendRest(url, part, options)
  } catch (error) {
    if (statSync(part, { throwIfNoEntry: false })?.size === 0) await rm(part)
    throw new CliError(1, `can't download ${url}: ${errorMessageOf(error)}`, {
      remedy: 'Run the same command again: it resumes the download.',
    })
  }
  const actualSha256 = await sha256OfFile(part)
  if (actualSha256 !== sha256) {
    await rm(part)
    throw new CliError(1, `${url} has the SHA-256 ${actualSha256}, and its release says ${sha256}`, {
      remedy: 'Run the same command again; if that keeps happening, a proxy or mirror is modifying the file.',
    })
  }
  await rename(part, path)
}
