import { compareNames, Capability } from '@drover/protocol'
import {
  createTlsCertificate,
  readKeys,
  readSettings,
  replaceSigningKey,
  writeTlsFiles,
} from '../system/data-dir.ts'
import { openDatabase } from '../startup/open-database.ts'
import { type HostRow, readHosts } from '../store/hosts.ts'
import { readSetting } from '../store/settings.ts'
import { ARGUMENT_PARSERS, refuseCommand } from './arguments.ts'
import type { DatabaseCommandContext } from './init.ts'

const isTooOld = ({ capability, state }: HostRow): boolean =>
  state !== 'revoked' && capability < Capability.rotation

/** The names of the hosts whose agent is too old to accept a new key, and the epoch of the next startup. */
type RotationImpact = { readonly lost: readonly string[]; readonly epoch: number }

const readRotationImpact = async (target: DatabaseCommandContext): Promise<RotationImpact> => {
  const { db, close } = await openDatabase(target.dataDir, target)
  try {
    const hosts = (await readHosts(db)).filter(isTooOld)
    const epoch = (await readSetting<number>(db, 'epoch')) ?? 0
    return { lost: hosts.map(({ name }) => name).toSorted(compareNames), epoch: epoch + 1 }
  } finally {
    await close()
  }
}

/** Replaces a key on disk and returns a note for the operator. */
type RotateKey = (target: DatabaseCommandContext, epoch: number) => Promise<string>

const KEY_ROTATIONS: Readonly<Record<'tls' | 'signing', RotateKey>> = {
  tls: async ({ dataDir }) => {
    const certificate = await createTlsCertificate(readSettings(dataDir))
    writeTlsFiles(dataDir, certificate)
    return `Programs that pin the certificate's key need the new pin: ${certificate.pin}`
  },
  signing: async ({ dataDir }, epoch) => {
    replaceSigningKey(dataDir, await readKeys(dataDir), epoch)
    return "From then on, hosts accept only the new key, so an older backup of the keys can't manage them."
  },
}

/**
 * `rotate tls` and `rotate signing`: replaces a coordinator key, effective at the next startup. Hosts and the
 * CLI accept it automatically, because the coordinator proves its identity with its signing key. Returns the
 * text to print.
 */
export const runRotateKeyCommand = async (
  argv: readonly string[],
  target: DatabaseCommandContext,
): Promise<string> => {
  const { key, without } = ARGUMENT_PARSERS.rotate(argv)
  const { lost, epoch } = await readRotationImpact(target)
  const left = lost.filter((name) => !without.includes(name))
  if (left.length > 0)
    refuseCommand(
      `these hosts have a Drover agent that is too old to accept a new key: ${left.join(', ')}. Nothing was changed. Run a new join command there (drover join-command), then run this again; leave out permanently lost hosts with --without HOST.`,
    )
  const note = await KEY_ROTATIONS[key](target, epoch)
  return `the new key takes effect at the next start; restart the service now: systemctl restart drover-coordinator

Hosts, including offline ones, and the CLI accept it automatically. Existing join commands stop working.
${note}
Back up ${target.dataDir.keys} again.`
}
