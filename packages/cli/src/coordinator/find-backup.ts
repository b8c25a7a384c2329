import { DroverError, HOST_COPY_LAYOUT } from '@drover/protocol'
import type { BackupManifest } from '@drover/protocol/backups'
import {
  countRotations,
  findCoordinatorKeys,
  foreignSignerError,
  parseSelfSignedManifest,
  type VerifyKey,
} from '@drover/protocol/node'
import { pluralize } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import type { SshHost } from '../up/check-hosts.ts'
import type { Session } from '../up/session.ts'
import { queryHost } from './read-from-host.ts'

/** A host that has presented a backup's manifest. Only the manifest is verified, not the host's other claims. */
export type BackupHolder = {
  readonly host: SshHost
  /**
   * The coordinator version that the host can run. Null if the host's release is missing, incomplete or
   * damaged.
   */
  readonly version: string | null
  /** Whether that version comes from a deb or rpm package. */
  readonly isPackaged: boolean
}

/** A backup of the coordinator with a verified manifest, and the hosts that claim to have it. */
export type FoundBackup = {
  readonly manifest: BackupManifest
  readonly signer: VerifyKey
  readonly holders: readonly BackupHolder[]
}

/** `host` is the backup's first holder. `older` lists the other backups, in the order in which to try them. */
export type NewestBackup = FoundBackup & { readonly host: SshHost; readonly older: readonly FoundBackup[] }

/**
 * The coordinator's public keys. `key` comes from the profile, and `fromRecoveryKey` from the comments in the
 * recovery key's text.
 */
export type PinnedKeys = { readonly key?: string; readonly fromRecoveryKey?: readonly VerifyKey[] }

export const listPinnedKeys = (pinned: PinnedKeys | null): readonly VerifyKey[] => [
  ...findCoordinatorKeys(pinned?.key ?? ''),
  ...(pinned?.fromRecoveryKey ?? []),
]

/**
 * Prints the manifests of the coordinator's backups between empty lines, and the version that the host can
 * run. On a host that only stores the release, `drover-coordinator` has no `--version`, so the stored VERSION
 * file is read.
 */
const SURVEY_SCRIPT = String.raw`
for file in ${HOST_COPY_LAYOUT.copies}/*/coordinator/*.manifest; do
  [ ! -f "$file" ] || { printf '\n\n'; head -n 2 "$file" | grep -a '^{' || echo '{}'; }
done
echo
stored_version() (
  drover-coordinator --help >/dev/null && cd ${HOST_COPY_LAYOUT.release} && sha256sum --check --status SHA256SUMS && cat VERSION
)
if version=$({ drover-coordinator --version || stored_version; } 2>/dev/null </dev/null); then echo "version $version"; fi
[ ! -f /usr/lib/drover/PACKAGE ] || echo packaged`

/** Ranks are compared element by element, and the higher one is better. */
type VerifiedBackup = Omit<FoundBackup, 'holders'> & { readonly rank: readonly number[] }

/**
 * Verifies a manifest and ranks its backup. A backup signed by a later key ranks higher, because the earlier
 * key may have been stolen. The epoch counts before the time, so that a replaced coordinator can't provide
 * the newest backup.
 */
const verify = (text: string, pinned: PinnedKeys | null): VerifiedBackup | { readonly reason: string } => {
  try {
    const { manifest, signer, succession } = parseSelfSignedManifest(text)
    const keys = pinned === null ? [signer] : listPinnedKeys(pinned)
    const counts = keys.map((key) => countRotations(key, signer.publicKey, succession))
    const accepted = counts.filter((count) => count !== null)
    const [rotations] = accepted
    if (rotations === undefined) throw foreignSignerError(signer)
    if (manifest.cluster !== null) return { reason: 'it describes a backup of a cluster' }
    const rank = [accepted.length, -counts.indexOf(rotations), rotations, manifest.epoch, manifest.createdAt]
    return { manifest, signer, rank }
  } catch (error) {
    if (!(error instanceof DroverError)) throw error
    return { reason: error.message }
  }
}

const bestFirst = (a: VerifiedBackup, b: VerifiedBackup): number =>
  b.rank.map((value, at) => value - (a.rank[at] ?? 0)).find((difference) => difference !== 0) ?? 0

const surveyHost = async (
  session: Pick<Session, 'progress'>,
  host: SshHost,
  pinned: PinnedKeys | null,
): Promise<readonly (VerifiedBackup & { readonly holder: BackupHolder })[]> => {
  const output = await queryHost(session, host, SURVEY_SCRIPT)
  const verdicts = output
    .split(/\n{2,}/)
    .filter((block) => block.startsWith('{'))
    .map((text) => verify(text, pinned))
  const reasons = verdicts.filter((verdict) => 'reason' in verdict).map(({ reason }) => reason)
  for (const [reason, { length }] of Map.groupBy(reasons, (one) => one))
    session.progress.print(`  Ignoring ${pluralize(length, 'manifest')} on ${host.label}: ${reason}.`)
  const version = /^version (.*)$/m.exec(output)?.[1] ?? null
  const holder = { host, version, isPackaged: /^packaged$/m.test(output) }
  return verdicts.filter((verdict) => 'manifest' in verdict).map((verified) => ({ ...verified, holder }))
}

/**
 * Returns the newest backup whose manifest is signed by a pinned key or a successor of it. With null, any
 * signer counts, which is only right for a single host that the user has chosen to trust.
 */
export const findNewestBackup = async (
  session: Pick<Session, 'progress'>,
  hosts: readonly SshHost[],
  pinned: PinnedKeys | null,
): Promise<NewestBackup> => {
  session.progress.stage("Looking for the coordinator's backups")
  const surveys = await Promise.all(hosts.map((host) => surveyHost(session, host, pinned)))
  const copies = surveys.flat().toSorted(bestFirst)
  const [best] = copies
  if (best === undefined)
    throw new CliError(1, 'no host that this machine reaches has a backup of the coordinator', {
      remedy: `Nothing was changed. Name other hosts: drover coordinator restore root@HOST
If manifests were ignored, use the complete recovery key, with its line "# coordinator: drvk1_…".
For an off-site target, see "The whole site" in docs/guides/disaster-recovery.md`,
    })
  const backupOf = ({ manifest, signer }: VerifiedBackup): FoundBackup => {
    const same = copies.filter((copy) => copy.manifest.sha256 === manifest.sha256)
    return { manifest, signer, holders: [...new Set(same.map(({ holder }) => holder))] }
  }
  const groups = Map.groupBy(copies, ({ manifest }) => manifest.sha256)
  const older = [...groups.values()].slice(1).flatMap((group) => group.slice(0, 1).map(backupOf))
  return { ...backupOf(best), host: best.holder.host, older }
}
