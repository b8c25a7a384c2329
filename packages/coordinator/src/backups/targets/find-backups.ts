import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import type * as z from 'zod'
import { DroverError, proxySettingsFromEnv } from '@drover/protocol'
import {
  BackupManifestSchema,
  s3AddressFromEnv,
  s3CredentialsFrom,
  S3EndpointSchema,
  S3RegionSchema,
  targetKindOf,
  TargetUrlSchema,
} from '@drover/protocol/backups'
import { decodeText, parseJsonBytesAs, utf8 } from '@drover/protocol/node'
import { openTarget, type TargetAccess } from './open-target.ts'
import { mapInBatches, pairFiles, readMatchingVersion, readSmallFile } from './stored-backups.ts'
import { fileErrorText } from '../../system/file-error-text.ts'
import { skipUnreadable, type UnreadableFile } from './target-store.ts'

/** A target as a command line names it. `env` provides the AWS and proxy variables. */
export type TargetArguments = {
  readonly url: string
  readonly endpoint?: string | undefined
  readonly region?: string | undefined
  readonly addressing?: 'path' | 'virtual' | undefined
  readonly credentialsFile?: string | undefined
  readonly caFile?: string | undefined
  readonly env: Readonly<Record<string, string | undefined>>
}

export type FoundBackup = {
  /** Its place in the target, without a suffix. */
  readonly path: string
  /** The manifest, which isn't verified. */
  readonly text: string
  /** Streams the version of the archive that the manifest describes, or throws `copy.damaged`. */
  readonly read: (signal: AbortSignal) => AsyncIterable<Uint8Array>
}

const ChecksumSchema = BackupManifestSchema.pick({ bytes: true, sha256: true })

const checked = <T extends string | null>(value: T, schema: z.ZodType, what: string): T => {
  const issue = value === null ? undefined : schema.safeParse(value).error?.issues[0]
  if (issue !== undefined) throw new DroverError('request.invalid', `the ${what} ${issue.message}`)
  return value
}

const readText = async (file: string | undefined): Promise<string | null> =>
  file === undefined
    ? null
    : readFile(file).then(decodeText, (error: unknown) => {
        throw new DroverError('request.invalid', `can't read ${file}: ${fileErrorText(error)}`)
      })

const accessFrom = async (given: TargetArguments): Promise<TargetAccess> => {
  const { url, env, addressing = null } = given
  if (targetKindOf(url) === 'folder')
    return { kind: 'folder', url: resolve(url), bandwidth: null, isUnmarked: true }
  const { endpoint, region } = s3AddressFromEnv(env)
  return {
    kind: 's3',
    url: checked(url, TargetUrlSchema, 'target'),
    endpoint: checked(given.endpoint ?? endpoint, S3EndpointSchema, 'endpoint'),
    region: checked(given.region ?? region, S3RegionSchema, 'region'),
    addressing,
    ca: await readText(given.caFile),
    credentials: s3CredentialsFrom(await readText(given.credentialsFile), env),
    proxies: proxySettingsFromEnv(env),
    bandwidth: null,
    lock: null,
  }
}

/**
 * Lists the backups of all installations in a bucket or folder, including those that were deleted or
 * overwritten but still have a version. It needs no database and writes nothing. A file that can't be read is
 * reported and skipped.
 */
export const findBackupsInTarget = async (
  target: TargetArguments,
  signal: AbortSignal,
  onUnreadable: (file: UnreadableFile) => void = () => undefined,
): Promise<readonly FoundBackup[]> => {
  const store = openTarget(await accessFrom(target))
  const found = await mapInBatches(
    pairFiles(await store.list('', signal, onUnreadable)),
    async ({ path, manifestFile, archives }) => {
      const text = await readSmallFile(store, manifestFile, signal).then(
        String,
        skipUnreadable(manifestFile.path, null, onUnreadable),
      )
      if (text === null) return []
      const read = async function* (reading: AbortSignal): AsyncGenerator<Uint8Array> {
        const expected = parseJsonBytesAs(ChecksumSchema, utf8(text.split('\n', 1).join('')))
        if (!expected.ok) throw new DroverError('copy.damaged', "the backup's manifest is damaged")
        yield* readMatchingVersion(store, { archives, expected: expected.value }, reading)
      }
      return [{ path, text, read }]
    },
  )
  return [...new Map(found.flat().map((backup) => [`${backup.path} ${backup.text}`, backup])).values()]
}
