import { DroverError } from '@drover/protocol'
import {
  type BackupManifest,
  backupPathOf,
  backupTimeOf,
  type SignedManifest,
} from '@drover/protocol/backups'
import type { VerifyKey } from '@drover/protocol/node'
import { formatDuration } from '@drover/protocol/summary'
import { verifyManifest } from '../../../backups/archives/signed-manifest.ts'
import type { FoundBackup } from '../../../backups/targets/find-backups.ts'
import { isFileFault, type UnreadableFile } from '../../../backups/targets/target-store.ts'
import { saveArchive } from '../../../backups/archives/archive-files.ts'

/** A backup whose manifest is verified. */
export type Candidate = SignedManifest & Pick<FoundBackup, 'read'>

export type VerifiedBackups = {
  /** The coordinator's backups, the best first. */
  readonly coordinator: readonly Candidate[]
  readonly clusters: readonly Candidate[]
  /** Describes the manifests that were rejected, one line for each cause. */
  readonly rejected: readonly string[]
}

const MAX_CLOCK_LEAD_MS = 3_600_000

type Verdict = { readonly candidate: Candidate; readonly rank: number } | { readonly reason: string }

const verify = ({ text, read }: FoundBackup, trusted: readonly (readonly VerifyKey[])[]): Verdict => {
  let reason = ''
  for (const [rank, keys] of trusted.entries())
    try {
      return { candidate: { ...verifyManifest(text, keys), read }, rank }
    } catch (error) {
      if (!(error instanceof DroverError)) throw error
      reason = error.message
    }
  return { reason }
}

/**
 * Verifies the backups' manifests and sorts them, best first. A higher epoch outranks a later time, so that a
 * replaced coordinator can't provide the preferred backup.
 */
export const verifyBackups = (
  found: readonly FoundBackup[],
  trusted: readonly (readonly VerifyKey[])[],
): VerifiedBackups => {
  const verdicts = found.map((backup) => ({ path: backup.path, ...verify(backup, trusted) }))
  const candidates = verdicts
    .filter((verdict) => 'candidate' in verdict)
    .toSorted(
      ({ rank, candidate: { manifest: a } }, { rank: other, candidate: { manifest: b } }) =>
        rank - other || b.epoch - a.epoch || b.createdAt - a.createdAt,
    )
    .map(({ candidate }) => candidate)
  const rejected = Map.groupBy(
    verdicts.filter((verdict) => 'reason' in verdict),
    ({ reason }) => reason,
  )
  return {
    coordinator: candidates.filter(({ manifest }) => manifest.cluster === null),
    clusters: candidates.filter(({ manifest }) => manifest.cluster !== null),
    rejected: [...rejected].map(
      ([reason, [first, ...more]]) =>
        `Ignoring ${JSON.stringify(first?.path)}${more.length === 0 ? '' : ` and ${String(more.length)} more`}: ${reason}.`,
    ),
  }
}

const isDoubtful = (manifest: BackupManifest): boolean =>
  manifest.cluster?.snapshot.grade !== 'consistent' ||
  backupTimeOf(manifest) > manifest.createdAt + MAX_CLOCK_LEAD_MS

const incarnationOf = ({ cluster }: BackupManifest): number => cluster?.snapshot.incarnation ?? 0

/**
 * Groups backups by cluster, best first. The epoch is ignored, because an old snapshot gets the current epoch
 * when it is archived again for a new recovery key.
 */
export const groupByCluster = (backups: readonly Candidate[]): readonly (readonly Candidate[])[] => [
  ...Map.groupBy(
    backups.toSorted(
      ({ manifest: a }, { manifest: b }) =>
        Number(isDoubtful(a)) - Number(isDoubtful(b)) ||
        incarnationOf(b) - incarnationOf(a) ||
        backupTimeOf(b) - backupTimeOf(a) ||
        b.createdAt - a.createdAt,
    ),
    ({ manifest }) => manifest.cluster?.uid,
  ).values(),
]

/**
 * Uses the first backup that is readable, intact and opens with the key, and reports each one that it skips.
 * Any other error, such as a full disk, is no reason to choose older data, and is thrown.
 */
export const useFirstIntact = async (
  candidates: readonly Candidate[],
  use: (candidate: Candidate) => Promise<unknown>,
  out: (text: string) => void,
): Promise<Candidate | null> => {
  for (const candidate of candidates)
    try {
      await use(candidate)
      return candidate
    } catch (error) {
      if (!(error instanceof DroverError)) throw error
      if (!['copy.damaged', 'backup.key'].includes(error.code) && !isFileFault(error)) throw error
      const { id, cluster } = candidate.manifest
      out(`Skipping backup ${id} of ${cluster?.snapshot.cluster ?? 'the coordinator'}: ${error.message}.\n`)
    }
  return null
}

/**
 * Returns the unreadable files that may belong to a newer backup of the coordinator. A backup's ID starts
 * with its creation time, so the paths of newer backups sort later.
 */
export const possiblyNewerThan = (
  manifest: BackupManifest,
  unreadable: readonly UnreadableFile[],
): readonly string[] => {
  const own = backupPathOf(manifest)
  const folder = own.slice(0, own.lastIndexOf('/') + 1)
  return unreadable
    .map(({ path }) => path)
    .filter((path) => folder.startsWith(path) || (path.startsWith(folder) && path > own))
}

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
