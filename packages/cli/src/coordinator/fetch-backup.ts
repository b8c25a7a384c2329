import { HOST_COPY_LAYOUT } from '@drover/protocol'
import { ARCHIVE_SUFFIX, backupPathOf } from '@drover/protocol/backups'
import { CliError } from '../cli-error.ts'
import type { SshHost } from '../up/check-hosts.ts'
import type { Session } from '../up/session.ts'
import type { FoundBackup, NewestBackup } from './find-backup.ts'
import { downloadFromHost } from './read-from-host.ts'
import { type OneTimeBackup, type RecoveryKey, reencryptBackup } from './recovery-key.ts'

/** A downloaded backup. `holders` excludes the hosts whose copy turned out to be bad. */
export type FetchedBackup = FoundBackup & { readonly oneTime: OneTimeBackup }

const fetchFromHolders = async (
  session: Session,
  backup: FoundBackup,
  key: RecoveryKey,
): Promise<FetchedBackup | null> => {
  const { manifest, holders } = backup
  const { id, bytes, sha256 } = manifest
  const path = `${HOST_COPY_LAYOUT.copies}/${backupPathOf(manifest)}${ARCHIVE_SUFFIX}`
  for (const [at, { host }] of holders.entries()) {
    const download = await downloadFromHost(session, host, { title: `backup ${id}`, path, bytes, sha256 })
    const oneTime = 'data' in download ? await reencryptBackup(manifest, download.data, key) : null
    if (oneTime !== null) return { ...backup, holders: holders.slice(at), oneTime }
    const problem = 'problem' in download ? download.problem : "can't be decrypted"
    session.progress.print(`  Skipping the copy on ${host.label}: it ${problem}.`)
  }
  return null
}

/** Downloads the newest backup that is intact and opens with the key. It sends no secret to any host. */
export const fetchBackup = async (
  session: Session,
  newest: NewestBackup,
  key: RecoveryKey,
): Promise<FetchedBackup> => {
  const opens = ({ manifest }: FoundBackup): boolean =>
    manifest.recipients.some((recipient) => key.recipients.includes(recipient))
  const backups = [newest, ...newest.older]
  if (!backups.some(opens))
    throw new CliError(1, `this recovery key opens no backup on ${newest.host.label}`, {
      remedy: `Nothing was changed. With the right key, run: ${session.commandLine}`,
    })
  const failed = new Set<SshHost>()
  for (const backup of backups) {
    if (!opens(backup)) {
      session.progress.print(`  Skipping backup ${backup.manifest.id}: it needs another recovery key.`)
      continue
    }
    // A host that failed to deliver a newer backup is tried last, both for the download and as the host to
    // restore on.
    const holders = backup.holders.toSorted((a, b) => Number(failed.has(a.host)) - Number(failed.has(b.host)))
    const fetched = await fetchFromHolders(session, { ...backup, holders }, key)
    if (fetched !== null) return fetched
    for (const { host } of holders) failed.add(host)
  }
  throw new CliError(1, 'no host that this machine reaches has an intact backup that this key opens', {
    remedy:
      'Nothing was changed. Name other hosts: drover coordinator restore root@HOST\nFor an off-site target, see "The whole site" in docs/guides/disaster-recovery.md',
  })
}
