import { compareNames, Capability, DroverError } from '@drover/protocol'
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
import { parseCommandArguments } from './arguments.ts'
import type { CommandTarget } from './init.ts'

const refuse = (text: string): never => {
  throw new DroverError('request.invalid', text)
}

const isTooOld = ({ capability, state }: HostRow): boolean =>
  state !== 'revoked' && capability < Capability.rotation

/** The names of the hosts whose agent is too old to accept a new key, and the epoch of the next startup. */
type RotationImpact = { readonly lost: readonly string[]; readonly epoch: number }

const readRotationImpact = async ({
  dataDir: home,
  now,
  nativeBinding,
}: CommandTarget): Promise<RotationImpact> => {
  const { db, close } = await openDatabase(home, {
    now,
    ...(nativeBinding === undefined ? {} : { nativeBinding }),
  })
  try {
    const hosts = (await readHosts(db)).filter(isTooOld)
    const epoch = (await readSetting<number>(db, 'epoch')) ?? 0
    return { lost: hosts.map(({ name }) => name).toSorted(compareNames), epoch: epoch + 1 }
  } finally {
    await close()
  }
}

/** Replaces a key on disk and returns a note for the operator. */
type RotateKey = (target: CommandTarget, epoch: number) => Promise<string>

const KEY_ROTATIONS: Readonly<Record<string, RotateKey>> = {
  tls: async ({ dataDir: home }) => {
    const certificate = await createTlsCertificate(readSettings(home))
    writeTlsFiles(home, certificate)
    return `Programs that pin the certificate's key need the new pin: ${certificate.pin}`
  },
  signing: async ({ dataDir: home }, epoch) => {
    replaceSigningKey(home, await readKeys(home), epoch)
    return 'From then on, hosts obey only the new key: with an older backup of the keys you would lose them.'
  },
}

/**
 * `rotate tls` and `rotate signing`: replaces a coordinator key, effective at the next startup. Hosts and the
 * CLI accept it automatically, because the coordinator proves its identity with its signing key. Returns the
 * text to print.
 */
export const runRotateCommand = async (argv: readonly string[], target: CommandTarget): Promise<string> => {
  const { values, positionals } = parseCommandArguments(
    argv,
    { without: { type: 'string', multiple: true, default: [] } },
    1,
  )
  const [keyName = ''] = positionals
  const change = Object.hasOwn(KEY_ROTATIONS, keyName) ? KEY_ROTATIONS[keyName] : undefined
  if (change === undefined) return refuse('which key? drover-coordinator rotate tls, or rotate signing')
  const { lost, epoch } = await readRotationImpact(target)
  const left = lost.filter((name) => !values.without.includes(name))
  if (left.length > 0)
    refuse(
      `these hosts have a Drover agent that is too old to follow: ${left.join(', ')}. Nothing was changed. Run a new install line there (drover install-line), then run this again; leave out hosts that are gone for good with --without HOST.`,
    )
  const note = await change(target, epoch)
  return `the new key counts from the next start; restart the service now: systemctl restart drover-coordinator

Hosts and drover follow by themselves, also those that are away now. Install lines from before stop working.
${note}
Back up ${target.dataDir.keys} again.`
}
