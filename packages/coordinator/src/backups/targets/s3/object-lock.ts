// Sets, reads and extends the locks of a bucket's files.
import { DAY_MS, type Time } from '@drover/protocol'
import type { BackupTarget } from '@drover/protocol/backups'
import type { ObjectLock, StoredFile } from '../target-store.ts'
import { isSuccess, type S3Client } from './client.ts'
import { bodyOfText } from './put-object.ts'

export type Version = Pick<StoredFile, 'path' | 'version'>
type Retention = { readonly mode: string; readonly until: Time }

const REQUESTS_IN_FLIGHT = 8

export const queryOf = ({ version }: Version): Readonly<Record<string, string>> =>
  version === null ? {} : { versionId: version }

/**
 * Returns `ObjectLock.extend`. A file needs a day more than the target's days, because its next turn may be
 * that far away. It gets another quarter of those days, so that most calls have nothing to do.
 */
export const createLockExtender = (client: S3Client, lock: BackupTarget['lock']): ObjectLock['extend'] => {
  /** When each lock that is known to be long enough ends. */
  const known = new Map<string, Time>()
  const keyOf = ({ path, version }: Version): string => `${path} ${version ?? ''}`
  return async (files, signal, onProgress) => {
    if (lock === null) return
    const needed = client.now() + (lock.days + 1) * DAY_MS
    const wanted = { mode: lock.mode, until: needed + Math.ceil(lock.days / 4) * DAY_MS }
    for (const [key, until] of known) if (until < needed) known.delete(key)
    const extend = async (file: Version): Promise<void> => {
      const present = await readLock(client, file, signal)
      if (present.until < needed) await extendLock(client, file, { present, wanted }, signal)
      known.set(keyOf(file), present.until < needed ? wanted.until : present.until)
      onProgress?.()
    }
    const due = files.filter((file) => !known.has(keyOf(file)))
    for (let at = 0; at < due.length; at += REQUESTS_IN_FLIGHT)
      await Promise.all(due.slice(at, at + REQUESTS_IN_FLIGHT).map(extend))
  }
}

/** A lock that still holds keeps its mode if it is the stricter one, or if the server refuses a change. */
const extendLock = async (
  client: S3Client,
  file: Version,
  { present, wanted }: Readonly<Record<'present' | 'wanted', Retention>>,
  signal: AbortSignal,
): Promise<void> => {
  const mode = present.until > client.now() ? present.mode : wanted.mode
  if (mode !== wanted.mode && wanted.mode === 'compliance') {
    const response = await client.attempt({ ...(await retentionRequestOf(file, wanted)), signal })
    if (isSuccess(response)) return
  }
  await setRetention(client, file, { ...wanted, mode }, signal)
}

export const setRetention = async (
  client: S3Client,
  file: Version,
  retention: Retention,
  signal: AbortSignal,
): Promise<void> => {
  await client.call({ ...(await retentionRequestOf(file, retention)), signal })
}

const retentionRequestOf = async (file: Version, { mode, until }: Retention) =>
  ({
    method: 'PUT',
    path: file.path,
    query: { retention: '', ...queryOf(file) },
    headers: { 'content-type': 'application/xml' },
    body: await bodyOfText(
      `<Retention xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Mode>${mode.toUpperCase()}</Mode><RetainUntilDate>${formatTime(until)}</RetainUntilDate></Retention>`,
    ),
  }) as const

/** `until` is 0 for a file without a lock. */
const readLock = async (
  client: S3Client,
  file: Version,
  signal: AbortSignal,
): Promise<Retention & { readonly hasLegalHold: boolean }> => {
  const { headers } = await client.attempt({ method: 'HEAD', path: file.path, query: queryOf(file), signal })
  return {
    mode: String(headers['x-amz-object-lock-mode']).toLowerCase(),
    until: Date.parse(String(headers['x-amz-object-lock-retain-until-date'])) || 0,
    hasLegalHold: headers['x-amz-object-lock-legal-hold'] === 'ON',
  }
}

export const isLocked = async (client: S3Client, file: Version, signal: AbortSignal): Promise<boolean> => {
  const { until, hasLegalHold } = await readLock(client, file, signal)
  return until > client.now() || hasLegalHold
}

/** Returns the headers that lock a new file. */
export const lockHeaders = (mode: string, until: Time): Readonly<Record<string, string>> => ({
  'x-amz-object-lock-mode': mode.toUpperCase(),
  'x-amz-object-lock-retain-until-date': formatTime(until),
})

const formatTime = (time: Time): string => new Date(time).toISOString().replace(/\.\d+/, '')
