import { HOST_COPY_LAYOUT, shellLine, shellQuote } from '@drover/protocol'
import { ARCHIVE_SUFFIX, MANIFEST_SUFFIX } from '@drover/protocol/backups'
import { formatPublicKey, type VerifyKey } from '@drover/protocol/node'
import { CliError } from '../cli-error.ts'
import type { SshHost } from '../up/check-hosts.ts'
import { type Release, sendRelease, unpackScript } from '../up/install-coordinator.ts'
import { HOST_LOCK, outputExcerpt, type Session, withOutputAtEnd } from '../up/session.ts'
import type { OneTimeBackup } from './recovery-key.ts'

/** Sends the release to a host that lacks it, and installs it. */
export const installForRestore = async (session: Session, host: SshHost, release: Release): Promise<void> => {
  session.ifInterrupted(`Nothing was restored. ${host.label} may finish installing the release.`)
  const script = `${HOST_LOCK}
${unpackScript(host)}
${withOutputAtEnd('sh "$work/install-coordinator.sh" --for-restore')}`
  const stage = `Sending Drover ${release.version} to ${host.label}`
  const result = await sendRelease(session, host, { release, stage, script })
  if (result.code !== 0)
    throw new CliError(1, `${host.label}: the release couldn't be installed:${outputExcerpt(result)}`, {
      remedy: `Nothing was restored. When the cause is fixed, run: ${session.commandLine}`,
    })
}

/**
 * Where the backup is uploaded. The restore finds this folder beside the clusters' backups, and the Drover
 * agent ignores it because it is hidden.
 */
const UPLOAD_FOLDER = `${HOST_COPY_LAYOUT.copies}/.restore`

type HostRestore = {
  readonly backup: OneTimeBackup
  /** The keys with which the host verifies the cluster backups that it stores. */
  readonly coordinatorKeys: readonly VerifyKey[]
  readonly advertise: readonly string[]
  readonly isRehearsal?: boolean
}

/** The script travels on standard input and printf is the shell's own, so the key is in no file or argument. */
const restoreScript = ({ backup, coordinatorKeys, advertise, isRehearsal }: HostRestore): string => {
  const { id, bytes } = backup.manifest
  const path = `${UPLOAD_FOLDER}/${id}`
  const key = [backup.key, ...coordinatorKeys.map(({ publicKey }) => formatPublicKey(publicKey))].join(' ')
  // The restored release may be one that knows --recovery-key-file only as --key.
  const options = ['--key', '-', '--backup', id, '--yes', ...advertise.flatMap((url) => ['--advertise', url])]
  if (isRehearsal === true) options.push('--rehearsal')
  return `${HOST_LOCK}
trap 'rm -rf ${UPLOAD_FOLDER}' EXIT
rm -rf ${UPLOAD_FOLDER} && mkdir -m 700 ${UPLOAD_FOLDER} && cat >${path}${ARCHIVE_SUFFIX} || exit
[ "$(wc -c <${path}${ARCHIVE_SUFFIX})" -eq ${String(bytes)} ] || exit
printf %s ${shellQuote(backup.text)} >${path}${MANIFEST_SUFFIX} || exit
${withOutputAtEnd(`printf '%s\\n' ${shellQuote(key)} | drover-coordinator restore ${shellLine(options)}`)}`
}

/**
 * Uploads the backup and runs the host's own `drover-coordinator restore`, which finishes even if the
 * connection is lost.
 */
export const restoreOnHost = async (
  { progress, ifInterrupted, commandLine }: Session,
  host: SshHost,
  restore: HostRestore,
): Promise<void> => {
  ifInterrupted(`${host.label} finishes the restore by itself, if the upload was complete.`)
  progress.stage(`Restoring the coordinator on ${host.label}`)
  const result = await host.root.run(restoreScript(restore), ({ child }) =>
    child.stdin.end(restore.backup.archive),
  )
  if (result.code !== 0)
    throw new CliError(1, `${host.label}: the coordinator couldn't be restored:${outputExcerpt(result)}`, {
      remedy: `When the cause is fixed, run: ${commandLine}`,
    })
}
