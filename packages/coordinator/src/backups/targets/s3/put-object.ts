import { createHash, type Hash } from 'node:crypto'
import { DroverError } from '@drover/protocol'
import { createThrottle, damagedUpload, type Throttle, type Upload, uploadOfBytes } from '../upload.ts'
import { readPages, type S3Body, type S3Client } from './client.ts'
import { elementsOf, escapeXml, textOf } from './xml.ts'

export type PutJob = {
  readonly client: S3Client
  readonly path: string
  readonly upload: Upload
  readonly headers: Readonly<Record<string, string>>
  readonly throttle: Throttle
  readonly partBytes: number
  readonly signal: AbortSignal
}

/** `isProved` means that the server answered with the hash of the right bytes, which it had to compute. */
export type PutResult = { readonly version: string | null; readonly isProved: boolean }

type Part = { readonly etag: string; readonly md5: Buffer }
type Multipart = PutJob & { readonly uploadId: string }

const PARTS_IN_FLIGHT = 3
const MAX_PARTS = 10_000

const isEtagOf = (etag: string | undefined, hash: string): boolean => etag?.replaceAll('"', '') === hash

/** Hashes a range for its request, and adds it to the hash of the complete upload in the same read. */
const bodyOf = async (
  { upload, throttle }: Pick<PutJob, 'upload' | 'throttle'>,
  [start, end]: readonly [number, number],
  complete?: Hash,
): Promise<S3Body> => {
  const md5 = createHash('md5')
  const sha256 = createHash('sha256')
  for await (const chunk of upload.read(start, end))
    for (const hash of [md5, sha256, complete]) hash?.update(chunk)
  const send: S3Body['send'] = (signal) => throttle(upload.read(start, end), signal)
  return { bytes: end - start, md5: md5.digest(), sha256: sha256.digest('hex'), send }
}

export const bodyOfText = (text: string): Promise<S3Body> => {
  const upload = uploadOfBytes(Buffer.from(text))
  return bodyOf({ upload, throttle: createThrottle(null) }, [0, upload.bytes])
}

const checkSource = ({ sha256 }: Upload, actual: string): void => {
  if (actual !== sha256) throw damagedUpload("doesn't have the checksum in its manifest")
}

const putAtOnce = async (job: PutJob): Promise<PutResult> => {
  const { client, path, upload, signal } = job
  const body = await bodyOf(job, [0, upload.bytes])
  checkSource(upload, body.sha256)
  const { headers } = await client.call({ method: 'PUT', path, headers: job.headers, body, signal })
  const version = headers['x-amz-version-id']?.toString() ?? null
  return { version, isProved: isEtagOf(headers.etag, body.md5.toString('hex')) }
}

/** Lists the unfinished multipart uploads under a prefix, or none if the server doesn't tell. */
export const listUploads = async (client: S3Client, prefix: string, signal: AbortSignal) => {
  const pages = await readPages(client, {
    request: { method: 'GET', query: { uploads: '', prefix: client.prefix + prefix }, signal },
    root: 'ListMultipartUploadsResult',
    markers: { 'key-marker': 'NextKeyMarker', 'upload-id-marker': 'NextUploadIdMarker' },
  })
  return elementsOf(typeof pages === 'string' ? pages : '', 'Upload')
    .filter((xml) => textOf(xml, 'Key').startsWith(client.prefix + prefix))
    .map((xml) => ({
      path: textOf(xml, 'Key').slice(client.prefix.length),
      uploadId: textOf(xml, 'UploadId'),
    }))
}

export const abortUpload = ({
  client,
  path,
  uploadId,
  signal,
}: Pick<Multipart, 'client' | 'path' | 'uploadId' | 'signal'>) =>
  client.attempt({ method: 'DELETE', path, query: { uploadId }, signal })

type StoredParts = ReadonlyMap<number, { readonly etag: string; readonly bytes: number }>

const listParts = async ({ client, path, uploadId, signal }: Multipart): Promise<StoredParts> => {
  const pages = await readPages(client, {
    request: { method: 'GET', path, query: { uploadId }, signal },
    root: 'ListPartsResult',
    markers: { 'part-number-marker': 'NextPartNumberMarker' },
  })
  return new Map(
    elementsOf(typeof pages === 'string' ? pages : '', 'Part').map((xml) => [
      Number(textOf(xml, 'PartNumber')),
      { etag: textOf(xml, 'ETag'), bytes: Number(textOf(xml, 'Size')) },
    ]),
  )
}

/** Hashes the parts in order while earlier ones are being sent, and skips those that the server has. */
const sendParts = async (job: Multipart, stored: StoredParts): Promise<readonly Part[]> => {
  const { client, path, upload, uploadId, signal } = job
  const size = Math.max(job.partBytes, Math.ceil(upload.bytes / MAX_PARTS))
  const complete = createHash('sha256')
  const send = async (number: number, body: S3Body): Promise<Part> => {
    const known = stored.get(number)
    if (known?.bytes === body.bytes) return { etag: known.etag, md5: body.md5 }
    const query = { partNumber: String(number), uploadId }
    const { headers } = await client.call({ method: 'PUT', path, query, body, signal })
    return { etag: headers.etag ?? '', md5: body.md5 }
  }
  const parts: Promise<Part>[] = []
  try {
    for (let start = 0; start < upload.bytes; start += size) {
      const body = await bodyOf(job, [start, Math.min(start + size, upload.bytes)], complete)
      await parts.at(-PARTS_IN_FLIGHT)
      const part = send(parts.length + 1, body)
      part.catch(() => undefined) // It is awaited later.
      parts.push(part)
    }
    checkSource(upload, complete.digest('hex'))
    return await Promise.all(parts)
  } finally {
    await Promise.allSettled(parts)
  }
}

const completeUpload = async (job: Multipart, parts: readonly Part[]): Promise<PutResult> => {
  const { client, path, uploadId, signal } = job
  const list = parts.map(
    ({ etag }, index) =>
      `<Part><PartNumber>${String(index + 1)}</PartNumber><ETag>${escapeXml(etag)}</ETag></Part>`,
  )
  const { headers, text } = await client.call({
    method: 'POST',
    path,
    query: { uploadId },
    headers: { 'content-type': 'application/xml' },
    body: await bodyOfText(`<CompleteMultipartUpload>${list.join('')}</CompleteMultipartUpload>`),
    signal,
  })
  const hashOfHashes = createHash('md5').update(Buffer.concat(parts.map(({ md5 }) => md5)))
  const isProved =
    parts.every(({ etag, md5 }) => isEtagOf(etag, md5.toString('hex'))) &&
    isEtagOf(textOf(text, 'ETag'), `${hashOfHashes.digest('hex')}-${String(parts.length)}`)
  return { version: headers['x-amz-version-id']?.toString() ?? null, isProved }
}

const putInParts = async (job: PutJob): Promise<PutResult> => {
  const { client, path, headers, signal } = job
  const earlier = (await listUploads(client, path, signal)).findLast((upload) => upload.path === path)
  const uploadId =
    earlier?.uploadId ??
    textOf(
      (await client.call({ method: 'POST', path, query: { uploads: '' }, headers, signal })).text,
      'UploadId',
    )
  const multipart = { ...job, uploadId }
  try {
    const stored = earlier === undefined ? new Map() : await listParts(multipart)
    return await completeUpload(multipart, await sendParts(multipart, stored))
  } catch (error) {
    // Keep the uploaded parts after an outage. Discard them after these errors, which the parts may have
    // caused.
    if (error instanceof DroverError && ['copy.damaged', 'target.unusable'].includes(error.code))
      await abortUpload(multipart).catch(() => undefined)
    throw error
  }
}

/** Uploads an object with signed payloads, known lengths and equal parts, which every provider accepts. */
export const putObject = (job: PutJob): Promise<PutResult> =>
  job.upload.bytes <= job.partBytes ? putAtOnce(job) : putInParts(job)
