import { compareNames, isBelowFloor } from '@drover/protocol'
import { createTlsCertificate, readSettings, writeTlsFiles } from '../../system/data-dir.ts'
import { localAddresses } from '../../system/local-addresses.ts'
import { releaseStagedSigningKey, stageSigningKey } from '../../system/next-signing-key.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import { openDatabase } from '../startup/open-database.ts'
import { type HostRow, readHosts } from '../../store/hosts.ts'
import { readRecipients } from '../../store/backups/recovery-keys.ts'
import { readBackupTargets } from '../../store/backups/backup-targets.ts'
import { ARGUMENT_PARSERS, refuseCommand } from './arguments.ts'
import type { DatabaseCommandContext } from './init.ts'

const isTooOld = (host: HostRow): boolean => host.state !== 'revoked' && isBelowFloor(host)

const canHoldCopies = (host: HostRow, own: readonly string[]): boolean =>
  host.state === 'active' && !isBelowFloor(host) && !own.includes(unmapIpv4(host.address ?? ''))

/**
 * The names of the hosts whose agent is below the floor, and whether a backup that a recovery key opens can
 * leave this machine.
 */
type RotationImpact = { readonly lost: readonly string[]; readonly isRecoverable: boolean }

const readRotationImpact = async (target: DatabaseCommandContext): Promise<RotationImpact> => {
  await using opened = await openDatabase(target.dataDir, target)
  const { db } = opened
  const hosts = await readHosts(db)
  const own = ['127.0.0.1', '::1', ...localAddresses()]
  const targets = await readBackupTargets(db)
  const hasLocation = targets.length > 0 || hosts.some((host) => canHoldCopies(host, own))
  return {
    lost: hosts
      .filter(isTooOld)
      .map(({ name }) => name)
      .toSorted(compareNames),
    isRecoverable: hasLocation && (await readRecipients(db)).length > 0,
  }
}

const RESTART = 'systemctl restart drover-coordinator'
const AT_NEXT_START = `the new key takes effect at the next start; restart the service now: ${RESTART}`
const AFTER_BACKUP = `the new key is staged. The running coordinator now backs it up to another host or a target.
When drover status says that the key is ready, restart the service to use it: ${RESTART}
To use a new key without waiting for a backup: drover-coordinator rotate signing --now`

/** Replaces a key on disk. Returns what happens next, and a note for the operator. */
type RotateKey = (
  target: DatabaseCommandContext,
  waitsForBackup: boolean,
) => Promise<{ readonly next: string; readonly note: string }>

const KEY_ROTATIONS: Readonly<Record<'tls' | 'signing', RotateKey>> = {
  tls: async ({ dataDir }) => {
    const certificate = await createTlsCertificate(readSettings(dataDir))
    writeTlsFiles(dataDir, certificate)
    const note = `Existing join commands stop working; after the restart, drover status lists the long-lived ones.
Programs that pin the certificate's key need the new pin: ${certificate.pin}`
    return { next: AT_NEXT_START, note }
  },
  signing: async ({ dataDir }, waitsForBackup) => {
    const key = stageSigningKey(dataDir)
    if (!waitsForBackup) releaseStagedSigningKey(dataDir, key)
    const note =
      "From then on, hosts accept only the new key, so an older backup of the keys can't manage them."
    return { next: waitsForBackup ? AFTER_BACKUP : AT_NEXT_START, note }
  },
}

/**
 * `rotate tls` and `rotate signing`: replaces a coordinator key, effective at a later start. Hosts and the
 * CLI accept it automatically, because the coordinator proves its identity with its signing key. Returns the
 * text to print.
 */
export const runRotateKeyCommand = async (
  argv: readonly string[],
  target: DatabaseCommandContext,
): Promise<string> => {
  const { key, without, now } = ARGUMENT_PARSERS.rotate(argv)
  const { lost, isRecoverable } = await readRotationImpact(target)
  const left = lost.filter((name) => !without.includes(name))
  if (left.length > 0)
    refuseCommand(
      `these hosts have a Drover agent that may be too old to accept a new key: ${left.join(', ')}. Nothing was changed. Update them with drover upgrade agents, then run this again; leave out permanently lost hosts with --without HOST.`,
    )
  const { next, note } = await KEY_ROTATIONS[key](target, isRecoverable && !now)
  return `${next}

Hosts, including offline ones, and the CLI accept it automatically.
${note}
If you back up ${target.dataDir.keys} yourself, do that again after the restart.`
}
