import { type BackupManifest, backupTimeOf } from '@drover/protocol/backups'
import { formatDuration } from '@drover/protocol/summary'
import { saveArchive } from '../../../backups/archives/archive-files.ts'
import { type Candidate, groupByCluster, useFirstIntact } from './choose-backups.ts'

type Options = {
  readonly folderOf: (manifest: BackupManifest) => Promise<string> | string
  readonly out: (text: string) => void
  readonly now: number
}

/** Copies the newest intact backup of each cluster. A cluster without one doesn't hold up the others. */
export const copyClusterBackups = async (
  backups: readonly Candidate[],
  { folderOf, out, now }: Options,
): Promise<void> => {
  const { signal } = new AbortController()
  const save = async ({ manifest, text, read }: Candidate): Promise<unknown> =>
    saveArchive(await folderOf(manifest), { manifest, text }, read(signal))
  for (const candidates of groupByCluster(backups)) {
    const name = candidates[0]?.manifest.cluster?.snapshot.cluster ?? ''
    out(`Copying the newest backup of cluster ${name}…\n`)
    const copied = await useFirstIntact(candidates, save, out)
    if (copied === null) out(`There is no intact backup of cluster ${name} to copy.\n`)
    else if (copied !== candidates[0])
      out(`Copied an older backup, from ${formatDuration(now - backupTimeOf(copied.manifest))} ago.\n`)
  }
}
