import { shellLine } from '@drover/protocol'
import { isKeyAhead, registerKey } from '../agent-updates/pin-release-key.ts'
import {
  createReleaseKey,
  readReleaseKey,
  type ReleaseKey,
  requireReleaseKey,
  rotateReleaseKey,
} from '../agent-updates/release-key-file.ts'
import { CliError, nullOnCliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'

const resultOf = ({ publicKey, path }: ReleaseKey) => ({ publicKey, file: path })

/** Returns a line about the coordinator's key. There may be no coordinator yet. */
const registerIfFirst = async (io: Io, key: ReleaseKey): Promise<string> => {
  const { key: registered } = await io.client().call('agent-update.read')
  if (!isKeyAhead(key, registered))
    return `The coordinator still has the key ${registered ?? ''}. To replace it: drover release-key register\n`
  await registerKey(io, key)
  return ''
}

const create = async (io: Io): Promise<void> => {
  const key = createReleaseKey()
  printResult(
    io,
    resultOf(key),
    `Created the release key ${key.path}. Keep a copy of it, and never put it on the coordinator.\n  public key  ${key.publicKey}\n`,
  )
  const note = await registerIfFirst(io, key).catch(nullOnCliError)
  io.out(
    `${note ?? ''}New hosts now pin it. Hosts that are already enrolled need the join command once more; to list them: drover upgrade agents --dry-run\n`,
  )
}

const rotate = async (io: Io): Promise<void> => {
  const old = requireReleaseKey()
  // This fails for a user who isn't an admin, or whose key is out of date, before the file is changed.
  const { key: registered } = await io.client().call('agent-update.read')
  if (registered !== old.publicKey && !isKeyAhead(old, registered))
    throw new CliError(3, `the coordinator has the release key ${registered ?? ''}, not ${old.publicKey}`, {
      remedy: `Copy that key's file to ${old.path}. If yours is the right one, first run: drover release-key register`,
    })
  await registerKey(io, old)
  const { key, oldPath } = rotateReleaseKey(old)
  printResult(
    io,
    { ...resultOf(key), previous: { publicKey: old.publicKey, file: oldPath } },
    `${key.path} has a new release key, signed by the old one. Update your copies of it.\n  public key  ${key.publicKey}\n  old key     ${oldPath}, no longer needed\n`,
  )
  await registerKey(io, key).catch((error: unknown) => {
    if (!(error instanceof CliError)) throw error
    throw new CliError(1, `the coordinator didn't get the new key: ${error.message}`, {
      remedy: 'Hosts keep the old key until you run: drover release-key register',
    })
  })
  io.out('Connected hosts pin it within seconds, and the others when they connect.\n')
}

const register = async (io: Io): Promise<void> => {
  const key = requireReleaseKey()
  await registerKey(io, key)
  printResult(
    io,
    resultOf(key),
    `Join commands now pin ${key.publicKey}. To list the hosts that have another key: drover upgrade agents --dry-run\n`,
  )
}

const show = (io: Io): void => {
  const key = requireReleaseKey()
  printResult(io, resultOf(key), `${key.publicKey}\n`)
}

/** Lists this machine's key and the one that the coordinator has, which differ after another user's rotation. */
const list = async (io: Io): Promise<void> => {
  const own = readReleaseKey()
  const { key: registered } = await io.client().call('agent-update.read')
  const keys = [...new Set([own?.publicKey ?? null, registered])]
    .filter((publicKey) => publicKey !== null)
    .map((publicKey) => ({
      publicKey,
      file: publicKey === own?.publicKey ? own.path : null,
      registered: publicKey === registered,
    }))
  const lines = keys.map(
    (key) =>
      `${key.publicKey}  ${key.file ?? 'not on this machine'}, ${key.registered ? 'registered' : 'not registered'}\n`,
  )
  printResult(
    io,
    keys,
    lines.join('') || 'There is no release key. To create one: drover release-key create\n',
  )
}

const SUBCOMMANDS = [
  ['create', 'create the release key on this machine', create],
  ['list', 'list the keys of this machine and of the coordinator', list],
  ['show', 'print its public half', show],
  ['rotate', 'replace it on all hosts with a new key, which the old one signs', rotate],
  ['register', "give the coordinator its public half, for all users' join commands", register],
] as const

/** `drover release-key create|list|show|rotate|register` */
export const releaseKey: CliCommand = (group, io) => {
  group
    .description('manage the key that signs updates of the Drover agent')
    .addHelpText(
      'after',
      '\nIt is in ~/.config/drover/release-key, or $DROVER_RELEASE_KEY_FILE.\nExample: drover release-key create',
    )
  for (const [name, description, action] of SUBCOMMANDS)
    group
      .command(name)
      .description(description)
      .addHelpText('after', `\nExample: ${shellLine(['drover', 'release-key', name])}`)
      .action(async () => action(io))
}
