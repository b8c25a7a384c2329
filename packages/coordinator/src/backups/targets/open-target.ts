import { proxySettingsFromEnv } from '@drover/protocol'
import { type BackupTarget, type S3Credentials, targetKindOf } from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import { readTargetCredentials } from '../../store/backup-targets.ts'
import { createFolderStore, type FolderOptions } from './folder-store.ts'
import { createS3Store, type S3Options } from './s3/s3-store.ts'
import type { TargetStore } from './target-store.ts'

/** Everything that is needed to use a target. */
export type TargetAccess =
  | (S3Options & { readonly kind: 's3' })
  | (FolderOptions & { readonly kind: 'folder' })

export const openTarget = (access: TargetAccess): TargetStore =>
  access.kind === 's3' ? createS3Store(access) : createFolderStore(access)

/** Combines a target with the coordinator's proxies and with credentials, by default the stored ones. */
export const accessTo = async (
  { db, keys, proxies = proxySettingsFromEnv({}) }: Pick<Context, 'db' | 'keys' | 'proxies'>,
  target: BackupTarget,
  given?: S3Credentials,
): Promise<TargetAccess> => {
  if (targetKindOf(target.url) === 'folder') return { ...target, kind: 'folder' }
  const credentials = given ?? (await readTargetCredentials(db, target.name, keys.kek))
  return { ...target, kind: 's3', proxies, credentials }
}

export const locationKeyOf = (target: string): string => `target/${target}`
