import { readFile } from 'node:fs/promises'
import {
  type BackupTarget,
  s3AddressFromEnv,
  s3CredentialsFrom,
  S3EndpointSchema,
  S3RegionSchema,
  TargetUrlSchema,
} from '@drover/protocol/backups'
import type * as z from 'zod'
import { DAY_MS, DroverError, proxySettingsFromEnv } from '@drover/protocol'
import { decodeText } from '@drover/protocol/node'
import {
  CONNECTION_SETTINGS,
  type StoredFile,
  storedWrongly,
  type TargetDriver,
  type TargetStore,
  unusable,
} from '../target-store.ts'
import { createThrottle, uploadOfBytes } from '../upload.ts'
import { hasChecksum } from '../../archives/archive-files.ts'
import {
  createS3Client,
  isSuccess,
  locateBucket,
  readPages,
  type S3Client,
  type S3Connection,
} from './client.ts'
import {
  createLockExtender,
  isLocked,
  lockHeaders,
  queryOf,
  setRetention,
  type Version,
} from './object-lock.ts'
import { abortUpload, listUploads, putObject } from './put-object.ts'
import { elementsOf, textOf } from './xml.ts'
import { fileErrorText } from '../../../system/file-error-text.ts'

export type S3Options = S3Connection &
  Pick<BackupTarget, 'bandwidth' | 'lock'> & { readonly partBytes?: number }

type BucketListing = { readonly files: readonly StoredFile[]; readonly deleteMarkers: readonly Version[] }

const PART_BYTES = 16 * 1_048_576
const TEST_LOCK_MS = 120_000

/** Lists versions, or plain objects where the server doesn't offer versions. */
const listAll = async (client: S3Client, under: string, signal: AbortSignal): Promise<BucketListing> => {
  const prefix = client.prefix + under
  const filesIn = (pages: string, element: string): readonly StoredFile[] =>
    elementsOf(pages, element)
      .map((xml) => ({ xml, key: textOf(xml, 'Key') }))
      // In a URL, a key with dots as a segment would name another object.
      .filter(({ key }) => key.startsWith(prefix) && !/(?:^|\/)\.\.?(?:\/|$)/.test(key))
      .map(({ xml, key }) => ({
        path: key.slice(client.prefix.length),
        bytes: Number(textOf(xml, 'Size')),
        modifiedAt: Date.parse(textOf(xml, 'LastModified')) || 0,
        version: textOf(xml, 'VersionId') || null,
        etag: textOf(xml, 'ETag'),
      }))
  const versions = await readPages(client, {
    request: { method: 'GET', query: { versions: '', prefix }, signal },
    root: 'ListVersionsResult',
    markers: { 'key-marker': 'NextKeyMarker', 'version-id-marker': 'NextVersionIdMarker' },
  })
  if (typeof versions === 'string')
    return { files: filesIn(versions, 'Version'), deleteMarkers: filesIn(versions, 'DeleteMarker') }
  const objects = await readPages(client, {
    request: { method: 'GET', query: { 'list-type': '2', prefix }, signal },
    root: 'ListBucketResult',
    markers: { 'continuation-token': 'NextContinuationToken' },
  })
  if (typeof objects !== 'string') throw objects
  return { files: filesIn(objects, 'Contents'), deleteMarkers: [] }
}

/** Resolves with false if the server refuses because of object lock. */
const deleteVersion = async (client: S3Client, file: Version, signal: AbortSignal): Promise<boolean> => {
  const request = { method: 'DELETE', path: file.path, query: queryOf(file), signal } as const
  const response = await client.attempt(request)
  if (isSuccess(response) || /NoSuch(?:Key|Version)/.test(textOf(response.text, 'Code'))) return true
  if (/\block|WORM|retention/i.test(textOf(response.text, 'Message'))) return false
  if (await isLocked(client, file, signal)) return false
  throw client.errorOf(request, response)
}

/**
 * Locks a small file for two minutes, extends that lock, and tries to delete the file, because some servers
 * accept a lock and ignore it.
 */
const checkObjectLock = async (options: S3Options, path: string, signal: AbortSignal): Promise<void> => {
  if (options.lock === null) return
  const client = createS3Client(options)
  const { mode } = options.lock
  const headers = lockHeaders(mode, client.now() + TEST_LOCK_MS)
  const upload = uploadOfBytes(Buffer.from('locked\n'))
  const throttle = createThrottle(null)
  const noLock = (reason: string) =>
    unusable(`object lock doesn't work: ${reason}. Use a bucket with object lock enabled, or --lock-days 0`)
  const refuse = (error: Error): never => {
    throw noLock(error.message)
  }
  const { version } = await putObject({
    client,
    path,
    upload,
    headers,
    throttle,
    partBytes: PART_BYTES,
    signal,
  }).catch(refuse)
  await setRetention(
    client,
    { path, version },
    { mode, until: client.now() + 2 * TEST_LOCK_MS },
    signal,
  ).catch(refuse)
  if (await deleteVersion(client, { path, version }, signal)) throw noLock('the server deleted a locked file')
}

export const createS3Store = (options: S3Options): TargetStore => {
  const { lock, partBytes = PART_BYTES } = options
  const client = createS3Client(options)
  const throttle = createThrottle(options.bandwidth)
  const read: TargetStore['read'] = (file, signal) =>
    client.download({ method: 'GET', path: file.path, query: queryOf(file), signal }, file.bytes)
  return {
    read,
    list: async (prefix, signal) => (await listAll(client, prefix, signal)).files,
    write: async (path, upload, signal) => {
      const headers = lock === null ? {} : lockHeaders(lock.mode, client.now() + lock.days * DAY_MS)
      const { version, isProved } = await putObject({
        client,
        path,
        upload,
        headers,
        throttle,
        partBytes,
        signal,
      })
      const file = (await listAll(client, path, signal)).files.find(
        (one) => one.path === path && (one.version ?? version) === (version ?? one.version),
      )
      if (file?.bytes === upload.bytes && (isProved || (await hasChecksum(read(file, signal), upload))))
        return file
      throw storedWrongly(path)
    },
    remove: async (paths, signal) => {
      const listed = await Promise.all(paths.map((path) => listAll(client, path, signal)))
      const only = (key: keyof BucketListing) =>
        listed.flatMap((one, at) => one[key].filter(({ path }) => path === paths[at]))
      // Ask first, so that no part of a backup is deleted while another part is locked.
      for (const file of only('files')) if (await isLocked(client, file, signal)) return false
      for (const file of [...only('files'), ...only('deleteMarkers')])
        if (!(await deleteVersion(client, file, signal))) return false
      return true
    },
    discardPartial: async (prefix, keep, signal) => {
      for (const upload of await listUploads(client, prefix, signal))
        if (!keep.has(upload.path)) await abortUpload({ client, signal, ...upload })
    },
    objectLock: {
      disabled: () => createS3Store({ ...options, lock: null }),
      check: (path, signal) => checkObjectLock(options, path, signal),
      extend: createLockExtender(client, lock),
    },
  }
}

const validateField = <T extends string | null>(value: T, schema: z.ZodType, what: string): T => {
  const issue = value === null ? undefined : schema.safeParse(value).error?.issues[0]
  if (issue !== undefined) throw new DroverError('request.invalid', `the ${what} ${issue.message}`)
  return value
}

const readText = async (file: string | undefined): Promise<string | null> => {
  if (file === undefined) return null
  const bytes = await readFile(file).catch((error: unknown) => {
    throw new DroverError('request.invalid', `can't read ${file}: ${fileErrorText(error)}`)
  })
  return decodeText(bytes, file)
}

export const S3_DRIVER: TargetDriver = {
  settings: CONNECTION_SETTINGS,
  placeOf: (target) => {
    const { host, bucket, prefix } = locateBucket(target)
    return `${host}/${bucket}/${prefix}`
  },
  open: async (target, { proxies, readCredentials }) =>
    createS3Store({ ...target, proxies, credentials: await readCredentials() }),
  openFromArguments: async ({ url, env, addressing = null, ...given }) => {
    const { endpoint, region } = s3AddressFromEnv(env)
    return createS3Store({
      url: validateField(url, TargetUrlSchema, 'target'),
      endpoint: validateField(given.endpoint ?? endpoint, S3EndpointSchema, 'endpoint'),
      region: validateField(given.region ?? region, S3RegionSchema, 'region'),
      addressing,
      ca: await readText(given.caFile),
      credentials: s3CredentialsFrom(await readText(given.credentialsFile), env),
      proxies: proxySettingsFromEnv(env),
      bandwidth: null,
      lock: null,
    })
  },
}
